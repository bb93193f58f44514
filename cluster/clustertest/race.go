package clustertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
)

// RaceID is the id of a third hunt, which has own starts, a time limit and rows without a rank. An organizer enters
// all of its play with past times, so its results are the same under any faults.
const RaceID fsm.HuntID = "race"

const raceDocument = `{
	"id": "race", "ranking": ["points", "elapsed"], "finish_clue": "home", "privacy": {"retain": "forever"},
	"clock": {"limit": "60m", "late_penalty": {"points": 2, "per": "1m", "max": "30m"}},
	"clues": [{"id": "post", "points": 100, "answers": ["x"]}, {"id": "home", "points": 10, "answers": ["x"]}]}`

// RaceCluster runs the race as an organizer. Like Cluster, it calls one node, once.
type RaceCluster interface {
	Nodes() int
	CreateHunt(ctx context.Context, node int, document []byte) error
	SwitchHunt(ctx context.Context, node int, hunt fsm.HuntID, state string) error
	// JoinRace registers a team with its own start, always with the same key.
	JoinRace(ctx context.Context, node int, team fsm.TeamID, guest bool, start fsm.Time) error
	// ShiftStarts moves the starts of the teams that have not played, and returns their number.
	ShiftStarts(ctx context.Context, node int, by time.Duration, key string) (int, error)
	// SolveAt grants a solve at a past time.
	SolveAt(ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, at fsm.Time, key string) error
	// AddPause enters a past pause.
	AddPause(ctx context.Context, node int, pause fsm.Pause) error
	// RaceResults reads the leaderboard with strong consistency.
	RaceResults(ctx context.Context, node int) ([]RaceRow, error)
}

// RaceRow is a team on the leaderboard of the race.
type RaceRow struct {
	Team    fsm.TeamID
	Rank    int // 0 with a status
	Status  string
	Score   int64
	Elapsed time.Duration // 0 without a finish
}

// raceResults follow from the script. All teams but the first start at minute 5, and minutes 50 to 60 do not count.
var raceResults = []RaceRow{
	{"early", 1, "", 110, 55 * time.Minute},
	{"late", 2, "", 100, 65 * time.Minute},
	{"slow", 0, "over_time", 30, 100 * time.Minute},
	{"lost", 0, "not_finished", 100, 0},
	{"guest", 0, "guest", 110, 40 * time.Minute},
}

// race is one run of the script.
type race struct {
	cluster    RaceCluster
	violations []error
}

// PlayRace takes the steps of the race within about d, and then reads its results. It returns an error if a
// response was wrong, or if ctx ends first. timeout applies to each call.
func PlayRace(ctx context.Context, c RaceCluster, timeout, d time.Duration) error {
	r := &race{cluster: c}
	steps := r.steps()
	err := steps.play(ctx, c.Nodes, timeout, steps.pace(ctx, d))
	if err := errors.Join(append(r.violations, err)...); err != nil {
		return fmt.Errorf("the race: %w", err)
	}
	return nil
}

func (r *race) steps() script {
	c := r.cluster
	steps := script{{"create", nil, func(ctx context.Context, node int, _ string) error {
		return c.CreateHunt(ctx, node, []byte(raceDocument))
	}}}
	for _, row := range raceResults {
		register := func(ctx context.Context, node int, _ string) error {
			return c.JoinRace(ctx, node, row.Team, row.Status == "guest", longAgo(0))
		}
		steps = append(steps, scriptStep{"register " + string(row.Team), nil, register})
	}

	solve := func(team fsm.TeamID, clue fsm.ClueID, minute int) scriptStep {
		name := fmt.Sprintf("%s solves %s at minute %d", team, clue, minute)
		return scriptStep{name, nil, func(ctx context.Context, node int, key string) error {
			return c.SolveAt(ctx, node, team, clue, longAgo(minute), key)
		}}
	}
	pause := scriptStep{"enter a pause", nil, func(ctx context.Context, node int, _ string) error {
		return c.AddPause(ctx, node, fsm.Pause{From: longAgo(50), Until: longAgo(60)})
	}}
	closeHunt := scriptStep{"close", nil, func(ctx context.Context, node int, _ string) error {
		return c.SwitchHunt(ctx, node, RaceID, "closed")
	}}
	shift := scriptStep{"shift the starts", nil, r.shift}

	// The shift and the pause are repeated on purpose, and each must take effect once.
	return append(steps,
		solve("early", "post", 20), shift, shift,
		solve("late", "post", 30), solve("slow", "post", 30), solve("lost", "post", 30), solve("guest", "post", 30),
		solve("early", "home", 75), solve("late", "home", 80), pause, shift,
		solve("slow", "home", 115), solve("guest", "home", 45), pause,
		closeHunt, solve("early", "home", 65), scriptStep{"read the results", nil, r.compare},
	)
}

// shift always has the same idempotency key, so each response must count the teams that had not played
// before the first shift.
func (r *race) shift(ctx context.Context, node int, _ string) error {
	moved, err := r.cluster.ShiftStarts(ctx, node, 5*time.Minute, "shift")
	if want := len(raceResults) - 1; err == nil && moved != want {
		r.violations = append(r.violations, fmt.Errorf("node %d has moved %d starts, want %d", node, moved, want))
	}
	return err
}

func (r *race) compare(ctx context.Context, node int, _ string) error {
	rows, err := r.cluster.RaceResults(ctx, node)
	if err == nil && !slices.Equal(rows, raceResults) {
		r.violations = append(r.violations, fmt.Errorf("node %d has the results %v, want %v", node, rows, raceResults))
	}
	return err
}
