package catalog

import (
	"iter"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/internal/valid"
)

const (
	// MaxDelegated limits the tokens of each delegated role in one hunt. Organizers create them,
	// and must not be able to use up MaxTokens with one hunt.
	MaxDelegated = 200
	// MaxTokenName is the size of a token's name in bytes.
	MaxTokenName = 100
)

var errRevoked = fsm.Errorf(fsm.Unauthenticated, "the token has been revoked")

// Delegated reports whether tokens of a role belong to one hunt and end with the token that created them.
func Delegated(role string) bool { return role == "judge" || role == "display" }

// Dependent reports whether the token has a delegated role or was invited to a hunt. The organizers of that hunt manage
// such a token.
func (k Token) Dependent() bool {
	invitedToHunt := k.Invited() && k.Role != RoleCreator
	return Delegated(k.Role) || invitedToHunt
}

// Expired reports whether the token has expired at the given time.
func (k Token) Expired(now fsm.Time) bool { return k.Expires != 0 && k.Expires <= now }

// validCreator reports whether id may be the Creator of a token or a webhook (invariant 10), which is then revoked
// together with that creator. An empty id may. Otherwise the token must exist, and must either have no Creator itself
// or be an organizer.
func (cat *Catalog) validCreator(id string) bool {
	k := sorted.Get(cat.tokens, id)
	mayCreate := k != nil && (k.Creator == "" || k.Role == "organizer")
	return id == "" || mayCreate
}

// lostHunt reports whether token is the sign-in of an owner that does not own h. That can happen because a request is
// authorized before its command is proposed, and the hunt may be transferred in between. The transfer has revoked the
// hunt's tokens and webhooks, and a token or webhook that the late command added would escape that.
func (cat *Catalog) lostHunt(token string, h *Hunt) bool {
	k := sorted.Get(cat.tokens, token)
	return k != nil && k.Role == RoleCreator && k.Owner != h.Owner
}

// CreateToken stores a token by its hash. The ID and the hash must both be new (Conflict), except
// that a retry with the same ID and hash is a no-op.
type CreateToken struct {
	Now   fsm.Time `cbor:"1,keyasint,omitempty"`
	Token Token    `cbor:"2,keyasint,omitzero"` // Apply sets Created, and caps Expires at the Creator's expiry
	// NewOwner also creates the Owner of a creator's token, with the token's name.
	NewOwner bool `cbor:"150,keyasint,omitempty"`
}

// Kind implements Command.
func (*CreateToken) Kind() command.Kind { return command.Kind{Number: 14} }

func (c *CreateToken) apply(t *Tx) Result {
	if c.Now <= 0 {
		return rejected(valid.ErrNoTime)
	}
	k := c.Token
	if err := k.validate(); err != nil {
		return rejected(err)
	}

	if old := sorted.Get(t.tokens, k.ID); old != nil {
		if old.Hash == k.Hash {
			return Result{} // a retry
		}
		return reject(fsm.Conflict, "token id %s is in use: choose another", k.ID)
	}
	if sorted.Get(t.tokenIndexes[tokensByHash], string(k.Hash[:])) != nil {
		return reject(fsm.Conflict, "another token has the same secret: create a new one")
	}

	if k.Role == roleJoin && t.table.Keys().Rotating() {
		// A join token names the cluster's CA. During a rotation, that CA is about to be retired, or not yet in use.
		return reject(fsm.Conflict, "the cluster's keys are being rotated: create the join token when that is complete")
	}
	if k.Hunt != "" && sorted.Get(t.hunts, k.Hunt) == nil {
		return rejected(errNoHunt(k.Hunt)) // the token would be valid for a later hunt with this ID
	}

	if h := sorted.Get(t.hunts, k.Hunt); h != nil {
		if t.lostHunt(k.Creator, h) {
			return rejected(errRevoked)
		}
		k.Owner = h.Owner
	}
	if c.NewOwner {
		if err := t.addOwner(&Owner{ID: k.Owner, Name: k.Name, Account: k.Account, Created: c.Now}); err != nil {
			return rejected(err)
		}
	}
	if k.Owner != "" && sorted.Get(t.owners, k.Owner) == nil {
		return rejected(errNoOwner(k.Owner))
	}

	if err := t.checkTokenLimit(&k); err != nil {
		return rejected(err)
	}
	if Delegated(k.Role) && t.countTokens(k.Role, k.Hunt) >= MaxDelegated {
		return reject(fsm.TooLarge, "hunt %s has reached the limit of %d %ss: revoke one first",
			k.Hunt, MaxDelegated, k.Role)
	}
	if k.Invited() && k.Role == "organizer" {
		if err := t.checkInvitedOrganizer(&k); err != nil {
			return rejected(err)
		}
	}

	// The creator was authenticated before the command was proposed, and may have been revoked since. A token
	// that was added afterward would escape that revocation. Nor may it expire later than its creator.
	if !t.validCreator(k.Creator) {
		return rejected(errRevoked)
	}
	if creator := sorted.Get(t.tokens, k.Creator); creator != nil && (k.Expires == 0 || creator.Expired(k.Expires)) {
		k.Expires = creator.Expires
	}

	k.Created = c.Now
	t.putToken(&k)
	return Result{Changed: true}
}

