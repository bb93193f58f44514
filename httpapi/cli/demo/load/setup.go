package load

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Clue is the clue that a load answers incorrectly in a hunt made by CreateHunt.
const Clue = "clue"

// budget is the storage budget of a hunt made by CreateHunt, in bytes.
const budget = 1 << 40

// Leaders returns a function that maps a team to the base URL of its partition's leader. It uses
// the routing table at the time of the call.
func Leaders(ctx context.Context, c *client.Client) (func(fsm.HuntID, fsm.TeamID) string, error) {
	r, err := client.Call(ctx, c, rest.GetRouting, nil, nil)
	if err != nil {
		return nil, err
	}
	return func(hunt fsm.HuntID, team fsm.TeamID) string {
		return cmp.Or(c.Base(r.Leader(hunt, team)), c.Addrs[0])
	}, nil
}

// CreateHunt creates a hunt for load tests with the given number of teams.
func CreateHunt(ctx context.Context, c *client.Client, id fsm.HuntID, teams int) (Hunt, error) {
	doc, err := json.Marshal(map[string]any{
		"id": id, "title": "Benchmark",
		"public":   true,
		"attempts": map[string]any{"cooldown": "none"}, // the load consists of wrong answers
		"clues": []any{
			map[string]any{"id": Clue, "title": "Clue", "points": 1, "answers": []string{"never submitted"}},
			map[string]any{"id": "first", "title": "First clue", "points": 1, "answers": []string{"right"}},
		},
	})
	if err != nil {
		return Hunt{}, err
	}
	if _, err := client.Call(ctx, c, rest.CreateHunt, nil, doc); err != nil {
		return Hunt{}, fmt.Errorf("create the benchmark's hunt: %w", err)
	}

	// An organizer's load has the default budget.
	_, err = client.Call(ctx, c, rest.SetBudget, rest.HuntPath{Hunt: id}, rest.NewBudget{Bytes: budget})
	if err != nil && fsm.KindOf(err) != fsm.Forbidden {
		return Hunt{}, fmt.Errorf("raise the budget of the benchmark's hunt: %w", err)
	}

	return Register(ctx, c, id, teams)
}

// Register adds the given number of teams to a hunt that has none.
func Register(ctx context.Context, c *client.Client, id fsm.HuntID, teams int) (Hunt, error) {
	lines := make([]rest.NewTeam, teams)
	for i := range lines {
		id := fmt.Sprintf("t%06d", i)
		lines[i] = rest.NewTeam{ID: fsm.TeamID(id), Name: id}
	}

	out := make([]play.Team, teams)
	err := c.CreateTeams(ctx, id, lines, func(i int, line rest.TeamLine) error {
		if line.Error != nil {
			return client.ProblemError(line.Error)
		}
		out[i] = play.Team{ID: line.Team.ID, Token: line.Token}
		return nil
	})
	if err != nil {
		return Hunt{}, fmt.Errorf("register the teams: %w", err)
	}
	return Hunt{id, out}, nil
}
