package game

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// The model of scores. It values every solve again whenever it is asked.

// modelCharge is an event that has a price under some rules.
type modelCharge struct {
	kind        string // hint, skip, wrong, bonus or withheld
	clue        fsm.ClueID
	hint        string
	seq         uint32 // of a wrong answer
	at          fsm.Time
	inGrace     bool
	whileClosed bool
	ifSolved    bool // of a wrong answer

	// Of a withheld charge, whose cost is 1 for a decision and -1 for its reversal.
	credit view.Credit
	sentAt fsm.Time

	// The price at the time; modelTeam.priced replaces it with what is due.
	cost    int64
	penalty time.Duration
	dueAt   fsm.Time
}

// modelAccount is what a team's score depends on, apart from the rules.
type modelAccount struct {
	solved  map[fsm.ClueID]*modelSolve
	charges []modelCharge
	points  int64 // adjusted
	time    time.Duration
}

func (t *modelTeam) account() modelAccount {
	return modelAccount{
		maps.Clone(t.solved), slices.Clone(t.charges), t.sum(view.AdjustPoints, ""),
		time.Duration(t.sum(view.AdjustTime, "")),
	}
}

// rule returns nil if the version does not have the clue.
func (v modelVersion) rule(id fsm.ClueID) *rules.Clue {
	for i := range v.Clues {
		if v.Clues[i].ID == id {
			return &v.Clues[i]
		}
	}
	return nil
}

// scored returns the rules that value play on a clue, which may be deleted.
func (v modelVersion) scored(id fsm.ClueID) *rules.Clue {
	for c := range v.AllClues() {
		if c.ID == id && !v.revokes(id) {
			return c
		}
	}
	return &rules.Clue{}
}

func (v modelVersion) revokes(id fsm.ClueID) bool {
	return slices.Contains(v.Revoked, id) && v.rule(id) == nil
}

// modelPrices is a version of the rules, as a source of prices.
type modelPrices struct {
	*rules.Hunt
	from     fsm.Time
	previous *modelPrices
}

// find returns the price of a charge in the newest version that has one.
func (p *modelPrices) find(c modelCharge) rules.WrongAnswer {
	rule := modelVersion{Hunt: p.Hunt}.scored(c.clue)
	switch hint := rules.FindHint(rule.Hints, c.hint); {
	case c.kind == "wrong":
		return rule.Wrong
	case c.kind == "hint" && hint != nil:
		return rules.WrongAnswer{Cost: hint.Cost, Penalty: hint.Penalty}
	case c.kind == "skip" && rule.Skip != nil:
		return rules.WrongAnswer{Cost: rule.Skip.Cost, Penalty: rule.Skip.Penalty}
	}

	// Only the prices at which a team could play are remembered, and not those of a deleted clue.
	for p = p.previous; p != nil; p = p.previous {
		if (modelVersion{Hunt: p.Hunt}).rule(c.clue) != nil {
			return p.find(c)
		}
	}
	return rules.WrongAnswer{Cost: c.cost, Penalty: c.penalty}
}

// charge records a hint, a skip or a wrong answer with the price at its time. An imported guess can precede its clue,
// and then gets the clue's first price.
func (t *modelTeam) charge(c modelCharge) {
	inForce := t.hunt.current().prices
	for p := inForce; p.previous != nil && p.from > max(c.at, t.Created); p = p.previous {
		if (modelVersion{Hunt: p.previous.Hunt}).rule(c.clue) != nil {
			inForce = p.previous
		}
	}

	price := inForce.find(c)
	c.cost, c.penalty, c.ifSolved = price.Cost, price.Penalty, price.IfSolved
	t.charges = append(t.charges, c)
}

