package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
)

// A hunt with verdicts: after_end hides its verdicts from teams. That is of no use if another setting gives them away,
// as a leaderboard does. This file finds such settings.
//
// A lesson's default depends on the result, so a new condition may concern only a new setting. Any other would
// change how stored lessons play.

// RevealsVerdicts returns the first setting from which a team could tell whether an answer is right, or nil if there is
// none. The problem's detail says what to change. The document need not be valid.
func (d *Document) RevealsVerdicts() *Problem {
	reveals := func(path string, detail message.Message) *Problem { return &Problem{Path: path, Detail: detail} }
	switch {
	case !d.NoLeaderboard:
		return reveals("leaderboard", message.Plain("the leaderboard shows who is right; set it to none"))
	case d.Solutions == "on_finish" || d.Solutions == "on_solve":
		return reveals("solutions", message.Plain("solutions are shown before the end; show them at the closing"))
	case d.Offline != "":
		return reveals("offline", message.Plain("in offline play, the phone judges the answers; turn it off"))
	case len(d.Prizes) > 0:
		return reveals("prizes", message.Plain("a prize shows who is right; remove the prizes"))
	case d.FinishClue != "":
		return reveals("finish_clue", message.Plain("only a right answer reaches the finish; remove the finish"))
	case d.Photos.Slideshow || d.Photos.Feed || d.Photos.Album || d.Photos.AtOnce:
		return reveals("photos", message.Plain("a photo that is shared shows that it counts; do not share photos"))
	}

	onRoute := map[string]bool{"": d.Ordered}
	for i := range d.Rounds {
		r := &d.Rounds[i]
		onRoute[r.ID] = r.Open > 0
		if r.Unlock.needsSolves() {
			return reveals(under(at("rounds", i), "unlock"),
				message.New("round %s is unlocked by answers; remove its condition", r.DisplayTitle()))
		}
	}
	for i := range d.Clues {
		c := &d.Clues[i]
		if field, detail := d.clueRevealsVerdicts(c, onRoute[c.Round]); field != "" {
			return reveals(under(at("clues", i), field), detail)
		}
	}
	return nil
}

// PracticeByDefault returns why a lesson that says nothing about its verdicts is no test, and nil for any other hunt.
func (d *Document) PracticeByDefault() *Problem {
	isChosen := d.VerdictsAfterEnd || slices.Contains(d.settings, setting{path: "verdicts"})
	if d.Occasion != Lesson || d.DefaultsInForce() == FirstDefaults || isChosen {
		return nil
	}
	return d.RevealsVerdicts()
}

// clueRevealsVerdicts returns the name of a field of c that reveals verdicts, and why. The name is empty if c has no
// such field. onRoute means that other clues wait for c.
func (d *Document) clueRevealsVerdicts(c *Clue, onRoute bool) (field string, detail message.Message) {
	canBeWrong := c.canBeWrong()
	isJudged := slices.ContainsFunc(c.Answers, func(a answer.Answer) bool { return a.Kind.Judged() })
	countsAtOnce := slices.ContainsFunc(c.Answers, func(a answer.Answer) bool { return !d.AwaitsJudge(&a) })
	// An award by staff makes the hints free, ends the offer to skip, and opens the task and the next clue.
	awardShows := len(c.Answers) > 1 || len(c.Hints) > 0 || d.SkipOf(c) != nil || c.Arrive != nil || onRoute

	switch {
	case c.Unlock.needsSolves():
		return "unlock", message.New("clue %s is unlocked by answers; remove its condition", c.name())
	case c.KeyCost > 0 || c.GivesKeys > 0:
		return "unlock", message.New("clue %s gives or costs keys, which right answers earn; remove the keys", c.name())
	case c.Require != 0:
		return "require", message.New("clue %s needs several answers; let one answer solve it", c.name())
	case c.HasKind(answer.Code) || c.HasKind(answer.Geo):
		return "answers", message.New(
			"clue %s takes a code or a check-in, which is confirmed at once; ask for another kind of answer", c.name(),
		)
	case canBeWrong && d.attemptLimit(c) != 1:
		return "attempts", message.New("clue %s allows several attempts; set the limit to 1", c.name())
	case canBeWrong && onRoute && !d.Continues(c):
		return "attempts", message.New(
			"only a right answer to clue %s opens the next one; let teams continue after a wrong answer", c.name(),
		)
	case onRoute && isJudged && countsAtOnce:
		return "answers", message.New(
			"rejecting an answer to clue %s would lock the next one; let all its answers wait for a judge", c.name(),
		)
	case c.Scoring != nil || len(c.FirstSolves) > 0 || c.TimeDecay != nil:
		return "points", message.New("the points of clue %s change with right answers; give it fixed points", c.name())
	case c.HasKind(answer.Staff) && awardShows:
		return "answers", message.New("clue %s changes when staff award it; make it an open question", c.name())
	}
	return "", message.Message{}
}

// needsSolves reports whether the condition counts solves or points, and not only time.
func (c *Condition) needsSolves() bool {
	switch c.Op {
	case rules.Solved, rules.SinceSolve, rules.MinScore, rules.MinSolves:
		return true
	default:
		return c.Round != "" || slices.ContainsFunc(c.Of, func(of Condition) bool { return of.needsSolves() })
	}
}

// checkVerdicts rejects a hunt that withholds its verdicts, and reveals them in another way.
func (v *validator) checkVerdicts(d *Document) {
	if !d.VerdictsAfterEnd || v.stored {
		return
	}
	if p := d.RevealsVerdicts(); p != nil {
		v.problem(p.Path, "%s, or show the verdicts at once", p.Detail)
	}
}
