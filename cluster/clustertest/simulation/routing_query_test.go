//go:build full

package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestStaleWithoutQuorum checks that the last of three nodes serves every stale read and reports
// its age.
func TestStaleWithoutQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams, alone = 12, 20 * time.Second
		s := newSimOf(t, 3, 6)
		defer s.close()
		h := s.create(teams)
		time.Sleep(20 * time.Second)
		s.crash(0)
		s.crash(1)
		time.Sleep(alone)
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		n := s.nodes[2].node
		for i := range teams {
			if _, age, err := n.Team(ctx, h, team(i), Stale); err != nil || time.Duration(age) < alone {
				t.Errorf("%s: at most %v old, %v", team(i), time.Duration(age), err)
			}
			rank, age, err := n.Rank(ctx, h, view.Place{Team: team(i)}, Stale)
			if err != nil || rank != 1 || time.Duration(age) < alone {
				t.Errorf("%s: rank %d, at most %v old, %v", team(i), rank, time.Duration(age), err)
			}
		}
		page, age, err := n.Board(ctx, h, BoardQuery{Limit: teams, Consistency: Stale})
		if err != nil || time.Duration(age) < alone {
			t.Errorf("the board: %+v, at most %v old, %v", page, time.Duration(age), err)
		}
	})
}

// TestLargePages checks that full pages of teams and submissions are returned even if they exceed
// the message size limit between nodes.
func TestLargePages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rows = maxPage + 9
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.GroupOf(0))
		here, far := s.nodes[lead].node, s.nodes[(lead+1)%3].node
		meta, wide := `{"notes":"`+strings.Repeat("x", 4080)+`"}`, strings.Repeat("\U00010000", 990)
		var all sync.WaitGroup
		for i := range rows {
			all.Go(func() {
				_, err := here.Submit(t.Context(), Submission{
					Hunt: h, Team: team(0), Clue: "free", Key: fmt.Sprint(i),
					Answer: fmt.Sprint(i, wide), Player: wide[:4*200],
				})
				if err != nil {
					t.Error(err)
				}
				id := fsm.TeamID(fmt.Sprintf("u%04d", i))
				_, _, err = here.CreateTeam(t.Context(), &game.CreateTeam{
					Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id, Key: "c"},
					Name:     strings.Repeat("N", 200),
				})
				if err == nil {
					_, err = here.PatchTeam(t.Context(), &game.PatchTeam{
						Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: id}, Meta: &meta,
					})
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		for next := uint32(rows); next > 0; { // the pages are short
			page, _, err := far.Submissions(t.Context(), h, team(0), next+1, maxPage, Default)
			if err != nil || len(page) == 0 || len(page) > 20 {
				t.Fatalf("%d submissions below %d, %v", len(page), next+1, err)
			}
			for _, sub := range page {
				if sub.Number != next {
					t.Fatalf("submission %d stands where %d should", sub.Number, next)
				}
				next--
			}
		}
		teams, _, err := far.Teams(t.Context(), h, team(0), maxPage, Default)
		if err != nil || len(teams) != maxPage {
			t.Fatalf("%d teams, %v", len(teams), err)
		}
		for i, row := range teams {
			if row.ID != fsm.TeamID(fmt.Sprintf("u%04d", i)) {
				t.Fatalf("%s stands at %d", row.ID, i)
			}
		}
	})
}

// TestStaleAfterRestart restarts all nodes and delays messages to one of them. Its stale reads
// must be no older than they report, even before the new leaders have committed an entry, when
// their commit index is still far behind.
func TestStaleAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams, answers = 16, 20
		w := newScenario(t, 3, 8, teams)
		defer w.Close()
		for i := range answers {
			for n := 0; i == 5 && n < 3; n++ { // the restarted nodes begin from this snapshot
				for _, r := range w.NodeAt(n).Replicas.All() {
					if err := r.Raft().Snapshot(); err != nil {
						t.Fatal(err)
					}
				}
			}
			for n := range teams {
				_, err := w.submit(i, w.hunt, team(n), "free", "wrong", fmt.Sprint("k", i))
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		var responses atomic.Int64
		for try := range 6 {
			time.Sleep(time.Minute)
			last := time.Now()
			w.kill(rand.New(rand.NewPCG(1, 1)), []int{0, 1, 2}, false)
			late := try % 3
			for i := range w.nodes {
				w.net.delay(w.nodes[i].name, w.nodes[late].name, 300*time.Millisecond)
				w.net.delay(w.nodes[late].name, w.nodes[i].name, 50*time.Millisecond)
			}
			var started sync.WaitGroup
			for i := range w.nodes {
				started.Go(func() { w.Revive(i) })
			}
			started.Wait()
			var reads sync.WaitGroup
			for range 200 {
				for n := range teams {
					asked := time.Since(last)
					reads.Go(func() {
						ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
						defer cancel()
						team, age, err := w.NodeAt(late).Team(ctx, w.hunt, team(n), Stale)
						if err != nil {
							return
						}
						responses.Add(1)
						if team.Submitted < answers && asked > time.Duration(age) {
							t.Errorf("%d of %d submissions, read %v after the last, are reported as at most %v old",
								team.Submitted, answers, asked, time.Duration(age))
						}
					})
				}
				time.Sleep(50 * time.Millisecond)
			}
			reads.Wait()
			w.net.repair()
		}
		if responses.Load() == 0 {
			t.Error("the node served no read")
		}
	})
}

// TestStaleTokenCheck checks that a stale read validates a team's token without a leader, but only
// within the token lease.
func TestStaleTokenCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		time.Sleep(20 * time.Second)
		s.crash(1)
		s.crash(2)
		check := func(c Consistency) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return s.nodes[0].node.CheckTeam(ctx, &TeamPrincipal{Hunt: h, Team: team(0), Generation: 1}, c)
		}
		if err := check(Stale); err != nil {
			t.Errorf("at once, for a stale read: %v", err)
		}
		if err := check(Default); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("for another read: %v", err)
		}
		time.Sleep(auth.Lease)
		if err := check(Stale); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("%v later, for a stale read: %v", auth.Lease, err)
		}
	})
}
