//go:build full

package simulation

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"cairn/cluster/backup"
	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// maxRestores is the number of a run's latest backups that are restored.
const maxRestores = 3

// takenBackup is a complete archive, and the operation that took it.
type takenBackup struct {
	op      clustertest.Op
	archive []byte
}

// slowBuffer delays each write, so that faults occur during a backup.
type slowBuffer struct {
	bytes.Buffer
	delay time.Duration
}

func (b *slowBuffer) Write(p []byte) (int, error) {
	time.Sleep(b.delay)
	return b.Buffer.Write(p)
}

// backUpForRestore takes a backup through a random node, for auditRestores. Half of the time, nodes crash
// meanwhile.
func (w *faultWorld) backUpForRestore(rng *rand.Rand) string {
	node, crashed := rng.IntN(w.Nodes()), ""
	out := &slowBuffer{delay: span(rng, 0, 50*time.Millisecond)}
	var crash sync.WaitGroup
	if rng.IntN(2) == 0 {
		crash.Go(func() {
			time.Sleep(span(rng, 0, 300*time.Millisecond))
			crashed = " during a crash of " + w.crash(rng, false)
		})
	}
	op := clustertest.Op{Node: node, Call: w.log.Now()}
	err := w.ask(w.t.Context(), node, func(ctx context.Context, n *Node) error {
		entry, err := n.Backups().Create(ctx, backup.Request{}, out)
		op.Backup = entry.ID
		return err
	})
	op.Return = w.log.Now()
	if err == nil {
		w.archives = append(w.archives, takenBackup{op, out.Bytes()})
	}
	crash.Wait()
	return fmt.Sprintf("through node %d%s: %v", node, crashed, err)
}

// auditRestores restores the latest backups, each into a cluster of its own, and audits them.
func (w *faultWorld) auditRestores(play clustertest.Workload, ops []clustertest.Op) {
	for _, b := range w.archives[max(0, len(w.archives)-maxRestores):] {
		w.withRestored(b, func(ctx context.Context, r *faultWorld) {
			play.AuditRestored(ctx, r, r, w.log, b.op, ops)
			if w.giveaway != nil {
				w.giveaway.AuditRestored(ctx, r, b.op.Backup)
			}
		})
	}
}

// withRestored restores a backup onto one new node, and calls audit while that runs.
func (w *faultWorld) withRestored(b takenBackup, audit func(context.Context, *faultWorld)) {
	r := &faultWorld{
		churn: newChurn(&sim{t: w.t, net: newMemNet()}, w.rng), root: scratch(w.t), begins: make(chan struct{}),
	}
	r.sim.stored, r.sim.tune, r.hunt = r.stored, r.tune, w.hunt
	r.layout = w.layout
	r.add(0)
	defer r.close()
	if _, err := restoreArchive(w.t, b.archive, r.nodes[0].data); err != nil || !r.start(0) {
		w.t.Errorf("restore: backup %s yields no running node: %v", b.op.Backup, err)
		return
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), 2*time.Minute)
	defer cancel()
	audit(ctx, r)
}

func TestRestoredHuntOnLaggingNode(t *testing.T) {
	runScenario(t, 3, func(t *testing.T, s *scenario) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		entry, _ := s.nodeAt(0).Meta.State().Hunt(clustertest.HuntID)
		entry.ID = "restored"
		entry.Backup = "b"
		res, err := s.nodeAt(0).Meta.Propose(ctx, &controller.RestoreHunt{Hunt: entry})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // all nodes apply it
		lead, late := s.lagLeader()
		if _, err := s.nodeAt(lead).Meta.Propose(ctx, &controller.AdvanceHunt{
			Hunt: fsm.HuntRef{ID: entry.ID, Incarnation: res.Hunt.Incarnation}, Past: res.Hunt.Version, Restored: true,
		}); err != nil {
			t.Fatal(err)
		}
		if h, _ := s.nodeAt(late).Meta.State().Hunt(entry.ID); !h.Restoring {
			t.Fatal("precondition failed: the node does not lag")
		}
		as := asOrganizer(entry.ID, "")
		as.Fresh = false
		if _, err := s.nodeAt(late).authorize(ctx, as); isKind(err, fsm.NotFound) {
			t.Errorf("after the restore: %v", err)
		}
	})
}
