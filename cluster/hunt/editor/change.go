package editor

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/message"
	"cairn/fsm/partition"
)

// AcceptClaims returns h with the setting ClaimsAccepted, and stores that version unless h has it already. The error is
// PreconditionFailed if h is not the current version.
func (e *Editor) AcceptClaims(ctx context.Context, act audit.Act, h *compiled.Hunt) (*compiled.Hunt, error) {
	if h.Document.ClaimsAccepted {
		return h, nil
	}
	source, err := e.rewrite(ctx, h, func(doc *document.Document) { doc.ClaimsAccepted = true })
	if err != nil {
		return nil, err
	}
	act.Confirmed = true // a decision on late play is meant to change the results
	in := completeInput{Source: source, ID: h.ID, Provenance: fromStorage}
	result, err := e.put(ctx, act, h.Version, in, AskOrKeep)
	if err != nil {
		return nil, err
	}
	return result.Hunt, nil
}

// Put replaces a hunt's document if the hunt has version ifVersion. The caller must have read
// that version through this node.
func (e *Editor) Put(
	ctx context.Context, act audit.Act, id fsm.HuntID, ifVersion uint64, source []byte,
) (*Result, error) {
	return e.PutKeys(ctx, act, id, ifVersion, source, AskOrKeep)
}

// PutKeys is Put for a caller that decides about the past guesses.
func (e *Editor) PutKeys(
	ctx context.Context, act audit.Act, id fsm.HuntID, ifVersion uint64, source []byte, past PastGuesses,
) (*Result, error) {
	declared, err := e.IDOf(ctx, source)
	if err != nil {
		return nil, err
	}
	if declared != id {
		return nil, fsm.Errorf(fsm.Invalid, "the document's id is %s: a hunt's id cannot change", declared)
	}
	return e.put(ctx, act, ifVersion, completeInput{Source: source, ID: id}, past)
}

func (e *Editor) put(
	ctx context.Context, act audit.Act, ifVersion uint64, in completeInput, past PastGuesses,
) (*Result, error) {
	p, command, err := e.planPut(ctx, act, ifVersion, in, past)
	if err != nil {
		return nil, err
	}
	res, err := e.store(ctx, act, in.ID, p.Stored, p, command)
	if err != nil {
		return nil, err
	}

	h, err := e.compileCommitted(ctx, *res.Hunt, p.Stored, p.doc)
	if err == nil {
		_, err = e.Publish(ctx, h)
	}
	if err != nil && past == JudgeAgain { // the installation completes in the background, but the rejudge does not
		return nil, errNotJudged
	} else if err != nil {
		return nil, err
	}

	rejudged, err := e.rejudge(ctx, act, h, p)
	if err != nil {
		return nil, err
	}
	return &Result{Hunt: h, Advice: p.Advice, Rejudge: rejudged}, nil
}

// planPut validates an edit, and returns it with a function that makes its *catalog.PutHunt.
func (e *Editor) planPut(
	ctx context.Context, act audit.Act, ifVersion uint64, in completeInput, past PastGuesses,
) (*prepared, func(storedDocument) controller.Command, error) {
	id := in.ID
	entry, _ := e.meta.State().Hunt(id)
	p, err := e.prepareEdit(ctx, act, in, entry)
	if err != nil {
		return nil, nil, err
	}

	// A change of the state raises the version, so the edit fails if the hunt is opened after this check.
	doc := p.doc
	if err := checkReviews(entry.State, doc); err != nil && entry.Version == ifVersion {
		return nil, nil, err
	}
	if err := e.checkSchedule(ctx, act, id, "", doc); err != nil {
		return nil, nil, err
	}
	otherRuns, err := e.checkSeriesCodes(ctx, ifVersion, doc)
	if err != nil {
		return nil, nil, err
	}

	p.keys, p.past = p.keyEdit(past, entry.Correction), past
	var correction []byte
	if past == JudgeAgain && e.meta.State().Level() >= 7 {
		correction = p.keys.encode(doc)
	}

	listing := compiled.ListingOf(e.cipher, e.meta.State().Level(), doc, e.codeHash(p, id, p.previous, false))
	onlyContent := p.previous.Version == ifVersion && p.keepsSettings()
	return p, func(stored storedDocument) controller.Command {
		return &catalog.PutHunt{
			Now:         e.meta.Now(),
			Hunt:        id,
			Incarnation: entry.Incarnation,
			IfVersion:   ifVersion,
			Hash:        stored.hash,
			File:        stored.file,
			HasPrizes:   len(doc.Prizes) > 0,
			Listing:     listing,
			IfOtherRuns: otherRuns,
			OnlyContent: onlyContent,
			Correction:  correction,
		}
	}, nil
}