// priced returns the charges that are due under a version, given the valued solves.
func (t *modelTeam) priced(
	charges []modelCharge, solved map[fsm.ClueID]*modelSolve, v modelVersion,
) (due []modelCharge) {
	for _, c := range charges {
		rule := v.scored(c.clue)
		solve := solved[c.clue]
		if c.kind == "withheld" {
			if c.cost *= c.withheldFrom(solve); c.cost != 0 {
				due = append(due, c)
			}
			continue
		}

		var claimed fsm.Time
		if c.inGrace {
			claimed = 1
		}
		afterSolve := c.kind != "bonus" && solve != nil && solve.At < c.at && !t.isVoidUnder(v.Hunt, solve)
		if v.revokes(c.clue) || !t.inDivision(c.clue) || !t.within(v.Hunt, claimed, c.at) || afterSolve {
			continue
		}
		c.dueAt = c.at
		if c.whileClosed || c.ifSolved || (c.kind == "wrong" && rule.Wrong.IfSolved) {
			if solve == nil || !solve.Ranked || (c.whileClosed && solve.untimed) {
				continue
			}
			c.dueAt = solve.At
		}
		if c.kind == "hint" && !(&modelHunt{rules: v.Hunt}).meets(rule.ClosesAt, 1, c.at) {
			continue
		}
		current := v.prices.find(c)
		c.cost, c.penalty = min(c.cost, current.Cost), min(c.penalty, current.Penalty)
		if c.cost != 0 || c.penalty != 0 {
			due = append(due, c)
		}
	}
	return due
}

func (c modelCharge) judges(solve *modelSolve) bool {
	return c.kind == "withheld" && solve != nil && solve.Ranked && solve.At <= c.sentAt
}

// withheldFrom returns the points that a judge has not given. The team gets the nearest number, and half a point.
func (c modelCharge) withheldFrom(solve *modelSolve) int64 {
	if !c.judges(solve) {
		return 0
	}
	return solve.Points - (2*solve.Points*c.credit.Points+c.credit.OutOf)/(2*c.credit.OutOf)
}

func (t *modelTeam) withheld(clue fsm.ClueID) (sum view.Fraction) {
	for _, c := range t.charges {
		if c.kind == "withheld" && c.clue == clue && c.judges(t.solve(clue)) {
			sum += view.Fraction(c.cost * (c.credit.OutOf - c.credit.Points) * 1e9 / c.credit.OutOf)
		}
	}
	return sum
}

// within reports whether an event of t lies within the schedule of r.
func (t *modelTeam) within(r *rules.Hunt, claimed, at fsm.Time) bool {
	afterOwnStart := t.StartsAt != 0 && at >= t.StartsAt
	started := at >= r.StartsAt || afterOwnStart
	return started && (&modelHunt{rules: r}).meets(r.EndsAt, claimed, at)
}

// early reports whether an event of t precedes both the start of r and its own.
func (t *modelTeam) early(r *rules.Hunt, at fsm.Time) bool {
	return at < min(r.StartsAt, cmp.Or(t.StartsAt, fsm.Never))
}

func (t *modelTeam) isVoid(s *modelSolve) bool { return t.isVoidUnder(t.hunt.rules, s) }

func (t *modelTeam) isVoidUnder(r *rules.Hunt, s *modelSolve) bool {
	return s != nil && !s.practice && !s.untimed && t.early(r, s.At)
}

// recordedSolve is solve, but returns a void solve too.
func (t *modelTeam) recordedSolve(clue fsm.ClueID) *modelSolve {
	return cmp.Or(t.solve(clue), t.solved[clue])
}

// playable reports whether a clue is neither solved nor skipped.
func (t *modelTeam) playable(clue fsm.ClueID) bool {
	return t.skips[clue] == nil && (t.solved[clue] == nil || t.isVoid(t.solved[clue]))
}

func (t *modelTeam) valuedSolve(id fsm.ClueID, s modelSolve, v modelVersion) *modelSolve {
	s.Ranked = !s.practice && !v.revokes(id) && t.inDivision(id) && (s.untimed || t.within(v.Hunt, s.claimed, s.At))
	if s.Ranked {
		s.Points = v.points[id] - t.decayed(id, s)
	}
	return &s
}

