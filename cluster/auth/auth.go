// Package auth issues, revokes and verifies bearer tokens. The prefix of a token identifies
// its type:
//
//   - Admin, organizer, creator, reader, judge, display and join tokens are random. The controller stores their
//     SHA-256.
//   - A session stands for one of those in a browser's cookie, and is stored in the same way.
//   - An invitation authenticates nothing. It is exchanged once for an organizer, creator or judge token.
//   - The token of an account at an identity provider has no secret, only sessions.
//   - A key token is signed with the cluster key, and proves access to a node's data directory.
//
// The application builds its own tokens on [Service.Sign], which any node verifies locally.
//
// A node accepts a stored token from its copy of the controller's state only while that copy
// is younger than [Lease], and confirms the copy with the leader before it rejects one.
// Revocation waits for every member or for the lease, so it holds everywhere when it returns.
package auth

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/meta"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

// Roles of principals and tokens.
const (
	RoleAdmin     = "admin"
	RoleOrganizer = "organizer"
	RoleCreator   = catalog.RoleCreator
	RoleReader    = catalog.RoleReader
	RoleJudge     = "judge"
	RoleDisplay   = "display"
	RoleJoin      = "join"
)

const (
	// Lease is the maximum age of a copy of the controller's state that authenticates a token.
	Lease = 5 * time.Second
	// StaleTimeout bounds how long AuthenticateStale waits for the controller.
	StaleTimeout = 2 * time.Second
	// outageAfter is the time without leader contact after which errors mention the quorum.
	outageAfter = time.Second
)

// Principal is the holder of a valid token.
type Principal struct {
	Role    string      // any but RoleJoin
	Token   string      // id of the stored token; empty for a key token
	Name    string      // of the stored token, if it has one
	Invited bool        // the token began as an invitation
	Owner   string      // of a creator, or of the hunts that a reader reads
	Node    fsm.NodeID  // of a key token: the node that its creator named as the source of the key
	Hunt    fsm.HuntRef // zero if the token is not restricted to one hunt
	Expires fsm.Time    // 0 means never
	KeyHash [32]byte    // of a session; see catalog.Session
}

// Service is one node's token service. It is safe for concurrent use.
type Service struct {
	id    *identity.Identity
	meta  *meta.Group
	clock *clock.Clock
	log   *slog.Logger

	teamMACs  macCache
	hashMACs  macCache
	documents cipherCache

	changing sync.Map // the hashes of the sessions that are being renewed or revoked
	// enforced is an index of the controller's log up to which no member can miss a revocation.
	enforced atomic.Uint64
}

// New returns a Service.
func New(id *identity.Identity, m *meta.Group, c *clock.Clock, log *slog.Logger) *Service {
	return &Service{id: id, meta: m, clock: c, log: log}
}

// Authenticate resolves a token or session. It returns Unauthenticated if that is invalid,
// and Unavailable if the decision needs the controller and that does not respond.
func (s *Service) Authenticate(ctx context.Context, token string) (*Principal, error) {
	switch {
	case strings.HasPrefix(token, keyPrefix):
		if err := s.syncKeys(ctx); err != nil {
			return nil, err
		}
		return s.authenticateKey(token)
	case !hasRolePrefix(token) && !IsSession(token):
		return nil, fsm.Errorf(fsm.Unauthenticated, "malformed token: Cairn's tokens begin with cairn_")
	}

	c, err := s.lookup(ctx, token)
	if err != nil {
		return nil, err
	}
	if err := c.checkExpiry(s.clock.Now()); err != nil {
		return nil, err
	}
	if err := s.checkSuspension(ctx, c.token.Owner); err != nil {
		return nil, err
	}
	s.renew(ctx, c)

	t := c.token
	p := c.principal()
	if t.Hunt == "" {
		return p, nil
	}

	// The token names only the hunt's id, which can be reused. The principal is bound to the current incarnation.
	// A token is removed with its hunt, so if it is still stored afterward, that incarnation is its own.
	p.Hunt, err = s.findHunt(ctx, t.Hunt)
	_, stored := s.meta.State().Token(t.ID)
	switch {
	case err == nil && !stored:
		return nil, fsm.Errorf(fsm.Unauthenticated, "the token has been revoked")
	case err != nil && fsm.KindOf(err) == fsm.NotFound:
		return nil, fsm.Errorf(fsm.Unauthenticated, "the token is for hunt %s, which no longer exists", t.Hunt)
	case err != nil:
		return nil, err
	}
	return p, nil
}

