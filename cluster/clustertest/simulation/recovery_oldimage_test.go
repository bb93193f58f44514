//go:build full

package simulation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/oldimage"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/store"
)

// The roles of the three nodes in these tests.
const (
	witnessNode = iota // has all writes
	imagedNode         // returns from an old image
	laggingNode        // was down during the writes
)

const imageTeams = 12

// imageOf copies the data directory of a stopped node.
func (s *sim) imageOf(i int) string {
	s.t.Helper()
	image := filepath.Join(scratch(s.t), "image")
	if err := os.CopyFS(image, os.DirFS(s.nodes[i].data)); err != nil {
		s.t.Fatal(err)
	}
	return image
}

// forgetWrites commits writes to every group without laggingNode, and then stops imagedNode and puts an image from
// before them in its place. Only witnessNode still runs.
func (s *sim) forgetWrites() HuntRef { return s.forgetWritesAfter(0) }

// forgetWritesAfter is forgetWrites, but all nodes run for a while after the image was taken.
func (s *sim) forgetWritesAfter(age time.Duration) HuntRef {
	s.t.Helper()
	h := s.create(imageTeams)
	time.Sleep(3 * time.Second) // until all replicas have the teams
	s.crash(imagedNode)
	image := s.imageOf(imagedNode)
	s.start(imagedNode)
	s.settle()
	time.Sleep(age)

	s.crash(laggingNode)
	s.createFrom(strings.Replace(simHunt, `"id":"h"`, `"id":"later"`, 1), 0)
	s.createFrom(strings.Replace(simHunt, `"id":"h"`, `"id":"last"`, 1), 0)
	s.played(h, imageTeams)
	s.guessFree(h, "before")

	s.crash(imagedNode)
	s.nodes[imagedNode].data = image
	return h
}

// guessFree sends a wrong guess of each team through imagedNode, and repeats it until it is acknowledged.
func (s *sim) guessFree(h HuntRef, key string) {
	s.t.Helper()
	for i := range imageTeams {
		s.until("a guess is acknowledged", func() bool {
			return onlyErr(s.submit(imagedNode, h, team(i), "free", key, key)) == nil
		})
	}
}

// converge restarts the nodes that ask for it, until all replicas run and have the same state.
func (s *sim) converge() {
	s.t.Helper()
	s.until("all nodes have the same controller state", func() bool {
		s.again()
		return !slices.ContainsFunc(s.nodes, func(sn *simNode) bool {
			return !sn.node.Meta.Synced() || sn.node.Meta.State().Hash() != s.live(0).Meta.State().Hash()
		})
	})
	time.Sleep(10 * time.Second) // for the partitions' replicas, which are replaced after the controller's
	s.again()
	s.settle()
	s.agreed(0)
}

// snapshotAndSaveTerms takes a snapshot of every group on a node, and waits until the node has saved its terms.
func (s *sim) snapshotAndSaveTerms(i int) {
	for _, g := range s.nodes[i].node.Replicas.Groups() {
		if err := g.Snapshot(); err != nil {
			s.t.Error(err)
		}
	}
	time.Sleep(oldimage.SaveInterval + time.Second)
}

// TestOldImageDoesNotVote starts an old image while a peer runs that knows better. The node must not vote, even after
// that peer has crashed and the node has been restarted.
func TestOldImageDoesNotVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		h := s.forgetWrites()
		wantWaiting := func() {
			t.Helper()
			if err := s.tryStart(imagedNode); err == nil || !strings.Contains(err.Error(), "is an old image") {
				t.Fatalf("the start without a quorum of the other nodes: %v", err)
			}
		}

		wantWaiting()
		s.crash(witnessNode)
		s.start(laggingNode)
		wantWaiting()

		s.start(witnessNode)
		s.start(imagedNode)
		s.converge()
		s.remembered(h, imageTeams)
		if !s.warns(0, "old_image") || s.warns(0, "writes_lost") {
			t.Errorf("the warnings are %v", s.view().Warnings)
		}
	})
}

