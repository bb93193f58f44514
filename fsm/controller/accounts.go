package controller

import (
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/feature"
)

// MaxAccounts limits the tokens that SignIn creates, so that a large organization cannot use up MaxTokens.
const MaxAccounts = MaxTokens / 2

// AccountToken returns the ID of the token that SignIn creates for an account. It is the same after a
// revocation, so the person keeps one quota of hunts and one identity in the audit log.
func AccountToken(account string) string { return audit.AccountPrefix + account }

// SignIn stores a session for a person to whom an identity provider gives a role in all hunts. It creates
// the account's token, or updates its name and role. A change of the role ends the token's other sessions.
// A retry is a no-op.
type SignIn struct {
	Account string   `cbor:"1,keyasint,omitempty"` // see Token.Account
	Name    string   `cbor:"2,keyasint,omitempty"`
	Role    string   `cbor:"3,keyasint,omitempty"` // admin or organizer
	Hash    [32]byte `cbor:"4,keyasint,omitzero"`  // of a new token; random, because it has no secret
	Session Session  `cbor:"5,keyasint,omitzero"`
}

// FeatureLevel returns the level that introduced the command.
func (*SignIn) FeatureLevel() feature.Level { return 2 }

func (c *SignIn) apply(t *tx) Result {
	if c.Account == "" || c.Session.Expires == 0 || c.Role != "admin" && c.Role != "organizer" {
		return reject(fsm.Invalid, "a sign-in needs an account, an expiry, and the role admin or organizer")
	}
	k := Token{ID: AccountToken(c.Account), Account: c.Account, Name: c.Name, Role: c.Role, Hash: c.Hash}
	if err := k.validate(); err != nil {
		return rejected(err)
	}
	if _, ok := t.Session(k.ID, c.Session.Hash); ok {
		return Result{}
	}
	switch old := t.tokens.get(k.ID); {
	case old != nil && old.Account != c.Account:
		return reject(fsm.Conflict, "token id %s is in use", k.ID)
	case old != nil:
		if old.Role != k.Role {
			t.sessions = t.sessions.without(k.ID)
		}
		k.Hash = old.Hash
		k.Created = old.Created
		t.putToken(&k)
	case countAccounts(&t.State) >= t.capacity(MaxAccounts, k.adminMade()):
		return reject(fsm.TooLarge, "the cluster has reached the limit of %d accounts: an admin must revoke one",
			MaxAccounts)
	default:
		if res := t.apply(&CreateToken{Now: c.Session.Renewed, Token: k}); res.Err != nil {
			return res
		}
	}
	t.putSession(k.ID, c.Session)
	return Result{Changed: true}
}

func countAccounts(s *State) (n int) {
	for _, k := range s.tokens.all() {
		if k.Account != "" && !k.Invited() {
			n++
		}
	}
	return n
}