// TokensAfter yields the tokens with IDs greater than after, in order.
func (cat *Catalog) TokensAfter(after string) iter.Seq[Token] {
	return func(yield func(Token) bool) {
		for id, k := range sorted.From(cat.tokens, after) {
			if id != after && !yield(*k) {
				return
			}
		}
	}
}

// TokensCreatedBy yields the tokens whose Creator is id, in order of ID.
func (cat *Catalog) TokensCreatedBy(id string) iter.Seq[Token] {
	return groupCopies(sorted.Group(cat.tokenIndexes[tokensByCreator], id, ""))
}

// PermanentAdmins returns the tokens for which Token.PermanentAdmin holds, sorted by ID.
func (cat *Catalog) PermanentAdmins() []Token {
	return sorted.Values(cat.tokenIndexes[permanentAdmins])
}

// tokensOf yields the tokens whose scope is one hunt.
func (cat *Catalog) tokensOf(h fsm.HuntID) iter.Seq[*Token] {
	return sorted.Group(cat.tokenIndexes[tokensByHunt], h, "")
}

func (t *Tx) countTokens(role string, h fsm.HuntID) (n int) {
	for k := range t.tokensOf(h) {
		if k.Role == role {
			n++
		}
	}
	return n
}

// RevokeToken removes a token with its sessions and with the tokens and webhooks whose Creator it is,
// or returns NotFound. Revoking the last non-expiring admin token returns Conflict.
type RevokeToken struct {
	Now fsm.Time `cbor:"1,keyasint,omitempty"`
	ID  string   `cbor:"2,keyasint,omitempty"`
}

// Kind implements Command.
func (*RevokeToken) Kind() command.Kind { return command.Kind{Number: 15} }

func (c *RevokeToken) apply(t *Tx) Result {
	old := sorted.Get(t.tokens, c.ID)
	if old == nil {
		return reject(fsm.NotFound, "there is no token %.80q", c.ID)
	}
	if old.PermanentAdmin() && !t.hasOtherAdmin(old.ID) {
		return reject(fsm.Conflict,
			"this is the last admin token that does not expire: create another before you revoke it")
	}
	t.dropToken(old)
	return Result{Changed: true}
}

// dropToken removes a token and everything that ends with it: its sessions, the webhooks that it has created, and
// recursively the tokens that it has created.
func (t *Tx) dropToken(k *Token) {
	t.setToken(k.ID, nil)
	t.sessions = sorted.Without(t.sessions, k.ID)

	for other := range sorted.Group(t.tokenIndexes[tokensByCreator], k.ID, "") {
		t.dropToken(other)
	}
	for w := range t.WebhooksCreatedBy(k.ID) {
		t.dropWebhook(w.ID)
	}
}

// dropHuntTokens removes the tokens of one hunt.
func (t *Tx) dropHuntTokens(h fsm.HuntID) {
	for k := range t.tokensOf(h) {
		t.dropToken(k)
	}
}

// PermanentAdmin reports whether k is an admin token that never expires, and needs no identity provider.
func (k *Token) PermanentAdmin() bool { return k.Role == "admin" && k.Expires == 0 && k.Account == "" }

func (t *Tx) hasOtherAdmin(id string) bool {
	for other := range sorted.All(t.tokenIndexes[permanentAdmins]) {
		if other != id {
			return true
		}
	}
	return false
}

func (t *Tx) putToken(k *Token) { t.setToken(k.ID, k) }
