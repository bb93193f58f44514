package rpc

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
)

// network connects routers directly. Every node is a candidate for every group.
type network map[fsm.NodeID]*Router

func newNetwork(t *testing.T, nodes ...fsm.NodeID) network {
	net := network{}
	for _, id := range nodes {
		net[id] = NewRouter(t.Context(), Config{
			Self: id, Link: testLink{net, id}, Locator: candidates(nodes),
			Member:   func(fsm.NodeID) bool { return true },
			Patience: func() time.Duration { return 0 },
			Logger:   slog.New(slog.DiscardHandler), Forwarded: func(string) {}, Unresponsive: func() {},
		})
		t.Cleanup(net[id].Wait)
	}
	return net
}

type testLink struct {
	net  network
	self fsm.NodeID
}

func (l testLink) Call(ctx context.Context, to fsm.NodeID, method uint8, group uint32, body []byte) ([]byte, error) {
	return l.net[to].Serve(ctx, l.self, method, group, body)
}

type candidates []fsm.NodeID

func (candidates) Leader(uint32) fsm.NodeID         { return "" }
func (c candidates) Candidates(uint32) []fsm.NodeID { return slices.Clone(c) }

// TestSearchReachesLeader checks that no pattern of hints starves the leader of attempts.
func TestSearchReachesLeader(t *testing.T) {
	for name, c := range map[string]struct {
		guesses []fsm.NodeID
		hints   map[fsm.NodeID]fsm.NodeID
	}{
		"leader is not a candidate": {
			[]fsm.NodeID{"a", "b", "c"}, map[fsm.NodeID]fsm.NodeID{"a": "old", "b": "old", "c": "old"},
		},
		"one node has a hint": {[]fsm.NodeID{"a", "b", "c"}, map[fsm.NodeID]fsm.NodeID{"c": "old"}},
		"cycle of one":        {[]fsm.NodeID{"a", "old"}, map[fsm.NodeID]fsm.NodeID{"a": "a"}},
		"cycle of two":        {[]fsm.NodeID{"a", "b", "old"}, map[fsm.NodeID]fsm.NodeID{"a": "b", "b": "a"}},
		"cycle of three": {
			[]fsm.NodeID{"a", "b", "c", "old"}, map[fsm.NodeID]fsm.NodeID{"a": "b", "b": "c", "c": "a"},
		},
		"no hints": {[]fsm.NodeID{"a", "b", "c", "old"}, nil},
	} {
		var s search
		since, reached := 0, 0
		for range 200 {
			to := s.next(func(n int) fsm.NodeID { return c.guesses[n%len(c.guesses)] })
			since++
			if to == "old" { // it is transferring leadership, so it gives no hint
				since, reached = 0, reached+1
			}
			s.redirect(to, c.hints[to])
			if since > 3*len(c.guesses) {
				t.Errorf("%s: leader not tried for %d attempts, after %d tries", name, since, reached)
				break
			}
		}
	}
}

// TestSilentNodeIsNotGuessedAgain has a former leader that is also the second candidate.
func TestSilentNodeIsNotGuessedAgain(t *testing.T) {
	r := newNetwork(t, "a", "b", "c")["a"]
	r.SetHint(GroupOf(0), "b")

	var tried []fsm.NodeID
	err := r.Route(t.Context(), GroupOf(0), Call{Remote: func(_ context.Context, to fsm.NodeID) error {
		tried = append(tried, to)
		if to == "b" {
			return fsm.Errorf(fsm.OutcomeUnknown, "no response")
		}
		return nil
	}})
	if err != nil || !slices.Equal(tried, []fsm.NodeID{"b", "c"}) {
		t.Errorf("tried %v: %v", tried, err)
	}
}

// TestShortOutage checks that a request is not delayed much beyond a brief lack of a leader.
func TestShortOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const outage = 50 * time.Millisecond
		r := newNetwork(t, "a", "b", "c")["a"]
		for range 500 {
			start := time.Now()
			try := func(_ context.Context, to fsm.NodeID) error {
				switch {
				case time.Since(start) < outage:
					return fsm.NotLeaderError("")
				case to != "c":
					return fsm.NotLeaderError("c")
				}
				return nil
			}
			err := r.Route(t.Context(), GroupOf(0), Call{
				Local: func(ctx context.Context) error { return try(ctx, "a") }, Remote: try,
			})
			if took := time.Since(start); err != nil || took > 2*outage+delay.MinBackoff { // in virtual time
				t.Fatalf("after %v: %v", took, err)
			}
		}
	})
}

