package server

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"cairn/cluster"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/restore"
	"cairn/fsm/game"
	"cairn/store"
	"cairn/store/backup"
)

// restoreHungAfter is longer than a node's limit, because a restore saturates the disk and no
// other node could take over.
const restoreHungAfter = 10 * time.Minute

// BackupSource returns a source of this application, still without its backup. identityFiles hold age keys.
func BackupSource(identityFiles []string) (restore.Source, error) {
	identities, err := backup.ReadIdentities(identityFiles)
	return restore.Source{Identities: identities, Game: game.NewHunt}, err
}

// Later returns the search for later backups in the destination To. open reads the backup at a location.
func (b Backups) Later(ctx context.Context, open func(string, func(restore.Source) error) error) restore.FindLater {
	return func(m backup.Manifest) (all []restore.LaterBackup, _ error) {
		listing, err := b.List(ctx)
		if err != nil {
			return nil, fmt.Errorf("cannot look for later backups: %w", err)
		}

		later, forked := listing.After(m)
		for _, stored := range later {
			location := b.Location(stored)
			read := func(use func(restore.Source) error) error { return open(location, use) }
			all = append(all, restore.LaterBackup{Location: location, Cluster: stored.Cluster, Open: read})
		}
		if forked {
			err = fmt.Errorf("the backups in %s later divide into several histories. The erasures and revocations "+
				"from then on are not repeated", b.To)
		}
		return all, err
	}
}

// Restore restores a backup into a data directory. It sets the target's directory, its time, and all options of
// its store but the keys. As in a node, an I/O error exits the process.
func Restore(
	ctx context.Context, s restore.Source, dir string, t restore.Target, stderr io.Writer,
) (*restore.Result, error) {
	t.Path = dir
	t.Now = time.Now()
	t.RepeatOnTeams = archive.RepeatOnTeams
	t.Store = store.Options{
		Keys:        t.Store.Keys,
		HungAfter:   restoreHungAfter,
		SnapshotsOf: cluster.SnapshotsOf,
		OnFatal: func(err error) {
			fmt.Fprintf(stderr, "cairn: the restore did not finish, and can be repeated: %v\n", err)
			os.Exit(exitFatal)
		},
	}
	return restore.Restore(ctx, s, t)
}
