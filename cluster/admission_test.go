package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admit"
	"cairn/fsm"
	"cairn/fsm/partition"
)

// TestBackBeforeTheEnd: who is refused shortly before the hunt ends is told to come back in time.
func TestBackBeforeTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		defer s.close()
		n := s.nodes[0].node
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, h := range []struct {
			id   fsm.HuntID
			ends string
		}{{"ends", fmt.Sprintf(`"ends_at":%q,`, time.Now().UTC().Add(time.Minute).Format(time.RFC3339))}, {"goes-on", ""}} {
			info, _, err := n.CreateHunt(ctx, fmt.Appendf(nil, `{"id":%q,%s"title":"T","clues":[{"id":"a","title":"A","answers":["x"]}]}`, h.id, h.ends))
			if err != nil {
				t.Fatal(err)
			}
			if _, _, err := n.CreateTeam(ctx, &partition.CreateTeam{Hunt: h.id, Incarnation: info.Incarnation, Team: "t", Name: "T", Key: "k"}); err != nil {
				t.Fatal(err)
			}
		}
		told := n.InTime
		time.Sleep(30 * time.Second)
		for _, tt := range []struct {
			hunt        fsm.HuntID
			after, most time.Duration
		}{{"ends", 45 * time.Second, 29 * time.Second}, {"ends", 3 * time.Second, 3 * time.Second}, {"goes-on", 45 * time.Second, 45 * time.Second}, {"unknown", time.Minute, time.Minute}} {
			if got := told(tt.hunt, tt.after); got > tt.most || got == 0 || tt.most == tt.after && got != tt.after {
				t.Errorf("%s: told to come back after %v, and now after %v", tt.hunt, tt.after, got)
			}
		}
		time.Sleep(27 * time.Second)
		if got := told("ends", 45*time.Second); got != 45*time.Second {
			t.Errorf("in the last seconds: %v", got)
		}
	})
}

// TestPatientComesAgain: a batch's line whose partition has too much to do waits for that, and for its
// turn anew; a player is told.
func TestPatientComesAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refused := 0
		s := newSimTuned(t, 1, 1, func(_ *simNode, c *Config) { c.Events.Refused = func(string) { refused++ } })
		defer s.close()
		n := s.live(0)
		for _, tt := range []struct {
			ctx   context.Context
			tries int
		}{{t.Context(), 1}, {admit.Patient(t.Context()), 3}} {
			tries := 0
			err := n.played(tt.ctx, n.gate, admit.Flow{Hunt: "h", Team: "t"}, func(context.Context) error {
				if tries++; tries < 3 {
					return fsm.Errorf(fsm.Overloaded, "too much to do")
				}
				return nil
			})
			if tries != tt.tries || (err == nil) != (tries == 3) {
				t.Errorf("after %d tries, want %d: %v", tries, tt.tries, err)
			}
			if busy := n.gate.Stats().Busy; busy != 0 || refused != 1 {
				t.Errorf("%d places are taken, %d were refused so far", busy, refused)
			}
		}
	})
}

// TestWaitIsTold: of each player who gets a place it is told how long that took; an import waits by design, and is left out.
func TestWaitIsTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const holds = 10 * time.Millisecond
		var mu sync.Mutex
		told := map[time.Duration]int{}
		s := newSimTuned(t, 1, 1, func(_ *simNode, c *Config) {
			c.Events.Admitted = func(waited time.Duration) {
				mu.Lock()
				defer mu.Unlock()
				told[waited]++
			}
		})
		defer s.close()
		n := s.live(0)
		places := n.gate.Stats().Limit
		var all sync.WaitGroup
		for i, ctx := range append(slices.Repeat([]context.Context{t.Context()}, places+1), admit.Patient(t.Context())) {
			all.Go(func() {
				if err := n.gated(ctx, n.gate, admit.Flow{Hunt: "h", Team: team(i)}, func(context.Context) error { time.Sleep(holds); return nil }); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		all.Wait()
		if want := map[time.Duration]int{0: places, holds: 1}; !maps.Equal(told, want) {
			t.Errorf("so many waited for so long: %v, want %v", told, want)
		}
	})
}
