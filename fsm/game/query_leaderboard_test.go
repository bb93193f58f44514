package game

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
)

// followedRows applies the steps of a cursor, as the standings of a node do.
type followedRows struct {
	cursor RowCursor
	rows   map[fsm.TeamID]view.Row
	scans  int
}

func (f *followedRows) step(r Reader, limit int) RowStep {
	step := r.NextRows(&f.cursor, limit)
	if step.Scan {
		f.rows = map[fsm.TeamID]view.Row{}
		f.scans++
	}
	for _, team := range step.Removed {
		delete(f.rows, team)
	}
	for _, row := range step.Rows {
		f.rows[row.Team] = row
	}
	return step
}

func (f *followedRows) round(r Reader, limit int) (last RowStep) {
	for !last.Last {
		last = f.step(r, limit)
	}
	return last
}

// TestCursorEqualsScan follows random histories with plain scores, with values and bonuses that keep changing, and
// under a freeze. Commands are also applied in the middle of a round.
func TestCursorEqualsScan(t *testing.T) {
	rounds, scans := 0, 0
	for seed := range uint64(24) {
		h := newHistory(seed)
		g := h.gen
		dynamic, frozen := seed%3 > 0, seed%4 > 1
		play := func() {
			now, op := h.nextOfAnyKind()
			applyAt(t, h.machine, now, op)
		}

		var f followedRows
		var values view.Valuation
		for n := range 300 {
			for range g.pick(4) {
				play()
			}
			if frozen && n%100 == 0 { // each cutoff has a cursor of its own
				values.Cutoff = h.LogTime() + fsm.Time(g.pick(50_000)) + 1
				f.cursor = RowCursor{}
			}
			if dynamic && g.one(3) {
				values.Clues = randomValues(g, values.Clues)
			}

			var valuation *view.Valuation
			if dynamic || frozen {
				valuation = new(values)
			}
			reader := func() Reader { return h.At(h.LogTime()).Under(valuation).of(h.ref.ID, h.ref.Incarnation) }
			for g.one(3) && !f.step(reader(), 1).Last {
				play()
			}
			f.round(reader(), 2) // completes a round that play has interrupted
			last := f.round(reader(), 2)
			rounds++

			scan := must(reader().ScanBoard(view.ScanBoard{Unlisted: true, Limit: view.MaxPage}))
			var rows []view.Row
			for _, team := range slices.Sorted(maps.Keys(f.rows)) {
				rows = append(rows, f.rows[team])
			}
			if !slices.Equal(rows, scan.Rows) || last.AsOf != scan.AsOf || last.Version != scan.Version {
				t.Fatalf("seed %d, round %d:\n got %+v as of %d\nwant %+v", seed, n, rows, last.AsOf, scan)
			}
			solves := must(reader().ListSolves(view.ListSolves{Cutoff: values.Cutoff}))
			if !reflect.DeepEqual(last.Solves, solves) {
				t.Fatalf("seed %d, round %d: the solves are\n     %+v\nwant %+v", seed, n, last.Solves, solves)
			}
		}
		scans += f.scans
	}

	if scans > rounds/4 {
		t.Errorf("%d of %d rounds were scans, which test nothing", scans, rounds)
	}
}

// randomValues returns a copy of the values in which one clue has another value or other bonuses.
func randomValues(g *generator, before []view.ClueValue) []view.ClueValue {
	changed := view.ClueValue{ID: g.clue(), Value: int64(50 + g.pick(2))}
	if g.one(2) {
		changed.Bonuses = []view.Bonus{{Team: g.team(), Points: 7}}
	}

	values := slices.Clone(before)
	if i := slices.IndexFunc(values, func(v view.ClueValue) bool { return v.ID == changed.ID }); i >= 0 {
		values[i] = changed
		return values
	}
	return append(values, changed)
}

func TestRoundCostsWhatHasChanged(t *testing.T) {
	const teams, solvers = 400, 5
	q := newQuiz(t, 3, nil)
	q.register(0, teams)
	clue := q.rules.Clues[0].ID
	for team := range solvers {
		q.apply(q.answer(team, clue))
	}

	for _, cutoff := range []fsm.Time{0, fsm.Never - 1} {
		var f followedRows
		evaluated := func(value int64) int {
			valuation := &view.Valuation{Cutoff: cutoff, Clues: []view.ClueValue{{ID: clue, Value: value}}}
			step := f.round(q.m.Under(valuation).of("h", 1), teams)
			return len(step.Rows) + len(step.Removed)
		}

		got := []int{evaluated(100), evaluated(100), evaluated(90)}
		q.apply(q.answer(min(int(cutoff), 1), q.rules.Clues[1].ID))
		got = append(got, evaluated(90))

		if want := []int{teams, 0, solvers, 1}; !slices.Equal(got, want) {
			t.Errorf("cutoff %d: at first, unchanged, with a new value and after a solve: %v rows, want %v",
				cutoff, got, want)
		}
	}
}

// With place_requires, the end of play takes the ranks of unfinished teams away, although no command is applied.
func TestCursorNoticesTheEnd(t *testing.T) {
	const end = epoch + 3_600_000_000
	r := &rules.Hunt{State: rules.Open, Ranking: []rules.Criterion{rules.ByPoints}, Clues: []rules.Clue{{ID: "a"}}}
	r.EndsAt, r.FinishClue, r.FinishRequired = end, "a", true
	m := machineWithTeam(t, r)

	var f followedRows
	placing := func(now fsm.Time) view.Placing {
		f.round(m.At(now).of("h", 1), 1)
		return slices.Collect(maps.Values(f.rows))[0].Key.Placing()
	}
	if before, after := placing(end-1), placing(end); before != view.Ranked || after != view.NotFinished {
		t.Errorf("the team is %q before the end, and %q after it", before, after)
	}
}
