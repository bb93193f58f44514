package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// TestMergeIsExact pages through a board that lies spread over partitions, with
// many ties, and compares rows and ranks with the whole board, sorted.
func TestMergeIsExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		parts := make([][]partition.Row, rapid.IntRange(1, 6).Draw(t, "partitions"))
		var all []partition.Row
		for i := range rapid.IntRange(0, 40).Draw(t, "teams") {
			row := partition.Row{Place: partition.Place{
				Key: partition.RankKey{rapid.Int64Range(0, 3).Draw(t, "key")}, Team: fsm.TeamID(fmt.Sprintf("t%02d", i)),
			}}
			p := rapid.IntRange(0, len(parts)-1).Draw(t, "partition")
			parts[p] = append(parts[p], row)
			all = append(all, row)
		}
		order := func(a, b partition.Row) int { return comparePlaces(a.Place, b.Place) }
		slices.SortFunc(all, order)
		limit := rapid.IntRange(1, 10).Draw(t, "limit")
		var after *partition.Place
		for seen := 0; ; {
			var pages []partition.Page
			for _, rows := range parts {
				slices.SortFunc(rows, order)
				pages = append(pages, pageOf(rows, after, limit+1))
			}
			got := merge(pages, after, limit)
			for i, row := range got.Rows {
				rank := 1 + slices.IndexFunc(all, func(r partition.Row) bool { return r.Key == row.Key })
				if row != all[seen+i] || got.Ranks[i] != rank {
					t.Fatalf("position %d: %v at rank %d, want %v at %d", seen+i, row.Place, got.Ranks[i], all[seen+i].Place, rank)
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

// pageOf is what one partition answers, in the plainest way.
func pageOf(rows []partition.Row, after *partition.Place, limit int) (p partition.Page) {
	for _, row := range rows {
		if after != nil && row.Key.Less(after.Key) {
			p.Better++
		}
		if after != nil && comparePlaces(row.Place, *after) <= 0 {
			p.Before++
		} else if len(p.Rows) < limit {
			p.Rows = append(p.Rows, row)
		}
	}
	return p
}

// TestBoardsAreAdmitted: what asks every partition waits for its turn with the rest.
func TestBoardsAreAdmitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 4)
		defer s.close()
		n, h := s.live(0), s.create(1)
		var permits []admission.Permit
		for {
			permit, err := n.scheduler.Acquire(t.Context(), admission.Request{Partition: admission.AllPartitions})
			if err != nil {
				break
			}
			permits = append(permits, permit)
		}
		board := func(ctx context.Context) error {
			_, _, err := n.Board(ctx, h, BoardQuery{Limit: 1, Consistency: Strong})
			return err
		}
		if err := board(t.Context()); fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("a board of a full node: %v", err)
		}
		for _, permit := range permits {
			time.AfterFunc(500*time.Millisecond, func() { permit.Release(nil) })
		}
		if err := board(t.Context()); err != nil {
			t.Errorf("one that waits: %v", err)
		}
	})
}

// TestNobodyIsBetterThanItself: a team that solves a clue between the two questions behind
// its rank does not count among those who are better than it.
func TestNobodyIsBetterThanItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		n, h := s.live(0), s.create(1)
		solve := func(clue string) {
			if _, err := s.submit(0, h, team(0), clue, "yes", clue); err != nil {
				t.Fatal(err)
			}
		}
		solve("a")
		first, _, err := n.Team(t.Context(), h, team(0), Default)
		if err != nil {
			t.Fatal(err)
		}
		solve("b")
		if rank, _, err := n.Rank(t.Context(), h, partition.Place{Key: first.Rank, Team: first.ID}, Default); err != nil || rank != 1 {
			t.Errorf("the only team on the board has rank %d, %v", rank, err)
		}
	})
}

// TestWholeBoardDuringPlay reads a leaderboard that takes several reads of each
// partition while teams move from its bottom to its top.
func TestWholeBoardDuringPlay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams, players = 2500, 50
		s := newSimOf(t, 3, 2)
		defer s.close()
		h := s.create(0)
		var solves atomic.Int64
		play := func(clue string) *sync.WaitGroup {
			var wg sync.WaitGroup
			for p := range players {
				wg.Go(func() {
					for i := teams - 1 - p; i >= 0; i -= players {
						cmd := &partition.CreateTeam{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Name: "T", Key: "create"}
						if _, _, err := s.live(i).CreateTeam(t.Context(), cmd); err != nil {
							t.Error(err)
						}
						if _, err := s.submit(i, h, team(i), clue, "yes", clue); err != nil {
							t.Error(err)
						}
						solves.Add(1)
					}
				})
			}
			return &wg
		}
		play("a").Wait()
		defer play("free").Wait()
		reads := 0
		for ; solves.Load() < 2*teams; reads++ {
			acknowledged := solves.Load()
			board, _, err := s.live(reads).Board(t.Context(), h, BoardQuery{Consistency: Strong})
			if err != nil {
				t.Fatal(err)
			}
			seen, counted := map[fsm.TeamID]bool{}, int64(0)
			for _, row := range board.Rows {
				seen[row.Team], counted = true, counted+int64(row.Solves)
			}
			sorted := slices.IsSortedFunc(board.Rows, func(a, b partition.Row) int { return comparePlaces(a.Place, b.Place) })
			if len(board.Rows) != teams || len(seen) != teams || counted < acknowledged || !sorted || board.More {
				t.Fatalf("%d rows of %d teams with %d of %d solves, sorted: %v", len(board.Rows), len(seen), counted, acknowledged, sorted)
			}
		}
		if reads < 5 {
			t.Errorf("only %d reads overlapped with the play", reads)
		}
	})
}

// TestBoardWaitsForVersion checks that rank keys of an older version of the rules
// are not returned to a caller that knows a newer one.
func TestBoardWaitsForVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		h := s.create(1)
		if _, err := s.submit(0, h, team(0), "a", "yes", "k"); err != nil {
			t.Fatal(err)
		}
		for _, limit := range []int{0, 10} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			_, _, err := s.live(0).Board(ctx, h, BoardQuery{Limit: limit, Version: 2})
			cancel()
			if err == nil {
				t.Errorf("limit %d: got a board of version 1", limit)
			}
		}
		if oneVersion([]partition.Page{{Total: 1, Version: 1}, {Total: 1, Version: 2}}, 1) {
			t.Error("pages of two versions were merged")
		}
	})
}
