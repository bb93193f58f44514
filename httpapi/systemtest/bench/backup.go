package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
)

const (
	photoBytes = 500_000
	// After a day of play, the destination has the first backup, and about this many later backups.
	keptIncrements = 50
)

type backupBench struct {
	builds
	oldHunts, photoMB, playing int
	rate                       float64
}

// backupFigures are the results of a run. Sizes are in bytes.
type backupFigures struct {
	first, sent   float64
	unprotected   time.Duration
	p99, p99Alone float64 // milliseconds, with and without backups
}

// backupNode is a single node that writes its backups to a directory.
type backupNode struct {
	*testbed
	config, destination string
	hunts               map[fsm.HuntID][]rest.Team // to be played
	latest              rest.Backup
	files               map[string]time.Time // when each known file of the destination was modified
}

func backupCommand(o *options) *cobra.Command {
	s := &backupBench{builds: builds{options: o}}
	cmd := o.command("backup", "Measure what scheduled backups send and keep, and how they affect play",
		`One node gets old hunts, as for "service --quick", and with random files of 500 kB as their
photos. It takes a first backup to a directory, and then further hunts are played by 8 teams each. Backups
have their default schedule.

first_MB:       The first backup.
sent_MB:        The files that a later backup adds to the directory or rewrites; the largest such backup.
kept_MB:        Computed for a day of play: first_MB plus 50 times sent_MB, as thinning leaves about that many
                backups. The hunts' growth is ignored.
unprotected_s:  The longest time from a moment of play until a backup that has it was listed.
guess_p99_ms:   With backups. Its reference is the same node without backups, played afterwards for half as long.

TMPDIR needs six times the size of the photos.`, s.run)
	f := cmd.Flags()
	f.IntVar(&s.oldHunts, "history", 5000, "`NUMBER` of old hunts")
	f.IntVar(&s.photoMB, "photos", 1000, "`MEGABYTES` of photos in the old hunts")
	f.IntVar(&s.playing, "playing", 10, "`NUMBER` of hunts in play")
	f.Float64Var(&s.rate, "rate", 40, "`GUESSES` per second of all hunts in play together")
	f.DurationVar(&s.duration, "for", 130*time.Second, "duration of the play with backups; it should span two of them")
	return cmd
}

func (s *backupBench) run(ctx context.Context) (*table, error) {
	if s.oldHunts < 1 || s.playing < 1 || s.rate <= 0 || s.duration <= 0 || s.photoMB < 0 {
		return nil, errors.New("--history, --playing, --rate and --for must be positive, and --photos not negative")
	}
	debug.SetGCPercent(crowdGCPercent)

	current := build{thisBuild, s.cairn}
	n, err := s.startNode(ctx, current)
	if err != nil {
		return nil, err
	}
	defer n.discard()

	var this backupFigures
	if err := s.fillAndBackUp(ctx, n, current, &this); err != nil {
		return nil, err
	}
	if err := s.measurePlay(ctx, n, &this); err != nil {
		return nil, err
	}

	t := newTable("figure", "this_build", "reference", "percent")
	add := func(figure string, value, reference float64) { t.add(figure, value, reference, 100*value/reference) }
	add("first_MB", this.first/1e6, math.NaN())
	add("sent_MB", this.sent/1e6, math.NaN())
	add("kept_MB", (this.first+keptIncrements*this.sent)/1e6, math.NaN())
	add("unprotected_s", this.unprotected.Seconds(), math.NaN())
	add("guess_p99_ms", this.p99, this.p99Alone)
	if this.sent == 0 {
		return t, errors.New("no backup was taken during the play, so sent_MB and kept_MB are wrong; raise --for")
	}
	return t, nil
}

