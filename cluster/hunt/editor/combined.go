package editor

import (
	"cmp"
	"context"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
)

// Combined is a change of several things that the catalog stores about a hunt. Each field may be zero. Repeating the
// change has no effect.
type Combined struct {
	// Edit changes the document's settings, but no answers. It reports whether they differ from before.
	Edit   func(*document.Document) bool
	Freeze bool // from now on, unless the hunt is frozen already
	Pause  *fsm.Pause
	State  string
	Reason string
}

// combinedPlan is a Combined for one version of its hunt.
type combinedPlan struct {
	hunt *compiled.Hunt
	cmd  *catalog.ChangeHunt

	// These are set if cmd has a document.
	edit   *prepared
	sealed []byte
	prizes []prizeEdit
}

// CheckCombined returns the error that a change would get, and changes nothing. Unless that error is a rejection, it
// also returns the document that the hunt would have.
func (e *Editor) CheckCombined(
	ctx context.Context, act audit.Act, hunt fsm.HuntRef, change *Combined,
) (next *document.Document, _ error) {
	err := standings.RetryCheck(ctx, func() error {
		plan, err := e.planCombined(ctx, act, hunt, change)
		if err != nil {
			return err
		}
		next = plan.document()
		return e.comparePlan(ctx, act, plan)
	})
	return next, err
}

// comparePlan is checkResults for a plan. As when they come alone, a freeze and a state that only stops or resumes play
// are not compared.
func (e *Editor) comparePlan(ctx context.Context, act audit.Act, plan *combinedPlan) error {
	if len(plan.cmd.Parts()) == 0 {
		return nil
	}
	st := e.meta.State()
	res := controller.Try(st, plan.cmd)
	switch {
	case res.Err != nil && res.Err.Kind == fsm.PreconditionFailed:
		return game.ErrEdited
	case res.Err != nil:
		return res.Err
	case act.Confirmed:
		return nil
	}

	var closing error
	compared := *plan.cmd
	compared.Freeze = nil
	if compared.State != nil && stopsOrResumes(compared.State, &plan.hunt.Hunt, res.Hunt) {
		closing = e.checkClosing(ctx, st, plan.hunt.Hunt, compared.State.State)
		compared.State = nil
	}
	if len(compared.Parts()) == 0 {
		return closing
	}
	return standings.JoinChecks(e.compare(ctx, &compared, plan.edit), closing)
}

// ApplyCombined commits and publishes a change that has passed CheckCombined, and returns the hunt.
func (e *Editor) ApplyCombined(
	ctx context.Context, act audit.Act, hunt fsm.HuntRef, change *Combined,
) (*compiled.Hunt, error) {
	err := Replan(ctx, func() error { // an edit and a freeze depend on the current version
		plan, err := e.planCombined(ctx, act, hunt, change)
		if err != nil {
			return err
		}
		return e.commitPlan(ctx, act, plan)
	})
	if err != nil {
		return nil, err
	}

	h, err := e.cache.Load(ctx, hunt)
	if err != nil {
		return nil, afterCommit(err)
	}
	return e.Publish(ctx, h)
}

func (e *Editor) commitPlan(ctx context.Context, act audit.Act, plan *combinedPlan) error {
	if plan.edit != nil {
		if err := e.fencePrizes(ctx, plan.prizes); err != nil {
			return err
		}
		if err := e.engine.Documents().Stage(ctx, plan.cmd.Put, plan.sealed); err != nil {
			return err
		}
	}

	// Until an upgrade is finalized, each part needs an entry of its own. Their order makes an interruption harmless.
	entries := plan.cmd.Parts()
	if len(entries) > 1 && e.meta.State().Level() >= 7 {
		entries = []catalog.Command{plan.cmd}
	}
	for _, cmd := range entries {
		if _, err := e.proposeChecked(ctx, act, plan.hunt.ID, cmd); err != nil {
			return err
		}
		act = act.FollowUp("")
	}
	return nil
}

// planCombined returns the command that makes a change of the hunt's current version.
func (e *Editor) planCombined(
	ctx context.Context, act audit.Act, hunt fsm.HuntRef, change *Combined,
) (*combinedPlan, error) {
	h, err := e.cache.Fresh(ctx, hunt.ID)
	if err != nil {
		return nil, err
	} else if h.Ref() != hunt {
		return nil, compiled.Deleted(hunt.ID)
	}
	plan := &combinedPlan{hunt: h, cmd: new(catalog.ChangeHunt)}
	now := e.meta.Now()

	if change.Edit != nil {
		if err := e.planEdit(ctx, act, plan, change.Edit); err != nil {
			return nil, err
		}
	}

	if change.Freeze && !h.FreezeInterval().At(now).Frozen {
		freeze := catalog.Freeze{Set: true, At: now, Immediate: true, Replaces: plan.document().FreezeAt}
		version := h.Version + uint64(len(plan.cmd.Parts())) // an edit increments it first
		plan.cmd.Freeze = &catalog.SetFreeze{Hunt: hunt, IfVersion: version, Freeze: freeze}
	}
	if change.Pause != nil {
		plan.cmd.Pauses = &catalog.EditPauses{Now: now, Hunt: hunt, Pause: *change.Pause}
	}
	if change.State == "" {
		return plan, nil
	}

	if err := checkReviews(change.State, plan.document()); err != nil {
		return nil, err
	}
	if plan.cmd.State, err = e.stateCommand(ctx, hunt.ID, change.State, change.Reason); err != nil {
		return nil, err
	}
	return plan, e.checkSchedule(ctx, act, hunt.ID, change.State, cmp.Or(plan.edit, new(prepared)).doc)
}

// planEdit adds the edited document to a plan, unless the edit changes nothing.
func (e *Editor) planEdit(
	ctx context.Context, act audit.Act, plan *combinedPlan, edit func(*document.Document) bool,
) error {
	h, differs := plan.hunt, false
	source, err := e.rewrite(ctx, h, func(doc *document.Document) { differs = edit(doc) })
	if err != nil || !differs {
		return err
	}

	in := completeInput{Source: source, ID: h.ID, Provenance: fromStorage}
	p, command, err := e.planPut(ctx, act, h.Version, in, AskOrKeep)
	if err != nil {
		return err
	}
	sealed, stored, err := e.seal(p.Stored)
	if err != nil {
		return err
	}

	plan.edit, plan.sealed = p, sealed
	plan.cmd.Put = command(stored).(*catalog.PutHunt)
	plan.prizes, err = e.checkPrizes(ctx, h.Version, p.doc)
	return err
}

// document returns the hunt's document after the change.
func (p *combinedPlan) document() *document.Document {
	if p.edit != nil {
		return p.edit.doc
	}
	return p.hunt.Document
}

// describeCombined returns the action and the detail of a change in the audit log. The action is that of its last part,
// and the detail names the other parts too.
func describeCombined(cmd *catalog.ChangeHunt) (action, detail string) {
	var earlier string
	for _, part := range cmd.Parts() {
		earlier = audit.Details(earlier, action)
		act := describe(audit.Act{}, part)
		action, detail = act.Action, act.Detail
	}
	return action, audit.Details(detail, audit.Labeled("with", earlier))
}
