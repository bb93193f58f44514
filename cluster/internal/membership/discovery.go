package membership

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// The controller's log carries the membership, but a node can be cut off from the log by
// what it has missed: the leader joined while the node was down, or the node is part of
// the quorum and has a new address. So nodes also exchange member lists and their own
// addresses directly, which needs no quorum.

const (
	// refreshInterval is the minimum time between two refreshes of the member list.
	refreshInterval = time.Second
	// searchInterval is the time between refreshes while a member is down. That member may have moved, and may know no
	// other member's current address.
	searchInterval = 10 * time.Second
)

// membersMethod takes the caller's address and returns the member list.
var membersMethod = rpc.Method[nodeAddress, identity.MemberList]{ID: rpc.IDMembers}

// Discover refreshes the member list whenever it may be stale, until ctx ends.
func (s *Service) Discover(ctx context.Context) {
	last := time.Now()
	for {
		st := s.meta.State()
		s.UpdateMembers(st) // Announce may be waiting for a leader that is not on the list yet

		searchDue := time.Since(last) >= searchInterval &&
			slices.ContainsFunc(st.Members(), func(m table.Member) bool { return m.State == table.Down })
		if s.sawUnlisted.Swap(false) || searchDue || !s.upToDate() {
			err := s.refresh(ctx)
			s.refreshErr.Store(&err)
			last = time.Now()
		} else {
			s.refreshErr.Store(nil)
		}

		if !s.conf.Clock.AwaitTick(ctx, refreshInterval) {
			return
		}
	}
}

// RefreshFailedWith reports whether a call of the last refresh of the member list failed with the error target.
func (s *Service) RefreshFailedWith(target error) bool {
	err := s.refreshErr.Load()
	return err != nil && errors.Is(*err, target)
}

// inContact reports whether this node leads the controller or is in contact with its leader.
func (s *Service) inContact() bool {
	g := s.meta.Raft()
	return g.Leads() || time.Since(g.LastContact()) <= heartbeat.MaxAge
}

func (s *Service) upToDate() bool { return s.meta.Synced() && s.inContact() }

// UnlistedError rejects a peer that has a certificate of the cluster, and is neither in this node's
// member list nor known to have left.
type UnlistedError struct {
	Peer fsm.NodeID
	// Reason is the error that is sent to the peer.
	Reason error
}

func (e *UnlistedError) Error() string { return e.Reason.Error() }
func (e *UnlistedError) Unwrap() error { return e.Reason }

// RejectPeer returns the error for a peer that has a certificate of the cluster but is not in this node's member list.
// It is Forbidden if the peer has left, and otherwise an UnlistedError of the kind NotFound. A peer may shut down on
// either kind, so the kind is Unavailable instead of NotFound if this node's list may be stale.
func (s *Service) RejectPeer(id fsm.NodeID) error {
	if s.conf.Book.List().Left[id] {
		return fsm.Errorf(fsm.Forbidden,
			"node %s has left the cluster or was removed: its data directory cannot be used again", id)
	}

	// The peer may have just joined, so have Discover refresh the list.
	s.sawUnlisted.Store(true)
	if s.upToDate() {
		return &UnlistedError{id, fsm.Errorf(fsm.NotFound, "node %s is not in the member list of %s", id, s.id.Name)}
	}
	return &UnlistedError{id, fsm.Errorf(fsm.Unavailable,
		"node %s is not in the member list of %s, which may be stale: if this persists, restart %[2]s with --join "+
			"and the address of a current member", id, s.id.Name)}
}

// refresh sends this node's address to all known members and to the nodes at the join
// addresses, and adopts the newest member list. It returns the errors of all calls.
func (s *Service) refresh(ctx context.Context) error {
	callCtx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()

	peers := s.peers()
	lists := make([]identity.MemberList, len(peers))
	errs := make([]error, len(peers))
	var wg sync.WaitGroup
	for i, id := range peers {
		wg.Go(func() {
			lists[i], errs[i] = membersMethod.Send(callCtx, s.router, id, rpc.ControllerGroup,
				nodeAddress{s.conf.Advertise})
			if errs[i] == nil {
				s.setMembers(lists[i], false)
			}
		})
	}
	wg.Wait()

	// A member that has another address for this node may have heard from a copy of it; see AwaitCopy.
	own := make([]string, len(lists))
	for i, l := range lists {
		own[i] = l.Address[s.id.Node]
	}
	s.reportedAddresses.Store(&own)

	// If a member did not respond, another member may have learned its new address.
	var hints []string
	for i, id := range peers {
		if errs[i] == nil {
			continue
		}
		known, _ := s.conf.Book.Resolve(id)
		for _, l := range lists {
			if addr := l.Address[id]; addr != "" && addr != known && !slices.Contains(hints, addr) {
				hints = append(hints, addr)
			}
		}
	}
	return errors.Join(append(errs, s.ProbeAddresses(ctx, hints...))...)
}

