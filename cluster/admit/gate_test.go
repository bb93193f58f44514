package admit

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// server is a queueing model of what is behind a gate: it does rate requests a
// second, one after the other, each at least in floor; what it is asked beyond
// that piles up in it.
type server struct {
	rate  float64
	floor time.Duration

	mu   sync.Mutex
	free time.Time // when it is done with all it has
}

func (s *server) do() bool { return s.work(1) }

// work is a part of a request.
func (s *server) work(part float64) bool {
	s.mu.Lock()
	now := time.Now()
	if s.free.Before(now) {
		s.free = now
	}
	s.free = s.free.Add(time.Duration(part * float64(time.Second) / s.rate))
	d := max(s.floor, s.free.Sub(now))
	s.mu.Unlock()
	time.Sleep(d)
	return true
}

// crowd is an open-loop stream of requests: they come whatever becomes of them.
type crowd struct {
	rate  float64
	flow  func(i int) Flow
	work  func() bool
	after time.Duration     // what comes before is not counted
	told  func(Flow, error) // of a refusal; may be nil

	mu      sync.Mutex
	took    []time.Duration // of those that were done
	refused int
	late    int // of the refused, who were told only after a wait
	held    int // not sent, for it was told to wait
}

// run sends requests for a time and waits for the last.
func (c *crowd) run(ctx context.Context, g *Gate, lasts time.Duration, rng *rand.Rand) {
	var all sync.WaitGroup
	begin := time.Now()
	for i := 0; time.Since(begin) < lasts; i++ {
		time.Sleep(time.Duration(rng.ExpFloat64() / c.rate * float64(time.Second)))
		flow := c.flow(i)
		at := time.Now()
		all.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
			defer cancel()
			p, err := g.Enter(ctx, flow)
			if err == nil {
				p.Leave(c.work())
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			if err != nil && c.told != nil {
				c.told(flow, err)
			}
			if at.Sub(begin) < c.after {
				return
			}
			if err != nil {
				if c.refused++; time.Since(at) > 0 {
					c.late++
				}
				return
			}
			c.took = append(c.took, time.Since(at))
		})
	}
	all.Wait()
}

func (c *crowd) quantile(q float64) time.Duration {
	slices.Sort(c.took)
	return c.took[min(len(c.took)-1, int(q*float64(len(c.took))))]
}

func many(hunt fsm.HuntID) func(int) Flow {
	return func(i int) Flow {
		return Flow{Hunt: hunt, Team: fsm.TeamID(fmt.Sprint(i % 1000)), Partition: fsm.PartitionID(len(hunt))}
	}
}

// TestOverload offers multiples of what a server can do: it does nearly all it
// can, quickly, and the rest is refused. Without a gate the queue grows for ever.
func TestOverload(t *testing.T) {
	t.Parallel()
	for _, load := range []float64{0.5, 0.8, 1, 1.5, 3, 10} {
		for _, rate := range []float64{100, 2000} {
			t.Run(fmt.Sprintf("%v of %v/s", load, rate), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					g, s := New(nil), &server{rate: rate, floor: 2 * time.Millisecond}
					const after, lasts = 5 * time.Second, 35 * time.Second
					c := &crowd{rate: load * rate, flow: many("h"), work: s.do, after: after}
					c.run(t.Context(), g, lasts, rand.New(rand.NewPCG(1, 2)))
					done := float64(len(c.took)) / (lasts - after).Seconds() / rate
					if want := 0.95 * min(load, 0.98); done < want {
						t.Errorf("did %.2f of what the server can, want %.2f (%+v)", done, want, g.Stats())
					}
					if p99 := c.quantile(0.99); p99 > 250*time.Millisecond {
						t.Errorf("p99 %v", p99)
					}
					if load < 1 && c.refused > 0 {
						t.Errorf("refused %d of %d, though there was room", c.refused, c.refused+len(c.took))
					}
					if c.late > c.refused/2 {
						t.Errorf("%d of %d waited for their refusal", c.late, c.refused)
					}
					t.Logf("did %.3f, refused %d, p50 %v, p99 %v, %+v", done, c.refused, c.quantile(0.5), c.quantile(0.99), g.Stats())
				})
			})
		}
	}
}

