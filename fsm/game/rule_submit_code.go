package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// resolveClue returns the clue that the submission is for, or "" for a code that belongs to no unlocked clue.
//
// A scanned code names no clue, and one station may serve several clues. The node that matched the code does not know
// what the team has unlocked, so it lists all clues of the station as targets. resolveClue selects the target for which
// the code is most useful, or the earliest in a tie. It changes cmd so that this target comes first, and cmd.Match,
// cmd.Reply and cmd.Part belong to it.
//
// withheld reports whether the code would have counted for a clue, had CountedFor or dropLaterVisits not ruled that
// clue out.
func (cmd *Submit) resolveClue(h *hunt, t *state.Team, now fsm.Time) (_ fsm.ClueID, withheld bool) {
	if cmd.Clue != "" {
		return cmd.Clue, false
	}

	// What the code would do for a target, from least to most useful.
	const (
		locked   = iota
		unlocked // nothing, but the team may learn which clue it belongs to
		revisits // it repeats the arrival at a clue that is still open
		advances // it is the arrival or the answer that the team needs next
	)
	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	withheld = cmd.dropLaterVisits(h, &unlocks, now)

	chosen := 0
	best := locked
	for n := 0; n <= len(cmd.Others) && best < advances; n++ {
		target := cmd.target(n)
		i, exists := h.Index[target.Clue]
		if !exists {
			continue
		}
		unlockedAt := unlocks.At(i)
		if unlockedAt > now {
			continue
		}

		var claimed fsm.Time
		if cmd.ClaimedAt > 0 {
			claimed = max(cmd.ClaimedAt, unlockedAt) // as in Ruleset.GraceClaim
		}
		counted := cmd.time(now)
		if cmd.Accepted {
			counted = claimed
		}
		p := h.EffectiveProgress(t, h.Numbers[i])
		open := !p.Solved && !p.Skipped && !h.Missed(h.Rules.Clues[i].ClosesAt, claimed, counted)
		open = open && !h.Saved(t, &h.Rules.Clues[i], &p, now)
		away := t.Away(&h.Rules.Clues[i], &p)
		isArrival := target.Match == Arrived

		use := unlocked
		if open && away == isArrival && (target.Part == 0 || !p.HasPart(target.Part)) {
			use = advances
		} else if open && isArrival {
			use = revisits
		}
		if !cmd.mayCountFor(target.Clue) {
			withheld = withheld || use == advances
		} else if use > best {
			chosen = n
			best = use
		}
	}
	if best == locked {
		return "", withheld
	}

	if chosen > 0 {
		target := cmd.target(chosen)
		cmd.Others[chosen-1] = cmd.target(0)
		cmd.setFirstTarget(target)
	}
	return cmd.Target, withheld
}

func (cmd *Submit) setFirstTarget(target Target) {
	cmd.Target = target.Clue
	cmd.Match = target.Match
	cmd.Reply = target.Reply
	cmd.Part = target.Part
}

// dropLaterVisits handles a scan that is received late, at a station that the team has already visited. It removes from
// cmd the targets that the team unlocked only after the scan was made, and reports whether it removed any.
//
// For example, a route leads from the oak to the well and back to the oak. Two teammates scan the oak, but one phone
// finds a signal only after the team has solved the well. That phone's scan must not count as the return to the oak.
func (cmd *Submit) dropLaterVisits(h *hunt, unlocks *state.Unlocks, now fsm.Time) bool {
	if len(cmd.Others) == 0 || cmd.ClaimedAt <= 0 || cmd.CountedFor != "" {
		return false
	}

	scanned := cmd.timeClaim().earliest() + state.Micros(clockTolerance)
	isVisited := func(target Target) bool {
		i, exists := h.Index[target.Clue]
		if !exists {
			return false
		}
		p := h.EffectiveProgress(unlocks.T, h.Numbers[i])
		return p.Solved || p.Arrival != 0
	}
	isUnlockedSince := func(target Target) bool {
		i, exists := h.Index[target.Clue]
		return exists && !isVisited(target) && !unlocks.HadBy(i, scanned) && unlocks.At(i) <= now
	}
	targets := cmd.Targets()
	if !slices.ContainsFunc(targets, isVisited) || !slices.ContainsFunc(targets, isUnlockedSince) {
		return false
	}

	// The recorded times do not suffice. If one phone has queued the scans of the oak, the well and the oak again, the
	// well may be recorded as solved at its received time, which follows all three claimed times. The last scan would
	// then seem to precede its clue's unlock, so the unlocks are also evaluated at the claimed times.
	asClaimed := state.Unlocks{H: &h.Ruleset, T: h.withClaimedTimes(unlocks.T)}
	kept := slices.DeleteFunc(targets, func(target Target) bool {
		return isUnlockedSince(target) && !asClaimed.HadBy(h.Index[target.Clue], scanned)
	})
	cmd.setFirstTarget(kept[0]) // a visited target is always kept
	cmd.Others = kept[1:]
	return len(kept) < len(targets)
}

// maxVisitRecords is how many of a team's latest records withClaimedTimes examines.
const maxVisitRecords = 100

