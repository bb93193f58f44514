//go:build full

package simulation

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/fsm"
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
		for i := range s.nodes {
			if err := os.Remove(s.statePath(i, old)); err != nil { // as the collection would
				t.Fatal(err)
			}
		}

		// Without contact with the partition's leader, a restarted replica stays at its snapshot.
		leader, controller := s.apart()
		follower := 3 - leader - controller
		sn := s.nodes[follower]
		time.Sleep(200 * time.Millisecond) // it needs the new leader's first entry to be elected
		s.crash(follower)
		s.net.hold(s.nodes[leader].name, sn.name, true)
		s.start(follower)
		s.until("the node has the current catalog", sn.node.Meta.Synced)

		// Its first commit must take longer than a round of unloading.
		s.net.slow(sn.name, 200*time.Millisecond)
		group := sn.node.Replicas.Get(0).Raft()
		for start := time.Now(); !group.Leads(); time.Sleep(10 * time.Millisecond) {
			if time.Since(start) > time.Minute {
				t.Skip("another replica has won the election")
			}
			group.Campaign(0, fsm.Replica{})
		}
		s.net.hold(s.nodes[leader].name, sn.name, false)
		time.Sleep(10 * time.Second)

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
		leader, controller := s.apart()
		late := 3 - leader - controller

		s.do("keep the node from leading", func(ctx context.Context) error {
			return s.live(controller).Admin().Drain(ctx, noAct, s.nodes[late].id, true)
		})
		s.net.slow(s.nodes[late].name, 300*time.Millisecond)
		for version := range uint64(30) {
			time.Sleep(300 * time.Millisecond)
			old, _ := s.live(controller).Meta.State().Hunt(h.ID)
			edited := strings.Replace(simHunt, `"H"`, fmt.Sprintf(`"Edit %d"`, version), 1)
			s.do("edit", func(ctx context.Context) error {
				return onlyErr(s.live(controller).PutHunt(ctx, h.ID, version+1, []byte(edited)))
			})
			for _, i := range []int{leader, controller} {
				_ = os.Remove(s.documentPath(i, old.Hash)) // as the collection would
			}
		}

		s.until("all nodes have the document", func() bool { return len(s.documentHolders(s.documentHash(h.ID))) == 3 })
	})
}
