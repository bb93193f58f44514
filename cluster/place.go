package cluster

import (
	"cmp"
	"slices"
	"time"

	"cairn/cluster/placement"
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
		case <-n.tick(reconcileEvery):
		}
		st := n.control.state()
		if !n.control.group.Leads() || !st.Bootstrapped() || n.stopping.Load() {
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
func (n *Node) placementView(st *controller.State, reports map[fsm.NodeID]heard, now time.Time) placement.View {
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
			CPU:    reports[m.ID].Report.Load,
			Busy:   busy[m.ID],
			Full:   reports[m.ID].Report.Full,
		})
	}
	led, rates := leaders(reports), rates(reports)
	for i, row := range table {
		v.Rate[i], v.LongTermRate[i] = rates[row.ID].now, rates[row.ID].steady
		r, ok := led[row.ID]
		if !row.Bootstrapped { // it is founded anew where the operator's recovery said, or by another one
			v.Lost[i], v.Moving[i] = true, true
			continue
		}
		if !ok {
			v.Lost[i] = !majority(voters(row, reports), reports, up)
			v.Moving[i] = true // nobody says that it is not
			continue
		}
		v.Moving[i] = !sameMembers(r.Members, row.Target)
		for _, t := range row.Target {
			if !slices.ContainsFunc(r.Members, func(m memberReport) bool { return m.Replica == t.Replica && (m.Voter || m.CaughtUp) }) {
				v.Missing[i] = append(v.Missing[i], t.Replica.Node)
			}
		}
	}
	return v
}

// leaders returns what the leader of each partition last told, if that is fresh:
// of two who believe to lead, the one in the later term.
func leaders(reports map[fsm.NodeID]heard) map[fsm.PartitionID]replicaReport {
	led := map[fsm.PartitionID]replicaReport{}
	for _, h := range reports {
		for _, r := range h.Report.Replicas {
			if was, ok := led[r.Partition]; r.Leads && h.Age < aliveFor && (!ok || r.Term > was.Term) {
				led[r.Partition] = r
			}
		}
	}
	return led
}

// rates returns the events a second of each partition: every replica applies
// them all, so the highest account is that of one which was there all the time,
// whoever led. Reads are for the leader alone, and no reason to move a replica.
func rates(reports map[fsm.NodeID]heard) map[fsm.PartitionID]eventRate {
	out := map[fsm.PartitionID]eventRate{}
	for _, h := range reports {
		for _, r := range h.Report.Replicas {
			if h.Age < aliveFor {
				was := out[r.Partition]
				out[r.Partition] = eventRate{max(was.now, r.Rate+r.Reads), max(was.steady, cmp.Or(r.Steady, r.Rate))}
			}
		}
	}
	return out
}

// voters returns the voters of a group without a leader: those of the newest
// configuration that a member tells of, for the table may wish others already;
// those that the table wishes if no member tells.
func voters(row controller.Partition, reports map[fsm.NodeID]heard) []fsm.Replica {
	var newest replicaReport
	for _, h := range reports {
		for _, r := range h.Report.Replicas {
			if r.Partition == row.ID && !row.Fenced(r.Replica) && h.Age < aliveFor && len(r.Voters) > 0 && r.Config >= newest.Config {
				newest = r
			}
		}
	}
	if len(newest.Voters) > 0 {
		return newest.Voters
	}
	var wished []fsm.Replica
	for _, t := range row.Target {
		if t.Voter {
			wished = append(wished, t.Replica)
		}
	}
	return wished
}

// majority reports whether most voters run, or may: of a node that is up and was not heard
// for a moment that is not known. One that was heard and did not tell of a replica has
// refused it, because it is damaged, or lost it; one that has nothing never had a vote.
func majority(voters []fsm.Replica, heard map[fsm.NodeID]heard, up map[fsm.NodeID]bool) bool {
	live := 0
	for _, r := range voters {
		h, told := heard[r.Node]
		if up[r.Node] && (!told || h.Age >= aliveFor || mayVote(h, r)) {
			live++
		}
	}
	return live > len(voters)/2
}

// mayVote reports whether a node told of a replica that can vote: one without a single entry
// knows of no group.
func mayVote(h heard, name fsm.Replica) bool {
	return slices.ContainsFunc(h.Report.Replicas, func(r replicaReport) bool { return r.Replica == name && r.Last > 0 })
}

// renewals are the rows whose replica on some node was reported damaged under
// the very name that the table wishes.
func renewals(table []controller.Partition, reports map[fsm.NodeID]heard) []placement.Change {
	damaged := map[fsm.Replica]bool{}
	for _, h := range reports {
		if h.Age > aliveFor {
			continue
		}
		for _, r := range h.Report.Damaged {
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
func kept(led replicaReport, reports map[fsm.NodeID]heard) (out []placement.Member) {
	for _, m := range led.Members {
		if h := reports[m.Replica.Node]; h.Age < aliveFor && runs(h, m.Replica) {
			out = append(out, placement.Member{Replica: m.Replica, Voter: m.Voter, Alive: m.Alive, Match: m.Match, CaughtUp: m.CaughtUp})
		}
	}
	return out
}

// targetsPerEntry keeps an entry of new targets far below the entry's limit.
const targetsPerEntry = 512

// commitTargets commits a plan: as one entry, unless it is beyond targetsPerEntry.
// Nodes get back what they still have of a row.
func (n *Node) commitTargets(st *controller.State, reports map[fsm.NodeID]heard, changes []placement.Change) {
	led := leaders(reports)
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
		if len(back.Keep) == 0 || st.Level() < controller.LevelRefound {
			cmd = &controller.SetTargets{Changes: back.Changes}
		}
		_, res, err := n.control.lead(cmd)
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
