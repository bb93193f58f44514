package admit

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestCrowdAfterAnImport: teams are imported, hundreds at once and quickly, and a minute later they all
// begin to play. That is as if there had been no import.
func TestCrowdAfterAnImport(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g, s := New(nil), &server{rate: 1000, floor: 2 * time.Millisecond}
		var all sync.WaitGroup
		for i := range 1000 {
			all.Go(func() {
				for range 50 {
					p, err := g.Enter(Patient(t.Context()), many("h")(i))
					if err != nil {
						t.Error(err)
						return
					}
					p.Leave(s.work(0.05))
				}
			})
		}
		synctest.Wait()
		gone, cancel := context.WithCancel(Patient(t.Context()))
		cancel()
		if _, err := g.Enter(gone, many("h")(0)); err == nil {
			t.Error("a line that was given up got a place")
		}
		all.Wait()
		if limit := g.Stats().Limit; limit < 500 {
			t.Fatalf("the import had only %d places", limit)
		}
		for range 600 { // while a board is watched
			time.Sleep(100 * time.Millisecond)
			if p, err := g.Enter(Patient(t.Context()), Flow{Hunt: "h"}); err == nil {
				p.Leave(s.do())
			}
		}
		c := &crowd{rate: 3000, flow: many("h"), work: s.do}
		c.run(t.Context(), g, 3*time.Second, rand.New(rand.NewPCG(1, 2)))
		if p99 := c.quantile(0.99); p99 > 150*time.Millisecond || len(c.took) < 2900 {
			t.Errorf("%d were done in three seconds, p99 %v", len(c.took), p99)
		}
	})
}

// TestLoan: what is taken back after an import.
func TestLoan(t *testing.T) {
	for name, tt := range map[string]struct {
		met, present int // by the import's first line, and by the player after it
		grown        float64
		later        time.Duration
		want         int
	}{
		"all that it grew by":           {100, 0, 900, loanFor, 100},
		"nothing while it goes on":      {100, 0, 900, loanFor / 2, 900},
		"not what players use by now":   {100, 299, 900, loanFor, 300},
		"nothing if no line had waited": {50, 0, 900, loanFor, 900},
		"nothing if the limit shrank":   {100, 0, 40, loanFor, 40},
	} {
		var o loan
		l, now := limiter{limit: 100}, time.Unix(1000, 0)
		o.note(&l, now, true, tt.met)
		l.limit, now = tt.grown, now.Add(time.Minute)
		o.note(&l, now, false, 1000) // a player, while that line is stalled
		o.ended(now)
		if o.note(&l, now.Add(tt.later), false, tt.present); l.max() != tt.want {
			t.Errorf("%s: the limit is %d, want %d", name, l.max(), tt.want)
		}
	}
}
