package cluster

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/placement"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// What an operator asks of members. Each is one command to the controller; the
// planner and the reconcilers carry it out, and any of them may crash meanwhile.

// self means the node that is asked.
const self = "self"

// Find returns the member that a name, an id, a unique prefix of an id, or self
// means.
func (n *Node) Find(ctx context.Context, what string) (controller.Member, error) {
	if err := n.meta.ReadIndex(ctx); err != nil {
		return controller.Member{}, err
	}
	if what == self {
		what = string(n.id.Node)
	}
	var found []controller.Member
	for _, m := range n.meta.State().Members() {
		switch {
		case string(m.ID) == what, m.Name == what && m.State != controller.Left:
			return m, nil
		case what != "" && strings.HasPrefix(string(m.ID), strings.ToUpper(what)):
			found = append(found, m)
		}
	}
	switch len(found) {
	case 0:
		return controller.Member{}, fsm.Errorf(fsm.NotFound, "there is no node %.80q", what)
	case 1:
		return found[0], nil
	}
	return controller.Member{}, fsm.Errorf(fsm.Invalid, "%d nodes have ids that begin with %q: give more of it", len(found), what)
}

// Drain moves leaderships away from a node and keeps them away, or lets them
// come back.
func (n *Node) Drain(ctx context.Context, id fsm.NodeID, on bool) error {
	m, ok := n.meta.State().Member(id)
	if ok && m.AdminState == controller.Leaving && on {
		return fsm.Errorf(fsm.Conflict, "node %s is leaving; undrain it to make it stay", m.Name)
	}
	duty := controller.Serving
	if on {
		duty = controller.Draining
		if m.AdminState == duty {
			return nil
		}
		v, err := n.View(ctx)
		if err != nil {
			return err
		}
		if err := v.mayDrain(id); err != nil {
			return err
		}
	}
	return n.tell(ctx, id, duty)
}

// tell gives a member a duty, and takes it back (Conflict) if no other is left to go on:
// all may be told at one moment, and whoever looked before saw the others serve. Of those
// the last one in the log sees what the others were told.
func (n *Node) tell(ctx context.Context, id fsm.NodeID, duty controller.AdminState) error {
	before, _ := n.meta.State().Member(id)
	_, err := n.meta.Propose(ctx, &controller.SetAdminState{Now: n.clock.Time(), Node: id, AdminState: duty})
	if err != nil || duty == controller.Serving || slices.ContainsFunc(n.meta.State().Members(), func(m controller.Member) bool {
		return m.ID != id && m.State == controller.Alive && m.AdminState < duty // it does more
	}) {
		return err
	}
	ctx, cancel := context.WithTimeout(n.ctx, rpc.AttemptTimeout) // whoever asked may be about to give up
	defer cancel()
	if _, err := n.meta.Propose(ctx, &controller.SetAdminState{Now: n.clock.Time(), Node: id, AdminState: before.AdminState}); err != nil {
		return err
	}
	return fsm.Errorf(fsm.Conflict, "all nodes were told to be %s at one moment: node %s stays %s, try again in turn", duty, before.Name, before.AdminState)
}

// mayDrain refuses that a node leads nothing where no other can lead instead.
func (v *View) mayDrain(id fsm.NodeID) error {
	others := slices.ContainsFunc(v.Nodes, func(m NodeView) bool {
		return m.ID != id && m.State == controller.Alive && m.AdminState == controller.Serving
	})
	if !others {
		return fsm.Errorf(fsm.Conflict, "no other node serves: clients would be sent away from all of them")
	}
	for _, p := range v.Partitions {
		wished := heartbeat.TargetVoters(p.Partition)
		others := slices.ContainsFunc(p.Members, func(m MemberView) bool { return m.Voter && m.Node != id })
		if len(wished) == 1 && wished[0].Node == id || len(p.Members) > 0 && !others {
			return fsm.Errorf(fsm.Conflict, "this node has the only vote in partition %d, and cannot hand it over: add a third node first and wait until it has copies, or let this one leave", p.ID)
		}
	}
	return nil
}

// Leave begins to move everything away from a live node; when nothing of it is
// left, it stops being a member and its process ends. It refuses, with the
// reason, what would cost a partition its quorum.
func (n *Node) Leave(ctx context.Context, id fsm.NodeID) error {
	return n.dismiss(ctx, id, func(v *View, m NodeView) error {
		if m.Status == "down" {
			return fsm.Errorf(fsm.Conflict, "node %s is down: start it, or remove it with force", m.Name)
		}
		return v.roomWithout(id)
	})
}

// Remove begins to replace everything that a dead node held, and then forgets
// the node. It refuses a node that is alive, and what would cost a partition its
// quorum: such a partition can only be recovered with loss.
func (n *Node) Remove(ctx context.Context, id fsm.NodeID) error {
	return n.dismiss(ctx, id, func(_ *View, m NodeView) error {
		if m.Status != "down" {
			return fsm.Errorf(fsm.Conflict, "node %s is %s: let it leave, or stop it first and wait until it is down", m.Name, m.Status)
		}
		return nil
	})
}

