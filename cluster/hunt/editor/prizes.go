package editor

import (
	"cmp"
	"context"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// fencePrizes returns Conflict if replacing a version's document by next would take a prize or a code from its winner.
// It fences each prize that next reduces: such a prize gets no further winner under that version, so the check remains
// valid until the edit is committed.
func (e *Editor) fencePrizes(ctx context.Context, version uint64, next *document.Document) error {
	st := e.meta.State()
	entry, _ := st.Hunt(next.ID)
	if !entry.HasPrizes || entry.Version > version { // the controller rejects an outdated edit
		return nil
	}
	if entry.Version < version {
		return fsm.Errorf(fsm.PreconditionFailed,
			"hunt %s is at version %d, not %d: read it again and repeat your change",
			next.ID, entry.Version, version)
	}

	h, err := e.cache.Compile(ctx, st, entry)
	if err != nil {
		return err
	}
	for i := range h.Document.Prizes {
		old := &h.Document.Prizes[i]
		if err := e.fencePrize(ctx, h, old, cmp.Or(next.Prize(old.ID), new(document.Prize))); err != nil {
			return err
		}
	}

	// The ledger of a removed prize remains stored, but no later erasure would look for it. The winners' addresses are
	// therefore erased now.
	for i := range h.Document.Prizes {
		old := &h.Document.Prizes[i]
		removed := cmp.Or(next.Prize(old.ID), new(document.Prize)).Rule().Count == 0
		if removed && old.Rule().Count > 0 {
			if err := e.ForgetAddresses(ctx, h.Ref(), old.ID, game.ForgetAddresses{Before: fsm.Never}); err != nil {
				return err
			}
		}
	}
	return nil
}

// fencePrize is fencePrizes for one prize. next is the zero prize if the edit removes it.
func (e *Editor) fencePrize(ctx context.Context, h *compiled.Hunt, old, next *document.Prize) error {
	// An edit that would be valid even if all of the prize had been won needs no look at its ledger.
	moved := old.Rule().Count > 0 && next.Clue != old.Clue
	if !moved && checkPrizeEdit(old, next, old.Rule().Count) == nil {
		return nil
	}

	// A fence suspends the awarding of the prize until the hunt's next version. Players should not wait for an edit
	// that is rejected anyway, so the ledger is first checked without one.
	ledgerID := rules.LedgerID(old.ID)
	ledger, _, err := call.ReadTeam(ctx, e.engine, view.Scope{Hunt: h.Ref()}, ledgerID, engine.Default,
		view.GetLedger{Prize: old.ID})
	if err != nil {
		return err
	}
	if err := checkPrizeEdit(old, next, ledger.Used(old.Rule())); err != nil {
		return err
	}

	// The fence returns a ledger that no longer grows, so the second check is final.
	ledger, _, err = call.Propose[view.Ledger](ctx, e.engine, admission.Operator, &game.FencePrize{
		Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: ledgerID},
		Through:  h.Version,
	})
	if err != nil {
		return err
	}
	if ledger.Reconciled < h.Recovered {
		return game.ErrUnreconciled
	}

	// A team whose win is not delivered yet could solve the new clue, and be told that it has missed the prize.
	if moved && ledger.Undelivered > 0 {
		return &fsm.Error{
			Kind: fsm.Unavailable, After: 2 * time.Second,
			Msg: "a prize has just been won, so its clue cannot change yet; the request was not applied, retry it",
		}
	}
	return checkPrizeEdit(old, next, ledger.Used(old.Rule()))
}

// checkPrizeEdit returns Conflict unless next keeps the codes that old has issued, and has room for its winners. For
// used, see view.PrizeStatus.Used.
func checkPrizeEdit(old, next *document.Prize, used uint32) error {
	issued := old.Codes[:min(int(used), len(old.Codes))]
	before, after := old.Rule(), next.Rule()
	switch {
	case !slices.Equal(issued, next.Codes[:min(len(issued), len(next.Codes))]):
		return fsm.Errorf(fsm.Conflict, "giveaway %s has issued its codes up to number %d; keep the giveaway with "+
			"those codes in their order, and change only later ones", old.ID, len(issued))
	case !before.Codes && min(used, before.Count) > 0 && (after.Codes || after.Count < min(used, before.Count)):
		return fsm.Errorf(fsm.Conflict, "giveaway %s has been won; keep it with a count of at least %d, or first take "+
			"it back from its winners", old.ID, used)
	}
	return nil
}

// ForgetAddresses sends cmd to the ledger of a prize.
func (e *Editor) ForgetAddresses(ctx context.Context, h fsm.HuntRef, prize string, cmd game.ForgetAddresses) error {
	cmd.Envelope = partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: rules.LedgerID(prize)}
	_, _, err := call.Propose[view.Rewritten](ctx, e.engine, admission.Operator, &cmd)
	return err
}
