//go:build full && linux

package process

import (
	"bufio"
	"context"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// measureEvery is how often the nodes' counters are read.
const measureEvery = time.Second

// counterSum sums a counter of all nodes, across their restarts. A node's increments between the last scrape and a
// restart are lost, so the sum is a lower bound.
type counterSum struct {
	mu   sync.Mutex
	last map[int]float64
	sum  float64
}

func (m *counterSum) take(node int, value float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last == nil {
		m.last = map[int]float64{}
	}
	if was, known := m.last[node]; known && value >= was {
		m.sum += value - was
	} else if known {
		m.sum += value // the node restarted
	}
	m.last[node] = value
}

// begin discards what has been counted before the run, such as the elections of the bootstrap.
func (m *counterSum) begin() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sum = 0
}

func (m *counterSum) total() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return int(m.sum)
}

// huntLoads names the count of rig.loads.
const huntLoads = "hunts loaded"

// measure scrapes the nodes' counters until the rig stops.
func (r *rig) measure() {
	for delay.Sleep(r.ctx, measureEvery) {
		for _, i := range r.wanted() {
			sums := r.metrics(i, measureEvery/2)
			if v, ok := sums["cairn_raft_leader_changes_total"]; ok {
				r.elections.take(i, v)
			}
			if v, ok := sums["cairn_hunt_loads_total"]; ok {
				r.loads.take(i, v)
			}
		}
	}
}

// metrics returns the sum of each metric's samples on a node, or nil if it does not respond in time.
func (r *rig) metrics(i int, timeout time.Duration) map[string]float64 {
	ctx, cancel := context.WithTimeout(r.ctx, timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, r.clusterInfo.URLs[i]+"/metrics", nil)
	if err != nil {
		return nil
	}
	req.Header.Set("Authorization", "Bearer "+r.clusterInfo.Admin)
	resp, err := r.http.Do(req)
	if err != nil {
		return nil
	}
	defer resp.Body.Close()

	sums := map[string]float64{}
	lines := bufio.NewScanner(io.LimitReader(resp.Body, 8<<20))
	for lines.Scan() {
		line := lines.Text()
		if end := strings.IndexAny(line, "{ "); end > 0 && line[0] != '#' {
			v, _ := strconv.ParseFloat(line[strings.LastIndexByte(line, ' ')+1:], 64) // an invalid value counts as 0
			sums[line[:end]] += v
		}
	}
	if lines.Err() != nil || resp.StatusCode != http.StatusOK {
		return nil
	}
	return sums
}

// randomNode returns a random node that should be running.
func (r *rig) randomNode(rng *rand.Rand) int {
	list := r.wanted()
	return list[rng.IntN(len(list))]
}

// some returns up to n random nodes that should be running.
func (r *rig) some(rng *rand.Rand, n int) []int {
	list := r.wanted()
	rng.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list[:min(n, len(list))]
}

// others returns all node slots except the given ones.
func (r *rig) others(some ...int) (list []int) {
	for i := range r.nodes {
		if !slices.Contains(some, i) {
			list = append(list, i)
		}
	}
	return list
}

// queryAny calls query on nodes in random order until it succeeds.
func (r *rig) queryAny(rng *rand.Rand, query func(ctx context.Context, cl *client.Client) error) {
	for _, i := range r.some(rng, len(r.nodes)) {
		ctx, cancel := context.WithTimeout(r.ctx, time.Second)
		err := query(ctx, r.admin(1, i))
		cancel()
		if err == nil {
			return
		}
	}
}

// leader returns the node that leads the most partitions, or a random node if that is unknown.
func (r *rig) leader(rng *rand.Rand) int {
	leads := map[string]int{}
	r.queryAny(rng, func(ctx context.Context, cl *client.Client) error {
		table, err := client.Call(ctx, cl, rest.GetRouting, nil, nil)
		if err != nil {
			return err
		}
		for _, p := range table.Partitions {
			leads["http://"+strings.TrimPrefix(p.Leader, "http://")]++
		}
		return nil
	})

	best := -1
	for _, i := range r.wanted() {
		if n := leads[r.clusterInfo.URLs[i]]; n > 0 && (best < 0 || n > leads[r.clusterInfo.URLs[best]]) {
			best = i
		}
	}
	if best < 0 {
		return r.randomNode(rng)
	}
	return best
}

// controller returns the controller's leader, or a random node if it is unknown.
func (r *rig) controller(rng *rand.Rand) int {
	found := -1
	r.queryAny(rng, func(ctx context.Context, cl *client.Client) error {
		cluster, err := client.Call(ctx, cl, rest.GetCluster, rest.Read{}, nil)
		if err != nil {
			return err
		}
		for _, n := range cluster.Nodes {
			if n.ID == cluster.ControllerLeader && cluster.ControllerLeader != "" {
				found = r.named(n.Name)
			}
		}
		return nil
	})
	if found < 0 || !slices.Contains(r.wanted(), found) {
		return r.randomNode(rng)
	}
	return found
}

// named returns the index of a node, or -1.
func (r *rig) named(name string) int {
	for i := range r.Nodes() {
		if r.Name(i) == name {
			return i
		}
	}
	return -1
}

func TestCounterSum(t *testing.T) {
	var m counterSum
	for _, step := range []struct {
		node  int
		value float64
		want  int
	}{{0, 5, 0}, {0, 7, 2}, {1, 3, 2}, {0, 7, 2}, {1, 1, 3}, {1, 4, 6}} {
		m.take(step.node, step.value)
		if m.total() != step.want {
			t.Errorf("after %+v: %d", step, m.total())
		}
	}
}
