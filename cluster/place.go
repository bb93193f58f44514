package cluster

import (
	"cmp"
	"slices"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/placement"
	"cairn/cluster/replica"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// place has the controller's leader change the table when the members call for
// it, say goodbye to those who have nothing left, and raise the feature level.
func (n *Node) place() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.clock.Tick(replica.ReconcileInterval):
		}
		st := n.meta.State()
		if !n.meta.Raft().Leads() || !st.Bootstrapped() || n.leadership.Draining() {
			continue
		}
		n.raiseLevel(st)
		n.placeOnce(st, time.Now())
		n.farewells(st)
		n.reports.forget(st)
	}
}

func (n *Node) placeOnce(st *controller.State, now time.Time) {
	table := st.Partitions()
	for _, row := range table {
		if !row.Bootstrapped && row.Base == 0 {
			return // the founder is still at it
		}
	}
	reports := n.reports.list()
	v := n.placementView(st, reports, now)
	n.reports.noteLost(v)
	if n.watcher.unsure() {
		return
	}
	if renew := renewals(table, reports); len(renew) > 0 {
		n.commitTargets(st, reports, renew)
		return
	}
	n.commitTargets(st, reports, placement.Plan(v))
}

// placementView is the cluster as the planner sees it.
func (n *Node) placementView(st *controller.State, reports heartbeat.Table, now time.Time) placement.View {
	table := st.Partitions()
	v := placement.View{
		Table: table, Lost: make([]bool, len(table)), Moving: make([]bool, len(table)), Missing: make([][]fsm.NodeID, len(table)),
		Rate: make([]float64, len(table)), LongTermRate: make([]float64, len(table)),
	}
	unfit, busy := n.watcher.unfit(), n.watcher.busyNodes()
	up := map[fsm.NodeID]bool{}
	patience := time.Duration(st.Settings().ReassignAfter) * time.Microsecond
	for _, m := range st.Members() {
		if m.State == controller.Left {
			continue
		}
		down := m.State == controller.Down
		// By the clock that dated its fall. While nothing ran, it could not come back.
		away := min(n.clock.Now().Sub(m.Since.Std()), now.Sub(n.began))
		up[m.ID] = !down
		v.Nodes = append(v.Nodes, placement.Node{
			ID: m.ID, Zone: m.Zone, Leaving: m.AdminState == controller.Leaving,
			// One that is back and has yet to stay is spared: it has what it had.
			Dead:   down && (m.AdminState == controller.Leaving || !wished(st, m.ID) || n.watcher.gone(m.ID, away, now, patience)),
			Barred: down || m.AdminState == controller.Draining || unfit[m.ID],
			CPU:    reports[m.ID].Message.Load,
			Busy:   busy[m.ID],
			Full:   reports[m.ID].Message.Full,
		})
	}
	led, rates := reports.Leaders(), rates(reports)
	for i, row := range table {
		v.Rate[i], v.LongTermRate[i] = rates[row.ID].Recent, rates[row.ID].Steady
		r, ok := led[row.ID]
		if !row.Bootstrapped { // it is founded anew where the operator's recovery said, or by another one
			v.Lost[i], v.Moving[i] = true, true
			continue
		}
		if !ok {
			v.Lost[i] = !reports.HasQuorum(reports.Voters(row), up)
			v.Moving[i] = true // nobody says that it is not
			continue
		}
		v.Moving[i] = !r.Converged(row.Target)
		for _, t := range row.Target {
			if !slices.ContainsFunc(r.Members, func(m heartbeat.Member) bool { return m.Replica == t.Replica && (m.Voter || m.CaughtUp) }) {
				v.Missing[i] = append(v.Missing[i], t.Replica.Node)
			}
		}
	}
	return v
}

// rates returns the events a second of each partition: every replica applies
// them all, so the highest account is that of one which was there all the time,
// whoever led. Reads are for the leader alone, and no reason to move a replica.
func rates(reports heartbeat.Table) map[fsm.PartitionID]heartbeat.Rate {
	out := map[fsm.PartitionID]heartbeat.Rate{}
	for _, h := range reports {
		for _, r := range h.Message.Replicas {
			if h.Age < heartbeat.MaxAge {
				was := out[r.Partition]
				out[r.Partition] = heartbeat.Rate{Recent: max(was.Recent, r.Rate+r.Reads), Steady: max(was.Steady, cmp.Or(r.Steady, r.Rate))}
			}
		}
	}
	return out
}

// renewals are the rows whose replica on some node was reported damaged under
// the very name that the table wishes.
func renewals(table []controller.Partition, reports heartbeat.Table) []placement.Change {
	damaged := map[fsm.Replica]bool{}
	for _, h := range reports {
		if h.Age > heartbeat.MaxAge {
			continue
		}
		for _, r := range h.Message.Damaged {
			damaged[r] = true
		}
	}
	var out []placement.Change
	for _, row := range table {
		if !row.Bootstrapped {
			continue
		}
		c := controller.TargetChange{Partition: row.ID, Epoch: row.Epoch, Preferred: row.Preferred}
		for _, t := range row.Target {
			c.Target = append(c.Target, controller.DesiredReplica{Node: t.Replica.Node, Voter: t.Voter})
			if damaged[t.Replica] {
				c.Renew = append(c.Renew, t.Replica.Node)
			}
		}
		if len(c.Renew) > 0 {
			out = append(out, placement.Change{TargetChange: c, Reason: placement.ReasonRepair})
		}
	}
	return out
}

// kept are the members that a group's leader tells of whose nodes say that they run
// them.
func kept(led heartbeat.Replica, reports heartbeat.Table) (out []placement.Member) {
	for _, m := range led.Members {
		if h := reports[m.Replica.Node]; h.Age < heartbeat.MaxAge && h.Runs(m.Replica) {
			out = append(out, placement.Member{Replica: m.Replica, Voter: m.Voter, Alive: m.Alive, Match: m.Match, CaughtUp: m.CaughtUp})
		}
	}
	return out
}

// targetsPerEntry keeps an entry of new targets far below the entry's limit.
const targetsPerEntry = 512

// commitTargets commits a plan: as one entry, unless it is beyond targetsPerEntry.
// Nodes get back what they still have of a row.
func (n *Node) commitTargets(st *controller.State, reports heartbeat.Table, changes []placement.Change) {
	led := reports.Leaders()
	for part := range slices.Chunk(changes, targetsPerEntry) {
		back := &controller.ReuseReplicas{}
		reasons := map[string]int{}
		for _, c := range part {
			back.Changes = append(back.Changes, c.TargetChange)
			reasons[c.Reason]++
			row, _ := st.Partition(c.Partition)
			for _, r := range placement.ReusableReplicas(row, c.TargetChange, kept(led[c.Partition], reports)) {
				back.Keep = append(back.Keep, controller.ReusedReplica{Partition: c.Partition, Replica: r})
			}
		}
		var cmd controller.Command = back
		if len(back.Keep) == 0 {
			cmd = &controller.SetTargets{Changes: back.Changes}
		}
		_, res, err := n.meta.ProposeLocal(cmd)
		if err == nil && res.Err != nil {
			err = res.Err
		}
		if fsm.KindOf(err) == fsm.NotLeader {
			return // who leads now plans
		}
		if err != nil {
			n.log.Warn("changing the table failed; planning again", "err", err)
			return
		}
		n.log.Info("the table changed", "partitions", len(part), "reasons", reasons, "given_back", len(back.Keep))
		for _, c := range part {
			n.conf.Events.Reassigned(c.Reason)
		}
	}
}
