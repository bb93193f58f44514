package controller

import (
	"math"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/feature"
)

// An owner's teams and files are spread over partitions, which cannot consult each other while they apply a command.
// The partitions' leaders therefore report what each hunt of an owner stores, and the controller adds that up. The sums
// lag by a few seconds, or less if the hunts grow fast. Each hunt is then limited to what the owner's other hunts
// leave: its teams by its Budget, which its partitions enforce, and its files by the node that receives them.

// stateStepKiB is the precision of Storage.StateKiB.
const stateStepKiB = 128

// Storage is what the partitions hold of a hunt. It is rounded down, so that most play changes nothing in it.
type Storage struct {
	StateKiB uint32 `cbor:"1,keyasint,omitempty"` // the memory that counts toward the hunt's Budget
	FileMiB  uint32 `cbor:"2,keyasint,omitempty"` // the organizers' files
	PhotoMiB uint32 `cbor:"3,keyasint,omitempty"` // the teams' files
}

// NewStorage rounds sizes in bytes.
func NewStorage(state, files, photos int64) Storage {
	clamp := func(n int64) uint32 { return uint32(min(n, math.MaxUint32)) }
	return Storage{
		StateKiB: clamp(state>>10) / stateStepKiB * stateStepKiB,
		FileMiB:  clamp(files >> 20),
		PhotoMiB: clamp(photos >> 20),
	}
}

// stateBytes returns the state that counts toward the quota of the hunt's owner. A budget that an admin has set is
// in addition to the quota.
func (h *Hunt) stateBytes() int64 {
	if h.BudgetSet {
		return 0
	}
	return int64(h.Storage.StateKiB) << 10
}

func (h *Hunt) fileBytes() int64 { return (int64(h.Storage.FileMiB) + int64(h.Storage.PhotoMiB)) << 20 }

// BudgetFor returns the Budget that a hunt of this state, or a new one, is due. For an owner's hunt that is what the
// others leave of the quota, up to Quota.huntBytes. It is at least MinBudget, so that a class can always play.
func (s *State) BudgetFor(h *Hunt) int64 {
	if h.Owner == "" || h.BudgetSet || h.Restoring {
		return h.Budget
	}
	quota := s.Quota(h.Owner)
	others := s.OwnerUse(h.Owner).StateBytes - h.stateBytes()

	// Each change of a budget is a new version of the hunt, so it changes in whole steps.
	left := (quota.StateBytes - others) / MinBudget * MinBudget
	return max(min(left, quota.huntBytes()), MinBudget)
}

// FileLimits returns the bytes that an owner's hunt may have in its organizers' files, and in those of its teams. Each
// is what all other files of the owner leave of the quota.
func (s *State) FileLimits(h *Hunt) (files, photos int64) {
	left := s.Quota(h.Owner).FileBytes - s.OwnerUse(h.Owner).FileBytes
	return max(left+int64(h.Storage.FileMiB)<<20, 0), max(left+int64(h.Storage.PhotoMiB)<<20, 0)
}

// RecordStorage sets the Storage of hunts, and gives each the Budget that it is then due. A hunt's version is
// incremented only if its budget changes. The command skips a hunt that is deleted or has no owner, and is idempotent.
type RecordStorage struct {
	Hunts []HuntStorage `cbor:"1,keyasint,omitempty"`
}

// HuntStorage is the measured Storage of a hunt.
type HuntStorage struct {
	Hunt    fsm.Incarnation `cbor:"1,keyasint,omitempty"`
	Storage Storage         `cbor:"2,keyasint,omitempty"`
}

// FeatureLevel implements feature.Leveled.
func (*RecordStorage) FeatureLevel() feature.Level { return 3 }

func (c *RecordStorage) apply(t *tx) (res Result) {
	for _, measured := range c.Hunts {
		old := sorted.Get(t.byIncarnation, measured.Hunt)
		if old != nil && old.Owner != "" && old.Storage != measured.Storage {
			h := *old
			h.Storage = measured.Storage
			t.storeHunt(&h)
			res.Changed = true
		}
	}

	// A budget depends on the owner's other hunts, so all of them are recorded first.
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