// TestOldImageMeetsRestartedWitness starts an old image while all peers are down. laggingNode has seen it run for a
// minute after the image, and must keep it from voting however the two meet.
func TestOldImageMeetsRestartedWitness(t *testing.T) {
	for name, meet := range map[string]func(*sim){
		"the witness starts first, twice": func(s *sim) {
			s.start(laggingNode)
			time.Sleep(10 * time.Second)
			s.crash(laggingNode)
			s.start(laggingNode)
		},
		"the image runs alone for long, twice": func(s *sim) {
			s.start(imagedNode)
			time.Sleep(2 * time.Minute)
			s.crash(imagedNode)
			s.start(imagedNode)
			s.start(laggingNode)
		},
		"both start without a network": func(s *sim) {
			s.net.isolate(s.nodes[laggingNode].name, true)
			defer s.net.isolate(s.nodes[laggingNode].name, false)
			s.start(imagedNode)
			s.start(laggingNode)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, 3, 2)
				defer s.close()
				h := s.forgetWritesAfter(time.Minute)
				s.crash(witnessNode)

				meet(s)
				if sn := s.nodes[imagedNode]; sn.node != nil {
					time.Sleep(15 * time.Second)
					if !sn.restartAsked.Swap(false) || sn.node.Meta.Synced() {
						t.Fatal("the old image takes part in the cluster")
					}
					s.crash(imagedNode)
				}
				if err := s.tryStart(imagedNode); err == nil || !strings.Contains(err.Error(), "is an old image") {
					t.Fatalf("the start without a quorum of the other nodes: %v", err)
				}

				s.start(witnessNode)
				s.start(imagedNode)
				s.converge()
				s.remembered(h, imageTeams)
				if !s.warns(0, "old_image") || s.warns(0, "writes_lost") {
					t.Errorf("the warnings are %v", s.view().Warnings)
				}
			})
		})
	}
}

// TestOldImageAmongFiveReplicas lets an old image meet two lagging nodes, of which only one has seen it run on.
func TestOldImageAmongFiveReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimTuned(t, 5, 2, func(_ *simNode, c *cluster.Config) { c.Replicas = 5 })
		defer s.close()
		h := s.create(imageTeams)
		s.whole(5)
		const unaware = 3
		s.crash(imagedNode)
		image := s.imageOf(imagedNode)
		s.start(imagedNode)
		s.crash(unaware)
		time.Sleep(time.Minute)
		s.crash(laggingNode)
		s.guessFree(h, "before")

		s.stopNodes()
		s.nodes[imagedNode].data = image
		for _, i := range []int{imagedNode, unaware, laggingNode} {
			s.start(i)
		}
		time.Sleep(15 * time.Second)
		if sn := s.nodes[imagedNode]; !sn.restartAsked.Load() || sn.node.Meta.Synced() {
			t.Error("the old image takes part in the cluster")
		}
	})
}

// TestWitnessReturnsTooLate brings back the only node that has seen an old image run on, after the image has formed a
// majority. The cluster depends on the image by then, so it must not be barred.
func TestWitnessReturnsTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		h := s.create(imageTeams)
		time.Sleep(3 * time.Second) // until all replicas have the teams
		s.crash(laggingNode)
		s.crash(imagedNode)
		image := s.imageOf(imagedNode)
		s.start(imagedNode)
		time.Sleep(2 * time.Minute)
		s.played(h, imageTeams)
		s.guessFree(h, "before")
		s.crash(imagedNode)
		s.nodes[imagedNode].data = image

		s.playWithoutWitness(h, "crashed")
		s.converge()
		s.wantLossReported(h)
		if s.warns(0, "old_image") {
			t.Errorf("the warnings are %v", s.view().Warnings)
		}
	})
}

// TestLongOutageIsNoOldImage lets a node form a majority after it has merely been down, while the others played on.
func TestLongOutageIsNoOldImage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		h := s.create(imageTeams)
		time.Sleep(time.Minute)
		s.crash(imagedNode)
		time.Sleep(3 * time.Minute)
		s.played(h, imageTeams)

		s.stopNodes()
		s.start(laggingNode)
		s.start(imagedNode)
		s.guessFree(h, "after")
		s.remembered(h, imageTeams)
	})
}

// TestImagesSecondsApart starts the newest of three images first. It must not lock out the two older ones.
func TestImagesSecondsApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		h := s.create(imageTeams)
		var images [3]string
		for i := range images {
			s.crash(i)
			images[i] = s.imageOf(i)
			s.start(i)
			time.Sleep(20 * time.Second)
		}
		time.Sleep(time.Minute)

		s.stopNodes()
		for i := 2; i >= 0; i-- {
			s.nodes[i].data = images[i]
			s.start(i)
		}
		s.guessFree(h, "after")
	})
}

