package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
)

// Limits of a hunt's storage budget, in bytes.
const (
	DefaultBudget = 64 << 20
	MinBudget     = 1 << 20
	MaxBudget     = 1 << 40
)

// NoticeBudget returns the bytes of the hunt's budget that are reserved for its notices, the organizers' announcements.
func (h *Hunt) NoticeBudget() int64 { return min(h.Budget/32, fsm.MaxNotices*fsm.MaxNotice) }

// SetBudget is how an admin sets a hunt's Budget, the memory that the hunt may use in the partitions. It also sets
// BudgetSet, after which the budget no longer follows the owner's quota. It increments the hunt's version unless it
// changes nothing. The budget may be less than the hunt uses.
type SetBudget struct {
	Hunt    fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	Bytes   int64       `cbor:"2,keyasint,omitempty"`
	AtLeast bool        `cbor:"3,keyasint,omitempty"` // keep a larger budget
}

// Kind implements Command.
func (*SetBudget) Kind() command.Kind { return command.Kind{Number: 39} }

func (s *SetBudget) apply(t *Tx) Result {
	old := sorted.Get(t.hunts, s.Hunt.ID)
	switch {
	case s.Bytes < MinBudget || s.Bytes > MaxBudget:
		return reject(fsm.Invalid, "the budget must be from %d MiB to %d GiB", MinBudget>>20, MaxBudget>>30)
	case old == nil || old.Incarnation != s.Hunt.Incarnation:
		return rejected(errNoHunt(s.Hunt.ID))
	case old.Budget == s.Bytes && old.BudgetSet, old.Budget > s.Bytes && s.AtLeast:
		return huntResult(old, false)
	}

	h := *old
	h.Budget = s.Bytes
	h.BudgetSet = true
	h.Version++
	t.storeHunt(&h)
	return huntResult(&h, true)
}
