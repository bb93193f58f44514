package catalog

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
)

// Limits of Listing.Title and Listing.Labels, in bytes.
const (
	maxListingTitle  = 512
	maxListingLabels = 4 << 10
)

// Listing holds the parts of a hunt's document that decide whether a list of hunts shows it. They are copied into the
// catalog, so that a list need not read the documents of the hunts that it omits.
type Listing struct {
	Public bool   `cbor:"1,keyasint,omitempty"` // the document's setting
	Title  []byte `cbor:"2,keyasint,omitempty"` // encrypted like the document
	// Starts is the scheduled start, or 0. No list uses it; it decides where new hunts go. See Catalog.Upcoming.
	Starts fsm.Time `cbor:"230,keyasint,omitempty"`
	// CodeHash is a short hash of the registration code if that was generated for the hunt's series. It is ForeignCode
	// for a code that was generated for another series, and 0 for any other. Version 2.0.0 stores the hash of every
	// generated code while registration is open, and otherwise 0.
	CodeHash uint32 `cbor:"3,keyasint,omitempty"`
	// Unconfirmed means that the organizer has yet to confirm a clue that an import has marked. No list uses it. It
	// keeps the hunt from being opened, also by a request that is concurrent with the import.
	Unconfirmed bool `cbor:"129,keyasint,omitempty" level:"7"`
	// Labels is what only staff can search for: the name of the run, and hashes of the hunt's meta. It is encrypted.
	Labels []byte `cbor:"190,keyasint,omitempty" level:"7"`
}

// ForeignCode is the Listing.CodeHash of a hunt whose registration code was copied from another series.
const ForeignCode = 1

func (l Listing) valid() bool {
	return len(l.Title) <= maxListingTitle && len(l.Labels) <= maxListingLabels
}

func (l Listing) clone() Listing {
	l.Title = slices.Clone(l.Title)
	l.Labels = slices.Clone(l.Labels)
	return l
}

var errListing = fsm.Errorf(fsm.Invalid, "the hunt's listing is not valid")

// PublicHunts yields the candidates for the home page: hunts whose Listing is public. If the default quota has Listed,
// it yields all such hunts. Otherwise it yields only the admin's hunts, and the hunts of the owners whose own quota has
// Listed. It does not check a hunt's state, or MayList.
func (cat *Catalog) PublicHunts() iter.Seq[Hunt] {
	byOwner := cat.huntIndexes[publicByOwner]
	lists := []iter.Seq[Hunt]{copies(sorted.All(cat.huntIndexes[publicHunts]))}
	if cat.DefaultQuota().Listed == On {
		lists = append(lists, copies(sorted.All(byOwner)))
	} else {
		for id := range sorted.All(cat.listedOwners) {
			lists = append(lists, groupCopies(sorted.Group(byOwner, id, "")))
		}
	}

	return func(yield func(Hunt) bool) {
		for _, list := range lists {
			for h := range list {
				if !yield(h) {
					return
				}
			}
		}
	}
}

// PublicVersion returns a number that changes whenever the hunts on the home page may have changed. Most changes of the
// catalog leave it as it is. It can differ between replicas.
func (cat *Catalog) PublicVersion() uint64 { return cat.publicVersion }

// notePublic advances PublicVersion if the change of a hunt from old to h adds the hunt to the home page or removes it
// from there. old is nil for a new hunt, and h is nil for a deleted hunt.
func (t *Tx) notePublic(old, h *Hunt) {
	isListed := func(h *Hunt) bool {
		return h != nil && h.Listing.Public && t.MayList(h.Owner) &&
			h.State != "draft" && !h.Restoring && !h.InTrash()
	}

	if isListed(old) != isListed(h) {
		t.publicVersion = t.table.Version()
	}
}

// HuntsBefore yields the hunts whose incarnation is less than before, newest first. If before is 0, it yields all.
func (cat *Catalog) HuntsBefore(before fsm.Incarnation) iter.Seq[Hunt] {
	if before == 0 {
		before = cat.meta.NextHunt
	}
	return copies(sorted.Below(cat.byIncarnation, before))
}

// RecentHunts yields the hunts that are neither closed nor in the trash. The hunt that was most recently created,
// opened or paused comes first.
func (cat *Catalog) RecentHunts() iter.Seq[Hunt] {
	return copies(sorted.All(cat.huntIndexes[recentHunts]))
}

// recentKey returns the key of a hunt in the index behind RecentHunts, or "" if the index omits the hunt. Inverting the
// bits of a number reverses its order.
func recentKey(h *Hunt) string {
	if h.State == "closed" || h.InTrash() {
		return ""
	}
	var key [16]byte
	binary.BigEndian.PutUint64(key[:], ^uint64(h.Transitioned))
	binary.BigEndian.PutUint64(key[8:], ^uint64(h.Incarnation))
	return string(key[:])
}

// HuntsByCodeHash yields the hunts whose Listing.CodeHash equals hash, except those in the trash. The home page finds a
// hunt by its registration code in this way. The hash is short, so the caller must compare the code itself.
func (cat *Catalog) HuntsByCodeHash(hash uint32) iter.Seq[Hunt] {
	return groupCopies(sorted.Group(cat.huntIndexes[huntsByCodeHash], codeHashGroup(hash), ""))
}

func codeHashKey(h *Hunt) string {
	if h.Listing.CodeHash <= ForeignCode || h.InTrash() {
		return ""
	}
	return sorted.GroupKey(codeHashGroup(h.Listing.CodeHash), h.ID)
}

func codeHashGroup(hash uint32) string { return fmt.Sprintf("%08x", hash) }

func copies[K any](rows iter.Seq2[K, *Hunt]) iter.Seq[Hunt] {
	return func(yield func(Hunt) bool) {
		for _, h := range rows {
			if !yield(*h) {
				return
			}
		}
	}
}