// TestDiskErrorDoesNotSkipTheImageCheck lets one sync fail while a starting node opens its log for the check.
func TestDiskErrorDoesNotSkipTheImageCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		s.create(imageTeams)
		time.Sleep(3 * time.Second) // until the peers have watermarks
		s.crash(imagedNode)

		disk := new(firstLogSyncFails)
		s.stored = func(*simNode) store.Options {
			return store.Options{FS: disk, Segment: 1 << 20, SnapshotsOf: replica.SnapshotsOf}
		}

		if err := s.tryStart(imagedNode); !errors.Is(err, syscall.EIO) {
			t.Fatalf("the start with a failed sync: %v", err)
		}
		s.start(imagedNode)
	})
}

// firstLogSyncFails is a disk on which the first sync of the partition log's directory fails.
type firstLogSyncFails struct {
	store.OS
	failed atomic.Bool
}

func (f *firstLogSyncFails) SyncDir(name string) error {
	if filepath.Base(name) == "logs" && !f.failed.Swap(true) {
		return syscall.EIO
	}
	return f.OS.SyncDir(name)
}

// TestOldImageWithoutWitness lets an old image form a majority while the only node that knows better is away. When
// that node returns, it must keep the lost writes in quarantine/, follow the majority, and report the loss.
func TestOldImageWithoutWitness(t *testing.T) {
	for _, away := range []string{"crashed", "isolated", "crashed after snapshots"} {
		t.Run(away, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimOf(t, 3, 2)
				defer s.close()
				h := s.forgetWrites()
				s.playWithoutWitness(h, away)

				s.converge()
				s.wantLossReported(h)
				for i := range imageTeams {
					sub, err := s.submit(witnessNode, h, team(i), "free", "after", "after")
					if err != nil || !sub.Replayed {
						t.Errorf("the majority's guess of team %d: %+v, %v", i, sub, err)
					}
				}
			})
		})
	}
}

// A lost write may have awarded a prize, so the loss suspends the prizes of the hunts that it affects.
func TestLostWritesSuspendPrizes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		const fair = `{"id":"fair","title":"F","prizes":[{"id":"mug","title":"M","count":1,"clue":"a"}],
			"clues":[{"id":"a","title":"A","answers":["yes"]}]}`
		s.createFrom(fair, 0)
		s.playWithoutWitness(s.forgetWrites(), "crashed")
		s.converge()

		s.until("the prizes are suspended", func() bool {
			entry, _ := s.live(0).Meta.State().Hunt("fair")
			return entry.Recovered != 0
		})
	})
}

// The teams whose writes were lost may since have moved to a new partition.
func TestLossIncludesSlotsThatWereSplitOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		before, _ := s.live(0).Meta.State().Partition(0)
		s.playWithoutWitness(s.forgetWrites(), "crashed")
		s.converge()
		s.until("the status reports the loss", func() bool { return s.warns(laggingNode, "writes_lost") })

		row := before
		s.until("the partition has split", func() bool {
			n := s.nodes[witnessNode].node
			if n == nil {
				return false
			}
			if row, _ = n.Meta.State().Partition(0); row.Range == before.Range {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				_ = n.Client.Split(ctx, row, row.Range.Last/2) // it fails until all replicas are rebuilt
			}
			return row.Range != before.Range
		})

		if slots, _ := s.nodes[witnessNode].node.Replicas.DivergedSlots(row); slots != before.Range {
			t.Errorf("the loss is in the slots %v, want %v", slots, before.Range)
		}

		// The report may also be left to the next process.
		s.crash(witnessNode)
		s.start(witnessNode)
		s.until("the node has restarted", func() bool { return s.nodes[witnessNode].node != nil })
		if slots, _ := s.nodes[witnessNode].node.Replicas.DivergedSlots(row); slots != before.Range {
			t.Errorf("after a restart, the loss is in the slots %v, want %v", slots, before.Range)
		}
	})
}

