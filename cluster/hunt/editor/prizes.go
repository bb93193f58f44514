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

// prizeEdit is a prize that an edit reduces, removes or moves to another clue.
type prizeEdit struct {
	hunt *compiled.Hunt
	old  *document.Prize
	next *document.Prize // the zero prize if the edit removes it
}

// moved reports whether the prize goes with another clue after the edit.
func (p prizeEdit) moved() bool { return p.old.Rule().Count > 0 && p.next.Clue != p.old.Clue }

// removed reports whether the prize can no longer be won after the edit.
func (p prizeEdit) removed() bool { return p.old.Rule().Count > 0 && p.next.Rule().Count == 0 }

// checkPrizes returns Conflict if replacing a version's document by next would take a prize or a code from its winner.
// It changes nothing, so a team may still win after it. The caller passes its result to fencePrizes to rule that out.
func (e *Editor) checkPrizes(ctx context.Context, version uint64, next *document.Document) ([]prizeEdit, error) {
	st := e.meta.State()
	entry, _ := st.Hunt(next.ID)
	if !entry.HasPrizes || entry.Version > version { // the controller rejects an outdated edit
		return nil, nil
	}
	if entry.Version < version {
		return nil, fsm.Errorf(fsm.PreconditionFailed,
			"hunt %s is at version %d, not %d: read it again and repeat your change",
			next.ID, entry.Version, version)
	}

	h, err := e.cache.Compile(ctx, st, entry)
	if err != nil {
		return nil, err
	}

	var edits []prizeEdit
	for i := range h.Document.Prizes {
		old := &h.Document.Prizes[i]
		edit := prizeEdit{hunt: h, old: old, next: cmp.Or(next.Prize(old.ID), new(document.Prize))}

		// An edit that would be valid even if all of the prize had been won needs no look at its ledger.
		if !edit.moved() && edit.check(old.Rule().Count) == nil {
			continue
		}

		ledger, _, err := call.ReadTeam(ctx, e.engine, view.Scope{Hunt: h.Ref()}, rules.LedgerID(old.ID),
			engine.Default, view.GetLedger{Prize: old.ID})
		if err != nil {
			return nil, err
		}
		if err := edit.check(ledger.Used(old.Rule())); err != nil {
			return nil, err
		}
		edits = append(edits, edit)
	}
	return edits, nil
}

// fencePrizes gives the edited prizes no further winner until the hunt's next version, and checks them again. That
// check remains valid until the edit is committed.
func (e *Editor) fencePrizes(ctx context.Context, edits []prizeEdit) error {
	for _, edit := range edits {
		if err := e.fencePrize(ctx, edit); err != nil {
			return err
		}
	}

	// The ledger of a removed prize remains stored, but no later erasure would look for it. The winners' addresses are
	// therefore erased now.
	all := game.ForgetAddresses{Before: fsm.Never}
	for _, edit := range edits {
		if !edit.removed() {
			continue
		}
		if err := e.ForgetAddresses(ctx, edit.hunt.Ref(), edit.old.ID, all); err != nil {
			return err
		}
	}
	return nil
}

// fencePrize fences one prize, and checks the edit against the ledger, which then no longer grows.
func (e *Editor) fencePrize(ctx context.Context, edit prizeEdit) error {
	h := edit.hunt
	ledger, _, err := call.Propose[view.Ledger](ctx, e.engine, admission.Operator, &game.FencePrize{
		Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: rules.LedgerID(edit.old.ID)},
		Through:  h.Version,
	})
	if err != nil {
		return err
	}
	if ledger.Reconciled < h.Recovered {
		return game.ErrUnreconciled
	}

	// A team whose win is not delivered yet could solve the new clue, and be told that it has missed the prize.
	if edit.moved() && ledger.Undelivered > 0 {
		return &fsm.Error{
			Kind: fsm.Unavailable, After: 2 * time.Second,
			Msg: "a prize has just been won, so its clue cannot change yet; the request was not applied, retry it",
		}
	}
	return edit.check(ledger.Used(edit.old.Rule()))
}

// check returns Conflict unless the edit keeps the codes that were issued, and has room for the winners. For used, see
// view.PrizeStatus.Used.
func (p prizeEdit) check(used uint32) error {
	old, next := p.old, p.next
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
