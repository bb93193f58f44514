//go:build full

package game

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// under returns a model of the hunt as a valuation shows it. It rewrites the past instead of
// filtering it: the teams lose their hidden events, and each has rules with its own points.
func (h *modelHunt) under(v *view.Valuation, t *modelTeam) (*modelHunt, *modelTeam) {
	cutoff, version := cmp.Or(v.Cutoff, fsm.Never), h.current()
	version.points = maps.Clone(version.points)
	for _, c := range v.Clues {
		version.points[c.ID] = c.Value
		for _, b := range c.Bonuses {
			if b.Team == t.ID {
				version.points[c.ID] += b.Points
			}
		}
	}
	hunt, team := *h, *t
	hunt.versions = slices.Clone(h.versions) // the past versions have the prices of removed hints
	hunt.versions[len(h.versions)-1] = version
	team.hunt = &hunt
	hunt.now = new(min(*h.now, cutoff))
	team.solved = maps.Clone(t.solved)
	maps.DeleteFunc(team.solved, func(_ fsm.ClueID, s *modelSolve) bool { return !s.public && s.At >= cutoff })
	team.charges = slices.DeleteFunc(slices.Clone(t.charges), func(c modelCharge) bool { return c.at >= cutoff })
	if t.StartsAt >= cutoff && slices.ContainsFunc(t.timeline, func(e view.Entry) bool {
		return e.Type == "started" && e.At == t.StartsAt
	}) {
		team.StartsAt = 0
	}
	return &hunt, &team
}

// TestModelValuations compares the queries under random valuations with the model.
func TestModelValuations(t *testing.T) {
	rows := 0
	for seed := range uint64(45) {
		gen, m, naive := newGenerator(seeded(seed), 1, 12, 400, 1_000), newMachine(), &model{}
		for n := 1; n <= 500; n++ {
			now, op := gen.next()
			applyAt(t, m, now, op)
			naive.apply(now, op)
			if id := gen.hunts[0]; n%25 == 0 && naive.hunts[id] != nil && naive.hunts[id].inc != 0 {
				v := gen.valuation(naive.hunts[id])
				rows += compareValued(t, m.Under(v), id, naive.hunts[id], v)
				compareSolves(t, m.reader, id, naive.hunts[id], v.Cutoff)
			}
		}
	}
	if rows < 1_000 {
		t.Errorf("the leaderboards had only %d rows", rows)
	}
}

func compareValued(t *testing.T, q reader, id fsm.HuntID, h *modelHunt, v *view.Valuation) (rows int) {
	var listed, all []view.Row
	for _, team := range h.sorted() {
		ownHunt, own := h.under(&view.Valuation{Clues: v.Clues}, team)
		publicHunt, public := h.under(v, team)
		want := publicHunt.view(public)
		got, _ := q.Team(id, h.inc, team.ID)
		timeline, _ := q.Timeline(id, h.inc, team.ID, 0, len(team.timeline))
		scores, _ := q.Scores(id, h.inc, team.ID, 3)
		if last := append([]view.ScorePoint{{}}, scores...)[len(scores)]; got.Score != ownHunt.score(own) ||
			got.Listed != want.Listed || got.Placing != ownHunt.view(own).Placing ||
			(want.Listed && got.Rank != want.Rank) || last.Score != want.Score ||
			!slices.Equal(timeline, ownHunt.timeline(own)) {
			t.Fatalf("under %+v: team %+v with scores %v and timeline %+v, want %+v", v, got, scores, timeline, want)
		}
		row := h.row(want)
		row.Unlisted = !want.Listed
		if want.Listed {
			listed = append(listed, row)
		}
		if want.Listed ||
			(want.Kind != view.Test && want.Status == view.Active && want.Created < cmp.Or(v.Cutoff, fsm.Never)) {
			all = append(all, row)
		}
	}
	if got, next := q.Scan(id, h.inc, true, "", len(h.teams)+1); !slices.Equal(got.Rows, all) || next != "" {
		t.Fatalf("under %+v: the scan has %+v, want %+v", v, got.Rows, all)
	}
	slices.SortFunc(listed, func(a, b view.Row) int { return a.Compare(b.Place) })
	var after *view.Place
	for i, row := range listed {
		got := q.Board(id, h.inc, "", after, 2)
		if got.Total != len(listed) || got.Before != i || !slices.Equal(got.Rows, listed[i:min(i+2, len(listed))]) {
			t.Fatalf("under %+v: after %v the page is %+v, want %+v", v, after, got, listed[i:])
		}
		after = &row.Place
		better := slices.IndexFunc(listed, func(r view.Row) bool { return r.Key == row.Key })
		if n := q.Better(id, h.inc, row.Place); n != better || q.Board(id, h.inc, "", after, 0).Better != better {
			t.Fatalf("under %+v: %d teams are better than %v, want %d", v, n, row.Place, better)
		}
	}
	return len(listed)
}

func compareSolves(t *testing.T, q reader, id fsm.HuntID, h *modelHunt, cutoff fsm.Time) {
	var want []view.ClueSolves
	for c := range h.rules.AllClues() {
		var solves []view.FirstSolve
		for _, team := range h.sorted() {
			s := team.solve(c.ID)
			if s != nil && s.Ranked && team.Kind == view.Normal && team.Status == view.Active &&
				(s.public || s.At < cmp.Or(cutoff, fsm.Never)) {
				solves = append(solves, view.FirstSolve{At: s.At, Team: team.ID})
			}
		}
		slices.SortStableFunc(solves, func(a, b view.FirstSolve) int { return cmp.Compare(a.At, b.At) })
		if len(solves) > 0 {
			want = append(want, view.ClueSolves{
				ID: c.ID, Count: len(solves),
				First: append([]view.FirstSolve(nil), solves[:min(len(solves), int(c.Bonuses))]...),
			})
		}
	}
	if got := q.Solves(id, h.inc, cutoff); !reflect.DeepEqual(got, want) {
		t.Fatalf("before %v the solves are %+v, want %+v", cutoff, got, want)
	}
}
