//go:build full

package simulation

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	"cairn/cluster/auth"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
)

// TestStaleViewWithoutQuorum checks that the last of three nodes reports the lost quorum
// promptly, both right after the failure and long after it.
func TestStaleViewWithoutQuorum(t *testing.T) {
	freeze := func(s *sim, i int) { s.net.silence(s.nodes[i].name, true) }
	for _, tt := range []struct {
		name     string
		survivor int // relative to the controller's leader
		lose     func(*sim, int)
	}{
		{"leader, others killed", 0, (*sim).crash},
		{"leader, others frozen", 0, freeze},
		{"follower, others killed", 1, (*sim).crash},
		{"follower, others frozen", 1, freeze},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3)
				defer s.close()
				s.spread()
				last := (s.controllerLeader() + tt.survivor) % 3
				n := s.nodes[last].node
				v, err := n.Admin().StaleView(t.Context())
				if err != nil || v.Local != nil || v.FailureTolerance() != 1 {
					t.Fatalf("with a quorum: %+v, %v", v, err)
				}
				tt.lose(s, (last+1)%3)
				tt.lose(s, (last+2)%3)
				for range 2 {
					checkQuorumLost(t, n, s.tokens.AdminToken)
					time.Sleep(time.Minute)
				}
				for _, c := range n.Ready() {
					if (c.Name == "calls" && !c.OK) ||
						(c.Name == "controller" && !strings.Contains(c.Detail, "quorum (2 of 3 voters) is lost")) {
						t.Errorf("readiness check %+v", c)
					}
				}
			})
		})
	}
}

func checkQuorumLost(t *testing.T, n *Node, token string) {
	t.Helper()
	start := time.Now()
	if _, err := n.Auth().AuthenticateStale(t.Context(), token); err != nil {
		t.Fatal(err)
	}
	v, err := n.Admin().StaleView(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if took := time.Since(start); took > admin.ViewTimeout+rpc.PingTimeout {
		t.Errorf("the view took %v", took)
	}
	l := v.Local
	if l == nil || !l.QuorumLost() || l.Reachable != 1 || l.Voters != 3 || v.Leader != "" || v.FailureTolerance() != 0 {
		t.Errorf("local view %+v, leader %q", l, v.Leader)
	}
	for _, m := range v.Nodes {
		if want := map[bool]string{true: "alive", false: "unreachable"}[m.ID == n.ID()]; m.Status != want {
			t.Errorf("%s is %s, want %s", m.Name, m.Status, want)
		}
	}
	for _, p := range v.Partitions {
		if p.State != admin.PartitionQuorumLost || p.Leader != "" {
			t.Errorf("partition %d is %s, led by %q", p.ID, p.State, p.Leader)
		}
	}
}

// TestStaleViewWaitsForElection checks that an election is not reported as a lost quorum.
func TestStaleViewWaitsForElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.spread()
		lead := s.controllerLeader()
		s.net.silence(s.nodes[lead].name, true)
		v, err := s.live(lead + 1).Admin().StaleView(t.Context())
		if err != nil || v.Local != nil || v.Leader == s.nodes[lead].id {
			t.Errorf("view %+v, %v; want that of a new leader", v, err)
		}
	})
}

// TestAuthenticateStale checks which tokens a node without a quorum accepts.
func TestAuthenticateStale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		create := func(role string, ttl time.Duration) (id, text string) {
			token, text, err := s.live(0).Auth().CreateToken(t.Context(), noAct, auth.NewToken{Role: role, TTL: ttl})
			if err != nil {
				t.Fatal(err)
			}
			return token.ID, text
		}
		_, organizer := create("organizer", 0)
		_, expired := create("admin", 30*time.Second)
		id, revoked := create("admin", 0)
		if err := s.live(0).Meta.Raft().Snapshot(); err != nil { // a restart restores the token from it
			t.Fatal(err)
		}
		if err := s.live(0).Auth().RevokeToken(t.Context(), noAct, id); err != nil {
			t.Fatal(err)
		}
		s.crash(1)
		s.crash(2)
		time.Sleep(time.Minute)
		if p, err := s.live(0).Auth().AuthenticateStale(t.Context(), s.tokens.AdminToken); err != nil ||
			p.Role != "admin" {
			t.Errorf("a valid admin token: %+v, %v", p, err)
		}
		rejected := func(name, token string) {
			t.Helper()
			start := time.Now()
			_, err := s.live(0).Auth().AuthenticateStale(t.Context(), token)
			took := time.Since(start)
			if err == nil || fsm.KindOf(err) != fsm.Unavailable || !strings.Contains(err.Error(), "quorum") ||
				took > auth.StaleTimeout {
				t.Errorf("%s token: %v after %v", name, err, took)
			}
		}
		rejected("organizer", organizer)
		rejected("expired", expired)
		rejected("revoked", revoked)
		rejected("unknown", "cairn_a_unknown")
		s.crash(0)
		s.start(0)
		if _, ok := s.live(0).Meta.State().Token(id); !ok {
			t.Fatal("the snapshot lacks the revoked token: this test shows nothing")
		}
		rejected("after a restart, revoked", revoked)
	})
}

// TestDegraded checks that partitions are not reported as repairing while no repair is possible.
func TestDegraded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		defer s.close()
		s.crash(2)
		for _, wait := range []time.Duration{10 * time.Second, 2 * cluster.DefaultReassignAfter} {
			time.Sleep(wait)
			v := s.view()
			if slices.ContainsFunc(v.Partitions, func(p admin.PartitionView) bool {
				return p.State != "degraded"
			}) || v.FailureTolerance() != 0 {
				t.Fatalf("failure tolerance %d, partitions %+v", v.FailureTolerance(), v.Partitions)
			}
		}
		s.nodes = append(s.nodes, &simNode{name: "n3", data: scratch(t) + "/data"})
		s.start(3)
		s.until("a new node restores redundancy", func() bool {
			v := s.view()
			return v.FailureTolerance() == 1 && !slices.ContainsFunc(v.Partitions, func(p admin.PartitionView) bool {
				return p.State != "ok"
			})
		})
	})
}
