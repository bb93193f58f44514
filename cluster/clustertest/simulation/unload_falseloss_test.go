//go:build full

package simulation

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
)

// failOnLoss is a log that fails its test when a file is reported as lost. The status would show such a report only
// for a few seconds.
type failOnLoss struct{ t *testing.T }

func (l failOnLoss) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("no running node has")) {
		l.t.Errorf("an intact hunt is reported as lost: %s", line)
	}
	return len(line), nil
}

// newLosslessSim returns three nodes that unload hunts at once, and must never report a lost file.
func newLosslessSim(t *testing.T) *sim {
	return newSimTuned(t, 3, 1, func(_ *simNode, c *cluster.Config) {
		c.Attach = attachDefault
		c.UnloadAfter = 500 * time.Millisecond
		c.Logger = slog.New(slog.NewTextHandler(failOnLoss{t}, nil))
	})
}

// TestNoLossFromOldStub elects a leader whose snapshot has a stub from before an edit. Until that leader has reapplied
// its log, the hunt seems to have missed the edit, and the file of the stub is gone.
func TestNoLossFromOldStub(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLosslessSim(t)
		defer s.close()
		h := s.create(unloadTeams)
		s.played(h, unloadTeams)
		old := s.awaitUnloaded(h)
		s.snapshotAll()
		s.editHunt(1, `"H"`, `"Edited"`)
		s.awaitUnloaded(h)
		for i, sn := range s.nodes {
			if err := os.Remove(s.statePath(i, old)); err != nil { // as the collection would
				t.Fatal(err)
			}
			s.net.slow(sn.name, 50*time.Millisecond) // so that a leader's first commit takes a while
		}

		// The case needs the partition's election to follow that of the controller, and their order is random.
		for range 20 {
			s.stopNodes()
			for i := range s.nodes {
				s.start(i)
			}
			time.Sleep(15 * time.Second)
		}
		s.remembered(h, unloadTeams)
	})
}

// TestNoLossFromOldMembers restarts a follower that lacks a state file. It catches up with its partition, but not with
// the controller, and so does not know the members that have the file.
func TestNoLossFromOldMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLosslessSim(t)
		defer s.close()
		stub := s.awaitUnloaded(s.create(unloadTeams))
		leader, controller := s.apart()
		follower := 3 - leader - controller

		s.crash(follower)
		if err := os.Remove(s.statePath(follower, stub)); err != nil {
			t.Fatal(err)
		}
		s.net.refuse(s.nodes[follower].name, s.nodes[controller].name, true)
		s.start(follower)
		time.Sleep(20 * time.Second)

		s.net.repair()
		s.until("the file is repaired", func() bool { return onlyErr(os.Stat(s.statePath(follower, stub))) == nil })
	})
}

// TestNoLossFromOldCatalog lets a node lag, so that each document is gone by the time that the node asks for it.
func TestNoLossFromOldCatalog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLosslessSim(t)
		defer s.close()
		h := s.create(unloadTeams)
		const late = 2

		s.net.slow(s.nodes[late].name, 200*time.Millisecond)
		for version := range uint64(30) {
			time.Sleep(100 * time.Millisecond)
			old := s.documentHash(h.ID)
			s.editHunt(version+1, `"H"`, fmt.Sprintf(`"Edit %d"`, version))
			for i := range late {
				_ = os.Remove(s.documentPath(i, old)) // as the collection would
			}
		}

		s.until("all nodes have the document", func() bool { return len(s.documentHolders(s.documentHash(h.ID))) == 3 })
	})
}
