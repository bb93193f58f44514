package state

import (
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// What a solve is worth is decided in one place, Scorer.worth. Its result is kept in Progress.Award, from which
// totals, leaderboards, timelines, responses, rejudges and offline phones all take it.
//
// Three things build on it, and need no change when the formula changes:
//
//   - What depends on other teams, such as a bonus for the first solve, is added to the award by index.Valuer when
//     a query is evaluated.
//   - If a judge gives part of the points, the rest of the award is taken back as a ChargeWithheld.
//   - An unlock by score counts each solve at its clue's base points; see Scoring.scoreChanges.

// Scorer values the solves of one team under the installed rules. It memoizes the team's unlocks, so it must not be
// used after the team has played again, or the rules have changed.
type Scorer struct {
	rules   *Ruleset
	team    *Team
	unlocks Unlocks
}

// Scorer returns a Scorer for t.
func (h *Ruleset) Scorer(t *Team) Scorer {
	return Scorer{rules: h, team: t, unlocks: Unlocks{H: h, T: t}}
}

// worth returns the points that the team earns by a ranked solve of a clue, from 0 to rules.MaxPoints. The second
// argument is the time at which the solve counts.
//
// The result may depend on these arguments and on the rules. It may also depend on timeSinceUnlock, in a hunt for
// which rules.Hunt.UsesUnlockTimes holds. The clue may have been removed, and is then not in Ruleset.Index.
func (s *Scorer) worth(clue uint32, at fsm.Time) int64 {
	points := s.rules.Scoring.basePoints(clue)

	// While a whole journal is folded, evaluating the unlocks for each solve would be in vain. The team is scored again
	// after its last record.
	decay := s.rules.timeDecay(clue)
	if decay == nil || s.team.Unindexed {
		return points
	}
	return decay.Worth(points, s.rules.truncate(s.timeSinceUnlock(clue, at)))
}

// timeDecay returns nil unless the clue's points fall with time. A removed clue has its lowest value as base points.
func (h *Ruleset) timeDecay(clue uint32) *rules.TimeDecay {
	if !h.HasTimeDecay { // spares the guesses of other hunts the lookup
		return nil
	}
	if i, exists := h.Index[h.ClueID(clue)]; exists {
		return h.Rules.Clues[i].TimeDecay
	}
	return nil
}

// ViewDecay sets Decayed or DecaysFrom in the view of an unlocked clue, if its points fall with time.
func (s *Scorer) ViewDecay(v *view.UnlockedClue, clue uint32, now fsm.Time) {
	h := s.rules
	decay := h.timeDecay(clue)
	if decay == nil {
		return
	}

	// A photo counts from when it was sent, however long the judge takes.
	p := s.team.Progress(clue)
	at := now
	if p.Solved {
		at = p.SolvedAt
	} else if p.Pending != 0 {
		at = s.team.CountedTime(p.Pending)
	}

	// A test team plays before the hunt's start, when no time passes for the ranking. Its points must fall too.
	elapsed := s.timeSinceUnlock(clue, at)
	if s.team.Kind == view.Test && !p.Ranked {
		elapsed = h.Rules.Pauses.Between(v.UnlockedAt, at)
	}

	if stopped := p.Solved || p.Pending != 0 || h.Rules.Pauses.Paused(); stopped {
		points := h.Scoring.basePoints(clue)
		v.Decayed = points - decay.Worth(points, h.truncate(elapsed))
	} else {
		v.DecaysFrom = now - elapsed
	}
}

// UnlockedAfter reports whether the team gets a clue only after a time, or never, apart from by solving it.
func (s *Scorer) UnlockedAfter(clue uint32, at fsm.Time) bool {
	return s.unlocks.releasedAt(uint16(clue), at) > at
}

// Score sets Ranked and Award of a solve, which the team need not have yet.
func (s *Scorer) Score(solve *Progress) {
	solve.Ranked = s.rules.Scoring.isRanked(s.team, solve)
	solve.Award = 0
	if solve.Ranked {
		solve.Award = s.worth(solve.Clue, solve.SolvedAt)
	}
}

// timeSinceUnlock returns the unpaused microseconds from the team's unlock of a clue to a time; see release.go. The
// caller rounds them to the hunt's precision. They are negative only for imported play that precedes the opening.
func (s *Scorer) timeSinceUnlock(clue uint32, at fsm.Time) fsm.Time {
	// A clue counts from the team's start at the earliest. So does a clue that was not unlocked by the time of its
	// solve, as when staff granted it or revoked the solve that had unlocked it: a time of 0 would be unearned.
	h := s.rules
	us := h.exactSolveTime(s.team, at)
	if released := s.unlocks.releasedAt(uint16(clue), at); released <= at {
		us = min(us, h.Rules.Pauses.Between(released, at))
	}
	return us
}

// ScoreSolves sets whether each of t's solves is ranked, and its award.
func (h *Ruleset) ScoreSolves(t *Team) {
	scorer := h.Scorer(t)
	for i := range t.Clues.Rows {
		if row := &t.Clues.Rows[i]; row.Solved {
			solve := t.Clues.expand(row)
			scorer.Score(&solve)
			row.Ranked = solve.Ranked
			row.Award = int32(solve.Award)
		}
	}
}

// UpdateAwards sets the awards of t's ranked solves again, after a change of the times that they may depend on.
func (h *Ruleset) UpdateAwards(t *Team) {
	scorer := h.Scorer(t)
	for i := range t.Clues.Rows {
		if row := &t.Clues.Rows[i]; row.Ranked {
			row.Award = int32(scorer.worth(uint32(row.Clue), row.SolvedAt))
		}
	}
}
