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
	Name   // of its newest backup; without a backup, only Branch is set
	Origin Origin

	fork      Fork
	dismissed uint64 // its Description.Dismissed for the repository's branch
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

	if contents.ObjectsGone, err = r.lacksProbe(ctx, newest); err != nil {
		return err
	}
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

// describeOthers reads only the branches that have changed since the last refresh.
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

// Dismissed reports whether a restore would pass over this branch, because an admin has accepted another history. A
// further backup shows that this history is in use too.
func (r *Repository) Dismissed() bool {
	return slices.ContainsFunc(r.others, func(o Other) bool { return o.dismissed >= max(1, r.newest.name.Sequence) })
}

// inOtherHistory reports whether a backup of this branch is also a predecessor of another branch.
func (r *Repository) inOtherHistory(name Name) bool {
	return slices.ContainsFunc(r.others, func(o Other) bool {
		parent, _ := ParseName(o.fork.Parent)
		return parent.Branch == name.Branch && name.Sequence <= parent.Sequence
	})
}
