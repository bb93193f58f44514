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
// stored. The service collects each clue's count and first solves, computes the values, and sends them with its query.
// A freeze is sent in the same way, as a cutoff, which hides later events and teams that registered later. The indexes
// know neither values nor cutoffs, so a page is then a scan of all teams. A RowCursor avoids repeating that scan.
type Valuer struct {
	h       *Hunt
	cutoff  fsm.Time // fsm.Never without a freeze
	ended   bool     // play has ended, as far as the cutoff shows
	changes []int64  // by clue number: the clue's value minus its base points
	bonuses map[fsm.TeamID]map[uint32]int64
	next    []view.ClueValue // see view.Valuation.NextBonuses
	scratch state.Team
}

// Valuer returns the Valuer for a query, or nil if the query can use the indexed leaderboards as they are. That is
// normally so if valuation is nil.
//
// The exception is a hunt that ranks only teams that have finished. The other teams lose their ranks when play ends,
// but the indexes do not depend on the time, and reflect that only once the hunt is closed. In between, the result is a
// Valuer with an empty valuation.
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
		next:    valuation.NextBonuses,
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

// ForTrial returns a Valuer for one test team, whose solves earn the bonuses that no team has taken yet. v may be nil.
func (v *Valuer) ForTrial(id fsm.TeamID) *Valuer {
	if v == nil {
		return nil
	}

	bonuses := map[uint32]int64{}
	for _, c := range v.next {
		if n, known := v.h.Number[c.ID]; known {
			bonuses[n] = c.Value
		}
	}
	trial := *v
	trial.bonuses = map[fsm.TeamID]map[uint32]int64{id: bonuses}
	return &trial
}

// Award returns the points of a team's solve under the valuation: the stored award, adjusted for the clue's dynamic
// value and the team's bonus. v may be nil.
func (v *Valuer) Award(id fsm.TeamID, p *state.Progress) int64 {
	if v == nil || !p.Ranked {
		return p.Award
	}
	return p.Award + v.extra(p.Clue, v.bonuses[id])
}

// Value returns what a clue with these base points is worth under the valuation, without a bonus. v may be nil.
func (v *Valuer) Value(clue uint32, points int64) int64 {
	if v == nil {
		return points
	}
	return points + v.changes[clue]
}

// extra returns what the valuation adds to the award of a ranked solve, for a team with the given bonuses. For
// example, it is -30 if a clue of 100 points has fallen to 60 and the team has a bonus of 10.
func (v *Valuer) extra(clue uint32, bonuses map[uint32]int64) int64 {
	if bonuses == nil { // most teams have no bonus, and a leaderboard visits every solve
		return v.changes[clue]
	}
	return v.changes[clue] + bonuses[clue]
}

// TeamBefore returns a copy of t that has only its solves and charges before a cutoff, with the valuation applied. The
// next call overwrites the copy. t must not itself be a result of the Valuer, or its awards would be changed twice.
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

// Public returns t as other teams see it. It hides every action that was received from the cutoff on, even if its
// counted time is earlier. The next call of the Valuer overwrites the result.
func (v *Valuer) Public(t *state.Team) *state.Team {
	return v.TeamBefore(v.h.WithoutBackdating(t, v.cutoff), v.cutoff)
}

// ApplyTo changes shown, the view of t, to reflect the valuation. During a freeze a team still sees its own score, so
// that includes its events after the cutoff. Its rank key is the public key, which does not. A nil Valuer changes
// nothing.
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

// visible returns the result of Public for a team, and its standing on the leaderboard. The standing is zero if the
// team has no row. It is also zero if the team registered after the cutoff, unless an import or an adjustment has given
// it a solve or a score.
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

// Page returns up to limit leaderboard rows that follow after, or the first rows if after is nil. With unlisted, they
// are the rows of the teams that have neither a solve nor a score. No index applies under a valuation, so Page scans
// all teams and keeps the best rows.
func (v *Valuer) Page(unlisted bool, division string, after *view.Place, limit int) view.Page {
	var page pageBuilder
	page.Version = v.h.Version
	if v.cutoff == fsm.Never {
		page.AsOf = v.h.Tally.Newest
	}

	var worst *view.Place // a row that does not precede it cannot be among the first limit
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
