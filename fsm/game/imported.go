package game

import (
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// checkImported returns an error unless a command could have appended rec to t's journal under some
// version of the rules. It repeats what the decide methods guarantee and Fold relies on: the limits of
// a team, and the consequences that an event can have. t is nil for the first record.
func checkImported(t *team, rec *record) *fsm.Error {
	if t == nil {
		t = new(team) // Fold requires a registration
		if _, registers := rec.events[0].(*registered); !registers {
			return impossible("the first event must register the team")
		}
	}
	if err := t.checkWork(); err != nil {
		return err
	}
	c, err := consequencesOf(t, rec)
	if err != nil {
		return err
	}
	switch e := rec.events[0].(type) {
	case *submitted:
		return e.checkImported(t, c)
	case *adjusted:
		return e.checkImported(t, c)
	case *undone:
		return e.checkImported(t, c)
	case *decided:
		return e.checkImported(t, c)
	case *rejudged:
		return e.checkImported(t, c)
	case *hintTaken:
		if len(t.hints) >= rules.MaxHintsTaken {
			return tooMany(rules.MaxHintsTaken, "hints")
		}
	case *asked:
		if all, _ := t.countQuestions(); all >= rules.MaxQuestions {
			return tooMany(rules.MaxQuestions, "questions")
		}
	case *reset:
		if t.resetAt != 0 || t.lastEvent != 0 || len(t.items) > 0 {
			return impossible("a reset cannot follow play or another reset")
		}
	}
	return c.require(noClue, false, false)
}

func impossible(why string) *fsm.Error { return fsm.Errorf(fsm.Invalid, "%s", why) }

func tooMany(limit int, what string) *fsm.Error {
	return fsm.Errorf(fsm.TooLarge, "a team can have at most %d %s", limit, what)
}

// consequences are the events that follow the first of a record. Either may be nil.
type consequences struct {
	unsolve *unsolved
	solve   *solved
}

func consequencesOf(t *team, rec *record) (consequences, *fsm.Error) {
	c := consequences{find[*unsolved](rec), find[*solved](rec)}
	rest := rec.events[1:]
	if len(rest) > 2 || len(rest) == 2 && (rest[0] != event(c.unsolve) || rest[1] != event(c.solve)) {
		return c, impossible("a line can revoke one solve, and then add one")
	}
	if c.solve == nil || c.solve.adjustment == 0 || find[*adjusted](rec) != nil {
		return c, nil
	}
	if a := t.adjustment(c.solve.adjustment); a == nil || a.kind != view.AdjustSolve || a.clue != c.solve.clue {
		return c, impossible("the solve names an adjustment that did not grant it")
	}
	return c, nil
}

// require returns an error unless c has exactly the given events, for a clue.
func (c consequences) require(clue uint32, unsolve, solve bool) *fsm.Error {
	if unsolve != (c.unsolve != nil) || solve != (c.solve != nil) {
		return impossible("the events solved and unsolved do not match the first event of the line")
	}
	return c.requireClue(clue)
}

func (c consequences) requireClue(clue uint32) *fsm.Error {
	if c.unsolve != nil && c.unsolve.clue != clue || c.solve != nil && c.solve.clue != clue {
		return impossible("the events of the line name different clues")
	}
	return nil
}

func (e *submitted) checkImported(t *team, c consequences) *fsm.Error {
	const renumbering = 1 << 20 // the same events can take more bytes in another hunt
	switch {
	case t.submissions() >= rules.MaxSubmissions:
		return tooMany(rules.MaxSubmissions, "submissions")
	case t.size() >= rules.MaxHistory+renumbering:
		return tooMany(rules.MaxHistory>>20, "MiB of submissions")
	case t.progress(e.clue).solved != (e.verdict == view.VerdictAlreadySolved):
		return impossible("the verdict contradicts the earlier solves")
	case c.solve != nil && (c.solve.adjustment != 0 || c.solve.age != 0):
		return impossible("the solve of a correct answer has no adjustment or age")
	}
	return c.require(e.clue, false, e.verdict == view.VerdictCorrect)
}

func (e *adjusted) checkImported(t *team, c consequences) *fsm.Error {
	switch {
	case len(t.adjustments) >= rules.MaxAdjustments:
		return tooMany(rules.MaxAdjustments, "adjustments")
	case c.solve != nil && c.solve.adjustment != e.id:
		return impossible("the solve names another adjustment")
	}
	return c.require(e.clue, e.kind == view.AdjustUnsolve && t.progress(e.clue).solved, e.kind == view.AdjustSolve)
}

func (e *undone) checkImported(t *team, c consequences) *fsm.Error {
	a := t.adjustment(e.id)
	if a == nil || a.undone {
		return impossible("the undo matches no adjustment in effect")
	}
	p := t.progress(a.clue)
	if a.kind == view.AdjustSolve && p.solvedBy != e.id || a.kind == view.AdjustUnsolve && p.solved {
		return impossible("the adjustment has been superseded, so it cannot be undone")
	}
	return c.require(a.clue, a.kind == view.AdjustSolve, a.kind == view.AdjustUnsolve && a.before[0].solved)
}

func (e *decided) checkImported(t *team, c consequences) *fsm.Error {
	it := t.item(e.item)
	switch {
	case it == nil:
		return impossible("the decision matches no item")
	case it.kind == view.KindQuestion:
		return c.require(noClue, false, false)
	case e.outcome == view.ItemOpen && it.outcome != view.ItemOpen:
		if e.bonus != -find[*decided](t.record(it.decision)).bonus {
			return impossible("a reversal must take back the bonus of the decision")
		}
	case e.bonus < 0 || e.bonus > 0 && e.outcome != view.ItemAccepted:
		return impossible("only an accepted photo has a bonus")
	}
	return c.requireClue(it.clue)
}

func (e *rejudged) checkImported(t *team, c consequences) *fsm.Error {
	var d guessDecoder
	p := t.progress(e.clue)
	answers := 0
	for i, a := range e.accepted {
		if !t.isSubmission(a.seq) || i > 0 && a.seq <= e.accepted[i-1].seq {
			return impossible("the accepted guesses must be submissions, in ascending order and without repetitions")
		}
		switch guess, _ := d.decode(t, a.seq); {
		case guess.clue != e.clue && !guess.implicit:
			return impossible("an accepted guess is for another clue")
		case !guess.isPhoto():
			answers++
		case !p.hasAccepted(a.seq):
			return impossible("a rejudge cannot accept a photo")
		}
	}
	if answers > rules.MaxParts {
		return tooMany(rules.MaxParts, "accepted answers to a clue")
	}
	for i, r := range e.charges {
		known := int64(r.charge) < int64(len(t.charges)) && t.charges[r.charge].clue == e.clue
		if !known || i > 0 && r.charge <= e.charges[i-1].charge {
			return impossible("the refunds must be charges for the clue, in ascending order and without repetitions")
		}
	}
	return c.require(e.clue, p.solved, e.after == view.CompletionSolved)
}
