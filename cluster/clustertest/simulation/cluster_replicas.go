package simulation

import (
	"bytes"
	"context"
	"fmt"

	"cairn/cluster/delay"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
)

// Table returns the newest partition table that a running node has.
func (c *Cluster) Table() (rows []table.Partition) {
	var version uint64
	for _, i := range c.Running() {
		if n := c.NodeAt(i); n != nil {
			if st := n.Meta.State(); st.TableVersion() > version {
				rows, version = st.Partitions(), st.TableVersion()
			}
		}
	}
	return rows
}

// Replica returns the Raft replica of a partition on a node. It returns nil if the node is stopped or has no replica.
func (c *Cluster) Replica(i int, p fsm.PartitionID) *raftgroup.Group {
	if n := c.NodeAt(i); n != nil {
		return n.Replicas.Group(rpc.GroupOf(p))
	}
	return nil
}

// LeaderOf returns a node that leads a partition, or -1.
func (c *Cluster) LeaderOf(p fsm.PartitionID) int { return c.leaderOfGroup(rpc.GroupOf(p)) }

// LeaderOfController returns a node that leads the controller, or -1.
func (c *Cluster) LeaderOfController() int { return c.leaderOfGroup(rpc.ControllerGroup) }

func (c *Cluster) leaderOfGroup(group uint32) int {
	for _, i := range c.Running() {
		if n := c.NodeAt(i); n != nil {
			if g := n.Replicas.Group(group); g != nil && g.Leads() {
				return i
			}
		}
	}
	return -1
}

// MoveLeader transfers the leadership of a partition to a node, and waits until that node leads.
func (c *Cluster) MoveLeader(p fsm.PartitionID, to int) {
	c.t.Helper()
	c.until("the leadership is transferred", func() bool {
		for i := range c.nodes {
			if g := c.Replica(i, p); g != nil && g.Leads() && i != to {
				_ = g.TransferTo(c.Replica(to, p).Replica()) // a failed transfer is repeated
			}
		}
		return c.Replica(to, p).Leads()
	})
}

// MoveLeaders transfers the leadership of all partitions to a node.
func (c *Cluster) MoveLeaders(to int) {
	c.t.Helper()
	for _, row := range c.Table() {
		c.MoveLeader(row.ID, to)
	}
}

// Snapshot waits until a node has a snapshot of a partition with all entries that the node has applied so far.
func (c *Cluster) Snapshot(i int, p fsm.PartitionID) {
	c.t.Helper()
	g := c.Replica(i, p)
	applied := g.Applied()
	c.until("a snapshot is taken", func() bool {
		_ = g.Snapshot() // fails if the last snapshot already has every entry
		return g.LastSnapshot() != nil && g.LastSnapshot().Index >= applied
	})
}

// ControllerHash is the ReplicaHash.Partition of a replica of the controller.
const ControllerHash = -1

// ReplicaHash is the hash of the state of one replica.
type ReplicaHash struct {
	Partition int
	Node      string
	Sum       string
}

// hashTries is how often Hashes compares the replicas.
const hashTries = 100

// Hashes returns the hashes of all running replicas, including those of the controller, and reports whether the
// replicas of each group agree. A replica may lag briefly, so Hashes reads them again while they differ.
func (c *Cluster) Hashes(ctx context.Context) (hashes []ReplicaHash, agree bool) {
	for try := range hashTries {
		hashes = c.readHashes()
		if agree = hashesAgree(hashes); agree || !delay.Backoff(ctx, try) {
			break
		}
	}
	return hashes, agree
}

func (c *Cluster) readHashes() (hashes []ReplicaHash) {
	for _, i := range c.Running() {
		n := c.NodeAt(i)
		add := func(p int, sum [32]byte) {
			hashes = append(hashes, ReplicaHash{Partition: p, Node: n.Config.Name, Sum: fmt.Sprintf("%x", sum[:8])})
		}

		add(ControllerHash, n.Meta.State().Hash())
		for _, r := range n.Replicas.All() {
			r.View(func(m *partition.Machine) { add(int(r.ID()), m.Hash()) })
		}
	}
	return hashes
}

func hashesAgree(hashes []ReplicaHash) bool {
	sums := map[int]string{}
	for _, h := range hashes {
		if sum, seen := sums[h.Partition]; seen && sum != h.Sum {
			return false
		}
		sums[h.Partition] = h.Sum
	}
	return true
}

// requireSameState fails the test unless the replicas of each group reach the same state.
func (c *Cluster) requireSameState() {
	c.t.Helper()
	if hashes, agree := c.Hashes(c.t.Context()); !agree {
		c.t.Errorf("the replicas' states differ: %v", hashes)
	}
}

// checkSnapshots requires that each running replica keeps its invariants, and equals its own restored snapshot.
func (c *Cluster) checkSnapshots() {
	for i := range c.Nodes() {
		p := c.process(i)
		if p == nil {
			continue
		}

		for _, r := range p.node.Replicas.All() {
			r.View(func(m *partition.Machine) {
				if err := m.Check(); err != nil {
					c.t.Errorf("node %d: %v", i, err)
				}
			})
		}

		var image bytes.Buffer
		state := p.node.Meta.State()
		_, _ = state.WriteTo(&image) // Restore rejects an incomplete image
		if restored, err := controller.Restore(&image); err != nil || restored.State().Hash() != state.Hash() {
			c.t.Errorf("node %d: the controller's snapshot restores to a different state (%v)", i, err)
		}
	}
}
