package game

import (
	"fmt"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// chainedRules returns rules that rank by release time. All clues are in a round that opens after some timers, and
// each clue opens a second after the next one.
func chainedRules(clues, timers int) *rules.Hunt {
	round := rules.Cond{Op: rules.All}
	for i := range timers {
		round.Of = append(round.Of, rules.Cond{Op: rules.SinceStart, Delay: time.Duration(i+1) * time.Millisecond})
	}

	r := &rules.Hunt{Ranking: []rules.Criterion{rules.ByPoints, rules.ByReleaseTime}}
	for i := range clues {
		clue := rules.Clue{ID: fsm.ClueID(fmt.Sprint("clue-", i)), Points: 10, Unlock: round}
		if i+1 < clues {
			afterNext := rules.Cond{Op: rules.SinceUnlock, Clue: uint16(i + 1), Delay: time.Second}
			clue.Unlock = rules.Cond{Op: rules.All, Of: []rules.Cond{round, afterNext}}
		}
		r.Clues = append(r.Clues, clue)
	}
	return r
}

// installNext installs rules as the next version of the hunt that populated creates, and returns the rejection.
func installNext(t testing.TB, m *machine, r *rules.Hunt) *fsm.Error {
	t.Helper()
	version := m.hunt("h", 1).Version + 1
	return applyAt(t, m, epoch+fsm.Time(version), partition.InstallHunt("h", 1, version, fsm.Layout{}, r.Encode())).Err
}

// TestChainedUnlocksTakeLinearWork checks that the work of an edit and of a guess grows with the sum of the clues and
// the timers, and not with their product.
func TestChainedUnlocksTakeLinearWork(t *testing.T) {
	const teams, clues, timers = 10, 200, 150
	const perEvaluation = 15 * (clues + timers)
	m := populated(t, teams, 4)
	draft := tenClues()
	draft.State = rules.Draft
	if err := installNext(t, m, draft); err != nil {
		t.Fatal(err)
	}

	var rejection *fsm.Error
	steps := CountSteps(func() { rejection = installNext(t, m, chainedRules(clues, timers)) })
	if rejection != nil || steps > teams*perEvaluation {
		t.Errorf("the edit took %d steps for each team: %v", steps/teams, rejection)
	}

	solve := benchSubmit(0, 7)
	solve.Version = 3
	var b batch
	b.Add(epoch+fsm.Time(time.Hour.Microseconds()), solve)
	charged := 0
	steps = CountSteps(func() { charged = apply(t, m, &b)[0].Steps })
	if steps > 4*perEvaluation || charged < steps/2 {
		t.Errorf("the guess took %d steps, and was charged %d", steps, charged)
	}
}
