//go:build full && linux

package faulttest

import (
	"context"
	"time"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var racePath = rest.HuntPath{Hunt: clustertest.RaceID}

func (r *remote) JoinRace(ctx context.Context, node int, team fsm.TeamID, guest bool, start fsm.Time) error {
	in := rest.NewTeam{ID: team, Name: string(team), StartsAt: &start}
	if guest {
		in.Kind = "guest"
	}
	_, err := client.Call(ctx, r.organizer(node), rest.CreateTeam, racePath, in, client.WithKey(string(team)))
	return err
}

func (r *remote) ShiftStarts(ctx context.Context, node int, by time.Duration, key string) (int, error) {
	moved, err := client.Call(ctx, r.organizer(node), rest.ShiftTeams, racePath,
		rest.Shift{By: by.String()}, client.WithKey(key))
	if err != nil {
		return 0, err
	}
	return moved.Teams, nil
}

func (r *remote) SolveAt(
	ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, at fsm.Time, key string,
) error {
	_, err := client.Call(ctx, r.organizer(node), rest.AdjustTeam, rest.TeamPath{Hunt: racePath.Hunt, Team: team},
		rest.NewAdjustment{Kind: "solve", Clue: clue, At: &at, Reason: "On paper"}, client.WithKey(key))
	return err
}

func (r *remote) AddPause(ctx context.Context, node int, pause fsm.Pause) error {
	_, err := client.Call(ctx, r.organizer(node), rest.AddPause, racePath, rest.Pause(pause))
	return err
}

func (r *remote) RaceResults(ctx context.Context, node int) (rows []clustertest.RaceRow, err error) {
	board, err := client.Call(ctx, r.organizer(node), rest.GetLeaderboard,
		rest.LeaderboardParams{Hunt: racePath.Hunt, Consistency: rest.Strong}, nil)
	if err != nil {
		return nil, err
	}
	for _, row := range board.Leaderboard {
		elapsed, _ := time.ParseDuration(row.Elapsed) // 0 without a finish
		rows = append(rows, clustertest.RaceRow{
			Team: row.Team, Rank: row.Rank, Status: row.Status, Score: row.Score, Elapsed: elapsed,
		})
	}
	return rows, nil
}
