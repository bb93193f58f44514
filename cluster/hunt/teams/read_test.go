package teams

import (
	"strings"
	"testing"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// TestBegun checks that pausing or closing a hunt before its start keeps its clues hidden.
func TestBegun(t *testing.T) {
	const created, start, now = 10, 100, 200
	for _, c := range []struct {
		name            string
		state           string
		starts, changed fsm.Time
		kind            view.TeamKind
		want            bool
	}{
		{"open", "open", start, created, view.Normal, true},
		{"open, and starts later", "open", now + 1, created, view.Normal, false},
		{"a draft", "draft", start, created, view.Test, false},
		{"paused before the start", "paused", start, start - 5, view.Normal, false},
		{"closed before the start", "closed", start, start - 5, view.Normal, false},
		{"paused while it was played", "paused", start, start + 5, view.Normal, true},
		{"closed at the end", "closed", start, start + 5, view.Normal, true},
		{"created paused, without a start", "paused", 0, created, view.Normal, false},
		{"paused later, without a start", "paused", 0, created + 5, view.Normal, true},
		{"test teams play before", "paused", start, start - 5, view.Test, true},
		{"postponed, although it was played", "paused", start, start - 5, view.Normal, true},
	} {
		h := &compiled.Hunt{
			Hunt:     catalog.Hunt{State: c.state, Created: created, Transitioned: c.changed},
			Document: &document.Document{HuntSettings: rules.HuntSettings{StartsAt: c.starts}},
		}
		team := &view.Team{Kind: c.kind, Clues: make([]view.UnlockedClue, 2)}
		if strings.Contains(c.name, "played") {
			team.Clues[1].Attempts = 1
		}
		if got := begun(h, team, now); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

// TestBegunAtOwnStart checks that a team's own start replaces the hunt's.
func TestBegunAtOwnStart(t *testing.T) {
	const now = 200
	for _, c := range []struct {
		name               string
		state              string
		hunt, own, changed fsm.Time // the hunt's start, the team's, and the last change of the state
		clock              view.ClockState
		want               bool
	}{
		{"has not started its clock", "open", 100, 0, 0, view.ClockReady, false},
		{"starts later", "open", 100, now + 1, 0, view.ClockWaiting, false},
		{"starts before the others", "open", 300, 150, 0, view.ClockRunning, true},
		{"started at a leader whose clock is ahead", "open", 100, now + 1, 0, view.ClockRunning, true},
		{"closed before its start", "closed", 100, now + 1, 150, view.ClockOver, false},
		{"paused before its start", "paused", 100, 180, 150, view.ClockPaused, false},
	} {
		doc := &document.Document{
			HuntSettings: rules.HuntSettings{StartsAt: c.hunt},
			Clock:        document.Clock{Enabled: true, TeamStart: true},
		}
		h := &compiled.Hunt{Hunt: catalog.Hunt{State: c.state, Transitioned: c.changed}, Document: doc}
		if got := begun(h, &view.Team{StartsAt: c.own, Clock: &view.Clock{State: c.clock}}, now); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
