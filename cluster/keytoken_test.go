package cluster

import (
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
			if p, err := sn.node.auth.Authenticate(t.Context(), token); err != nil || p.Role != "admin" {
				t.Errorf("%s: %+v, %v", sn.name, p, err)
			}
		}
		refused := func(n *Node, token, why string) {
			if _, err := n.auth.Authenticate(t.Context(), token); fsm.KindOf(err) != fsm.Unauthenticated {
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
