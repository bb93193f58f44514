package raftgroup

import (
	"time"

	"github.com/hashicorp/raft"

	"cairn/cluster/delay"
	"cairn/cluster/internal/clock"
	"cairn/fsm"
)

// beatsPerTimeout is the number of heartbeat intervals in a heartbeat timeout. The default lease
// spans three.
const beatsPerTimeout = 4

func isHeartbeat(q *raft.AppendEntriesRequest) bool {
	return q.PrevLogEntry == 0 && len(q.Entries) == 0
}

// awaitBeat delays a heartbeat until the node's next tick. Raft sends one per group and follower
// at random intervals of 10 to 20% of the heartbeat timeout; aligning them lets the heartbeats,
// and their responses, share a network write. A follower that has not responded for an interval
// gets its heartbeat immediately, so that it learns of a new leader quickly.
//
// No lease depends on a non-voter. So an overloaded leader holds its heartbeat back for as long as it responds to the
// other appends, of which even an idle leader sends one in every second or two.
func (t *Transport) awaitBeat(term uint64, id raft.ServerID, to string) {
	silence := func() time.Duration { return t.now().Sub(t.progress.Peer(term, to).LastResponse) }
	for t.patience.Overloaded() && t.isNonvoter(id) && silence() < maxAppendGap+t.patience.Extra() {
		if !delay.Sleep(t.ctx, maxAppendGap) {
			return
		}
	}

	if t.beat > 0 && silence() < t.beat {
		delay.Sleep(t.ctx, clock.Next(t.beat, t.phase))
	}
}

// vouch extends the lease by the node's patience, for which the library has no setting. A leader without spare CPU
// reads its voters' responses late. It would step down although they follow it, and its group would have no leader for
// seconds.
//
// If a voter has responded within the patience, vouch sends the heartbeat q in the background and returns true. Raft is
// then told that the voter has responded. It uses that only for the lease, on which no commit and no read depends.
func (t *Transport) vouch(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest) (vouched bool) {
	patience := t.patience.Extra()
	if patience == 0 || t.isNonvoter(id) {
		return false
	}

	send := false
	t.progress.update(q.Term, string(to), func(p *Peer) {
		vouched = t.now().Sub(p.LastResponse) < patience
		send = vouched && !p.beating
		p.beating = p.beating || send
	})
	if vouched {
		t.vouchedIn.Store(q.Term)
	}
	if send {
		go func(q raft.AppendEntriesRequest) {
			_ = t.sendAppend(id, to, &q, new(raft.AppendEntriesResponse)) // after an error, the patience runs out
			t.progress.update(q.Term, string(to), func(p *Peer) { p.beating = false })
		}(*q)
	}
	return vouched
}

// backdate returns the timestamp of an append that is sent in term. A follower assumes that a majority followed the
// sender at most one lease before that time; see Group.Staleness. After vouch, the time may have to be earlier for
// that. It is 0 if no time is known.
func (t *Transport) backdate(term uint64, now fsm.Time) fsm.Time {
	if t.vouchedIn.Load() != term {
		return now
	}
	overrun, known := t.leaseOverrun()
	if !known {
		return 0
	}
	return fsm.TimeOf(now.Std().Add(-overrun))
}

// leaseOverrun returns by how much the time since a majority followed this leader exceeds the lease.
func (g *Group) leaseOverrun() (_ time.Duration, known bool) {
	age, known := g.sinceQuorumContact()
	return max(age-g.conf.Timing.Lease, 0), known
}

// reclaim starts an election if an overloaded replica has stepped down from the term led, although it has heard of no
// later term. Its lease has then run out in a pause that gave vouch no chance, such as a garbage collection. Its
// followers would wait for their timeouts, and the group would have no leader for seconds.
func (g *Group) reclaim(led uint64) {
	conf, _ := g.Configuration() // empty on error
	self, _ := conf.Has(g.Replica())
	silence, _ := g.sinceQuorumContact()
	lapsed := silence >= g.conf.Timing.Lease && max(g.Term(), g.trans.heardTerm.Load()) == led
	if lapsed && g.trans.patience.Overloaded() && self.Voter && g.raft.State() == raft.Follower {
		g.trans.campaign()
	}
}

// hear records the term of a peer's message before Raft gets it. Raft steps down before it shows a later term, and
// after a response it may not show that term at all.
func (t *Transport) hear(term uint64) {
	for known := t.heardTerm.Load(); term > known && !t.heardTerm.CompareAndSwap(known, term); {
		known = t.heardTerm.Load()
	}
}
