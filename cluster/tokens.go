package cluster

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/clock"
	"cairn/cluster/identity"
	"cairn/cluster/replica"
	"cairn/cluster/rpc"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// Admin, organizer and join tokens are random. The controller stores their SHA-256.
const tokenBytes = 32

var rolePrefix = map[string]string{"admin": "cairn_a_", "organizer": "cairn_o_"}

// newToken makes an admin or organizer token. ttl 0 means that it never expires.
func newToken(role string, hunt fsm.HuntID, at time.Time, ttl time.Duration) (controller.Token, string) {
	secret := make([]byte, tokenBytes)
	rand.Read(secret)
	text := rolePrefix[role] + base64.RawURLEncoding.EncodeToString(secret)
	return stored(newID(), text, role, hunt, at, ttl, 0), text
}

// newJoinToken makes a join token, which carries the CA's fingerprint.
func (n *Node) newJoinToken(at time.Time, ttl time.Duration, uses uint32) (controller.Token, string, error) {
	fingerprint, err := transport.Fingerprint(n.id.CA)
	if err != nil {
		return controller.Token{}, "", err
	}
	id := newID()
	text, err := transport.NewJoinToken(id, fingerprint)
	if err != nil {
		return controller.Token{}, "", err
	}
	return stored(id, text, "join", "", at, ttl, uses), text, nil
}

func stored(id, text, role string, hunt fsm.HuntID, at time.Time, ttl time.Duration, uses uint32) controller.Token {
	t := controller.Token{
		ID: id, Role: role, Hunt: hunt, Hash: transport.HashToken(text), Created: fsm.TimeOf(at), Uses: uses, Limited: uses > 0,
	}
	if ttl > 0 {
		t.Expires = fsm.TimeOf(at.Add(ttl))
	}
	return t
}

// CreateToken makes and stores a token; the text is told this once. A join
// token without a ttl lives a day.
func (n *Node) CreateToken(ctx context.Context, role string, hunt fsm.HuntID, ttl time.Duration, uses uint32) (controller.Token, string, error) {
	var t controller.Token
	var text string
	var err error
	switch {
	case role == "join":
		if hunt != "" {
			return t, "", fsm.Errorf(fsm.Invalid, "a join token is not for a hunt")
		}
		t, text, err = n.newJoinToken(n.clock.Now(), cmp.Or(ttl, joinTTL), uses)
	case rolePrefix[role] == "":
		return t, "", fsm.Errorf(fsm.Invalid, "role %q is not one of admin, organizer, join", role)
	case hunt != "" && role != "organizer":
		return t, "", fsm.Errorf(fsm.Invalid, "only an organizer's token can be for one hunt")
	case uses != 0:
		return t, "", fsm.Errorf(fsm.Invalid, "only a join token counts its uses")
	default:
		t, text = newToken(role, hunt, n.clock.Now(), ttl)
	}
	if err != nil {
		return t, "", err
	}
	if hunt != "" {
		if _, err := n.huntEntry(ctx, hunt); err != nil {
			return t, "", err
		}
	}
	if _, err := n.meta.Propose(ctx, &controller.CreateToken{Now: n.clock.Time(), Token: t}); err != nil {
		// A first try whose answer was lost may have stored it.
		if have, ok := n.meta.State().Token(t.ID); !ok || have.Hash != t.Hash {
			return t, "", err
		}
	}
	return t, text, nil
}

// tokenLease is how old a node's copy of the tokens may be and still open doors.
// A revocation is answered when every member has applied it, or when that long
// has passed: whoever has not applied it by then no longer trusts its copy.
const tokenLease = 5 * time.Second

// RevokeToken removes a token. Once it returns nil, no node accepts the token, with the one
// exception described at AuthenticateStale.
func (n *Node) RevokeToken(ctx context.Context, id string) error {
	if err := n.meta.ReadIndex(ctx); err != nil {
		return err
	}
	_, had := n.meta.State().Token(id)
	// NotFound of a token that was there is a retry whose first answer was lost.
	if _, err := n.meta.Propose(ctx, &controller.RevokeToken{Now: n.clock.Time(), ID: id}); err != nil && !(had && fsm.KindOf(err) == fsm.NotFound) {
		return err
	}
	committed := time.Now()
	at := n.meta.Here(n.meta.Raft().Applied())
	ctx, cancel := context.WithTimeout(ctx, tokenLease)
	defer cancel()
	var all sync.WaitGroup
	for _, m := range n.meta.State().Members() {
		if m.State == controller.Left || m.ID == n.id.Node {
			continue
		}
		all.Go(func() {
			for attempt := 0; ; attempt++ {
				if n.meta.WaitAppliedOn(ctx, m.ID, at) == nil || !rpc.Backoff(ctx, attempt) {
					return
				}
			}
		})
	}
	all.Wait()
	if ctx.Err() != nil && time.Since(committed) < tokenLease {
		return fsm.Errorf(fsm.OutcomeUnknown, "the token is revoked, but not every member could confirm it in time; it stops working everywhere within %v", tokenLease)
	}
	return nil
}

// ListTokens lists the stored tokens, as of now.
func (n *Node) ListTokens(ctx context.Context) ([]controller.Token, error) {
	if err := n.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return n.meta.State().Tokens(), nil
}

