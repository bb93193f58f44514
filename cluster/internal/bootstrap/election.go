// Package bootstrap elects the one node, among identical nodes with empty data directories, that
// creates their cluster. cluster/DESIGN.md has the safety argument.
//
// There is one kind of message: a node polls its peers for their [Status]. [Election] is the pure
// protocol, and [Poller] finds the peers. The caller makes each change of [State] durable before
// it publishes the next Status.
package bootstrap

import (
	"cmp"
	"fmt"
	"slices"

	"cairn/fsm"
)

// Limits of the number of expected nodes. A single node could not tell a first start from the
// loss of its disk while the others are unreachable.
const (
	MinExpect = 2
	MaxExpect = 64
)

// Vote is a promise to support one candidacy, and no other candidacy until the first has ended.
type Vote struct {
	Node fsm.NodeID `cbor:"1,keyasint,omitempty" json:"node"`
	Name string     `cbor:"2,keyasint,omitempty" json:"name"`
	// Round numbers the node's candidacies from 1. It is 0 if the node is a member of a cluster.
	Round uint64 `cbor:"3,keyasint,omitempty" json:"round"`
}

// State is the durable state of an Election.
type State struct {
	Round uint64 `json:"round"`         // of this node's last candidacy
	Vote  Vote   `json:"vote,omitzero"` // zero if the node is free to vote
}

// Status is what a node reports about itself.
type Status struct {
	Node    fsm.NodeID `cbor:"1,keyasint,omitempty" json:"node"`
	Name    string     `cbor:"2,keyasint,omitempty" json:"name"`
	Address string     `cbor:"3,keyasint,omitempty" json:"address"`
	Cluster string     `cbor:"4,keyasint,omitempty" json:"cluster,omitempty"` // empty unless the node is a member
	Expect  int        `cbor:"5,keyasint,omitempty" json:"expect,omitempty"`  // 0 if the node only joins
	Vote    Vote       `cbor:"6,keyasint,omitempty" json:"vote,omitzero"`
}

func (s Status) isMember() bool    { return s.Cluster != "" }
func (s Status) isCandidate() bool { return s.Vote.Node == s.Node }

// ends reports whether a peer's status shows that the vote v is no longer needed. Either the candidate has withdrawn,
// or it has lost its disk, so that its name now belongs to another node id.
func (s Status) ends(v Vote) bool {
	if s.Node == v.Node {
		return !s.isMember() && s.Vote != v
	}
	return !s.isMember() && s.Name == v.Name
}

// Peer is a response to a poll.
type Peer struct {
	Status
	At string // the address that was dialed
}

// View is the result of one poll. Polls must not overlap, so that a later view never shows an
// earlier state of a node.
type View struct {
	// Peers may include this node, and a node more than once.
	Peers []Peer
	// Silent has an error for each listed address that gave no status.
	Silent []error
}

// Decision is the result of a view. At most one of Bootstrap and Join is set.
type Decision struct {
	// Bootstrap means that this node is elected. It must never report its Status again, unless it
	// fails before its cluster's identity is durable.
	Bootstrap bool
	// Join lists members of the cluster to join.
	Join []Peer
	// Reason says what the node is waiting for otherwise.
	Reason string
}

// Election is one node's part in the election.
//
// Invariants:
//
//  1. A vote is given up only when its candidacy has ended, or for a cluster that exists.
//  2. A candidacy that has ended never resumes.
//  3. A candidate is elected only if a quorum held votes for it at one instant.
type Election struct {
	Self  Status // without Vote
	State State

	supporters []fsm.NodeID // the peers that voted for this candidacy in the previous view
}

// Status returns what this node reports.
func (e *Election) Status() Status {
	s := e.Self
	s.Vote = e.State.Vote
	return s
}

// Step advances the election by the result of one poll, and returns what the node must do: create the cluster, join an
// existing cluster, or wait and poll again. It may change e.State, which the caller must make durable before it
// publishes the next Status.
func (e *Election) Step(v View) Decision {
	previous := e.supporters
	e.supporters = nil
	peers := e.others(v.Peers)

	// If a cluster exists, there is nothing to elect.
	if members := slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool { return !p.isMember() }); len(members) > 0 {
		return e.join(members)
	}

	// Votes refer to nodes by id and by name, so both must be unique.
	if reason := e.ambiguity(peers); reason != "" {
		return Decision{Reason: reason}
	}

	if slices.ContainsFunc(peers, func(p Peer) bool { return p.ends(e.State.Vote) }) {
		e.State.Vote = Vote{}
	}
	if e.Self.Expect == 0 {
		return Decision{Reason: "waiting for a member of the cluster to respond"}
	}

	// If more nodes are started than expected, two disjoint sets could each reach Expect. The quorum is
	// therefore also a majority of all known nodes, which is safe for any number if the views are complete.
	known := 1 + len(peers) + len(v.Silent)
	quorum := max(e.Self.Expect, known/2+1)
	voters := slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool { return p.Expect != e.Self.Expect })
	e.vote(voters, quorum)

	// The responses of one poll are not simultaneous, so they do not show that a quorum held votes at one instant
	// (invariant 3). A vote that is seen in two consecutive polls was held between them, and only such votes count.
	confirmed := 1
	for _, p := range voters {
		if e.Status().isCandidate() && p.Vote == e.State.Vote {
			e.supporters = append(e.supporters, p.Node)
			if slices.Contains(previous, p.Node) {
				confirmed++
			}
		}
	}
	if confirmed >= quorum {
		return Decision{Bootstrap: true}
	}
	return Decision{Reason: e.reason(len(peers), len(voters), quorum)}
}

