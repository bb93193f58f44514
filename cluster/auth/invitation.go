package auth

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"strings"
	"time"

	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

// The secret of an invitation is invitationPrefix, the id of its token, a period and 130 random bits.
const (
	invitationPrefix = "cairn_i_"
	invitationChars  = 26
)

// invitedToken returns the id of the token that an invitation's secret names.
func invitedToken(secret string) string {
	id, _, _ := strings.Cut(strings.TrimPrefix(secret, invitationPrefix), ".")
	return id
}

// Invite stores an invitation for an organizer or judge of a hunt, and returns its secret, which can be
// accepted once within ttl. The resulting token ends with that of the actor.
func (s *Service) Invite(
	ctx context.Context, act audit.Act, role string, hunt fsm.HuntID, name string, ttl time.Duration,
) (catalog.Token, string, error) {
	t, text, err := s.issue(ctx, role, hunt, 0, 0)
	if err != nil {
		return t, "", err
	}
	t.Name = name
	return s.storeInvitation(ctx, act, t, text, ttl)
}

// storeInvitation stores a generated token as an invitation, and returns the secret that replaces its text.
func (s *Service) storeInvitation(
	ctx context.Context, act audit.Act, t catalog.Token, text string, ttl time.Duration,
) (catalog.Token, string, error) {
	random := sha256.Sum256([]byte(text)) // text has no other use
	secret := invitationPrefix + t.ID + "." + base32.StdEncoding.EncodeToString(random[:])[:invitationChars]
	t.Hash = transport.HashToken(secret)
	t.AcceptBy = fsm.TimeOf(s.clock.Now().Add(ttl))
	return s.store(ctx, act, t, secret)
}

// AcceptInvitation exchanges the secret of an invitation for a token. The token is derived from the secret
// and the caller's random nonce, so a retry returns it again on any node, although only its hash is stored.
// A dry run returns no text and changes nothing. The errors are those of catalog.AcceptInvitation.
func (s *Service) AcceptInvitation(
	ctx context.Context, secret, nonce string, dryRun bool,
) (t catalog.Token, text string, err error) {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return t, "", err
	}

	state := s.meta.State()
	named, _ := state.Token(invitedToken(secret))
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(nonce))
	text = rolePrefix[named.Role] + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))

	cmd := &catalog.AcceptInvitation{
		Now:        s.clock.Time(),
		Invitation: transport.HashToken(secret),
		Hash:       transport.HashToken(text),
	}

	// Anyone can call this, so the invitation is checked locally first. An invalid one must not cost a log entry.
	t, rejection := cmd.Find(state.Catalog)
	switch {
	case rejection != nil:
		return t, "", rejection
	case dryRun:
		return t, "", nil
	case !t.Pending(): // a retry of the request that has accepted it
		return t, text, nil
	}

	if err := s.proposeAs(ctx, t, "token.accept", cmd); err != nil {
		return t, "", err
	}
	t.Accepted = cmd.Now
	return t, text, nil
}