// TestFarReplicas: what takes long whatever the load, since the other replicas are far
// or others use the cores, is neither refused for it nor made to queue.
func TestFarReplicas(t *testing.T) {
	t.Parallel()
	for _, floor := range []time.Duration{120 * time.Millisecond, 200 * time.Millisecond, 300 * time.Millisecond} {
		for _, load := range []float64{0.4, 0.9, 2} {
			t.Run(fmt.Sprintf("%v, %v of capacity", floor, load), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					const rate, after, lasts = 2000, 15 * time.Second, 35 * time.Second
					g, s := New(nil), &server{rate: rate, floor: floor}
					c := &crowd{rate: load * rate, flow: many("h"), work: s.do, after: after}
					c.run(t.Context(), g, lasts, rand.New(rand.NewPCG(1, 2)))
					done := float64(len(c.took)) / (lasts - after).Seconds() / rate
					t.Logf("did %.3f, refused %d, p99 %v, %+v", done, c.refused, c.quantile(0.99), g.Stats())
					if want := 0.95 * min(load, 1); done < want {
						t.Errorf("did %.2f of what the server can, want %.2f", done, want)
					}
					if load < 1 && c.refused > 0 {
						t.Errorf("refused %d, though there was room", c.refused)
					}
					if most := 600 * time.Millisecond; c.quantile(0.99) > most {
						t.Errorf("p99 %v, want %v at most", c.quantile(0.99), most)
					}
				})
			})
		}
	}
}

// TestManyNodes: nodes that know nothing of each other's limits share what is too
// little for them all. None takes the others' queue for the nature of things, or what
// requests take would grow without end.
func TestManyNodes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const nodes, rate, after, lasts = 31, 500, 40 * time.Second, 60 * time.Second
		s := &server{rate: rate, floor: 2 * time.Millisecond}
		spread := func(i int) Flow {
			return Flow{Hunt: "h", Team: fsm.TeamID(fmt.Sprint(i % 1000)), Partition: fsm.PartitionID(i % 64)}
		}
		var crowds [nodes]crowd
		var all sync.WaitGroup
		for i := range crowds {
			crowds[i] = crowd{rate: 3 * rate / nodes, flow: spread, work: s.do, after: after}
			all.Go(func() { crowds[i].run(t.Context(), New(nil), lasts, rand.New(rand.NewPCG(1, uint64(i)))) })
		}
		all.Wait()
		var together crowd
		for i := range crowds {
			together.took = append(together.took, crowds[i].took...)
		}
		done := float64(len(together.took)) / (lasts - after).Seconds() / rate
		t.Logf("did %.3f, p50 %v, p99 %v", done, together.quantile(0.5), together.quantile(0.99))
		if done < 0.95 {
			t.Errorf("did %.2f of what the nodes can", done)
		}
		// No node works on less than minLimit at once.
		if p50, least := together.quantile(0.5), nodes*minLimit*time.Second/rate; p50 > least+MaxWait {
			t.Errorf("half of the requests take more than %v, want %v", p50, least+MaxWait)
		}
	})
}

// TestFair: whoever asks for little gets it as before, whatever others ask for:
// beside a hunt with nine tenths and more of the traffic, and beside a team that
// hammers.
func TestFair(t *testing.T) {
	t.Parallel()
	quiet := func(t *testing.T, rate float64, heavy *crowd) *crowd {
		s := &server{rate: rate, floor: 2 * time.Millisecond}
		g := New(nil)
		light := &crowd{rate: rate / 10, flow: many("light"), work: s.do, after: 5 * time.Second}
		var all sync.WaitGroup
		if heavy != nil {
			heavy.work, heavy.after = s.do, light.after
			all.Go(func() { heavy.run(t.Context(), g, 35*time.Second, rand.New(rand.NewPCG(3, 4))) })
		}
		light.run(t.Context(), g, 35*time.Second, rand.New(rand.NewPCG(1, 2)))
		all.Wait()
		return light
	}
	team := func(int) Flow { return Flow{Hunt: "light", Team: "hammer"} }
	for name, tt := range map[string]struct {
		rate float64 // of the server
		flow func(int) Flow
	}{
		"a hunt":                  {1000, many("heavy")},
		"a team":                  {1000, team},
		"a hunt on a slow server": {300, many("heavy")},
		"a team on a slow server": {300, team},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				full := quiet(t, tt.rate, &crowd{rate: 0.9 * tt.rate, flow: tt.flow})
				over := quiet(t, tt.rate, &crowd{rate: 9 * tt.rate, flow: tt.flow})
				if over.refused > 0 {
					t.Errorf("refused %d of the quiet ones", over.refused)
				}
				t.Logf("beside 0.9 of it p50 %v, p99 %v; beside 9 times it p50 %v, p99 %v; refused %d",
					full.quantile(0.5), full.quantile(0.99), over.quantile(0.5), over.quantile(0.99), over.refused)
				if over.quantile(0.99) > full.quantile(0.99)*12/10 {
					t.Errorf("p99 of the quiet ones moved by more than a fifth")
				}
			})
		})
	}
}

