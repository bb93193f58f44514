package call

import (
	"context"
	"testing"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// laggingEngine serves stale reads from a replica that has no teams yet.
type laggingEngine struct{ engine.Engine }

func (laggingEngine) Read(
	_ context.Context, key engine.Key, c engine.Consistency, _ []byte,
) ([]byte, engine.Staleness, error) {
	if c == engine.Stale || key.Team != "new" {
		return nil, 0, fsm.Errorf(fsm.NotFound, "no such team")
	}
	return wire.Marshal(view.Team{ID: key.Team}), 0, nil
}

func TestNotFoundIsNeverStale(t *testing.T) {
	for team, missing := range map[fsm.TeamID]bool{"new": false, "unknown": true} {
		_, _, err := ReadTeam(t.Context(), laggingEngine{}, view.Scope{}, team, engine.Stale, view.GetTeam{Team: team})
		if (err != nil) != missing || (missing && fsm.KindOf(err) != fsm.NotFound) {
			t.Errorf("%s: %v", team, err)
		}
	}
}
