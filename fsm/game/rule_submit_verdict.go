package game

import (
	"bytes"
	"iter"
	"slices"

	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The node that received a guess has compared it with the answers, and put the outcome in Submit.Match. This file adds
// what depends on the team. A guess's digest is a hash of its normalized answer. A queued guess is a guess that a phone
// made without a signal and sent later, and its played time is when it is believed to have been made.

// setVerdict sets the verdict of e, and its effect on the clue. p is the progress before the guess.
//
// A guess can have two costs besides points. Only the verdict incorrect spends one of the clue's limited
// attempts. A strike counts toward the clue's cooldown, which slows down guessing.
func (cmd *Submit) setVerdict(
	h *hunt, t *state.Team, rule *rules.Clue, p state.Progress, timing state.Timing, e *submitted,
) {
	canStrike := rule.Cooldown.Enabled() && !cmd.imported() && !p.Solved

	e.clue = p.Clue
	e.attempts = p.Attempts
	e.limit = state.AttemptLimit(rule, p)
	e.found = state.PartsFound(&rule.Parts, p)
	e.needed = rule.Parts.Needed

	switch {
	case p.Solved && !cmd.earlierMistake(h, t, rule, p, timing):
		e.verdict = view.VerdictAlreadySolved

	case cmd.Match == Arrived, cmd.isArrival(rule) && !t.Away(rule, &p):
		// The team arrives now, or has arrived before, in which case a check-in cannot miss. withArrivals adds the
		// event that reveals the task.
		e.verdict = view.VerdictArrived

	case cmd.Match == Nudged:
		e.verdict = view.VerdictNudge
		e.reply = cmd.Reply

	case cmd.isFreeNearMiss(h, t, p.Clue):
		e.verdict = view.VerdictNudge
		e.reply = cmd.Match.NearMissReply()
		e.digest = nearMissDigest

	case cmd.Match == MaybeThere:
		// The player may be at the location, so an inaccurate position costs nothing.
		e.verdict = view.VerdictPoorFix
		e.reply = cmd.Reply
		e.distance = cmd.Distance

	case cmd.Match == OnTheWay:
		e.verdict = view.VerdictNotThere
		e.reply = cmd.Reply
		e.distance = cmd.Distance

	case cmd.Match == NotThere:
		// A position elsewhere is a strike, or a team could search the map at full speed. A missing position is not a
		// strike.
		e.verdict = view.VerdictNotThere
		e.reply = cmd.Reply
		e.strike = canStrike && cmd.Position.Valid

	case cmd.Match == Correct || cmd.Match == Pending:
		// This precedes the search for duplicates: an answer that was incorrect may be right after an edit.
		e.verdict = cmd.verdictOfMatch(h, t, rule, p, e)

	default: // Wrong, or a later near miss
		// Teammates often try the same wrong answer, which spends only one attempt. Another spelling of it is
		// still a strike: the clue may have a stricter answer that tells the spellings apart, and trying them
		// must not be free.
		if repeated, verbatim := cmd.repeats(h, t, p.Clue); repeated {
			e.verdict = view.VerdictDuplicate
			e.strike = canStrike && !verbatim
		} else {
			e.verdict = view.VerdictIncorrect
			e.strike = canStrike
			e.attempts++
		}
		e.distance = cmd.Distance
	}

	if e.strike {
		e.startCooldown(h, t, rule, p)
	}
}

// nearMissDigest replaces the digest of a near miss that got a nudge. No later guess then counts as a duplicate of that
// near miss. The journal's index of answers also finds it under this constant, so a team needs no further state for its
// near misses.
const nearMissDigest = 1

func (e *submitted) isNudgedNearMiss() bool {
	return e.verdict == view.VerdictNudge && e.digest == nearMissDigest
}

// isFreeNearMiss reports whether cmd is a near miss that gets a nudge. A FreeTypo always does. Any other near miss does
// only if no earlier near miss of the team at this clue got a nudge, or a team could try several answers in each guess
// without spending attempts.
func (cmd *Submit) isFreeNearMiss(h *hunt, t *state.Team, clue uint32) bool {
	if cmd.Match == FreeTypo {
		return true
	}
	if cmd.Match.NearMissReply() == "" {
		return false
	}
	for e := range sameAnswers(t, &h.scratch.guesses, clue, nearMissDigest, "") {
		if e.verdict == view.VerdictNudge {
			return false
		}
	}
	return true
}

// verdictOfMatch returns the verdict of a guess whose Match is Correct or Pending, at an unsolved clue. The verdict is
// correct, partial, pending or duplicate. For a right answer it also sets e.reply and e.part, and adds a new part to
// e.found, which on entry counts the parts that were found before the guess.
func (cmd *Submit) verdictOfMatch(
	h *hunt, t *state.Team, rule *rules.Clue, p state.Progress, e *submitted,
) view.Verdict {
	// Without this check, a team could send a photo again after a judge has revoked it. It may send a photo again whose
	// solve is void because the hunt's start was postponed.
	if e.isForStaff() && !e.reopened && sentPhoto(t, &h.scratch.guesses, p.Clue, cmd.Digest) {
		return view.VerdictDuplicate
	}
	if cmd.Match == Pending {
		return view.VerdictPending
	}

	// A clue may need several answers, its parts, each of which counts once. Without parts, e.needed is 0, and
	// any right answer solves it.
	e.reply = cmd.Reply
	if slices.Contains(rule.Parts.IDs, cmd.Part) {
		e.part = cmd.Part
	}
	isNew := e.part != 0 && !p.HasPart(e.part)
	if isNew {
		e.found++
	}

	switch {
	case e.found >= e.needed: // even for a known part, if an edit has lowered the number that is needed
		return view.VerdictCorrect
	case isNew:
		return view.VerdictPartial
	}
	return view.VerdictDuplicate
}

// sentPhoto reports whether t has sent a photo with this digest for the clue before, and that photo counted or was
// queued for review. A judge's later rejection does not change the result.
func sentPhoto(t *state.Team, d *guessDecoder, clue uint32, digest uint64) bool {
	for e := range sameAnswers(t, d, clue, digest, "") {
		if e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial || e.verdict == view.VerdictPending {
			return true
		}
	}
	return false
}

// repeats reports whether the guess repeats a wrong answer. incorrect is true if an earlier guess of t at the clue had
// the same digest, and the verdict incorrect. verbatim is true if t has also sent the very same text before. For
// example, if case is ignored, "Tower" after a wrong "tower" is incorrect but not verbatim.
//
// A recorded digest stays as the hunt's version of that time computed it.
func (cmd *Submit) repeats(h *hunt, t *state.Team, clue uint32) (incorrect, verbatim bool) {
	for e := range sameAnswers(t, &h.scratch.guesses, clue, cmd.Digest, "") {
		if incorrect = e.verdict == view.VerdictIncorrect; incorrect {
			break
		}
	}
	if !incorrect {
		return false, false
	}

	for e := range sameAnswers(t, &h.scratch.guesses, clue, cmd.Digest, cmd.Answer) {
		if e.answer == cmd.Answer {
			return true, true
		}
	}
	return true, false
}

// sameAnswers yields the team's submissions with this clue and digest, oldest first. It decodes them with d, so each
// event is valid only until the next is yielded.
//
// text is an optional filter for speed. If it is not empty, submissions with a different answer may be omitted, but the
// caller must still compare the answers. A team can have thousands of spellings of one answer, and searching a record
// for the text takes a fraction of the time of decoding it.
func sameAnswers(t *state.Team, d *guessDecoder, clue uint32, digest uint64, text string) iter.Seq[*submitted] {
	return func(yield func(*submitted) bool) {
		want := state.AnswerMark(clue, digest)
		for i := range t.Journal.Len() {
			if t.Mark(i).Answer() != want || !bytes.Contains(t.Journal.At(i).Data, []byte(text)) {
				continue
			}
			if e, _ := d.decode(t, uint32(i+1)); e.clue == clue && e.digest == digest && !yield(e) {
				return
			}
		}
	}
}

// startCooldown sets the wait that follows a strike. The wait normally runs from the guess's received time. For a
// queued guess it runs from the played time or from the end of the previous wait, whichever is later. A phone that has
// waited between its guesses while offline can thus send them all at once, because each wait has ended by now.
func (e *submitted) startCooldown(h *hunt, t *state.Team, rule *rules.Clue, p state.Progress) {
	e.wait = rule.Cooldown.Wait(p.Strikes + 1)
	if e.queued.Phone != 0 {
		e.struckAt = h.StrikeTime(rule, t, p, e.queued.PlayedAt)
	}
}

// earlierMistake reports whether cmd is a wrong answer that was played before its clue's solve, but received after that
// solve. For example, Ana guesses wrong at 10:00 without a signal, Ben solves the clue at 10:05, and Ana's phone
// reconnects at 10:10. Her guess then costs what it would have cost if her phone had reconnected first.
//
// That requires a hunt whose phones hold all clues (Rules.OfflineAll), or a receipt, which proves the time of a guess
// that a restore has lost. The result is false if the team has no attempt left, or may no longer play.
func (cmd *Submit) earlierMistake(
	h *hunt, t *state.Team, rule *rules.Clue, p state.Progress, timing state.Timing,
) bool {
	laterNearMiss := cmd.Match.NearMissReply() != "" && !cmd.isFreeNearMiss(h, t, p.Clue)
	isMistake := cmd.Match == Wrong || laterNearMiss
	if !isMistake || cmd.isArrival(rule) || h.AsPlayed(t, p, timing).Solved {
		return false
	}

	// The checks in Submit.decide have waived the attempt limit because the clue is solved, and the team's clock if it
	// is the finish clue. Both apply to a guess that is to count as a mistake.
	limit := state.AttemptLimit(rule, p)
	return (limit == 0 || p.Attempts < limit) && h.CheckTiming(t, timing, timing.Received) == nil
}

// solvesAlone reports whether e is a right answer that needs neither further parts nor a judge.
func (cmd *Submit) solvesAlone(e *submitted) bool {
	return cmd.Match == Correct && e.needed == 0 && !e.isForStaff()
}

// earlierSolve handles a right answer e at a solved clue. If e was played before the solve but received after it,
// earlierSolve returns the events that move the solve back to e. Unlocks and timers then do not depend on which of two
// phones reconnects first, and neither does the rank if the hunt ranks by claimed times. The verdict of e remains
// already_solved.
//
// It returns nil for any other guess. That includes a part of an answer, a guess that a judge must decide, and a guess
// at a clue whose solve staff have granted.
func (cmd *Submit) earlierSolve(h *hunt, t *state.Team, p state.Progress, e *submitted, timing state.Timing) []event {
	playedEarlier := e.queued.Phone != 0 && timing.Played() < p.PlayedTime()
	grantedByStaff := p.SolvedBy != 0
	if !cmd.solvesAlone(e) || !playedEarlier || grantedByStaff {
		return nil
	}
	// If the hunt ranks by received times, a team must not improve a solve by sending its answer again after the end.
	// Accepted late play then moves a solve only if phones hold all clues, in which case their played times are merged.
	if timing.Accepted && !h.Rules.CountsClaims() && !h.Rules.OfflineAll {
		return nil
	}
	// A team may repeat the finish clue at any time, so Submit.decide has not checked the team's clock for that clue.
	if h.CheckTiming(t, timing, timing.Received) != nil {
		return nil
	}

	solve := e.solve(p.Clue, timing.Received, timing.Received)
	// If the hunt ranks by received times, this guess counts later than the existing solve. The solve then keeps its
	// counted time, and only its played time moves.
	if age := timing.Received - p.SolvedAt; age >= solve.age {
		solve.age = age
		solve.acceptedLate = p.AcceptedLate
	}
	solve.practice = p.Practice
	solve.afterFinish = p.AfterFinish
	return append(revocation(p), h.completeSolve(t, solve, timing.Received, timing.Received))
}
