package jepsen

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// timingHunt is the hunt of PlayTiming.
var timingHunt = rest.HuntPath{Hunt: "timing"}

// timingDocument ranks teams by their elapsed time, with a time limit and a penalty for each minute beyond it.
const timingDocument = `{
	"id": "timing", "starts_at": "1990-05-01T10:00:00Z",
	"ranking": ["points", "elapsed"], "finish_clue": "home", "privacy": {"retain": "forever"},
	"clock": {"limit": "60m", "late_penalty": {"points": 2, "per": "1m", "max": "30m"}},
	"clues": [{"id": "post", "points": 100, "answers": ["x"]}, {"id": "home", "points": 10, "answers": ["x"]}]}`

// timingRow is a team on the leaderboard of the timingHunt.
type timingRow struct {
	Team    fsm.TeamID
	Rank    int // 0 with a status
	Status  string
	Score   int64
	Elapsed time.Duration // 0 without a finish
}

// timingResults is the leaderboard that the script must produce. The team "early" starts at minute 0, because it has
// played before the shift. All other teams start at minute 5. The minutes from 50 to 60 are a pause, and do not count.
var timingResults = []timingRow{
	{"early", 1, "", 110, 55 * time.Minute},
	{"late", 2, "", 100, 65 * time.Minute},
	{"slow", 0, "over_time", 30, 100 * time.Minute},
	{"lost", 0, "not_finished", 100, 0},
	{"guest", 0, "guest", 110, 40 * time.Minute},
}

// timingRun is one run of the script.
type timingRun struct {
	client     *Client
	violations []error
}

// PlayTiming shifts the starts of teams, enters solves and a pause, and then reads the leaderboard, within about d.
// The organizer enters all play with times in the past, so the results are the same under any faults. PlayTiming
// returns an error if a response was wrong, or if ctx ends first. timeout applies to each call.
func PlayTiming(ctx context.Context, c *Client, timeout, d time.Duration) error {
	r := &timingRun{client: c}
	steps := r.steps()
	err := steps.play(ctx, c.Nodes, timeout, steps.pace(ctx, d))
	if err := errors.Join(append(r.violations, err)...); err != nil {
		return fmt.Errorf("timing: %w", err)
	}
	return nil
}

func (r *timingRun) steps() script {
	c := r.client
	steps := script{c.createStep(timingDocument)}
	for _, row := range timingResults {
		team := rest.NewTeam{ID: row.Team, StartsAt: new(longAgo(0))}
		if row.Status == "guest" {
			team.Kind = "guest"
		}
		steps = append(steps, c.registerStep(timingHunt.Hunt, team))
	}

	solve := func(team fsm.TeamID, clue fsm.ClueID, minute int) scriptStep {
		name := fmt.Sprintf("%s solves %s at minute %d", team, clue, minute)
		return scriptStep{name, nil, func(ctx context.Context, node int, key string) error {
			path := rest.TeamPath{Hunt: timingHunt.Hunt, Team: team}
			in := rest.NewAdjustment{Kind: "solve", Clue: clue, At: new(longAgo(minute)), Reason: "On paper"}
			return onlyErr(client.Call(ctx, c.asAdmin(node), rest.AdjustTeam, path, in, client.WithKey(key)))
		}}
	}
	pause := scriptStep{"enter a pause", nil, func(ctx context.Context, node int, _ string) error {
		in := rest.Pause{From: longAgo(50), Until: longAgo(60)}
		return onlyErr(client.Call(ctx, c.asAdmin(node), rest.AddPause, timingHunt, in, client.Confirm()))
	}}
	closeHunt := scriptStep{"close", nil, func(ctx context.Context, node int, _ string) error {
		return c.SwitchHunt(ctx, node, timingHunt.Hunt, "closed")
	}}
	shift := scriptStep{"shift the starts", nil, r.shift}

	// The shift and the pause are repeated on purpose, and each of them must take effect only once.
	return append(steps,
		solve("early", "post", 20), shift, shift,
		solve("late", "post", 30), solve("slow", "post", 30), solve("lost", "post", 30), solve("guest", "post", 30),
		solve("early", "home", 75), solve("late", "home", 80), pause, shift,
		solve("slow", "home", 115), solve("guest", "home", 45), pause,
		closeHunt, solve("early", "home", 65), scriptStep{"read the results", nil, r.compare},
	)
}

// shift moves the starts of the teams that have not played by five minutes. It always has the same idempotency key,
// so each response must count the teams that had not played before the first shift.
func (r *timingRun) shift(ctx context.Context, node int, _ string) error {
	admin := r.client.asAdmin(node)
	moved, err := client.Call(ctx, admin, rest.ShiftTeams, timingHunt, rest.Shift{By: "5m"}, client.WithKey("shift"))
	if want := len(timingResults) - 1; err == nil && moved.Teams != want {
		r.violations = append(r.violations, fmt.Errorf("node %d has moved %d starts, want %d", node, moved.Teams, want))
	}
	return err
}

// compare compares a strong read of the leaderboard with timingResults.
func (r *timingRun) compare(ctx context.Context, node int, _ string) error {
	params := rest.LeaderboardParams{Hunt: timingHunt.Hunt, Consistency: rest.Strong}
	board, err := client.Call(ctx, r.client.asAdmin(node), rest.GetLeaderboard, params, nil)
	if err != nil {
		return err
	}

	var rows []timingRow
	for _, row := range board.Leaderboard {
		elapsed, _ := time.ParseDuration(row.Elapsed) // 0 without a finish
		rows = append(rows, timingRow{row.Team, row.Rank, row.Status, row.Score, elapsed})
	}
	if !slices.Equal(rows, timingResults) {
		violation := fmt.Errorf("node %d has the results %v, want %v", node, rows, timingResults)
		r.violations = append(r.violations, violation)
	}
	return nil
}
