package organize

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Guesses rejudges, lists and counts the guesses of all teams, and accepts late ones. Its operations need
// permission.Organize. It is safe for concurrent use.
//
// Partitions only return bounded pages of guesses. Matching runs on the node that received
// the request, so it never holds the lock of a state machine. Every cursor consists of team
// ids and times, and is therefore valid on any node, after a failover, and for any
// partition table.
type Guesses struct {
	engine    engine.Engine
	huntCache *compiled.Cache
	editor    *editor.Editor
	standings *standings.Service

	wrongAnswers  *countCache[WrongAnswers]
	allAnswers    *countCache[WrongAnswers]
	sharedAnswers *countCache[SharedAnswers]
	classes       *countCache[Class]
}

// NewGuesses returns the service of a node. For rejected, see admission.PoolConfig.
func NewGuesses(
	e engine.Engine, huntCache *compiled.Cache, editor *editor.Editor, standings *standings.Service,
	rejected func(reason string),
) *Guesses {
	running := admission.NewPool(admission.PoolConfig{
		Name: "counts of wrong answers", Size: maxRunningCounts, Rejected: rejected,
	})
	s := &Guesses{
		engine: e, huntCache: huntCache, editor: editor, standings: standings,
		wrongAnswers:  newCountCache(e.Go, running, source.CountWrongAnswers),
		allAnswers:    newCountCache(e.Go, running, source.CountAnswers),
		sharedAnswers: newCountCache(e.Go, running, source.FindSharedAnswers),
	}
	s.classes = newCountCache(e.Go, running, s.readClass)
	return s
}

// Rejudge is a request for one step of a rejudge.
type Rejudge struct {
	RejudgeOptions
	Accept string       // a further text answer of the clue; see document.Accept
	Mark   *answer.Mark // with it, only the teams that sent its answer are judged; see document.Mark
	Team   fsm.TeamID   // empty for all teams

	// Each step but the first continues the previous step: it has that step's Next, and the Version of its session.
	From    RejudgeCursor
	Version uint64
}

// Rejudge runs a step; see source.Rejudge. The first step of a real run adds the accepted
// answer or the mark to the hunt. Afterwards, the session has the version that the step judged by. The session
// must be Fresh.
func (s *Guesses) Rejudge(ctx context.Context, session *access.Session, r Rejudge) (*RejudgeStep, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}

	if r.Version != 0 && r.Version != session.Hunt().Version {
		return nil, game.ErrEdited
	}

	src, err := s.rejudgeSource(ctx, session, r)
	if err != nil {
		return nil, err
	}

	// A further answer or a mark says what is meant. Any other rejudge may follow the correction of a wrong key.
	isPlain := !r.Revoke && !r.DryRun && r.Accept == "" && r.Mark == nil
	if isPlain && r.Version == 0 && !session.Confirmed() {
		plan := func(ctx context.Context) (*standings.RejudgePlan, error) {
			return src.planRevocation(ctx, r.RejudgeOptions)
		}
		if err := standings.CheckKeptSolves(ctx, s.engine, session.Hunt(), plan); err != nil {
			return nil, err
		}
	}

	src.Act = session.BulkAct("hunt.rejudge",
		audit.Details(audit.Labeled("clue", r.Clue), audit.Flag(r.Revoke, "revoke")))
	return src.Rejudge(ctx, r.RejudgeOptions, r.From)
}

// rejudgeSource checks a request, and returns the version of the hunt that it judges by; see accept.
func (s *Guesses) rejudgeSource(ctx context.Context, session *access.Session, r Rejudge) (source, error) {
	if err := checkClue(session.Hunt(), r.Clue); err != nil {
		return source{}, err
	}
	if err := checkOneTeam(r); err != nil {
		return source{}, err
	}
	matcher, err := s.accept(ctx, session, r)
	if err != nil {
		return source{}, err
	}

	src := s.source(session, matcher)
	src.Team = r.Team
	src.Mark = r.Mark
	src.Session = session
	return src, nil
}

// checkOneTeam returns Invalid if a request names a team that it cannot be limited to.
func checkOneTeam(r Rejudge) error {
	switch {
	case r.Team == "":
		return nil
	case !fsm.ValidID(string(r.Team)):
		return input.Invalid("team", "must be the id of a team")
	case r.Accept != "":
		return input.Invalid("team", "must be absent with accept, because an answer is added for all teams")
	}
	return nil
}