// withClaimedTimes returns a copy of t that is only for evaluating unlocks. In the copy, a solve, a skip or a pending
// photo is moved back to the earliest claimed time of a recent action on its clue. It is never moved to before the
// team's start. The claimed time is when a phone without a signal says that it made the action.
func (h *hunt) withClaimedTimes(t *state.Team) *state.Team {
	copied := *t
	copied.Clues = t.Clues.Clone()
	for seq := t.Journal.Len(); seq > max(0, t.Journal.Len()-maxVisitRecords); seq-- {
		h.scratch.steps += recordSteps
		action, claims := findClaim(recordAt(t, uint32(seq)))
		if !claims || action.clue == state.NoClue {
			continue
		}

		at := max(action.claimedAt, h.Start(t)) // an earlier solve would be void
		p := copied.Progress(action.clue)
		if p.Solved {
			p.SolvedAt, p.Offline = min(p.PlayedTime(), at), false
		}
		if p.Skipped || p.Spent != 0 {
			p.SkippedAt, p.Skipped = min(p.DoneAt(t), at), true
		}
		p.PendingAt = min(p.PendingAt, at)
		copied.Clues.Set(p)
	}
	return &copied
}

// mayCountFor reports whether CountedFor allows the code to count for a clue. An empty CountedFor allows every clue. A
// phone sets CountedFor when it repeats a scan that a restore has lost, so that the scan counts for the same clue as
// before.
func (cmd *Submit) mayCountFor(clue fsm.ClueID) bool { return cmp.Or(cmd.CountedFor, clue) == clue }

// Targets returns the clues that a matched submission may be for: the clue that it names, or else every clue that has
// its code, whether or not the team has unlocked it.
func (cmd *Submit) Targets() []Target { return append([]Target{cmd.target(0)}, cmd.Others...) }

// target returns element n of Targets without allocating.
func (cmd *Submit) target(n int) Target {
	if n > 0 {
		return cmd.Others[n-1]
	}
	return Target{Clue: cmp.Or(cmd.Clue, cmd.Target), Match: cmd.Match, Reply: cmd.Reply, Part: cmd.Part}
}

// decideUnknownCode completes e as an incorrect guess, for a code that belongs to no unlocked clue. The event shows
// nothing that matching has derived from the Target, so a team cannot tell the code of a locked clue from a code that
// does not exist.
//
// In three cases it returns a rejection instead: Invalid for a malformed code, and ClueLocked if checkTimedUnlock or
// awaitsLatePlay applies. ClueLocked does reveal that the code is real.
func (cmd *Submit) decideUnknownCode(h *hunt, t *state.Team, e *submitted, now fsm.Time) *fsm.Error {
	if cmd.Target == "" && cmd.Match == Malformed {
		return cmd.checkJudgeable()
	}
	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	for n := range 1 + len(cmd.Others) {
		clue := cmd.target(n).Clue
		if err := cmd.timeClaim().checkTimedUnlock(&unlocks, clue, now); err != nil && cmd.mayCountFor(clue) {
			return err
		}
	}
	if cmd.awaitsLatePlay(h, t, now) {
		return fsm.Errorf(fsm.ClueLocked, "the clue is locked")
	}

	// The code is incorrect, but belongs to no clue, so it spends no attempt and has no price. Unknown codes share one
	// cooldown. Only a code that the team has not tried before is a strike, which counts toward that cooldown.
	cooldown := &h.Rules.CodeCooldown
	e.clue = state.NoClue
	e.verdict = view.VerdictIncorrect
	if repeated, _ := cmd.repeats(h, t, state.NoClue); cooldown.Enabled() && !cmd.imported() && !repeated {
		e.strike = true
		e.startCooldown(h, t, &rules.Clue{Cooldown: *cooldown}, t.Progress(state.NoClue))
	}
	return nil
}

// awaitsLatePlay reports whether the code of a locked clue was queued behind late play. Late play is what a phone sent
// after the grace period, and counts only if staff accept it. Accepting that play may unlock the clue, so the scan is
// rejected rather than recorded as incorrect. RecordLate then keeps it for staff, like a typed answer.
//
// The team learns that the code is real. That does not speed up a search, because each unknown code is still a strike.
func (cmd *Submit) awaitsLatePlay(h *hunt, t *state.Team, now fsm.Time) bool {
	_, isReal := h.Index[cmd.Target]
	isQueued := cmd.ClaimedAt > 0 && !cmd.Accepted && !cmd.imported() && cmd.CountedFor == ""
	return isReal && isQueued && h.isLate(t, "", cmd.timeClaim().earliest(), true, now)
}

// checkCodeCooldown returns Cooldown for every guess without a clue while the team's cooldown for unknown codes runs.
// Imports are exempt. Valid codes are rejected too, or a team could search for codes at full speed.
func (cmd *Submit) checkCodeCooldown(h *hunt, t *state.Team, now fsm.Time) *fsm.Error {
	if cmd.Clue != "" || cmd.imported() {
		return nil
	}
	rule := rules.Clue{Cooldown: h.Rules.CodeCooldown}
	next := state.NextAttempt(&rule, t, t.Progress(state.NoClue), h.Rules.Pauses)
	if cmd.cooldownsEndBy(h, t, "", now) < next {
		return state.WaitUntil(fsm.Cooldown, "too many unknown codes; no code is accepted", next, now)
	}
	return nil
}

// shownPosition returns the guess's position as the team may see it, which is zero for a code of no unlocked clue. A
// code is recorded with a position only if a rejudge may need it, as when the code's clue uses positions and was
// locked. Showing the position could then reveal that the code is real.
func (e *submitted) shownPosition() view.Position {
	if e.clue == state.NoClue {
		return view.Position{}
	}
	return e.position
}
