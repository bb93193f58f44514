package catalog

import (
	"fmt"
	"iter"

	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/internal/valid"
)

// Check returns an error that names the first violated invariant of Catalog.
func Check(cat *Catalog) error {
	if !cat.table.Bootstrapped() {
		return cat.checkEmpty()
	}

	checks := []func() error{
		cat.checkVersion,
		cat.checkHunts,
		cat.checkDocuments,
		cat.checkTokens,
		cat.checkWebhooks,
		cat.checkSessions,
		cat.checkIndexes,
		cat.checkOwners,
		cat.checkCreated,
	}
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

func violation(invariant int, format string, args ...any) error {
	return fmt.Errorf("the catalog violates invariant %d: %s", invariant, fmt.Sprintf(format, args...))
}

func (cat *Catalog) checkEmpty() error {
	rows := sorted.Len(cat.hunts) + sorted.Len(cat.deleted) + sorted.Len(cat.documents)
	rows += sorted.Len(cat.tokens) + sorted.Len(cat.sessions) + sorted.Len(cat.webhooks) + sorted.Len(cat.owners)
	rows += sorted.Len(cat.deliveries)
	if rows > 0 || cat.meta != New(cat.table).meta {
		return violation(1, "it is not empty before bootstrap")
	}
	return nil
}

func (cat *Catalog) checkVersion() error {
	if v := cat.meta.CatalogVersion; v > cat.table.Version() {
		return violation(2, "its last change has version %d, above the state version %d", v, cat.table.Version())
	}
	return nil
}

func (cat *Catalog) checkHunts() error {
	var used []uint64
	for _, hunts := range []iter.Seq[Hunt]{copies(sorted.All(cat.hunts)), copies(sorted.All(cat.deleted))} {
		for h := range hunts {
			if !h.valid() {
				return violation(3, "hunt %q is not valid", h.ID)
			}
			used = append(used, uint64(h.Incarnation))
		}
	}
	if !valid.DistinctBelow(used, uint64(cat.meta.NextHunt)) {
		return violation(3, "a hunt incarnation is duplicated or not below %d", cat.meta.NextHunt)
	}

	for _, h := range sorted.All(cat.hunts) {
		if sorted.Get(cat.byIncarnation, h.Incarnation) != h {
			return violation(3, "hunt %s is not found by its incarnation", h.ID)
		}
	}

	use := cat.sharedUse()
	overLimit := use.Hunts > capacity(MaxHunts, true) || use.Deleting > MaxDeleted
	if sorted.Len(cat.byIncarnation) != sorted.Len(cat.hunts) || overLimit {
		return violation(3, "%d hunts, %d deleted, %d by incarnation",
			sorted.Len(cat.hunts), sorted.Len(cat.deleted), sorted.Len(cat.byIncarnation))
	}
	return nil
}

func (cat *Catalog) checkDocuments() error {
	refs := map[[32]byte]int{}
	for _, h := range sorted.All(cat.hunts) {
		refs[h.Hash]++
		if cat.DocumentSize(h.Hash) == 0 {
			return violation(4, "the document of hunt %s is missing", h.ID)
		}
	}

	held := 0
	for _, d := range sorted.All(cat.documents) {
		validSize := d.Size.Stored >= 1 && d.Size.Stored <= MaxDocument
		if !validSize || d.refs == 0 || d.refs != refs[d.Hash] {
			return violation(5, "document %x has %d bytes and %d references", d.Hash, d.Size.Stored, d.refs)
		}
		held += int(d.Size.Stored)
	}

	if held != cat.documentBytes || cat.sharedUse().DocumentBytes > capacity(MaxDocuments, true) {
		return violation(6, "%d bytes of documents are held, %d counted", held, cat.documentBytes)
	}
	return nil
}

func (cat *Catalog) checkTokens() error {
	for id, k := range sorted.All(cat.tokens) {
		stored := *k
		stored.Limited = stored.Limited && stored.Uses > 0 // a stored token may have no uses left
		if stored.validate() != nil || sorted.Get(cat.tokenIndexes[tokensByHash], string(k.Hash[:])) != k {
			return violation(8, "token %s is not valid, or not found by its hash", id)
		}
		if !cat.validCreator(k.Creator) {
			return violation(10, "token %s has the creator %.64q", id, k.Creator)
		}
	}
	if cat.sharedUse().Tokens > capacity(MaxTokens, true) {
		return violation(8, "%d tokens", sorted.Len(cat.tokens))
	}
	return nil
}
