package game

import (
	"slices"

	"cairn/fsm"
)

// The late penalty is derived, not recorded: it follows edits of the hunt's clock and
// of a team's start and limit. team.score excludes it, and everything that is shown
// or ranked includes it.

// score returns t's score after the late penalty.
func (h *ruleset) score(t *team) int64 { return t.score - h.latePoints(t, t.score, t.clues) }

// lateAfter returns the time after which t's solves are penalized, or never.
func (h *ruleset) lateAfter(t *team) fsm.Time {
	if h.rules.Clock.LatePer == 0 {
		return never
	}
	return h.limitAt(t)
}

// latePoints returns the late penalty of t if it had the given score and solves. A
// team is late until its finish or, without one, its last own solve. A solve that an
// organizer granted does not count unless it is the finish, because it corrects
// earlier play. Neither does one that was on time by its claim.
func (h *ruleset) latePoints(t *team, score int64, solves []progress) int64 {
	limit := h.lateAfter(t)
	if limit == never || score <= 0 {
		return 0
	}
	finish, finished := h.number[h.rules.Finish], never
	if _, exists := h.index[h.rules.Finish]; exists {
		if i := slices.IndexFunc(solves, func(p progress) bool { return p.ranked && p.clue == finish }); i >= 0 {
			finished = solves[i].solvedAt
		}
	}
	end := limit
	for _, p := range solves {
		counts := p.solvedBy == 0 || finished != never && p.clue == finish
		if p.ranked && counts && p.solvedAt <= finished && !h.inGrace(limit, p.claimedAt, p.solvedAt) {
			end = max(end, p.solvedAt)
		}
	}
	per := micros(h.rules.Clock.LatePer)
	periods := (h.rules.Pauses.Between(limit, end) + per - 1) / per
	return min(int64(periods)*h.rules.Clock.LatePoints, score)
}

// settle sets the score and the late penalty that t will have once rec is folded.
func (h *ruleset) settle(t *team, rec *record) {
	score := t.score + rec.points()
	if max(rec.at, t.lastEvent) > h.lateAfter(t) {
		rec.late = h.latePoints(t, score, rec.applySolves(slices.Clone(t.clues)))
	}
	rec.score = score - rec.late
}

// applySolves adds the solves of rec to a list, and removes those that it revokes.
func (rec *record) applySolves(solves []progress) []progress {
	for _, e := range rec.events {
		switch e := e.(type) {
		case *solved:
			solves = append(solves, progress{
				clue: e.clue, ranked: e.ranked, solvedBy: e.adjustment, solvedAt: rec.at - e.age, claimedAt: e.claimedAt,
			})
		case *unsolved:
			solves = slices.DeleteFunc(solves, func(p progress) bool { return p.clue == e.clue })
		}
	}
	return solves
}

// scoreReplay recomputes a team's scores, record by record, under its current clock.
// The last one therefore equals the team's score even after an edit of the clock.
type scoreReplay struct {
	h      *hunt
	t      *team
	isLate bool // otherwise no record has a late penalty
	solves []progress
	late   int64 // the penalty after the previous record
}

// replayScores returns a scoreReplay that is positioned after n records.
func (h *hunt) replayScores(t *team, n int) *scoreReplay {
	s := &scoreReplay{h: h, t: t, isLate: t.lastEvent > h.lateAfter(t)}
	if s.isLate {
		var score int64
		for i := range min(n, t.journal.Len()) {
			rec := mustDecode(t.journal.At(i))
			s.solves, score = rec.applySolves(s.solves), rec.score+rec.late
		}
		s.late = h.latePoints(t, score, s.solves)
	}
	return s
}

// next returns the score after the next record, and the change of the late penalty.
func (s *scoreReplay) next(rec *record) (score, lateChange int64) {
	score, before := rec.score+rec.late, s.late
	if s.isLate {
		s.solves = rec.applySolves(s.solves)
		s.late = s.h.latePoints(s.t, score, s.solves)
	}
	return score - s.late, s.late - before
}
