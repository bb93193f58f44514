package repository

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"
)

// A backup is a manifest and the objects that it leads to, most of which it shares with its parent, the backup that was
// newest when it began. Backups have rising sequence numbers, and an object has the number of the backup that first
// stored it.
//
// The controller's leader prunes, but the store has no lock, and a deposed leader's requests may still arrive. A
// manifest that arrives after a later backup has begun is superseded by that backup, and does not count.

// Policy decides which backups have expired. It gets all backups, the oldest first, and returns a value for each.
// The description of a backup whose manifest cannot be read has only its ID.
type Policy func([]Description) (expired []bool)

// Prunable reports whether Prune would delete a manifest, as far as that is known without accessing the store.
func (r *Repository) Prunable(policy Policy) bool { return len(r.obsolete(policy)) > 0 }

// horizon returns the sequence number that bounds pruning: no manifest from that number on is deleted, and no object
// with a higher number. It is the oldest number that a backup in progress can have as its parent, if that backup can
// still become the newest.
//
// If this leader has written the newest backup, and has tried to store no manifest since, the horizon is that backup.
// Otherwise the newest manifest may have arrived late, and another leader that has not seen it may be about to
// supersede it. The horizon is then the newest backup's parent, whose objects the other leader may be reusing.
func (r *Repository) horizon() uint64 {
	if newest := r.newest.name.Sequence; newest == r.committed && newest == r.attempted {
		return newest
	}
	return r.newest.Parent
}

// obsolete returns the manifests that Prune deletes: the manifests below the horizon that have expired, were
// superseded, or are damaged. It spares each manifest from which another server, such as a clone, has continued on a
// branch of its own.
func (r *Repository) obsolete(policy Policy) (names []Name) {
	backups := r.backups()
	var descriptions []Description
	for _, m := range backups {
		descriptions = append(descriptions, m.Description)
	}
	kept := map[Name]bool{}
	for i, expired := range policy(descriptions) {
		kept[backups[i].name] = !expired
	}
	for _, name := range r.withheld {
		kept[name] = !r.withheldExpired(name, policy)
	}

	for _, name := range r.names {
		if !kept[name] && name.Sequence < r.horizon() && !r.inOtherHistory(name) {
			names = append(names, name)
		}
	}
	return names
}

// Prune deletes the expired backups, but never the newest backup, and then the objects that no backup needs. It returns
// the objects that are still needed. If damage has been found since the last backup, it deletes nothing and returns
// ErrNeedsBackup. After an error or a crash, the remaining backups are intact.
func (r *Repository) Prune(ctx context.Context, policy Policy) (needed map[ObjectName]bool, _ error) {
	if err := r.refresh(ctx); err != nil {
		return nil, err
	}
	if err := r.confirmListing(ctx, 0); err != nil {
		return nil, err
	}

	obsolete := r.obsolete(policy)
	remaining := maps.Clone(r.manifests)
	for _, name := range obsolete {
		delete(remaining, name)
	}
	needed, err := r.objectsOf(ctx, slices.Collect(maps.Values(remaining))...)
	if err != nil {
		return nil, err
	}
	present, err := listObjects(ctx, r.conf.Store, r.conf.Branch)
	if err != nil {
		return nil, err
	}
	for name := range needed {
		if !present[name] {
			r.markDamaged(name)
		}
	}

	// If the newest backup is damaged, an older backup may be the only usable copy. And the objects of a damaged list
	// would look like garbage.
	if r.needsBackup {
		return nil, ErrNeedsBackup
	}

	// The manifests go first, so that no listed backup lacks an object.
	if err := r.deleteManifests(ctx, obsolete); err != nil {
		return nil, err
	}
	maps.DeleteFunc(r.damaged, func(name ObjectName, _ bool) bool { return !needed[name] })

	spared := r.lastWithheld(present)
	maps.DeleteFunc(present, func(name ObjectName, _ bool) bool {
		return needed[name] || name.sequence() > r.horizon() || name.sequence() <= spared
	})
	return needed, r.deleteObjects(ctx, present)
}

// Discard deletes all backups of the branch, also the newest, unless another history shares one of them. It is only for
// a store to which no other node writes.
func (r *Repository) Discard(ctx context.Context) error {
	if err := r.refresh(ctx); err != nil || slices.ContainsFunc(r.names, r.inOtherHistory) {
		return err
	}
	r.reusable = nil
	return DeleteBranch(ctx, r.conf.Store, r.conf.Branch)
}

