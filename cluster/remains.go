package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/raftgroup"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	"cairn/store"
)

// A damaged replica speaks for its partition no more: it has forgotten what it promised. Where somebody
// leads the partition it is filled again from there. Where nobody does it may be all that there is, so
// it stays, and an operator can have the partition go on from what can be read of it.

var errEarlier = errors.New("found at an earlier start")

// quarantineAll moves the partitions' log aside as a whole: its structure is
// damaged, so nothing in it can be trusted.
func (rs *replicas) quarantineAll(damage error) error {
	groups, err := rs.node.conf.Dir.QuarantineLogs()
	if err != nil {
		return errors.Join(damage, err)
	}
	for _, info := range groups {
		name, err := fsm.ParseReplica(info.Replica)
		if err != nil {
			return err
		}
		rs.refuse(fsm.PartitionID(info.Group-1), name, damage)
	}
	return nil
}

func (rs *replicas) refuse(p fsm.PartitionID, name fsm.Replica, damage error) {
	rs.node.log.Error("this replica's data is damaged; it is refused here, and filled again if others have the partition",
		"partition", p, "replica", name, "err", damage)
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.damaged[p], rs.refill[p] = name, true
	delete(rs.remains, p) // inventory tells anew
}

// inventory notes what is left of the replicas that were refused.
func (rs *replicas) inventory() error {
	for p, name := range rs.damage() {
		left, err := rs.node.conf.Dir.Salvage(rpc.GroupOf(p))
		if err != nil {
			return err
		}
		last, covered, whole, err := raftgroup.SalvageExtent(left)
		if err = errors.Join(err, left.Close()); err != nil {
			return fmt.Errorf("see what is left of partition %d: %w", p, err)
		}
		if last.Index > 0 {
			rs.mu.Lock()
			rs.remains[p] = heartbeat.Replica{Partition: p, Replica: name, Last: last.Index, LastTerm: last.Term, Applied: whole, Covered: covered}
			rs.mu.Unlock()
		}
	}
	return nil
}

// remaining are the damaged replicas of which something can be read, in order of partition.
func (rs *replicas) remaining() []heartbeat.Replica {
	rs.mu.RLock()
	defer rs.mu.RUnlock()
	return sortedValues(rs.remains)
}

// lastResort reports whether a damaged replica here may be all that there is of its partition.
func (n *Node) lastResort(p fsm.PartitionID) bool {
	remains := slices.ContainsFunc(n.replicas.remaining(), func(r heartbeat.Replica) bool { return r.Partition == p })
	return remains && slices.Contains(n.reports.lastReply().Lost, p)
}

// salvage makes what can be read of a damaged replica the beginning of its partition's new history, in
// the place of adopt. What is damaged goes to the data directory's quarantine/. After a crash it begins
// again, with the snapshot that it made then if it came so far, until there is a log.
func (rs *replicas) salvage(row controller.Partition) error {
	began := time.Now()
	p, as, dir := row.ID, row.Adopter(), rs.node.conf.Dir
	logs, err := dir.Logs()
	if err == nil {
		err = logs.Quarantine(rpc.GroupOf(p)) // unless it is: a snapshot may have rotted since the start
	}
	if err != nil {
		return err
	}
	left, err := dir.Salvage(rpc.GroupOf(p))
	if err != nil {
		return err
	}
	defer left.Close()
	var begin partition.Batch
	begin.Add(0, partition.Init(p, row.Range, row.Epoch))
	m := &mender{partitionMachine: &partitionMachine{m: partition.New(rs.node.hooks.NewHunt)}, rules: rs.node.hooks.Rules}
	conf := raftgroup.Config{Name: snapshotName(p), Replica: row.Adopt, Machine: m}
	have, missing, err := raftgroup.Salvage(conf, left, begin.Bytes())
	if err == nil && have.Index == 0 {
		err = fmt.Errorf("nothing of %s can be read: %w", row.Adopt, store.ErrCorrupt)
		rs.refuse(p, as, err)
	}
	if err != nil {
		return err
	}
	if err := left.QuarantineCorruptSnapshots(); err != nil {
		return err
	}
	conf.Snapshots = left.Snapshots
	if err := raftgroup.WriteSingleVoterSnapshot(conf, have, as); err != nil {
		return err
	}
	if err := rs.used.note(p, as); err != nil {
		return err
	}
	if _, err := logs.Create(rpc.GroupOf(p), as.String()); err != nil {
		return err
	}
	if err := left.Release(); err != nil {
		return err
	}
	rs.healed(p)
	rs.node.log.Warn("a partition goes on from what could be read of a damaged replica", "partition", p, "from", row.Adopt, "as", as,
		"last", have.Index, "missing", missing, "refused", m.refused, "took", time.Since(began))
	return rs.openOne(p, as, false)
}

// healed forgets that a replica was damaged.
func (rs *replicas) healed(p fsm.PartitionID) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	delete(rs.damaged, p)
	delete(rs.remains, p)
}

// mender is a machine to which entries are applied that have gaps between them. Where the rules of a hunt
// are missing it takes the present ones: without any, all that teams did in it would be refused.
type mender struct {
	*partitionMachine
	rules   func(fsm.HuntRef) []byte
	refused int // commands that lacked the rules all the same
}

func (m *mender) Apply(_ uint64, entry []byte) (any, error) {
	commands, err := partition.Decode(entry)
	if err != nil {
		return nil, err
	}
	for _, c := range commands {
		res, err := m.one(c.Now, &c.Command)
		if stale(res) {
			if install := m.lacks(&c.Command); install != nil {
				_, err = m.one(c.Now, install)
				if err == nil {
					res, err = m.one(c.Now, &c.Command)
				}
			}
		}
		if err != nil {
			return nil, err
		}
		if stale(res) {
			m.refused++
		}
	}
	return nil, nil
}

func stale(r partition.Result) bool { return r.Err != nil && r.Err.Kind == fsm.Stale }

func (m *mender) one(now fsm.Time, c *partition.Command) (partition.Result, error) {
	var b partition.Batch
	b.Add(now, c)
	all, err := m.m.Apply(b.Bytes())
	if err != nil {
		return partition.Result{}, err
	}
	return all[0], nil
}

// lacks is what brings the rules that a command was refused for; nil if it was not for that.
func (m *mender) lacks(c *partition.Command) *partition.Command {
	if !c.ForTeam() {
		return nil
	}
	rules := m.rules(fsm.HuntRef{ID: c.Hunt, Incarnation: c.Incarnation})
	if rules == nil {
		return nil
	}
	return partition.InstallHunt(c.Hunt, c.Incarnation, max(c.Version, 1), rules)
}

// mostLeft is the damaged replica of a partition of which most can be read, of those that have all that
// the best whole one has, and more; zero if there is none.
func mostLeft(row controller.Partition, heard heartbeat.Table, whole heartbeat.Replica) heartbeat.Replica {
	var best heartbeat.Replica
	for _, h := range heard {
		for _, r := range h.Message.Salvageable {
			if r.Partition != row.ID || h.Age >= aliveFor || row.Fenced(r.Replica) {
				continue
			}
			if !whole.Replica.IsZero() && (r.Applied <= whole.Last || r.LastTerm < whole.LastTerm) {
				continue
			}
			order := cmp.Or(cmp.Compare(r.Covered, best.Covered), cmp.Compare(r.LastTerm, best.LastTerm))
			if order > 0 || order == 0 && r.Replica.Incarnation < best.Replica.Incarnation {
				best = r
			}
		}
	}
	return best
}
