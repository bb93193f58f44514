package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// backupBench has the parameters and the import of the rejudge benchmark.
type backupBench struct{ rejudge }

func backupCommand(o *options) *cobra.Command {
	p := &backupBench{rejudge{options: o}}
	cmd := o.command("backup",
		"Measure backup and restore against the import of their submissions, and the effect on players",
		`Imports submissions into three nodes and times "cairn backup create", which includes reading the
file back. Then players offer a tenth of the cluster's capacity, in turns with and without backups that
follow each other without a pause and are discarded. Finally it kills the cluster, and times "cairn backup
restore" together with the start of one node, until that has counted all submissions. The targets are at
most 0.2 for time/import, and at most 2 for p99/baseline. The defaults take about two minutes.`, p.run)
	f := cmd.Flags()
	f.IntVar(&p.submissions, "submissions", 1_000_000, "`N` submissions to import")
	f.IntVar(&p.teams, "teams", 20_000, "`N` teams")
	f.IntVar(&p.turns, "turns", 10, "`N` turns of players with and without backups")
	f.DurationVar(&p.round, "round", 2*time.Second, "duration of a round")
	return cmd
}

func (p *backupBench) run(ctx context.Context) (*table, error) {
	if p.teams < capacityClients || p.submissions < p.teams || p.turns < 1 {
		return nil, fmt.Errorf("need at least %d teams, as many submissions, and one turn", capacityClients)
	}
	b, err := p.start(ctx, replicas, nil)
	if err != nil {
		return nil, err
	}
	defer b.close()
	players, err := b.workload(ctx, 1, p.teams, p.round)
	if err != nil {
		return nil, err
	}
	t := newImportTable()
	file := filepath.Join(filepath.Dir(b.Data(0)), "cluster.backup")
	if err := t.time("import", func() error { return p.importGuesses(ctx, b.client, players) }); err != nil {
		return t.table, err
	}
	if err := t.time("backup", func() error { return p.cli(ctx, b, "backup", "create", file) }); err != nil {
		return t.table, err
	}
	if info, err := os.Stat(file); err == nil {
		progress("The archive has %d MiB.", info.Size()>>20)
	}

	capacity, err := b.capacity(ctx, players, p.round)
	if err != nil {
		return t.table, err
	}
	players.Rate = playerShare * capacity
	players.Concurrency = quietClients
	err = t.comparePlayers(ctx, b, players, p.turns, "players during backups", func() error {
		_, err := b.client.Backups().Create(ctx, rest.NewBackup{}, io.Discard)
		return err
	})
	b.KillAll()
	if err := errors.Join(err, os.RemoveAll(b.Data(0))); err != nil {
		return t.table, err
	}
	return t.table, t.time("restore and serve", func() error { return p.restore(ctx, b, file, players.Hunt) })
}

// cli runs a command against the cluster.
func (p *backupBench) cli(ctx context.Context, b *testbed, args ...string) error {
	binary, err := filepath.Abs(p.cairn)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Env = append(os.Environ(), "CAIRN_ADDR="+strings.Join(b.URLs(), ","), "CAIRN_TOKEN="+b.AdminToken())
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}

// restore restores the first node, and returns once all of its partitions serve the submissions.
func (p *backupBench) restore(ctx context.Context, b *testbed, file string, hunt fsm.HuntID) error {
	if err := p.cli(ctx, b, "backup", "restore", file, "--data", b.Data(0)); err != nil {
		return err
	}
	if err := b.Restart(ctx, 0); err != nil {
		return err
	}
	c := &client.Client{Addrs: b.URLs()[:1], Token: b.AdminToken(), HTTP: b.client.HTTP, Timeout: time.Minute}
	stats, err := c.Standings().Stats(ctx, hunt, client.Strong)
	if err == nil && stats.Submissions["incorrect"] != p.submissions {
		err = fmt.Errorf("the restored node has the submissions %v, expected %d incorrect ones",
			stats.Submissions, p.submissions)
	}
	return err
}
