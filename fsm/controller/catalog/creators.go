package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
)

// The token of an organizer of all hunts has no owner, and so no quota. Each hunt that it creates brings a budget of
// memory, so the token has limits of its own. A hunt whose budget an admin has set counts toward none of them.
//
// A company creates a run for each booking, and keeps the closed ones for years. Closed hunts therefore count only with
// what they store, which is measured as for an owner; see storage.go.
const (
	// MaxCreatedHunts limits the hunts of one token that are neither closed nor later runs.
	MaxCreatedHunts = 16
	// MaxCreatedRuns limits the later runs of one token that are not closed.
	MaxCreatedRuns = 10_000
	// CreatedBytes limits the documents and the teams of all hunts of one token.
	CreatedBytes = MaxCreatedHunts * DefaultBudget
)

// createdUse is how much of those limits the hunts of one Hunt.Creator use.
type createdUse struct {
	all         int // closed hunts too
	hunts, runs int // see MaxCreatedHunts and MaxCreatedRuns
	bytes       int64
}

// countCreated adds a hunt to the use of its creator if n is 1, and subtracts it if n is -1.
func (cat *Catalog) countCreated(h *Hunt, n int) {
	if h == nil || h.Creator == "" || h.BudgetSet {
		return
	}

	use, _ := sorted.Lookup(cat.created, h.Creator)
	use.all += n
	use.bytes += int64(n) * (h.stateBytes() + int64(cat.DocumentSize(h.Hash)))
	switch {
	case h.State == "closed":
	case h.Run.Series == "":
		use.hunts += n
	default:
		use.runs += n
	}

	if use.all == 0 {
		cat.created = sorted.Without(cat.created, h.Creator)
	} else {
		cat.created = sorted.With(cat.created, h.Creator, &use)
	}
}

// checkCreator returns why the command's Creator cannot have the new hunt, or nil. An admin has no limit.
func (c *CreateHunt) checkCreator(cat *Catalog) *fsm.Error {
	use, _ := sorted.Lookup(cat.created, c.Creator)
	if cat.table.Level() < 7 { // version 2.1 counts every run, also a closed one, as a hunt
		if use.all >= MaxCreatedHunts {
			return fsm.OverLimit(fsm.ReasonTokenHunts, "an organizer can create %d hunts; delete one, or ask an admin "+
				"to set the storage budget of one, after which it no longer counts", MaxCreatedHunts)
		}
		return nil
	}

	switch {
	case use.bytes >= CreatedBytes:
		return fsm.OverLimit(fsm.ReasonTokenStorage, "the hunts that an organizer creates can store %d MiB; delete "+
			"some, or ask an admin to set the storage budget of a large one, after which it no longer counts",
			CreatedBytes>>20)
	case c.State == "closed":
		return nil
	case c.RunOf == 0 && use.hunts >= MaxCreatedHunts:
		return fsm.OverLimit(fsm.ReasonTokenHunts, "an organizer can create %d hunts that are not closed; close one, "+
			"or ask an admin to set the storage budget of one, after which it no longer counts", MaxCreatedHunts)
	case c.RunOf != 0 && use.runs >= MaxCreatedRuns:
		return fsm.OverLimit(fsm.ReasonTokenHunts,
			"an organizer can create %d runs that are not closed; close those that are over", MaxCreatedRuns)
	}
	return nil
}

// checkCreated verifies invariant 13.
func (cat *Catalog) checkCreated() error {
	counted := *cat
	counted.countUses()
	if sorted.Len(counted.created) != sorted.Len(cat.created) {
		return violation(13, "%d creators have hunts, but %d are counted",
			sorted.Len(counted.created), sorted.Len(cat.created))
	}
	for creator, want := range sorted.All(counted.created) {
		if got, _ := sorted.Lookup(cat.created, creator); got != *want {
			return violation(13, "creator %.64q uses %+v, but %+v is counted", creator, *want, got)
		}
	}
	return nil
}