// others returns the peers without this node and without repetitions, in the order of their ids.
func (e *Election) others(all []Peer) []Peer {
	same := func(a, b Status) bool {
		return a.Node == b.Node && a.Name == b.Name && a.Address == b.Address && a.Cluster == b.Cluster
	}
	peers := slices.DeleteFunc(slices.Clone(all), func(p Peer) bool { return same(p.Status, e.Self) })
	slices.SortStableFunc(peers, func(a, b Peer) int { return cmp.Compare(a.Node, b.Node) })
	return slices.CompactFunc(peers, func(a, b Peer) bool { return same(a.Status, b.Status) })
}

// join returns the decision to join the cluster of the given members, or to wait if they belong to different clusters.
// It also votes for a member, so that this node elects no other node even if the cluster becomes unreachable.
func (e *Election) join(members []Peer) Decision {
	first := members[0]
	hasVote := func(m Peer) bool { return m.Node == e.State.Vote.Node && e.State.Vote.Round == 0 }
	if !slices.ContainsFunc(members, hasVote) {
		e.State.Vote = Vote{Node: first.Node, Name: first.Name}
	}

	if i := slices.IndexFunc(members, func(m Peer) bool { return m.Cluster != first.Cluster }); i >= 0 {
		return Decision{
			Reason: fmt.Sprintf("%s and %s belong to different clusters: list the nodes of only one in --join",
				first.Name, members[i].Name),
		}
	}
	return Decision{Join: members}
}

// ambiguity describes two nodes that cannot be distinguished, or returns "".
func (e *Election) ambiguity(peers []Peer) string {
	ids := map[fsm.NodeID]string{e.Self.Node: e.Self.Name}
	names := map[string]bool{e.Self.Name: true}
	for _, p := range peers {
		if other, ok := ids[p.Node]; ok {
			return fmt.Sprintf("%s and %s have copies of one data directory: stop one and give it a new directory",
				other, p.Name)
		}
		if names[p.Name] {
			return fmt.Sprintf("two nodes have the name %q: give each its own with --name", p.Name)
		}
		ids[p.Node] = p.Name
		names[p.Name] = true
	}
	return ""
}

// vote updates this node's vote. If the node is free to vote, it supports the candidate with the lowest id. Without a
// candidate it becomes a candidate itself, provided that it sees a quorum. A candidate withdraws in favor of a
// candidate with a lower id, so that split votes converge.
func (e *Election) vote(voters []Peer, quorum int) {
	free := e.State.Vote == Vote{}
	i := slices.IndexFunc(voters, Peer.isCandidate) // the candidate with the lowest id
	yields := func() bool { return e.Status().isCandidate() && voters[i].Node < e.Self.Node }
	switch {
	case i >= 0 && (free || yields()):
		e.State.Vote = voters[i].Vote
	case free && 1+len(voters) >= quorum:
		e.State.Round++
		e.State.Vote = Vote{Node: e.Self.Node, Name: e.Self.Name, Round: e.State.Round}
	}
}

// reason describes what a node that is not elected is waiting for.
func (e *Election) reason(peers, voters, quorum int) string {
	vote := e.State.Vote
	switch {
	case vote.Node != "" && vote.Round == 0:
		return fmt.Sprintf("waiting for a member of the cluster to respond; %s was one", vote.Name)
	case 1+voters < quorum && voters < peers:
		return fmt.Sprintf("waiting for peers: found %d of %d nodes, and %d with another --bootstrap-expect",
			1+voters, quorum, peers-voters)
	case 1+voters < quorum && quorum > e.Self.Expect:
		return fmt.Sprintf("waiting for peers: found %d of %d nodes, a majority of the addresses in --join",
			1+voters, quorum)
	case 1+voters < quorum:
		return fmt.Sprintf("waiting for peers: found %d of %d nodes", 1+voters, quorum)
	case vote.Node == e.Self.Node:
		return fmt.Sprintf("waiting for votes to bootstrap the cluster: %d of %d", 1+len(e.supporters), quorum)
	}
	return fmt.Sprintf("waiting for %s to bootstrap the cluster", vote.Name)
}
