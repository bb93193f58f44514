package editor

import (
	"cmp"
	"context"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// checkSeriesCodes returns Invalid if replacing a version's document by next adds a voucher code that another run of
// the series has. A code that was issued cannot leave its document (see fencePrizes), so no ledger needs to be read.
//
// The result is the edit's catalog.PutHunt.IfOtherRuns, which keeps two concurrent edits from adding the same code.
// It is zero for an edit that adds no code.
func (e *Editor) checkSeriesCodes(
	ctx context.Context, version uint64, next *document.Document,
) (otherRuns [32]byte, _ error) {
	st := e.meta.State()
	entry, exists := st.Hunt(next.ID)
	if !exists || entry.Version > version { // the controller rejects an outdated edit
		return otherRuns, nil
	}

	// Runs may already share codes after a restore. They must remain editable, so only the
	// codes that this edit adds are compared. Most edits add none, and read no other run.
	before, err := e.replaced(ctx, st, entry)
	if err != nil {
		return otherRuns, err
	}
	added := next.PrizeCodesAddedSince(before.Document)
	if len(added) == 0 {
		return otherRuns, nil
	}

	runs, otherRuns := st.OtherRunsWithPrizes(next.ID)
	taken, err := e.takenCodes(ctx, st, runs, added)
	if err != nil {
		return otherRuns, err
	}
	return otherRuns, next.RejectTakenPrizeCodes(taken)
}

// SharesCodes reports whether another run has a voucher code of a restored hunt. The code may have been passed on after
// the backup.
func (e *Editor) SharesCodes(ctx context.Context, doc *document.Document) (bool, error) {
	st := e.meta.State()
	runs, _ := st.OtherRunsWithPrizes(doc.ID)
	taken, err := e.takenCodes(ctx, st, runs, doc.PrizeCodesAddedSince(nil))
	return len(taken) > 0, err
}

// maxComparedHunts is the number of documents that HuntSharingCodes reads.
const maxComparedHunts = 100

// HuntSharingCodes returns a hunt of h's owner, outside its series, that has a voucher code which h has added since
// before. before may be nil. The id is empty if there is no such hunt; the error then says whether some were not read.
//
// Hunts without an owner are compared with the newest other such hunts.
func (e *Editor) HuntSharingCodes(
	ctx context.Context, h *compiled.Hunt, before *document.Document,
) (_ fsm.HuntID, unread error) {
	added := h.Document.PrizeCodesAddedSince(before)
	if len(added) == 0 {
		return "", nil
	}

	st := e.meta.State()
	hunts := st.HuntsBefore(0)
	if h.Owner != "" {
		hunts = st.HuntsOwnedBy(h.Owner, "")
	}
	compared := 0
	for other := range hunts {
		if !other.HasPrizes || other.Owner != h.Owner || other.Series() == h.Series() {
			continue
		}
		taken, err := e.takenCodes(ctx, st, []catalog.Hunt{other}, added)
		if len(taken) > 0 {
			return other.ID, nil
		}
		unread = cmp.Or(unread, err)
		if compared++; compared == maxComparedHunts {
			break
		}
	}
	return "", unread
}

// takenCodes returns those of the wanted codes that one of the runs has.
func (e *Editor) takenCodes(
	ctx context.Context, st *controller.State, runs []catalog.Hunt, wanted map[string]bool,
) (map[string]bool, error) {
	taken := map[string]bool{}
	for _, run := range runs {
		codes, err := e.cache.PrizeCodes(ctx, st, run)
		if err != nil {
			return nil, err
		}
		for _, code := range codes {
			if wanted[code] {
				taken[code] = true
			}
		}
	}
	return taken, nil
}
