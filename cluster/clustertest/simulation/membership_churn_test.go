//go:build full

package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// The churn test crashes, restarts, isolates, adds, decommissions and drains nodes at random while
// teams play. It checks safety throughout, and recovery and durability after the faults end.

// churnSize is the size and duration of a run. CAIRN_LONG=1 selects a larger one.
type churnSize struct {
	nodes, most, partitions, teams int
	span                           time.Duration // virtual time
}

func TestChurn(t *testing.T) {
	size := churnSize{nodes: 5, most: 8, partitions: 8, teams: 8, span: 10 * time.Minute}
	if os.Getenv("CAIRN_LONG") == "1" {
		size = churnSize{nodes: 45, most: 50, partitions: 32, teams: 32, span: 2 * time.Hour}
	}
	seed := rand.Uint64()
	if s := os.Getenv("CAIRN_SEED"); s != "" {
		var err error
		if seed, err = strconv.ParseUint(s, 10, 64); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("CAIRN_SEED=%d", seed)
	synctest.Test(t, func(t *testing.T) {
		c := newChurn(newSimOf(t, size.nodes, size.partitions), rand.New(rand.NewPCG(seed, 0)))
		c.size = size
		defer c.close()
		c.run()
	})
}

// churn is one run of TestChurn.
type churn struct {
	*monitor
	size churnSize
	rng  *rand.Rand
	hunt HuntRef
	did  map[string]int // how often each fault was injected

	// monitor.mu guards the outcomes of the submissions.
	acked   map[fsm.TeamID][]string
	unknown map[fsm.TeamID]map[string]bool
}

func newChurn(s *sim, rng *rand.Rand) *churn {
	return &churn{
		monitor: newMonitor(s), rng: rng, did: map[string]int{},
		acked: map[fsm.TeamID][]string{}, unknown: map[fsm.TeamID]map[string]bool{},
	}
}

func (c *churn) run() {
	c.hunt = c.create(c.size.teams)
	ctx, cancel := context.WithCancel(c.t.Context())
	var all sync.WaitGroup
	stop := sync.OnceFunc(func() {
		cancel()
		all.Wait()
	})
	defer stop()
	for i := range c.size.teams {
		seed := c.rng.Uint64()
		all.Go(func() { c.player(ctx, team(i), seed) })
	}
	all.Go(func() { c.CheckInvariants(ctx, 200*time.Millisecond) })
	for end := time.Now().Add(c.size.span); time.Now().Before(end) && !c.t.Failed(); {
		c.injectFault()
		time.Sleep(time.Duration(1+c.rng.IntN(20)) * time.Second)
	}
	c.heal()
	stop()
	c.audit()
	total := 0
	for _, keys := range c.acked {
		total += len(keys)
	}
	c.t.Logf("%v of virtual time, %v, %d submissions acknowledged, %d nodes at the end",
		c.size.span, c.did, total, len(c.Running()))
	if total < int(c.size.span/time.Second) {
		c.t.Errorf("only %d submissions were acknowledged, too few for a meaningful run", total)
	}
}

// injectFault applies one random fault or operation to one node.
func (c *churn) injectFault() {
	up := c.Running()
	down := []int{}
	for i, sn := range c.nodes {
		if sn.node == nil && !sn.left.Load() {
			down = append(down, i)
		}
	}
	switch kind := c.rng.IntN(12); {
	case kind < 3 && len(up) > 2 && len(down) < 2:
		c.note("crash")
		c.end(up[c.rng.IntN(len(up))], false)
	case kind < 6 && len(down) > 0:
		c.note("restart")
		c.begin(down[c.rng.IntN(len(down))])
	case kind == 6:
		c.note("isolate")
		name := c.nodes[up[c.rng.IntN(len(up))]].name
		c.net.isolate(name, true)
		time.Sleep(time.Duration(1+c.rng.IntN(40)) * time.Second)
		c.net.isolate(name, false)
	case kind == 10:
		c.note("silence")
		name := c.nodes[up[c.rng.IntN(len(up))]].name
		c.net.silence(name, true)
		time.Sleep(time.Duration(1+c.rng.IntN(20)) * time.Second)
		c.net.silence(name, false)
	case kind == 11:
		c.note("slow")
		name := c.nodes[up[c.rng.IntN(len(up))]].name
		c.net.slow(name, time.Duration(1+c.rng.IntN(500))*time.Millisecond)
		time.Sleep(time.Duration(1+c.rng.IntN(40)) * time.Second)
		c.net.slow(name, 0)
	case kind == 7 && len(up)+len(down) < c.size.most && c.nodes[0].node != nil:
		c.note("join")
		c.mu.Lock()
		i := len(c.nodes)
		c.nodes = append(c.nodes, &simNode{name: fmt.Sprintf("n%d", i), data: filepath.Join(c.t.TempDir(), "data")})
		c.mu.Unlock()
		c.begin(i)
	case kind == 8 && len(up) > c.size.nodes:
		c.depart(up)
	case kind == 9:
		c.note("drain")
		n := c.NodeAt(up[c.rng.IntN(len(up))])
		ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
		_ = n.Admin().Drain(ctx, noAct, n.ID(), true) // the controller may have no leader
		time.Sleep(time.Duration(c.rng.IntN(20)) * time.Second)
		_ = n.Admin().Drain(ctx, noAct, n.ID(), false)
		cancel()
	}
	c.stopLeftNodes()
}

func (c *churn) note(what string) { c.did[what]++ }

// depart decommissions a node other than the first, through which new nodes join.
func (c *churn) depart(up []int) {
	i := up[1+c.rng.IntN(len(up)-1)]
	ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
	defer cancel()
	if n := c.NodeAt(i); n.Admin().Leave(ctx, noAct, n.ID()) == nil {
		c.note("leave")
	}
}

// stopLeftNodes stops the processes of nodes that have left.
func (c *churn) stopLeftNodes() {
	for _, i := range c.Running() {
		if c.nodes[i].left.Load() {
			c.note("left")
			c.end(i, true)
		}
	}
}

func (c *churn) end(i int, cleanly bool) {
	c.mu.Lock()
	sn := c.nodes[i]
	n := sn.node
	sn.node = nil
	c.mu.Unlock()
	if cleanly {
		n.Close()
	} else {
		n.Stop()
	}
	if err := sn.dir.Close(); err != nil {
		c.t.Error(err)
	}
	sn.dir = nil
}

// begin starts a node. It stays down if it cannot reach the cluster in time.
func (c *churn) begin(i int) {
	n, dir, err := c.open(i, c.nodes[i])
	if err != nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[i].node, c.nodes[i].dir = n, dir
}

// player submits a sequence of wrong answers through random nodes.
func (c *churn) player(ctx context.Context, team fsm.TeamID, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 1))
	for n := 0; ctx.Err() == nil; n++ {
		key := fmt.Sprintf("k%d", n)
		up := c.Running()
		if len(up) == 0 {
			time.Sleep(time.Second)
			continue
		}
		node := c.NodeAt(up[rng.IntN(len(up))])
		if node == nil {
			continue
		}
		call, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
		_, err := node.Submit(call, Submission{Hunt: c.hunt, Team: team, Clue: "free", Answer: key, Key: key})
		cancel()
		c.mu.Lock()
		switch {
		case err == nil:
			c.acked[team] = append(c.acked[team], key)
		case fsm.KindOf(err) != fsm.Unavailable && fsm.KindOf(err) != fsm.Overloaded:
			if c.unknown[team] == nil {
				c.unknown[team] = map[string]bool{}
			}
			c.unknown[team][key] = true
		}
		c.mu.Unlock()
		time.Sleep(time.Duration(500+rng.IntN(3000)) * time.Millisecond)
	}
}

