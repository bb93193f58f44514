package raftgroup

import (
	"testing"
	"time"

	"cairn/fsm"
)

// TestProgressOfTerm checks that a response counts in exactly its own term. Losing the first
// response of a term would make a follower appear to lag until the next append.
func TestProgressOfTerm(t *testing.T) {
	p := newProgress()
	start := time.Unix(100, 0)
	matched := func(term uint64, replica string, index uint64) {
		p.recordResponse(term, replica, start.Add(-time.Second), start, func(peer *Peer) { peer.Match = index })
	}
	matched(3, "a", 7)
	if got := p.Peer(3, "a"); got != (Peer{
		Match: 7, LastResponse: start, LastRequest: start.Add(-time.Second), ResponsiveSince: start,
	}) {
		t.Errorf("in its term: %+v", got)
	}
	if got := p.Peer(4, "a"); got != (Peer{}) {
		t.Errorf("in a term without responses: %+v", got)
	}
	matched(4, "b", 9)
	matched(3, "b", 5) // a delayed response
	matched(3, "a", 8)
	if a, b := p.Peer(4, "a"), p.Peer(4, "b"); a.Match != 0 || b.Match != 9 {
		t.Errorf("in the next term: a %d, b %d; want 0 and 9", a.Match, b.Match)
	}
	matched(4, "b", 2)
	if got := p.Peer(4, "b").Match; got != 2 {
		t.Errorf("after truncation the match index is %d, want 2", got)
	}
}

// TestProgressReset checks that responses to requests sent before a reset are ignored.
func TestProgressReset(t *testing.T) {
	p := newProgress()
	at := func(s int64) time.Time { return time.Unix(100+s, 0) }
	respond := func(term uint64, sent, now int64, match uint64) uint64 {
		p.recordResponse(term, "a", at(sent), at(now), func(peer *Peer) { peer.Match = match })
		return p.Peer(term, "a").Match
	}
	respond(3, 0, 1, 7)
	p.reset("a", at(2))
	for _, c := range []struct {
		term        uint64
		sent, now   int64
		match, want uint64
	}{
		{3, 1, 3, 7, 0}, // sent before the reset
		{3, 2, 3, 7, 0}, // sent at the time of the reset
		{3, 3, 4, 1, 1},
		{3, 1, 5, 7, 1},
		{4, 1, 6, 8, 8}, // a new term clears the reset
	} {
		if got := respond(c.term, c.sent, c.now, c.match); got != c.want {
			t.Errorf("sent at %d and received at %d in term %d: match index %d, want %d",
				c.sent, c.now, c.term, got, c.want)
		}
	}
}

func TestProgressContact(t *testing.T) {
	p := newProgress()
	start := time.Unix(100, 0)
	for _, c := range []struct{ at, since time.Duration }{
		{0, 0},
		{contactGap, 0},                      // no gap
		{2*contactGap + 1, 2*contactGap + 1}, // a gap
		{3 * contactGap, 2*contactGap + 1},
	} {
		p.recordResponse(1, "a", start, start.Add(c.at), func(*Peer) {})
		got := p.Peer(1, "a")
		if !got.LastResponse.Equal(start.Add(c.at)) || !got.ResponsiveSince.Equal(start.Add(c.since)) {
			t.Errorf("a response after %v: %+v, want responsive since %v", c.at, got, c.since)
		}
	}
}

func TestProgressBehind(t *testing.T) {
	p := newProgress()
	if n, ok := p.applyLag(0); n != 0 || ok {
		t.Errorf("before any append: lag %d, %v", n, ok)
	}
	p.recordAppend(10, 5, time.Unix(100, 0), 0)
	for applied, want := range map[uint64]uint64{0: 10, 7: 3, 10: 0, 12: 0} {
		if n, ok := p.applyLag(applied); n != want || !ok {
			t.Errorf("applied %d: %d behind, %v; want %d", applied, n, ok, want)
		}
	}
}

// TestAgeAcrossClocks checks that there is no age bound if the leader's clock is ahead by more
// than the skew.
func TestAgeAcrossClocks(t *testing.T) {
	const skew = 250 * time.Millisecond
	now := time.Unix(1000, 0)
	for ahead, want := range map[time.Duration]bool{
		-time.Minute: true, 0: true, skew: true, skew + time.Millisecond: false, time.Minute: false,
	} {
		p := newProgress()
		p.recordAppend(7, fsm.TimeOf(now.Add(ahead)), now, 0)
		if age, ok := p.age(7, now, now, skew); ok != want || (ok && age < -ahead) {
			t.Errorf("the leader's clock is %v ahead: %v, %v", ahead, age, ok)
		}
	}
}

// TestAgeWhileApplying checks that a follower keeps the bound of an earlier append while it applies
// the entries of later ones, unless it is catching up.
func TestAgeWhileApplying(t *testing.T) {
	p, start := newProgress(), time.Unix(100, 0)
	for _, tt := range []struct {
		after           time.Duration
		commit, applied uint64
		age             time.Duration
		ok              bool
	}{
		{0, 7, 7, 0, true},
		{time.Second, 8, 7, time.Second, true},
		{2 * time.Second, 9, 7, 2 * time.Second, true},
		{time.Minute, 1000, 9, 0, false},
	} {
		now := start.Add(tt.after)
		p.recordAppend(tt.commit, fsm.TimeOf(now), now, tt.applied)
		if age, ok := p.age(tt.applied, now, now, 0); ok != tt.ok || (ok && age != tt.age) {
			t.Errorf("%+v: got %v, %v", tt, age, ok)
		}
	}
}
