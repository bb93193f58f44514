package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/heartbeat"
	"cairn/cluster/identity"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// The controller's log carries the membership, but a node can be cut off from the log by
// what it has missed: the leader joined while the node was down, or the node is part of
// the quorum and has a new address. So nodes also exchange member lists and their own
// addresses directly, which needs no quorum.

// seekEvery is how often members are looked for while one is down: it may have moved, and
// know no current address.
const seekEvery = 10 * time.Second

// discovery is the state of [Node.discover].
type discovery struct {
	unlisted atomic.Bool           // a certificate outside the member list was rejected since the last refresh
	failure  atomic.Pointer[error] // the errors of the last refresh; nil if none was needed
}

// failedWith reports whether a node responded to the last refresh with target.
func (d *discovery) failedWith(target error) bool {
	err := d.failure.Load()
	return err != nil && errors.Is(*err, target)
}

// discover refreshes the member list, at most once per keepEvery, while it may be stale.
func (n *Node) discover() {
	last := time.Now()
	for {
		st := n.meta.State()
		n.keepMembers(st) // keep may be waiting for a leader that is not on the list yet
		seek := time.Since(last) >= seekEvery && slices.ContainsFunc(st.Members(), func(m controller.Member) bool { return m.State == controller.Down })
		if n.discovery.unlisted.Swap(false) || seek || !n.followsController() {
			err := n.refreshMembers()
			n.discovery.failure.Store(&err)
			last = time.Now()
		} else {
			n.discovery.failure.Store(nil)
		}
		select {
		case <-n.ctx.Done():
			return
		case <-n.clock.Tick(keepEvery):
		}
	}
}

// followsController reports whether this node has caught up since its start, and leads
// the controller or is in contact with its leader.
func (n *Node) followsController() bool {
	return n.meta.Synced() && (n.meta.Raft().Leads() || time.Since(n.meta.Raft().LastContact()) <= heartbeat.MaxAge)
}

// rejectPeer returns the reason why a certificate outside the member list is rejected.
// A peer may shut down on Forbidden or NotFound, so a stale list yields Unavailable.
func (n *Node) rejectPeer(id fsm.NodeID) error {
	if n.book.List().Left[id] {
		return fsm.Errorf(fsm.Forbidden, "node %s has left the cluster or was removed: its data directory cannot be used again", id)
	}
	n.discovery.unlisted.Store(true)
	if n.followsController() {
		return fsm.Errorf(fsm.NotFound, "node %s is not in the member list of %s", id, n.conf.Name)
	}
	return fsm.Errorf(fsm.Unavailable, "node %s is not in the member list of %s, which may be stale: if this persists, restart %[2]s with --join and the address of a current member", id, n.conf.Name)
}

// refreshMembers sends this node's address to all known members and to the nodes at the
// --join addresses, and adopts the newest member list. It returns the errors of all calls.
func (n *Node) refreshMembers() error {
	ctx, cancel := context.WithTimeout(n.ctx, recognizeTimeout)
	defer cancel()
	nodes := n.book.Peers(n.id.Node)
	lists, errs := make([]identity.MemberList, len(nodes)), make([]error, len(nodes))
	var all sync.WaitGroup
	for i, id := range nodes {
		all.Go(func() {
			lists[i], errs[i] = n.adoptMembers(n.link.Call(ctx, id, uint8(rpc.IDMembers), rpc.ControllerGroup, []byte(n.conf.Advertise)))
		})
	}
	all.Wait()
	// Another member may have learned the new address of one that did not respond.
	var hints []string
	for i, id := range nodes {
		known, _ := n.book.Resolve(id)
		for _, l := range lists {
			if addr := l.Address[id]; errs[i] != nil && addr != "" && addr != known && !slices.Contains(hints, addr) {
				hints = append(hints, addr)
			}
		}
	}
	return errors.Join(append(errs, n.lookAround(hints...))...)
}

// refreshAt requests the member list from a node that is not on this node's.
func (n *Node) refreshAt(id fsm.NodeID, addr string) error {
	ctx, cancel := context.WithTimeout(n.ctx, rpc.AttemptTimeout)
	defer cancel()
	_, err := n.adoptMembers(n.link.CallAt(ctx, id, addr, uint8(rpc.IDMembers), []byte(n.conf.Advertise)))
	return err
}

// adoptMembers takes the result of a rpc.IDMembers call and adopts its list if it is newer.
func (n *Node) adoptMembers(raw []byte, err error) (l identity.MemberList, _ error) {
	if err == nil {
		err = json.Unmarshal(raw, &l)
	}
	if err == nil {
		n.setMembers(l, false)
	}
	return l, err
}

// serveMembers records the address of the authenticated caller and returns the member list.
func (n *Node) serveMembers(from fsm.NodeID, address string) ([]byte, error) {
	if address == "" || len(address) > controller.MaxAddress {
		return nil, fsm.Errorf(fsm.Invalid, "a node's address must be 1 to %d bytes", controller.MaxAddress)
	}
	if known, _ := n.book.Resolve(from); known != address {
		n.learnAddresses(map[fsm.NodeID]string{from: address})
	}
	return json.Marshal(n.book.List())
}

func (n *Node) learnAddresses(moved map[fsm.NodeID]string) {
	n.log.Warn("members are at other addresses than they were", "now", moved)
	if err := n.book.Learn(moved); err != nil {
		n.log.Error("the members' addresses cannot be kept for the next start", "err", err)
	}
}

// keepMembers adopts the membership of a controller state if it is newer.
func (n *Node) keepMembers(st *controller.State) {
	var l identity.MemberList // an empty one only retries a failed write
	if st.MembersVersion() > n.book.List().Version {
		l = identity.MemberListOf(st)
	}
	n.setMembers(l, false)
}

// setMembers calls [book.update] and closes the connections of nodes that are no longer allowed.
func (n *Node) setMembers(l identity.MemberList, authoritative bool) {
	gone, err := n.book.Update(l, authoritative)
	if err != nil {
		n.log.Error("the members' addresses cannot be kept for the next start, trying again", "err", err)
	}
	for _, id := range gone {
		n.link.Drop(id)
	}
}

// allowConfigured allows the nodes of the controller's Raft configuration, see [book].
func (n *Node) allowConfigured() error {
	conf, err := n.meta.Raft().Configuration()
	var nodes []fsm.NodeID
	for _, s := range conf.Servers {
		nodes = append(nodes, s.Replica.Node)
	}
	n.book.AllowConfigured(nodes)
	return err
}
