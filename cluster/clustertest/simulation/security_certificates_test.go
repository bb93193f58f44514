//go:build full

package simulation

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/internal/rotation"
	"cairn/cluster/internal/transport"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// wallClocks offsets the wall clock of each node.
type wallClocks struct{ offsets sync.Map }

func (w *wallClocks) of(sn *simNode) *atomic.Int64 {
	v, _ := w.offsets.LoadOrStore(sn.name, new(atomic.Int64))
	return v.(*atomic.Int64)
}

func (w *wallClocks) tune(sn *simNode, c *cluster.Config) {
	offset := w.of(sn)
	c.Now = func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
}

// TestCertificatesExpire runs a cluster for three years, in steps of its wall clocks. The nodes
// renew their certificates, and one that was copied at the start stops working.
func TestCertificatesExpire(t *testing.T) {
	var clocks wallClocks
	runKeySim(t, 3, clocks.tune, func(t *testing.T, s keySim) {
		copied, err := s.live(1).Identity.Credentials(s.live(1).Gauges().Certificate)
		if err != nil {
			t.Fatal(err)
		}
		var elapsed time.Duration
		for _, step := range []time.Duration{2 * day, 27 * day, 2 * day, year, 2 * year} {
			elapsed += step
			for _, sn := range s.nodes {
				clocks.of(sn).Store(int64(elapsed))
			}
			s.until("all certificates are renewed", func() bool {
				for _, sn := range s.nodes {
					left := time.Until(sn.node.Gauges().Certificate) - elapsed
					if left < rotation.Lifetime-day || left > rotation.Lifetime {
						return false
					}
				}
				return true
			})
			if err := s.callAs(copied, 0); errors.Is(err, transport.ErrUnsent) != (elapsed > rotation.Lifetime) {
				t.Errorf("the first certificate after %v: %v", elapsed, err)
			}
			s.healthy()
		}
	})
}

func TestClusterStartsAfterYears(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		runKeySim(t, nodes, nil, func(t *testing.T, s keySim) {
			s.stopAll()
			time.Sleep(5 * year)
			s.restartAll()
			s.healthy()
			s.rotate(false)
		})
	}
}

// TestCertificatesWithWrongClock restarts a node with a clock that is years off, when the quorum
// depends on it.
func TestCertificatesWithWrongClock(t *testing.T) {
	for name, offset := range map[string]time.Duration{"behind": -10 * year, "ahead": 10 * year} {
		t.Run(name, func(t *testing.T) {
			var clocks wallClocks
			runKeySim(t, 3, clocks.tune, func(t *testing.T, s keySim) {
				s.stopAll()
				clocks.of(s.nodes[1]).Store(int64(offset))
				s.start(0)
				s.start(1)
				s.until("the controller has a quorum", func() bool {
					return s.live(0).Meta.Synced() && s.live(1).Meta.Synced()
				})
				s.start(2)
				s.healthy()
				s.rotate(false)
				s.healthy()
			})
		})
	}
}
