// Package restore reads backups offline, and turns one into the first node of a new cluster.
//
// A restore does not continue the old cluster's Raft logs. It writes one snapshot per group at
// index 1, with the new node as the only voter, so two clusters' terms and snapshots never meet.
// The cluster's id, CA and cluster key are new, so neither cluster can connect to the other.
//
// Invariants:
//
//  1. The backup is read once. Files are written as they arrive, and the states only once all of it
//     has been verified. A backup that is rejected leaves nothing behind.
//  2. From the first write until after the last, the directory is marked as incomplete. No node
//     starts on it, and another restore begins by clearing it.
//  3. Only the hunts in the controller's catalog are restored. That state is the newest in an
//     archive, so nothing remains of a hunt that was deleted during the backup.
//  4. No reference names an object of the old cluster. Files are restored to the node's disk.
//  5. Hunt incarnations and versions skip what the old cluster can have assigned after the backup.
//     The application does the same for its own numbers, based on table.Origin.
//  6. The partitions are those of the snapshots, numbered from 0 in their old order. A split that
//     followed a snapshot is undone, and none is in progress.
//  7. The erasures and revocations that later backups have are repeated before any state is written; see later.go.
package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/auth"
	"cairn/cluster/engine"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/fsm/partition"
	"cairn/store"
	"cairn/store/backup"
	"cairn/store/blob"
)

// Target says where and how an archive is restored.
type Target struct {
	Path  string // of the data directory
	Store store.Options
	Now   time.Time
	// KeepWebhooks lets the new cluster deliver to the old one's receivers. Otherwise the
	// webhooks are deleted.
	KeepWebhooks bool

	// Later, if it is not nil, finds the backups whose erasures, revocations and deletions are repeated.
	Later FindLater
	// UndoDeletions is called if acts of kind audit.Deletion have followed the backup, and says whether to undo or to
	// repeat them. If it is nil, they are repeated. After an error, nothing is restored.
	UndoDeletions func([]Removal) (bool, error)
	// RepeatOnTeams returns the application's commands for removals in one hunt, each with its Act. Later needs it.
	RepeatOnTeams func(b *engine.HuntBackup, acts []audit.Record, now fsm.Time) ([]partition.Timed, error)
}

// Result describes a completed restore.
type Result struct {
	Backup       *Summary  `json:"backup"`
	Cluster      string    `json:"cluster"` // the new id
	WebhooksKept bool      `json:"webhooks_kept"`
	Removals     *Removals `json:"removals"`
	AdminTokens  int       `json:"admin_tokens"` // that remain, without those that expire
}

// placeholder is the name and address of the new node until it starts and announces its own.
const placeholder = "restored"

// Restore verifies a backup, and writes the data directory of a new cluster's first node.
// Like that node, it holds all partitions in memory.
//
// It returns store.ErrForeign if the directory has other data than that of an unfinished restore.
// After any error or crash it can be repeated.
func Restore(ctx context.Context, s Source, t Target) (*Result, error) {
	if err := store.CheckRestorable(t.Path); err != nil { // before Open leaves a lock file there
		return nil, err
	}
	_, err := os.Stat(t.Path)
	wasMissing := errors.Is(err, fs.ErrNotExist)
	wasEmpty := store.Empty(t.Path)

	t.Store.Restore = true
	dir, err := store.Open(t.Path, t.Store)
	if err != nil {
		return nil, err
	}
	defer dir.Close()

	result, err := restoreInto(ctx, s, dir, t)
	switch {
	case err == nil:
		return result, nil
	case !isRejection(err):
		return nil, fmt.Errorf("the restore into %s did not finish, and can be repeated: %w", t.Path, err)
	case wasMissing:
		return nil, errors.Join(err, dir.UndoRestore(), os.Remove(t.Path))
	case wasEmpty:
		return nil, errors.Join(err, dir.UndoRestore())
	}
	return nil, err // an earlier restore was interrupted, so the directory stays marked
}

// isRejection reports whether an error is about the backup itself, so that the same restore would fail again.
func isRejection(err error) bool {
	return errors.Is(err, backup.ErrCorrupt) || errors.Is(err, backup.ErrEncrypted) ||
		errors.Is(err, store.ErrIncompatible) || errors.Is(err, errUnrestorable) || errors.Is(err, errUndecided)
}

