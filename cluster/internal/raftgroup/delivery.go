package raftgroup

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"cairn/cluster/internal/clock"
	"cairn/fsm"
)

// With Config.DeliverOnDemand, a leader departs from the library's schedule of messages in two ways:
//
//   - Batches. The library sends each entry to each member at once, so that with 50 members, 50 disks sync it. No
//     commit depends on a non-voter, which therefore gets one append in each heartbeat interval, unless an entry is
//     urgent for it.
//   - Commit notices. A follower learns that an entry is committed only from the next append, which an idle leader
//     sends after a second or two. So the leader sends a commit notice, which is an append without entries.
//
// To Raft a batch is network delay, and a commit notice is an ordinary message, so neither has a bearing on safety.

// delivery is the leader's state of batches and commit notices for one follower. It is part of a Peer.
type delivery struct {
	urgent     uint64        // the entries up to this index do not wait for a batch
	release    chan struct{} // closed to send the waiting batch early; nil once it is closed
	commitSent uint64        // the highest commit index that the follower was sent, and could apply
	notifying  bool          // a commit notice is in flight
}

// Deliver makes followers apply the log up to index, which must be committed, without the usual delay. That concerns
// the voters, and the non-voters for which the function to returns true. Deliver does not block, and does nothing
// unless this replica leads. If a message is lost, the library's next append replaces it.
func (g *Group) Deliver(index uint64, to func(Server) bool) {
	term := g.Term()
	conf, _ := g.Configuration() // empty on error
	for _, s := range conf.Servers {
		if s.Replica == g.Replica() {
			continue
		}
		if to(s) {
			g.expedite(term, s.Replica.String(), index)
		}
		g.sendCommitNotice(term, s.Replica.String()) // a batch may have delivered the entry before its commit
	}
}

// Redeliver is Deliver for the replica of one node, which waits to apply index for a linearizable read. The node may
// have restarted, and so have forgotten the commit index that it was sent, which is therefore sent again.
func (g *Group) Redeliver(index uint64, node fsm.NodeID) {
	term := g.Term()
	conf, _ := g.Configuration() // empty on error
	for _, s := range conf.Servers {
		if s.Replica.Node != node || s.Replica == g.Replica() {
			continue
		}
		name := s.Replica.String()
		g.trans.progress.update(term, name, func(p *Peer) { p.commitSent = min(p.commitSent, index-1) })
		g.expedite(term, name, index)
		g.sendCommitNotice(term, name)
	}
}

// expedite makes the entries up to index urgent for a follower, so that they do not wait for a batch. If a batch is
// already waiting and the follower lacks an urgent entry, the batch is sent now.
func (g *Group) expedite(term uint64, follower string, index uint64) {
	g.trans.progress.update(term, follower, func(p *Peer) {
		p.urgent = max(p.urgent, index)
		if p.release != nil && p.urgent > p.Match {
			close(p.release)
			p.release = nil
		}
	})
}

// awaitBatch delays an append to a non-voter until the next heartbeat, with which it shares a network write, and then
// adds the entries that have arrived meanwhile. It does not delay an append that is full, has urgent entries, or goes
// to a voter.
func (g *Group) awaitBatch(to raft.ServerID, q *raft.AppendEntriesRequest) error {
	if !g.isNonvoter(to) || len(q.Entries) >= maxEntries {
		return nil
	}

	// A follower that is catching up gets its appends at once. And a follower bounds the age of its state by its last
	// append, so the gap between two appends must not exceed that of an idle leader.
	var wait time.Duration
	release := make(chan struct{})
	g.trans.progress.update(q.Term, string(to), func(p *Peer) {
		if p.Match == q.PrevLogEntry && p.urgent <= p.Match {
			wait = min(clock.Next(g.trans.beat, g.trans.phase), time.Until(p.CaughtUpAt.Add(2*commitTimeout)))
			p.release = release
		}
	})
	if wait <= 0 {
		return nil
	}
	return g.deferAppend(q, wait, release)
}

func (g *Group) isNonvoter(id raft.ServerID) bool {
	newest, _ := g.fsm.configs.newest()
	return slices.ContainsFunc(newest.conf.Servers, func(s raft.Server) bool {
		return s.ID == id && s.Suffrage == raft.Nonvoter
	})
}

// sendCommitNotice sends the commit index, in the background, to a follower that has entries which it does not know to
// be committed. It does nothing unless this replica leads in term. Only one notice to a follower is in flight, and when
// that notice ends, the next is sent if it is needed.
//
// Beyond the entries that it has acknowledged, the follower may still have entries of an earlier leader, which a higher
// commit index would wrongly commit. The notice's index therefore stops at the last acknowledged entry, and the notice
// has the usual check of the previous entry.
func (g *Group) sendCommitNotice(term uint64, follower string) {
	if !g.LeadsIn(term) {
		return
	}

	commit := g.opened.Load().CommitIndex()
	var index uint64
	g.trans.progress.update(term, follower, func(p *Peer) {
		if !p.notifying && min(commit, p.Match) > p.commitSent {
			index = min(commit, p.Match)
			p.commitSent = index
			p.notifying = true
		}
	})
	if index == 0 {
		return
	}

	q := &raft.AppendEntriesRequest{
		Term:              term,
		PrevLogEntry:      index,
		PrevLogTerm:       g.termAt(index),
		LeaderCommitIndex: index,
	}
	go func() {
		// After the end of the term, the values above may be those of another leader.
		if q.PrevLogTerm != 0 && g.LeadsIn(term) {
			_, _ = g.trans.sendEmpty(raft.ServerAddress(follower), q, appendTimeout)
		}
		g.trans.progress.update(term, follower, func(p *Peer) { p.notifying = false })
		g.sendCommitNotice(term, follower)
	}()
}
