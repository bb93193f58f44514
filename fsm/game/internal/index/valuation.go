package index

import (
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// Valuer applies a Valuation to the teams of a hunt, for one query. A nil Valuer applies none.
//
// A clue's dynamic value and the bonuses for its first solves depend on teams in other partitions, so they are not
// stored. The service collects each clue's count and first solves, computes the values, and sends them with its
// query. A frozen leaderboard is the same with a cutoff, which hides later events and teams that registered later.
// The indexes know of neither, so a page is then a scan of all teams. A RowCursor avoids repeating that scan.
type Valuer struct {
	h       *Hunt
	cutoff  fsm.Time // or never
	ended   bool     // play has ended, as far as the cutoff shows
	changes []int64  // by clue number: the clue's value minus its base points
	bonuses map[fsm.TeamID]map[uint32]int64
	scratch state.Team
}

// Valuer returns nil if the leaderboards' indexes apply: without a valuation, and unless the end of play has
// taken the ranks of unfinished teams away before the hunt was closed. The indexes do not depend on the time.
func (h *Hunt) Valuer(valuation *view.Valuation, now fsm.Time) *Valuer {
	if valuation == nil {
		if !h.Rules.FinishRequired || h.Rules.State == rules.Closed || !h.EndedBy(now) {
			return nil
		}
		valuation = new(view.Valuation)
	}

	cutoff := cmp.Or(valuation.Cutoff, fsm.Never)
	v := &Valuer{
		h:       h,
		cutoff:  cutoff,
		ended:   h.EndedBy(min(now, cutoff)),
		changes: make([]int64, len(h.Scoring.Points)),
		bonuses: map[fsm.TeamID]map[uint32]int64{},
	}

	for _, c := range valuation.Clues {
		n, known := h.Number[c.ID]
		if !known { // the valuation is of a later version
			continue
		}
		v.changes[n] = c.Value - h.Scoring.Points[n]
		for _, b := range c.Bonuses {
			if v.bonuses[b.Team] == nil {
				v.bonuses[b.Team] = map[uint32]int64{}
			}
			v.bonuses[b.Team][n] = b.Points
		}
	}
	return v
}

// Award returns the award of a team's solve, together with what the solves of other teams change of it.
func (v *Valuer) Award(id fsm.TeamID, p *state.Progress) int64 {
	if v == nil || !p.Ranked {
		return p.Award
	}
	return p.Award + v.extra(p.Clue, v.bonuses[id])
}

// extra returns what the valuation adds to the award of a ranked solve, for a team with the given bonuses. For
// example, it is -30 if a clue of 100 points has fallen to 60 and the team has a bonus of 10.
func (v *Valuer) extra(clue uint32, bonuses map[uint32]int64) int64 {
	if bonuses == nil { // most teams have none, and a leaderboard visits every solve
		return v.changes[clue]
	}
	return v.changes[clue] + bonuses[clue]
}

// TeamBefore returns a copy of t that has only its solves and charges before a cutoff, at their
// values. The next call overwrites it. t must not be a result of the Valuer, whose awards would be changed twice.
func (v *Valuer) TeamBefore(t *state.Team, cutoff fsm.Time) *state.Team {
	t = v.h.WithFrozenAwards(t, cutoff)
	solves := v.scratch.Clues.Rows[:0]
	bonuses := v.bonuses[t.ID]
	for _, row := range t.Clues.Rows {
		if !row.Counts(cutoff) {
			continue
		}
		if row.Ranked {
			row.Award += int32(v.extra(uint32(row.Clue), bonuses))
		}
		solves = append(solves, row)
	}

	v.scratch = *t
	c := &v.scratch
	c.Clues.Rows = solves
	c.Totals = v.h.Total(c, cutoff)
	return c
}

// Public returns t as others see it. It hides what arrives from the cutoff on, whatever time that claims.
func (v *Valuer) Public(t *state.Team) *state.Team {
	return v.TeamBefore(v.h.WithoutBackdating(t, v.cutoff), v.cutoff)
}

// ApplyTo changes the view of t to the valuation. The team's own totals include its events
// after the cutoff, but its position is the one on the leaderboard.
func (v *Valuer) ApplyTo(shown *view.Team, t *state.Team) {
	if v == nil {
		return
	}
	own := v.TeamBefore(t, fsm.Never)
	shown.Score = v.h.Score(own)
	shown.LatePoints = own.Score - shown.Score
	s := v.h.StandingIf(v.Public(t), v.ended)
	shown.Listed = s.Listed
	shown.Rank = s.Place.Key
}

// visible returns the public form and the standing of a team. The standing is zero for a team
// that registered after the cutoff, unless an import or an adjustment has it listed.
func (v *Valuer) visible(t *state.Team) (*state.Team, state.Standing) {
	if !t.HasRow() {
		return t, state.Standing{}
	}
	t = v.Public(t)
	if s := v.h.StandingIf(t, v.ended); s.Listed || t.Created < v.cutoff {
		return t, s
	}
	return t, state.Standing{}
}

// Page is Hunt.Page without an index: it scans the teams and keeps the best rows.
func (v *Valuer) Page(unlisted bool, division string, after *view.Place, limit int) view.Page {
	var page pageBuilder
	page.Version = v.h.Version
	if v.cutoff == fsm.Never {
		page.AsOf = v.h.Tally.Newest
	}

	var worst *view.Place // a row that is not before it cannot be among the first limit
	keepBest := func() {
		slices.SortFunc(page.Rows, func(a, b view.Row) int { return a.Compare(b.Place) })
		page.Rows = page.Rows[:min(limit, len(page.Rows))]
	}

	for t := range v.h.AllTeams() {
		t, s := v.visible(t)
		page.observe(t, s)
		otherDivision := division != "" && division != s.Division
		if !s.HasRow || s.Listed == unlisted || otherDivision {
			continue
		}

		page.Total++
		switch {
		case after != nil && !after.Less(s.Place):
			page.Before++
			if s.Place.Key.Less(after.Key) {
				page.Better++
			}
		case limit > 0 && (worst == nil || s.Place.Less(*worst)):
			page.Rows = append(page.Rows, state.NewRow(&v.h.Ruleset, t, s.Place))
			if len(page.Rows) >= 2*limit {
				keepBest()
				worst = new(page.Rows[limit-1].Place)
			}
		}
	}
	keepBest()
	return page.Page
}

// Better counts the other teams that rank strictly better than p under the valuation.
func (v *Valuer) Better(p view.Place) (n int) {
	for t := range v.h.AllTeams() {
		if _, s := v.visible(t); s.Listed && t.ID != p.Team && s.Place.Key.Less(p.Key) {
			n++
		}
	}
	return n
}
