package admit

import (
	"math"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// TestPolitePlayers offers three times what a server can do, from players who come
// back when they were told to: few requests are refused in vain, the server is busy,
// nobody is kept out for long, and when the crowd thins everybody is taken.
func TestPolitePlayers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const capacity, players = 1000, 3000
		g, s := New(nil), &server{rate: capacity, floor: 2 * time.Millisecond}
		rng := rand.New(rand.NewPCG(1, 2))
		silent := map[fsm.TeamID]time.Time{} // until when
		c := &crowd{flow: many("h"), work: s.do}
		c.flow = func(int) Flow {
			for {
				f := many("h")(rng.IntN(players))
				f.Team = fsm.TeamID(string(f.Team) + string(rune('a'+rng.IntN(players/1000))))
				c.mu.Lock()
				until := silent[f.Team]
				c.mu.Unlock()
				if !time.Now().Before(until) {
					return f
				}
				c.held++
				time.Sleep(time.Duration(rng.ExpFloat64() / c.rate * float64(time.Second)))
			}
		}
		c.told = func(f Flow, err error) {
			after := g.Retry(0)
			if fsm.KindOf(err) != fsm.Overloaded || after.Seconds() < soonest*minRetry.Seconds() || after.Seconds() > latest*maxRetry.Seconds() {
				t.Errorf("told %v", err)
				return
			}
			silent[f.Team] = time.Now().Add(after)
		}
		c.rate, c.after = 3*capacity, 20*time.Second
		c.run(t.Context(), g, 80*time.Second, rng)
		done, refused := float64(len(c.took))/60/capacity, float64(c.refused)/float64(len(c.took))
		t.Logf("did %.2f of what the server can, refused %.2f for each, p99 %v, told to wait %v; %d were held back",
			done, refused, c.quantile(0.99), g.retry.after, c.held)
		if done < 0.93 || refused > 0.25 || c.quantile(0.99) > 250*time.Millisecond || g.retry.after == minRetry {
			t.Error("want 0.93, at most 0.25, 250 ms and more than a second")
		}
		c.rate, c.after, c.took, c.refused = 0.5*capacity, 60*time.Second, nil, 0
		c.run(t.Context(), g, 90*time.Second, rng)
		if c.refused > 0 || g.retry.after != minRetry {
			t.Errorf("%d refused, told to wait %v, a minute after the crowd thinned", c.refused, g.retry.after)
		}
	})
}

// TestRetry: the time doubles until as many come back in a second as may be refused, and shrinks
// when they are back; a rest ends it.
func TestRetry(t *testing.T) {
	var r retry
	now := time.Unix(1000, 0)
	r.note(now, false)
	second := func(taken, refused int) float64 {
		for range taken - 1 { // and the one that ended the second before
			r.note(now, false)
		}
		for range refused {
			r.note(now, true)
			r.tell(now, 0, 1)
		}
		now = now.Add(time.Second)
		r.note(now, false)
		return r.after.Seconds()
	}
	for i, s := range []struct {
		taken, refused int
		want           float64 // seconds
	}{
		{1000, 100, 1},
		{1000, 1000, 2},
		{1000, 1000, 4},
		{1000, 50, 4},   // one in 20 is tolerable
		{1000, 60, 6.3}, // 315 are away
		{100, 5000, 12.6},
		{100, 5000, 25.2},
		{100, 5000, 32},
		{100, 5000, 32},
	} {
		if got := second(s.taken, s.refused); got != s.want {
			t.Fatalf("second %d, %d taken, %d refused: %v s, want %v", i, s.taken, s.refused, got, s.want)
		}
	}
	for range 70 {
		second(1000, 0)
	}
	if r.after != minRetry || r.away != 0 {
		t.Errorf("%v, and %d are away, when all are back", r.after, r.away)
	}
	for range 8 {
		second(1000, 5000)
	}
	for range 10 {
		second(100, 0)
	}
	if r.after != minRetry || r.away == 0 {
		t.Errorf("%v ten seconds after the crowd has gone, and %d are away", r.after, r.away)
	}
	second(100, 5000)
	second(100, 5000)
	now = now.Add(2 * time.Second)
	if r.note(now, false); r.after != minRetry {
		t.Errorf("%v after a rest, want %v", r.after, minRetry)
	}
	for range 1000 { // however long it lasts, and with pauses
		second(100, 300)
		now = now.Add(time.Duration(r.told%7) * time.Second)
	}
	now = now.Add(time.Hour)
	if r.note(now, true); r.away != 0 {
		t.Errorf("%d are away an hour later", r.away)
	}
}

// TestImpatient: a few who come back at once, again and again, are away once each, and do not
// keep the others out for long.
func TestImpatient(t *testing.T) {
	for name, tt := range map[string]struct {
		who  int // come back at once
		want time.Duration
	}{"50 impatient": {50, minRetry}, "others each time": {math.MaxInt, maxRetry}} {
		var r retry
		now, asked := time.Unix(1000, 0), 0
		for range 100 * 200 { // 1,000 taken and 200 refused a second
			for range 5 {
				r.note(now, false)
			}
			r.note(now, true)
			r.tell(now, uint64(asked%tt.who)+1, 1)
			asked++
			now = now.Add(5 * time.Millisecond)
		}
		if r.after != tt.want {
			t.Errorf("%s: told to come back after %v, %d are away; want %v", name, r.after, r.away, tt.want)
		}
		now = now.Add(time.Hour)
		if r.note(now, false); r.away != 0 {
			t.Errorf("%s: %d are away an hour later", name, r.away)
		}
	}
}

// TestTellSpreads: those that are refused together come back evenly spread.
func TestTellSpreads(t *testing.T) {
	var r retry
	var tenths [10]int
	for range 1000 {
		at := (r.tell(time.Unix(0, 0), 0, 1).Seconds()/minRetry.Seconds() - soonest) / (latest - soonest)
		if at < 0 || at >= 1 {
			t.Fatalf("told a time at %v of the range", at)
		}
		tenths[int(at*10)]++
	}
	for i, n := range tenths {
		if n < 95 || n > 105 {
			t.Errorf("%d of 1000 in tenth %d", n, i)
		}
	}
}
