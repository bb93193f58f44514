package standings

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

// scanList ranks a list by filtering and sorting all rows.
func scanList(all []*view.Row, l list) (ranked []RankedRow) {
	for _, row := range slices.SortedFunc(slices.Values(all), func(a, b *view.Row) int { return a.Compare(b.Place) }) {
		inDivision := l.Division == "" || l.Division == row.Division
		inCategory := l.Category == "" || row.Categories.Has(l.Category)
		if inDivision && inCategory && (l.unlisted || !row.Unlisted) {
			ranked = append(ranked, RankedRow{row, nextRank(ranked, row)})
		}
	}
	return ranked
}

// TestOrderEqualsScan changes rows one by one, and takes a snapshot after each change. At the end, every page of every
// snapshot must equal that of a scan of its rows.
func TestOrderEqualsScan(t *testing.T) {
	divisions := rapid.SampledFrom([]string{"", "east", "west"})
	rapid.Check(t, func(t *rapid.T) {
		var order rowOrder
		byTeam := ordered.NewMap[fsm.TeamID, *view.Row]()
		var snapshots []*rankedRows
		var rows [][]*view.Row
		for range 30 {
			row := testRow(rapid.IntRange(0, 9).Draw(t, "team"), rapid.IntRange(-1, 2).Draw(t, "score"), "")
			row.Unlisted = row.Score == 0
			row.Key[0] = int64(rapid.SampledFrom([]view.Placing{view.Ranked, view.GuestPlacing}).Draw(t, "placing"))
			row.Division = divisions.Draw(t, "division")
			row.Categories = rapid.SampledFrom([]rules.CategorySet{"", "old", "mixed old"}).Draw(t, "categories")

			before, _ := byTeam.Set(row.Team, row)
			if rapid.IntRange(0, 4).Draw(t, "removed") == 0 {
				byTeam.Delete(row.Team)
				row = nil
			}
			order.move(before, row)
			snapshots, rows = append(snapshots, order.freeze(byTeam)), append(rows, byTeam.Values())
		}

		for i, snapshot := range snapshots {
			q := BoardQuery{
				Division: divisions.Draw(t, "division"),
				Category: rapid.SampledFrom([]string{"", "old", "mixed"}).Draw(t, "category"),
				Unlisted: rapid.Bool().Draw(t, "unlisted"),
				Limit:    rapid.IntRange(0, 3).Draw(t, "limit"),
			}
			b := &Leaderboard{rows: snapshot, unlisted: q.Unlisted}

			var got []RankedRow
			for more := true; more; {
				page := b.page(q)
				got = append(got, page.Rows...)
				if more = page.More; more {
					q.After = &got[len(got)-1].Place
				}
			}
			if want := scanList(rows[i], list{q.selection(), q.Unlisted}); !slices.Equal(got, want) {
				t.Fatalf("snapshot %d, %+v:\n got %v\nwant %v", i, q, got, want)
			}

			for r := range b.Results(q.selection()) {
				division := scanList(rows[i], list{Selection{Division: r.Division}, q.Unlisted})
				want := division[slices.IndexFunc(division, func(o RankedRow) bool { return o.Row == r.Row })].Rank
				if r.Division != "" && r.DivisionRank != want {
					t.Fatalf("%+v: %s has rank %d in its division, want %d", q, r.Team, r.DivisionRank, want)
				}
			}

			var names []string
			for _, row := range rows[i] {
				if row.Division != "" {
					names = append(names, row.Division)
				}
			}
			if want := view.FirstDivisions(names); !slices.Equal(snapshot.divisions, want) {
				t.Fatalf("snapshot %d has the divisions %q, want %q", i, snapshot.divisions, want)
			}
		}
	})
}
