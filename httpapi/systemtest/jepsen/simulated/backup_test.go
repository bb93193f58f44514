package simulated

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"cairn/cluster/backup"
	"cairn/cluster/clustertest/simulation"
	"cairn/httpapi/systemtest/jepsen"
)

// maxRestores is the number of a run's latest backups that are restored.
const maxRestores = 3

// takenBackup is a complete archive, and the operation that took it.
type takenBackup struct {
	op      jepsen.Op
	archive []byte
}

// backUp takes a backup through a node, and returns its id. It calls the node directly, because the buffers of a
// connection would keep a slow writer from slowing the backup down.
func (r *rig) backUp(node int, archive io.Writer) (id string, err error) {
	err = r.Call(r.t.Context(), node, func(ctx context.Context, n *simulation.Node) error {
		entry, err := n.Backups().Create(ctx, backup.Request{}, archive)
		id = entry.ID
		return err
	})
	return id, err
}

// recordBackup takes a backup through a node, and records its content for the checker "backups".
func (r *rig) recordBackup(node int) error {
	return jepsen.RecordBackup(r.log, node, func(archive io.Writer) error {
		_, err := r.backUp(node, archive)
		return err
	})
}

// backUpDuringCrash is a nemesis that takes a backup. In half of the cases, nodes crash while the backup runs.
func (r *run) backUpDuringCrash(c *simulation.Cluster, rng *rand.Rand) string {
	through := c.SomeNodes(rng)
	if len(through) == 0 {
		return ""
	}

	var err error
	var running sync.WaitGroup
	running.Go(func() { err = r.recordBackup(through[0]) })
	crashed := ""
	if rng.IntN(2) == 0 {
		time.Sleep(simulation.Span(rng, 0, 2*time.Second))
		crashed = c.CrashSome(rng, false)
	}
	running.Wait()
	return fmt.Sprintf("through node %d, crashed %q: %v", through[0], crashed, err)
}

// slowBuffer delays each write, so that a backup lasts long enough to meet a fault.
type slowBuffer struct {
	bytes.Buffer
	delay time.Duration
}

func (b *slowBuffer) Write(p []byte) (int, error) {
	time.Sleep(b.delay)
	return b.Buffer.Write(p)
}

// backUpForRestore is a nemesis that takes a backup and keeps it for auditRestores. In half of the cases, nodes crash
// while the backup runs.
func (r *run) backUpForRestore(c *simulation.Cluster, rng *rand.Rand) string {
	node, crashed := rng.IntN(c.Nodes()), ""
	archive := &slowBuffer{delay: simulation.Span(rng, 0, 50*time.Millisecond)}
	var crash sync.WaitGroup
	if rng.IntN(2) == 0 {
		crash.Go(func() {
			time.Sleep(simulation.Span(rng, 0, 300*time.Millisecond))
			crashed = " during a crash of " + c.CrashSome(rng, false)
		})
	}

	began := r.log.Now()
	id, err := r.backUp(node, archive)
	if err == nil {
		op := jepsen.Op{Node: node, Backup: id, Call: began, Return: r.log.Now()}
		r.backups = append(r.backups, takenBackup{op, archive.Bytes()})
	}
	crash.Wait()
	return fmt.Sprintf("through node %d%s: %v", node, crashed, err)
}

// auditRestores restores the latest backups, each into a cluster of its own, and audits those clusters. played is the
// history of the original cluster.
func (r *run) auditRestores(played []jepsen.Op) {
	for _, b := range r.backups[max(0, len(r.backups)-maxRestores):] {
		r.withRestored(b, func(ctx context.Context, restored *jepsen.Client) {
			r.plan.workload.AuditRestored(ctx, restored, r.log, b.op, played)
			r.scripts.Claims.AuditRestored(ctx, restored, b.op.Backup)
		})
	}
}

// withRestored restores a backup onto one new node, and calls audit with a client that has the old cluster's tokens.
func (r *rig) withRestored(b takenBackup, audit func(context.Context, *jepsen.Client)) {
	restored, err := r.Restore(b.archive)
	if err != nil {
		r.t.Errorf("restore: backup %s yields no running node: %v", b.op.Backup, err)
		return
	}
	defer restored.Close()

	ctx, cancel := context.WithTimeout(r.t.Context(), 2*time.Minute)
	defer cancel()
	audit(ctx, clientOf(restored, r.client.Target))
}
