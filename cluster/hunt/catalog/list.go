package catalog

import (
	"context"
	"iter"
	"slices"
	"sync/atomic"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// publicIndex lists the public hunts of a catalog. Anyone may ask for them, and they can be few among thousands
// of private ones, so a request must not have to search for them.
//
// Whether a hunt is public is written in its document, which is encrypted. A node reads that setting once for
// each document, and goes through the catalog once after it has changed.
type publicIndex struct {
	list atomic.Pointer[publicList] // nil until the first request

	updating chan struct{}     // a semaphore of capacity 1, which guards settings
	settings map[[32]byte]bool // Document.Public, by the hash of the document
}

// publicList is immutable.
type publicList struct {
	version uint64       // the CatalogVersion
	ids     []fsm.HuntID // sorted
}

func newPublicIndex() *publicIndex {
	return &publicIndex{updating: make(chan struct{}, 1), settings: map[[32]byte]bool{}}
}

// PublicHunts yields, in order, the public hunts of st with ids greater than after. Unless also is empty, it names one
// more hunt to yield, which may be private. If ctx ends first, it returns that error, and the next call continues.
func (c *Catalog) PublicHunts(
	ctx context.Context, st *controller.State, after, also fsm.HuntID,
) (iter.Seq[controller.Hunt], error) {
	list, err := c.publicList(ctx, st)
	if err != nil {
		return nil, err
	}

	return func(yield func(controller.Hunt) bool) {
		visit := func(id fsm.HuntID) bool {
			entry, exists := st.Hunt(id) // the list may be of a later state
			return !exists || id <= after || yield(entry)
		}

		// also is merged into the sorted list, and yielded only once if the list has it too.
		first, _ := slices.BinarySearch(list.ids, after)
		pending := also != ""
		for _, id := range list.ids[first:] {
			if pending && also <= id {
				pending = false
				if also < id && !visit(also) {
					return
				}
			}
			if !visit(id) {
				return
			}
		}
		if pending {
			visit(also)
		}
	}, nil
}

// publicList returns the list of st or of a later state.
func (c *Catalog) publicList(ctx context.Context, st *controller.State) (*publicList, error) {
	index := c.cache.public
	if list := index.list.Load(); list != nil && list.version == st.CatalogVersion() {
		return list, nil
	}
	select {
	case index.updating <- struct{}{}:
		defer func() { <-index.updating }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	// The requests that have waited share the result of the first.
	st = c.meta.State()
	if list := index.list.Load(); list != nil && list.version == st.CatalogVersion() {
		return list, nil
	}

	list := &publicList{version: st.CatalogVersion()}
	for entry := range st.HuntsAfter("") {
		public, known := index.settings[entry.Hash]
		if !known {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			public = c.readPublic(st, entry)
			index.settings[entry.Hash] = public
		}
		if public && mayBePublic(&entry) {
			list.ids = append(list.ids, entry.ID)
		}
	}

	if len(index.settings) > 2*st.HuntCount() { // edits and deletions have left many behind
		for hash := range index.settings {
			if _, stored := st.Document(hash); !stored {
				delete(index.settings, hash)
			}
		}
	}
	index.list.Store(list)
	return list, nil
}

// readPublic returns the setting of a hunt's document. One that cannot be read is private.
func (c *Catalog) readPublic(st *controller.State, entry controller.Hunt) bool {
	raw, err := c.cache.document(st, entry)
	if err != nil {
		c.log.Error("omitting an unreadable hunt from the list", "hunt", entry.ID, "error", err)
		return false
	}
	return document.IsStoredPublic(raw)
}
