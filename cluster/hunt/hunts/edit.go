package hunts

import (
	"context"
	"errors"
	"slices"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// Create creates a hunt from a JSON document, which it does not retain.
// Repeating it returns created false. It needs permission.Create.
func (s *Service) Create(
	ctx context.Context, session *access.Session, source []byte,
) (view *View, created bool, err error) {
	return s.create(ctx, session, source, s.editor.Create)
}

// Import is Create for the hunt of an archive.
func (s *Service) Import(
	ctx context.Context, session *access.Session, source []byte,
) (view *View, created bool, err error) {
	return s.create(ctx, session, source, s.editor.Import)
}

func (s *Service) create(
	ctx context.Context, session *access.Session, source []byte,
	store func(context.Context, audit.Act, []byte) (*editor.Result, bool, error),
) (view *View, created bool, err error) {
	if err := session.Require(permission.Create); err != nil {
		return nil, false, err
	}

	// The hunt's id is in the document, so only now can the token of one hunt's organizer be checked against it. A
	// creator's hunt gets an id of its own.
	id, err := s.editor.IDOf(ctx, source)
	if err != nil {
		return nil, false, err
	}
	var result *editor.Result
	switch who := session.Who(); {
	case who.CreatesHunts():
		result, created, err = store(ctx, session.Act(), source)
	case who.Can(permission.Organize, id, ""):
		// Its hunt may be deleted during the request. A new one would take the printed links, and have no owner.
		result, err = s.editor.Existing(ctx, session.Act(), who.Hunt, source)
	default:
		err = fsm.Errorf(fsm.Forbidden, "the token is for hunt %s only", who.Hunt.ID)
	}
	if err != nil {
		return nil, false, err
	}

	view = s.fullView(session, result.Hunt)
	view.advise(&result.Advice)
	view.warn(warnBudget(result.Hunt))
	view.warn(s.warnSharedCodes(ctx, session, nil, result.Hunt))
	return view, created, nil
}

// Put replaces the hunt's document if the hunt has version ifVersion. It
// does not retain the document, and needs permission.Organize.
func (s *Service) Put(ctx context.Context, session *access.Session, ifVersion uint64, source []byte) (*View, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}

	id, err := s.editor.IDOf(ctx, source)
	if err != nil {
		return nil, err
	}
	if id != session.Ref().ID {
		return nil, input.Invalid("id", "is %s, but the path names %s; a hunt cannot be renamed",
			id, session.Ref().ID)
	}

	// The upload may have been slow. If the hunt was deleted and created again meanwhile, ifVersion is a version of the
	// old one, and could match the new one by accident.
	current, err := s.huntCache.Fresh(ctx, session.Ref().ID)
	lost := errors.Is(err, engine.ErrDocumentLost) // the organizer's own copy repairs the hunt
	if lost {
		current, err = s.huntCache.Uncompiled(ctx, session.Ref().ID)
	}
	if err != nil {
		return nil, err
	} else if current.Ref() != session.Ref() {
		return nil, fsm.Errorf(fsm.PreconditionFailed, "hunt %s was deleted and recreated during the request",
			session.Ref().ID)
	}

	past := editor.AskOrKeep
	if session.Revokes() {
		past = editor.JudgeAgain
	}
	result, err := s.editor.PutKeys(ctx, session.Act(), session.Ref().ID, ifVersion, source, past)
	if err != nil {
		return nil, err
	}

	h := result.Hunt
	view := s.fullView(session, h)
	view.advise(&result.Advice)
	view.Rejudge = result.Rejudge
	if !lost {
		view.warn(s.warnKeptUnlocks(ctx, session, current, h))
		view.warn(s.warnMovedStart(ctx, session, current, h))
		view.warn(s.warnSharedCodes(ctx, session, current.Document, h))
	}
	view.warn(lint.OldCodes(h.Document))
	view.warn(warnBudget(h))
	return view, nil
}

