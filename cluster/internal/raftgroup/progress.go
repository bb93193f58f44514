package raftgroup

import (
	"sync"
	"time"

	"cairn/fsm"
)

// Progress holds replication state that hashicorp/raft does not expose, derived from the messages
// that pass through the transport: each follower's match index on a leader, and the age of the
// state on a follower.
type Progress struct {
	mu        sync.Mutex
	term      uint64 // term to which peers applies
	peers     map[string]Peer
	snapshots map[string]int       // snapshots in flight, by follower
	resetAt   map[string]time.Time // when each follower was last reset in this term

	watermarks map[fsm.NodeID]Watermark // unlike peers, they outlast a term

	// last is the append that was accepted last, whatever its timestamp. If the latest timestamp won, an append from a
	// leader whose clock was an hour ahead would count for an hour.
	last acceptedAppend
	// applied is an earlier append, whose commit index is applied. It bounds the age of the state while the entries
	// that last has committed are still being applied.
	applied acceptedAppend
}

type acceptedAppend struct {
	commit   uint64    // leader's commit index
	sent     fsm.Time  // leader's clock at sending
	received time.Time // local clock at receipt
}

// maxAppendGap is the longest gap between the appends of an idle leader, with a margin. After a longer gap the follower
// is catching up, and leaves stale reads to other replicas.
const maxAppendGap = 3 * commitTimeout

// Peer is a leader's view of one follower.
type Peer struct {
	Match                uint64    // last index known to match the leader's log
	LastResponse         time.Time // when it last responded to an append; zero if never
	LastRequest          time.Time // when that append was sent
	CaughtUpAt           time.Time // its log has everything committed at this time; zero if unknown
	ResponsiveSince      time.Time // start of the current run of responses at most contactGap apart
	SendingSnapshot      bool      // a snapshot is in flight, during which it responds to nothing else
	PendingSince         time.Time // when the oldest unanswered append, other than a heartbeat, was sent; zero if none
	TransferFailed       bool      // a leadership transfer to it failed
	AppendsSinceTransfer int       // appends that it has responded to since then

	beating bool // a heartbeat of Transport.vouch is in flight
	delivery
	checkState
}

// contactGap is the gap between responses that resets Peer.ResponsiveSince.
const contactGap = 2 * time.Second

func newProgress() *Progress {
	return &Progress{
		peers:      map[string]Peer{},
		snapshots:  map[string]int{},
		resetAt:    map[string]time.Time{},
		watermarks: map[fsm.NodeID]Watermark{},
	}
}

// beginSnapshot marks a snapshot to a follower as in flight until done is called.
func (p *Progress) beginSnapshot(replica string) (done func()) {
	add := func(n int) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.snapshots[replica] += n
		if p.snapshots[replica] == 0 {
			delete(p.snapshots, replica)
		}
	}
	add(1)
	return func() { add(-1) }
}

// recordResponse records a follower's response to a request sent in term, and calls apply to update the peer. It
// ignores the response if the request was sent before the follower's last reset: that response comes from a member that
// has since been removed.
func (p *Progress) recordResponse(term uint64, replica string, sent, now time.Time, apply func(*Peer)) {
	p.update(term, replica, func(peer *Peer) {
		if !sent.After(p.resetAt[replica]) {
			return
		}
		if now.Sub(peer.LastResponse) > contactGap {
			peer.ResponsiveSince = now
		}
		peer.LastResponse = now
		peer.LastRequest = sent
		apply(peer)
	})
}

// recordRequest records that an append other than a heartbeat is being sent.
func (p *Progress) recordRequest(term uint64, replica string, now time.Time) {
	p.update(term, replica, func(peer *Peer) {
		if peer.PendingSince.IsZero() {
			peer.PendingSince = now
		}
	})
}

// update changes a follower's state, unless term is outdated. A new term clears all state, because
// match indexes are valid only within a term.
func (p *Progress) update(term uint64, replica string, change func(*Peer)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if term < p.term {
		return
	}
	if term > p.term {
		p.term = term
		clear(p.peers)
		clear(p.resetAt)
	}

	peer := p.peers[replica]
	change(&peer)
	p.peers[replica] = peer
}

// reset discards a follower's state and invalidates the requests in flight to it. The leader calls it before it adds a
// member, because a former member of the same name may have deleted its log since.
func (p *Progress) reset(replica string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.peers, replica)
	p.resetAt[replica] = now
}

// recordAppend records that this follower has accepted an append, from which age bounds the age of its state. commit
// and sent are the leader's commit index and timestamp in the append, and applied is the replica's applied index.
func (p *Progress) recordAppend(commit uint64, sent fsm.Time, now time.Time, applied uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if applied >= p.last.commit {
		p.applied = p.last
	}
	p.last = acceptedAppend{commit, sent, now}
}

// Peer returns a follower's state in term. It is empty until the first append in that term.
func (p *Progress) Peer(term uint64, replica string) Peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	var peer Peer
	if term == p.term {
		peer = p.peers[replica]
	}
	peer.SendingSnapshot = p.snapshots[replica] > 0
	return peer
}

// lastRequest returns the send time of the last append that a follower responded to. It returns zero if the follower
// has not responded in the last term that this replica led.
func (p *Progress) lastRequest(replica string) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.peers[replica].LastRequest
}

// applyLag returns the distance from applied to the commit index in the last append. ok is false
// before the first append.
func (p *Progress) applyLag(applied uint64) (entries uint64, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last.commit - min(applied, p.last.commit), p.last.sent != 0
}

// age returns the age of the last accepted append whose commit index is applied. It measures that age twice, from the
// leader's timestamp to wall and from the local time of receipt to now, and returns the greater result, because either
// clock may be wrong.
//
// ok is false if there is no such append within maxAppendGap of the last append. It is also false if the append's
// timestamp is more than skew in the future, which leaves its transit time unbounded.
func (p *Progress) age(applied uint64, wall, now time.Time, skew time.Duration) (age time.Duration, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	// Under load, the entries that the last append committed are often still being applied.
	a := p.last
	if applied < a.commit && a.received.Sub(p.applied.received) <= maxAppendGap {
		a = p.applied
	}

	sinceSent := wall.Sub(a.sent.Std())
	ok = a.sent != 0 && applied >= a.commit && sinceSent >= -skew
	return max(sinceSent, now.Sub(a.received)), ok
}