// prepareEdit is prepare for the hunt with an id, whose entry is empty if it does not exist.
//
// A teacher may save the file of one class into another. With that file's code, pupils would be graded in the wrong
// class, so the class keeps its own. Classes that version 2.0.0 gave the same code may go on sharing it.
func (e *Editor) prepareEdit(
	ctx context.Context, act audit.Act, in completeInput, entry catalog.Hunt,
) (*prepared, error) {
	p, err := e.prepare(ctx, act, in, entry.Owner)
	if err != nil || p.doc.Occasion != document.Lesson || !p.doc.HasGeneratedCode() {
		return p, err
	}

	hash := compiled.ShortCodeHash(p.doc.RegistrationCode)
	hasCode := func(run *catalog.Hunt) bool { return run.Listing.CodeHash == hash }
	keepsCode := hasCode(&entry) || (p.previous.Document != nil &&
		p.previous.Document.RegistrationCode == p.doc.RegistrationCode)
	if keepsCode || !e.meta.State().AnyRun(in.ID, hasCode) {
		return p, nil
	}

	in.NewCode = true
	if p, err = e.prepare(ctx, act, in, entry.Owner); err == nil {
		p.Advice.Warnings = append(p.Advice.Warnings, document.Problem{Path: "registration_code", Detail: message.New(
			"this code belongs to another class, so this class uses its own",
		)})
	}
	return p, err
}

// keepsSettings reports whether an edit changes at most the clues, the title and the description, and removes no file.
// Any other field may hide something, such as the leaderboard, which no node must go on showing.
func (p *prepared) keepsSettings() bool {
	var before, after map[string]json.RawMessage
	if json.Unmarshal(p.previous.JSON, &before) != nil || json.Unmarshal(p.Stored, &after) != nil {
		return false
	}
	for _, content := range []string{"clues", "deleted_clues", "title", "description"} {
		delete(before, content)
		delete(after, content)
	}

	// A default of the hunt can depend on its clues.
	if !p.doc.SameHuntDefaults(p.previous.Document) {
		return false
	}

	files := map[string]bool{}
	for file := range p.previous.Document.Media() {
		files[file.ID] = true
	}
	for file := range p.doc.Media() {
		delete(files, file.ID)
	}
	return len(files) == 0 && maps.EqualFunc(before, after, slices.Equal)
}

// prepare completes a posted document with generated values such as codes, and checks that the cluster can run it.
func (e *Editor) prepare(ctx context.Context, act audit.Act, in completeInput, owner string) (*prepared, error) {
	p, err := e.complete(ctx, &in)
	if err != nil {
		return nil, err
	}
	doc, stored, next := p.doc, p.Stored, p.rules

	// An owner's quota and permissions may have shrunk since the hunt was stored. They limit only what is added.
	addsNothing := bytes.Equal(stored, p.previous.JSON) || (in.Provenance == fromStorage && p.previous.Document != nil)

	st := e.meta.State()
	hasPage := func(clue document.Clue) bool { return clue.Page != "" }
	if !addsNothing && !st.MayRunPages(owner) && slices.ContainsFunc(doc.Clues, hasPage) {
		return nil, ErrNoPages
	}

	// During an upgrade, older nodes parse and compile the stored document themselves.
	if err := e.meta.CheckLevel(ctx, []any{doc, next}); err != nil {
		return nil, err
	}
	memory, err := game.CheckRules(next, e.ruleHistory(ctx, doc.ID))
	hasQuota := creator(act) != "" || act.Actor.Role == catalog.RoleCreator // an admin's document is exempt
	if err == nil && hasQuota && !addsNothing {
		err = cmp.Or(
			checkDocumentSize(st, owner, len(stored), len(p.previous.JSON)),
			e.checkDocumentBudget(doc.ID, owner, compiled.ReservedBytes(len(stored), next), memory),
		)
	}
	return p, err
}

