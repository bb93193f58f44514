package catalog

import (
	"iter"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
)

// Hunt is a catalog entry.
type Hunt struct {
	ID          fsm.HuntID      `cbor:"1,keyasint,omitempty"`
	Incarnation fsm.Incarnation `cbor:"2,keyasint,omitempty"`
	Version     uint64          `cbor:"3,keyasint,omitempty"`
	Document    uint64          `cbor:"4,keyasint,omitempty"` // the Version that introduced the current document
	State       string          `cbor:"5,keyasint,omitempty"` // draft, open, paused, closed
	Reason      string          `cbor:"6,keyasint,omitempty"` // reason for the last state change
	Hash        [32]byte        `cbor:"7,keyasint,omitzero"`
	// Salt is a random input of the values that are generated for the document.
	Salt    [32]byte `cbor:"8,keyasint,omitzero"`
	Created fsm.Time `cbor:"9,keyasint,omitempty"`
	// Transitioned is when the hunt last entered or left the open state, or its creation time if
	// it never did.
	Transitioned fsm.Time `cbor:"10,keyasint,omitempty"`
	// Pauses are the intervals from each change to paused until the hunt was next opened; see also EditPauses.
	Pauses fsm.Pauses `cbor:"11,keyasint,omitempty"`
	Freeze Freeze     `cbor:"12,keyasint,omitempty"`
	Rewind fsm.Rewind `cbor:"13,keyasint,omitempty"` // the last rewind; see RewindHunt
	// Creator identifies the organizer that created the hunt. It is empty for an admin.
	Creator string `cbor:"14,keyasint,omitempty"`

	Budget    int64 `cbor:"15,keyasint,omitempty"` // bytes of memory that one copy of the hunt may take
	BudgetSet bool  `cbor:"16,keyasint,omitempty"` // by an admin

	Layout fsm.Layout `cbor:"17,keyasint,omitempty"`
	// FirstSlots are the slots that the home partition had when the hunt was created or restored; see
	// Catalog.OnlyPartition.
	FirstSlots fsm.Range `cbor:"19,keyasint,omitempty"`
	Opened     fsm.Time  `cbor:"18,keyasint,omitempty"` // when the hunt was created or last left draft without play

	Listing Listing `cbor:"185,keyasint,omitempty"`

	Run Run `cbor:"50,keyasint,omitzero"` // zero for a first run

	HasPrizes bool `cbor:"80,keyasint,omitempty"` // in its document
	// Recovered is the Version that followed the last time at which winners of prizes may have been lost, or 0. It
	// suspends the prizes; see Tx.SuspendPrizes.
	Recovered uint64 `cbor:"81,keyasint,omitempty"`

	Backup string `cbor:"100,keyasint,omitempty"` // the id of the backup of its RestoreHunt, if any
	// Restoring is set while the data of that backup is incomplete. Nothing else may then write to the hunt.
	Restoring bool `cbor:"101,keyasint,omitempty"`
	// Restored is the time of its RestoreHunt, if any. See also Catalog.RestoredAt.
	Restored fsm.Time `cbor:"140,keyasint,omitempty"`
	// FirstIncarnation is the Incarnation that a restored hunt had when it was created. It is 0 for a hunt that was
	// never restored.
	FirstIncarnation fsm.Incarnation `cbor:"141,keyasint,omitempty"`

	// Owner is the ID of the hunt's owner, which all runs of a series share. It is empty for the admin.
	Owner string `cbor:"150,keyasint,omitempty"`
	// RequestedID is the id that the owner asked for, to which ID adds a random suffix. It is unique among the
	// owner's hunts, so that a retry of the creation finds the hunt. It is empty for a run, and after a transfer.
	RequestedID fsm.HuntID `cbor:"151,keyasint,omitempty"`
	// Storage is what was last measured of the hunt; see Catalog.IsMeasured.
	Storage Storage `cbor:"152,keyasint,omitempty"`

	// Trashed is when the hunt was moved to the trash, or 0; see TrashHunt.
	Trashed       fsm.Time `cbor:"165,keyasint,omitempty"`
	PausedByTrash bool     `cbor:"166,keyasint,omitempty"` // it was open until then

	// PeriodsSuspended is set if the hunt was used under a clock that was behind, until that clock is corrected.
	// PeriodsRestarted is the time of the last such correction, or 0. See Catalog.PeriodStart.
	PeriodsSuspended bool     `cbor:"167,keyasint,omitempty"`
	PeriodsRestarted fsm.Time `cbor:"168,keyasint,omitempty"`

	// Correction is that of the PutHunt that has stored the document.
	Correction []byte `cbor:"169,keyasint,omitempty" level:"7"`

	// Returned is when teams last came from an archive or a backup with their retention periods unchanged, or 0.
	// Personal data whose period was over by then is overdue. It is kept for seven days, unless GraceEnded is set.
	Returned   fsm.Time `cbor:"170,keyasint,omitempty" level:"7"`
	GraceEnded bool     `cbor:"171,keyasint,omitempty" level:"7"`
	// Closed is when a hunt that was imported as closed had been closed. It is 0 once the hunt gets another state.
	Closed fsm.Time `cbor:"172,keyasint,omitempty" level:"7"`

	DivisionLock DivisionLock `cbor:"173,keyasint,omitempty" level:"7"`
}

