//go:build full

package simulation

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/fsm/wire"
)

// TestJoinAuthorization: a join needs a usable token and the key of the claimed id.
// A rejected join dials nothing and changes nothing.
func TestJoinAuthorization(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int64
		s := newSimTuned(t, 2, 1, func(_ *simNode, c *cluster.Config) {
			dial := c.Dial
			c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				if addr == "target" {
					dials.Add(1)
				}
				return dial(ctx, addr)
			}
		})
		defer s.close()
		defer s.net.listen("target").Close()
		n, victim := s.nodes[0].node, s.nodes[1].node.Identity
		token := func(ttl time.Duration, uses uint32) string {
			_, text, err := n.Auth().CreateToken(t.Context(), noAct, auth.NewToken{Role: "join", TTL: ttl, Uses: uses})
			if err != nil {
				t.Fatal(err)
			}
			return text
		}
		expired, once, valid := token(time.Second, 0), token(time.Hour, 1), token(time.Hour, 0)
		time.Sleep(2 * time.Second)
		_, fingerprint, _ := transport.ParseJoinToken(valid)
		join := func(token string, id fsm.NodeID, key []byte, address string) error {
			req := wire.Marshal(membership.JoinRequest{
				Token: token, Clock: fsm.TimeOf(time.Now()),
				Member: table.Member{ID: id, Name: string(id), Address: address, Level: feature.Latest},
			})
			_, err := transport.Join(t.Context(), s.net.dialer("client"), "n0", fingerprint, key, req)
			return err
		}
		defer s.net.listen("first").Close()
		first, firstKey, _, _ := identity.NewNodeKey()
		for range 2 { // the second time as after a lost response
			if err := join(once, first, firstKey, "first"); err != nil {
				t.Fatal(err)
			}
		}
		id, key, _, _ := identity.NewNodeKey()
		for _, tt := range []struct {
			name, token string
			id          fsm.NodeID
			key         []byte
			want        fsm.Kind
		}{
			{"expired token", expired, id, key, fsm.Unauthenticated},
			{"used-up token", once, id, key, fsm.Forbidden},
			{"admin token", s.tokens.AdminToken, id, key, fsm.Forbidden},
			{"expired token, a member's id", expired, victim.Node, key, fsm.Forbidden},
			{"used-up token, a member's id", once, victim.Node, key, fsm.Forbidden},
			{"valid token, a member's id", valid, victim.Node, key, fsm.Forbidden},
			{"valid token, a chosen id", valid, "01NEWNODE", key, fsm.Forbidden},
			{"expired token, a member's id and key", expired, victim.Node, victim.Key, fsm.Unauthenticated},
		} {
			if err := join(tt.token, tt.id, tt.key, "target"); err == nil || fsm.KindOf(err) != tt.want {
				t.Errorf("%s: got %v, want %v", tt.name, err, tt.want)
			}
			if dials.Swap(0) > 0 {
				t.Errorf("%s: the address in the request was dialed", tt.name)
			}
		}
		if m, _ := n.Meta.State().Member(victim.Node); m.Address != "n1" || len(n.Meta.State().Members()) != 3 {
			t.Errorf("the membership changed: %+v", n.Meta.State().Members())
		}
	})
}

// TestOldReleaseIsRejected has a node from before the previous release announce itself, and another one join.
func TestOldReleaseIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 2, 1)
		defer s.close()
		n := s.nodes[1-s.controllerLeader()].node
		m := n.Membership.Self()
		m.Level = feature.OldestPeer - 1
		want := feature.PeerTooOld(m.Name, m.Version).Error()

		_, _, errAnnounce := n.Meta.Commit(t.Context(), &controller.AddMember{Now: n.Clock.Time(), Member: m})

		_, token, err := n.Auth().CreateToken(t.Context(), noAct, auth.NewToken{Role: "join", TTL: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		_, fingerprint, _ := transport.ParseJoinToken(token)
		id, key, _, _ := identity.NewNodeKey()
		m.ID = id
		req := wire.Marshal(membership.JoinRequest{Token: token, Clock: fsm.TimeOf(time.Now()), Member: m})
		_, errJoin := transport.Join(t.Context(), s.net.dialer("client"), "n0", fingerprint, key, req)

		for _, err := range []error{errAnnounce, errJoin} {
			if fsm.KindOf(err) != fsm.Invalid || err.Error() != want {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	})
}

// TestAnnounceAnother: a member announces only the node that its certificate names.
func TestAnnounceAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 2, 1)
		defer s.close()
		lead := s.controllerLeader()
		m := s.nodes[lead].node.Membership.Self()
		m.Address = "elsewhere"
		n := s.nodes[1-lead].node
		entry := controller.Encode(&controller.AddMember{Now: n.Clock.Time(), Member: m})
		_, err := n.Link.Call(t.Context(), m.ID, uint8(rpc.IDPropose), rpc.ControllerGroup,
			wire.Marshal(meta.Proposal{Entry: entry}))
		if fsm.KindOf(err) != fsm.Forbidden {
			t.Errorf("got %v, want Forbidden", err)
		}
	})
}
