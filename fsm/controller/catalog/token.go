package catalog

import (
	"fmt"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/internal/valid"
)

// RoleReader is the role of a token that reads the results of one hunt, of one owner's hunts, or of all hunts. It needs
// feature level 7.
const RoleReader = "reader"

// Token is an admin, organizer, creator, reader, judge, display or join token. The secret is not stored.
type Token struct {
	ID   string `cbor:"1,keyasint,omitempty"`
	Role string `cbor:"2,keyasint,omitempty"` // admin, organizer, creator, reader, judge, display, join
	// Hunt is the scope of an organizer, reader, judge or display token; empty means all hunts.
	Hunt    fsm.HuntID `cbor:"3,keyasint,omitempty"`
	Name    string     `cbor:"4,keyasint,omitempty"`
	Hash    [32]byte   `cbor:"5,keyasint,omitzero"` // SHA-256 of the whole token string
	Created fsm.Time   `cbor:"6,keyasint,omitempty"`
	Expires fsm.Time   `cbor:"7,keyasint,omitempty"`  // zero means never
	Uses    uint32     `cbor:"8,keyasint,omitempty"`  // remaining uses, if Limited
	Limited bool       `cbor:"9,keyasint,omitempty"`  // only join tokens can be limited
	FromKey bool       `cbor:"10,keyasint,omitempty"` // created with a key token, or with a token that has this set
	// Creator is the ID of another token, with which this token is revoked and expires. It may be empty.
	Creator string `cbor:"11,keyasint,omitempty"`
	// AcceptBy is when the token's invitation expires, or zero if the token did not begin as an invitation.
	AcceptBy fsm.Time `cbor:"12,keyasint,omitempty"`
	Accepted fsm.Time `cbor:"13,keyasint,omitempty"` // zero until the invitation is accepted
	// Account identifies a person at an identity provider. Such a token has no secret, only sessions.
	Account string `cbor:"14,keyasint,omitempty"`
	// Owner is the owner that a creator's token signs in as, the owner whose hunts a reader reads, or the owner of
	// Hunt. It is empty for the admin.
	Owner string `cbor:"150,keyasint,omitempty"`
}

// Format prints the token's permissions without its hash.
func (k Token) Format(s fmt.State, _ rune) {
	fmt.Fprintf(s, "%s token %q", k.Role, k.ID)
	if k.Hunt != "" {
		fmt.Fprintf(s, " of hunt %q", k.Hunt)
	}
	if k.Expires != 0 {
		fmt.Fprintf(s, " until %s", k.Expires)
	}
	if k.Limited {
		fmt.Fprintf(s, " with %d uses", k.Uses)
	}
}

// validate checks a new token.
func (k *Token) validate() *fsm.Error {
	scopedRole := k.Role == "organizer" || k.Role == RoleReader || Delegated(k.Role)
	switch {
	case !valid.Name(k.ID):
		return fsm.Errorf(fsm.Invalid, "token id %.80q must be 1 to %d letters, digits, - or _", k.ID, valid.MaxName)
	case k.Role == RoleCreator && k.Owner == "",
		!slices.Contains([]string{"admin", "organizer", RoleCreator, RoleReader, "judge", "display", roleJoin}, k.Role):
		return fsm.Errorf(fsm.Invalid, "%.80q is not the role of a token", k.Role)
	case Delegated(k.Role) && k.Hunt == "":
		return fsm.Errorf(fsm.Invalid, "a %s token must be scoped to a hunt", k.Role)
	case k.Owner != "" && k.Role != RoleCreator && k.Role != RoleReader && k.Hunt == "":
		return fsm.Errorf(fsm.Invalid, "only the token of a creator, of a reader or of one hunt can have an owner")
	case k.Invited() && k.Role != RoleCreator && (k.Hunt == "" || k.Name == "" || k.Role == "display"):
		return fsm.Errorf(fsm.Invalid, "an invitation must name an organizer or judge of one hunt")
	case k.Creator != "" && !k.Dependent():
		return fsm.Errorf(fsm.Invalid, "only a judge, display or invited token can have a creator")
	case k.Account != "" && !valid.Name(k.Account):
		return fsm.Errorf(fsm.Invalid, "account %.80q is not a valid id", k.Account)
	case len(k.Name) > MaxTokenName:
		return fsm.Errorf(fsm.Invalid, "a token's name can have at most %d bytes", MaxTokenName)
	case k.Hunt != "" && (!scopedRole || !fsm.ValidID(string(k.Hunt))):
		return fsm.Errorf(fsm.Invalid, "a token of the role %s cannot be scoped to the hunt %.80q", k.Role, k.Hunt)
	case k.Hash == [32]byte{}:
		return fsm.Errorf(fsm.Invalid, "token %s has no hash", k.ID)
	case k.Limited != (k.Uses > 0), k.Limited && k.Role != roleJoin:
		return fsm.Errorf(fsm.Invalid, "only a join token can be limited, and it needs at least one use")
	case k.Expires < 0:
		return fsm.Errorf(fsm.Invalid, "token %s has a negative expiry time", k.ID)
	}
	return nil
}

// Token returns a token by ID. The caller must check for expiry.
func (cat *Catalog) Token(id string) (Token, bool) { return sorted.Lookup(cat.tokens, id) }

// TokenByHash returns the token whose secret has this SHA-256.
func (cat *Catalog) TokenByHash(hash [32]byte) (Token, bool) {
	return sorted.Lookup(cat.tokenIndexes[tokensByHash], string(hash[:]))
}

// Tokens returns all tokens sorted by ID. Their number grows for years, so no request or periodic task may call it.
func (cat *Catalog) Tokens() []Token { return sorted.Values(cat.tokens) }
