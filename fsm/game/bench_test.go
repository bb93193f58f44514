package game

import (
	"fmt"
	"runtime"
	"testing"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// BenchmarkApply applies batches of new submissions, three wrong ones for each
// right one, spread over 2,000 teams; an operation is one submission.
func BenchmarkApply(b *testing.B) {
	for _, size := range []int{1, 64, 1024} {
		b.Run(fmt.Sprintf("batch=%d", size), func(b *testing.B) {
			const teams, rounds = 2_000, 200
			m := populated(b, teams, 0)
			entries := entriesOf(size, teams, rounds)
			b.ReportAllocs()
			b.ResetTimer()
			for done, next := 0, 0; done < b.N; next++ {
				if next == len(entries) {
					b.StopTimer()
					m, next = populated(b, teams, 0), 0
					b.StartTimer()
				}
				results, err := m.Apply(entries[next])
				if err != nil || results[0].Err != nil {
					b.Fatal(err, results[0].Err)
				}
				done += len(results)
			}
		})
	}
}

func entriesOf(size, teams, rounds int) [][]byte {
	var out [][]byte
	var entry batch
	for n := range rounds {
		for i := range teams {
			if entry.Len() == size || !entry.Add(epoch, benchSubmit(i, n)) {
				out = append(out, entry.Bytes())
				entry.Reset()
				entry.Add(epoch, benchSubmit(i, n))
			}
		}
	}
	return append(out, entry.Bytes())
}

// BenchmarkIdleHunt reports the memory of a played hunt with 20 clues, 8 teams and 200 guesses, loaded and unloaded.
func BenchmarkIdleHunt(b *testing.B) {
	const hunts, teams, guesses = 1_000, 8, 25
	twenty := tenClues()
	for i, clue := range twenty.Clues {
		clue.ID = fsm.ClueID(fmt.Sprint("clue-", 10+i))
		twenty.Clues = append(twenty.Clues, clue)
	}
	encoded := twenty.Encode()
	heap := func() float64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&stats)
		return float64(stats.HeapAlloc)
	}

	for b.Loop() {
		m := newMachine()
		run := func(ref fsm.HuntRef, ops ...operation) {
			var entry batch
			for _, op := range ops {
				op.Header().Hunt, op.Header().Incarnation = ref.ID, ref.Incarnation
				entry.Add(epoch, op)
			}
			apply(b, m, &entry)
		}
		ref := func(n int) fsm.HuntRef {
			return fsm.HuntRef{ID: fsm.HuntID(fmt.Sprint("a-school-hunt-", n)), Incarnation: 1}
		}
		run(fsm.HuntRef{}, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
		empty := heap()

		for n := range hunts {
			ops := []operation{partition.InstallHunt("", 0, 1, fsm.Layout{Small: true}, encoded)}
			for i := range teams {
				ops = append(ops, &CreateTeam{Envelope: to(benchTeam(i), "k"), Name: "A team of some name"})
				for g := range guesses {
					ops = append(ops, benchSubmit(i, g))
				}
			}
			run(ref(n), ops...)
		}
		b.ReportMetric((heap()-empty)/hunts, "B/loaded")

		for n := range hunts {
			file, _ := m.StateFile(ref(n))
			run(ref(n), partition.Unload(ref(n), file, epoch))
			b.ReportMetric(float64(file.Size), "B/file")
		}
		b.ReportMetric((heap()-empty)/hunts, "B/unloaded")
		runtime.KeepAlive(m)
	}
}
