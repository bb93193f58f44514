//go:build full

package simulation

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestBoardsAreAdmitted checks that reads of all partitions pass admission control.
func TestBoardsAreAdmitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 4)
		defer s.close()
		n, h := s.live(0), s.create(1)

		// The hunt's own tenant takes all permits. Another tenant's first request would get one from the reserve.
		var permits []admission.Permit
		filler := admission.Request{Hunt: h.ID, Partition: admission.AllPartitions}
		for {
			permit, err := n.Scheduler.Acquire(t.Context(), filler)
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

// TestRankExcludesOwnTeam checks that a team that scores between reading its position and counting
// the better teams is not counted among them.
func TestRankExcludesOwnTeam(t *testing.T) {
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
		if rank, _, err := n.Rank(t.Context(), h, view.Place{Key: first.Rank, Team: first.ID}, Default); err != nil ||
			rank != 1 {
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
						cmd := &game.CreateTeam{
							Envelope: partition.Envelope{
								Hunt: h.ID, Incarnation: h.Incarnation, Team: team(i), Key: "create",
							},
							Name: "T",
						}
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
			sorted := slices.IsSortedFunc(board.Rows, func(a, b view.Row) int {
				if a.Place.Less(b.Place) {
					return -1
				}
				return 1
			})
			if len(board.Rows) != teams || len(seen) != teams || counted < acknowledged || !sorted || board.More {
				t.Fatalf("%d rows of %d teams with %d of %d solves, sorted: %v",
					len(board.Rows), len(seen), counted, acknowledged, sorted)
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
	})
}
