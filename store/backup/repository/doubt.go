package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"

	"cairn/store/backup"
)

// An object is deleted because no backup needs it. If the store omits a manifest from a listing, or does not return a
// manifest or a list, the objects of that backup look unneeded. This file keeps such answers from deleting anything.

// Expect records the cluster's last backup, which no manifest names. It must precede the first use of the store.
func (r *Repository) Expect(name Name) { r.exists[name] = true }

// noteManifests records the manifests of a listing, and those that the newest manifest names.
func (r *Repository) noteManifests(listed []Name, newest *manifest) {
	for _, text := range newest.Earlier {
		name, valid := ParseName(text)
		if _, known := r.exists[name]; valid && !known {
			r.exists[name] = true
		}
	}
	for _, name := range listed {
		r.exists[name] = true
	}
}

// existingManifests returns the value of manifest.Earlier for the next backup.
func (r *Repository) existingManifests() (names []string) {
	bySequence := func(a, b Name) int { return cmp.Compare(a.Sequence, b.Sequence) }
	for _, name := range slices.SortedFunc(maps.Keys(r.exists), bySequence) {
		if r.exists[name] {
			names = append(names, name.String())
		}
	}
	return names[max(0, len(names)-maxEarlier):]
}

// confirmListing asks the store for each known manifest after a sequence number that the last listing has lacked. It
// returns an error unless the store says that all of them are gone.
func (r *Repository) confirmListing(ctx context.Context, after uint64) error {
	for name, exists := range r.exists {
		if !exists || name.Sequence <= after || r.manifests[name] != nil || slices.Contains(r.unreadable, name) {
			continue
		}

		switch err := r.conf.Store.Get(ctx, name.String(), io.Discard); {
		case err == nil:
			return fmt.Errorf("the store has %s, but does not list it", name)
		case !errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("look for %s: %w", name, err)
		}
		r.exists[name] = false
	}
	return nil
}

// withheldExpired reports whether a backup has expired, although the store does not return its manifest. The policy
// sees that backup only with its successor, so that it never counts as the replacement of an earlier backup.
func (r *Repository) withheldExpired(name Name, policy Policy) bool {
	for _, successor := range r.backups() {
		if successor.name.Sequence > name.Sequence {
			return policy([]Description{{Manifest: backup.Manifest{ID: name.ID}}, successor.Description})[0]
		}
	}
	return false
}

// lastWithheld returns the highest sequence number of a manifest or a list that the store lists but does not return, or
// 0. Such a file may name any object up to that number. present is the listing of the objects.
func (r *Repository) lastWithheld(present map[ObjectName]bool) (sequence uint64) {
	for _, name := range r.withheld {
		sequence = max(sequence, name.Sequence)
	}
	for list, withheld := range r.withheldLists {
		if withheld && present[list] {
			sequence = max(sequence, list.sequence())
		}
	}
	return sequence
}
