package httpapi

import (
	"strings"
	"testing"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
)

// TestBegun: a start that was put off by a pause, or by closing the hunt, shows nobody a clue.
func TestBegun(t *testing.T) {
	const created, start, now = 10, 100, 200
	for _, c := range []struct {
		name           string
		state          string
		starts, turned fsm.Time
		kind           game.TeamKind
		want           bool
	}{
		{"open", "open", start, created, game.Normal, true},
		{"open, and starts later", "open", now + 1, created, game.Normal, false},
		{"a draft", "draft", start, created, game.Test, false},
		{"paused before the start", "paused", start, start - 5, game.Normal, false},
		{"closed before the start", "closed", start, start - 5, game.Normal, false},
		{"paused while it was played", "paused", start, start + 5, game.Normal, true},
		{"closed at the end", "closed", start, start + 5, game.Normal, true},
		{"created paused, without a start", "paused", 0, created, game.Normal, false},
		{"paused later, without a start", "paused", 0, created + 5, game.Normal, true},
		{"test teams play before", "paused", start, start - 5, game.Test, true},
		{"put off until later, though it was played", "paused", start, start - 5, game.Normal, true},
	} {
		info := &HuntInfo{Hunt: controller.Hunt{State: c.state, Created: created, Transitioned: c.turned}}
		team := &game.Team{Kind: c.kind, Clues: make([]game.Clue, 2)}
		if strings.Contains(c.name, "played") {
			team.Clues[1].Attempts = 1
		}
		if got := begun(&hunt.Document{StartsAt: c.starts}, info, team, now); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
