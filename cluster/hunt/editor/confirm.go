package editor

import (
	"cmp"
	"context"
	"reflect"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/rules"
)

// checkResults rejects an unconfirmed command that would alter the recorded results; see standings.CheckChange. edit
// is the command's document, or nil if the hunt keeps its own.
//
// Every command, and every field of the rules, is compared unless this file declares it to be exempt.
func (e *Editor) checkResults(ctx context.Context, act audit.Act, cmd controller.Command, edit *prepared) error {
	if act.Confirmed || isExempt(cmd) {
		return nil
	}

	// The caller of Put has just read the catalog. Any other command could meet a change that this node has not seen.
	current := edit != nil
	return standings.RetryCheck(ctx, func() error {
		if !current {
			if err := e.meta.ReadIndex(ctx); err != nil {
				return err
			}
		}
		current = false
		return e.compare(ctx, cmd, edit)
	})
}

// isExempt reports whether a kind of command never needs a confirmation.
func isExempt(cmd controller.Command) bool {
	switch cmd.(type) {
	case *catalog.CreateHunt, *catalog.RestoreHunt, *catalog.DeleteHunt: // there is no hunt before, or none after
		return true
	case *catalog.SetFreeze, *catalog.TrashHunt: // they hide and show results, or pause and resume
		return true
	case *catalog.SetBudget, *catalog.TransferHunt, *catalog.AdvanceHunt: // storage, ownership and prizes
		return true
	}
	return false
}

// compare applies cmd to a copy of the catalog, and compares the results under the hunt's two versions.
func (e *Editor) compare(ctx context.Context, cmd controller.Command, edit *prepared) error {
	st := e.meta.State()
	res := controller.Try(st, cmd)
	if res.Err != nil {
		return res.Err
	}
	if !res.Changed { // such as the retry of a change that was applied
		return nil
	}

	next := res.Hunt
	entry, _ := st.Hunt(next.ID)
	if set, ok := cmd.(*catalog.SetHuntState); ok && stopsOrResumes(set, &entry, next) {
		return e.checkClosing(ctx, st, entry, next.State)
	}

	h, err := e.replaced(ctx, st, entry)
	switch {
	case err != nil:
		return err
	case h.Document == nil && edit != nil && next.Hash == entry.Hash: // an organizer's copy repairs a lost document
		return nil
	case h.Document == nil:
		return standings.CheckChange(ctx, e.engine, &compiled.Hunt{Hunt: entry}, standings.Change{})
	}

	ofDocument := h.Document.Compile(rules.Open)
	edit = cmp.Or(edit, &prepared{completed: &completed{Stored: h.JSON}, doc: h.Document, rules: ofDocument})
	before := compiled.CompleteRules(*ofDocument, &entry, len(h.JSON))
	after := compiled.CompleteRules(*edit.rules, next, len(edit.Stored))
	change := standings.Change{Document: edit.doc}
	if !reflect.DeepEqual(scoringPart(*before), scoringPart(*after)) || !standings.SameValues(h.Document, edit.doc) {
		change.Rules = after.Encode()
		err = standings.CheckChange(ctx, e.engine, h, change)
	}
	pause, _ := cmd.(*catalog.EditPauses)
	if combined, ok := cmd.(*catalog.ChangeHunt); ok {
		pause = combined.Pauses
	}
	if pause != nil && !pause.Remove {
		err = standings.WithWarnings(err, h.WarnEarlyStart(pause.Pause.From))
	}
	return e.checkKeys(ctx, h, change, edit, standings.AddWarnings(ctx, e.engine, h, before, after, err))
}

// checkClosing applies standings.CheckClosing if a hunt that is being played gets the state closed.
func (e *Editor) checkClosing(ctx context.Context, st *controller.State, entry catalog.Hunt, state string) error {
	if state != "closed" || entry.State == "closed" || compiled.IsDraft(&entry) {
		return nil
	}
	h, err := e.replaced(ctx, st, entry)
	if err != nil {
		return err
	}
	return standings.CheckClosing(ctx, e.engine, h)
}

// stopsOrResumes reports whether cmd only pauses, resumes or closes a hunt now. An organizer must be able to do that at
// once, whatever the state of the cluster, so the results are not compared.
func stopsOrResumes(cmd *catalog.SetHuntState, before, after *catalog.Hunt) bool {
	from, _ := document.ParseState(before.State)
	to, _ := document.ParseState(after.State)
	running := func(state rules.State) bool { return state == rules.Open || state == rules.Paused }

	keepsPast := len(cmd.Pauses) == 0 && after.Opened == before.Opened
	return keepsPast && (to == rules.Closed || (running(from) && running(to)))
}

// scoringPart returns r without the fields on which no result depends.
func scoringPart(r rules.Hunt) rules.Hunt {
	r.Budget = 0 // it follows the length of the texts
	r.Registration = false
	r.Retain = 0
	r.Returned = 0
	r.Closed = 0
	r.Prizes = nil
	return r
}
