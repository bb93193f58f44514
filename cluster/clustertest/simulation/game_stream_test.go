//go:build full

package simulation

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/live"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// recorder is a game.Sink that keeps a team's entries.
type recorder struct {
	mu      sync.Mutex
	entries []view.Entry
	resets  int
	err     error // that ended the stream
}

func (r *recorder) update(f func()) { r.mu.Lock(); defer r.mu.Unlock(); f() }

func (r *recorder) Team(e *view.Entry) {
	r.update(func() { r.entries = append(r.entries, *e) })
}
func (r *recorder) Reset()                               { r.update(func() { r.resets++ }) }
func (r *recorder) ResetStaff(bool)                      { r.Reset() }
func (*recorder) Hunt(uint64, string, bool)              {}
func (*recorder) Progress(live.Progress)                 {}
func (*recorder) Inbox(fsm.TeamID)                       {}
func (*recorder) Submission(fsm.TeamID, *view.Entry)     {}
func (*recorder) Notice(*notices.Notice)                 {}
func (*recorder) Leaderboard(*standings.LeaderboardPage) {}
func (*recorder) Outdated(fsm.Time)                      {}
func (*recorder) Flush()                                 {}

// record follows a team's whole timeline on one node, without reconnecting, until ctx ends.
func record(ctx context.Context, t *testing.T, n *Node, h HuntRef, team fsm.TeamID) *recorder {
	t.Helper()
	who := &access.Principal{Role: access.RoleTeam, Hunt: h, Team: team, Generation: 1}
	session, err := n.authorize(ctx, access.Request{Who: who, Level: permission.Read, Hunt: h.ID})
	if err != nil {
		t.Fatal(err)
	}
	stream, err := session.game.Live.Open(ctx, session.Session, "0")
	if err != nil {
		t.Fatal(err)
	}
	r := &recorder{}
	go func() {
		defer stream.Close()
		for {
			select {
			case <-ctx.Done():
				return
			case <-stream.Ready():
			}
			if err := stream.Poll(ctx, r); err != nil {
				r.update(func() { r.err = err })
				return
			}
		}
	}()
	return r
}

// TestStreamsSurviveLeaderChanges keeps streams open on a node that lacks some replicas, while
// each other node crashes or is cut off.
func TestStreamsSurviveLeaderChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 4, 4)
		defer s.close()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		const teams, home = 8, 3
		h, guesses := s.create(teams), 0
		var streams []*recorder
		for i := range teams {
			streams = append(streams, record(ctx, t, s.live(home), h, team(i)))
		}
		play := func(via int) {
			for i := range teams {
				guesses++
				_, err := s.submit(via, h, team(i), "free", fmt.Sprint("guess ", guesses), fmt.Sprint(guesses))
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		check := func(when string, within time.Duration) {
			time.Sleep(within)
			for i, r := range streams {
				want, _, err := s.live(home).Timeline(ctx, h, team(i), 0, 1000, Default)
				r.update(func() {
					if err != nil || r.err != nil || r.resets > 0 || !slices.Equal(r.entries, want) {
						t.Fatalf("%s, team %d has %d of %d entries and %d resets: %v, %v",
							when, i, len(r.entries), len(want), r.resets, r.err, err)
					}
				})
			}
		}
		play(0)
		check("without faults", 100*time.Millisecond)
		for victim := range home {
			other := (victim + 1) % home
			s.crash(victim)
			play(other)
			check("after a crash", 4*time.Second)
			s.start(victim)
			play(other)
			s.settle()
			s.net.isolate(s.nodes[victim].name, true)
			play(other)
			check("during a partition", 8*time.Second)
			s.net.isolate(s.nodes[victim].name, false)
			s.settle()
			play(victim)
			check("after healing", 100*time.Millisecond)
		}
	})
}

// TestCutOffNodeEndsStreams checks both mechanisms: the node's own health, and each partition's feed.
func TestCutOffNodeEndsStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		h, n := s.create(1), s.live(1)
		r := record(t.Context(), t, n, h, team(0))
		if err := n.Serving(); err != nil {
			t.Errorf("a healthy node: %v", err)
		}
		s.net.isolate(s.nodes[1].name, true)
		time.Sleep(15 * time.Second)
		r.update(func() {
			if fsm.KindOf(r.err) != fsm.Unavailable || n.Serving() == nil || s.live(0).Serving() != nil {
				t.Errorf("the stream: %v; its node: %v; another: %v", r.err, n.Serving(), s.live(0).Serving())
			}
		})
		s.live(0).BeginShutdown()
		if s.live(0).Serving() == nil {
			t.Error("a stopping node keeps its streams")
		}
	})
}
