package repository

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"cairn/store"
)

// A branch is a series of backups with its own objects, and each backup has a manifest that leads to its objects. A
// Repository writes to one branch, but a store may have several. When a cluster finds that another server, such as a
// clone, has written to its branch, it forks: it continues on a new branch, whose history includes the earlier backups.

// Contents is what Check finds in a store. Config.Confirm compares it with what the cluster has written.
type Contents struct {
	// Backups are the manifests of the repository's branch, the oldest first.
	Backups []Listed
	// ObjectsGone means that the newest intact manifest in Backups has lost its probe object, so the objects have
	// probably been deleted; see manifest.Probe.
	ObjectsGone bool
	// Others are all other branches in the store, of any cluster, in no order.
	Others []Other
}

// Listed is a manifest in Contents.
type Listed struct {
	Name
	Writer string // empty if the manifest is damaged
}

// Other is a branch in Contents.
type Other struct {
	Name   // of its newest backup; without a backup, only Branch is set
	Origin Origin
	// MayHaveHunts means that this version can read the branch, and that it is not Description.Empty.
	MayHaveHunts bool

	fork      Fork
	dismissed uint64 // its Description.Dismissed for the repository's branch
}

// Check is the leader's periodic look at the store, between backups. It passes the store's contents to Config.Confirm,
// and notices if the objects have been deleted; see NeedsBackup. If nothing has changed, it makes two requests, and one
// more for each further 1,000 manifests.
func (r *Repository) Check(ctx context.Context) error {
	if err := r.refresh(ctx); err != nil {
		return err
	}
	if r.relist {
		return r.findReusable(ctx)
	}
	return nil
}

// refresh lists the store, reads the manifests of the repository's branch that it has not read before, and updates r.
// It sets needsBackup if a manifest has become unreadable or the newest backup is gone.
//
// Between reading and updating, Config.Confirm checks the manifests and that this leader's term is still current.
// Because the listing comes first, every later leader will see at least these manifests, and no manifest among them is
// from a later leader or from another server.
func (r *Repository) refresh(ctx context.Context) error {
	branches, err := listBranches(ctx, r.conf.Store)
	if err != nil {
		return err
	}
	own := branches[r.conf.Branch]
	delete(branches, r.conf.Branch)

	var contents Contents
	var unreadable, withheld []Name
	manifests := map[Name]*manifest{}
	newest := new(manifest)
	for _, name := range own.names {
		m := r.manifests[name]
		if m == nil {
			if m, err = readManifest(ctx, r.conf.Store, name, anyLevel); isCorrupt(err) {
				unreadable = append(unreadable, name)
				if errors.Is(err, errNoContent) {
					withheld = append(withheld, name)
				}
				contents.Backups = append(contents.Backups, Listed{Name: name})
				continue
			} else if err != nil {
				return err
			}
		}
		contents.Backups = append(contents.Backups, Listed{Name: name, Writer: m.Writer})
		manifests[name] = m
		newest = m
	}

	if contents.ObjectsGone, err = r.lacksProbe(ctx, newest); err != nil {
		return err
	}
	if contents.Others, err = r.describeOthers(ctx, branches); err != nil {
		return err
	}
	if err := r.conf.Confirm(ctx, contents); err != nil {
		return err
	}

	// A manifest that has just become unreadable sets needsBackup, which stops all pruning until the next backup. The
	// manifest is thus deleted only if it is still unreadable then.
	isNew := func(name Name) bool { return !slices.Contains(r.unreadable, name) }
	r.needsBackup = r.needsBackup || slices.ContainsFunc(unreadable, isNew)
	r.unreadable, r.withheld = unreadable, withheld
	r.noteManifests(own.names, newest)

	if newest.name != r.newest.name {
		r.reusable = nil
		r.needsBackup = r.needsBackup || newest.name.Sequence < r.newest.name.Sequence // the newest backup is gone
	}
	r.relist = r.relist || contents.ObjectsGone
	r.names, r.manifests, r.newest = own.names, manifests, newest
	r.others = contents.Others
	r.forkStored = own.hasFork
	return nil
}

// lacksProbe reports whether the store says that the probe of m does not exist. The probe is a small object that stands
// for all objects of the backup; see manifest.Probe. lacksProbe returns an error after a timeout or a denied
// permission. Any other damage is left to Verify.
func (r *Repository) lacksProbe(ctx context.Context, m *manifest) (bool, error) {
	for _, name := range splitNames(m.Probe) {
		switch err := r.conf.Store.Get(ctx, name.path(r.conf.Branch), io.Discard); {
		case errors.Is(err, fs.ErrNotExist):
			return true, nil
		case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, fs.ErrPermission):
			return false, fmt.Errorf("read an object: %w", err)
		}
	}
	return false, nil
}

// describeOthers returns a description of each of the given branches, which are the branches other than the
// repository's own. It reads only the branches whose newest backup has changed since the last refresh.
func (r *Repository) describeOthers(ctx context.Context, branches map[string]branch) (others []Other, _ error) {
	for id, b := range branches {
		other := Other{Name: Name{Branch: id}}
		if len(b.names) > 0 {
			other.Name = b.names[len(b.names)-1]
		}
		if i := slices.IndexFunc(r.others, func(o Other) bool { return o.Name == other.Name }); i >= 0 {
			others = append(others, r.others[i])
			continue
		}

		m, err := newestIntact(ctx, r.conf.Store, b.names)
		if err == nil && b.hasFork {
			other.fork, err = readFork(ctx, r.conf.Store, id)
		}
		switch {
		case err == nil:
			other.Origin = m.Origin
			other.MayHaveHunts = m.ID != "" && !m.Empty
			other.dismissed = m.Dismissed[r.conf.Branch]
		case errors.Is(err, store.ErrIncompatible), errors.Is(err, fs.ErrPermission):
			// The backups of another version or another user must not stop this cluster's backups.
		default:
			return nil, err
		}
		others = append(others, other)
	}
	return others, nil
}

// Dismissed reports whether a restore would pass over this branch, because an admin has chosen another history over it;
// see Description.Dismissed. That ends with this branch's next backup, which shows that its history is in use too.
func (r *Repository) Dismissed() bool {
	return slices.ContainsFunc(r.others, func(o Other) bool { return o.dismissed >= max(1, r.newest.name.Sequence) })
}

// inOtherHistory reports whether a backup of this branch also belongs to the history of another branch. That is so if
// the other branch has forked from this backup or from a later backup. Pruning spares such a backup.
func (r *Repository) inOtherHistory(name Name) bool {
	return slices.ContainsFunc(r.others, func(o Other) bool {
		parent, _ := ParseName(o.fork.Parent)
		return parent.Branch == name.Branch && name.Sequence <= parent.Sequence
	})
}
