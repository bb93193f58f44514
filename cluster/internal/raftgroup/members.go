package raftgroup

import (
	"fmt"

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
	// Log summarizes the committed entries of the leader that reported it.
	Log Terms `cbor:"5,keyasint,omitempty"`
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

// Configuration returns the newest configuration this replica knows. Its Servers must not be modified.
func (g *Group) Configuration() (Configuration, error) {
	newest, committed := g.fsm.configs.newest()
	c := newest.parsed
	c.Committed = committed
	return c, newest.err
}

// AddedSince reports whether this replica is a member of a configuration that is newer than reported, which came from a
// leader. An uncommitted configuration from a term before that leader's does not count, whatever its index.
//
// A node asks this before it deletes a replica that is absent from reported, because the leader may have added the
// replica again meanwhile. AddedSince may be called after Close.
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

// AddNonvoter adds a non-voter, as the leader, and returns once the change is committed. prev is the index of the
// configuration that the change was planned from. If the configuration has changed since, nothing happens and an error
// is returned.
func (g *Group) AddNonvoter(r fsm.Replica, prev uint64) error {
	g.trans.progress.reset(r.String(), g.trans.now()) // it may be a former member that has since deleted its data
	return g.await(g.raft.AddNonvoter(raft.ServerID(r.String()), raft.ServerAddress(r.String()), prev, changeTimeout))
}

// AddVoter adds or promotes a voter; see AddNonvoter.
func (g *Group) AddVoter(r fsm.Replica, prev uint64) error {
	// The change may need the new voter's acknowledgment, so it must not wait behind a batch.
	g.expedite(g.Term(), r.String(), g.Last()+1)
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