// startNode starts a node without backups, whose hunts leave memory at once.
func (s *backupBench) startNode(ctx context.Context, of build) (*backupNode, error) {
	dir, err := os.MkdirTemp("", "cairn-bench-backups-")
	if err != nil {
		return nil, err
	}
	n := &backupNode{
		config:      filepath.Join(dir, "node.yaml"),
		destination: filepath.Join(dir, "backups"),
		files:       map[string]time.Time{},
	}

	err = errors.Join(os.Mkdir(n.destination, 0o700),
		os.WriteFile(n.config, fmt.Appendln(nil, "backup-to: none\nunload-after:", unloadAfter), 0o600))
	if err == nil {
		n.testbed, err = s.optionsOf(of).start(ctx, 1, "--config", n.config)
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	n.client.GiveUp = settleTimeout // a busy node may shed a request
	return n, nil
}

func (n *backupNode) discard() {
	n.testbed.discard()
	_ = os.RemoveAll(filepath.Dir(n.config)) // it is temporary
}

// restart replaces the node's settings.
func (n *backupNode) restart(ctx context.Context, settings string) error {
	n.Terminate(0)
	if err := os.WriteFile(n.config, []byte(settings), 0o600); err != nil {
		return err
	}
	if err := n.Restart(ctx, 0); err != nil {
		return err
	}
	return n.settle(ctx)
}

// fillAndBackUp creates the hunts and the photos, turns backups on, and measures the first backup.
func (s *backupBench) fillAndBackUp(ctx context.Context, n *backupNode, of build, figures *backupFigures) error {
	if err := n.addHistory(ctx, of, s.oldHunts, true); err != nil {
		return err
	}

	progress("%s: uploading the photos ...", of.name)
	err := forEach(ctx, s.photoMB*1e6/photoBytes, func(ctx context.Context, i int) error {
		// The zeros at the start keep a file from being taken for a damaged picture or recording.
		photo := make([]byte, photoBytes)
		rand.Read(photo[16:])
		hunt := rest.UploadMediaParams{Hunt: playedHunt(i / playedTeams % s.oldHunts)}
		content := io.NewSectionReader(bytes.NewReader(photo), 0, photoBytes)
		_, err := client.Call(ctx, n.client, rest.UploadMedia, hunt, content)
		return err
	})
	if err != nil {
		return err
	}
	if err := errors.Join(n.awaitUnloaded(ctx), s.createHunts(ctx, n)); err != nil {
		return err
	}

	progress("%s: taking the first backup ...", of.name)
	if err := n.restart(ctx, fmt.Sprintf("backup-to: %q", n.destination)); err != nil {
		return err
	}
	figures.first, err = n.awaitBackup(ctx)
	return err
}

// createHunts replaces the hunts to be played.
func (s *backupBench) createHunts(ctx context.Context, n *backupNode) error {
	n.hunts = map[fsm.HuntID][]rest.Team{}
	for range s.playing {
		id, teams, err := crowd.CreateSmallHunt(ctx, n.client, fsm.HuntID(n.newID()), crowd.SmallClues, playedTeams)
		if err != nil {
			return err
		}
		n.hunts[id] = teams
	}
	return nil
}

// measurePlay plays with backups, and then without.
func (s *backupBench) measurePlay(ctx context.Context, n *backupNode, figures *backupFigures) (err error) {
	progress("Playing with backups for %v ...", s.duration)
	watchCtx, stop := context.WithCancel(ctx)
	var watching errgroup.Group
	watching.Go(func() error { return n.watchBackups(watchCtx, figures) })
	figures.p99, err = s.play(ctx, n, s.duration)
	stop()
	if err := errors.Join(err, watching.Wait()); err != nil {
		return err
	}

	progress("Playing without backups for %v ...", s.duration/2)
	if err := errors.Join(s.createHunts(ctx, n), n.restart(ctx, "backup-to: none")); err != nil {
		return err
	}
	figures.p99Alone, err = s.play(ctx, n, s.duration/2)
	return err
}

// play lets phones play the node's hunts, and returns the 99th percentile of a guess in milliseconds.
func (s *backupBench) play(ctx context.Context, n *backupNode, d time.Duration) (float64, error) {
	phones := crowd.New(ctx, n.URLs())
	defer phones.Close()
	if err := phones.ArriveIn(n.hunts); err != nil {
		return 0, err
	}

	phones.PlayEvenly(time.Duration(float64(s.playing*playedTeams)/s.rate*float64(time.Second)), 0)
	delay.Sleep(ctx, warmup(d))
	phase := phones.Begin()
	delay.Sleep(ctx, d)
	phones.Begin()

	verdicts, _ := phase.Guesses(ctx)
	failures(&load.Result{Errors: phase.Errors()})
	return verdicts.Percentile(99), ctx.Err()
}

// watchBackups measures the backups of play that begins now, until ctx ends.
func (n *backupNode) watchBackups(ctx context.Context, figures *backupFigures) error {
	oldestUnprotected := time.Now()
	for {
		sent, err := n.awaitBackup(ctx)
		figures.unprotected = max(figures.unprotected, time.Since(oldestUnprotected))
		select {
		case <-ctx.Done():
			return nil
		default:
		}
		if err != nil {
			return err
		}

		if started := n.latest.Started.Std(); started.After(oldestUnprotected) {
			oldestUnprotected = started
			figures.sent = max(figures.sent, sent)
		}
	}
}

// awaitBackup waits until the node lists another backup, and returns the bytes that the destination has received.
func (n *backupNode) awaitBackup(ctx context.Context) (float64, error) {
	for delay.Sleep(ctx, time.Second) {
		list, err := client.Call(ctx, n.client, rest.ListBackups, nil, nil)
		switch {
		case err != nil:
			return 0, err
		case list.LastFailure != nil:
			return 0, fmt.Errorf("a backup failed: %s", list.LastFailure.Cause)
		case len(list.Backups) > 0 && list.Backups[0].ID != n.latest.ID:
			n.latest = list.Backups[0]
			size, err := n.newBytes()
			progress("A backup wrote %.3f MB in %v.", size/1e6, n.latest.Finished.Std().Sub(n.latest.Started.Std()))
			return size, err
		}
	}
	return 0, ctx.Err()
}

// newBytes returns the size of the destination's files that were written since the last call.
func (n *backupNode) newBytes() (size float64, _ error) {
	err := filepath.Walk(n.destination, func(path string, file fs.FileInfo, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // it has just been pruned
			return nil
		}
		if err == nil && !file.IsDir() && !file.ModTime().Equal(n.files[path]) {
			n.files[path] = file.ModTime()
			size += float64(file.Size())
		}
		return err
	})
	return size, err
}
