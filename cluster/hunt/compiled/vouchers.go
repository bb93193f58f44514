package compiled

import (
	"context"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// searchByteWork is for decrypting, inflating and searching a byte of a stored document.
const searchByteWork admission.Work = 40 * time.Nanosecond

// checkSeriesCodes returns Invalid if replacing a version's document by next adds a voucher code that another run of
// the series has. A code that was issued cannot leave its document (see fencePrizes), so no ledger needs to be read.
//
// The result is the edit's catalog.PutHunt.IfOtherRuns, which keeps two concurrent edits from adding the same code.
// It is zero for an edit that adds no code.
func (c *Catalog) checkSeriesCodes(
	ctx context.Context, version uint64, next *document.Document,
) (otherRuns [32]byte, _ error) {
	st := c.meta.State()
	entry, exists := st.Hunt(next.ID)
	if !exists || entry.Version > version { // the controller rejects an outdated edit
		return otherRuns, nil
	}

	// Runs may already share codes after a restore. They must remain editable, so only the
	// codes that this edit adds are compared. Most edits add none, and read no other run.
	before, err := c.replaced(ctx, st, entry)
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
		codes, err := c.prizeCodes(ctx, st, run)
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

// prizeCodes returns the voucher codes of a run, at the caller's expense. It does not compile the run, so a long
// series evicts no hunt that is being played.
func (c *Catalog) prizeCodes(ctx context.Context, st *controller.State, run catalog.Hunt) ([]string, error) {
	if ctx.Err() != nil {
		return nil, fsm.Errorf(fsm.Unavailable,
			"the codes could not be compared with the other runs in time; repeat the request with a longer timeout")
	}

	raw, err := c.cache.document(ctx, st, run)
	if err != nil {
		return nil, err
	}
	admission.Spend(ctx, searchByteWork*admission.Work(len(raw)))
	return document.StoredPrizeCodes(raw)
}
