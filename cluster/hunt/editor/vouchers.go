package editor

import (
	"context"

	"cairn/cluster/hunt/document"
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
	taken := map[string]bool{}
	for _, run := range runs {
		codes, err := e.cache.PrizeCodes(ctx, st, run)
		if err != nil {
			return otherRuns, err
		}
		for _, code := range codes {
			if added[code] {
				taken[code] = true
			}
		}
	}
	return otherRuns, next.RejectTakenPrizeCodes(taken)
}
