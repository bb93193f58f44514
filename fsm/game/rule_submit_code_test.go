package game

import (
	"fmt"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// TestDelayedScanIsNoSecondVisit plays a loop from the oak to the well and back. The team gets the return at minute 10,
// in various ways. At minute 20, scans of the oak from minutes 2 and 15 arrive.
func TestDelayedScanIsNoSecondVisit(t *testing.T) {
	minute := func(n time.Duration) fsm.Time { return epoch + state.Micros(n*time.Minute) }
	afterWell := rules.Cond{Op: rules.Solved, Clue: 1}
	solveWell := &Submit{Clue: "well", Answer: "x", Match: Correct}
	for name, tt := range map[string]struct {
		unlock    rules.Cond
		by        Command
		arrives   bool
		thenGuess int
	}{
		"a solve":        {unlock: afterWell, by: solveWell},
		"a solve, early": {unlock: afterWell, by: solveWell, thenGuess: 2 * maxVisitRecords},
		"an arrival":     {unlock: afterWell, by: solveWell, arrives: true},
		"a skip":         {unlock: afterWell, by: &SkipClue{Clue: "well"}},
		"staff":          {unlock: afterWell, by: &Adjust{Kind: view.AdjustUnlock, Clue: "again", Reason: "flood"}},
		"a timer":        {unlock: rules.Cond{Op: rules.SinceSolve, Delay: 9 * time.Minute}},
	} {
		t.Run(name, func(t *testing.T) {
			r := &rules.Hunt{Clues: []rules.Clue{{ID: "first"}, {ID: "well"}, {ID: "again", Unlock: tt.unlock}}}
			r.Clues[1].Skip = new(rules.Skip)
			match := Correct
			if tt.arrives {
				match = Arrived
				r.Clues[0].Arrive, r.Clues[2].Arrive = rules.ArriveByStation, rules.ArriveByStation
			}
			m := machineWithTeam(t, r)

			sent := 0
			send := func(at fsm.Time, cmd Command) {
				t.Helper()
				sent++
				*cmd.Header() = to("red", fmt.Sprint(sent))
				cmd.Header().Version = 1
				if err := applyAt(t, m, at, cmd).Err; err != nil {
					t.Fatal(err)
				}
			}
			scanCounts := func(at, claimed fsm.Time) bool {
				t.Helper()
				others := []Target{{Clue: "again", Match: match}}
				send(at, &Submit{Answer: "oak", Target: "first", Match: match, Others: others, ClaimedAt: claimed})
				team, _ := m.hunt("h", 1).Teams.Get("red")
				return team.Progress(2).Solved || team.Progress(2).Arrival != 0
			}

			scanCounts(minute(1), 0)
			if tt.by != nil {
				send(minute(10), tt.by)
			}
			for range tt.thenGuess {
				send(minute(11), &Submit{Answer: "no code"})
			}

			if scanCounts(minute(20), minute(2)) {
				t.Fatal("the scan from the first visit counts as the second")
			}
			if !scanCounts(minute(20), minute(15)) {
				t.Error("the scan from the second visit does not count")
			}
		})
	}
}
