package simulation

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// monitor is a sim whose nodes start and stop concurrently, and whose invariants are checked meanwhile:
//
//  1. A Raft group has at most one leader in each term.
//  2. On a running node, neither the version of the partition table nor the epoch of a partition decreases.
//  3. A row of the table has distinct nodes, and an odd number of voters.
//  4. A running node has every replica that is a voter in a committed configuration, unless an old image has
//     replaced its disk since.
//  5. No change of a configuration removes the majority of live voters.
//  6. A restarted node is not ready while a replica that knows a leader has applied less than before the restart.
type monitor struct {
	*sim

	mu       sync.Mutex // guards the fields of the nodes, and the fields below
	interval time.Duration
	leaders  map[string]fsm.NodeID              // by "group/term"
	tables   map[*Node]uint64                   // the version of the table that each process had at the last check
	epochs   map[*Node][]uint64                 // likewise, the epoch of each partition
	confs    map[string]raftgroup.Configuration // the newest configuration of each group
	seen     map[fsm.NodeID]time.Time           // when each node was last seen running
	started  map[fsm.Replica]bool               // whether each first voter of a split's child was seen running
}

func newMonitor(s *sim) *monitor {
	return &monitor{
		sim:     s,
		leaders: map[string]fsm.NodeID{},
		tables:  map[*Node]uint64{},
		epochs:  map[*Node][]uint64{},
		confs:   map[string]raftgroup.Configuration{},
		seen:    map[fsm.NodeID]time.Time{},
		started: map[fsm.Replica]bool{},
	}
}

// Running returns the indexes of the running nodes.
func (c *monitor) Running() (up []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, sn := range c.nodes {
		if sn.node != nil {
			up = append(up, i)
		}
	}
	return up
}

// NodeAt returns node i, or nil if it is stopped.
func (c *monitor) NodeAt(i int) *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[i].node
}

// CheckInvariants checks the invariants at an interval until ctx ends. A violation fails the test.
func (c *monitor) CheckInvariants(ctx context.Context, interval time.Duration) {
	c.interval = interval

	// A readiness check writes to the disk, which may be slow, so it must not delay the other checks.
	var readiness sync.WaitGroup
	defer readiness.Wait()
	readiness.Go(func() { c.checkReadiness(ctx) })

	for ctx.Err() == nil {
		for _, i := range c.Running() {
			if n := c.NodeAt(i); n != nil {
				c.inspect(n)
			}
		}
		c.inspectVoters()
		time.Sleep(interval)
	}
}

// inspect checks the invariants 1 to 3 on one node.
func (c *monitor) inspect(n *Node) {
	c.mu.Lock()
	defer c.mu.Unlock()

	// An election may end between two calls, so the term is read both before and after the leadership.
	term := n.Meta.Raft().Term()
	if n.Meta.Raft().Leads() && n.Meta.Raft().Term() == term {
		c.recordLeader("controller", term, n.ID())
	}
	for _, r := range n.Replicas.All() {
		term := r.Raft().Term()
		if r.Raft().Leads() && r.Raft().Term() == term {
			c.recordLeader(r.Raft().Name(), term, n.ID())
		}
	}

	// A restarted node rebuilds its table from the log, so versions and epochs are compared only within one process.
	st := n.Meta.State()
	if v := st.TableVersion(); v < c.tables[n] {
		c.t.Errorf("%s: the table went from version %d back to %d", n.Config.Name, c.tables[n], v)
	}
	c.tables[n] = st.TableVersion()

	old := c.epochs[n]
	var now []uint64
	for i, row := range st.Partitions() {
		if i < len(old) && row.Epoch < old[i] {
			c.t.Errorf("%s: partition %d went from epoch %d back to %d", n.Config.Name, i, old[i], row.Epoch)
		}
		now = append(now, row.Epoch)

		c.wellFormed(row, st.Replicas())
		for _, t := range row.Target {
			if _, known := c.started[t.Replica]; row.Splitting() && !known {
				c.started[t.Replica] = false
			}
		}
	}
	c.epochs[n] = now
}

