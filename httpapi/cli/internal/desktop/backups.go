package desktop

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cairn/cluster/restore"
	"cairn/httpapi/server"
)

// Each data directory has its own directory of backups, and a file in the data directory names it. So a user who
// moves the data away and starts afresh mixes no histories, and the old backups continue if the old data is put back.
const (
	backupsPrefix = "backups-"
	backupsLink   = ".backups" // the store ignores names that begin with a dot
	damagedPrefix = "damaged-" // of a data directory that a repair has replaced
)

// newDir returns an unused path in Cairn's folder, whose name has a prefix and today's date.
func (s *session) newDir(prefix string) string {
	first := filepath.Join(s.folder, prefix+time.Now().Format(time.DateOnly))
	path := first
	for n := 2; slices.Contains(s.dirs(prefix), path); n++ {
		path = fmt.Sprintf("%s-%d", first, n)
	}
	return path
}

// dirs returns the paths in Cairn's folder whose names have a prefix.
func (s *session) dirs(prefix string) (paths []string) {
	entries, _ := os.ReadDir(s.folder) // the start has already opened the folder
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			paths = append(paths, filepath.Join(s.folder, e.Name()))
		}
	}
	return paths
}

// linkedName returns the content of backupsLink. It is empty until a node has run on the data directory.
func (s *session) linkedName() string {
	name, _ := os.ReadFile(filepath.Join(s.data(), backupsLink))
	return string(name)
}

// chooseBackupDir returns the directory of backups that the data directory names. If the data is new, or the user has
// deleted its backups, it returns a new directory.
func (s *session) chooseBackupDir() string {
	linked := filepath.Join(s.folder, s.linkedName())
	if slices.Contains(s.dirs(backupsPrefix), linked) && !server.Empty(s.data()) {
		return linked
	}
	return s.newDir(backupsPrefix)
}

// linkBackupDir records the choice of chooseBackupDir. That waits until the node is open, because a data directory
// that cannot be opened must stay unchanged.
func (s *session) linkBackupDir() error {
	if s.chooseBackupDir() == s.backups {
		return nil
	}
	return writePrivate(filepath.Join(s.data(), backupsLink), []byte(filepath.Base(s.backups)))
}

// printOldCopies names the directories that erasure does not reach. Only the user knows whether they are still needed.
func (s *session) printOldCopies() {
	old := slices.Concat(s.dirs(damagedPrefix), s.dirs(backupsPrefix))
	old = slices.DeleteFunc(old, func(path string) bool { return path == s.backups })
	if len(old) > 0 {
		fmt.Fprintf(s.out, "These folders have old copies of hunts, with the players' names and photos.\n"+
			"Cairn never erases them. Delete them once you are sure that you miss nothing:\n\n  %s\n\n",
			strings.Join(old, "\n  "))
	}
}

// histories returns the paths of the backups in some directories, for each history, the newest backup first.
func histories(ctx context.Context, dirs ...string) (all [][]string) {
	for _, dir := range dirs {
		backups := server.Backups{To: dir}
		listing, err := backups.List(ctx)
		if err != nil {
			slog.Warn("cannot list backups", "err", err)
		}

		for _, lineage := range listing.Lineages {
			var paths []string
			for _, stored := range slices.Backward(lineage) {
				paths = append(paths, backups.Location(stored))
			}
			all = append(all, paths)
		}
	}
	return all
}

// readBackup passes the backup at path to use.
func readBackup(ctx context.Context, path string, use func(restore.Source) error) error {
	source, err := server.BackupSource(nil)
	if err != nil {
		return err
	}
	if source.Incremental, err = (server.Backups{To: path}).OpenIncremental(ctx, nil); err != nil {
		return err
	}
	return use(source)
}

// candidate is a backup that can be restored.
type candidate struct {
	*restore.Summary
	path string
}

// findCandidates returns the newest backup of each history in dirs that can be restored and that suits, the newest
// first. Whatever has damaged the data may also have damaged the latest backup, so each is verified.
func findCandidates(ctx context.Context, dirs []string, suits func(*restore.Summary) bool) (found []candidate) {
	for _, history := range histories(ctx, dirs...) {
		for _, path := range history {
			c := candidate{path: path}
			err := readBackup(ctx, path, func(source restore.Source) (err error) {
				c.Summary, err = restore.Verify(ctx, source)
				return err
			})
			if err == nil && suits(c.Summary) {
				found = append(found, c)
				break
			}
		}
	}

	slices.SortFunc(found, func(a, b candidate) int { return b.Started.Compare(a.Started) })
	return found
}

func anyBackup(*restore.Summary) bool { return true }
