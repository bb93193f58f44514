package auth

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// AccountSessionLifetime is how long the session of an account lasts, however much it is used. It bounds
// the time for which a person whom the identity provider has removed keeps access.
const AccountSessionLifetime = 12 * time.Hour

// SignIn is the request of a person whom an identity provider has authenticated.
type SignIn struct {
	Account    string     // see catalog.Token.Account
	Name       string     // for other staff and the audit log
	Role       string     // from the provider's claims; may be empty
	Incomplete bool       // some claims are absent or could not be read, so Role may be too low
	Invitation string     // the secret of an invitation to accept; may be empty
	Hunt       fsm.HuntID // preferred among the account's invitations; may be empty
	KeyHash    [32]byte   // see catalog.Session
}

// SignIn returns the secret of a new session.
//
// A person with a Role gets a session of that role. Anyone else needs an accepted invitation. The session is then a
// creator's, or else for one of the returned hunts. Without any the error is Forbidden and nothing is proposed. The
// error is NotFound for an invitation that is not valid, and Forbidden if incomplete claims would lower the role.
func (s *Service) SignIn(ctx context.Context, in SignIn) (secret string, hunts []fsm.HuntID, err error) {
	if err := s.meta.ReadIndex(ctx); err != nil {
		return "", nil, err
	}

	// A change of the role ends the account's sessions, and a change to creator also revokes its colleagues, screen
	// links and webhooks. A fault of the provider, or a claim that it has left out, must not cause that.
	previous, _ := s.meta.State().Token(catalog.AccountToken(in.Account))
	if in.Incomplete && lowers(previous.Role, in.Role) {
		return "", nil, fsm.Errorf(fsm.Forbidden, "the identity provider did not confirm that %s is still an %s; "+
			"try again later, or ask an admin to revoke the entry %s", in.Name, previous.Role, previous.ID)
	}

	if in.Invitation != "" {
		if in.Hunt, err = s.acceptAsAccount(ctx, in); err != nil {
			return "", nil, err
		}
	}

	// A session belongs to a token: the account's own if it has a role, and otherwise that of an invitation.
	t := catalog.Token{ID: catalog.AccountToken(in.Account), Role: in.Role}
	if in.Role == "" {
		// The suspension of one hunt's owner must not keep a colleague out of the other hunts.
		st := s.meta.State()
		invitations := slices.DeleteFunc(st.Invitations(in.Account), func(t catalog.Token) bool {
			return t.Role != RoleCreator && st.Suspended(t.Owner)
		})
		if i := slices.IndexFunc(invitations, func(t catalog.Token) bool { return t.Role == RoleCreator }); i >= 0 {
			t = invitations[i] // its session also reaches the hunts of the other invitations
		} else if t, hunts = chooseInvitation(invitations, in, s.clock.Time()); len(hunts) == 0 {
			return "", nil, fsm.Errorf(fsm.Forbidden, "%s has no role here; ask for an invitation", in.Name)
		}
	}
	if s.meta.State().Suspended(t.Owner) {
		// errSuspended has the kind of a sign-in that should be repeated.
		return "", nil, fsm.Errorf(fsm.Forbidden, "an admin has suspended this owner")
	}
	t.Name = in.Name

	secret, session := s.newSession(t.ID, in.KeyHash)
	session.Expires = fsm.TimeOf(session.Renewed.Std().Add(AccountSessionLifetime))

	// The account's own token may not exist yet, so catalog.SignIn stores it along with the session.
	var cmd controller.Command = &catalog.CreateSession{Token: t.ID, Session: session}
	if in.Role != "" {
		signIn := &catalog.SignIn{
			Account: in.Account,
			Name:    in.Name,
			Role:    in.Role,
			Hash:    randomHash(),
			Session: session,
		}
		if in.Role == RoleCreator {
			signIn.NewOwner = newID()
		}
		cmd = signIn
	}
	if err := s.proposeAs(ctx, t, "token.sign_in", cmd); err != nil {
		return "", nil, err
	}
	return secret, hunts, nil
}

// lowers reports whether a sign-in with the role next would replace a higher one. One without a role replaces nothing.
func lowers(previous, next string) bool {
	ascending := []string{RoleCreator, RoleOrganizer, RoleAdmin}
	return next != "" && slices.Index(ascending, next) < slices.Index(ascending, previous)
}

// acceptAsAccount binds an invitation to the account, unless it is bound to it already, and returns its hunt.
func (s *Service) acceptAsAccount(ctx context.Context, in SignIn) (fsm.HuntID, error) {
	state := s.meta.State()
	if t, ok := state.Token(invitedToken(in.Invitation)); ok && t.Account == in.Account {
		return t.Hunt, nil
	}

	cmd := &catalog.AcceptInvitation{
		Now:        s.clock.Time(),
		Invitation: transport.HashToken(in.Invitation),
		Hash:       randomHash(),
		Account:    in.Account,
		Name:       in.Name,
	}
	t, rejection := cmd.Find(state.Catalog)
	if rejection != nil {
		return "", rejection
	}
	t.Name = in.Name
	return t.Hunt, s.proposeAs(ctx, t, "token.accept", cmd)
}

// chooseInvitation returns the hunts of the account's invitations, newest first, and its token with the
// higher role in the preferred hunt, or else in the first. The tokens must be in order of ID.
func chooseInvitation(tokens []catalog.Token, in SignIn, now fsm.Time) (_ catalog.Token, hunts []fsm.HuntID) {
	best := map[fsm.HuntID]catalog.Token{}
	for _, t := range slices.Backward(tokens) {
		if t.Account != in.Account || !t.Invited() || t.Expired(now) {
			continue
		}
		other, seen := best[t.Hunt]
		if !seen {
			hunts = append(hunts, t.Hunt)
		}
		higherRole := other.Role == RoleJudge && t.Role == RoleOrganizer
		if !seen || higherRole {
			best[t.Hunt] = t
		}
	}

	if t, ok := best[in.Hunt]; ok || len(hunts) == 0 {
		return t, hunts
	}
	return best[hunts[0]], hunts
}

// proposeAs proposes a command that concerns a token, as an act of its holder.
func (s *Service) proposeAs(ctx context.Context, t catalog.Token, action string, cmd controller.Command) error {
	act := NewAct(s.clock.Time(), audit.Actor{Role: t.Role, Token: t.ID, Name: t.Name})
	_, err := s.meta.ProposeFor(ctx, s.tenantOf(t), &controller.Audited{Act: tokenAct(act, action, t), Command: cmd})
	return err
}

// randomHash returns a hash that no bearer token matches.
func randomHash() (hash [32]byte) {
	rand.Read(hash[:])
	return hash
}
