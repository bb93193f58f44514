package auth

import (
	"context"
	"time"

	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

var errSuspended = fsm.Errorf(fsm.Unauthenticated, "an admin has suspended this owner")

// NewCreator is a request for a token with which an owner signs in.
type NewCreator struct {
	Owner string // the id of an existing owner; if it is empty, a new one is created
	Name  string // of the new owner, or else of this sign-in; it defaults to the owner's
	// Invite makes the secret that of an invitation, which must be accepted within TTL. Otherwise it is the token's,
	// which expires after TTL unless that is zero.
	Invite bool
	TTL    time.Duration
}

// CreateCreator stores a creator's token or invitation, and returns its secret. Neither ends with the token of the
// admin who creates it. The error is NotFound if there is no such owner.
func (s *Service) CreateCreator(ctx context.Context, act audit.Act, in NewCreator) (catalog.Token, string, error) {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return catalog.Token{}, "", err
	}
	t, text, err := s.issue(ctx, RoleCreator, "", in.TTL, 0)
	if err != nil {
		return t, "", err
	}

	t.Owner = in.Owner
	t.Name = in.Name
	if in.Owner == "" {
		t.Owner = t.ID
	} else if owner, _ := s.meta.State().Owner(in.Owner); in.Name == "" {
		t.Name = owner.Name
	}

	if in.Invite {
		t.Expires = 0
		return s.storeInvitation(ctx, act, t, text, in.TTL)
	}
	return s.store(ctx, act, t, text)
}

// AttachInvitation accepts the invitation to a hunt for an owner, whose sign-ins then reach that hunt. Repeating it has
// no effect. The errors are those of catalog.AcceptInvitation.
func (s *Service) AttachInvitation(ctx context.Context, owner, secret string) (catalog.Token, error) {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return catalog.Token{}, err
	}
	state := s.meta.State()
	if t, ok := state.TokenByHash(transport.HashToken(secret)); ok && t.Role == RoleCreator {
		return catalog.Token{}, fsm.Errorf(fsm.Invalid, "this invitation is not to a hunt; sign out to accept it")
	}

	o, ok := state.Owner(owner)
	if !ok {
		return catalog.Token{}, fsm.Errorf(fsm.Unauthenticated, "the owner has been deleted")
	}
	if _, err := s.acceptAsAccount(ctx, SignIn{Account: o.ID, Name: o.Name, Invitation: secret}); err != nil {
		return catalog.Token{}, err
	}
	t, _ := s.meta.State().Token(invitedToken(secret))
	return t, nil
}

// checkSuspension returns Unauthenticated if an owner is suspended. It confirms that with the controller, because the
// suspension may just have been lifted.
func (s *Service) checkSuspension(ctx context.Context, owner string) error {
	if !s.meta.State().Suspended(owner) {
		return nil
	}
	if err := s.meta.ReadIndex(ctx); err != nil {
		return err
	}
	if s.meta.State().Suspended(owner) {
		return errSuspended
	}
	return nil
}
