package game

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// valuer applies a Valuation to the teams of a hunt, for one query. A nil valuer applies none.
type valuer struct {
	h       *hunt
	cutoff  fsm.Time // or never
	values  []int64  // by clue number
	bonuses map[fsm.TeamID]map[uint32]int64
	scratch team
}

func (r Reader) valuer() *valuer {
	h := r.hunt
	if r.scope.Valuation == nil {
		return nil
	}
	v := &valuer{
		h: h, cutoff: cmp.Or(r.scope.Valuation.Cutoff, never), values: slices.Clone(h.scoring.Points),
		bonuses: map[fsm.TeamID]map[uint32]int64{},
	}
	for _, c := range r.scope.Valuation.Clues {
		n, known := h.number[c.ID]
		if !known { // the valuation is of a later version
			continue
		}
		v.values[n] = c.Value
		for _, b := range c.Bonuses {
			if v.bonuses[b.Team] == nil {
				v.bonuses[b.Team] = map[uint32]int64{}
			}
			v.bonuses[b.Team][n] = b.Points
		}
	}
	return v
}

// award returns what a team's solve is worth.
func (v *valuer) award(id fsm.TeamID, p *progress) int64 {
	if v == nil || !p.ranked {
		return p.award
	}
	return v.values[p.clue] + v.bonuses[id][p.clue]
}

// counts reports whether p is a solve that a cutoff does not hide.
func (p *progressRow) counts(cutoff fsm.Time) bool {
	return p.solved && (p.solvedAt < cutoff || p.adjusted)
}

// value returns a copy of t that has only its solves and charges before a cutoff, at their
// values. The next call overwrites it.
func (v *valuer) value(t *team, cutoff fsm.Time) *team {
	solves := v.scratch.clues.rows[:0]
	bonuses := v.bonuses[t.id]
	for _, row := range t.clues.rows {
		if !row.counts(cutoff) {
			continue
		}
		if row.ranked {
			row.award = int32(v.values[row.clue])
			if bonuses != nil {
				row.award += int32(bonuses[uint32(row.clue)])
			}
		}
		solves = append(solves, row)
	}
	v.scratch = *t
	c := &v.scratch
	c.clues.rows = solves
	c.totals = v.h.scoring.total(c, cutoff)
	if t.startedAt >= cutoff {
		c.startsAt = 0
	}
	return c
}

// public returns t as others see it.
func (v *valuer) public(t *team) *team { return v.value(t, v.cutoff) }

// revise changes the view of t to the valuation. The team's own totals include its events
// after the cutoff, but its position is the one on the leaderboard.
func (v *valuer) revise(shown *view.Team, t *team) {
	if v == nil {
		return
	}
	own := v.value(t, never)
	shown.Score = v.h.score(own)
	shown.LatePoints = own.score - shown.Score
	s := v.h.standing(v.public(t))
	shown.Listed = s.listed
	shown.Rank = s.place.Key
}

// visible returns the public form and the standing of a team. The standing is zero for a team
// that registered after the cutoff, unless an import or an adjustment has it listed.
func (v *valuer) visible(t *team) (*team, standing) {
	if !t.competes() {
		return t, standing{}
	}
	t = v.public(t)
	if s := v.h.standing(t); s.listed || t.created < v.cutoff {
		return t, s
	}
	return t, standing{}
}

// page is hunt.page without an index: it scans the teams and keeps the best rows.
func (v *valuer) page(unlisted bool, division string, after *view.Place, limit int) view.Page {
	var page pageBuilder
	var worst *view.Place // a row that is not before it cannot be among the first limit
	keepBest := func() {
		slices.SortFunc(page.Rows, func(a, b view.Row) int { return a.Compare(b.Place) })
		page.Rows = page.Rows[:min(limit, len(page.Rows))]
	}
	for t := range v.h.allTeams() {
		t, s := v.visible(t)
		page.observe(t, s)
		if !s.competes || s.listed == unlisted || division != "" && division != s.division {
			continue
		}
		page.Total++
		switch {
		case after != nil && !after.Less(s.place):
			page.Before++
			if s.place.Key.Less(after.Key) {
				page.Better++
			}
		case limit > 0 && (worst == nil || s.place.Less(*worst)):
			page.Rows = append(page.Rows, newRow(&v.h.ruleset, t, s.place))
			if len(page.Rows) >= 2*limit {
				keepBest()
				worst = new(page.Rows[limit-1].Place)
			}
		}
	}
	keepBest()
	return page.finish(v.h)
}

// better is Reader.Better under the valuation.
func (v *valuer) better(p view.Place) (n int) {
	for t := range v.h.allTeams() {
		if _, s := v.visible(t); s.listed && t.id != p.Team && s.place.Key.Less(p.Key) {
			n++
		}
	}
	return n
}

func (r Reader) ListSolves(q view.ListSolves) (out []view.ClueSolves, _ error) {
	h := r.hunt
	if h == nil {
		return nil, nil
	}
	clues := h.tally.clues
	if q.Cutoff != 0 {
		clues = newTally(&h.ruleset).clues
		for t := range h.allTeams() {
			for i := range t.clues.rows {
				if row := &t.clues.rows[i]; row.counts(q.Cutoff) && t.competes() {
					clues[row.clue].add(t.id, row, 0, 1)
				}
			}
		}
	}
	for i, n := range h.numbers {
		c := &clues[n]
		rule := &h.rules.Clues[i]
		if c.ranked > 0 {
			first := c.first.solves[:min(len(c.first.solves), int(rule.Bonuses))]
			out = append(out, view.ClueSolves{
				ID: rule.ID, Count: c.ranked, First: append([]view.FirstSolve(nil), first...),
			})
		}
	}
	return out, nil
}