// dismiss tells a member to leave, unless may or the partitions' quorums object.
// One that has left already is no error.
func (n *Node) dismiss(ctx context.Context, id fsm.NodeID, may func(*View, NodeView) error) error {
	// A leadership that is just being handed over is no reason to refuse.
	for until := time.Now().Add(refuseAfter); ; {
		missed, err := n.tryDismiss(ctx, id, may)
		if !missed || time.Now().After(until) || !rpc.Backoff(ctx, 10) {
			return err
		}
	}
}

// refuseAfter is for how long a node must be missed before that is a reason to
// refuse.
const refuseAfter = 2 * time.Second

// tryDismiss reports also whether the error is that the node would be missed now.
func (n *Node) tryDismiss(ctx context.Context, id fsm.NodeID, may func(*View, NodeView) error) (missed bool, err error) {
	v, err := n.View(ctx)
	if err != nil {
		return false, err
	}
	i := slices.IndexFunc(v.Nodes, func(m NodeView) bool { return m.ID == id })
	if i < 0 {
		return false, fsm.Errorf(fsm.NotFound, "there is no node %s", id)
	}
	if v.Nodes[i].State == controller.Left {
		return false, nil
	}
	if err := may(v, v.Nodes[i]); err != nil {
		return false, err
	}
	if err := v.mayGo(id); err != nil {
		return true, err
	}
	return false, n.tell(ctx, id, controller.Leaving)
}

// roomWithout refuses that a live node leaves while others are dead and so few live that
// nobody could take its replicas: a dead member is still counted on.
func (v *View) roomWithout(id fsm.NodeID) error {
	members, live, dead := 0, 0, []string(nil)
	for _, m := range v.Nodes {
		if m.ID == id || m.State == controller.Left || m.AdminState == controller.Leaving {
			continue
		}
		members++
		if m.State == controller.Down {
			dead = append(dead, m.Name)
		} else {
			live++
		}
	}
	if members < placement.Voters || live >= placement.Voters || len(dead) == 0 {
		return nil
	}
	return fsm.Errorf(fsm.Conflict, "%d other nodes live, and a partition wants %d: start %s, or join another node first", live, placement.Voters, listed(dead))
}

// mayGo refuses that a node goes while the cluster cannot do without it: it is
// the last one, or partitions have no majority among their other live voters
// (their repair, or another node's leaving, comes first).
func (v *View) mayGo(id fsm.NodeID) error {
	status := map[fsm.NodeID]string{}
	others := 0
	for _, m := range v.Nodes {
		status[m.ID] = m.Status
		if m.ID != id && m.Status == "alive" || m.ID != id && m.Status == "draining" && m.AdminState != controller.Leaving {
			others++
		}
	}
	if others == 0 {
		return fsm.Errorf(fsm.Conflict, "no other node is alive: the cluster would be gone")
	}
	var lost, weak []string
	for _, p := range v.Partitions {
		switch {
		case p.quorumWithout(id, status):
		case p.State == quorumLost:
			lost = append(lost, fmt.Sprint(p.ID))
		default:
			weak = append(weak, fmt.Sprint(p.ID))
		}
	}
	if len(lost) > 0 {
		return fsm.Errorf(fsm.Conflict, "it has replicas of %s, which lost the majority, so that nobody can move them: start the nodes that are down, or see what \"cairn partitions recover\" would give up",
			partitions(lost))
	}
	if len(weak) > 0 {
		return fsm.Errorf(fsm.Conflict, "would leave %s without a quorum: other replicas of them are down or not caught up; repair those nodes, or wait until their replicas are replaced",
			partitions(weak))
	}
	return nil
}

// partitions is "partition 3", "partitions 3 and 7".
func partitions(ids []string) string {
	if len(ids) == 1 {
		return "partition " + ids[0]
	}
	return "partitions " + listed(ids)
}

// quorumWithout reports whether a partition can do without a node: it has a
// leader, and the live, caught-up voters elsewhere are a majority of the voters
// elsewhere. A partition whose only voter is there is copied first.
func (p *PartitionView) quorumWithout(id fsm.NodeID, status map[fsm.NodeID]string) bool {
	held := p.HasTarget(id)
	voters, live := 0, 0
	for _, m := range p.Members {
		held = held || m.Node == id
		if m.Node == id || !m.Voter || !m.CaughtUp && !p.HasTarget(m.Node) { // a dead one goes once its successor is filled
			continue
		}
		voters++
		if m.CaughtUp && status[m.Node] != "down" && status[m.Node] != "suspect" {
			live++
		}
	}
	if !held {
		return true
	}
	return p.Leader != "" && (voters == 0 && p.Leader == id || live > voters/2)
}

