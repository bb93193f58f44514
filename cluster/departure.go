package cluster

import (
	"errors"
	"slices"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// A member that leaves goes in three steps, each seen in the log and in the
// groups before the next begins: its duty becomes Leaving; the planner moves its
// replicas away, and no group has it in its configuration any more; it is marked
// as left, which takes it out of the controller's group too.

// farewells has the controller's leader mark those as left who have nothing left.
func (n *Node) farewells(st *controller.State) {
	if n.watcher.unsure() || !n.watcher.informed(st, time.Now()) {
		return // who was not heard may have what others lack
	}
	held := n.reports.holders()
	for _, m := range st.Members() {
		if m.State == controller.Left || m.AdminState != controller.Leaving || held[m.ID] || wished(st, m.ID) {
			continue
		}
		if m.ID == n.id.Node {
			continue // it is wished as a non-voter and hands over; the next leader says goodbye
		}
		if _, res, err := n.meta.ProposeLocal(&controller.RemoveMember{Now: n.clock.Time(), Node: m.ID}); err != nil || res.Err != nil {
			n.log.Warn("marking a node as left failed; trying again", "member", m.Name, "err", err, "refused", res.Err)
			continue
		}
		n.log.Info("a node has left the cluster", "member", m.Name)
	}
}

// wished reports whether the table wishes a replica on a node.
func wished(st *controller.State, id fsm.NodeID) bool {
	return slices.ContainsFunc(st.Partitions(), func(p controller.Partition) bool {
		return p.HasTarget(id)
	})
}

// holders returns the nodes that have replicas by anybody's account: their own,
// or a leader's whose group has them as members. A partition without a report of
// a leader may have anybody, until one is elected; if it has lost its majority, so that
// none will be, it has the nodes that are known and wished, and if none of those that are
// heard has an entry of it, all others: one of them may have the only copy.
func (rp *reports) holders() map[fsm.NodeID]bool {
	out := map[fsm.NodeID]bool{}
	st := rp.node.meta.State()
	list := rp.list()
	for id, h := range list {
		if h.Age < heartbeat.MaxAge && len(h.Message.Replicas)+len(h.Message.Salvageable) > 0 {
			out[id] = true
		}
	}
	led, up := list.Leaders(), heartbeat.Up(st)
	for _, row := range st.Partitions() {
		leader, ok := led[row.ID]
		known := list.Voters(row)
		switch {
		case ok:
			for _, m := range leader.Members {
				out[m.Replica.Node] = true
			}
		case list.HasQuorum(known, up):
			for _, m := range st.Members() {
				out[m.ID] = true
			}
			return out
		default:
			for _, r := range known {
				out[r.Node] = true
			}
			for _, t := range row.Target {
				out[t.Replica.Node] = true
			}
			if entries(row.ID, list) {
				continue
			}
			for _, m := range st.Members() {
				if h, told := list[m.ID]; !told || h.Age >= heartbeat.MaxAge {
					out[m.ID] = true
				}
			}
		}
	}
	return out
}

// entries reports whether somebody who is heard has an entry of a partition's log.
func entries(p fsm.PartitionID, reports heartbeat.Table) bool {
	for _, h := range reports {
		if h.Age < heartbeat.MaxAge && slices.ContainsFunc(h.Message.Replicas, func(r heartbeat.Replica) bool { return r.Partition == p && r.Last > 0 }) {
			return true
		}
	}
	return false
}

// departEvery is how often a node looks whether it is a member; one that leaves and has
// nothing left, departSoon: whoever told it to leave may stop all others next, and then
// nobody could tell it any more.
const (
	departEvery = time.Second
	departSoon  = 100 * time.Millisecond
)

// strangerFor is how long all members that answer must refuse a node that knows of
// no reason.
const strangerFor = 30 * time.Second

// depart ends this node once it is no member any more. It learns that from the
// log; or, when the others stopped talking to it before it had that entry, from
// being refused as a stranger: by one of them if it was to leave, by all of them
// if it was away when it left or was removed.
func (n *Node) depart() {
	var strange time.Time // since when nobody knows this node
	every := departEvery
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.clock.Tick(every):
		}
		m, ok := n.meta.State().Member(n.id.Node) // not ok: not even its own log is known to be true
		left := ok && m.State == controller.Left
		leaves := ok && m.AdminState == controller.Leaving && len(n.replicas.All()) == 0
		alone := !n.meta.Raft().Leads() && time.Since(n.meta.Raft().LastContact()) > heartbeat.MaxAge
		every = departEvery
		if leaves {
			every = departSoon
		}
		some, all := false, false
		if !left && (leaves || alone) {
			some, all = n.refused()
		}
		switch {
		case !all || !alone:
			strange = time.Time{}
		case strange.IsZero():
			strange = time.Now()
		}
		if left || some && leaves || !strange.IsZero() && time.Since(strange) >= strangerFor {
			n.log.Info("this node is no member of the cluster any more: it has left, or was removed; the machine can join again with an empty data directory")
			n.leadership.SetDraining(true)
			n.conf.Left()
			return
		}
	}
}

// refused reports whether some member says that this node is none, and whether
// all do that answer.
func (n *Node) refused() (some, all bool) {
	known := false
	some = n.discovery.failedWith(transport.ErrNotMember) // also covers the --join addresses
	for _, id := range n.book.Peers(n.id.Node) {
		err := n.router.Ping(n.ctx, id)
		some = some || errors.Is(err, transport.ErrNotMember)
		known = known || err == nil
	}
	return some, some && !known
}
