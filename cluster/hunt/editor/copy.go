package editor

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/audit"
)

// NewCopy describes an independent copy of a hunt.
type NewCopy struct {
	ID       fsm.HuntID // by default the id of the source, with a suffix that follows from Key
	Title    string     // by default that of the source
	StartsAt fsm.Time   // all other times move with it; by default the copy has the times of the source
	Key      string     // idempotency key
}

// CreateCopy adds a draft with the document of source and new codes. Unlike a run, it begins a series of its own.
// Repeating the call with the same key returns created false. It copies no files. An empty owner is the admin.
func (e *Editor) CreateCopy(
	ctx context.Context, act audit.Act, source *compiled.Hunt, owner string, in NewCopy,
) (h *compiled.Hunt, created bool, _ error) {
	draft, err := e.rewrite(ctx, source, func(doc *document.Document) {
		doc.ID = cmp.Or(in.ID, copyID(source, owner, in.Key))
		doc.Retitle(in.Title)
		doc.PrepareCopy()
		if in.StartsAt != 0 {
			doc.Reschedule(in.StartsAt, assumedStart(source))
			if doc.Clock.TeamStart { // with a date, the default would start all clocks together
				doc.WriteStart(true)
			}
		}
	})
	if err != nil {
		return nil, false, err
	}

	if err := e.meta.ReadIndex(ctx); err != nil {
		return nil, false, err
	}

	// Under the id of an existing hunt, the document gets that hunt's codes, and a hunt that then equals it is taken
	// for the result of an earlier attempt. The source and its runs would pass for a copy that way.
	result, created, err := e.createFor(ctx, act, draft, origin{owner: owner, provenance: fromStorage})
	if err != nil {
		return nil, created, err
	}
	h = result.Hunt
	if h.Series() == source.Series() {
		return nil, false, fsm.Errorf(fsm.Conflict, "hunt %s already exists: choose another id for the copy", h.ID)
	}
	return h, created, nil
}

// copyID returns an id such as city-3fa91c, which is the same for every attempt with one key.
func copyID(source *compiled.Hunt, owner, key string) fsm.HuntID {
	if owner != "" {
		return withSuffix(source.ID, key) // chooseID replaces this suffix by a random one
	}

	sum := sha256.Sum256([]byte(key))
	suffix := fsm.HuntID("-" + hex.EncodeToString(sum[:3]))
	return source.ID[:min(len(source.ID), fsm.MaxID-len(suffix))] + suffix
}
