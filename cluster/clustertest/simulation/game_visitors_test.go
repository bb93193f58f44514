//go:build full

package simulation

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/standings"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game/view"
)

// wantVisitors checks that each visitor is counted once, and that few are kept.
func (s *sim) wantVisitors(h HuntRef, visitors, mostKept int) {
	s.t.Helper()
	s.do("count the visitors", func(ctx context.Context) error {
		v, _, err := standings.ReadVisits(ctx, s.live(0).engine(), h, Default, view.GetVisits{})
		if err != nil {
			return err
		}
		stats, _, err := s.live(0).Stats(ctx, h, Default)
		if err == nil && (v.Visitors != visitors || v.Finished != visitors || stats.Registered > mostKept) {
			s.t.Errorf("%+v with %d kept, want %d with at most %d", v, stats.Registered, visitors, mostKept)
		}
		return err
	})
}

// TestVisitorsCountOnceUnderFaults sleeps in virtual time.
func TestVisitorsCountOnceUnderFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const phones, each = 50, 5
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.createFrom(`{"id":"h","registration":"visitors","privacy":{"retain":"1m"},
			"clues":[{"id":"a","answers":["yes"]}]}`, 0)
		s.do("lower the budget", func(ctx context.Context) error {
			cmd := &catalog.SetBudget{Hunt: h, Bytes: catalog.MinBudget}
			return onlyErr(s.live(0).game().Editor.Change(ctx, audit.Act{}, h.ID, cmd))
		})
		visitors := 0
		visitDuring := func(n *Node, fault func()) {
			var wg sync.WaitGroup
			begun := make(chan struct{}, phones*each)
			for range phones {
				first := visitors
				visitors += each
				wg.Go(func() {
					for i := range each {
						s.do("visit", func(ctx context.Context) error { return n.visit(ctx, h, first+i) })
						begun <- struct{}{}
					}
				})
			}
			<-begun
			fault()
			wg.Wait()
		}
		visitDuring(s.live(0), func() {})
		for i := range s.nodes {
			visitDuring(s.live((i+1)%len(s.nodes)), func() { s.crash(i) })
			s.start(i)
			s.settle()
		}
		visitDuring(s.live(0), func() { s.split(0) })
		s.wantVisitors(h, visitors, visitors/2)

		archive := s.takeArchive()
		time.Sleep(80 * time.Second)
		s.wantVisitors(h, visitors, 0)
		r := s.restored(archive, 1)
		defer r.stopNodes()
		r.wantVisitors(h, visitors, visitors/2)
	})
}
