package desktop

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/restore"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/server"
	"cairn/store"
)

// restoringDir is where a backup is restored, so that the data directory is replaced only by a complete one.
const restoringDir = "restoring"

const cannotPlay = "The files with your hunts are damaged or missing, so teams cannot play."

// timeLayout is how the window shows a time.
const timeLayout = "Mon 2 Jan 2006, 15:04"

var (
	errLacksData = fmt.Errorf("a log or a snapshot is missing or %w", store.ErrCorrupt)
	errNoAnswer  = errors.New("the window takes no input; start Cairn in a terminal to repair your hunts")
)

// isDamage reports whether an error of server.Run means that the data directory must be replaced.
func (s *session) isDamage(err error) bool {
	_, isRollback := errors.AsType[*rollbackError](err)
	_, ofNetwork := errors.AsType[*net.OpError](err)
	ofComputer := ofNetwork || store.IsDiskFull(err) || errors.Is(err, os.ErrPermission)
	intact := errors.Is(err, store.ErrLocked) || errors.Is(err, store.ErrIncompatible) || errors.Is(err, store.ErrKey)
	switch {
	case errors.Is(err, store.ErrCorrupt) || isRollback:
		return true
	case err == nil || s.opened || ofComputer || intact:
		return false
	}

	// Missing files cause all kinds of errors. Without VERSION, for example, the directory looks like someone else's.
	// Backups show that Cairn has worked here before.
	return len(s.dirs(backupsPrefix)) > 0
}

// offerBackupIfEmpty asks what to do if the data directory is gone while its backups are not. The user may have deleted
// it by mistake, or in order to start afresh.
func (s *session) offerBackupIfEmpty(ctx context.Context) error {
	dirs := s.dirs(backupsPrefix)
	if !server.Empty(s.data()) || len(dirs) == 0 || !term.IsTerminal(os.Stdin) {
		return nil
	}

	fmt.Fprintf(s.out, "The folder with your hunts is missing or empty: %s\nChecking the backups...\n", s.data())
	candidates := findCandidates(ctx, dirs, anyBackup)
	candidates = slices.DeleteFunc(candidates, func(c candidate) bool { return len(c.Hunts) == 0 })
	if len(candidates) == 0 {
		return ctx.Err()
	}

	chosen, err := s.choose(ctx, candidates, "Start without any hunts")
	if chosen == nil {
		return err
	}
	return s.restore(ctx, chosen)
}

// offerRepair asks how to replace a damaged data directory, and does so. The node must be closed.
func (s *session) offerRepair(ctx context.Context, damage error) error {
	if rollback, ok := errors.AsType[*rollbackError](damage); ok {
		if rollback.latest {
			if latest := findCandidates(ctx, []string{s.backups}, anyBackup); len(latest) == 1 {
				rollback.to = &latest[0]
			}
		}
		return s.restore(ctx, rollback.to)
	}

	fmt.Fprintln(s.log, "the data directory is damaged:", damage)
	fmt.Fprint(s.out, "\n"+cannotPlay+"\n"+
		"Whatever you choose, the damaged files are kept. Checking the backups...\n")
	candidates := findCandidates(ctx, []string{s.backups}, anyBackup)
	if len(candidates) == 0 { // the damage may include backupsLink
		candidates = findCandidates(ctx, s.dirs(backupsPrefix), anyBackup)
	}
	if len(candidates) == 0 {
		fmt.Fprintf(s.out, "\nThere is no usable backup. Someone who knows servers may still save your hunts,\n"+
			"with the section \"Failures\" of Cairn's guide to operations, and the log: %s\n", s.log.Name())
	}

	chosen, err := s.choose(ctx, candidates, "Start without any hunts")
	switch {
	case err != nil:
		return err
	case chosen == nil:
		return s.setDataAside()
	}
	return s.restore(ctx, chosen)
}

// choose asks the user to choose a backup, or else the alternative, for which it returns nil. There is no default,
// because the terminal may hold an Enter that was pressed long ago.
func (s *session) choose(ctx context.Context, candidates []candidate, alternative string) (*candidate, error) {
	fmt.Fprintln(s.out)
	for i, c := range candidates {
		teams := 0
		for _, h := range c.Hunts {
			teams += h.Teams
		}
		fmt.Fprintf(s.out, "  %d  Go back to the backup of %s (%s, %s)\n",
			i+1, c.Started.Local().Format(timeLayout), term.Count(len(c.Hunts), "hunt"), term.Count(teams, "team"))
	}
	fmt.Fprintf(s.out, "  0  %s\n\n", alternative)

	for {
		fmt.Fprint(s.out, "Type a number and press Enter: ")
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case line, open := <-s.typed():
			switch n, err := strconv.Atoi(strings.TrimSpace(line)); {
			case !open:
				return nil, errNoAnswer
			case err != nil || n < 0 || n > len(candidates):
			case n == 0:
				return nil, nil
			default:
				return &candidates[n-1], nil
			}
		}
	}
}

// readLines returns the lines of in. A terminal's read cannot be interrupted, so its goroutine ends with the process.
func readLines(in io.Reader) <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for scanner := bufio.NewScanner(in); scanner.Scan(); {
			lines <- scanner.Text()
		}
	}()
	return lines
}

const afterRestore = `Your hunts are back, as they were on %s. Printed codes still work.
If teams have played since then, ask them to open their page: it sends their answers again.
Repeat what you have changed, erased or revoked since then, and resume any giveaways.

`

// restore replaces the data directory with a backup. If it is interrupted, the data directory is unchanged or missing,
// and the next start offers the backup again.
func (s *session) restore(ctx context.Context, c *candidate) error {
	fmt.Fprintln(s.out, "\nRestoring. With many photos, this takes a few minutes...")
	temporary := filepath.Join(s.folder, restoringDir)
	if err := os.RemoveAll(temporary); err != nil {
		return err
	}
	defer os.RemoveAll(temporary)

	var result *restore.Result
	if err := readBackup(ctx, c.path, func(source restore.Source) (err error) {
		open := func(path string, use func(restore.Source) error) error { return readBackup(ctx, path, use) }
		later := server.Backups{To: filepath.Dir(c.path)}.Later(ctx, open)
		target := restore.Target{KeepWebhooks: true, Later: later}
		result, err = server.Restore(ctx, source, temporary, target, s.out)
		return err
	}); err != nil {
		return err
	}
	if err := s.setDataAside(); err != nil {
		return err
	}
	if err := os.Rename(temporary, s.data()); err != nil {
		return err
	}

	if missing := max(len(c.MissingFiles), c.DamagedFiles); missing > 0 {
		fmt.Fprintf(s.out, "The backup lacks %s, such as photos.\n", term.Count(missing, "file"))
	}
	if n := len(result.Removals.Repeated); n > 0 {
		fmt.Fprintf(s.out, "Cairn has repeated %s from a later backup. The audit log has the details.\n",
			term.Count(n, "removal"))
	}
	for _, warning := range result.Removals.Warnings {
		fmt.Fprintf(s.out, "Warning: %s.\n", warning)
	}
	fmt.Fprintf(s.out, afterRestore, c.Started.Local().Format(timeLayout))
	return nil
}

// setDataAside renames the data directory, if there is one. It may have play that no backup has.
func (s *session) setDataAside() error {
	if err := os.Rename(s.data(), s.newDir(damagedPrefix)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("set the damaged files aside: %w", err)
	}
	return nil
}
