//go:build full

package simulation

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"cairn/cluster/backup"
	"cairn/cluster/clustertest"
)

// TestBackupThroughDeposedLeader takes a backup on a node whose replica has lost the leadership, and
// lacks a write that its successor acknowledged.
func TestBackupThroughDeposedLeader(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		old := s.controllerLeader()
		next, voter := (old+1)%3, (old+2)%3
		s.move(old)
		s.mustSubmit(old, "wrong one", "c0-1")
		time.Sleep(time.Second) // the followers catch up

		s.net.hold(s.nodes[next].name, s.nodes[old].name, true)
		s.net.hold(s.nodes[voter].name, s.nodes[old].name, true)
		if g := s.group(next); !g.Campaign(g.Term(), s.group(old).Replica()) {
			t.Fatal("precondition failed: the successor did not campaign")
		}
		time.Sleep(100 * time.Millisecond)
		s.mustSubmit(next, "wrong two", "c0-2")
		if !s.group(old).Leads() {
			t.Fatal("precondition failed: the old leader knows of its successor")
		}

		// The controller regains its quorum, but the successor's entries are still held.
		s.net.hold(s.nodes[voter].name, s.nodes[old].name, false)
		time.AfterFunc(time.Second, s.net.repair)
		var out bytes.Buffer
		if _, err := s.NodeAt(old).Backups().Create(t.Context(), backup.Request{}, &out); err != nil {
			t.Fatal(err)
		}

		archive, err := clustertest.ReadArchive(out.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if keys := archive.Keys(); !slices.Equal(keys, []string{"c0-1", "c0-2"}) {
			t.Errorf("the archive has the keys %q, want both acknowledged ones", keys)
		}
	})
}
