package catalog

import (
	"cmp"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
)

// MaxAccounts limits the tokens that SignIn creates, so that a large organization cannot use up MaxTokens.
const MaxAccounts = MaxTokens / 2

// AccountToken returns the ID of the token that SignIn creates for an account, which is a person at an identity
// provider. The ID is the same after a revocation, so the person keeps one quota of hunts and one identity in the audit
// log.
func AccountToken(account string) string { return audit.AccountPrefix + account }

// SignIn stores a session for a person to whom an identity provider gives a role. It creates
// the account's token, or updates its name and role. A change of the role ends the token's other sessions.
// A retry is a no-op.
type SignIn struct {
	Account string   `cbor:"1,keyasint,omitempty"` // see Token.Account
	Name    string   `cbor:"2,keyasint,omitempty"`
	Role    string   `cbor:"3,keyasint,omitempty"` // admin, organizer or creator
	Hash    [32]byte `cbor:"4,keyasint,omitzero"`  // of a new token; random, because it has no secret
	Session Session  `cbor:"5,keyasint,omitzero"`
	// NewOwner must be set for a creator. It is the ID of the owner to create if the account has no owner yet.
	NewOwner string `cbor:"150,keyasint,omitempty"`
}

// Kind implements Command.
func (*SignIn) Kind() command.Kind { return command.Kind{Number: 47} }

func (c *SignIn) apply(t *Tx) Result {
	validCreator := c.Role == RoleCreator && c.NewOwner != ""
	validRole := c.Role == "admin" || c.Role == "organizer" || validCreator
	if c.Account == "" || c.Session.Expires == 0 || !validRole {
		return reject(fsm.Invalid, "a sign-in needs an account, an expiry, and the role admin or organizer")
	}
	token := Token{ID: AccountToken(c.Account), Account: c.Account, Name: c.Name, Role: c.Role, Hash: c.Hash}
	owner, hasOwner := t.OwnerByAccount(c.Account)
	if c.Role == RoleCreator {
		if owner.Suspended != 0 {
			return rejected(errSuspended)
		}
		token.Owner = cmp.Or(owner.ID, c.NewOwner)
	}
	if err := token.validate(); err != nil {
		return rejected(err)
	}
	if _, retried := t.Session(token.ID, c.Session.Hash); retried {
		return Result{}
	}

	// The person's owner changes, for example because an organizer has become a creator. What the old token has
	// created, such as the judges of other people's hunts, must not pass to the new owner. A creator who is promoted
	// loses no hunt, so only the token itself is replaced.
	if old := sorted.Get(t.tokens, token.ID); old != nil && old.Account == c.Account && old.Owner != token.Owner {
		if promoted := token.Owner == ""; promoted && t.table.Level() >= 7 {
			t.setToken(old.ID, nil)
			t.sessions = sorted.Without(t.sessions, old.ID)
		} else {
			t.dropToken(old)
		}
	}

	switch old := sorted.Get(t.tokens, token.ID); {
	case old != nil && old.Account != c.Account:
		return reject(fsm.Conflict, "token id %s is in use", token.ID)
	case old != nil:
		// A session has the role of its token, so the earlier sessions would otherwise gain the new role.
		if old.Role != token.Role {
			t.sessions = sorted.Without(t.sessions, token.ID)
		}
		token.Hash = old.Hash
		token.Created = old.Created
		t.putToken(&token)
	case token.Owner == "" && countAccounts(&t.Catalog) >= capacity(MaxAccounts, token.createdByAdmin()):
		return reject(fsm.TooLarge, "the cluster has reached the limit of %d accounts: an admin must revoke one",
			MaxAccounts)
	default:
		create := &CreateToken{Now: c.Session.Renewed, Token: token, NewOwner: token.Owner != "" && !hasOwner}
		if res := create.apply(t); res.Err != nil {
			return res
		}
	}

	t.putSession(token.ID, c.Session)
	return Result{Changed: true}
}

// countsAsAccount reports whether the token counts toward MaxAccounts. A creator's token does not, because its owner
// counts toward MaxOwners. Neither does an accepted invitation.
func (k *Token) countsAsAccount() bool { return k.Account != "" && !k.Invited() && k.Owner == "" }

func countAccounts(cat *Catalog) int { return sorted.Len(cat.tokenIndexes[accountTokens]) }

// Invitations returns the tokens of the invitations that an account has accepted, sorted by ID. If an owner accepts an
// invitation while signed in, the owner's ID serves as the account.
func (cat *Catalog) Invitations(account string) (tokens []Token) {
	for k := range sorted.Group(cat.tokenIndexes[invitationsByAccount], account, "") {
		tokens = append(tokens, *k)
	}
	return tokens
}
