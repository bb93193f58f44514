package admit

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// batcher is a server that does all that waits at once, as an entry of the log holds it:
// each round costs round, and each request cost besides. Now and then it stalls.
type batcher struct {
	round, cost  time.Duration
	every, stall time.Duration // on average
	// lingers: a round begins late enough for those who come in place of the ones just
	// answered. Otherwise they wait for the round after it, and each round is half as big.
	lingers bool

	mu      sync.Mutex
	rng     *rand.Rand
	waiting []chan struct{}
	works   bool
	next    time.Time // stall
}

func (b *batcher) do() bool {
	done := make(chan struct{})
	b.mu.Lock()
	b.waiting = append(b.waiting, done)
	if !b.works {
		b.works = true
		go b.work()
	}
	b.mu.Unlock()
	<-done
	return true
}

func (b *batcher) work() {
	for batch := b.take(); len(batch) > 0; {
		took := b.round + time.Duration(len(batch))*b.cost
		if now := time.Now(); now.After(b.next) {
			took += time.Duration(b.rng.ExpFloat64() * float64(b.stall))
			b.next = now.Add(time.Duration(b.rng.ExpFloat64() * float64(b.every)))
		}
		time.Sleep(took)
		var next []chan struct{}
		if !b.lingers {
			next = b.take()
		}
		for _, done := range batch {
			close(done)
		}
		if b.lingers {
			time.Sleep(time.Nanosecond)
			next = b.take()
		}
		batch = next
	}
}

// take returns those who wait. If there are none, the next one who comes begins the work.
func (b *batcher) take() []chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	batch := b.waiting
	b.waiting, b.works = nil, len(batch) > 0
	return batch
}

// most is what a batcher does for so many clients that wait for their answers, in requests a second.
func (b *batcher) most(clients int, lasts time.Duration) float64 {
	var all sync.WaitGroup
	var mu sync.Mutex
	done, begin := 0, time.Now()
	for range clients {
		all.Go(func() {
			for time.Since(begin) < lasts {
				b.do()
				mu.Lock()
				done++
				mu.Unlock()
			}
		})
	}
	all.Wait()
	return float64(done) / lasts.Seconds()
}

// TestStalls: a node whose machine stalls now and then does nearly what it can all the
// same. Each stall makes requests slow, and to work on fewer at once for that would make
// the batches small.
func TestStalls(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		lingers bool
		want    float64
	}{{false, 0.75}, {true, 0.9}} {
		t.Run(fmt.Sprint("lingers=", tt.lingers), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { stalls(t, tt.lingers, tt.want) }) })
	}
}

func newBatcher(lingers bool) *batcher {
	return &batcher{
		round: 20 * time.Millisecond, cost: 300 * time.Microsecond, every: 400 * time.Millisecond, stall: 60 * time.Millisecond,
		lingers: lingers, rng: rand.New(rand.NewPCG(5, 0)),
	}
}

func stalls(t *testing.T, lingers bool, want float64) {
	b := newBatcher(lingers)
	most := b.most(170, 20*time.Second)
	g := New(nil)
	c := &crowd{rate: 3 * most, flow: many("h"), work: b.do, after: 5 * time.Second}
	c.run(t.Context(), g, 35*time.Second, rand.New(rand.NewPCG(1, 2)))
	time.Sleep(time.Second) // the batcher finds that nobody waits
	done := float64(len(c.took)) / 30 / most
	t.Logf("did %.2f of %.0f/s, p50 %v, p99 %v, %+v", done, most, c.quantile(0.5), c.quantile(0.99), g.Stats())
	if done < want {
		t.Errorf("did %.2f of what it can for 170 clients, want %.2f", done, want)
	}
}

// TestSmallHunt: a hunt that asks for little is not refused because all places are taken
// for the length of a round, by another that wants three times what there is.
func TestSmallHunt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b, g := newBatcher(true), New(nil)
		hot := &crowd{rate: 3 * b.most(170, 20*time.Second), flow: many("hot"), work: b.do}
		small := &crowd{rate: 100, flow: many("small"), work: b.do, after: 5 * time.Second}
		var all sync.WaitGroup
		all.Go(func() { hot.run(t.Context(), g, 35*time.Second, rand.New(rand.NewPCG(1, 2))) })
		small.run(t.Context(), g, 35*time.Second, rand.New(rand.NewPCG(3, 4)))
		all.Wait()
		time.Sleep(time.Second)
		t.Logf("refused %d of %d, p99 %v", small.refused, small.refused+len(small.took), small.quantile(0.99))
		if small.refused*50 > len(small.took) {
			t.Errorf("%d refused, %d taken", small.refused, len(small.took))
		}
	})
}

// TestStallOfOnePartition: when all that is under way is for one partition, nobody is
// kept waiting by it, and a stall does not let more in: each batch would be bigger and
// take longer than the one before, without end.
func TestStallOfOnePartition(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g, work := New(nil), make(chan struct{})
		var all sync.WaitGroup
		for range 4 * startLimit {
			all.Go(func() {
				if p, err := g.Enter(t.Context(), Flow{Hunt: "h", Team: "t"}); err == nil {
					<-work
					p.Leave(true)
				}
			})
			time.Sleep(holdMax / 2 / (4 * startLimit))
		}
		if st := g.Stats(); st.Busy != startLimit || st.Late > 0 {
			t.Errorf("half a second after the partition's last answer: %+v", st)
		}
		close(work)
		all.Wait()
	})
}
