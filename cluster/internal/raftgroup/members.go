package raftgroup

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// Server is one member of a group's configuration.
type Server struct {
	Replica fsm.Replica `cbor:"1,keyasint,omitempty"`
	Voter   bool        `cbor:"2,keyasint,omitempty"`
}

// Configuration is the newest configuration in a replica's log. Committed reports whether its
// entry is known to be committed.
type Configuration struct {
	Servers   []Server `cbor:"1,keyasint,omitempty"`
	Index     uint64   `cbor:"2,keyasint,omitempty"`
	Committed bool     `cbor:"3,keyasint,omitempty"`
	Term      uint64   `cbor:"4,keyasint,omitempty"` // term of the leader that reported it; 0 if it was read locally
}

// Has returns the server for r, if r is a member.
func (c Configuration) Has(r fsm.Replica) (Server, bool) {
	for _, s := range c.Servers {
		if s.Replica == r {
			return s, true
		}
	}
	return Server{}, false
}

// Configuration returns the newest configuration this replica knows.
func (g *Group) Configuration() (Configuration, error) {
	newest, committed := g.fsm.configs.newest()
	c, err := configuration(newest.index, newest.conf)
	c.Committed = committed
	return c, err
}

// AddedSince reports whether this replica is a member of a configuration newer than one that a
// leader reported. An uncommitted configuration from an earlier term does not count, whatever its
// index. It may be called after Close.
func (g *Group) AddedSince(reported Configuration) bool {
	return g.fsm.configs.has(raft.ServerID(g.conf.Replica.String()), reported.Index, reported.Term)
}

// configuration converts the library's configuration.
func configuration(index uint64, conf raft.Configuration) (Configuration, error) {
	c := Configuration{Index: index}
	for _, s := range conf.Servers {
		r, err := fsm.ParseReplica(string(s.ID))
		if err != nil {
			return Configuration{}, fmt.Errorf("configuration %d: %w", index, err)
		}
		c.Servers = append(c.Servers, Server{r, s.Suffrage == raft.Voter})
	}
	return c, nil
}

// AddNonvoter adds a non-voter and returns once the change is committed. prev is the index of the
// configuration that the change was planned from. If the configuration has changed since, nothing
// happens and an error is returned.
func (g *Group) AddNonvoter(r fsm.Replica, prev uint64) error {
	g.trans.peers.reset(r.String(), g.trans.now()) // it may be a former member that has since deleted its data
	return g.await(g.raft.AddNonvoter(raft.ServerID(r.String()), raft.ServerAddress(r.String()), prev, changeTimeout))
}

// AddVoter adds or promotes a voter; see AddNonvoter.
func (g *Group) AddVoter(r fsm.Replica, prev uint64) error {
	return g.await(g.raft.AddVoter(raft.ServerID(r.String()), raft.ServerAddress(r.String()), prev, changeTimeout))
}

// Demote makes a voter a non-voter; see AddNonvoter.
func (g *Group) Demote(r fsm.Replica, prev uint64) error {
	return g.await(g.raft.DemoteVoter(raft.ServerID(r.String()), prev, changeTimeout))
}

// Remove removes a member; see AddNonvoter.
func (g *Group) Remove(r fsm.Replica, prev uint64) error {
	return g.await(g.raft.RemoveServer(raft.ServerID(r.String()), prev, changeTimeout))
}

// changeTimeout bounds the wait for Raft's main loop to accept a change.
const changeTimeout = enqueueTimeout

// transferDrainAppends is the number of appends after which the library has consumed a pending
// transfer signal with a probability of 99.9%.
const transferDrainAppends = 10

// TransferTo transfers leadership to a voter that is caught up. Run one transfer at a time, and
// only to a live peer, or the library can block; see Wedged.
func (g *Group) TransferTo(r fsm.Replica) error {
	term := g.Term()
	name := r.String()
	// The library signals the peer's replication goroutine through a one-slot channel, which
	// competes with the next append in a select. While the signal of a failed transfer is still
	// there, a second transfer cannot send its own, and blocks forever if leadership is lost.
	peer := g.trans.peers.Peer(term, name)
	if peer.SendingSnapshot ||
		peer.TransferFailed && !peer.PendingSince.IsZero() && peer.AppendsSinceTransfer < transferDrainAppends {
		return fmt.Errorf(
			"replica %s is receiving a snapshot or has not recovered from a failed leadership transfer", name,
		)
	}
	g.trans.deferral.suspended.Store(true)
	defer g.trans.deferral.suspended.Store(false)
	err := g.await(g.raft.LeadershipTransferToServer(raft.ServerID(name), raft.ServerAddress(name)))
	if err != nil {
		g.trans.peers.update(term, name, func(p *Peer) {
			p.TransferFailed = true
			p.AppendsSinceTransfer = 0
		})
	}
	return err
}

// LastOf asks another member for the last index of its log.
func (g *Group) LastOf(r fsm.Replica, timeout time.Duration) (uint64, error) {
	return g.trans.probe(raft.ServerAddress(r.String()), 0, timeout)
}

// Campaign starts an election and reports whether it did. The caller suspects that leader, elected
// in term, has failed. A wrong suspicion costs only a leader change.
//
// The replica must be a voter in the follower state that has not campaigned in its current term.
// It must either follow leader in term, or be in a later term without a leader. The latter happens
// when a candidate with a shorter log has raised the term but cannot win.
//
// The library checks none of this: TimeoutNow sent to a non-voter or to the leader deposes a
// healthy leader.
func (g *Group) Campaign(term uint64, leader fsm.Replica) bool {
	conf, err := g.Configuration()
	if err != nil {
		return false
	}
	self, in := conf.Has(g.conf.Replica)
	now := g.Term()
	follows := g.Leader()
	leaderless := now == term && follows == leader || now > term && follows.IsZero()
	if !in || !self.Voter || leader == g.conf.Replica || g.raft.State() != raft.Follower || !leaderless {
		return false
	}
	if last := g.campaignTerm.Load(); last >= now || !g.campaignTerm.CompareAndSwap(last, now) {
		return false
	}
	g.trans.campaign()
	return true
}
