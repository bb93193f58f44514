package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// A score is derived. A team's journal records when it solved each clue, what it paid for
// hints and skips, and its adjustments. The installed rules decide which of these count and
// what a solve is worth, so an edit of the rules applies to the past.

// scoring is the part of one version of the rules that values a team's events.
type scoring struct {
	Starts fsm.Time `cbor:"1,keyasint,omitempty"` // zero means unbounded
	Ends   fsm.Time `cbor:"2,keyasint,omitempty"` // likewise
	// GraceEnds: an answer that claims to precede ends counts if it arrives before this.
	GraceEnds fsm.Time `cbor:"3,keyasint,omitempty"`
	Points    []int64  `cbor:"4,keyasint,omitempty"` // by clue number; a removed clue keeps its last ones
}

// newScoring returns the scoring of rules, whose clues have the given numbers. kept holds the
// points of each clue number in case the rules do not have it.
func newScoring(r *rules.Hunt, numbers []uint32, kept []int64) scoring {
	s := scoring{Starts: r.Starts, Ends: r.Ends, GraceEnds: r.Ends, Points: slices.Clone(kept)}
	if r.Ends != 0 && r.Clock.Grace != 0 {
		s.GraceEnds = r.Pauses.Add(r.Ends, r.Clock.Grace)
	}
	for i, n := range numbers {
		s.Points[n] = r.Clues[i].Points
	}
	return s
}

// during reports whether what t did at the given time lies within the hunt. A team's own
// start overrides the hunt's only if it is earlier, so that letting a team start again
// does not void its solves.
func (s *scoring) during(t *team, claimed, at fsm.Time) bool {
	if at < min(s.Starts, cmp.Or(t.startsAt, never)) {
		return false
	}
	return s.Ends == 0 || at < s.Ends || claimed != 0 && claimed < s.Ends && at < s.GraceEnds
}

// value returns whether a solve is ranked, and its points. One that an organizer granted is
// ranked at any time, because it corrects earlier play.
func (s *scoring) value(t *team, p *progress) (ranked bool, award int64) {
	if !p.solved || p.practice || p.solvedBy == 0 && !s.during(t, p.claimedAt, p.solvedAt) {
		return false, 0
	}
	if int(p.clue) >= len(s.Points) { // a past scoring does not know the clues that were added later
		return true, 0
	}
	return true, s.Points[p.clue]
}

// charge is the price that a team paid for a hint or a skip. The bonus of a photo is a negative one.
type charge struct {
	at      fsm.Time
	cost    int64
	penalty fsm.Time // microseconds

	clue     uint32 // of a hint or a skip, else noClue
	refunded bool   // by a rejudge
}

// correction is a revocation or a rejudge. A freeze that hides the play hides its correction too,
// which would otherwise show that the play took place.
type correction struct {
	at     fsm.Time
	playAt fsm.Time // of the solve or guess; 0 for a solve that an organizer granted
}

// totals summarize the events of a team that count.
type totals struct {
	score     int64    // before the late penalty
	penalty   fsm.Time // microseconds added to the elapsed time
	solves    uint32   // ranked ones
	lastSolve fsm.Time // of a ranked solve
	lastScore fsm.Time // of the team's own solves that raised its score
	changedAt fsm.Time // of the latest ranked solve, charge or correction
}

func (sum *totals) addSolve(p progressRow) {
	if !p.ranked {
		return
	}
	sum.score += int64(p.award)
	sum.solves++
	sum.lastSolve = max(sum.lastSolve, p.solvedAt)
	sum.changedAt = max(sum.changedAt, p.solvedAt)
	if p.award > 0 && !p.adjusted {
		sum.lastScore = max(sum.lastScore, p.solvedAt)
	}
}

// total sums t's adjustments, its solves with their awards, and its charges and corrections before a cutoff.
func (s *scoring) total(t *team, cutoff fsm.Time) totals {
	countSteps(t.clues.len() + len(t.corrections) + len(t.charges))
	sum := totals{score: t.adjustedPoints, penalty: t.adjustedTime, changedAt: t.correctedAt}
	for _, row := range t.clues.rows {
		sum.addSolve(row)
	}
	for _, c := range t.corrections {
		if c.playAt < cutoff {
			sum.changedAt = max(sum.changedAt, c.at)
		}
	}
	for _, c := range t.charges {
		if !c.refunded && c.at < cutoff && s.during(t, 0, c.at) {
			sum.score = sum.score - c.cost
			sum.penalty = sum.penalty + c.penalty
			sum.changedAt = max(sum.changedAt, c.at)
		}
	}
	return sum
}

// revalue values t's solves again, after a change of its start.
func (h *hunt) revalue(t *team) {
	if t.unindexed || t.clues.len() == 0 {
		return
	}
	if !t.competes() {
		h.scoring.valueSolves(t)
		return
	}
	t.unindexed = true // so that the search for the first solves skips it
	h.countTeam(t, -1)
	t.unindexed = false
	h.scoring.valueSolves(t)
	h.countTeam(t, 1)
}

// valueSolves sets whether each of t's solves is ranked, and its points.
func (s *scoring) valueSolves(t *team) {
	for i := range t.clues.rows {
		if row := &t.clues.rows[i]; row.solved {
			p := t.clues.expand(row)
			ranked, award := s.value(t, &p)
			row.ranked = ranked
			row.award = int32(award)
		}
	}
}

// rescore derives all scores, statistics and leaderboards from the installed rules.
func (h *hunt) rescore() {
	h.tally = newTally(&h.ruleset)
	h.boards = boards{all: newBoard()}
	h.unlisted = boards{unlisted: true, all: newBoard()}
	for t := range h.allTeams() {
		h.rescoreTeam(t, standing{})
	}
}

// rescoreFrom is rescore after the installed rules have replaced others. Most versions, such as a
// pause or a corrected text, move few rows, so it keeps the leaderboards.
func (h *hunt) rescoreFrom(previous *ruleset) {
	if previous.rules == nil || !slices.Equal(previous.rules.Ranking, h.rules.Ranking) {
		h.rescore()
		return
	}
	h.tally = newTally(&h.ruleset)
	for t := range h.allTeams() {
		h.rescoreTeam(t, previous.standing(t))
	}
}

// rescoreTeam values t's solves, adds t to the statistics, and moves its row from where it was.
func (h *hunt) rescoreTeam(t *team, was standing) {
	h.scoring.valueSolves(t)
	t.totals = h.scoring.total(t, never)
	h.count(t)
	h.move(was, h.standing(t))
}

// updateTotals is called once the events of rec are folded.
func (h *hunt) updateTotals(t *team, rec *record) {
	_, guess := rec.events[0].(*submitted)
	switch solve := find[*solved](rec); {
	case guess && len(rec.events) == 1:
		return
	case guess && len(rec.events) == 2 && solve != nil: // the usual case needs no recount
		p := t.progress(solve.clue)
		t.totals.addSolve(p.row())
	default:
		t.totals = h.scoring.total(t, never)
	}
	h.tally.newest = max(h.tally.newest, t.changedAt)
}