// ProbeAddresses identifies the nodes at the join addresses and at hints, which are further addresses to try. If a
// member turns out to have moved to such an address, it records the new address.
//
// All members that this node knows may have been replaced, so an unknown node at a join address is asked for its member
// list. ProbeAddresses returns the errors of these requests only.
func (s *Service) ProbeAddresses(ctx context.Context, hints ...string) error {
	type move struct {
		id   fsm.NodeID
		from string
	}

	book := s.conf.Book
	listed := s.conf.joinAddresses(ctx)
	addrs := slices.Concat(listed, hints)
	moves := make([]move, len(addrs))
	errs := make([]error, len(addrs))
	var wg sync.WaitGroup
	for i, addr := range addrs {
		wg.Go(func() {
			id := s.identify(ctx, addr)
			if id == "" || id == s.id.Node || book.List().Left[id] {
				return
			}

			isJoinAddress := i < len(listed)
			if isJoinAddress && !book.Allows(id) {
				errs[i] = s.refreshAt(ctx, id, addr)
			}

			// A member has moved only if it no longer responds at its known address. Otherwise addr is
			// an alias, perhaps of several nodes.
			known, _ := book.Resolve(id)
			if known == addr || !book.Allows(id) {
				return
			}
			if s.identify(ctx, known) != id {
				moves[i] = move{id, known}
			}
		})
	}
	wg.Wait()

	moved := map[fsm.NodeID]string{}
	for i, m := range moves {
		// Probing takes seconds, in which the member may have announced a newer address.
		if current, _ := book.Resolve(m.id); m.id != "" && current == m.from {
			moved[m.id] = addrs[i]
		}
	}
	if len(moved) > 0 {
		s.learnAddresses(moved)
	}
	return errors.Join(errs...)
}

// identify returns the id of the node that responds at an address, or "" if no node of this cluster does.
func (s *Service) identify(ctx context.Context, addr string) fsm.NodeID {
	if addr == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	id, err := transport.Identify(ctx, s.conf.Dial, addr, s.id.Cluster, identity.OwnsID)
	if fsm.KindOf(err) == fsm.Forbidden {
		s.foreign.foundAt(addr)
	}
	return id
}

// refreshAt requests the member list from the node id at addr, and adopts it if it is newer. It is used for a node that
// is not in this node's own list.
func (s *Service) refreshAt(ctx context.Context, id fsm.NodeID, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	l, err := membersMethod.SendAt(ctx, s.link, id, addr, nodeAddress{s.conf.Advertise})
	if err == nil {
		s.setMembers(l, false)
	}
	return err
}

// serveMembers records the address that the authenticated caller reports for itself. It returns the member list as it
// was before that change, so that the caller learns of the address that a copy of it has reported; see AwaitCopy.
func (s *Service) serveMembers(
	_ context.Context, from fsm.NodeID, _ uint32, req nodeAddress,
) (identity.MemberList, error) {
	if len(req.Address) == 0 || len(req.Address) > table.MaxAddress {
		return identity.MemberList{}, fsm.Errorf(fsm.Invalid, "a node's address must be 1 to %d bytes",
			table.MaxAddress)
	}
	list := s.conf.Book.List()
	if list.Address[from] != req.Address {
		s.learnAddresses(map[fsm.NodeID]string{from: req.Address})
	}
	return list, nil
}

func (s *Service) learnAddresses(moved map[fsm.NodeID]string) {
	s.conf.Log.Warn("members have changed their addresses", "now", moved)
	if err := s.conf.Book.Learn(moved); err != nil {
		s.conf.Log.Error("failed to persist the members' addresses", "err", err)
	}
}

// UpdateMembers copies the membership of a controller state to the address book if it is newer, and disconnects the
// nodes that have left. The address book is this node's durable member list, which decides where it dials and which
// nodes may connect.
func (s *Service) UpdateMembers(st *controller.State) {
	var l identity.MemberList // an empty list only retries a failed write
	if st.MembersVersion() > s.conf.Book.List().Version {
		l = identity.MemberListOf(st)
	}
	s.setMembers(l, false)
}

// ResetMembers adopts the membership of a controller state that is known to be current. A starting node calls it once
// it has caught up with the leader. The state replaces the address book even if the book has a higher version, which is
// then from entries that an unsafe recovery of the controller has discarded.
func (s *Service) ResetMembers(st *controller.State) { s.setMembers(identity.MemberListOf(st), true) }

// setMembers updates the address book from the list l, and closes the connections of nodes that are no longer allowed.
// Unless authoritative is set, l is adopted only if it is newer than the book's list.
func (s *Service) setMembers(l identity.MemberList, authoritative bool) {
	removed, err := s.conf.Book.Update(l, authoritative)
	if err != nil {
		s.conf.Log.Error("failed to persist the members' addresses; retrying", "err", err)
	}
	for _, id := range removed {
		s.link.Drop(id)
	}
}

// AllowConfigured lets the nodes of the controller's Raft configuration connect, even if the member list lacks them,
// until that list is known to be current. It is called at startup, before the node accepts connections, because the
// stored list may be damaged or out of date.
func (s *Service) AllowConfigured() error {
	conf, err := s.meta.Raft().Configuration()
	var nodes []fsm.NodeID
	for _, server := range conf.Servers {
		nodes = append(nodes, server.Replica.Node)
	}
	s.conf.Book.AllowConfigured(nodes)
	return err
}
