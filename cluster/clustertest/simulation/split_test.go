//go:build full

package simulation

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// trySplit splits a partition in the middle, through node i.
func (s *sim) trySplit(i int, p fsm.PartitionID) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	n := s.live(i)
	if err := n.Meta.ReadIndex(ctx); err != nil {
		return err
	}
	row, _ := n.Meta.State().Partition(p)
	return n.Client.Split(ctx, row, row.Range.First+(row.Range.Last-row.Range.First)/2+1)
}

// split splits a partition in the middle as soon as that is allowed, and returns once the child is
// in the table of the first running node.
func (s *sim) split(p fsm.PartitionID) {
	s.t.Helper()
	s.until(fmt.Sprintf("partition %d splits", p), func() bool {
		err := s.trySplit(0, p)
		if err != nil && fsm.KindOf(err) != fsm.Conflict {
			s.t.Fatalf("split partition %d: %v", p, err)
		}
		return err == nil
	})
}

// splitsFinished waits until every running replica has the slots of its row, and no others.
func (s *sim) splitsFinished() {
	s.t.Helper()
	s.until("all splits have finished", func() bool {
		done := true
		for _, sn := range s.nodes {
			if sn.node == nil {
				continue
			}
			st := sn.node.Meta.State()
			for _, row := range st.Partitions() {
				r := sn.node.Replicas.Get(row.ID)
				if row.Splitting() || (r == nil && row.HasTarget(sn.id)) {
					return false
				}
				if r != nil {
					r.View(func(m *partition.Machine) {
						_, outgoing := m.Outgoing()
						done = done && !outgoing && m.Info().Range == row.Range && m.Info().Partition == row.ID
					})
				}
			}
		}
		return done
	})
}

// TestSplitUnderLoad splits while all teams play. No request fails, and none waits for a timeout
// or an election.
func TestSplitUnderLoad(t *testing.T) {
	for _, nodes := range []int{1, 3, 5} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const teams = 16
				s := newSimOf(t, nodes, 1)
				defer s.close()
				h := s.create(teams)
				s.played(h, teams)
				stop := make(chan struct{})
				var wg sync.WaitGroup
				for i := range teams {
					wg.Go(func() { s.guessUntil(stop, h, i) })
				}
				for _, p := range []fsm.PartitionID{0, 1, 0} {
					s.split(p)
				}
				s.splitsFinished()
				close(stop)
				wg.Wait()
				if n := len(s.live(0).Meta.State().Partitions()); n != 4 {
					t.Errorf("there are %d partitions, want 4", n)
				}
				s.stopNodes()
				for i := range s.nodes {
					s.start(i)
				}
				s.settle()
				s.splitsFinished()
				s.remembered(h, teams)
			})
		})
	}
}

// guessUntil sends wrong answers of team i, and checks that each is counted once and promptly.
func (s *sim) guessUntil(stop <-chan struct{}, h HuntRef, i int) {
	for n := 1; ; n++ {
		select {
		case <-stop:
			return
		case <-time.After(50 * time.Millisecond):
		}
		began := time.Now() // virtual
		sub, err := s.submit(i+n, h, team(i), "free", fmt.Sprint("no", n), fmt.Sprint("g", n))
		if err != nil || int(sub.Number) != n+1 || time.Since(began) > 250*time.Millisecond {
			s.t.Errorf("guess %d of team %d took %v: %+v, %v", n, i, time.Since(began), sub, err)
			return
		}
	}
}

// TestSplitRequests checks the responses to requests that are repeated, outdated or premature.
func TestSplitRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		whole, _ := s.live(0).Meta.State().Partition(0)
		expect := func(what string, err error, want fsm.Kind) {
			t.Helper()
			if err == nil || fsm.KindOf(err) != want {
				t.Errorf("%s: got %v, want %v", what, err, want)
			}
		}
		split := func(at fsm.Slot) error { return s.live(1).Client.Split(t.Context(), whole, at) }
		expect("at the first slot", split(0), fsm.Invalid)
		s.split(0)
		expect("of a new child", s.trySplit(0, 1), fsm.Conflict)
		expect("of a parent that keeps its child's state", s.trySplit(0, 0), fsm.Conflict)
		s.splitsFinished()
		if err := split(fsm.Slots / 2); err != nil {
			t.Errorf("the same split again: %v", err)
		}
		expect("of an outdated range", split(100), fsm.Conflict)
		s.crash((s.leads(1) + 1) % 3)
		time.Sleep(10 * time.Second)
		expect("with a voter down", s.trySplit(0, 0), fsm.Conflict)
		if n := len(s.live(0).Meta.State().Partitions()); n != 2 {
			t.Errorf("there are %d partitions, want 2", n)
		}
	})
}
