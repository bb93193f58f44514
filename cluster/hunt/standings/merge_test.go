package standings

import (
	"fmt"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"pgregory.net/rapid"
)

// TestMergeIsExact pages through a partitioned leaderboard with many ties, and
// compares rows and ranks with those of the sorted whole.
func TestMergeIsExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		parts := make([][]view.Row, rapid.IntRange(1, 6).Draw(t, "partitions"))
		var all []view.Row
		for i := range rapid.IntRange(0, 40).Draw(t, "teams") {
			placing := rapid.SampledFrom([]view.Placing{view.Ranked, view.Ranked, view.NotFinished}).Draw(t, "placing")
			key := view.RankKey{int64(placing), rapid.Int64Range(0, 3).Draw(t, "key")}
			row := view.Row{Place: view.Place{Key: key, Team: fsm.TeamID(fmt.Sprintf("t%02d", i))}}
			p := rapid.IntRange(0, len(parts)-1).Draw(t, "partition")
			parts[p] = append(parts[p], row)
			all = append(all, row)
		}
		order := func(a, b view.Row) int { return a.Compare(b.Place) }
		slices.SortFunc(all, order)
		limit := rapid.IntRange(1, 10).Draw(t, "limit")
		var after *view.Place
		for seen := 0; ; {
			var pages []view.Page
			for _, rows := range parts {
				slices.SortFunc(rows, order)
				pages = append(pages, pageOf(rows, after, limit+1))
			}
			got := merge(pages, after, limit)
			for i, row := range got.Rows {
				rank := 1 + slices.IndexFunc(all, func(r view.Row) bool { return r.Key == row.Key })
				if row.Key.Placing() != view.Ranked {
					rank = 0
				}
				if row != all[seen+i] || got.Ranks[i] != rank {
					t.Fatalf("position %d: %v at rank %d, want %v at %d",
						seen+i, row.Place, got.Ranks[i], all[seen+i].Place, rank)
				}
			}
			seen += len(got.Rows)
			if got.More != (seen < len(all)) {
				t.Fatalf("more is %v after %d of %d rows", got.More, seen, len(all))
			}
			if !got.More {
				return
			}
			after = &got.Rows[len(got.Rows)-1].Place
		}
	})
}

// pageOf is a naive model of one partition's response.
func pageOf(rows []view.Row, after *view.Place, limit int) (p view.Page) {
	for _, row := range rows {
		if after != nil && row.Key.Less(after.Key) {
			p.Better++
		}
		if after != nil && row.Compare(*after) <= 0 {
			p.Before++
		} else if len(p.Rows) < limit {
			p.Rows = append(p.Rows, row)
		}
	}
	return p
}

func TestMixedVersionsAreNotMerged(t *testing.T) {
	if oneVersion([]view.Page{{Total: 1, Version: 1}, {Total: 1, Version: 2}}, 1) {
		t.Error("pages of two versions were accepted")
	}
}
