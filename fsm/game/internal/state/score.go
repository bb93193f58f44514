package state

import (
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// A score is derived, and not stored. A team's journal records when it solved each clue, its charges (see price.go) and
// its adjustments. The installed rules decide which of these events count and what they are worth (see worth.go), so an
// edit of the rules applies to the past.
//
// The late penalty is derived, not recorded: it follows edits of the hunt's clock and
// of a team's start and limit. Totals.Score excludes it, and everything that is shown
// or ranked includes it.

// Scoring is the part of one version of the rules that values a team's events.
type Scoring struct {
	Starts fsm.Time `cbor:"1,keyasint,omitempty"` // zero means unbounded
	Ends   fsm.Time `cbor:"2,keyasint,omitempty"` // likewise
	// An answer that claims to precede Ends counts if it is received before GraceEnds.
	GraceEnds   fsm.Time     `cbor:"3,keyasint,omitempty"`
	Points      []int64      `cbor:"4,keyasint,omitempty"` // by clue number
	Prices      []cluePrices `cbor:"5,keyasint,omitempty"` // likewise
	WrongPriced bool         `cbor:"6,keyasint,omitempty"` // a wrong answer to some clue has a price
}

// newScoring returns the scoring of the installed rules.
func (h *Ruleset) newScoring() Scoring {
	r := h.Rules
	s := Scoring{Starts: r.StartsAt, Ends: r.EndsAt, GraceEnds: r.EndsAt, Points: make([]int64, len(h.scored))}
	if r.EndsAt != 0 && r.Clock.Grace != 0 {
		s.GraceEnds = r.Pauses.Add(r.EndsAt, r.Clock.Grace)
	}
	s.Prices = slices.Repeat([]cluePrices{{}}, len(s.Points))
	for _, id := range r.Revoked {
		if n, known := h.Number[id]; known {
			s.Prices[n].Revoked = true
		}
	}
	for n, rule := range h.scored {
		if rule == &unscored {
			continue
		}
		s.Points[n] = rule.Points
		s.Prices[n] = h.pricesOf(rule)
		s.WrongPriced = s.WrongPriced || s.Prices[n].Wrong != Price{}
	}
	s.addDeleted(h.Durable.Prices)
	return s
}

// DuringHunt reports whether what t did at the given time lies within the hunt. inGrace means that the action claims to
// precede the hunt's end, and it then lies within the hunt until the grace period ends.
func (s *Scoring) DuringHunt(t *Team, inGrace bool, at fsm.Time) bool {
	if s.BeforeHunt(t, at) {
		return false
	}
	savedByGrace := inGrace && at < s.GraceEnds
	return s.Ends == 0 || at < s.Ends || savedByGrace
}

// isRanked reports whether p is a solve that counts for t. It does not count if it is a test team's, if it was played
// outside the hunt, or if its clue is revoked or not in t's division. A solve that staff granted as a correction, or
// judged outside play, counts whenever it was made.
func (s *Scoring) isRanked(t *Team, p *Progress) bool {
	inGrace := p.PlayedAt != 0 && p.PlayedAt < s.Ends
	outside := p.Grant == GrantPlay && !s.DuringHunt(t, inGrace, p.deadlineTime())
	return p.Solved && !p.Practice && !outside && !s.prices(p.Clue).Revoked && t.Counts(p.Clue)
}

// IsRevoked reports whether an edit has deleted a clue together with the points of its solves.
func (s *Scoring) IsRevoked(clue uint32) bool { return s.prices(clue).Revoked }

// basePoints returns the points that the rules give a clue, from which the worth of a solve is derived. It returns 0
// for a revoked clue, and for a clue that a past scoring does not know.
func (s *Scoring) basePoints(clue uint32) int64 {
	if int(clue) >= len(s.Points) || s.prices(clue).Revoked {
		return 0
	}
	return s.Points[clue]
}

// Correction records that a solve was revoked or a clue was rejudged. A freeze that hides the play hides its correction
// too, because the correction would show that the play took place.
type Correction struct {
	At        fsm.Time
	CountedAt fsm.Time // of the corrected solve or guess; 0 for a GrantCorrection

	// ByClaim means that a queued guess has moved the solve of Clue from CountedAt to an earlier time.
	ByClaim bool
	Clue    uint16
}

// Totals summarize the events of a team that count.
type Totals struct {
	Score     int64    // before the late penalty
	penalty   fsm.Time // microseconds added to the elapsed time; the sum could overflow a time.Duration
	Solves    uint32   // ranked ones
	lastSolve fsm.Time // of a ranked solve
	ChangedAt fsm.Time // of the latest ranked solve, charge or correction

	// These are what the ranking compares. They cover only the ranked solves of clues that break ties.
	lastTimed   fsm.Time // of such a solve; 0 if there is none
	lastScore   fsm.Time // of such a solve that earned points
	solveTime   fsm.Time // microseconds from its start to each; 0 unless that ranks
	releaseTime fsm.Time // likewise from each clue's release
}

// Penalty returns the sum of the time penalties.
func (sum *Totals) Penalty() time.Duration { return Duration(sum.penalty) }

// AddSolve adds a solve of t to sum.
func (h *Ruleset) AddSolve(sum *Totals, t *Team, p ProgressRow) {
	if !p.Ranked {
		return
	}
	sum.Score += int64(p.Award)
	sum.Solves++
	sum.lastSolve = max(sum.lastSolve, p.SolvedAt)
	sum.ChangedAt = max(sum.ChangedAt, p.SolvedAt)
	if !h.BreaksTies(uint32(p.Clue)) {
		return
	}

	sum.lastTimed = max(sum.lastTimed, p.SolvedAt)
	if p.Award > 0 && (p.Grant == GrantPlay || t.Progress(uint32(p.Clue)).Timed) {
		sum.lastScore = max(sum.lastScore, p.SolvedAt)
	}
	if h.ranksSolveTime {
		sum.solveTime += h.solveTime(t, p.SolvedAt)
	}
	if h.ranksReleaseTime {
		sum.releaseTime += h.releaseTime(t, uint32(p.Clue))
	}
}

// AddCharge adds what is due for a charge of t, such as a hint, to sum. That may be nothing; see Scoring.Due.
func (h *Ruleset) AddCharge(sum *Totals, t *Team, c Charge) {
	if due := h.Scoring.Due(t, &c, &t.Clues); due != (Price{}) {
		sum.Score -= due.Cost
		sum.penalty += due.Penalty
		sum.ChangedAt = max(sum.ChangedAt, c.At)
	}
}

// Total adds up t's adjustments, its solves at their current awards, and its charges and corrections. The cutoff, which
// may be Never, leaves out the charges and corrections of play from that time on. It does not apply to solves.
func (h *Ruleset) Total(t *Team, cutoff fsm.Time) Totals {
	CountSteps(t.Clues.Len() + len(t.Corrections()))
	sum := Totals{Score: t.AdjustedPoints, penalty: t.AdjustedTime, ChangedAt: t.CorrectedAt}
	withheld := t.Withheld()
	for _, row := range t.Clues.Rows {
		lastScore := sum.lastScore
		h.AddSolve(&sum, t, row)
		if withheld[uint32(row.Clue)] == view.WholeFraction { // a judge has given 0, so the solve earned no points
			sum.lastScore = lastScore
		}
	}
	for _, c := range t.Corrections() {
		if c.CountedAt < cutoff {
			sum.ChangedAt = max(sum.ChangedAt, c.At)
		}
	}
	for c := range h.Scoring.Charges(t) {
		if c.At < cutoff {
			h.AddCharge(&sum, t, c)
		}
	}
	return sum
}

// Score returns t's score after the late penalty.
func (h *Ruleset) Score(t *Team) int64 { return t.Score - h.LatePoints(t, t.Score, &t.Clues) }

// LateAfter returns the time after which t's solves are penalized, or Never if t has no time limit with a late penalty.
func (h *Ruleset) LateAfter(t *Team) fsm.Time {
	if h.Rules.Clock.LatePer == 0 {
		return fsm.Never
	}
	return h.limitAt(t)
}

// LatePoints returns the late penalty of t if it had the given score and solves. The penalty is at most the score.
func (h *Ruleset) LatePoints(t *Team, score int64, solves *ProgressTable) int64 {
	if h.Rules.Clock.LatePer == 0 || score <= 0 {
		return 0
	}
	per := Micros(h.Rules.Clock.LatePer)
	periods := int64((h.lateness(t, solves) + per - 1) / per)
	return min(min(periods, score)*h.Rules.Clock.LatePoints, score)
}

// lateness returns the unpaused microseconds by which t would be past its time limit if it had the given solves. A team
// is late until its finish or, if it has not finished, until its last solve. These solves make no team late: a solve
// that staff granted as a correction or judged outside play, unless it is the finish; a solve that met the limit by its
// claim; and a solve that precedes the team's start.
func (h *Ruleset) lateness(t *Team, solves *ProgressTable) fsm.Time {
	limit := h.LateAfter(t)
	if limit == fsm.Never {
		return 0
	}

	finished := fsm.Never
	if p := solves.Get(h.finishClue); p.Ranked {
		finished = h.finishTime(solves)
	}

	start := h.Start(t)
	end := limit
	CountSteps(solves.Len())
	for i := range solves.Rows {
		row := &solves.Rows[i]
		if !row.Ranked || row.SolvedAt <= max(start, end) || row.SolvedAt > finished {
			continue
		}
		if row.Grant != GrantPlay && uint32(row.Clue) != h.finishClue {
			continue
		}

		solve := solves.expand(row)
		acceptedByStaff := solve.AcceptedLate && solve.PlayedAt < limit
		onTime := h.inGrace(limit, solve.PlayedAt, row.SolvedAt) || acceptedByStaff
		if !onTime {
			end = row.SolvedAt
		}
	}
	return h.truncate(h.Rules.Pauses.Between(limit, end))
}
