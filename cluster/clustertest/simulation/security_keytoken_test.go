//go:build full

package simulation

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/auth"
	"cairn/fsm"
)

// TestKeyToken checks that a key token grants admin access for a few minutes, on every node of its
// cluster and on no other.
func TestKeyToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, other := newSimOf(t, 2, 1), newSimOf(t, 1, 1)
		defer s.close()
		defer other.close()
		token, err := auth.KeyToken(s.nodes[0].data, nil, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		for _, sn := range s.nodes {
			if p, err := sn.node.Auth().Authenticate(t.Context(), token); err != nil || p.Role != "admin" {
				t.Errorf("%s: %+v, %v", sn.name, p, err)
			}
		}
		refused := func(n *Node, token, why string) {
			if _, err := n.Auth().Authenticate(t.Context(), token); fsm.KindOf(err) != fsm.Unauthenticated {
				t.Errorf("%s: %v", why, err)
			}
		}
		refused(other.nodes[0].node, token, "in another cluster")
		refused(s.nodes[0].node, "cairn_k_", "without a proof")
		forged := []byte(token)
		forged[len("cairn_k_")+2] ^= 1
		refused(s.nodes[0].node, string(forged), "with a forged expiry")
		later, err := auth.KeyToken(s.nodes[0].data, nil, time.Now().Add(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		refused(s.nodes[0].node, later, "postdated")
		time.Sleep(auth.KeyTokenTTL)
		refused(s.nodes[0].node, token, "expired")
		if _, err := auth.KeyToken(t.TempDir(), nil, time.Now()); err == nil {
			t.Error("a token was made from an empty directory")
		}
	})
}

// TestKeyTokenOnSkippedMember presents a key token from before a rotation to a member that is cut
// off, and so still has the old keys.
func TestKeyTokenOnSkippedMember(t *testing.T) {
	runKeySim(t, 3, nil, func(t *testing.T, s keySim) {
		token, err := auth.KeyToken(s.nodes[0].data, nil, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		lead := s.controllerLeader()
		late := (lead + 1) % 3
		isolate := func(on bool) {
			for _, other := range []int{lead, (lead + 2) % 3} {
				s.net.refuse(s.nodes[other].name, s.nodes[late].name, on)
				s.net.refuse(s.nodes[late].name, s.nodes[other].name, on)
			}
		}
		isolate(true)
		if _, err := s.begin(lead, false); err != nil {
			t.Fatal(err)
		}
		s.until("the rotation is complete", func() bool {
			return s.held(lead).Latest.Number == 2 && !s.held(lead).Rotating()
		})
		if s.held(late).Latest.Number != 1 {
			t.Fatal("the member has the new keys")
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		service := s.nodes[late].node.Auth()
		if _, err := service.AuthenticateStale(ctx, token); err != nil {
			t.Errorf("the member's own view is not available: %v", err)
		}
		time.AfterFunc(time.Second, func() { isolate(false) })
		if _, err := service.Authenticate(ctx, token); err == nil || fsm.KindOf(err) != fsm.Unauthenticated {
			t.Errorf("got %v, want Unauthenticated", err)
		}
	})
}
