//go:build full && !race

package traffic

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// A wrong guess with a log entry of its own allocates this much, on three nodes and in its client. The figures may grow
// by a tenth. TestGuessAllocations in httpapi has the share of each transport.
const guessAllocations, guessBytes = 376, 32_300

// TestAllocations guards the cost of routing, replication and the log.
func TestAllocations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		phones := s.newCrowd(smallHunts)
		for _, p := range phones {
			_, err := client.Call(t.Context(), p.player, rest.StartClock, p.TeamPath, rest.NewStart{})
			s.check(err)
		}

		// Periodic work may fall into a round, so the cheapest round counts. A collection would empty the pools.
		defer debug.SetGCPercent(debug.SetGCPercent(-1))
		const rounds, perRound = 5, 30
		var allocations, bytes []uint64
		for round := range rounds {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			for i := range perRound {
				p := phones[i%len(phones)]
				guess := rest.NewSubmission{Clue: "unsolved", Answer: fmt.Sprint("wrong ", round, " ", i)}
				_, err := client.Call(t.Context(), p.player, rest.SubmitGuess, p.TeamPath, guess)
				s.check(err)
				synctest.Wait()
			}
			runtime.ReadMemStats(&after)
			allocations = append(allocations, (after.Mallocs-before.Mallocs)/perRound)
			bytes = append(bytes, (after.TotalAlloc-before.TotalAlloc)/perRound)
		}

		if 10*slices.Min(allocations) > 11*guessAllocations || 10*slices.Min(bytes) > 11*guessBytes {
			t.Errorf("in each round, a guess took %v allocations and %v bytes; want at most %d and %d",
				allocations, bytes, guessAllocations, guessBytes)
		}
	})
}
