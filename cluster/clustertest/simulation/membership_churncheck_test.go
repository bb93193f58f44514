//go:build full

package simulation

import (
	"context"
	"fmt"
	"time"

	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/replica"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// observe checks the invariants periodically.
func (c *churn) observe(ctx context.Context) {
	for ctx.Err() == nil {
		for _, i := range c.running() {
			if n := c.nodeAt(i); n != nil {
				c.inspect(n)
			}
		}
		c.inspectVoters()
		time.Sleep(c.look)
	}
}

func (c *churn) inspect(n *Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// At most one leader per term. Read the term before and after the state.
	term := n.Meta.Raft().Term()
	if n.Meta.Raft().Leads() && n.Meta.Raft().Term() == term {
		c.leads("controller", term, n.ID())
	}
	for _, r := range n.Replicas.All() {
		term := r.Raft().Term()
		if r.Raft().Leads() && r.Raft().Term() == term {
			c.leads(r.Raft().Name(), term, n.ID())
		}
	}
	// The table never regresses. A restarted node begins again from its log, so compare only
	// within one process.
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

// inspectVoters checks that every running voter has its replica, according to the leader of the
// newest term. The first voters of a partition that a split creates vote before they have started.
func (c *churn) inspectVoters() {
	c.mu.Lock()
	defer c.mu.Unlock()
	nodes := map[fsm.NodeID]*Node{}
	leader := map[fsm.PartitionID]*replica.Replica{}
	newest := map[fsm.PartitionID]uint64{}
	for _, sn := range c.nodes {
		if sn.node == nil || sn.machine != nil && sn.dead.Load() {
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
			if n == nil || !s.Voter {
				continue
			}
			have := n.Replicas.Get(id)
			runs := have != nil && have.Raft().Replica() == s.Replica
			// After a restart, the group can have a leader before any node has replayed its row.
			seeded := conf.Index == 1 && len(conf.Servers) > 1
			if started, first := c.started[s.Replica]; (first || seeded) && !started {
				c.started[s.Replica] = runs
			} else if !runs {
				c.t.Errorf("partition %d has the voter %s, which %s does not have", id, s.Replica, n.Config.Name)
			}
		}
	}
}

// keepsQuorum checks that no configuration change removes the live majority. A node counts as live
// for a while after it fails, because the change may have been planned earlier.
func (c *churn) keepsQuorum(name string, conf raftgroup.Configuration) {
	was, ok := c.confs[name]
	if ok && conf.Index <= was.Index {
		return
	}
	c.confs[name] = conf
	c.note("configurations")
	if ok && c.majority(was) && !c.majority(conf) {
		c.t.Errorf("%s went from %v to %v, which has no majority of live voters", name, was.Servers, conf.Servers)
	}
}

func (c *churn) majority(conf raftgroup.Configuration) bool {
	voters, live := 0, 0
	for _, s := range conf.Servers {
		if s.Voter {
			voters++
			// it may have run until just before this check
			if time.Since(c.seen[s.Replica.Node]) < 2*heartbeat.MaxAge+c.look {
				live++
			}
		}
	}
	return live > voters/2
}

func (c *churn) leads(group string, term uint64, id fsm.NodeID) {
	key := fmt.Sprintf("%s/%d", group, term)
	if other, ok := c.leaders[key]; ok && other != id {
		c.t.Errorf("%s and %s both lead %s in term %d", other, id, group, term)
	}
	c.leaders[key] = id
}

// wellFormed checks that a row has distinct nodes and an odd number of voters. With five replicas, a row
// has four on its way to or from three, because it changes by one at a time. isHealthy requires that this ends.
func (c *churn) wellFormed(row controller.Partition, replicas int) {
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

// heal ends all faults and waits until the cluster is healthy.
func (c *churn) heal() {
	for i, sn := range c.nodes {
		c.net.isolate(sn.name, false)
		if sn.node == nil && !sn.left.Load() {
			c.until(sn.name+" comes back", func() bool { c.begin(i); return c.nodeAt(i) != nil })
		}
	}
	defer func() {
		if v := c.view(); v != nil && c.t.Failed() {
			c.t.Logf("at the end: %+v", *v)
		}
	}()
	c.until("the cluster is healthy", func() bool {
		c.stopLeftNodes()
		return c.isHealthy()
	})
}

// isHealthy reports whether every member is alive and every partition is fully replicated. It also
// undrains nodes whose undrain request was lost.
func (c *churn) isHealthy() bool {
	v := c.view()
	if v == nil {
		return false
	}
	members := 0
	for _, m := range v.Nodes {
		if m.State == controller.Left {
			continue
		}
		if m.AdminState == controller.Draining {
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
	return members == len(c.running())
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
