package admit

import (
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// tide is players who send without a pause and come back when they are told to, and
// three nodes that share a processor, which a request costs a part of its work even if
// it is refused.
type tide struct {
	load  float64 // times what the nodes can do
	cpu   *server
	gates []*Gate
	lasts time.Duration
	begin time.Time

	mu            sync.Mutex
	done, refused []float64 // in each second
}

const tidePlayers = 2048

// play is one player: what is due while it is kept out is never sent.
func (c *tide) play(t *testing.T, i int) {
	const (
		reading = 0.35                   // of what a submission costs
		holds   = 250 * time.Millisecond // a refusal is held back, as httpapi does it
	)
	period := time.Duration(tidePlayers / c.cpu.rate / c.load * float64(time.Second))
	gate, back := c.gates[i%len(c.gates)], time.Duration(0)
	for due := period * time.Duration(i) / tidePlayers; due < c.lasts; due += period {
		if due < back {
			continue
		}
		time.Sleep(due - time.Since(c.begin))
		c.cpu.work(reading)
		p, err := gate.Enter(t.Context(), many("h")(i))
		if err == nil {
			c.cpu.work(1 - reading)
			p.Leave(true)
		}
		c.count(err == nil)
		if err != nil {
			time.Sleep(holds)
			back = time.Since(c.begin) + gate.Retry(0)
		}
	}
}

func (c *tide) count(done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	second := min(int(time.Since(c.begin)/time.Second), len(c.done)-1)
	if done {
		c.done[second]++
	} else {
		c.refused[second]++
	}
}

// meanAndDeviation are those of values.
func meanAndDeviation(values []float64) (mean, deviation float64) {
	n := float64(len(values))
	for _, v := range values {
		mean += v / n
	}
	for _, v := range values {
		deviation += (v - mean) * (v - mean) / n
	}
	return mean, math.Sqrt(deviation)
}

// TestTides: players who were refused together do not come back together, to be refused
// again. What that costs is missing for the others.
func TestTides(t *testing.T) {
	t.Parallel()
	for _, load := range []float64{1.5, 3} {
		synctest.Test(t, func(t *testing.T) {
			const seconds, settled = 120, 30
			c := &tide{
				load: load, cpu: &server{rate: 3000}, gates: []*Gate{New(nil), New(nil), New(nil)},
				lasts: seconds * time.Second, begin: time.Now(),
				done: make([]float64, seconds+1), refused: make([]float64, seconds+1),
			}
			var all sync.WaitGroup
			for i := range tidePlayers {
				all.Go(func() { c.play(t, i) })
			}
			all.Wait()
			done, _ := meanAndDeviation(c.done[settled:seconds])
			refused, deviation := meanAndDeviation(c.refused[settled:seconds])
			t.Logf("offered %v: did %.3f of what the nodes can, refused %.0f±%.0f a second", load, done/c.cpu.rate, refused, deviation)
			if done < 0.95*c.cpu.rate || refused > 0.15*done || deviation > 0.6*refused {
				t.Errorf("want 0.95, at most %.0f, and at most 0.6 of that more or less", 0.15*done)
			}
		})
	}
}