// heal ends all faults and waits until the cluster is healthy.
func (c *churn) heal() {
	for i, sn := range c.nodes {
		c.net.isolate(sn.name, false)
		if sn.node == nil && !sn.left.Load() {
			c.until(sn.name+" comes back", func() bool { c.begin(i); return c.NodeAt(i) != nil })
		}
	}
	defer func() {
		if v := c.view(); v != nil && c.t.Failed() {
			c.t.Logf("at the end: %+v", *v)
		}
	}()
	c.until("the cluster is healthy", func() bool {
		c.stopLeftNodes()
		return c.IsHealthy()
	})
}

// audit checks that each team's history has every acknowledged key exactly once, and otherwise
// only keys with an unknown outcome.
func (c *churn) audit() {
	ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Minute)
	defer cancel()
	for i := range c.size.teams {
		count := map[string]int{}
		for below := uint32(0); ; {
			page, _, err := c.live(i).Submissions(ctx, c.hunt, team(i), below, 1000, Default)
			if err != nil {
				c.t.Fatal(err)
			}
			for _, s := range page {
				count[s.Key]++
				below = s.Number
			}
			if below <= 1 {
				break
			}
		}
		for _, key := range c.acked[team(i)] {
			if count[key] != 1 {
				c.t.Errorf("%s: %s was acknowledged and is recorded %d times", team(i), key, count[key])
			}
			delete(count, key)
		}
		for key, n := range count {
			if n != 1 || !c.unknown[team(i)][key] {
				c.t.Errorf("%s: %s is recorded %d times but was not acknowledged", team(i), key, n)
			}
		}
	}
}