// playWithoutWitness takes witnessNode away, commits writes on the other two nodes, and brings it back.
func (s *sim) playWithoutWitness(h HuntRef, away string) {
	snapshots := away == "crashed after snapshots"
	if snapshots {
		s.snapshotAndSaveTerms(witnessNode)
	}
	if away == "isolated" {
		s.net.isolate(s.nodes[witnessNode].name, true)
		defer s.net.isolate(s.nodes[witnessNode].name, false)
	} else {
		s.crash(witnessNode)
		defer s.start(witnessNode)
	}

	s.start(imagedNode)
	s.start(laggingNode)
	s.guessFree(h, "after")

	// Only the term files then show where the logs have diverged. The majority's logs are the longer ones.
	if snapshots {
		s.guessFree(h, "second")
		s.guessFree(h, "third")
		for _, i := range []int{imagedNode, laggingNode} {
			s.snapshotAndSaveTerms(i)
			s.crash(i)
			s.start(i)
		}
	}
}

// wantLossReported checks the status, and that quarantine/ of witnessNode has the writes of forgetWrites.
func (s *sim) wantLossReported(h HuntRef) {
	s.t.Helper()
	s.until("the status reports the loss", func() bool { return s.warns(laggingNode, "writes_lost") })

	// The loss is recorded once, and the status names the hunt.
	lostAt := func() fsm.Time {
		time.Sleep(10 * time.Second)
		st := s.nodes[laggingNode].node.Meta.State()
		entry, _ := st.Hunt(h.ID)
		return st.RestoredAt(&entry)
	}
	if first, second := lostAt(), lostAt(); first == 0 || second != first {
		s.t.Errorf("the hunt's restored_at is %v, and then %v", first, second)
	}
	if warnings := fmt.Sprint(s.view().Warnings); !strings.Contains(warnings, "may be affected: h.") {
		s.t.Errorf("the warnings are %s", warnings)
	}

	witness := s.nodes[witnessNode]
	want := []string{meta.Name, replica.Name(0), replica.Name(1)}
	if got := witness.dir.Diverged(); !slices.Equal(got, want) {
		s.t.Fatalf("the diverged groups are %v, want %v", got, want)
	}
	if kept, err := os.ReadDir(filepath.Join(witness.data, "quarantine", meta.SavedName)); len(kept) == 0 {
		s.t.Errorf("the controller's state was not kept: %v", err)
	}
	for i := range imageTeams {
		had, err := game.NewReader(keptState(s.t, witness.data, s.of(h, i)), h).GetTeam(view.GetTeam{Team: team(i)})
		if err != nil || had.Submitted != 2 {
			s.t.Errorf("the quarantined state of team %d is %+v, %v", i, had, err)
		}
	}
}

// TestImagesOfAllNodes puts every node back to one moment, which must look like an ordinary restart.
func TestImagesOfAllNodes(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			s := newSimOf(t, nodes, 2)
			defer s.close()
			h := s.create(imageTeams)
			s.played(h, imageTeams)

			s.stopNodes()
			var images []string
			for i := range nodes {
				images = append(images, s.imageOf(i))
				s.start(i)
			}
			s.guessFree(h, "undone")

			s.stopNodes()
			for i, image := range images {
				s.nodes[i].data = image
				s.start(i)
				time.Sleep(10 * time.Second) // the last node meets a majority that has moved on
			}

			s.converge()
			s.remembered(h, imageTeams)
			if s.warns(0, "old_image") || s.warns(0, "quarantine") {
				t.Errorf("with %d nodes, the warnings are %v", nodes, s.view().Warnings)
			}
		})
	}
}

// TestRecoverFromOldImage covers the operator who has nothing better than the image, and accepts the loss.
func TestRecoverFromOldImage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		s.forgetWrites()
		if s.tryStart(imagedNode) == nil {
			t.Fatal("the old image has started")
		}

		s.crash(witnessNode)
		if _, err := s.inherit(imagedNode); err != nil {
			t.Fatal(err)
		}
		s.start(imagedNode)
		s.until("the controller has a leader", s.nodes[imagedNode].node.Meta.Synced)
	})
}

// TestReassignedReplicaHasDiverged brings the witness back after its replica was reassigned, so that no leader sends it
// an append. The replica must not be deleted like any other that was reassigned.
func TestReassignedReplicaHasDiverged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		h := s.forgetWrites()
		s.crash(witnessNode)
		s.start(imagedNode)
		s.start(laggingNode)
		s.guessFree(h, "after")

		s.another(imagedNode)
		s.whole(3, witnessNode)

		s.start(witnessNode)
		s.converge()
		s.wantLossReported(h)
	})
}
