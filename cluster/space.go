package cluster

import (
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/meta"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/store"
)

var errOutOfSpace = &fsm.Error{
	Kind:  fsm.Unavailable,
	After: 5 * time.Second,
	Msg:   "the server's disk is full; only reads and deletions work until its operator frees space",
}

// spaceGuard finds the groups that are out of space; see heartbeat.OutOfSpace. Such a group accepts no new data, so
// that the remaining space serves reads and deletions. Like admission, this is decided by the node that receives a
// request.
type spaceGuard struct {
	self       fsm.NodeID
	dir        *store.Dir
	meta       *meta.Group
	heartbeats *heartbeat.Sender
}

// check rejects a command that would add data to a partition that is out of space.
func (g *spaceGuard) check(p fsm.PartitionID, hooks engine.Hooks, cmd *partition.Command) *fsm.Error {
	if full := g.heartbeats.FullNodes(); len(full) > 0 && hooks.AddsData(cmd) && g.partitionFull(p, full) {
		return errOutOfSpace
	}
	return nil
}

// partitionFullNow reports whether a partition is out of space. Unlike check it measures this node's disk, because
// loads of idle hunts can write more between two heartbeats than a full disk has left.
func (g *spaceGuard) partitionFullNow(p fsm.PartitionID) bool {
	full := g.heartbeats.FullNodes()
	if g.dir.Space() == store.SpaceFull {
		full = append([]fsm.NodeID{g.self}, full...)
	}
	return g.partitionFull(p, full)
}

func (g *spaceGuard) partitionFull(p fsm.PartitionID, full []fsm.NodeID) bool {
	st := g.meta.State()
	row, _ := st.Partition(p)
	return heartbeat.OutOfSpace(st, heartbeat.TargetVoters(row), full)
}

func (g *spaceGuard) controllerFull() bool {
	full := g.heartbeats.FullNodes()
	if len(full) == 0 {
		return false
	}

	conf, err := g.meta.Raft().Configuration()
	if err != nil {
		return false // the node is stopping
	}
	var voters []fsm.Replica
	for _, s := range conf.Servers {
		if s.Voter {
			voters = append(voters, s.Replica)
		}
	}
	return heartbeat.OutOfSpace(g.meta.State(), voters, full)
}
