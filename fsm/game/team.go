package game

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// team is the fold of a team's journal. The fields that a submission uses come first, so that it
// touches few cache lines.
type team struct {
	id      fsm.TeamID
	journal *partition.Journal
	clues   progressTable

	totals        // under the installed rules
	lastEvent     fsm.Time
	lastMilestone fsm.Time
	retention     retention
	verdicts      [view.Verdicts]int32
	stored        int32 // bytes of the records that count against the quota
	work          int32 // see maxWork
	retained      int32 // bytes that events have added outside the lists that estimateMemory counts
	memory        int64 // the result of estimateMemory

	generation      uint32 // of the valid token, from 1
	firstGeneration uint32 // 1 unless a deleted team had the same id
	kind            view.TeamKind
	status          view.TeamStatus
	public          bool   // self-registered
	unindexed       bool   // left out of the statistics and leaderboards; false between commands
	located         uint32 // journal position, from 1, of the latest submission with a position

	created   fsm.Time
	resetAt   fsm.Time      // of the latest ResetTeam
	opened    fsm.Time      // for an imported team, replaces huntState.opened
	startsAt  fsm.Time      // assigned by an organizer or taken by the team; 0 if it has no start of its own
	timeLimit time.Duration // 0 if the hunt's limit applies
	division  string
	items     []item // its questions and photos, oldest first
	lineage

	name      string
	meta      string
	joinCode  joincode.Sealed
	position  uint32   // see CreateTeam.Position
	startedAt fsm.Time // startsAt if the team took it, else 0

	codeStrikes, lastCodeStrike uint32 // as in progress, of codes that belong to no unlocked clue

	hints       map[hintKey]struct{}
	charges     []charge
	adjustments []adjustment

	adjustedPoints int64    // sum of the adjustments in effect
	adjustedTime   fsm.Time // likewise, in microseconds
	correctedAt    fsm.Time // when an organizer last changed the points or the start
	corrections    []correction
}

// competes reports whether t appears in leaderboards and statistics.
func (t *team) competes() bool {
	return t.generation > 0 && t.kind == view.Normal && t.status == view.Active && !t.unindexed
}

// checkToken returns NotFound if t, the team with this id, is nil, and Unauthenticated for a
// revoked token. Generation 0 stands for an organizer and is always valid.
func (h *hunt) checkToken(t *team, id fsm.TeamID, generation uint32) *fsm.Error {
	switch {
	case t == nil && generation != 0 && h.Deleted(id):
		return fsm.Errorf(fsm.Unauthenticated, "team %s was deleted", id)
	case t == nil:
		return errNoTeam(id)
	case generation != 0 && generation != t.generation:
		return fsm.Errorf(fsm.Unauthenticated, "this token of team %s was revoked; use the latest one", id)
	}
	return nil
}

func errNoTeam(id fsm.TeamID) *fsm.Error { return fsm.Errorf(fsm.NotFound, "there is no team %s", id) }

func (h *ruleset) view(t *team) *view.Team {
	s := h.standing(t)
	score := h.score(t)
	finished, _ := h.finishedAt(t)
	return &view.Team{
		ID: t.id, Name: t.name, Kind: t.kind, Status: t.status, Division: t.division, Meta: t.meta,
		SealedCode: t.joinCode,
		Created:    t.created, Generation: t.generation, Score: score, Solves: t.solves, FinishedAt: finished,
		LastSolve: t.lastSolve, Submitted: uint32(t.submissions()), Listed: s.listed, Rank: s.place.Key,
		Version: h.version, Penalty: duration(t.penalty), ChangedAt: t.changedAt,
		StartsAt: t.startsAt, TimeLimit: t.timeLimit, Elapsed: duration(h.elapsed(t)), LatePoints: t.score - score,
	}
}

func (h *ruleset) viewClue(t *team, i int, unlockedAt, now fsm.Time) view.Clue {
	rule := &h.rules.Clues[i]
	p := t.progress(h.numbers[i])
	v := view.Clue{
		ID: rule.ID, Attempts: p.attempts, Limit: attemptLimit(rule, p), SolvedAt: p.solvedAt, Ranked: p.ranked,
		UnlockedAt: unlockedAt, NextAttemptAt: nextAttempt(rule, t, p, h.rules.Pauses.End(now)),
	}
	v.ClosesAt = rule.Closes
	v.Closed = h.missed(rule.Closes, 0, now)
	v.Skipped = p.skipped
	if skip := rule.Skip; skip != nil && !p.solved && !p.skipped && !v.Closed {
		v.Skip = &view.SkipOffer{
			Cost: skip.Cost, Penalty: skip.Penalty, AvailableAt: h.estimate(unlockedAt, skip.After, now),
		}
	}
	t.viewGuesses(&v, rule, p)
	for j := range rule.Hints {
		hint := h.offerHint(rule, p, &rule.Hints[j], v.UnlockedAt, now)
		hint.Taken = t.hasHint(p.clue, hint.ID)
		v.Hints = append(v.Hints, hint)
	}
	return v
}
