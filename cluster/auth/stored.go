package auth

import (
	"cmp"
	"context"
	"encoding/base64"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
)

const (
	secretBytes = 32
	// defaultJoinTTL is the lifetime of a join token that is created without one.
	defaultJoinTTL = 24 * time.Hour
)

var rolePrefix = map[string]string{
	RoleAdmin:     "cairn_a_",
	RoleOrganizer: "cairn_o_",
	RoleCreator:   "cairn_c_",
	RoleReader:    "cairn_v_", // v: viewer
	RoleJudge:     "cairn_r_", // r: reviewer
	RoleDisplay:   "cairn_d_",
}

func hasRolePrefix(token string) bool {
	for _, prefix := range rolePrefix {
		if strings.HasPrefix(token, prefix) {
			return true
		}
	}
	return false
}

// newID returns the id of a new token or owner. Ids sort by the time of their creation.
func newID() string { return strings.ToLower(ulid.Make().String()) }

// Generate returns the record and the text of a new token, without storing it. Only an
// organizer, reader, judge or display token may name a hunt, and only a join token may limit its uses; other
// combinations are Invalid. A zero ttl means one day for a join token, and no expiry otherwise.
func (s *Service) Generate(
	role string, hunt fsm.HuntID, ttl time.Duration, uses uint32,
) (t catalog.Token, text string, err error) {
	return s.generate(randomDraw(), role, hunt, ttl, uses)
}

// issue is Generate for a token that a request creates; see WithRequest.
func (s *Service) issue(
	ctx context.Context, role string, hunt fsm.HuntID, ttl time.Duration, uses uint32,
) (t catalog.Token, text string, err error) {
	d, err := s.drawFor(ctx)
	if err != nil {
		return t, "", err
	}
	return s.generate(d, role, hunt, ttl, uses)
}

func (s *Service) generate(
	d draw, role string, hunt fsm.HuntID, ttl time.Duration, uses uint32,
) (t catalog.Token, text string, err error) {
	switch {
	case role != RoleJoin && rolePrefix[role] == "":
		err = fsm.Errorf(fsm.Invalid, "%q is not the role of a token", role)
	case hunt != "" && role != RoleOrganizer && role != RoleReader && !catalog.Delegated(role):
		err = fsm.Errorf(fsm.Invalid, "only an organizer, reader, judge or display can be restricted to a hunt")
	case role == RoleJoin:
		ttl = cmp.Or(ttl, defaultJoinTTL)
		text, err = s.joinTokenText(d)
	case uses != 0:
		err = fsm.Errorf(fsm.Invalid, "only a join token can have a limited number of uses")
	default:
		text = rolePrefix[role] + base64.RawURLEncoding.EncodeToString(d.secret)
	}
	if err != nil {
		return t, "", err
	}

	now := s.clock.Now()
	t = catalog.Token{
		ID:      d.id,
		Role:    role,
		Hunt:    hunt,
		Hash:    transport.HashToken(text),
		Created: fsm.TimeOf(now),
		Uses:    uses,
		Limited: uses > 0,
	}
	if ttl > 0 {
		t.Expires = fsm.TimeOf(now.Add(ttl))
	}
	return t, text, nil
}

// joinTokenText embeds the CA's fingerprint, with which a joining node authenticates the cluster.
func (s *Service) joinTokenText(d draw) (string, error) {
	return transport.JoinToken(d.id, s.id.Keys.Load().Active().Authority.Fingerprint(), d.secret)
}

// NewToken is a request for a token. Generate says which fields a role may have.
type NewToken struct {
	Role  string
	Name  string
	Hunt  fsm.HuntID
	Owner string // restricts a reader to the hunts of this owner
	TTL   time.Duration
	Uses  uint32
}

// CreateToken generates and stores a token. Its text cannot be retrieved later. It returns
// NotFound if the hunt or the owner does not exist.
func (s *Service) CreateToken(ctx context.Context, act audit.Act, in NewToken) (catalog.Token, string, error) {
	if err := checkLevel(in, s.meta.State().Level()); err != nil {
		return catalog.Token{}, "", err
	}
	t, text, err := s.issue(ctx, in.Role, in.Hunt, in.TTL, in.Uses)
	if err != nil {
		return t, "", err
	}
	t.Name = in.Name
	t.Owner = in.Owner
	return s.store(ctx, act, t, text)
}

// checkLevel rejects a token that a node of version 2.1 would misread.
func checkLevel(in NewToken, level feature.Level) error {
	switch {
	case in.Role == RoleReader:
		return feature.Require("the role reader", 7, level)
	case in.Role == RoleOrganizer && in.Name != "": // that version takes an organizer with a name for an invited one
		return feature.Require("a name for an organizer's token", 7, level)
	}
	return nil
}

