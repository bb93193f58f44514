package game

import (
	"strings"
	"testing"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller"
	fsmgame "cairn/fsm/game"
)

// TestBegun checks that pausing or closing a hunt before its start keeps its clues hidden.
func TestBegun(t *testing.T) {
	const created, start, now = 10, 100, 200
	for _, c := range []struct {
		name            string
		state           string
		starts, changed fsm.Time
		kind            fsmgame.TeamKind
		want            bool
	}{
		{"open", "open", start, created, fsmgame.Normal, true},
		{"open, and starts later", "open", now + 1, created, fsmgame.Normal, false},
		{"a draft", "draft", start, created, fsmgame.Test, false},
		{"paused before the start", "paused", start, start - 5, fsmgame.Normal, false},
		{"closed before the start", "closed", start, start - 5, fsmgame.Normal, false},
		{"paused while it was played", "paused", start, start + 5, fsmgame.Normal, true},
		{"closed at the end", "closed", start, start + 5, fsmgame.Normal, true},
		{"created paused, without a start", "paused", 0, created, fsmgame.Normal, false},
		{"paused later, without a start", "paused", 0, created + 5, fsmgame.Normal, true},
		{"test teams play before", "paused", start, start - 5, fsmgame.Test, true},
		{"postponed, although it was played", "paused", start, start - 5, fsmgame.Normal, true},
	} {
		h := &Hunt{Hunt: controller.Hunt{State: c.state, Created: created, Transitioned: c.changed}, Document: &hunt.Document{StartsAt: c.starts}}
		team := &fsmgame.Team{Kind: c.kind, Clues: make([]fsmgame.Clue, 2)}
		if strings.Contains(c.name, "played") {
			team.Clues[1].Attempts = 1
		}
		if got := begun(h, team, now); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