// DeleteBranch deletes the manifests of a branch, and then its objects.
func DeleteBranch(ctx context.Context, s Store, branch string) error {
	for _, prefix := range branchPrefixes(branch) {
		for name, err := range s.List(ctx, prefix) {
			if err == nil && name != forkName(branch) {
				err = s.Delete(ctx, name)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// HasBranch reports whether a store has a manifest or an object of a branch.
func HasBranch(ctx context.Context, s Store, branch string) (bool, error) {
	for _, prefix := range branchPrefixes(branch) {
		for name, err := range s.List(ctx, prefix) {
			if err != nil || name != forkName(branch) {
				return err == nil, err
			}
		}
	}
	return false, nil
}

func branchPrefixes(branch string) []string {
	return []string{namePrefix + branch + "-", objectPrefix(branch)}
}

func (r *Repository) deleteManifests(ctx context.Context, names []Name) error {
	for _, name := range names {
		if err := r.conf.Store.Delete(ctx, name.String()); err != nil {
			return fmt.Errorf("delete %s: %w", name, err)
		}
		delete(r.manifests, name)
		r.exists[name] = false
	}

	deleted := func(name Name) bool { return slices.Contains(names, name) }
	r.names = slices.DeleteFunc(r.names, deleted)
	r.unreadable = slices.DeleteFunc(r.unreadable, deleted)
	r.withheld = slices.DeleteFunc(r.withheld, deleted)
	return nil
}

func (r *Repository) deleteObjects(ctx context.Context, names map[ObjectName]bool) error {
	deletions, deleting := errgroup.WithContext(ctx)
	deletions.SetLimit(workers)
	for name := range names {
		if deleting.Err() == nil {
			deletions.Go(func() error { return r.conf.Store.Delete(deleting, name.path(r.conf.Branch)) })
		}
	}
	return errors.Join(deletions.Wait(), ctx.Err())
}

// discardUnneeded makes room in a store that has rejected this backup. It deletes the objects that are neither in a
// stored backup nor in wanted, which lists the objects of this backup. An example is the photos of a hunt that has
// filled the store and was then deleted. knownFull means that the store has said that it is full; the oversized backups
// are then deleted too.
func (w *Writer) discardUnneeded(wanted []ObjectName, knownFull bool) error {
	r := w.repo
	garbage, err := listObjects(w.ctx, r.conf.Store, r.conf.Branch)
	if err != nil {
		return err
	}

	// After the announcement, no earlier leader begins to store a manifest, and no later leader reuses these objects.
	if err := r.conf.Announce(w.ctx, r.conf.Writer, w.sequence); err != nil {
		return err
	}
	if err := r.refresh(w.ctx); err != nil {
		return err
	}
	if err := r.confirmListing(w.ctx, 0); err != nil {
		return err
	}
	if knownFull {
		if err := r.deleteManifests(w.ctx, r.oversized(w.size)); err != nil {
			return err
		}
	}

	needed, err := r.objectsOf(w.ctx, slices.Collect(maps.Values(r.manifests))...)
	if err != nil {
		return err
	}
	for _, name := range wanted {
		needed[name] = true
	}

	// The objects of a damaged list or manifest look like garbage. So if there is any damage, all objects up to the
	// sequence number of the newest manifest are spared.
	var spared uint64
	if r.Damaged() > 0 {
		spared = branch{names: r.names}.sequence()
	}
	maps.DeleteFunc(garbage, func(name ObjectName, _ bool) bool { return needed[name] || name.sequence() <= spared })

	maps.Copy(r.brokenOff, garbage) // a deletion that fails may take effect later
	return r.deleteObjects(w.ctx, garbage)
}

// oversized returns the backups to delete from a full store before they expire: the backups that are over a tenth
// larger than size, which is the size of the data now. The newest backup always stays, and so does a backup that
// another history shares.
//
// A hunt's photos fill a store a few at a time, so they are in complete backups, which still hold the space after the
// hunt was deleted. While the data has not shrunk, deleting backups would not help for long.
func (r *Repository) oversized(size int64) (names []Name) {
	if r.Damaged() > 0 || r.LacksFiles() { // an older backup may have the last copy of something
		return nil
	}
	for _, m := range r.backups() {
		if m.Size > size+size/10 && m != r.newest && !r.inOtherHistory(m.name) {
			names = append(names, m.name)
		}
	}
	return names
}

// ErrNeedsBackup means that Prune has deleted nothing, because the next backup must first repair damage.
var ErrNeedsBackup = errors.New("a backup is damaged, so the older backups are kept until the next has succeeded")
