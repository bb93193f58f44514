package editor

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
)

// storedDocument is how a command refers to a document.
type storedDocument struct {
	hash [32]byte
	file catalog.FileSize
}

// store stores a document and proposes the command that refers to it. edit is nil for a new hunt.
//
// The hash depends on the deflated bytes, which differ between Go releases. A retry through another node may thus
// have another hash for the same document, and be rejected. To keep it idempotent, the command is then proposed again
// with the hunt's current hash.
func (e *Editor) store(
	ctx context.Context, act audit.Act, id fsm.HuntID, doc []byte, edit *prepared,
	command func(storedDocument) controller.Command,
) (res controller.Result, rejection error) {
	sealed, stored, err := e.seal(doc)
	if err != nil {
		return res, err
	}
	res, rejection = e.commitDocument(ctx, act, id, command(stored), sealed, edit)

	kind := fsm.KindOf(rejection)
	mayBeRetry := rejection != nil && (kind == fsm.Conflict || kind == fsm.PreconditionFailed)
	if !mayBeRetry || fsm.ReasonOf(rejection) == fsm.ReasonChangesResults || e.meta.ReadIndex(ctx) != nil {
		return res, rejection
	}

	st := e.meta.State()
	entry, _ := st.Hunt(id)
	current, err := e.cache.Document(ctx, st, entry)
	onlyHashDiffers := err == nil && entry.Hash != stored.hash && bytes.Equal(current, doc)
	if !onlyHashDiffers {
		return res, rejection
	}
	return e.commit(ctx, act, id, command(storedDocument{hash: entry.Hash}))
}

// seal returns a document as it is stored.
func (e *Editor) seal(doc []byte) (sealed []byte, stored storedDocument, err error) {
	if sealed, err = compiled.SealDocument(e.cipher, doc); err != nil {
		return nil, stored, err
	}
	if len(sealed) > catalog.MaxDocument {
		return nil, stored, catalog.ErrLargeDocument(len(sealed))
	}
	return sealed, storedDocument{
		hash: sha256.Sum256(sealed),
		file: catalog.FileSize{Stored: uint32(len(sealed)), Inflated: uint32(len(doc))},
	}, nil
}

// hasHash reports whether store would give a document this hash.
func (e *Editor) hasHash(doc []byte, hash [32]byte) bool {
	sealed, err := compiled.SealDocument(e.cipher, doc)
	return err == nil && sha256.Sum256(sealed) == hash
}

// commitDocument is commit for a command that refers to a new document.
//
// Nobody should confirm a change that is then refused, so the prizes are checked before the results. A change that is
// refused or lacks its confirmation must leave nothing behind, so both checks precede the fences and the file.
func (e *Editor) commitDocument(
	ctx context.Context, act audit.Act, hunt fsm.HuntID, cmd controller.Command, sealed []byte, edit *prepared,
) (none controller.Result, err error) {
	var prizes []prizeEdit
	if put, ok := cmd.(*catalog.PutHunt); ok {
		if prizes, err = e.checkPrizes(ctx, put.IfVersion, edit.doc); err != nil {
			return none, err
		}
	}
	if err := e.checkResults(ctx, act, cmd, edit); err != nil {
		return none, err
	}

	if err := e.fencePrizes(ctx, prizes); err != nil {
		return none, err
	}
	if err := e.engine.Documents().Stage(ctx, cmd, sealed); err != nil {
		return none, err
	}
	return e.proposeChecked(ctx, act, hunt, cmd)
}

// commit proposes a change of a hunt, and records it as act unless that is zero.
func (e *Editor) commit(
	ctx context.Context, act audit.Act, hunt fsm.HuntID, cmd controller.Command,
) (controller.Result, error) {
	if err := e.checkResults(ctx, act, cmd, nil); err != nil {
		return controller.Result{}, err
	}
	return e.proposeChecked(ctx, act, hunt, cmd)
}

// proposeChecked proposes a command that has passed checkResults.
func (e *Editor) proposeChecked(
	ctx context.Context, act audit.Act, hunt fsm.HuntID, cmd controller.Command,
) (controller.Result, error) {
	act.Hunt.ID = hunt
	return e.meta.Propose(ctx, &controller.Audited{Act: describe(act, cmd), Command: cmd})
}

