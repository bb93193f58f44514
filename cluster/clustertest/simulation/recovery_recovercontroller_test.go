//go:build full

package simulation

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/internal/identity"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/game/view"
)

// offline calls f with the data directory of a stopped node.
func (s *sim) offline(i int, f func(sn *simNode) error) error {
	dir, err := s.openDir(s.nodes[i])
	if err != nil {
		s.t.Fatal(err)
	}
	s.nodes[i].dir = dir
	return errors.Join(f(s.nodes[i]), dir.Close())
}

// inherit recovers the controller from a stopped node's replica.
func (s *sim) inherit(i int) (c admin.ControllerCopy, err error) {
	err = s.offline(i, func(sn *simNode) (err error) {
		c, err = admin.RecoverController(s.t.Context(), sn.dir, s.net.dialer(sn.name), time.Now())
		return err
	})
	return c, err
}

// again restarts the nodes that requested it.
func (s *sim) again() {
	for i, sn := range s.nodes {
		if sn.node != nil && sn.restartAsked.Swap(false) {
			s.crash(i)
			s.start(i)
		}
	}
}

// TestControllerSurvivor loses two of three nodes, and with them every quorum. The third recovers
// from its own replicas, and the cluster grows again.
func TestControllerSurvivor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h := s.create(12)
		s.played(h, 12)
		time.Sleep(5 * time.Second) // let the followers catch up

		s.crash(0)
		if c, err := s.inherit(0); fsm.KindOf(err) != fsm.Conflict || len(c.Voters) != 3 {
			t.Fatalf("recovered while two of %+v are reachable: %v", c, err)
		}
		s.start(0)
		for i := range s.nodes {
			s.crash(i)
		}
		if err := s.halfReplaced(0); err == nil {
			t.Fatal("recovered from a copy that was being replaced")
		}
		c, err := s.inherit(0)
		if err != nil || c.Index == 0 || c.Members != 3 || c.Hunts != 1 || c.Partitions != simPartitions {
			t.Fatalf("recovered %+v, %v", c, err)
		}
		s.start(0)
		s.until("the others are marked down", func() bool {
			return s.member(1).State == table.Down && s.member(2).State == table.Down
		})
		plan, err := s.plan()
		if err != nil || len(plan) != simPartitions {
			t.Fatalf("every partition is lost; the plan is %+v, %v", plan, err)
		}
		s.do("recover", func(ctx context.Context) error { return s.live(0).Admin().Recover(ctx, noAct, plan) })
		s.remembered(h, 12)
		for _, i := range []int{1, 2} {
			id := s.member(i).ID
			s.do("remove", func(ctx context.Context) error { return s.live(0).Admin().Remove(ctx, noAct, id) })
		}
		for i := 3; i < 5; i++ {
			s.nodes = append(s.nodes, &simNode{name: fmt.Sprintf("n%d", i), data: filepath.Join(t.TempDir(), "data")})
			s.start(i)
		}
		s.whole(3, 1, 2)
		s.until("three vote everywhere", func() bool {
			for _, p := range s.view().Partitions {
				for _, m := range p.Members {
					if !m.Voter || m.Applied == 0 {
						return false
					}
				}
			}
			return s.member(3).Controller != "non_voter" && s.member(4).Controller != "non_voter"
		})
		s.crash(0)
		s.remembered(h, 12)
	})
}