// warnSharedCodes returns a warning if h has got a voucher code that another hunt of its owner has, as when both were
// created from one file. A caller who may not read those hunts gets no warning, because it could test guesses at codes.
func (s *Service) warnSharedCodes(
	ctx context.Context, session *access.Session, before *document.Document, h *compiled.Hunt,
) document.Problems {
	who := session.Who()
	isOwner := who.IsCreator() && who.Owner == h.Owner
	organizesAllHunts := who.Can(permission.Organize, "", "")
	if !isOwner && !organizesAllHunts {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()

	switch other, err := s.editor.HuntSharingCodes(ctx, h, before); {
	case other != "":
		const format = "hunt %s has some of these voucher codes too, so two teams could get the same code; " +
			"give this hunt new codes"
		return document.Problems{{Path: "prizes", Detail: message.New(format, other)}}
	case err != nil:
		const text = "the voucher codes could not be compared with those of other hunts; check that they are new"
		return document.Problems{{Path: "prizes", Detail: message.New(text)}}
	}
	return nil
}

// SetState sets the hunt's state to draft, open, paused or closed. The reason
// is optional. It needs permission.Organize.
func (s *Service) SetState(ctx context.Context, session *access.Session, state, reason string) (*View, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if err := checkState(state, reason); err != nil {
		return nil, err
	}

	h, err := s.editor.SetState(ctx, session.Act(), session.Ref().ID, state, reason)
	if err != nil {
		return nil, err
	}
	return s.viewInState(ctx, session, h, state), nil
}

func checkState(state, reason string) error {
	if _, ok := document.ParseState(state); !ok {
		return input.Invalid("state", "must be draft, open, paused or closed")
	}
	return input.CheckReason(reason)
}

// viewInState returns the view of a hunt that has just been given a state, with the warnings about that.
func (s *Service) viewInState(ctx context.Context, session *access.Session, h *compiled.Hunt, state string) *View {
	view := s.fullView(session, h)
	if state == "open" && h.Opened == h.Transitioned { // it has left draft, and has been open since
		view.files = slices.Collect(h.Document.Media())
		if warnings := s.warnPastStarts(ctx, session, h); warnings != nil {
			view.warn(warnings)
		}
	}
	if warnings := s.warnUnfinished(ctx, h); warnings != nil {
		view.warn(warnings)
	}
	if state == "open" {
		if warnings := s.warnNewerRun(ctx, h); warnings != nil {
			view.warn(warnings)
		}
	}
	return view
}

// warnUnfinished returns a warning if teams of a closed hunt have no place for lack of a finish. Closing does not
// compare the results first, because it must work at once.
func (s *Service) warnUnfinished(ctx context.Context, h *compiled.Hunt) document.Problems {
	if h.State != "closed" || !h.Document.FinishRequired() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()

	parts, _, err := call.ReadAll(ctx, s.engine, view.Scope{Hunt: h.Ref()}, engine.Default, view.GetStats{})
	unfinished := 0
	for _, stats := range parts {
		unfinished += stats.Teams
		for _, clue := range stats.Clues {
			if clue.ID == h.Document.FinishClue {
				unfinished -= clue.Ranked
			}
		}
	}
	if err != nil || unfinished <= 0 {
		return nil
	}
	const format = "teams that have not finished have no place now (teams: %d); " +
		"grant a finish with its time, or reopen the hunt"
	return document.Problems{{Path: "place_requires", Detail: message.New(format, unfinished)}}
}

// Delete deletes the hunt and its teams. It needs permission.Organize. An owner's colleagues can only move its hunt to
// the trash.
func (s *Service) Delete(ctx context.Context, session *access.Session) error {
	if err := session.Require(permission.Organize); err != nil {
		return err
	}
	if h, _ := s.meta.State().Hunt(session.Ref().ID); h.Owner != "" && !session.Who().CreatesHunts() {
		return fsm.Errorf(fsm.Forbidden, "only the hunt's owner can delete it at once; you can move it to the trash")
	}
	return s.editor.Delete(ctx, session.Act(), session.Ref().ID)
}

// DeleteOwned deletes a hunt as part of the deletion of its owner. It leaves one alone that has been deleted or
// transferred since it was listed. It needs permission.Admin.
func (s *Service) DeleteOwned(ctx context.Context, session *access.Session, id fsm.HuntID, owner string) error {
	if err := session.Require(permission.Admin); err != nil {
		return err
	}
	if h, exists := s.meta.State().Hunt(id); !exists || h.Owner != owner {
		return nil
	}
	return s.editor.Delete(ctx, session.Act(), id)
}

// Transfer gives the hunt and all of its runs to an owner, or to the admin if that is empty. It needs permission.Admin.
func (s *Service) Transfer(ctx context.Context, session *access.Session, owner string) (*View, error) {
	if err := session.Require(permission.Admin); err != nil {
		return nil, err
	}
	before, _ := s.meta.State().Hunt(session.Ref().ID)
	cmd := &catalog.TransferHunt{Hunt: session.Ref(), Owner: owner}
	h, err := s.editor.Change(ctx, session.Act(), session.Ref().ID, cmd)
	if err != nil {
		return nil, err
	}

	// New codes would void the printed cards, perhaps during play, so that is left to the new owner.
	view := s.fullView(session, h)
	hasTeams := func(run catalog.Hunt) bool {
		return s.mayHaveTeams(ctx, fsm.HuntRef{ID: run.ID, Incarnation: run.Incarnation})
	}
	if before.Owner != "" && before.Owner != owner && slices.ContainsFunc(s.meta.State().Runs(h.ID), hasTeams) {
		view.warn(document.Problems{{Path: "teams", Detail: message.Plain("the previous owner may know the teams' " +
			"join codes and tokens, which stay valid; to replace them, run cairn api rotateTeamToken for each team")}})
	}
	return view, nil
}

// warningTimeout bounds a read that only decides whether to warn.
const warningTimeout = time.Second

// mayHaveTeams reports whether a hunt has teams, or their number cannot be read in time.
func (s *Service) mayHaveTeams(ctx context.Context, hunt fsm.HuntRef) bool {
	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()
	stats, _, err := standings.ReadStats(ctx, s.engine, s.huntCache, hunt, engine.Default)
	return err != nil || stats.Teams > 0
}

// warnKeptUnlocks returns a warning if an edit restricts clues that teams may have unlocked
// already. An organizer who is still preparing the hunt would expect them to be locked again.
func (s *Service) warnKeptUnlocks(
	ctx context.Context, session *access.Session, before, after *compiled.Hunt,
) document.Problems {
	if after.State == "draft" || max(before.Document.StartsAt, after.Document.StartsAt) > s.meta.Now() {
		return nil
	}
	ids := after.Document.RestrictedSince(before.Document)
	if len(ids) == 0 || !s.mayHaveTeams(ctx, session.Ref()) {
		return nil
	}

	clues := message.New("clue %s", ids[0])
	if len(ids) > 1 {
		clues = message.New("%s and %d more", clues, len(ids)-1)
	}
	detail := message.New("the edit changes the unlock of %s, but teams keep the clues that they already have, "+
		"even if they have not played; before play has begun, make the hunt a draft and open it again "+
		"to apply it to them", clues)
	if after.Document.ChangesCourses(before.Document) {
		detail = message.New("the edit changes the unlock of %s and the clues of the divisions; a team keeps only "+
			"the clues that its division has, so check that each team is in the right division", clues)
	}
	return document.Problems{{Path: "clues", Detail: detail}}
}