// describe returns act with the action and the detail of a command.
func describe(act audit.Act, cmd controller.Command) audit.Act {
	switch cmd := cmd.(type) {
	case *catalog.CreateHunt:
		act.Action = "hunt.create"
		act.Detail = cmd.State
		if cmd.RunOf != 0 {
			act.Detail = "next run"
		}
	case *catalog.PutHunt:
		act.Action = "hunt.update"
		act.Detail = fmt.Sprintf("version %d", cmd.IfVersion+1)
	case *catalog.SetHuntState:
		act.Action = "hunt.set_state"
		act.Detail = cmd.State
	case *catalog.SetFreeze:
		if act.Action == "" { // only the caller can tell a reveal from a return to the document's freeze
			act = act.Describe("hunt.freeze", "", audit.Labeled("at", cmd.Freeze.At))
		}
	case *catalog.ChangeHunt:
		act.Action, act.Detail = describeCombined(cmd)
	case *catalog.EditPauses:
		act.Action = "hunt.add_pause"
		if cmd.Remove {
			act.Action = "hunt.remove_pause"
		}
		act.Detail = fmt.Sprintf("%v to %v", cmd.Pause.From, cmd.Pause.Until)
	case *catalog.TrashHunt:
		act.Action = "hunt.trash"
		if cmd.Undo {
			act.Action = "hunt.untrash"
		}
	case *catalog.SetBudget:
		act.Action = "hunt.set_budget"
		act.Detail = fmt.Sprintf("%d MiB", cmd.Bytes>>20)
	case *catalog.AdvanceHunt:
		var detail string
		act.Action, detail = describeAdvance(cmd)
		act.Detail = cmp.Or(detail, act.Detail)
	case *catalog.RestoreHunt:
		act.Action = "hunt.restore"
		act.Detail = "from backup " + cmd.Hunt.Backup
	case *catalog.TransferHunt:
		act.Action = "hunt.transfer"
		act.Detail = cmp.Or(cmd.Owner, "admin")
	case *catalog.DeleteHunt:
		act.Action = "hunt.delete"
	}
	return act
}

// describeAdvance returns the action and the detail of a command in the audit log.
func describeAdvance(cmd *catalog.AdvanceHunt) (action, detail string) {
	switch {
	case cmd.Restored:
		return "hunt.finish_restore", ""
	case cmd.Returned != 0:
		return "hunt.update", "imported teams keep their dates of erasure"
	case cmd.EndGrace:
		return "hunt.update", "overdue data is erased at once"
	}
	return "prize.suspend", ""
}

// creator returns the catalog.Hunt.Creator of the hunt that act creates.
func creator(act audit.Act) string {
	if act.Actor.Role != compiled.RoleOrganizer {
		return ""
	}
	return compiled.OrganizerTenant(act.Actor.Token)
}

var errUnconfirmed = fsm.Errorf(fsm.OutcomeUnknown,
	"the change is committed, but not every partition confirmed it in time; "+
		"it completes in the background, and repeating the request waits for it")

// Publish waits until the hunt's partitions have installed at least h's version; each
// leader supplies the rules, in leader.Installer.PrepareInstall. It returns h even if a later
// version exists, so that the caller cannot overwrite a version it has not read.
func (e *Editor) Publish(ctx context.Context, h *compiled.Hunt) (*compiled.Hunt, error) {
	err := e.engine.Broadcast(ctx, partition.InstallHunt(h.ID, h.Incarnation, h.Version, fsm.Layout{}, nil))
	if call.Unconfirmed(err) {
		err = errUnconfirmed
	}
	if err != nil {
		return nil, err
	}
	return h, nil
}

// compileCommitted compiles the result of a change that has been committed. See compiled.Cache.CompileFrom.
func (e *Editor) compileCommitted(
	ctx context.Context, entry catalog.Hunt, raw []byte, parsed *document.Document,
) (*compiled.Hunt, error) {
	h, err := e.cache.CompileFrom(ctx, entry, raw, parsed)
	return h, afterCommit(err)
}

// afterCommit replaces an error which says that the request was not applied.
func afterCommit(err error) error {
	if errors.Is(err, engine.ErrDocumentUnavailable) || errors.Is(err, engine.ErrDocumentLost) {
		return errUnconfirmed
	}
	return err
}

// Replan repeats a change that depends on the hunt's current version for as long as another change comes first. change
// must read that version anew, and return PreconditionFailed if it has been replaced. If ctx ends before the change is
// committed, Replan returns Unavailable.
func Replan(ctx context.Context, change func() error) error {
	overtaken := func(err error) bool { return fsm.KindOf(err) == fsm.PreconditionFailed }
	err := delay.Retry(ctx, delay.Policy{If: overtaken}, change)
	if err != nil && overtaken(err) {
		return fsm.Errorf(fsm.Unavailable, "the hunt keeps changing; try again")
	}
	return err
}