// store commits a generated token, as an act of act.Actor, and passes text through. A token whose Owner is its own
// id creates that owner.
func (s *Service) store(
	ctx context.Context, act audit.Act, t catalog.Token, text string,
) (catalog.Token, string, error) {
	if t.Hunt != "" {
		if _, err := s.findHunt(ctx, t.Hunt); err != nil {
			return t, "", err
		}
	}

	t.FromKey = s.fromKey(act.Actor)
	if t.Dependent() {
		t.Creator = act.Actor.Token
	}

	action := "token.create"
	if t.Invited() {
		action = "token.invite"
	}
	cmd := &controller.Audited{
		Act:     tokenAct(act, action, t),
		Command: &catalog.CreateToken{Now: s.clock.Time(), Token: t, NewOwner: t.Owner == t.ID},
	}
	_, err := s.meta.Propose(ctx, cmd)

	// Despite an error, an attempt whose response was lost may have stored it.
	if stored, ok := s.meta.State().Token(t.ID); ok && stored.Hash == t.Hash {
		return stored, text, nil
	}
	if err != nil {
		return t, "", err
	}
	return t, text, nil
}

// fromKey reports whether an actor's authority may stem from a key token. That includes a token
// that was revoked during its request, whose origin is no longer known.
func (s *Service) fromKey(by audit.Actor) bool {
	if by.Token == "" {
		return by.Role == RoleAdmin
	}
	parent, ok := s.meta.State().Token(by.Token)
	return !ok || parent.FromKey
}

// ListTokens returns up to limit stored tokens with ids greater than after, in order. The read is linearizable.
func (s *Service) ListTokens(ctx context.Context, after string, limit int) (tokens []catalog.Token, _ error) {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	for t := range s.meta.State().TokensAfter(after) {
		if len(tokens) == limit {
			break
		}
		tokens = append(tokens, t)
	}
	return tokens, nil
}

// TokensCreatedBy yields the tokens that end with one of the given ones, from this node's state.
func (s *Service) TokensCreatedBy(ids []string) iter.Seq[catalog.Token] {
	st := s.meta.State()
	return func(yield func(catalog.Token) bool) {
		for _, id := range ids {
			for t := range st.TokensCreatedBy(id) {
				if !yield(t) {
					return
				}
			}
		}
	}
}

// PermanentAdmins returns the admin tokens that never expire. The read is linearizable.
func (s *Service) PermanentAdmins(ctx context.Context) ([]catalog.Token, error) {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return s.meta.State().PermanentAdmins(), nil
}

// HuntTokens returns the tokens whose scope is one hunt, in order of id. The read is linearizable.
func (s *Service) HuntTokens(ctx context.Context, hunt fsm.HuntID) ([]catalog.Token, error) {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	return slices.Collect(s.meta.State().HuntTokens(hunt)), nil
}

// RevokeToken deletes a stored token, with its sessions, judges, displays and webhooks.
// Once it returns nil, no node accepts the token, with the
// exception described at [Service.AuthenticateStale]. It returns OutcomeUnknown if ctx ends
// before every member has confirmed the revocation or the lease has passed.
func (s *Service) RevokeToken(ctx context.Context, act audit.Act, id string) error {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return err
	}

	// The controller would reject an unknown id too, but every node would store that entry.
	t, exists := s.meta.State().Token(id)
	if !exists {
		return fsm.Errorf(fsm.NotFound, "there is no token %.80q", id)
	}

	cmd := &controller.Audited{
		Act:     RevocationAct(act, t),
		Command: &catalog.RevokeToken{Now: s.clock.Time(), ID: id},
	}
	_, err := s.meta.Propose(ctx, cmd)

	// The router repeats a proposal whose response was lost, and the repetition finds no token.
	revokedByEarlierAttempt := err != nil && fsm.KindOf(err) == fsm.NotFound
	if err != nil && !revokedByEarlierAttempt {
		return err
	}
	return s.AwaitRevocation(ctx)
}

// AwaitRevocation returns nil once no member can miss a revocation that this node has applied. That is when
// every member has applied it too, or after Lease, when no member trusts a copy from before it any longer.
func (s *Service) AwaitRevocation(ctx context.Context) error {
	applied := s.meta.Raft().Applied()
	if applied <= s.enforced.Load() {
		return nil // a sign-out needs no valid session, so repeating it must not cost a call to every member
	}

	committed := time.Now()
	ctx, cancel := context.WithTimeout(ctx, Lease)
	defer cancel()
	s.awaitMembers(ctx, s.meta.Here(applied))

	if ctx.Err() != nil && time.Since(committed) < Lease {
		return fsm.Errorf(fsm.OutcomeUnknown,
			"the token is revoked, but not every member confirmed that in time; it stops working everywhere within %v",
			Lease)
	}
	s.enforced.Store(applied)
	return nil
}

// awaitMembers returns when every other member has applied the controller's log up to at and the leases of former
// members have expired, or when ctx ends.
func (s *Service) awaitMembers(ctx context.Context, at meta.Position) {
	defer admission.Pause(ctx).Resume()
	ctx = admission.WithAccount(ctx, nil) // the goroutines below have no turns to give back

	var wg sync.WaitGroup
	for _, m := range s.meta.State().Members() {
		if m.ID == s.id.Node {
			continue
		}

		// A node that has just left cannot be asked, but may not know that it has left, and still serve requests.
		if m.State == table.Left {
			if remaining := Lease - s.meta.SinceLeft(m.ID); remaining > 0 {
				wg.Go(func() { delay.Sleep(ctx, remaining) })
			}
			continue
		}

		wg.Go(func() {
			for attempt := 0; ; attempt++ {
				if s.meta.WaitAppliedOn(ctx, m.ID, at) == nil || !delay.Backoff(ctx, attempt) {
					return
				}
			}
		})
	}
	wg.Wait()
}