// TestRetryAfterLostResponse checks that the outcome stays unknown unless a later attempt determines it.
func TestRetryAfterLostResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newNetwork(t, "a", "b")["a"]
		rejected := func(k fsm.Kind) error { return &fsm.Error{Kind: k, Msg: "rejected"} }
		for _, tt := range []struct {
			attempts []error
			once     bool
			want     error
		}{
			{attempts: []error{rejected(fsm.Overloaded)}, want: rejected(fsm.Overloaded)},
			{attempts: []error{transport.ErrLost, rejected(fsm.Overloaded), nil}},
			{attempts: []error{transport.ErrLost, rejected(fsm.HuntPaused)}, want: rejected(fsm.HuntPaused)},
			{attempts: []error{transport.ErrLost, rejected(fsm.Unauthenticated)}, want: rejected(fsm.OutcomeUnknown)},
			{
				attempts: []error{rejected(fsm.Unavailable), transport.ErrLost}, once: true,
				want: rejected(fsm.OutcomeUnknown),
			},
		} {
			n := 0
			try := func() error {
				n++
				if n > len(tt.attempts) {
					return rejected(fsm.Conflict) // ends an unexpected retry
				}
				return tt.attempts[n-1]
			}
			err := r.Route(t.Context(), GroupOf(0), Call{
				Once:   tt.once,
				Local:  func(context.Context) error { return try() },
				Remote: func(context.Context, fsm.NodeID) error { return try() },
			})
			if (err == nil) != (tt.want == nil) || (err != nil && fsm.KindOf(err) != fsm.KindOf(tt.want)) ||
				n != len(tt.attempts) {
				t.Errorf("%v: got %v after %d attempts, want %v", tt.attempts, err, n, tt.want)
			}
		}
	})
}

// TestCallLeader checks that a typed call follows a hint and that the next call starts at the leader.
func TestCallLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b", "c")
		double := Method[int, int]{ID: IDQuery}
		var tried []fsm.NodeID
		for id, r := range net {
			double.Handle(r, func(_ context.Context, from fsm.NodeID, group uint32, n int) (int, error) {
				tried = append(tried, id)
				if id != "c" || from != "a" || group != GroupOf(3) {
					return 0, fsm.NotLeaderError("c")
				}
				return 2 * n, nil
			})
		}
		for range 2 {
			if got, err := double.CallLeader(t.Context(), net["a"], GroupOf(3), 21); got != 42 || err != nil {
				t.Errorf("got %d, %v", got, err)
			}
		}
		if want := []fsm.NodeID{"a", "c", "c"}; !slices.Equal(tried, want) {
			t.Errorf("tried %v, want %v", tried, want)
		}
		for name, id := range map[string]ID{"malformed request": IDQuery, "unknown method": 255} {
			if _, err := net["c"].Serve(t.Context(), "a", uint8(id), 0, []byte("x")); fsm.KindOf(err) != fsm.Internal {
				t.Errorf("%s: got %v, want Internal", name, err)
			}
		}
	})
}

func TestPickReplica(t *testing.T) {
	r := newNetwork(t, "a", "b", "c")["a"]
	seen := map[fsm.NodeID]int{}
	for range 100 {
		seen[r.PickReplica(GroupOf(0))]++
	}
	if len(seen) != 2 || seen["b"] == 0 || seen["c"] == 0 {
		t.Errorf("picked %v, want both other nodes", seen)
	}
	if to := newNetwork(t, "a")["a"].PickReplica(GroupOf(0)); to != "" {
		t.Errorf("picked %q, want none", to)
	}
}

func TestUnresponsive(t *testing.T) {
	busy := fsm.Errorf(fsm.Overloaded, "too many calls")
	for _, tt := range []struct {
		name string
		err  error
		want bool
	}{
		{"success", nil, false},
		{"unreachable", transport.ErrUnsent, true},
		{"timeout", fmt.Errorf("%w (%w)", transport.ErrLost, context.DeadlineExceeded), true},
		{"local limit", fmt.Errorf("%w: %w", busy, transport.ErrUnsent), false},
		{"remote reports an unknown outcome", fsm.Errorf(fsm.OutcomeUnknown, "no quorum"), false},
		{"remote rejects", busy, false},
	} {
		if got := Unresponsive(tt.err); got != tt.want {
			t.Errorf("%s: got %v", tt.name, got)
		}
	}
}
