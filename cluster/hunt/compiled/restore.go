package compiled

import (
	"cmp"
	"context"
	"errors"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// BeginRestore stores a backup's entry with its document, as catalog.RestoreHunt describes.
func (c *Catalog) BeginRestore(ctx context.Context, act audit.Act, entry catalog.Hunt, doc []byte) (*Hunt, error) {
	uncached := func() *Hunt { return nil }
	h, err := load(ctx, c.cache.leases, entry.Tenant(), uncached, func() (*Hunt, error) { return compile(entry, doc) })
	if errors.Is(err, errNoLease) {
		return nil, err
	} else if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "this node cannot read the hunt's document: %v", err)
	}

	entry.Listing = c.listing(h.Document) // the backup's listing may be encrypted with another cluster's key

	// Phones notice a restore by its time, and then send what the backup lacks, with proofs of time that name the
	// hunt's first incarnation.
	entry.Restored = c.meta.Now()
	entry.FirstIncarnation = cmp.Or(entry.FirstIncarnation, entry.Incarnation)

	res, err := c.store(ctx, act, entry.ID, doc, func(stored storedDocument) controller.Command {
		entry.Hash = stored.hash
		return &catalog.RestoreHunt{Hunt: entry, File: stored.file}
	})
	if err != nil {
		return nil, err
	}
	h, err = c.Load(ctx, fsm.HuntRef{ID: entry.ID, Incarnation: res.Hunt.Incarnation})
	return h, afterCommit(err)
}