// TestDeadPartition: requests to a partition without a leader wait until their
// deadline. The others do not notice.
func TestDeadPartition(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &server{rate: 1000, floor: 2 * time.Millisecond}
		g := New(nil)
		c := &crowd{rate: 400, flow: many("alive"), work: s.do}
		dead := &crowd{rate: 400, flow: many("dead"), work: func() bool { time.Sleep(10 * time.Second); return false }}
		var all sync.WaitGroup
		all.Go(func() { dead.run(t.Context(), g, 20*time.Second, rand.New(rand.NewPCG(3, 4))) })
		c.run(t.Context(), g, 20*time.Second, rand.New(rand.NewPCG(1, 2)))
		all.Wait()
		t.Logf("refused %d alive, %d dead of %d; p99 %v, %+v", c.refused, dead.refused, dead.refused+len(dead.took), c.quantile(0.99), g.Stats())
		if p99 := c.quantile(0.99); p99 > 50*time.Millisecond || c.refused > 0 {
			t.Errorf("p99 %v, refused %d", p99, c.refused)
		}
		if st := g.Stats(); st.Busy != 0 || st.Late != 0 || st.Waiting != 0 {
			t.Errorf("left behind: %+v", st)
		}
	})
}

// TestElections: what waits for a leader takes long, and that is not the limit's doing.
func TestElections(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := New(nil)
		ask := func(p fsm.PartitionID, takes time.Duration) {
			pass, err := g.Enter(t.Context(), Flow{Partition: p})
			if err != nil {
				t.Error(err)
				return
			}
			time.Sleep(takes)
			pass.Leave(true)
		}
		for range 10 {
			var all sync.WaitGroup
			for range startLimit - 2 {
				all.Go(func() { ask(1, 900*time.Millisecond) })
			}
			all.Go(func() {
				for range 50 {
					ask(2, 20*time.Millisecond)
				}
			})
			all.Wait()
		}
		if st := g.Stats(); st.Limit < startLimit {
			t.Errorf("after ten elections of a partition: %+v", st)
		}
	})
}

// TestLate: who has waited in a crowd for as long as anybody may here is refused, though there is
// room by now: he would be late, and the next one is not. Who waited for a machine that stood still is not.
func TestLate(t *testing.T) {
	t.Parallel()
	f := Flow{Hunt: "h", Team: "t"}
	atTheDoor := func(g *Gate) func() {
		seen, _, _ := g.Expect(f)
		return seen
	}
	atTheGate := func(g *Gate) func() {
		if pass, err := g.Enter(context.Background(), f); err == nil {
			return func() { pass.Leave(true) }
		}
		return func() {}
	}
	for _, tt := range []struct {
		name        string
		come        func(*Gate) (leave func())
		others      int
		ago, waited time.Duration
		refused     bool
	}{
		{"alone", atTheDoor, 0, 0, time.Minute, false},
		{"a place for everybody", atTheDoor, startLimit, 0, MaxWait, false},
		{"a crowd at the door", atTheDoor, startLimit + 1, 0, MaxWait, true},
		{"a crowd at the gate", atTheGate, startLimit + 1, 0, MaxWait, true},
		{"not for long", atTheDoor, startLimit + 1, 0, MaxWait / 2, false},
		{"since there was a crowd", atTheDoor, startLimit + 1, 2 * crowdLasts, 2 * crowdLasts, true},
		{"after a crowd", atTheDoor, startLimit + 1, 2 * crowdLasts, MaxWait, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := New(nil)
			var others []func()
			for range tt.others {
				others = append(others, tt.come(g))
			}
			for _, leave := range others {
				leave()
			}
			time.Sleep(tt.ago)
			if err := g.Hopeless(f, tt.waited); (fsm.KindOf(err) == fsm.Overloaded) != tt.refused {
				t.Errorf("%s: %v, want refused: %v", tt.name, err, tt.refused)
			}
		})
	}
}