// TestRecoverStaleController recovers the controller from a replica that lacks a change of the
// hunt and some replica moves. The other nodes then return with a quorum of the old history. Only
// that change is lost.
func TestRecoverStaleController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		h := s.create(12)
		s.played(h, 12)
		time.Sleep(5 * time.Second)
		survivor := 4
		held := s.held(s.nodes[survivor].node.ID())
		s.net.isolate(s.nodes[survivor].name, true)
		s.until("its replicas went elsewhere", func() bool {
			v := s.view()
			for _, p := range v.Partitions {
				for _, m := range p.Members {
					if m.Node == s.nodes[survivor].node.ID() {
						return false
					}
				}
			}
			return len(held) > 0
		})
		s.put(0, strings.ReplaceAll(simHunt, `"yes"`, `"lost"`))
		for i := range s.nodes {
			s.crash(i)
		}
		s.net.isolate(s.nodes[survivor].name, false)
		if _, err := s.inherit(survivor); err != nil {
			t.Fatal(err)
		}
		for _, i := range []int{0, 1, 2, 3, survivor} {
			s.start(i)
		}
		s.until("all nodes follow the new history", func() bool {
			s.again()
			for i := range s.nodes {
				if s.nodes[i].node.Identity.Incarnation <= admin.MinSkip || !s.nodes[i].node.Meta.Synced() {
					return false
				}
			}
			return true
		})
		// The recovery assigned incarnations to all members, the survivor first. The others must
		// not use theirs, because they may have run under them before.
		first := s.nodes[survivor].node.Identity.Incarnation
		for i := range survivor {
			if got := s.nodes[i].node.Identity.Incarnation; got <= first+uint64(survivor) {
				t.Errorf("n%d reused incarnation %d; the recovery started at %d", i, got, first)
			}
		}
		s.whole(3)
		s.remembered(h, 12)
		for i := range 12 {
			sub, err := s.submit(i, h, team(i), "b", "yes", "after")
			if err != nil || sub.Verdict != view.VerdictCorrect {
				t.Fatalf("under the recovered version of the hunt: %+v, %v", sub, err)
			}
		}
		s.put(1, strings.ReplaceAll(simHunt, `"yes"`, `"no"`))
		for i := range 12 {
			sub, err := s.submit(i, h, team(i), "free", "no", "new")
			if err != nil || sub.Verdict != view.VerdictCorrect {
				t.Fatalf("under a new document: %+v, %v", sub, err)
			}
		}
	})
}

// TestTwoSurvivors recovers the controller from two replicas in turn, by mistake. No incarnation
// may occur in both histories.
func TestTwoSurvivors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.played(s.create(2), 2)
		time.Sleep(5 * time.Second) // let all replicas catch up
		for i := range s.nodes {
			s.crash(i)
		}
		given := map[fsm.Replica]int{}
		for i := range 2 {
			time.Sleep(time.Second)
			if _, err := s.inherit(i); err != nil {
				t.Fatal(err)
			}
			err := s.offline(i, func(sn *simNode) error {
				survivor, err := admin.OpenOffline(sn.dir)
				if err != nil {
					return err
				}
				st, _ := survivor.State()
				for _, m := range st.Members() {
					given[fsm.Replica{Node: m.ID, Incarnation: m.Incarnation}]++
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if len(given) != 6 {
			t.Fatalf("two survivors assigned %v", given)
		}
	})
}

// TestRecoverAfterMissedRecoveries covers a node that missed three recoveries, and saw an
// incarnation from the last one before its survivor was lost. A recovery from this node's old
// replica must assign higher incarnations still.
func TestRecoverAfterMissedRecoveries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		for i := range s.nodes {
			s.crash(i)
		}
		when := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
		called := 3 * (admin.MinSkip + admin.SkipPerSecond*uint64(when.Unix()))
		var took uint64
		err := s.offline(0, func(sn *simNode) error {
			id, err := identity.Load(sn.dir)
			if err != nil {
				return err
			}
			id.Renew = called
			if err := id.Save(sn.dir); err != nil {
				return err
			}
			if _, err := admin.RecoverController(t.Context(), sn.dir, s.net.dialer(sn.name), when); err != nil {
				return err
			}
			id, err = identity.Load(sn.dir)
			took = id.Incarnation
			return err
		})
		if err != nil || took <= called {
			t.Errorf("it saw incarnation %d and recovered as %d: %v", called, took, err)
		}
	})
}

// halfReplaced tries to recover from a node that stopped while its replica was being replaced, and
// then restores the node's identity.
func (s *sim) halfReplaced(i int) error {
	mark := func(renewing bool) {
		err := s.offline(i, func(sn *simNode) error {
			id, err := identity.Load(sn.dir)
			if err != nil {
				return err
			}
			id.Renewing = renewing
			return id.Save(sn.dir)
		})
		if err != nil {
			s.t.Fatal(err)
		}
	}
	mark(true)
	_, err := s.inherit(i)
	mark(false)
	return err
}

// put replaces the hunt's document.
func (s *sim) put(i int, document string) {
	s.t.Helper()
	s.do("put", func(ctx context.Context) error {
		info, err := s.live(i).FreshHunt(ctx, "h")
		if err == nil {
			_, err = s.live(i).PutHunt(ctx, "h", info.Version, []byte(document))
		}
		return err
	})
}
