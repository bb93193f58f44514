package raftgroup

import (
	"sync"
	"time"

	"cairn/fsm"
)

// Progress is what the transport learns from the messages that pass through it
// and hashicorp/raft does not tell: how far each follower's log matches the
// leader's, and, on a follower, how old its state may be.
type Progress struct {
	mu     sync.Mutex
	term   uint64 // of what peers tell
	peers  map[string]Peer
	fills  map[string]int       // snapshots on their way, by follower
	forgot map[string]time.Time // when a follower was forgotten in this term

	// Of the append that was accepted last. By the times alone an earlier one would count
	// for an hour if the leader's clock had been an hour ahead then.
	commit uint64    // leader's commit index
	sent   fsm.Time  // leader's clock when it sent it
	came   time.Time // when it was here
}

// Peer is one follower as its leader sees it.
type Peer struct {
	Match                uint64    // index up to which its log equals the leader's; falls when the log is cut
	LastResponse         time.Time // when it last answered an append; zero: never
	LastRequest          time.Time // when that append was sent
	CaughtUpAt           time.Time // its log has all that was committed then; zero: never seen
	ResponsiveSince      time.Time // since when it answers without a gap of more than contactGap
	SendingSnapshot      bool      // a snapshot is on its way to it: it answers nothing else meanwhile
	PendingSince         time.Time // since when it owes the answer to an append that is no heartbeat; zero: it does not
	TransferFailed       bool      // a transfer of the leadership to it failed,
	AppendsSinceTransfer int       // and so many appends it has answered since
}

// contactGap is the silence after which a follower's contact counts as new.
const contactGap = 2 * time.Second

func newProgress() *Progress {
	return &Progress{peers: map[string]Peer{}, fills: map[string]int{}, forgot: map[string]time.Time{}}
}

// filling notes that a snapshot is on its way to a follower, until done is called.
func (p *Progress) filling(replica string) (done func()) {
	add := func(n int) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.fills[replica] += n; p.fills[replica] == 0 {
			delete(p.fills, replica)
		}
	}
	add(1)
	return func() { add(-1) }
}

// answered notes that a follower answered an append of this replica's in a term, which
// was sent at a time, and what it says. The answer counts for nothing if the follower was
// forgotten since: it is that of a member that was removed.
func (p *Progress) answered(term uint64, replica string, asked, now time.Time, says func(*Peer)) {
	p.update(term, replica, func(peer *Peer) {
		if !asked.After(p.forgot[replica]) {
			return
		}
		if now.Sub(peer.LastResponse) > contactGap {
			peer.ResponsiveSince = now
		}
		peer.LastResponse, peer.LastRequest = now, asked
		says(peer)
	})
}

// owes notes that an append other than a heartbeat is sent to a follower.
func (p *Progress) owes(term uint64, replica string, now time.Time) {
	p.update(term, replica, func(peer *Peer) {
		if peer.PendingSince.IsZero() {
			peer.PendingSince = now
		}
	})
}

// update changes what is known of a follower, unless it is of a past term. What
// was known in a past term is forgotten: match indexes do not outlive it.
func (p *Progress) update(term uint64, replica string, change func(*Peer)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if term < p.term {
		return
	}
	if term > p.term {
		p.term = term
		clear(p.peers)
		clear(p.forgot)
	}
	peer := p.peers[replica]
	change(&peer)
	p.peers[replica] = peer
}

// forget drops what is known of a follower, and what it was asked until now.
func (p *Progress) forget(replica string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.peers, replica)
	p.forgot[replica] = now
}

func (p *Progress) heard(commit uint64, sent fsm.Time, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.commit, p.sent, p.came = commit, sent, now
}

// Peer returns what is known of a follower in a term: nothing before it answered
// there.
func (p *Progress) Peer(term uint64, replica string) Peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	var peer Peer
	if term == p.term {
		peer = p.peers[replica]
	}
	peer.SendingSnapshot = p.fills[replica] > 0
	return peer
}

// asked returns when the append was sent that a follower answered last; zero if it answered
// none in the newest term that this replica led.
func (p *Progress) asked(replica string) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.peers[replica].LastRequest
}

// behind returns how many entries that the leader had committed, by its newest append,
// are not applied here; ok is false before the first append.
func (p *Progress) behind(applied uint64) (entries uint64, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.commit - min(applied, p.commit), p.sent != 0
}

// age returns for how long an append has been accepted whose commits are all applied
// here, by the leader's clock or by this one's, whichever says more: either may be wrong.
// ok is false before the first append, while this replica lags, and where the append was sent more than
// skew in the future: then the clocks do not tell how long it was on its way.
func (p *Progress) age(applied uint64, wall, now time.Time, skew time.Duration) (age time.Duration, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	since := wall.Sub(p.sent.Std())
	return max(since, now.Sub(p.came)), p.sent != 0 && applied >= p.commit && since >= -skew
}
