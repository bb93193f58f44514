package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

const (
	// electionTimeout is long enough to avoid elections on a fully loaded machine.
	electionTimeout = 2 * time.Second
	// applyTimeout bounds the time that an entry waits to be proposed.
	applyTimeout = 10 * time.Second
	// peerConnections is the size of the connection pool per peer.
	peerConnections = 3
)

// raftPeer is a member of the Raft baseline, the simplest replicated service on hashicorp/raft:
// one group, a log in bbolt, and a counter as its state. Peers do not authenticate each other,
// so they listen on loopback only.
type raftPeer struct {
	raft      *raft.Raft
	log       *raftboltdb.BoltStore
	transport *raft.NetworkTransport
}

// openPeer starts a peer that belongs to no group yet, in an empty directory.
func openPeer(dir string) (*raftPeer, error) {
	transport, err := raft.NewTCPTransport("127.0.0.1:0", nil, peerConnections, electionTimeout, io.Discard)
	if err != nil {
		return nil, fmt.Errorf("listen: %w", err)
	}
	log, err := raftboltdb.NewBoltStore(filepath.Join(dir, "raft.db"))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open the log: %w", err), transport.Close())
	}
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(transport.LocalAddr())
	c.HeartbeatTimeout = electionTimeout
	c.ElectionTimeout = electionTimeout
	c.LeaderLeaseTimeout = electionTimeout
	c.LogOutput = io.Discard
	r, err := raft.NewRaft(c, &counter{}, log, log, raft.NewDiscardSnapshotStore(), transport)
	if err != nil {
		return nil, errors.Join(err, log.Close(), transport.Close())
	}
	return &raftPeer{raft: r, log: log, transport: transport}, nil
}

// Addr is where other peers reach this one, as host:port.
func (p *raftPeer) Addr() string { return string(p.transport.LocalAddr()) }

// Bootstrap forms a group with the other peers and waits until this peer is its leader.
func (p *raftPeer) Bootstrap(others []string) error {
	var c raft.Configuration
	for _, addr := range append([]string{p.Addr()}, others...) {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(addr), Address: raft.ServerAddress(addr)})
	}
	if err := p.raft.BootstrapCluster(c).Error(); err != nil {
		return err
	}
	select {
	case <-p.raft.LeaderCh(): // only this peer has the configuration, so it wins the election
	case <-time.After(applyTimeout):
		return errors.New("the group has no leader")
	}
	return p.raft.Barrier(applyTimeout).Error()
}

// Apply counts an entry, and returns the count once the entry is committed.
func (p *raftPeer) Apply(entry []byte) (uint64, error) {
	f := p.raft.Apply(entry, applyTimeout)
	if err := f.Error(); err != nil {
		return 0, err
	}
	return f.Response().(uint64), nil
}

// Close stops the peer.
func (p *raftPeer) Close() error {
	return errors.Join(p.raft.Shutdown().Error(), p.transport.Close(), p.log.Close())
}

// counter is the state machine. It counts entries.
type counter struct{ n uint64 }

func (c *counter) Apply(*raft.Log) any {
	c.n++
	return c.n
}

func (c *counter) Snapshot() (raft.FSMSnapshot, error) { return emptySnapshot{}, nil }
func (c *counter) Restore(r io.ReadCloser) error       { return r.Close() }

// emptySnapshot stores nothing, because the baseline never restarts.
type emptySnapshot struct{}

func (emptySnapshot) Persist(s raft.SnapshotSink) error { return s.Close() }
func (emptySnapshot) Release()                          {}