// Tenant returns the name of the hunt's tenant: the group of hunts that have one share of a node's capacity between
// them. The hunts of one owner form a tenant, and so do the hunts that one organizer has created. A hunt that an admin
// created is a tenant by itself.
func (h *Hunt) Tenant() string {
	if h.Owner != "" {
		return OwnerTenant(h.Owner)
	}
	if h.Creator != "" {
		return h.Creator
	}
	return string(h.ID)
}

func (h *Hunt) valid() bool {
	return fsm.ValidID(string(h.ID)) && h.Document > 0 && h.Document <= h.Version && validHuntState(h.State) &&
		h.Pauses.Valid() && h.Rewind.Valid() && h.Layout.Valid() && h.Listing.valid() && h.validTrash()
}

func validHuntState(s string) bool {
	return slices.Contains([]string{"draft", "open", "paused", "closed"}, s)
}

// Hunt returns a hunt of the catalog.
func (cat *Catalog) Hunt(id fsm.HuntID) (Hunt, bool) { return sorted.Lookup(cat.hunts, id) }

// Tenant returns the Hunt.Tenant of a hunt, or "" if there is no such hunt.
func (cat *Catalog) Tenant(id fsm.HuntID) string {
	if h := sorted.Get(cat.hunts, id); h != nil {
		return h.Tenant()
	}
	return ""
}

// HuntByIncarnation returns the hunt with incarnation inc. Deleted hunts are not found.
func (cat *Catalog) HuntByIncarnation(inc fsm.Incarnation) (Hunt, bool) {
	return sorted.Lookup(cat.byIncarnation, inc)
}

// Hunts returns a copy of the catalog, sorted by ID. It is for backups and tests: the catalog grows for years, so no
// request or periodic task may call it.
func (cat *Catalog) Hunts() []Hunt { return sorted.Values(cat.hunts) }

// HuntsAfter yields the hunts with ids greater than after, in order.
func (cat *Catalog) HuntsAfter(after fsm.HuntID) iter.Seq[Hunt] {
	return func(yield func(Hunt) bool) {
		for id, h := range sorted.From(cat.hunts, after) {
			if id != after && !yield(*h) {
				return
			}
		}
	}
}

// HuntCount returns the length of Hunts without copying them.
func (cat *Catalog) HuntCount() int { return sorted.Len(cat.hunts) }

// Deleted returns the deleted hunts that are not yet forgotten, sorted by incarnation. A deleted hunt is forgotten once
// every partition has removed its teams. A listed hunt's Transitioned field is the time of its deletion.
func (cat *Catalog) Deleted() []Hunt { return sorted.Values(cat.deleted) }
