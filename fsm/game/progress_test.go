package game

import (
	"math"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
)

// TestProgressTable compares the table with a map, with values on both sides of what a row holds.
func TestProgressTable(t *testing.T) {
	count := rapid.SampledFrom([]uint32{0, 0, 0, 1, 1, 2, math.MaxUint8, math.MaxUint8 + 1})
	seq := rapid.SampledFrom([]uint32{1, 2, 3, math.MaxUint16, math.MaxUint16 + 1})
	guess := rapid.Custom(func(t *rapid.T) state.Acceptance {
		return state.Acceptance{Seq: seq.Draw(t, "seq"), Part: count.Draw(t, "part")}
	})
	rapid.Check(t, func(t *rapid.T) {
		var table state.ProgressTable
		model := map[uint32]state.Progress{}
		for range rapid.IntRange(1, 20).Draw(t, "updates") {
			p := state.Progress{
				Clue:     rapid.SampledFrom([]uint32{0, 1, 2, rules.MaxClueIDs - 1}).Draw(t, "clue"),
				Attempts: count.Draw(t, "attempts"),
				Strikes:  count.Draw(t, "strikes"), LastStrike: seq.Draw(t, "last strike"),
				Solved: rapid.Bool().Draw(t, "solved"), Ranked: rapid.Bool().Draw(t, "ranked"),
				SolvedAt: fsm.Time(rapid.Int64().Draw(t, "at")),
				Award:    rapid.Int64Range(0, 2*rules.MaxPoints).Draw(t, "award"),
				Accepted: state.AcceptancesOf(rapid.SliceOfN(guess, 0, 2).Draw(t, "accepted")),
			}
			p.Skipped = rapid.IntRange(0, 3).Draw(t, "skipped") == 3
			table.Set(p)
			model[p.Clue] = p
			for clue, want := range model {
				if got := table.Get(clue); !reflect.DeepEqual(got, want) || table.Len() != len(model) {
					t.Fatalf("got %+v of %d, want %+v of %d", got, table.Len(), want, len(model))
				}
			}
		}
	})
}
