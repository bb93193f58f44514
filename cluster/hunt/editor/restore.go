package editor

import (
	"cmp"
	"context"
	"errors"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// BeginRestore stores a backup's entry with its document, as catalog.RestoreHunt describes.
func (e *Editor) BeginRestore(
	ctx context.Context, act audit.Act, entry catalog.Hunt, doc []byte,
) (*compiled.Hunt, error) {
	h, err := e.cache.CompileUncached(ctx, entry, doc)
	if errors.Is(err, engine.ErrDocumentUnavailable) {
		return nil, err
	} else if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "this node cannot read the hunt's document: %v", err)
	}

	// The backup's listing may be encrypted with another cluster's key.
	entry.Listing = compiled.ListingOf(e.cipher, e.meta.State().Level(), h.Document, entry.Listing.CodeHash)

	// Phones notice a restore by its time, and then send what the backup lacks, with proofs of time that name the
	// hunt's first incarnation.
	entry.Restored = e.meta.Now()
	entry.FirstIncarnation = cmp.Or(entry.FirstIncarnation, entry.Incarnation)

	entry.Returned, entry.GraceEnded = 0, false
	if e.KeepsPeriods(h) {
		entry.Returned = entry.Restored
	} else {
		entry.Closed = 0
	}

	res, err := e.store(ctx, act, entry.ID, doc, nil, func(stored storedDocument) controller.Command {
		entry.Hash = stored.hash
		return &catalog.RestoreHunt{Hunt: entry, File: stored.file}
	})
	if err != nil {
		return nil, err
	}
	h, err = e.cache.Load(ctx, fsm.HuntRef{ID: entry.ID, Incarnation: res.Hunt.Incarnation})
	return h, afterCommit(err)
}

// KeepsPeriods reports whether h has retention periods that an import or a restore leaves unchanged. While the cluster
// may have nodes of version 2.1, which would erase overdue data at once, the periods start again instead.
func (e *Editor) KeepsPeriods(h *compiled.Hunt) bool {
	return h.Document.Privacy.Retain.Period > 0 && e.meta.State().Level() >= 7
}
