package repository

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"

	"cairn/store"
)

// Contents is what a store has, for the comparison with what the cluster has written.
type Contents struct {
	// Backups are the manifests of the repository's branch, the oldest first.
	Backups []Listed
	// ObjectsGone means that the newest of those manifests has lost its probe object.
	ObjectsGone bool
	// Others are all other branches, of any cluster, in no order.
	Others []Other
}

// Listed is a manifest in Contents.
type Listed struct {
	Name
	Writer string // empty if the manifest is damaged
}

// Other is a branch in Contents.
type Other struct {
	Branch   string
	Sequence uint64 // of its newest backup, or 0
	Origin   Origin

	fork Fork
}

// Check passes the store's contents to Config.Confirm, and notices if the objects have been deleted; see NeedsBackup.
// If nothing has changed, it makes two requests, and one more for each further 1,000 manifests.
func (r *Repository) Check(ctx context.Context) error {
	if err := r.refresh(ctx); err != nil {
		return err
	}
	if r.relist {
		return r.findReusable(ctx)
	}
	return nil
}

// refresh reads the manifests, and then has the cluster confirm them and the term. In that order, every later leader
// will see at least these manifests, and none of these is from a later leader or from another server.
func (r *Repository) refresh(ctx context.Context) error {
	branches, err := listBranches(ctx, r.conf.Store)
	if err != nil {
		return err
	}
	own := branches[r.conf.Branch]
	delete(branches, r.conf.Branch)

	var contents Contents
	var unreadable []Name
	manifests := map[Name]*manifest{}
	newest := new(manifest)
	for _, name := range own.names {
		m := r.manifests[name]
		if m == nil {
			if m, err = readManifest(ctx, r.conf.Store, name, anyLevel); isCorrupt(err) {
				unreadable = append(unreadable, name)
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

	contents.ObjectsGone = r.lacksProbe(ctx, newest)
	if contents.Others, err = r.describeOthers(ctx, branches); err != nil {
		return err
	}
	if err := r.conf.Confirm(ctx, contents); err != nil {
		return err
	}

	// Nothing is pruned before the next backup, so such a manifest is deleted only if it is still unreadable then.
	isNew := func(name Name) bool { return !slices.Contains(r.unreadable, name) }
	r.needsBackup = r.needsBackup || slices.ContainsFunc(unreadable, isNew)
	r.unreadable = unreadable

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

// lacksProbe reports whether the store denies having a manifest's probe. Any other damage is left to verification.
func (r *Repository) lacksProbe(ctx context.Context, m *manifest) bool {
	return slices.ContainsFunc(splitNames(m.Probe), func(name ObjectName) bool {
		return errors.Is(r.conf.Store.Get(ctx, name.path(r.conf.Branch), io.Discard), fs.ErrNotExist)
	})
}

// describeOthers reads the fork or the origin of each branch once, because neither changes.
func (r *Repository) describeOthers(ctx context.Context, branches map[string]branch) (others []Other, err error) {
	for id, t := range branches {
		other := Other{Branch: id}
		known := slices.IndexFunc(r.others, func(o Other) bool { return o.Branch == id })
		switch {
		case known >= 0:
			other = r.others[known]
		case t.hasFork:
			other.fork, err = readFork(ctx, r.conf.Store, id)
		default:
			var m *manifest
			if m, err = newestIntact(ctx, r.conf.Store, t.names); err == nil {
				other.Origin = m.Origin
			}
		}

		// The backups of another version or another user must not stop this cluster's backups.
		unreadable := errors.Is(err, store.ErrIncompatible) || errors.Is(err, fs.ErrPermission)
		if err != nil && !unreadable {
			return nil, err
		}
		other.Sequence = t.sequence()
		others = append(others, other)
	}
	return others, nil
}

// inOtherHistory reports whether a backup of this branch is also a predecessor of another branch.
func (r *Repository) inOtherHistory(name Name) bool {
	return slices.ContainsFunc(r.others, func(o Other) bool {
		parent, _ := ParseName(o.fork.Parent)
		return parent.Branch == name.Branch && name.Sequence <= parent.Sequence
	})
}
