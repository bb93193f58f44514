package game

import (
	"fmt"
	"testing"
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
