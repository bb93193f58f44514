package game

import (
	"strconv"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestPenaltySumDoesNotOverflow adds more time than a Duration holds. The team must stay last.
func TestPenaltySumDoesNotOverflow(t *testing.T) {
	m, compiled := populated(t, 2, 0), tenClues()
	compiled.FinishClue, compiled.Ranking = "clue-0", []rules.Criterion{rules.ByElapsed}
	applyOne(t, m, partition.InstallHunt("h", 1, 2, fsm.Layout{}, compiled.Encode()))
	for i := range 2 {
		applyOne(t, m, &Adjust{
			Envelope: to(benchTeam(i), "finish"), Kind: view.AdjustSolve, Clue: "clue-0", Reason: "r",
		})
	}
	var b batch
	for n := range 4_000 { // 328 years
		b.Add(epoch, &Adjust{
			Envelope: to(benchTeam(0), strconv.Itoa(n)), Kind: view.AdjustTime,
			Value: int64(rules.MaxDuration), Reason: "r",
		})
		if n%500 == 499 {
			apply(t, m, &b)
			b.Reset()
		}
	}
	rows := m.Board("h", 1, "", nil, 2).Rows
	last := rows[1]
	if last.Team != benchTeam(0) || last.Key[1] != 4_000*rules.MaxDuration.Microseconds() ||
		last.Elapsed < 3_500*rules.MaxDuration {
		t.Errorf("the board is %+v", rows)
	}
}
