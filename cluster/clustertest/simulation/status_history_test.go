//go:build full

package simulation

import (
	"context"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/internal/history"
	"cairn/fsm/audit"
)

// awaitEvent waits until the history on a node has a matching event, and returns it.
func (s *sim) awaitEvent(n *Node, what string, match func(admin.Event) bool) (found admin.Event) {
	s.t.Helper()
	s.until("the history shows "+what, func() bool {
		for _, p := range n.Admin().History() {
			if i := slices.IndexFunc(p.Events, match); i >= 0 {
				found = p.Events[i]
				return true
			}
		}
		return false
	})
	return found
}

// TestHistorySurvivesLeader crashes the controller's leader while the other nodes serve guesses. Their history must
// have every second and every guess, and what the cluster did about the crash. So must the node's when it returns.
func TestHistorySurvivesLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 4)
		defer s.close()
		leader := s.controllerLeader()
		crashed := s.live(leader).ID()
		survivor := s.live(leader + 1)

		// Each of the other nodes serves ten guesses per second, for five seconds before the crash and after it.
		const guesses = 3 * 100
		for step := range 100 {
			if step == 50 {
				s.crash(leader)
			}
			for i := range 3 {
				s.live(leader + 1 + i).CountGuess(time.Millisecond)
			}
			time.Sleep(100 * time.Millisecond)
		}

		elected := s.awaitEvent(survivor, "the controller's election", func(e admin.Event) bool {
			return e.Kind == history.Election && e.Controller && e.Node != crashed
		})
		down := s.awaitEvent(survivor, "the node as down", func(e admin.Event) bool {
			return e.Kind == history.Down && e.Node == crashed
		})
		moved := s.awaitEvent(survivor, "a replacement of its replica", func(e admin.Event) bool {
			return e.Kind == history.Move && e.From == crashed && e.Time > down.Time
		})
		row, _ := survivor.Meta.State().Partition(moved.Partition)
		if elected.Time > down.Time || down.Index == 0 || moved.Index <= down.Index || !row.HasTarget(moved.Node) {
			t.Errorf("the events are %+v, %+v and %+v", elected, down, moved)
		}

		before := survivor.Admin().History()
		counted := 0
		incomplete := 0
		for i, p := range before {
			if p.Second != before[0].Second+history.Second(i) {
				t.Fatalf("the history has a gap before point %d", i)
			}
			counted += int(p.Guesses)
			incomplete += p.Unreported
		}
		if counted != guesses || incomplete == 0 {
			t.Errorf("the history has %d of %d guesses, and %d missing samples", counted, guesses, incomplete)
		}

		// The node reapplies its log when it starts, which must add no events. It gets the new leader's copy. The
		// survivor's copy can differ in the last point that the old leader has sent, if the new leader has missed it.
		before = s.live(s.controllerLeader()).Admin().History()
		s.start(leader)
		restarted := s.live(leader)
		s.awaitEvent(restarted, "the node as up", func(e admin.Event) bool {
			return e.Kind == history.Up && e.Node == crashed
		})
		if after := restarted.Admin().History(); !reflect.DeepEqual(after[:len(before)], before) {
			t.Errorf("the restarted node has another history:\n%+v\n%+v", after, before)
		}

		s.settle()
		s.do("split", func(ctx context.Context) error {
			row, _ := survivor.Meta.State().Partition(1)
			_, _, err := survivor.Admin().Split(ctx, audit.Act{}, row.ID, row.Range.Last)
			return err
		})
		s.awaitEvent(restarted, "the split", func(e admin.Event) bool {
			return e.Kind == history.Split && e.Parent == 1
		})
	})
}