// inspectVoters checks the invariants 4 and 5 for each partition.
func (c *monitor) inspectVoters() {
	c.mu.Lock()
	defer c.mu.Unlock()

	// Find the leader of each partition's newest term. A deposed leader may have an outdated configuration.
	nodes := map[fsm.NodeID]*Node{}
	leader := map[fsm.PartitionID]*replica.Replica{}
	newest := map[fsm.PartitionID]uint64{}
	for _, sn := range c.nodes {
		if sn.node == nil || (sn.machine != nil && sn.dead.Load()) {
			continue
		}

		nodes[sn.node.ID()] = sn.node
		c.seen[sn.node.ID()] = time.Now()
		for _, r := range sn.node.Replicas.All() {
			if term := r.Raft().Term(); term > newest[r.ID()] {
				newest[r.ID()], leader[r.ID()] = term, nil
			}
			if r.Raft().Leads() && r.Raft().Term() == newest[r.ID()] {
				leader[r.ID()] = r
			}
		}
	}

	for id, r := range leader {
		if r == nil {
			continue
		}
		conf, err := r.Raft().Configuration()
		if err != nil || !conf.Committed || r.Raft().Term() != newest[id] {
			continue
		}

		c.keepsQuorum(r.Raft().Name(), conf)
		for _, s := range conf.Servers {
			n := nodes[s.Replica.Node]
			if n == nil || !s.Voter || n.Identity.Forgot(s.Replica) {
				continue
			}

			have := n.Replicas.Get(id)
			runs := have != nil && have.Raft().Replica() == s.Replica

			// The first voters of a split's child are in its configuration before they have started, so such a voter
			// must have its replica only after it was once seen with it. inspect learns those voters from the table.
			// After a restart, the child can have a leader before any node has reapplied its row. The first
			// configuration then identifies them.
			seeded := conf.Index == 1 && len(conf.Servers) > 1
			if started, first := c.started[s.Replica]; (first || seeded) && !started {
				c.started[s.Replica] = runs
			} else if !runs {
				c.t.Errorf("partition %d has the voter %s, which %s does not have", id, s.Replica, n.Config.Name)
			}
		}
	}
}

// keepsQuorum checks invariant 5, if conf is newer than the last configuration that was seen of the group.
func (c *monitor) keepsQuorum(name string, conf raftgroup.Configuration) {
	was, ok := c.confs[name]
	if ok && conf.Index <= was.Index {
		return
	}
	c.confs[name] = conf

	if ok && c.majority(was) && !c.majority(conf) {
		c.t.Errorf("%s went from %v to %v, which has no majority of live voters", name, was.Servers, conf.Servers)
	}
}

// majority reports whether most voters of a configuration are live. A node still counts as live for a while after it
// has failed, because a change may have been planned from the heartbeats that it sent before.
func (c *monitor) majority(conf raftgroup.Configuration) bool {
	voters, live := 0, 0
	for _, s := range conf.Servers {
		if s.Voter {
			voters++
			// The node may have run for up to one more interval after it was last seen.
			if time.Since(c.seen[s.Replica.Node]) < 2*heartbeat.MaxAge+c.interval {
				live++
			}
		}
	}
	return live > voters/2
}

// recordLeader checks invariant 1.
func (c *monitor) recordLeader(group string, term uint64, id fsm.NodeID) {
	key := fmt.Sprintf("%s/%d", group, term)
	if other, ok := c.leaders[key]; ok && other != id {
		c.t.Errorf("%s and %s both lead %s in term %d", other, id, group, term)
	}
	c.leaders[key] = id
}

// wellFormed checks invariant 3. A row changes by one replica at a time, so with five replicas it has four voters on
// its way from three to five, or back. IsHealthy requires that such a change ends.
func (c *monitor) wellFormed(row table.Partition, replicas int) {
	seen, voters := map[fsm.NodeID]bool{}, 0
	for _, t := range row.Target {
		if seen[t.Replica.Node] {
			c.t.Errorf("partition %d has two desired replicas on %s", row.ID, t.Replica.Node)
		}
		seen[t.Replica.Node] = true
		if t.Voter {
			voters++
		}
	}
	if voters%2 == 0 && (voters != 4 || replicas != 5) {
		c.t.Errorf("partition %d has %d desired voters", row.ID, voters)
	}
}

// IsHealthy reports whether every member is alive and every partition is fully replicated. It also undrains any
// drained node, because a fault may have lost the request that should have undrained it.
func (c *monitor) IsHealthy() bool {
	v := c.view()
	if v == nil {
		return false
	}

	members := 0
	for _, m := range v.Nodes {
		if m.State == table.Left {
			continue
		}
		if m.AdminState == table.Draining {
			_ = c.live(0).Admin().Drain(c.t.Context(), noAct, m.ID, false)
		}
		members++
		if m.Status != "alive" {
			return false
		}
	}

	for _, p := range v.Partitions {
		if p.State != "ok" || len(p.Members) != replicasOf(v, members) {
			return false
		}
	}
	return members == len(c.Running())
}