// trialSolves counts the solves that would be ranked for an ordinary team, in a hunt without dates.
func (t *modelTeam) trialSolves() (n uint32) {
	for id := range t.solved {
		if !t.hunt.current().revokes(id) && t.inDivision(id) {
			n++
		}
	}
	return n
}

// valued returns the account under one version, without the charges that do not count.
func (t *modelTeam) valued(a modelAccount, v modelVersion) modelAccount {
	solved := map[fsm.ClueID]*modelSolve{}
	for id, s := range a.solved {
		solved[id] = t.valuedSolve(id, *s, v)
		solved[id].awaitedJudge = s.by == 0 && t.firstPhoto[id] != 0
	}
	a.solved = solved
	a.charges = t.priced(a.charges, solved, v)
	return a
}

func (h *modelHunt) current() modelVersion { return h.versions[len(h.versions)-1] }

// now returns the team's account under the installed rules.
func (t *modelTeam) now() modelAccount { return t.valued(t.account(), t.hunt.current()) }

// earned returns the score without the charges.
func (a modelAccount) earned() int64 {
	for _, s := range a.solved {
		a.points += s.Points
	}
	return a.points
}

func (a modelAccount) score() int64 {
	score := a.earned()
	for _, c := range a.charges {
		score -= c.cost
	}
	return score
}

func (a modelAccount) penalty() time.Duration {
	for _, c := range a.charges {
		a.time += c.penalty
	}
	return a.time
}

func (a modelAccount) changedAt() (at fsm.Time) {
	for _, s := range a.solved {
		if s.Ranked {
			at = max(at, s.At)
		}
	}
	for _, c := range a.charges {
		at = max(at, c.at)
	}
	return at
}

// pointsAfter returns the points of every clue that has existed, once rules are installed.
func (h *modelHunt) pointsAfter(compiled *rules.Hunt) map[fsm.ClueID]int64 {
	points := map[fsm.ClueID]int64{}
	for c := range compiled.AllClues() {
		points[c.ID] = c.Points
	}
	return points
}

// timeline values the team's entries under the installed rules.
func (h *modelHunt) timeline(t *modelTeam) []view.Entry {
	entries := slices.Clone(t.timeline)
	var score, late int64
	var penalty time.Duration
	for i := range entries {
		e, a := &entries[i], t.valued(t.accounts[i], h.current())
		nowLate := h.late(t, a)
		e.Score, e.LatePoints, e.Penalty = a.score()-nowLate, nowLate-late, a.penalty()-penalty
		e.Points, score, late, penalty = e.Score-score, e.Score, nowLate, a.penalty()
	}
	return entries
}

func (h *modelHunt) stats() view.Stats {
	competing := slices.DeleteFunc(h.sorted(), func(t *modelTeam) bool {
		return t.Kind != view.Normal || t.Status != view.Active
	})
	s := view.Stats{Registered: len(h.teams), Teams: len(competing)}
	var ids []fsm.ClueID
	for _, c := range h.rules.Clues {
		ids = append(ids, c.ID)
	}
	for _, id := range h.seen {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	for _, id := range ids {
		c := view.ClueStats{ID: id}
		for _, t := range competing {
			c.Attempts += int(t.attempts(id))
			if solve := t.recordedSolve(id); solve != nil {
				c.Solved++
				if solve.Ranked {
					c.Ranked++
				}
				if solve.Ranked && (c.FirstTeam == "" || solve.At < c.FirstSolve) {
					c.FirstSolve, c.FirstTeam = solve.At, t.ID
				}
			}
		}
		present := slices.ContainsFunc(h.rules.Clues, func(r rules.Clue) bool { return r.ID == id })
		if present || c.Solved > 0 || c.Attempts > 0 {
			s.Clues = append(s.Clues, c)
		}
	}
	for _, t := range competing {
		for _, sub := range t.subs {
			s.Submissions[sub.Verdict]++
		}
	}
	return s
}
