package cluster

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"cairn/cluster/backup"
	"cairn/cluster/simtest"
)

// backUp takes a backup through a node, and records its content in the history.
func (w *faultWorld) backUp(i int) error {
	return simtest.RecordBackup(w.log, i, func(archive io.Writer) error {
		return w.ask(w.t.Context(), i, func(ctx context.Context, n *Node) error {
			_, err := n.Backups().Create(ctx, backup.Request{}, archive)
			return err
		})
	})
}

// backup takes a backup, and in half of the cases crashes nodes while it runs.
func (w *faultWorld) backup(rng *rand.Rand) string {
	through := w.some(rng)
	if len(through) == 0 {
		return ""
	}
	var err error
	var running sync.WaitGroup
	running.Go(func() { err = w.backUp(through[0]) })
	crashed := ""
	if rng.IntN(2) == 0 {
		time.Sleep(span(rng, 0, 2*time.Second))
		crashed = w.crash(rng, false)
	}
	running.Wait()
	return fmt.Sprintf("through node %d, crashed %q: %v", through[0], crashed, err)
}

// auditBackup requires that the healed cluster can be backed up.
func (w *faultWorld) auditBackup() {
	if up := w.running(); len(up) > 0 {
		if err := w.backUp(up[0]); err != nil {
			w.t.Errorf("a backup after the last fault: %v", err)
		}
	}
}
