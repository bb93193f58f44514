package auth

import (
	"cmp"
	"context"
	"crypto/rand"
	"strings"
	"time"

	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

// The secret of a session is sessionPrefix, the id of its token, a period and 128 random bits.
const sessionPrefix = "cairn_s_"

const (
	// SessionLifetime is how long a session lasts after its latest renewal.
	SessionLifetime = 30 * 24 * time.Hour
	// renewAfter is the age at which a use renews a session, with one write to the controller.
	renewAfter = 12 * time.Hour
	// renewTimeout bounds how long a request waits for that write.
	renewTimeout = time.Second
)

// IsSession reports whether a secret has the form of a session's.
func IsSession(secret string) bool { return strings.HasPrefix(secret, sessionPrefix) }

// credential is a stored token, and the session through which it was presented, if any.
type credential struct {
	token   catalog.Token
	session *catalog.Session
}

// find looks up the secret of a token or session in this node's copy of the controller's state.
func (s *Service) find(secret string) (credential, bool) {
	state := s.meta.State()
	hash := transport.HashToken(secret)
	if !IsSession(secret) {
		token, ok := state.TokenByHash(hash)
		return credential{token: token}, ok
	}
	id, _, _ := strings.Cut(strings.TrimPrefix(secret, sessionPrefix), ".")
	token, _ := state.Token(id)
	session, ok := state.Session(id, hash)
	return credential{token, &session}, ok
}

// checkExpiry returns Unauthenticated if the token or the session has expired.
func (c credential) checkExpiry(now time.Time) error {
	if c.token.Expired(fsm.TimeOf(now)) {
		return fsm.Errorf(fsm.Unauthenticated, "the token expired at %s", c.token.Expires)
	}
	if c.session != nil && !now.Before(sessionEnd(c.session)) {
		return fsm.Errorf(fsm.Unauthenticated, "the session has expired; sign in again")
	}
	return nil
}

func sessionEnd(s *catalog.Session) time.Time {
	if s.Expires != 0 {
		return s.Expires.Std()
	}
	return s.Renewed.Std().Add(SessionLifetime)
}

// principal returns the holder of the credential, without its hunt.
func (c credential) principal() *Principal {
	p := &Principal{
		Role:    c.token.Role,
		Token:   c.token.ID,
		Name:    c.token.Name,
		Invited: c.token.Invited(),
		Expires: c.token.Expires,
	}
	if c.token.Hunt == "" { // the token of one hunt names its owner only for the quota
		p.Owner = c.token.Owner
	}
	if c.session != nil {
		p.KeyHash = c.session.KeyHash
		if end := c.session.Expires; end != 0 && !c.token.Expired(end) {
			p.Expires = end
		}
	}
	return p
}

// CreateSession stores a session of the token with the given id, and returns its secret. Authenticate
// reports keyHash with each use. The error is Unauthenticated if the token has been revoked.
func (s *Service) CreateSession(ctx context.Context, token string, keyHash [32]byte) (string, error) {
	secret, session := s.newSession(token, keyHash)
	t, _ := s.meta.State().Token(token)
	cmd := &catalog.CreateSession{Token: token, Session: session}
	if _, err := s.meta.ProposeFor(ctx, s.tenantOf(t), cmd); err != nil {
		return "", err
	}
	return secret, nil
}

// tenantOf returns the tenant whose rate of changes limits the sign-ins of a token. An admin has none, because it must
// be able to sign in and suspend an owner, whatever that owner does.
func (s *Service) tenantOf(t catalog.Token) string {
	st := s.meta.State()
	stored, _ := st.Token(t.ID) // the sign-in of an account knows only its role
	switch {
	case t.Role == RoleAdmin:
		return ""
	case stored.Owner != "":
		return catalog.OwnerTenant(stored.Owner)
	}
	return cmp.Or(st.Tenant(stored.Hunt), "token/"+t.ID)
}

func (s *Service) newSession(token string, keyHash [32]byte) (string, catalog.Session) {
	secret := sessionPrefix + token + "." + rand.Text()
	return secret, catalog.Session{Hash: transport.HashToken(secret), KeyHash: keyHash, Renewed: s.clock.Time()}
}

// renew extends a session that is due. If that fails, the next use tries again.
func (s *Service) renew(ctx context.Context, c credential) {
	// A renewal in the future was made under a wrong clock, and is corrected too.
	if c.session == nil || s.clock.Now().Sub(c.session.Renewed.Std()).Abs() < renewAfter {
		return
	}

	// A browser sends many requests at once, and only one of them needs to renew the session.
	if _, busy := s.changing.LoadOrStore(c.session.Hash, true); busy {
		return
	}
	defer s.changing.Delete(c.session.Hash)

	ctx, cancel := context.WithTimeout(ctx, renewTimeout)
	defer cancel()
	cmd := &catalog.RenewSession{Now: s.clock.Time(), Token: c.token.ID, Hash: c.session.Hash}
	if _, err := s.meta.Propose(ctx, cmd); err != nil {
		s.log.Debug("failed to renew a session", "err", err)
	}
}

// RevokeSession ends a session, with the guarantees of [Service.RevokeToken]. For a secret that is not
// a stored session's, it changes nothing.
func (s *Service) RevokeSession(ctx context.Context, secret string) error {
	if !IsSession(secret) {
		return nil
	}
	if err := s.meta.ReadIndex(ctx); err != nil {
		return err
	}

	c, ok := s.find(secret)
	if c.token.ID == "" {
		return nil
	}
	if !ok { // an earlier attempt may have timed out before every member had the revocation
		return s.AwaitRevocation(ctx)
	}

	// The sign-in has paid for one revocation. Its tenant must not be able to prevent that, because an admin's sign-in
	// revokes the browser's previous session too. Only concurrent repetitions count.
	tenant := s.tenantOf(c.token)
	if _, busy := s.changing.LoadOrStore(c.session.Hash, true); !busy {
		defer s.changing.Delete(c.session.Hash)
		tenant = ""
	}
	cmd := &catalog.RevokeSession{Token: c.token.ID, Hash: c.session.Hash}
	if _, err := s.meta.ProposeFor(ctx, tenant, cmd); err != nil {
		return err
	}
	return s.AwaitRevocation(ctx)
}
