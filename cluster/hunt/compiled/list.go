package compiled

import (
	"cmp"
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// publicIndex lists the public hunts of a catalog. Anyone may ask for them, and they can be few among thousands
// of private ones, so a request must not have to search for them.
//
// After a change that may concern the list, a node goes once through the hunts whose listing is public.
type publicIndex struct {
	list     atomic.Pointer[publicList] // nil until the first request
	updating sync.Mutex                 // held while the list is rebuilt
}

// publicList is immutable.
type publicList struct {
	version uint64               // the PublicVersion
	hunts   []fsm.HuntRef        // in the order ByID
	newest  func() []fsm.HuntRef // in the order NewestFirst; computed on first use
}

// Order is an order of hunts in a list.
type Order uint8

const (
	ByID        Order = iota
	NewestFirst       // by when they were created or restored
)

// Compare orders two hunts. The zero HuntRef, which stands for the start of a list, precedes all others.
func (o Order) Compare(a, b fsm.HuntRef) int {
	if o == NewestFirst {
		return cmp.Compare(uint64(b.Incarnation)-1, uint64(a.Incarnation)-1) // 0 wraps around to the greatest
	}
	return cmp.Compare(a.ID, b.ID)
}

// RefOf identifies the incarnation of an entry.
func RefOf(entry *catalog.Hunt) fsm.HuntRef {
	return fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}
}

// InOrder sorts some hunts of st, and yields each of those that follow after once.
func InOrder(
	st *controller.State, hunts iter.Seq[catalog.Hunt], order Order, after fsm.HuntRef,
) iter.Seq[catalog.Hunt] {
	var refs []fsm.HuntRef
	for h := range hunts {
		if ref := RefOf(&h); order.Compare(ref, after) > 0 {
			refs = append(refs, ref)
		}
	}
	slices.SortFunc(refs, order.Compare)
	refs = slices.Compact(refs)

	return func(yield func(catalog.Hunt) bool) {
		for _, ref := range refs {
			if h, _ := st.Hunt(ref.ID); !yield(h) {
				return
			}
		}
	}
}

// PublicHunts yields the public hunts of st that follow after in an order. Unless also is empty, it names one
// more hunt to yield, which may be private.
func (c *Cache) PublicHunts(
	st *controller.State, order Order, after fsm.HuntRef, also fsm.HuntID,
) iter.Seq[catalog.Hunt] {
	list := c.publicList(st)
	refs := list.hunts
	if order == NewestFirst {
		refs = list.newest()
	}

	return func(yield func(catalog.Hunt) bool) {
		visit := func(ref fsm.HuntRef) bool {
			entry, exists := st.HuntByIncarnation(ref.Incarnation) // the list may be of a later state
			return !exists || order.Compare(ref, after) <= 0 || yield(entry)
		}

		// also is merged into the sorted list, and yielded only once if the list has it too.
		entry, pending := st.Hunt(also)
		extra := RefOf(&entry)
		first, _ := slices.BinarySearchFunc(refs, after, order.Compare)
		for _, ref := range refs[first:] {
			if pending && order.Compare(extra, ref) <= 0 {
				pending = false
				if extra != ref && !visit(extra) {
					return
				}
			}
			if !visit(ref) {
				return
			}
		}
		if pending {
			visit(extra)
		}
	}
}

// publicList returns the list of st or of a later state.
func (c *Cache) publicList(st *controller.State) *publicList {
	index := c.public
	if list := index.list.Load(); list != nil && list.version == st.PublicVersion() {
		return list
	}
	index.updating.Lock()
	defer index.updating.Unlock()

	// The requests that have waited share the result of the first.
	st = c.meta.State()
	if list := index.list.Load(); list != nil && list.version == st.PublicVersion() {
		return list
	}

	list := &publicList{version: st.PublicVersion()}
	for entry := range st.PublicHunts() {
		if mayBePublic(&entry) && st.MayList(entry.Owner) {
			list.hunts = append(list.hunts, RefOf(&entry))
		}
	}

	slices.SortFunc(list.hunts, ByID.Compare)
	list.newest = sync.OnceValue(func() []fsm.HuntRef {
		return slices.SortedFunc(slices.Values(list.hunts), NewestFirst.Compare)
	})
	index.list.Store(list)
	return list
}
