package state

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// A score is derived. A team's journal records when it solved each clue, what it paid for
// hints and skips, and its adjustments. The installed rules decide which of these count and
// what a solve is worth, so an edit of the rules applies to the past.
//
// The late penalty is derived, not recorded: it follows edits of the hunt's clock and
// of a team's start and limit. team.score excludes it, and everything that is shown
// or ranked includes it.

// Scoring is the part of one version of the rules that values a team's events.
type Scoring struct {
	Starts fsm.Time `cbor:"1,keyasint,omitempty"` // zero means unbounded
	Ends   fsm.Time `cbor:"2,keyasint,omitempty"` // likewise
	// An answer that claims to precede Ends counts if it arrives before GraceEnds.
	GraceEnds fsm.Time `cbor:"3,keyasint,omitempty"`
	Points    []int64  `cbor:"4,keyasint,omitempty"` // by clue number; a removed clue keeps its last ones
}

// newScoring returns the scoring of rules, whose clues have the given numbers. kept holds the
// points of each clue number in case the rules do not have it.
func newScoring(r *rules.Hunt, numbers []uint32, kept []int64) Scoring {
	s := Scoring{Starts: r.Starts, Ends: r.Ends, GraceEnds: r.Ends, Points: slices.Clone(kept)}
	if r.Ends != 0 && r.Clock.Grace != 0 {
		s.GraceEnds = r.Pauses.Add(r.Ends, r.Clock.Grace)
	}
	for i, n := range numbers {
		s.Points[n] = r.Clues[i].Points
	}
	return s
}

// During reports whether what t did at the given time lies within the hunt. A team's own
// start overrides the hunt's only if it is earlier, so that letting a team start again
// does not void its solves.
func (s *Scoring) During(t *Team, claimed, at fsm.Time) bool {
	if at < min(s.Starts, cmp.Or(t.StartsAt, fsm.Never)) {
		return false
	}
	return s.Ends == 0 || at < s.Ends || claimed != 0 && claimed < s.Ends && at < s.GraceEnds
}

// Value returns whether a solve is ranked, and its points. One that an organizer granted is
// ranked at any time, because it corrects earlier play.
func (s *Scoring) Value(t *Team, p *Progress) (ranked bool, award int64) {
	if !p.Solved || p.Practice || p.SolvedBy == 0 && !s.During(t, p.ClaimedAt, p.SolvedAt) {
		return false, 0
	}
	if int(p.Clue) >= len(s.Points) { // a past scoring does not know the clues that were added later
		return true, 0
	}
	return true, s.Points[p.Clue]
}

// Charge is the price that a team paid for a hint or a skip. The bonus of a photo is a negative one.
type Charge struct {
	At      fsm.Time
	Cost    int64
	Penalty fsm.Time // microseconds

	Clue     uint32 // of a hint or a skip, else noClue
	Refunded bool   // by a rejudge
}

// Correction is a revocation or a rejudge. A freeze that hides the play hides its correction too,
// which would otherwise show that the play took place.
type Correction struct {
	At     fsm.Time
	PlayAt fsm.Time // of the solve or guess; 0 for a solve that an organizer granted
}

// Totals summarize the events of a team that count.
type Totals struct {
	Score     int64    // before the late penalty
	penalty   fsm.Time // microseconds added to the elapsed time
	Solves    uint32   // ranked ones
	lastSolve fsm.Time // of a ranked solve
	lastScore fsm.Time // of the team's own solves that raised its score
	ChangedAt fsm.Time // of the latest ranked solve, charge or correction
}

func (sum *Totals) AddSolve(p ProgressRow) {
	if !p.Ranked {
		return
	}
	sum.Score += int64(p.Award)
	sum.Solves++
	sum.lastSolve = max(sum.lastSolve, p.SolvedAt)
	sum.ChangedAt = max(sum.ChangedAt, p.SolvedAt)
	if p.Award > 0 && !p.adjusted {
		sum.lastScore = max(sum.lastScore, p.SolvedAt)
	}
}

// Total sums t's adjustments, its solves with their awards, and its charges and corrections before a cutoff.
func (s *Scoring) Total(t *Team, cutoff fsm.Time) Totals {
	CountSteps(t.Clues.Len() + len(t.Corrections) + len(t.Charges))
	sum := Totals{Score: t.AdjustedPoints, penalty: t.AdjustedTime, ChangedAt: t.CorrectedAt}
	for _, row := range t.Clues.Rows {
		sum.AddSolve(row)
	}
	for _, c := range t.Corrections {
		if c.PlayAt < cutoff {
			sum.ChangedAt = max(sum.ChangedAt, c.At)
		}
	}
	for _, c := range t.Charges {
		if !c.Refunded && c.At < cutoff && s.During(t, 0, c.At) {
			sum.Score -= c.Cost
			sum.penalty += c.Penalty
			sum.ChangedAt = max(sum.ChangedAt, c.At)
		}
	}
	return sum
}

// ValueSolves sets whether each of t's solves is ranked, and its points.
func (s *Scoring) ValueSolves(t *Team) {
	for i := range t.Clues.Rows {
		if row := &t.Clues.Rows[i]; row.Solved {
			p := t.Clues.expand(row)
			ranked, award := s.Value(t, &p)
			row.Ranked = ranked
			row.Award = int32(award)
		}
	}
}

// Charge records the price of a hint or a skip.
func (t *Team) Charge(clue uint32, at fsm.Time, cost int64, penalty time.Duration) {
	if cost != 0 || penalty != 0 {
		t.Charges = append(t.Charges, Charge{At: at, Cost: cost, Penalty: Micros(penalty), Clue: clue})
	}
}

// Score returns t's score after the late penalty.
func (h *Ruleset) Score(t *Team) int64 { return t.Score - h.LatePoints(t, t.Score, &t.Clues) }

// LateAfter returns the time after which t's solves are penalized, or never.
func (h *Ruleset) LateAfter(t *Team) fsm.Time {
	if h.Rules.Clock.LatePer == 0 {
		return fsm.Never
	}
	return h.limitAt(t)
}

// LatePoints returns the late penalty of t if it had the given score and solves. A
// team is late until its finish or, without one, its last own solve. A solve that an
// organizer granted does not count unless it is the finish, because it corrects
// earlier play. Neither does one that was on time by its claim.
func (h *Ruleset) LatePoints(t *Team, score int64, solves *ProgressTable) int64 {
	limit := h.LateAfter(t)
	if limit == fsm.Never || score <= 0 {
		return 0
	}
	finished := fsm.Never
	if p := solves.Get(h.finishClue); p.Ranked {
		finished = p.SolvedAt
	}
	end := limit
	for p := range solves.All() {
		counts := p.SolvedBy == 0 || finished != fsm.Never && p.Clue == h.finishClue
		if p.Ranked && counts && p.SolvedAt <= finished && !h.inGrace(limit, p.ClaimedAt, p.SolvedAt) {
			end = max(end, p.SolvedAt)
		}
	}
	per := Micros(h.Rules.Clock.LatePer)
	periods := (h.Rules.Pauses.Between(limit, end) + per - 1) / per
	return min(int64(periods)*h.Rules.Clock.LatePoints, score)
}
