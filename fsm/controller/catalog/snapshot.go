package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/record"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/table"
)

// Stored is the parts of a Catalog that a snapshot of the controller holds. The parts point into the catalog, so
// reading a snapshot into them fills the catalog.
type Stored struct {
	Header                               *Header
	Hunts, Deleted, Documents, Webhooks  record.Section
	Tokens, Sessions, Owners, Deliveries record.Section
}

// StoredParts returns the stored parts of a catalog.
func StoredParts(cat *Catalog) Stored {
	return Stored{
		Header:     &cat.meta,
		Hunts:      record.Rows(&cat.hunts, func(h *Hunt) fsm.HuntID { return h.ID }),
		Deleted:    record.Rows(&cat.deleted, func(h *Hunt) fsm.Incarnation { return h.Incarnation }),
		Documents:  record.Rows(&cat.documents, documentKey),
		Webhooks:   record.Rows(&cat.webhooks, func(w *Webhook) string { return w.ID }),
		Deliveries: record.Rows(&cat.deliveries, (*Delivery).key),
		Tokens:     record.Rows(&cat.tokens, func(k *Token) string { return k.ID }),
		Sessions:   record.Rows(&cat.sessions, func(l *sessionList) string { return l.Token }),
		Owners:     record.Rows(&cat.owners, func(o *Owner) string { return o.ID }),
	}
}

// Derive computes what a snapshot omits, after the stored parts have been read into a catalog. t is the table of the
// same snapshot.
func Derive(cat *Catalog, t *table.Table) {
	cat.table = t
	cat.buildIndexes()
	cat.publicVersion = cat.table.Version()

	for _, h := range sorted.All(cat.hunts) {
		d := sorted.Get(cat.documents, string(h.Hash[:]))
		if d == nil {
			continue // reported by Check
		}
		if d.refs == 0 {
			cat.documentBytes += int(d.Size.Stored)
		}
		d.refs++
	}
	cat.countUses()
}