// listed is "3", "3 and 7", "3, 7 and 9", at most maxListed of them.
func listed(words []string) string {
	const maxListed = 10
	if n := len(words); n > maxListed {
		words = append(slices.Clone(words[:maxListed]), fmt.Sprintf("%d more", n-maxListed))
	}
	if len(words) == 1 {
		return words[0]
	}
	return strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}

// Transfer hands a partition to one of its voters: now, and as its preferred
// leader, until balance or a failure says otherwise.
func (n *Node) Transfer(ctx context.Context, p fsm.PartitionID, to fsm.NodeID) error {
	if err := n.meta.ReadIndex(ctx); err != nil {
		return err
	}
	if err := n.mayTakeOver(ctx, to); err != nil {
		return err
	}
	for attempt := 0; ; attempt++ {
		if err := n.prefer(ctx, p, to); err != nil {
			return err
		}
		// Balance that is under way, as after a node was undrained, may take it on at once.
		if taken, err := n.awaitLeader(ctx, p, to); !taken || !rpc.Backoff(ctx, attempt) {
			return err
		}
	}
}

// prefer has the table say that a voter of a partition is to lead it.
func (n *Node) prefer(ctx context.Context, p fsm.PartitionID, to fsm.NodeID) error {
	for attempt := 0; ; attempt++ {
		row, ok := n.meta.State().Partition(p)
		if !ok {
			return fsm.Errorf(fsm.NotFound, "there is no partition %d", p)
		}
		if row.Preferred == to {
			return nil
		}
		c, voter := handTo(row, to)
		if !voter {
			return fsm.Errorf(fsm.Conflict, "node %s has no vote in partition %d", to, p)
		}
		changes := []controller.TargetChange{c}
		if back, ok := inReturn(n.meta.State(), row, to); ok && n.mayTakeOver(ctx, row.Preferred) == nil {
			changes = append(changes, back)
		}
		_, err := n.meta.Propose(ctx, &controller.SetTargets{Changes: changes})
		if err == nil || fsm.KindOf(err) != fsm.Conflict || !rpc.Backoff(ctx, attempt) { // the row changed meanwhile
			return err
		}
	}
}

// handTo is the change that has another node lead a partition; false if that has no vote.
func handTo(row controller.Partition, to fsm.NodeID) (c controller.TargetChange, voter bool) {
	c = controller.TargetChange{Partition: row.ID, Epoch: row.Epoch, Preferred: to}
	for _, t := range row.Target {
		c.Target = append(c.Target, controller.DesiredReplica{Node: t.Replica.Node, Voter: t.Voter})
		voter = voter || t.Replica.Node == to && t.Voter
	}
	return c, voter
}

// inReturn chooses the partition that a node gives for one that it takes, if it would lead
// more than its share otherwise: balance would take the new one away at once. It is the one
// that changed least, as an operator may hand over several.
func inReturn(st *controller.State, taken controller.Partition, to fsm.NodeID) (back controller.TargetChange, found bool) {
	leads, epoch := map[fsm.NodeID]int{}, uint64(math.MaxUint64)
	for _, row := range st.Partitions() {
		leads[row.Preferred]++
		if row.Preferred != to || row.Epoch >= epoch {
			continue
		}
		if c, voter := handTo(row, taken.Preferred); voter {
			back, found, epoch = c, true, row.Epoch
		}
	}
	return back, found && leads[to] >= leads[taken.Preferred]
}

// mayTakeOver refuses to make a node lead that is not to lead anything.
func (n *Node) mayTakeOver(ctx context.Context, id fsm.NodeID) error {
	v, err := n.View(ctx)
	if err != nil {
		return err
	}
	for _, m := range v.Nodes {
		switch {
		case m.ID != id:
		case m.Status != "alive":
			return fsm.Errorf(fsm.Conflict, "node %s is %s: it cannot take over", m.Name, m.Status)
		case m.Slow:
			return fsm.Errorf(fsm.Conflict, "node %s leads nothing now: its disk, its CPU or its clock is not fit for it", m.Name)
		}
	}
	return nil
}

// awaitLeader returns once a node leads a partition; taken, with an error, if another one is to.
func (n *Node) awaitLeader(ctx context.Context, p fsm.PartitionID, to fsm.NodeID) (taken bool, err error) {
	for attempt := 0; ; attempt++ {
		v, err := n.View(ctx)
		if err == nil && int(p) < len(v.Partitions) && v.Partitions[p].Leader == to {
			return false, nil
		}
		if row, _ := n.meta.State().Partition(p); row.Preferred != to {
			return true, fsm.Errorf(fsm.Conflict, "partition %d was to be led by node %s, and then by %s, which balance prefers", p, to, row.Preferred)
		}
		if !rpc.Backoff(ctx, 4+attempt) {
			return false, fsm.Errorf(fsm.OutcomeUnknown, "node %s is the preferred leader of partition %d now, and does not lead yet: it takes over when it has caught up and been steady for a while", to, p)
		}
	}
}
