package state

import "cairn/fsm"

// The criterion ByReleaseTime sums, over a team's solves, the time from the clue's unlock to the solve.
//
// The unlock is the one that the team had, by the gate that was in force at the time; see gate.go. An edit that opens
// a clue at once therefore counts from the edit, and one that postpones a clue changes nothing for the teams that
// already have it.
//
// Unlocks follow the times of play, but a solve has its counted time; see queued.go. Unless claimed times count, a
// team that was offline is thus charged until the server received its solve, and never less than with a signal.

// releaseTime returns the microseconds that ByReleaseTime compares. It evaluates the gate of every solved clue.
func (h *Ruleset) releaseTime(t *Team) (sum fsm.Time) {
	scorer := h.Scorer(t)
	for _, row := range t.Clues.Rows {
		if !row.Ranked || !h.BreaksTies(uint32(row.Clue)) {
			continue
		}

		// Without a grace period, imported play keeps its negative times; see solveTime.
		us := scorer.timeSinceUnlock(uint32(row.Clue), row.SolvedAt)
		if grace := Micros(h.Rules.ReleaseGrace); grace != 0 {
			us = max(us-grace, 0)
		}
		sum += h.truncate(us)
	}
	return sum
}

// releasedAt returns when a gate, a purchase or an organizer unlocked a clue, or never. solvedAt is the time of the
// solve that is being measured.
func (u *Unlocks) releasedAt(clue uint16, solvedAt fsm.Time) fsm.Time {
	if at, imported := u.T.importedReleases()[uint32(clue)]; imported {
		return at
	}

	// If the gate was open when the team registered, the clue counts from when its condition began to hold. Otherwise
	// a team could solve what others have passed on, and register afterwards; and the play of an import, which precedes
	// the registration, would take no time. Edits from before then are ignored, because a partition has none from
	// before its first team.
	at, g := u.firstOpenGate(clue, false)
	if at == u.T.Admitted(u.H) {
		at = u.opensFrom(g, 0)
	}

	// A rejudge dates a solve back to its guess, and with it the unlock of the next clue. The team must not lose that
	// clue's points for the time in which it could not see it. The earlier unlock stays if the solve precedes the later
	// one, as for a code that was scanned while its clue was locked. It also stays in a hunt with fixed points, where
	// the times of the two clues keep their sum.
	if u.H.HasTimeDecay {
		if wentOn := u.wentOnAt(at); wentOn <= solvedAt {
			at = wentOn
		}
	}

	if p := u.T.Progress(uint32(clue)); p.Forced {
		at = min(at, p.ForcedAt)
	}
	if purchase, bought := u.T.Purchases()[uint32(clue)]; bought {
		at = min(at, purchase.At)
	}
	return at
}

// wentOnAt returns when the team really got what a guess at a time has unlocked. That is the same time, unless only
// a rejudge has made the guess a solve.
func (u *Unlocks) wentOnAt(played fsm.Time) fsm.Time {
	if u.wentOn == nil && len(u.T.Corrections) > 0 {
		CountSteps(len(u.T.Corrections))
		u.wentOn = map[fsm.Time]fsm.Time{}
		for _, c := range u.T.Corrections {
			if c.Guess != 0 { // the solve that it replaced may itself be due to a rejudge
				u.wentOn[u.T.PlayTime(c.Guess)] = max(c.WentOnAt, u.wentOn[c.WentOnAt])
			}
		}
	}
	return max(played, u.wentOn[played])
}

// WentOnBy returns when t solved, skipped or spent a clue, or now if it has not.
func (t *Team) WentOnBy(clue uint32, now fsm.Time) fsm.Time {
	return min(t.Progress(clue).doneAt(t), now)
}

// ExportedRelease returns the unlock that an archive must state for a solve, or 0 if the installed rules give it.
// An archive has only the last version of the hunt, so a copy could not derive an unlock by an earlier gate.
func (u *Unlocks) ExportedRelease(clue uint32) fsm.Time {
	if at, imported := u.T.importedReleases()[clue]; imported {
		return at
	}
	p := u.T.Progress(clue)
	if !u.H.UsesUnlockTimes || len(u.H.Durable.Revisions) == 0 || !p.Solved {
		return 0
	}

	const beforeAnyStart = 1 // such a clue counts from the team's start
	if at := u.releasedAt(uint16(clue), p.SolvedAt); at <= p.SolvedAt {
		return max(at, beforeAnyStart)
	}
	return beforeAnyStart
}

// ImportRelease records a result of ExportedRelease other than 0.
func (t *Team) ImportRelease(clue uint32, at fsm.Time) {
	if t.importedReleases() == nil {
		t.editRare().releases = map[uint32]fsm.Time{}
	}
	t.rare.releases[clue] = at
}

func (t *Team) importedReleases() map[uint32]fsm.Time {
	if t.rare == nil {
		return nil
	}
	return t.rare.releases
}

// visibleReleaseTime is releaseTime for the solves that a freeze shows; see VisibleTotal.
func (h *Ruleset) visibleReleaseTime(visible, whole *Team) fsm.Time {
	// The sum does not depend on the values of clues, so most queries can use the one that is stored.
	var hidden []uint32
	for _, row := range whole.Clues.Rows {
		if _, shown := visible.Clues.Search(uint32(row.Clue)); row.Solved && !shown {
			hidden = append(hidden, uint32(row.Clue))
		}
	}
	if hidden == nil && visible.StartsAt == whole.StartsAt {
		return whole.releaseTime
	}

	// Skips and pending photos unlock clues too, and visible lacks their rows. A hidden solve must unlock nothing,
	// although it may have been played offline before the freeze.
	frozen := *visible
	frozen.Clues = whole.Clues.Clone()
	for _, clue := range hidden {
		p := frozen.Clues.Get(clue).Recorded()
		p.Solved = false
		frozen.Clues.Set(p)
	}
	return h.releaseTime(&frozen)
}