// AuthenticateStale is Authenticate for requests that are served without a quorum, and for no
// others. It accepts an unexpired admin token from the local state regardless of its age, so a
// token revoked after this node lost contact passes, as does a key token from before a rotation.
// Callers must also call Authenticate unless their response turns out to be built from local state.
//
// A node that has not synced since it started accepts no stored token this way: its state is a
// snapshot, which may hold tokens that were revoked long ago.
func (s *Service) AuthenticateStale(ctx context.Context, token string) (*Principal, error) {
	if strings.HasPrefix(token, keyPrefix) {
		return s.authenticateKey(token)
	}

	c, ok := s.find(token)
	if ok && c.token.Role == RoleAdmin && c.checkExpiry(s.clock.Now()) == nil && s.meta.Synced() {
		return c.principal(), nil
	}

	// Any other token needs the controller. If that is out of reach, the error says why.
	ctx, cancel := context.WithTimeout(ctx, StaleTimeout)
	defer cancel()
	p, err := s.Authenticate(ctx, token)
	if err != nil && fsm.KindOf(err) == fsm.Unavailable && s.meta.Raft().SinceLeaderContact() >= outageAfter {
		return nil, fsm.Errorf(fsm.Unavailable, "this node cannot verify the token: %s", s.meta.DescribeOutage())
	}
	return p, err
}

// Lookup returns the stored record of a token. It does not check the role or the expiry.
func (s *Service) Lookup(ctx context.Context, token string) (catalog.Token, error) {
	c, err := s.lookup(ctx, token)
	return c.token, err
}

// lookup is find in a state that is at most Lease old, and current if the secret is not found.
func (s *Service) lookup(ctx context.Context, secret string) (credential, error) {
	leased := s.holdsLease() // first, so that the state that find reads is at least as recent
	if c, ok := s.find(secret); ok && leased {
		return c, nil
	}

	// The local copy is too old to rule out a revocation, or it may predate a token that was just created.
	if err := s.meta.ReadIndex(ctx); err != nil {
		return credential{}, err
	}
	if c, ok := s.find(secret); ok {
		return c, nil
	}
	return credential{}, fsm.Errorf(fsm.Unauthenticated,
		"the token is not valid: it was revoked, or belongs to another cluster")
}

// holdsLease reports whether this node's state includes every revocation that has returned.
func (s *Service) holdsLease() bool {
	age, bounded := s.meta.Raft().Staleness(clock.MaxSkew)

	// Appends can still reach a node that has left. They must not extend its lease, because a revocation waits for
	// that node only until Lease after its departure.
	self, _ := s.meta.State().Member(s.id.Node)
	return bounded && age < Lease && self.State != table.Left
}

// findHunt looks a hunt up in the catalog. It syncs with the controller before it returns NotFound.
func (s *Service) findHunt(ctx context.Context, id fsm.HuntID) (fsm.HuntRef, error) {
	h, ok := s.meta.State().Hunt(id)
	if !ok {
		if err := s.meta.ReadIndex(ctx); err != nil {
			return fsm.HuntRef{}, err
		}
		if h, ok = s.meta.State().Hunt(id); !ok {
			return fsm.HuntRef{}, fsm.Errorf(fsm.NotFound, "no hunt %s", id)
		}
	}
	return fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}, nil
}

// Secrets returns the cluster's current secrets. It does not block and never fails.
func (s *Service) Secrets(context.Context) (*identity.Secrets, error) {
	return s.id.Keys.Load().Active().Secrets, nil
}
