//go:build full && linux

package process

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
)

const (
	// backupWithin bounds a backup and its retries, and so the extension of a fault.
	backupWithin = 20 * time.Second
	// maxRestores is the number of a run's latest backups that are restored.
	maxRestores = 3
)

var restoreNemeses = []nemesis{
	{name: "restore", counter: "restores", inject: backUpAround(kill(fewOrLeader))},
}

// archives holds the complete backups of a run.
type archives struct {
	mu    sync.Mutex
	taken []takenBackup
}

// takenBackup is the operation that took a backup, and the path from which to restore it.
type takenBackup struct {
	jepsen.Op
	path string
}

// backUpAround returns a nemesis that takes backups continuously from just before another fault. The first backup that
// ends after the fault has begun is kept for auditRestores.
func backUpAround(fault func(*rig, *rand.Rand) (string, func(), error)) func(*rig, *rand.Rand) (string, func(), error) {
	return func(r *rig, rng *rand.Rand) (string, func(), error) {
		ctx, cancel := context.WithTimeout(r.ctx, backupWithin)
		injected := make(chan struct{})
		var taking sync.WaitGroup
		taking.Go(func() { r.backUpUntil(ctx, injected) })

		delay.Sleep(ctx, between(rng, 0, 200*time.Millisecond))
		what, heal, err := fault(r, rng)
		close(injected)
		return "back up and " + what, func() {
			heal()
			taking.Wait()
			cancel()
		}, err
	}
}

// backUpUntil takes backups until one succeeds after injected is closed, and saves that backup.
func (r *rig) backUpUntil(ctx context.Context, injected <-chan struct{}) {
	cl := r.admin(1, r.wanted()...)
	cl.Timeout = backupWithin
	for ctx.Err() == nil {
		var archive bytes.Buffer
		op := jepsen.Op{Call: r.log.Now()}
		entry, err := cl.CreateBackup(ctx, rest.NewBackup{}, &archive)
		if err != nil {
			r.count.add("failed backups", 1)
			cl.Addrs = append(cl.Addrs[1:], cl.Addrs[0])
			delay.Sleep(ctx, 5*pollEvery)
			continue
		}

		select {
		case <-injected:
		default:
			continue
		}

		op.Backup, op.Return = entry.ID, r.log.Now()
		path := filepath.Join(r.dir, op.Backup+".backup")
		if err := os.WriteFile(path, archive.Bytes(), 0o600); err != nil {
			r.t.Error(err)
		}
		r.archives.mu.Lock()
		defer r.archives.mu.Unlock()
		r.archives.taken = append(r.archives.taken, takenBackup{op, path})
		return
	}
}

// auditRestores restores the latest backups, each onto a node of its own, and audits them with the
// old cluster's tokens.
func (r *rig) auditRestores(ctx context.Context, w jepsen.Workload, ops []jepsen.Op, report reportFunc) {
	for _, op := range r.archives.taken[max(0, len(r.archives.taken)-maxRestores):] {
		err := r.auditRestore(ctx, w, op, ops, report)
		if err != nil && ctx.Err() != nil { // the audit is out of time, which says nothing about the backup
			r.log.Add(jepsen.Op{
				Kind: jepsen.RestoredHunt, Backup: op.Backup, Call: r.log.Now(), Return: r.log.Now(),
				Audit: true, Outcome: jepsen.Unknown, Text: err.Error(),
			})
		} else if err != nil {
			r.t.Errorf("restore backup %s: %v", op.Backup, err)
		}
	}
}

func (r *rig) auditRestore(
	ctx context.Context, w jepsen.Workload, backup takenBackup, ops []jepsen.Op, report reportFunc,
) error {
	dir := filepath.Join(r.dir, backup.Backup)
	restore := exec.CommandContext(ctx, builds.current, "backup", "restore", backup.path,
		"--data", filepath.Join(dir, "n1"))
	restore.Env = append(os.Environ(), clustertest.MutantVariable+"="+r.mutant)
	if out, err := restore.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}

	restored, err := local.Start(ctx, local.Config{Binary: builds.current, Dir: dir, Nodes: 1, Flags: noRateLimits})
	if err != nil {
		return err
	}
	defer restored.Stop()

	c := r.clusterInfo.newClient(&http.Client{Transport: &http.Transport{}}, auditTimeout/2)
	defer c.HTTP.CloseIdleConnections()
	c.URLs = restored.URLs()
	w.AuditRestored(ctx, c, r.log, backup.Op, ops)
	r.scripts.Claims.AuditRestored(ctx, c, backup.Backup)
	if ctx.Err() != nil {
		admin := &client.Client{Addrs: c.URLs, Token: r.clusterInfo.Admin, HTTP: c.HTTP}
		r.reportLostFiles(admin, "the restore of "+backup.Backup, report)
	}
	r.count.add("restores", 1)
	return nil
}
