package game

import (
	"slices"

	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// A wrong answer to a quiz question unlocks what follows, so a replay plays those answers too. The usual case is a
// question whose wrong choice was marked as right: the teams that chose it lose its points, but no later ones.

// prepareSpending adds the guesses at clues that continue to the replay. If only the installed rules decide, it also
// forgets which clues the team has spent under earlier ones.
func (g *guessReplay) prepareSpending() {
	for _, n := range g.h.Numbers {
		if p := g.team.Progress(n); g.strict && p.Spent != 0 {
			p.Spent = 0
			g.team.Clues.Set(p)
		}
	}
	if !slices.ContainsFunc(g.h.Rules.Clues, func(c rules.Clue) bool { return c.Continues }) {
		return
	}

	var d guessDecoder
	for _, seq := range g.actual.Marked(state.MarkSubmission, nil) {
		e, _ := d.decode(g.actual, seq)
		if _, continues := g.continuingClue(e); continues {
			g.guesses = append(g.guesses, seq)
		}
		g.work += guessSteps
	}
}

// continuingClue returns the position in the rules of a guess's clue, if that continues and the rejudge may change it.
func (g *guessReplay) continuingClue(e *submitted) (int, bool) {
	i, exists := g.h.Index[g.h.ClueID(e.clue)]
	return i, exists && g.h.Rules.Clues[i].Continues && g.mayChange(i) && g.actual.Counts(e.clue)
}

// spendAttempt follows play. It counts a wrong answer to a clue that continues, and spends the clue at its limit.
func (g *guessReplay) spendAttempt(seq uint32, e *submitted, timing state.Timing) {
	i, continues := g.continuingClue(e)
	played := timing.Played()
	if !continues || !g.isMistake(i, seq, e) || g.solvedAt(e.clue) <= played || g.wasSpentBefore(e.clue, seq) {
		return
	}

	// As in wasPossible, what staff have taken away since does not undo the team's later play.
	lockedByStaff := seq < g.lastDecision && !g.actualUnlocks.ReachedBy(i, played)
	if g.strict && !g.wasUnlocked(i, played, false) && !lockedByStaff {
		return
	}

	// A repetition uses no attempt. The verdict incorrect shows that the guess was none.
	earlier := g.mistakes[e.clue]
	g.work += len(earlier) / 16
	if e.verdict != view.VerdictIncorrect && slices.Contains(earlier, e.digest) {
		return
	}
	g.mistakes[e.clue] = append(earlier, e.digest)

	if state.SpendsAt(&g.h.Rules.Clues[i], uint32(len(earlier)+1)) {
		p := g.team.Progress(e.clue)
		p.Spent = seq
		g.team.Clues.Set(p)
		g.evaluated = false
	}
}

// isMistake reports whether a guess is a wrong answer to clue i of the installed rules.
func (g *guessReplay) isMistake(i int, seq uint32, e *submitted) bool {
	for _, use := range g.uses[seq] {
		if use.clue == i && (use.right || g.stays(use, e) || !use.wrong) {
			return false
		}
	}

	switch e.verdict {
	case view.VerdictIncorrect:
		return true
	case view.VerdictCorrect, view.VerdictPartial, view.VerdictAlreadySolved:
		// It does not match any longer. A scan of another station is no answer to the clue, and what was erased or is
		// for staff has not been matched again.
		return !e.implicit && !e.erased && !e.isForStaff()
	default:
		return false
	}
}

// wasSpentBefore reports whether the replay's team had spent a clue before the guess at a journal position.
func (g *guessReplay) wasSpentBefore(clue, seq uint32) bool {
	spentBy := g.team.Progress(clue).Spent
	return spentBy != 0 && spentBy < seq
}
