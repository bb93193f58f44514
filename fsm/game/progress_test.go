package game

import (
	"math"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// TestProgressTable compares the table with a map, with values on both sides of what a row holds.
func TestProgressTable(t *testing.T) {
	count := rapid.SampledFrom([]uint32{0, 0, 0, 1, 1, 2, math.MaxUint8, math.MaxUint8 + 1})
	seq := rapid.SampledFrom([]uint32{1, 2, 3, math.MaxUint16, math.MaxUint16 + 1})
	guess := rapid.Custom(func(t *rapid.T) acceptance { return acceptance{seq.Draw(t, "seq"), count.Draw(t, "part")} })
	rapid.Check(t, func(t *rapid.T) {
		var table progressTable
		model := map[uint32]progress{}
		for range rapid.IntRange(1, 20).Draw(t, "updates") {
			p := progress{
				clue:     rapid.SampledFrom([]uint32{0, 1, 2, rules.MaxClueIDs - 1}).Draw(t, "clue"),
				attempts: count.Draw(t, "attempts"),
				strikes:  count.Draw(t, "strikes"), lastStrike: seq.Draw(t, "last strike"),
				solved: rapid.Bool().Draw(t, "solved"), ranked: rapid.Bool().Draw(t, "ranked"),
				solvedAt: fsm.Time(rapid.Int64().Draw(t, "at")),
				award:    rapid.Int64Range(0, 2*rules.MaxPoints).Draw(t, "award"),
				accepted: acceptancesOf(rapid.SliceOfN(guess, 0, 2).Draw(t, "accepted")),
			}
			p.skipped = rapid.IntRange(0, 3).Draw(t, "skipped") == 3
			table.set(p)
			model[p.clue] = p
			for clue, want := range model {
				if got := table.get(clue); !reflect.DeepEqual(got, want) || table.len() != len(model) {
					t.Fatalf("got %+v of %d, want %+v of %d", got, table.len(), want, len(model))
				}
			}
		}
	})
}