// token finds a presented token, asking the controller before it says no, and
// before it says yes from a copy that is too old.
func (n *Node) token(ctx context.Context, presented string) (controller.Token, error) {
	hash := transport.HashToken(presented)
	age, bounded := n.meta.Raft().Staleness(clock.MaxSkew)
	for synced := false; ; synced = true {
		t, ok := n.meta.State().TokenByHash(hash)
		if ok && (synced || bounded && age < tokenLease) {
			return t, nil
		}
		if synced && !ok {
			return controller.Token{}, fsm.Errorf(fsm.Unauthenticated, "the token is not valid: it was revoked, or is of another cluster")
		}
		if err := n.meta.ReadIndex(ctx); err != nil {
			return controller.Token{}, err
		}
	}
}

// AuthenticateStale is Authenticate for the requests that StaleView serves, and for no others. It
// accepts an unexpired admin token from this node's copy of the controller's state however old that
// is, since without a quorum no copy can be confirmed. A token revoked after this node lost contact
// therefore passes; callers must call Authenticate too unless the view turns out to be local.
//
// A node that has not caught up since it started accepts no stored token this way: its copy is a
// snapshot, which may hold tokens that were revoked long ago.
func (n *Node) AuthenticateStale(ctx context.Context, presented string) (*Principal, error) {
	t, ok := n.meta.State().TokenByHash(transport.HashToken(presented))
	if ok && t.Role == "admin" && (t.Expires == 0 || t.Expires > n.clock.Time()) && n.meta.Synced() {
		return &Principal{Role: t.Role, Expires: t.Expires}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, verifyTimeout)
	defer cancel()
	p, err := n.Authenticate(ctx, presented)
	if err != nil && fsm.KindOf(err) == fsm.Unavailable && n.meta.Raft().SinceLeaderContact() >= replica.RecentContact {
		return nil, fsm.Errorf(fsm.Unavailable, "this node cannot verify the token: %s", n.noController())
	}
	return p, err
}

// verifyTimeout bounds how long AuthenticateStale waits for the controller.
const verifyTimeout = 2 * time.Second

// Authenticate resolves a bearer token.
func (n *Node) Authenticate(ctx context.Context, presented string) (*Principal, error) {
	if strings.HasPrefix(presented, keyPrefix) {
		return n.authenticateKey(presented)
	}
	known := false
	for _, prefix := range rolePrefix {
		known = known || strings.HasPrefix(presented, prefix)
	}
	if !known {
		return nil, fsm.Errorf(fsm.Unauthenticated, "this is not a token of Cairn's: they begin with cairn_")
	}
	t, err := n.token(ctx, presented)
	if err != nil {
		return nil, err
	}
	if t.Expires != 0 && t.Expires <= n.clock.Time() {
		return nil, fsm.Errorf(fsm.Unauthenticated, "the token expired at %s", t.Expires)
	}
	p := &Principal{Role: t.Role, Expires: t.Expires}
	if t.Hunt != "" {
		h, err := n.huntEntry(ctx, t.Hunt)
		if err != nil && fsm.KindOf(err) != fsm.NotFound {
			return nil, err
		}
		if err != nil {
			return nil, fsm.Errorf(fsm.Unauthenticated, "the token is for hunt %s, which does not exist any more", t.Hunt)
		}
		p.Hunt = fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}
	}
	return p, nil
}

// keyring implements engine.Keyring. A signed message is
//
//	u8        key id
//	...       payload
//	16 bytes  truncated HMAC-SHA-256 of the above
type keyring struct {
	secrets func(context.Context) (*identity.Secrets, error)
}

const macBytes = 16

func (k keyring) Sign(ctx context.Context, payload []byte) ([]byte, error) {
	keys, err := k.secrets(ctx)
	if err != nil {
		return nil, err
	}
	id := len(keys.TeamKeys) - 1
	signed := append([]byte{byte(id)}, payload...)
	return append(signed, mac(keys.TeamKeys[id], signed)...), nil
}

func (k keyring) Verify(ctx context.Context, signed []byte) ([]byte, error) {
	keys, err := k.secrets(ctx)
	if err != nil {
		return nil, err
	}
	end := len(signed) - macBytes
	if end < 1 || int(signed[0]) >= len(keys.TeamKeys) || !hmac.Equal(signed[end:], mac(keys.TeamKeys[signed[0]], signed[:end])) {
		return nil, fsm.Errorf(fsm.Unauthenticated, "invalid signature")
	}
	return signed[1:end], nil
}

func (k keyring) KeyedHash(ctx context.Context, message []byte) ([]byte, error) {
	keys, err := k.secrets(ctx)
	if err != nil {
		return nil, err
	}
	return mac(keys.HashKey, message), nil
}

func mac(key [32]byte, message []byte) []byte {
	m := hmac.New(sha256.New, key[:])
	m.Write(message)
	return m.Sum(nil)[:macBytes]
}

// newID makes the id of a token: a ULID in lower case, as the API writes ids.
func newID() string { return strings.ToLower(ulid.Make().String()) }

// Principal is the identity that a token authenticates.
type Principal struct {
	Role    string // admin or organizer
	Hunt    fsm.HuntRef
	Expires fsm.Time
}

// huntEntry returns a hunt's catalog entry. It consults the controller's leader before it returns NotFound.
func (n *Node) huntEntry(ctx context.Context, id fsm.HuntID) (controller.Hunt, error) {
	if h, ok := n.meta.State().Hunt(id); ok {
		return h, nil
	}
	if err := n.meta.ReadIndex(ctx); err != nil {
		return controller.Hunt{}, err
	}
	h, ok := n.meta.State().Hunt(id)
	if !ok {
		return h, fsm.Errorf(fsm.NotFound, "no hunt %s", id)
	}
	return h, nil
}
