//go:build full

package simulation

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/rpc"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// thief has the data directory of a removed node.
type thief struct {
	keySim
	data string
	id   *identity.Identity
}

// as returns credentials from the stolen CA for a node id, with the removed node's key.
func (a thief) as(node fsm.NodeID) transport.Credentials {
	return credentials(a.t, &identity.Identity{Node: node, Key: a.id.Key, Keys: a.id.Keys})
}

// listen runs a node port at the address "thief", and counts the requests that reach it.
func (a thief) listen(creds transport.Credentials, reached *int) (stop func()) {
	l, err := transport.New(transport.Config{
		Credentials: creds, Listener: a.net.listen("thief"),
		Resolve: func(fsm.NodeID) (string, bool) { return "", false },
	})
	if err != nil {
		a.t.Fatal(err)
	}
	go l.Serve(transport.Handlers{
		Handle: func(context.Context, fsm.NodeID, uint8, uint32, []byte) ([]byte, error) {
			*reached++
			return nil, nil
		},
		Join: func(context.Context, string, *ecdsa.PublicKey, []byte) ([]byte, error) { *reached++; return nil, nil },
	})
	return l.Close
}

func (a thief) mintsAdminToken() bool {
	token, err := auth.KeyToken(a.data, nil, time.Now())
	if err != nil {
		a.t.Fatal(err)
	}
	for i := range 3 {
		if _, err := a.live(i).Auth().Authenticate(a.t.Context(), token); err == nil {
			return true
		}
	}
	return false
}

func (a thief) receivesJoinToken() bool {
	a.newJoinToken()
	_, fingerprint, _ := transport.ParseJoinToken(a.tokens.JoinToken)
	_, key, _, _ := identity.NewNodeKey()
	reached := 0
	stop := a.listen(a.as(a.id.Node), &reached)
	_, _ = transport.Join(a.t.Context(), a.net.dialer("joiner"), "thief", fingerprint, key, []byte(a.tokens.JoinToken))
	stop()
	return reached > 0
}

// posesAsNewMember answers a member that probes one of its join addresses.
func (a thief) posesAsNewMember() bool {
	node, key, _, _ := identity.NewNodeKey()
	reached := 0
	stop := a.listen(credentials(a.t, &identity.Identity{Node: node, Key: key, Keys: a.id.Keys}), &reached)
	_, _ = a.live(0).Link.CallAt(a.t.Context(), node, "thief", uint8(rpc.IDMembers), nil)
	stop()
	return reached > 0
}

// decryptsSecrets has been given the controller's current record of keys.
func (a thief) decryptsSecrets() bool {
	public := a.live(0).Meta.State().Keys()
	_ = a.id.Keys.Adopt(public) // the comparison shows the outcome
	return bytes.Equal(a.id.Keys.Load().Latest.Secrets.CAKey, a.live(0).Identity.Keys.Load().Latest.Secrets.CAKey)
}

func (a thief) callsAsMember() bool { return a.callAs(a.as(a.nodes[1].id), 0) == nil }

func (a thief) answersAsMember() bool {
	reached := 0
	stop := a.listen(a.as(a.nodes[1].id), &reached)
	_, _ = a.live(0).Link.CallAt(a.t.Context(), a.nodes[1].id, "thief", uint8(rpc.IDPing), nil)
	stop()
	return reached > 0
}

// injectsKeys offers a member a generation of the thief's own, with an envelope for it.
func (a thief) injectsKeys() bool {
	n := a.live(0)
	forger := *a.id.Keys.Load()
	forger.Public.Latest.Number = 100
	forged, err := forger.Next(n.Clock.Time(), n.Meta.State().Members(), false)
	if err != nil {
		a.t.Fatal(err)
	}
	err = n.Identity.Keys.Adopt(table.Keys{Phase: table.Complete, Latest: forged})
	if err != nil && !errors.Is(err, identity.ErrUnrelated) {
		a.t.Errorf("the forged keys failed for another reason: %v", err)
	}
	return err == nil
}

// TestStolenDataDirectory attacks a cluster with a removed node's data directory, before and after
// a rotation.
func TestStolenDataDirectory(t *testing.T) {
	runKeySim(t, 4, nil, func(t *testing.T, s keySim) {
		s.remove(3, 0)
		a := thief{keySim: s, data: filepath.Join(t.TempDir(), "copy")}
		if err := os.CopyFS(a.data, os.DirFS(s.nodes[3].data)); err != nil {
			t.Fatal(err)
		}
		dir, err := s.openDir(&simNode{data: a.data})
		if err != nil {
			t.Fatal(err)
		}
		defer dir.Close()
		if a.id, err = identity.Load(dir); err != nil {
			t.Fatal(err)
		}
		attack := func(rotated bool) {
			for name, succeeds := range map[string]func() bool{
				"mint an admin token": a.mintsAdminToken, "receive a join token": a.receivesJoinToken,
				"pose as a new member": a.posesAsNewMember, "decrypt the secrets": a.decryptsSecrets,
			} {
				if got := succeeds(); got == rotated {
					t.Errorf("rotated %t: the attempt to %s succeeded: %t", rotated, name, got)
				}
			}
			// These never succeed, so a rotation need not close open connections.
			if a.callsAsMember() || a.answersAsMember() || a.callAs(a.as(a.id.Node), 0) == nil {
				t.Errorf("rotated %t: the thief connected as a member", rotated)
			}
			if exposed := s.status().Exposed; (len(exposed) == 0) != rotated {
				t.Errorf("rotated %t: the status lists as exposed %v", rotated, exposed)
			}
		}
		attack(false)
		derived := s.live(0).Auth().DeriveKey("test")
		s.rotate(false)
		now := s.live(0).Auth().DeriveKey("test")
		if bytes.Equal(now, derived) || !bytes.Equal(now, s.live(1).Auth().DeriveKey("test")) {
			t.Error("a derived key is unchanged, or differs between members")
		}
		attack(true)
		if a.injectsKeys() {
			t.Error("a member adopted the thief's keys")
		}

		// The removed node itself learns why it is rejected, and receives no keys.
		s.nodes[3].fatal = func(error) {}
		s.start(3)
		s.until("the removed node stops", s.nodes[3].left.Load)
		if got := s.held(3).Latest.Number; got != 1 {
			t.Errorf("the removed node has generation %d", got)
		}
	})
}
