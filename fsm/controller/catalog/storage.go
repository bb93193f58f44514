package catalog

import (
	"math"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
)

// An owner's teams and files are spread over partitions, which cannot consult each other while they apply a command.
// So no partition can enforce the owner's quota by itself. Instead, the partitions' leaders report what each hunt
// stores, and the controller adds up the reports for each owner. The sums lag by a few seconds, or by less if the
// hunts grow fast.
//
// Each hunt is then limited to what the owner's other hunts leave of the quota. For example, if the quota is 64 MiB
// and the other hunts hold 58 MiB, the hunt gets a Budget of 6 MiB, which its partitions enforce. The limit for files
// is computed in the same way, and enforced by the node that receives an upload.

// stateStepKiB is the precision of Storage.StateKiB.
const stateStepKiB = 128

// Storage is what the partitions hold of a hunt. The sizes are rounded down, so that most guesses do not change them
// and cause no entry in the controller's log.
type Storage struct {
	StateKiB uint32 `cbor:"1,keyasint,omitempty"` // the memory that counts toward the hunt's Budget
	FileMiB  uint32 `cbor:"2,keyasint,omitempty"` // the organizers' files
	PhotoMiB uint32 `cbor:"3,keyasint,omitempty"` // the teams' files
}

// NewStorage returns the Storage for sizes that are given in bytes.
func NewStorage(state, files, photos int64) Storage {
	clamp := func(n int64) uint32 { return uint32(min(n, math.MaxUint32)) }
	return Storage{
		StateKiB: clamp(state>>10) / stateStepKiB * stateStepKiB,
		FileMiB:  clamp(files >> 20),
		PhotoMiB: clamp(photos >> 20),
	}
}

// stateBytes returns the hunt's memory that counts toward its owner's quota. If an admin has set the hunt's budget,
// that budget is in addition to the quota, and the hunt counts as empty.
func (h *Hunt) stateBytes() int64 {
	if h.BudgetSet {
		return 0
	}
	return int64(h.Storage.StateKiB) << 10
}

func (h *Hunt) fileBytes() int64 { return (int64(h.Storage.FileMiB) + int64(h.Storage.PhotoMiB)) << 20 }

// IsMeasured reports whether a hunt's Storage is recorded, because it shares a limit with the other hunts of its owner
// or of its creator.
func (cat *Catalog) IsMeasured(h *Hunt) bool {
	return h.Owner != "" || (h.Creator != "" && cat.table.Level() >= 7)
}

// BudgetFor returns the Budget that a hunt should have now. The hunt need not be in the catalog yet.
//
// An owner's hunt gets what the owner's other hunts leave of the quota, up to Quota.huntBytes. The hunts of a
// creator share CreatedBytes likewise. A hunt gets at least MinBudget even if nothing is left, so that a class can
// always play. It keeps its current Budget if it is the admin's, if an admin has set the budget, or while it is being
// restored.
func (cat *Catalog) BudgetFor(h *Hunt) int64 {
	if !cat.IsMeasured(h) || h.BudgetSet || h.Restoring {
		return h.Budget
	}

	created, _ := sorted.Lookup(cat.created, h.Creator)
	free, largest := CreatedBytes-created.bytes, int64(DefaultBudget)
	if h.Owner != "" {
		quota := cat.Quota(h.Owner)
		free, largest = quota.StateBytes-cat.OwnerUse(h.Owner).StateBytes, quota.huntBytes()
	}

	// Each change of a budget is a new version of the hunt, so it changes in whole steps.
	left := (free + h.stateBytes()) / MinBudget * MinBudget
	return max(min(left, largest), MinBudget)
}

// FileLimits returns how many bytes an owner's hunt may have in its organizers' files, and in its teams' photos. Each
// limit is the hunt's current size of that kind, plus what is left of the owner's quota.
func (cat *Catalog) FileLimits(h *Hunt) (files, photos int64) {
	left := cat.Quota(h.Owner).FileBytes - cat.OwnerUse(h.Owner).FileBytes
	return max(left+int64(h.Storage.FileMiB)<<20, 0), max(left+int64(h.Storage.PhotoMiB)<<20, 0)
}

// RecordStorage sets the Storage of hunts, and then gives each of those hunts the Budget of BudgetFor. A hunt's version
// is incremented only if its budget changes. The command skips a hunt that is deleted or not measured, and is
// idempotent.
type RecordStorage struct {
	Hunts []HuntStorage `cbor:"1,keyasint,omitempty"`
}

// Kind implements Command.
func (*RecordStorage) Kind() command.Kind { return command.Kind{Number: 154} }

// HuntStorage is the measured Storage of a hunt.
type HuntStorage struct {
	Hunt    fsm.Incarnation `cbor:"1,keyasint,omitempty"`
	Storage Storage         `cbor:"2,keyasint,omitempty"`
}

func (c *RecordStorage) apply(t *Tx) (res Result) {
	for _, measured := range c.Hunts {
		old := sorted.Get(t.byIncarnation, measured.Hunt)
		if old != nil && t.IsMeasured(old) && old.Storage != measured.Storage {
			h := *old
			h.Storage = measured.Storage
			t.storeHunt(&h)
			res.Changed = true
		}
	}

	// A budget depends on the owner's other hunts, so the storage of all hunts was recorded first.
	for _, measured := range c.Hunts {
		old := sorted.Get(t.byIncarnation, measured.Hunt)
		if old != nil && old.Budget != t.BudgetFor(old) {
			h := *old
			h.Budget = t.BudgetFor(old)
			h.Version++
			t.storeHunt(&h)
			res.Changed = true
		}
	}
	return res
}