func restoreInto(ctx context.Context, s Source, dir *store.Dir, t Target) (*Result, error) {
	files, _, err := dir.OpenBlobs(1, func(blob.Hash, error) {}) // the cache is not used
	if err != nil {
		return nil, err
	}
	s.keepFile = func(content io.Reader) error { return writeFile(files, content) }
	s.audit = t.Later != nil
	c, err := read(ctx, s, load)
	if err != nil {
		return nil, err
	}
	summary := c.summary()
	removals, err := c.repeatRemovals(ctx, t, files)
	if err != nil {
		return nil, err
	}

	if err := c.sortFiles(ctx, dir, files); err != nil {
		return nil, fmt.Errorf("restore the files: %w", err)
	}
	cluster, err := c.write(ctx, dir, t)
	if err != nil {
		return nil, err
	}
	return &Result{
		Backup:       summary,
		Cluster:      cluster,
		WebhooksKept: t.KeepWebhooks,
		Removals:     removals,
		AdminTokens:  len(c.controller.PermanentAdmins()),
	}, nil
}

// write completes the directory, and returns the new cluster's id.
func (c *contents) write(ctx context.Context, dir *store.Dir, t Target) (cluster string, err error) {
	id, err := identity.NewCluster(dir, c.secrets)
	if err != nil {
		return "", err
	}

	now := fsm.TimeOf(t.Now)
	act := auth.NewAct(now, audit.Actor{Role: audit.RoleOffline, Node: id.Node})
	var ranges []fsm.Range
	for _, p := range c.partitions {
		ranges = append(ranges, p.slots)
	}
	st, err := controller.FromBackup(c.controller, controller.NewCluster{
		Cluster:      id.Cluster,
		Keys:         id.Keys.Load().Public,
		Skip:         admin.SkipAt(t.Now),
		KeepWebhooks: t.KeepWebhooks,
		Ranges:       ranges,
		Member: table.Member{
			ID:        id.Node,
			Name:      placeholder,
			Address:   placeholder,
			Level:     feature.Latest,
			PublicKey: id.PublicKey(),
		},
		Origin: table.Origin{
			Cluster:  c.manifest.Cluster,
			Backup:   c.manifest.ID,
			Started:  fsm.TimeOf(c.manifest.Started),
			Restored: now,
		},
		Act: act.Describe("backup.restore", "backup/"+c.manifest.ID, "from cluster "+c.manifest.Cluster),
	})
	if err != nil {
		return "", err
	}

	self, _ := st.Member(id.Node)
	id.Incarnation = self.Incarnation
	id.Bootstrapping = true // the first start delivers a join token

	if err := dir.RaiseStamp(uint32(st.Level()), c.manifest.Version); err != nil {
		return "", err
	}
	if err := writeController(dir, id.Replica(), st); err != nil {
		return "", fmt.Errorf("write the controller's state: %w", err)
	}
	if err := c.writePartitions(ctx, dir, st); err != nil {
		return "", err
	}

	if err := id.Save(dir); err != nil {
		return "", err
	}
	return id.Cluster, dir.FinishRestore()
}

func writeController(dir *store.Dir, as fsm.Replica, st *controller.State) error {
	_, snaps, err := meta.OpenStorage(dir, as)
	if err != nil {
		return err
	}
	return raftgroup.Seed(snaps, st, as)
}

func (c *contents) writePartitions(ctx context.Context, dir *store.Dir, st *controller.State) error {
	for _, row := range st.Partitions() {
		if err := ctx.Err(); err != nil {
			return err
		}
		state := c.partitions[row.ID].machine.Freeze().As(row.ID).ForNewCluster(c.current)
		if err := replica.Seed(dir, row, state); err != nil {
			return fmt.Errorf("write partition %d: %w", row.ID, err)
		}
	}
	return nil
}

// sortFiles moves the documents to their own store, and deletes the files that no hunt needs. A file may precede the
// state that refers to it, so neither was known when the file arrived.
func (c *contents) sortFiles(ctx context.Context, dir *store.Dir, files *blob.Store) error {
	documents, err := dir.OpenDocuments(func(blob.Hash, error) {})
	if err != nil {
		return err
	}

	for hash, size := range c.present {
		if err := ctx.Err(); err != nil {
			return err
		}
		if _, isDocument := c.documents[hash]; isDocument {
			if err := copyFile(documents, files, hash, size); err != nil {
				return err
			}
		}
		if _, needed := c.needed[hash]; !needed {
			if err := files.Remove(hash); err != nil {
				return err
			}
		}
	}
	return nil
}

func copyFile(to, from *blob.Store, hash blob.Hash, size int64) error {
	r, err := from.Open(hash, size)
	if err != nil {
		return err
	}
	defer r.Close()
	return writeFile(to, io.NewSectionReader(r, 0, size))
}

func writeFile(to *blob.Store, content io.Reader) error {
	w, err := to.Create()
	if err != nil {
		return err
	}
	defer w.Close()
	if _, err := io.Copy(w, content); err != nil {
		return err
	}
	return w.Commit()
}