// accept returns the matcher of the hunt with the request's answer or mark. Unless the request is a dry run, it stores
// that version of the hunt.
func (s *Guesses) accept(ctx context.Context, session *access.Session, r Rejudge) (*match.Matcher, error) {
	field, text := "accept", r.Accept
	edit := func(ctx context.Context) (*document.Document, error) {
		return document.Accept(ctx, session.Hunt().JSON, r.Clue, r.Accept)
	}
	switch {
	case r.Mark != nil:
		if r.Clue == "" || r.Mark.Answer == "" || r.Accept != "" || r.Team != "" {
			return nil, input.Invalid("mark", "needs a clue and an answer, and cannot be combined with accept or team")
		}
		field, text = "mark", r.Mark.Answer
		edit = func(ctx context.Context) (*document.Document, error) {
			return document.Mark(ctx, session.Hunt().JSON, r.Clue, *r.Mark)
		}
	case r.Accept == "":
		return session.Hunt().Matcher, nil
	case r.Clue == "":
		return nil, input.Invalid("clue", "is missing; accept adds an answer to one clue")
	}
	if err := input.CheckAnswer(text); err != nil {
		return nil, input.Invalid(field, "%v", err)
	}

	var doc *document.Document
	err := s.huntCache.WithLease(ctx, session.Hunt().Tenant(), func(ctx context.Context) (err error) {
		if doc, err = edit(ctx); err != nil {
			return input.Invalid(field, "%v", err)
		}
		return admission.Hold(ctx, session.Hunt().Memory())
	})
	switch {
	case err != nil:
		return nil, err
	case doc == nil: // the clue has the answer already
		return session.Hunt().Matcher, nil
	case r.DryRun:
		// A further answer changes no rule of the partitions, so they can preview under their installed version.
		return document.NewMatcher(doc), nil
	}

	result, err := s.editor.PutKeys(ctx, session.Act(), session.Ref().ID, session.Hunt().Version, doc.JSON(),
		editor.LeaveToCaller)
	if fsm.KindOf(err) == fsm.PreconditionFailed {
		return nil, fsm.Errorf(fsm.Conflict,
			"the hunt was edited at the same time, and the answer was not added; repeat the request")
	}
	if err != nil {
		return nil, err
	}
	session.SetHunt(result.Hunt)
	return result.Matcher, nil
}

// Feed returns a page of the submissions of all teams; see source.Feed. The filter's clue
// may have been removed from the hunt.
func (s *Guesses) Feed(
	ctx context.Context, session *access.Session, f FeedFilter, limit int, c engine.Consistency,
) (page view.FeedPage, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return page, err
	}
	switch {
	case f.Clue != "" && input.CheckClue(f.Clue) != nil:
		return page, input.CheckClue(f.Clue)
	case f.Team != "" && !fsm.ValidID(string(f.Team)):
		return page, input.Invalid("team", "must be the id of a team")
	case len(f.Answer) > rules.MaxAnswer/2:
		return page, input.Invalid("answer", "is too long; search for a part of it")
	}

	page, age, err := s.source(session, nil).Feed(ctx, f, limit, c)
	if f.Team != "" && fsm.KindOf(err) == fsm.NotFound {
		err = fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", session.Ref().ID, f.Team)
	}
	session.Observe(age)
	if err == nil && len(page.Rows) == 0 && f.Before == nil && page.Next == nil {
		err = session.CheckFilters(ctx, "", f.Clue) // the read has found the team
	}
	return page, err
}

// WrongAnswers returns the most common wrong answers of a clue, or of all clues if it is empty.
// Unless strong is set, they may have been counted a while ago; see countCache.
func (s *Guesses) WrongAnswers(
	ctx context.Context, session *access.Session, clue fsm.ClueID, strong bool,
) (*WrongAnswers, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if err := checkClue(session.Hunt(), clue); err != nil {
		return nil, err
	}
	return s.wrongAnswers.Get(ctx, session.Holder(), s.source(session, session.Hunt().Matcher), clue, strong)
}

// Answers is WrongAnswers for all clues, with the spellings.
func (s *Guesses) Answers(ctx context.Context, session *access.Session, strong bool) (*WrongAnswers, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	return s.allAnswers.Get(ctx, session.Holder(), s.source(session, session.Hunt().Matcher), "", strong)
}

// checkClue returns NotFound unless the clue is empty or the hunt has it.
func checkClue(h *compiled.Hunt, clue fsm.ClueID) error {
	if clue != "" && h.Document.Clue(clue) == nil {
		return fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", clue)
	}
	return nil
}

// source takes nil if no guess will be matched.
func (s *Guesses) source(session *access.Session, matcher *match.Matcher) source {
	return source{Engine: s.engine, Hunt: session.Ref(), Version: session.Version(), Matcher: matcher}
}
