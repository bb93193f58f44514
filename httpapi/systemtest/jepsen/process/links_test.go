//go:build full && linux

package process

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"cairn/httpapi/systemtest/jepsen/process/netns"
)

// route is a directed pair of hosts.
type route struct{ from, to int }

// links combines the active network faults of a run. Two faults may overlap on a link, and healing one of them must
// leave the other in effect.
type links struct {
	network fabric

	mu      sync.Mutex
	imposed []map[route]netns.Link // one entry for each fault, which is nil once the fault is healed
}

// impose adds a fault and returns a function that removes it.
func (l *links) impose(fault map[route]netns.Link) (lift func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.imposed = append(l.imposed, fault)
	at := len(l.imposed) - 1
	l.apply(fault)
	return sync.OnceFunc(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.imposed[at] = nil
		l.apply(fault)
	})
}

// apply updates the links that a fault affects.
func (l *links) apply(fault map[route]netns.Link) {
	for w := range fault {
		l.network.Set(w.from, w.to, combine(l.imposed, w))
	}
}

// combine returns the combined effect of several faults on one link.
func combine(faults []map[route]netns.Link, w route) (sum netns.Link) {
	for _, f := range faults {
		one := f[w]
		sum.Drop = sum.Drop || one.Drop
		sum.Loss, sum.Duplicate = max(sum.Loss, one.Loss), max(sum.Duplicate, one.Duplicate)
		sum.Delay, sum.Jitter = sum.Delay+one.Delay, sum.Jitter+one.Jitter
	}
	return sum
}

// cut returns a fault that drops packets from one set of hosts to another.
func cut(from, to []int) map[route]netns.Link { return every(from, to, netns.Link{Drop: true}) }

// both returns a fault that applies link in both directions.
func both(some, others []int, link netns.Link) map[route]netns.Link {
	fault := every(some, others, link)
	for w, l := range every(others, some, link) {
		fault[w] = l
	}
	return fault
}

// every returns a fault that applies link from each host in from to each host in to.
func every(from, to []int, link netns.Link) map[route]netns.Link {
	fault := map[route]netns.Link{}
	for _, a := range from {
		for _, b := range to {
			if a != b {
				fault[route{a, b}] = link
			}
		}
	}
	return fault
}

func TestFaultsAddUp(t *testing.T) {
	faults := []map[route]netns.Link{
		cut([]int{0}, []int{1, 2}), nil, every([]int{0, 1}, []int{2}, netns.Link{Loss: 0.1, Delay: time.Second}),
		both([]int{2}, []int{0}, netns.Link{Loss: 0.2, Delay: time.Second}),
	}
	for w, want := range map[route]netns.Link{
		{0, 1}: {Drop: true}, {1, 0}: {}, {1, 2}: {Loss: 0.1, Delay: time.Second},
		{2, 0}: {Loss: 0.2, Delay: time.Second},
		{0, 2}: {Drop: true, Loss: 0.2, Delay: 2 * time.Second}, {0, 0}: {},
	} {
		if got := combine(faults, w); got != want {
			t.Errorf("%v: %+v, want %+v", w, got, want)
		}
	}
}

// TestPartitions checks the connectivity of each partition shape on five nodes.
func TestPartitions(t *testing.T) {
	r := &rig{}
	for range nodes {
		r.nodes = append(r.nodes, &member{want: true})
	}
	for _, c := range []struct {
		name      string
		shape     fault
		degrees   []int // number of nodes that receive from 0, 1, ... 4 others
		symmetric bool  // connectivity is symmetric
	}{
		{"halves", halves, []int{0, 2, 3, 0, 0}, true},
		{"isolate", isolated(anyNode), []int{1, 0, 0, 4, 0}, true},
		{"bridge", bridge, []int{0, 0, 4, 0, 1}, true},
		{"ring", ring, []int{0, 0, 5, 0, 0}, true},
	} {
		for seed := range uint64(20) {
			cuts, what := c.shape(r, rand.New(rand.NewPCG(seed, 0)))
			degrees, symmetric := make([]int, nodes), true
			for to := range nodes {
				n := 0
				for from := range nodes {
					if from != to && !cuts[route{from, to}].Drop {
						n++
						symmetric = symmetric && !cuts[route{to, from}].Drop
					}
				}
				degrees[n]++
			}
			if !slices.Equal(degrees, c.degrees) || symmetric != c.symmetric {
				t.Errorf("%s: %s: in-degree histogram %v, want %v", c.name, what, degrees, c.degrees)
			}
		}
	}
}