// SetState sets a hunt's state to draft, open, paused or closed.
func (e *Editor) SetState(
	ctx context.Context, act audit.Act, id fsm.HuntID, state, reason string,
) (*compiled.Hunt, error) {
	if _, ok := document.ParseState(state); !ok {
		return nil, fsm.Errorf(fsm.Invalid, "state %q is not one of draft, open, paused, closed", state)
	}

	cmd, err := e.stateCommand(ctx, id, state, reason)
	if err != nil {
		return nil, err
	}
	return e.Change(ctx, act, id, cmd)
}

func (e *Editor) stateCommand(ctx context.Context, id fsm.HuntID, state, reason string) (*catalog.SetHuntState, error) {
	opened, err := e.keptOpening(ctx, id, state)
	if err != nil {
		return nil, err
	}
	return &catalog.SetHuntState{Now: e.meta.Now(), Hunt: id, State: state, Reason: reason, Opened: opened}, nil
}

// SetFreeze sets the freeze of a hunt that still has the version of h. The caller describes act.
func (e *Editor) SetFreeze(
	ctx context.Context, act audit.Act, h *compiled.Hunt, f catalog.Freeze,
) (*compiled.Hunt, error) {
	res, err := e.commit(ctx, act, h.ID, &catalog.SetFreeze{Hunt: h.Ref(), IfVersion: h.Version, Freeze: f})
	if err != nil {
		return nil, err
	}
	changed, err := e.compileCommitted(ctx, *res.Hunt, h.JSON, nil)
	if err != nil {
		return nil, err
	}
	// A node whose catalog lags learns of the freeze from the version in the partitions' responses.
	return e.Publish(ctx, changed)
}

// Change commits and publishes a command that keeps the hunt's document.
func (e *Editor) Change(
	ctx context.Context, act audit.Act, id fsm.HuntID, cmd controller.Command,
) (*compiled.Hunt, error) {
	current, err := e.cache.Load(ctx, fsm.HuntRef{ID: id})
	if err != nil {
		return nil, err
	}
	if set, ok := cmd.(*catalog.SetHuntState); ok {
		if err := checkReviews(set.State, current.Document); err != nil {
			return nil, err
		}
		if err := e.checkSchedule(ctx, act, id, set.State, nil); err != nil {
			return nil, err
		}
	}

	res, err := e.commit(ctx, act, id, cmd)
	if err != nil {
		return nil, err
	}
	h, err := e.cache.Compile(ctx, e.meta.State(), *res.Hunt)
	if err != nil { // the document has been replaced in the meantime
		if h, err = e.cache.Load(ctx, fsm.HuntRef{ID: id, Incarnation: res.Hunt.Incarnation}); err != nil {
			return nil, afterCommit(err)
		}
	}
	return e.Publish(ctx, h)
}

// Delete deletes a hunt and all of its teams.
func (e *Editor) Delete(ctx context.Context, act audit.Act, id fsm.HuntID) error {
	h, known := e.meta.State().Hunt(id)
	if !known {
		fresh, err := e.cache.Uncompiled(ctx, id)
		if err != nil {
			return err
		}
		h = fresh.Hunt
	}

	// The incarnation keeps a retry from deleting a newer hunt with the same id.
	res, err := e.commit(ctx, act, id, &catalog.DeleteHunt{Now: e.meta.Now(), Hunt: id, Incarnation: h.Incarnation})
	if err != nil || res.Hunt == nil { // nil: every partition has confirmed an earlier attempt
		return err
	}
	err = e.engine.Broadcast(ctx, partition.DeleteHunt(res.Hunt.ID, res.Hunt.Incarnation))
	if call.Unconfirmed(err) {
		return fsm.Errorf(fsm.OutcomeUnknown,
			"the hunt is deleted, but not every partition confirmed the removal of its teams in time; "+
				"it completes in the background")
	}
	return err
}
