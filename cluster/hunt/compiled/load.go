package compiled

import (
	"context"
	"fmt"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// Get returns a hunt from this node's copy of the catalog, which may lag.
// It consults the controller's leader before it returns NotFound.
func (c *Cache) Get(ctx context.Context, id fsm.HuntID) (*Hunt, error) {
	c.meta.AwaitStartup(ctx) // the hunt may have been hidden while this node was down
	return c.Load(ctx, fsm.HuntRef{ID: id})
}

// Fresh is like Get, but includes every change acknowledged before the call.
func (c *Cache) Fresh(ctx context.Context, id fsm.HuntID) (*Hunt, error) {
	if err := c.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return c.Get(ctx, id)
}

// Uncompiled is like Fresh, but the result has only the hunt's entry. It serves the deletion of a hunt and the
// replacement of its document, which must work even if that is lost.
func (c *Cache) Uncompiled(ctx context.Context, id fsm.HuntID) (*Hunt, error) {
	if err := c.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	entry, exists := c.meta.State().Hunt(id)
	if !exists {
		return nil, fsm.Errorf(fsm.NotFound, "no hunt %s", id)
	}
	return &Hunt{Hunt: entry}, nil
}

// Load returns the version of a hunt that this node's catalog has. An incarnation of 0 matches any. It is
// Unavailable if ctx ends during the wait for a lease.
func (c *Cache) Load(ctx context.Context, ref fsm.HuntRef) (*Hunt, error) {
	return c.loadWith(ctx, ref, c.compileCurrent)
}

// loadWith is Load, and calls compile if the hunt is not cached.
func (c *Cache) loadWith(
	ctx context.Context, ref fsm.HuntRef,
	compile func(context.Context, *controller.State, catalog.Hunt) (*Hunt, error),
) (*Hunt, error) {
	for synced := false; ; synced = true {
		st := c.meta.State()
		entry, ok := st.Hunt(ref.ID)
		if ok && (ref.Incarnation == 0 || entry.Incarnation == ref.Incarnation) {
			if h := c.cached(entry); h != nil {
				return h, nil
			}
			return compile(ctx, st, entry)
		}

		// The hunt may be newer than this node's catalog, which therefore catches up once. That is pointless if the id
		// already belongs to a later incarnation.
		recreated := ok && entry.Incarnation > ref.Incarnation
		if synced || recreated {
			return nil, fsm.Errorf(fsm.NotFound, "no hunt %s", ref.ID)
		}
		if err := c.meta.ReadIndex(ctx); err != nil {
			return nil, err
		}
	}
}

// compileCurrent is Compile for a caller that accepts a later version.
func (c *Cache) compileCurrent(ctx context.Context, st *controller.State, entry catalog.Hunt) (*Hunt, error) {
	// The hunt may be edited during the wait for a lease. The cache keeps only the newest version, so each waiting
	// caller would compile the old version again.
	doc := c.source(st, entry)
	cached := func() *Hunt {
		now := c.meta.State()
		if current, exists := now.HuntByIncarnation(entry.Incarnation); exists {
			doc.state, doc.entry = now, current
		}
		return c.cached(doc.entry)
	}

	return loadFrom(ctx, doc, cached, doc.compile)
}

// LoadVersion is like Load, but waits for the given version or a later one.
func (c *Cache) LoadVersion(ctx context.Context, ref fsm.HuntRef, version uint64) (*Hunt, error) {
	for {
		h, err := c.Load(ctx, ref)
		if err != nil || h.Version >= version {
			return h, err
		}
		if err := c.meta.ReadIndex(ctx); err != nil {
			return nil, err
		}
	}
}

// Cached returns the current version of a hunt if this node has compiled it, and otherwise nil.
func (c *Cache) Cached(ref fsm.HuntRef) *Hunt {
	if entry, ok := c.meta.State().HuntByIncarnation(ref.Incarnation); ok && entry.ID == ref.ID {
		return c.cached(entry)
	}
	return nil
}

// InUse returns the hunts that this node has compiled, the least recently used first. It does not count as a use. A
// hunt may have changed or been deleted since.
func (c *Cache) InUse() []*Hunt { return c.lru.Values() }

// Exists reports whether this node's copy of the catalog has a hunt.
func (c *Cache) Exists(hunt fsm.Incarnation) bool {
	_, ok := c.meta.State().HuntByIncarnation(hunt)
	return ok
}

// recheckTimeout bounds how long an error response waits for the controller.
const recheckTimeout = time.Second

// CheckRecreated returns Unavailable if the catalog is known to have another incarnation of a hunt.
func (c *Cache) CheckRecreated(ctx context.Context, ref fsm.HuntRef) error {
	ctx, cancel := context.WithTimeout(ctx, recheckTimeout)
	defer cancel()
	if h, err := c.Fresh(ctx, ref.ID); err != nil || h.Ref() == ref {
		return nil
	}
	msg := fmt.Sprintf("hunt %s was just deleted and recreated; the request was not applied, retry it", ref.ID)
	return &fsm.Error{Kind: fsm.Unavailable, Msg: msg, After: time.Second}
}

// Deleted returns the error for a hunt that was deleted during a request.
func Deleted(id fsm.HuntID) error { return fsm.Errorf(fsm.NotFound, "hunt %s has been deleted", id) }

// Holder returns the holder of work that all of a hunt's clients share.
func (c *Cache) Holder(id fsm.HuntID) admission.Holder {
	return admission.Holder{Tenant: c.meta.State().Tenant(id), Hunt: id}
}

// RoleOrganizer is the role whose hunts count against its own token's share.
const RoleOrganizer = "organizer"

// OrganizerTenant returns the tenant of an organizer's token, and of the hunts that it creates.
func OrganizerTenant(token string) string { return "token/" + token }
