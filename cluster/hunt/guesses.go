package hunt

import (
	"context"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/guesses"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Guesses rejudges, lists and counts the guesses of all teams. Its operations need AccessOrganize.
type Guesses struct{ *Session }

// Guesses returns the session's operations on the guesses of all teams.
func (s *Session) Guesses() Guesses { return Guesses{s} }

// Rejudge is a request for one step of a rejudge.
type Rejudge struct {
	guesses.Options
	Accept string // a further text answer of the clue; see hunt.Accept

	// For all steps but the first: the Next of the previous one, and the Version of its session.
	From    guesses.Cursor
	Version uint64
}

// Rejudge runs a step; see guesses.Source.Rejudge. The first step of a real run adds the accepted
// answer to the hunt. Afterwards, Version returns the version that the step judged by. The session
// must be Fresh.
func (s Guesses) Rejudge(ctx context.Context, r Rejudge) (*guesses.Step, error) {
	if err := s.check(r.Clue); err != nil {
		return nil, err
	}
	if r.Version != 0 && r.Version != s.hunt.Version {
		return nil, game.ErrEdited
	}
	matcher, err := s.accept(ctx, r)
	if err != nil {
		return nil, err
	}
	source := s.source(matcher)
	source.Act = s.bulkAct("hunt.rejudge", details(labeled("clue", r.Clue), flag(r.Revoke, "revoke")))
	return source.Rejudge(ctx, r.Options, r.From)
}

// accept returns the matcher of the hunt with the request's answer.
func (s Guesses) accept(ctx context.Context, r Rejudge) (*document.Matcher, error) {
	if r.Accept == "" {
		return s.hunt.matcher, nil
	}
	if r.Clue == "" {
		return nil, invalid("clue", "is missing; accept adds an answer to one clue")
	}
	if err := document.CheckAnswer(r.Accept); err != nil {
		return nil, invalid("accept", err.Error())
	}
	doc, err := document.Accept(ctx, s.hunt.JSON, r.Clue, r.Accept)
	switch {
	case err != nil:
		return nil, invalid("accept", err.Error())
	case doc == nil:
		return s.hunt.matcher, nil
	case r.DryRun: // the answer changes no rule of the partitions
		return document.NewMatcher(doc), nil
	}
	h, err := s.store.as(s.Act()).PutHunt(ctx, s.ref.ID, s.hunt.Version, doc.JSON())
	if fsm.KindOf(err) == fsm.PreconditionFailed {
		return nil, fsm.Errorf(fsm.Conflict,
			"the hunt was edited at the same time, and the answer was not added; repeat the request")
	}
	if err != nil {
		return nil, err
	}
	s.hunt = h
	return h.matcher, nil
}

// Feed returns a page of the submissions of all teams; see guesses.Source.Feed. The filter's clue
// may have been removed from the hunt.
func (s Guesses) Feed(
	ctx context.Context, f guesses.Filter, limit int, c engine.Consistency,
) (page view.FeedPage, err error) {
	if err := s.require(AccessOrganize); err != nil {
		return page, err
	}
	switch {
	case f.Clue != "" && checkClue(f.Clue) != nil:
		return page, checkClue(f.Clue)
	case f.Team != "" && !fsm.ValidID(string(f.Team)):
		return page, invalid("team", "must be the id of a team")
	case len(f.Answer) > rules.MaxAnswer/2:
		return page, invalid("answer", "is too long; search for a part of it")
	}
	page, age, err := s.source(nil).Feed(ctx, f, limit, c)
	if f.Team != "" && fsm.KindOf(err) == fsm.NotFound {
		err = fsm.Errorf(fsm.NotFound, "hunt %s has no team %s", s.ref.ID, f.Team)
	}
	s.observe(age)
	return page, err
}

// WrongAnswers returns the most common wrong answers of a clue, or of all clues if it is empty.
// Unless strong is set, they may have been counted a while ago; see guesses.Counts.
func (s Guesses) WrongAnswers(ctx context.Context, clue fsm.ClueID, strong bool) (*guesses.WrongAnswers, error) {
	if err := s.check(clue); err != nil {
		return nil, err
	}
	return s.service.wrongAnswers.Get(ctx, s.Holder(), s.source(s.hunt.matcher), clue, strong)
}

// check requires an organizer, and that the hunt has the clue unless it is empty.
func (s Guesses) check(clue fsm.ClueID) error {
	if err := s.require(AccessOrganize); err != nil {
		return err
	}
	if clue != "" && s.hunt.Document.Clue(clue) == nil {
		return fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", clue)
	}
	return nil
}

func (s Guesses) source(matcher *document.Matcher) guesses.Source {
	ref := s.ref
	return guesses.Source{
		Engine: s.store.engine, Hunt: ref, Version: s.hunt.Version, Matcher: matcher,
	}
}
