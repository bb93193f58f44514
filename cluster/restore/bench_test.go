package restore

import (
	"crypto/rand"
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// BenchmarkRestore verifies and restores 1,000,000 submissions of 10,000 teams.
func BenchmarkRestore(b *testing.B) {
	const teams, guesses = 10_000, 100
	archive := encode(b, sample(b, func(m *partition.Machine) {
		for i := range teams {
			e := partition.Envelope{Hunt: "h", Incarnation: 1, Team: fsm.TeamID(fmt.Sprint("t", i)), Key: "create"}
			if m.CheckOwner(e.Hunt, e.Team) != nil {
				continue
			}
			var entry partition.Batch
			entry.Add(1, game.Encode(&game.CreateTeam{Envelope: e, Name: string(e.Team)}))
			for range guesses {
				e.Key, e.Version = rand.Text(), 1
				entry.Add(1, game.Encode(&game.Submit{Envelope: e, Clue: "a", Answer: e.Key[:12], Import: true}))
			}
			_, err := m.Apply(entry.Bytes())
			must(b, err)
		}
	}))
	b.SetBytes(int64(len(archive)))
	for b.Loop() {
		r, err := Restore(b.Context(), source(archive), target(b.TempDir()))
		must(b, err)
		if n := r.Backup.Hunts[0].Events; n < teams*guesses {
			b.Fatalf("the archive has only %d events", n)
		}
	}
}
