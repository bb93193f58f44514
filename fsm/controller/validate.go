package controller

import (
	"slices"
	"unicode/utf8"

	"cairn/fsm"
)

var errNoTime = fsm.Errorf(fsm.Invalid, "the command has no timestamp")

// validName reports whether s is a valid node, token or cluster ID: 1 to MaxName letters, digits,
// '-' and '_', which includes ULIDs. A dot is excluded because it separates the node from the
// incarnation in a replica ID.
func validName(s string) bool {
	if len(s) == 0 || len(s) > MaxName {
		return false
	}
	for i := range len(s) {
		c := s[i]
		alphanumeric := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		if !alphanumeric && c != '-' && c != '_' {
			return false
		}
	}
	return true
}

// validText reports whether s is valid UTF-8 of at most limit bytes without ASCII control
// characters, which could corrupt a log line or a terminal.
func validText(s string, limit int) bool {
	if len(s) > limit || !utf8.ValidString(s) {
		return false
	}
	for i := range len(s) {
		if s[i] < ' ' || s[i] == 0x7f {
			return false
		}
	}
	return true
}

func validHuntState(s string) bool {
	return slices.Contains([]string{"draft", "open", "paused", "closed"}, s)
}

// validate checks the fields that a member reports about itself.
func (m *Member) validate() *fsm.Error {
	if !validName(string(m.ID)) {
		return fsm.Errorf(fsm.Invalid, "node id %.80q must be 1 to %d letters, digits, - or _", m.ID, MaxName)
	}
	if m.Name == "" || m.Address == "" {
		return fsm.Errorf(fsm.Invalid, "node %s must have a name and an address", m.ID)
	}

	fields := []struct{ what, text string }{
		{"name", m.Name},
		{"address", m.Address},
		{"HTTP address", m.HTTP},
		{"zone", m.Zone},
		{"version", m.Version},
	}
	for _, f := range fields {
		if !validText(f.text, MaxAddress) {
			return fsm.Errorf(fsm.Invalid,
				"node %s: its %s must be text of at most %d bytes without control characters",
				m.ID, f.what, MaxAddress)
		}
	}
	return nil
}

// validate checks a new token.
func (k *Token) validate() *fsm.Error {
	scopedRole := k.Role == "organizer" || Delegated(k.Role)
	switch {
	case !validName(k.ID):
		return fsm.Errorf(fsm.Invalid, "token id %.80q must be 1 to %d letters, digits, - or _", k.ID, MaxName)
	case k.Role == RoleCreator && k.Owner == "",
		!slices.Contains([]string{"admin", "organizer", RoleCreator, "judge", "display", "join"}, k.Role):
		return fsm.Errorf(fsm.Invalid, "the token role must be admin, organizer, judge, display or join, not %.80q",
			k.Role)
	case Delegated(k.Role) && k.Hunt == "":
		return fsm.Errorf(fsm.Invalid, "a %s token must be scoped to a hunt", k.Role)
	case k.Owner != "" && k.Role != RoleCreator && k.Hunt == "":
		return fsm.Errorf(fsm.Invalid, "only a creator's token, or that of one hunt, can have an owner")
	case k.Invited() && k.Role != RoleCreator && (k.Hunt == "" || k.Name == "" || k.Role == "display"):
		return fsm.Errorf(fsm.Invalid, "an invitation must name an organizer or judge of one hunt")
	case k.Creator != "" && !k.Dependent():
		return fsm.Errorf(fsm.Invalid, "only a judge, display or invited token can have a creator")
	case k.Account != "" && !validName(k.Account):
		return fsm.Errorf(fsm.Invalid, "account %.80q is not a valid id", k.Account)
	case len(k.Name) > MaxTokenName:
		return fsm.Errorf(fsm.Invalid, "a token's name can have at most %d bytes", MaxTokenName)
	case k.Hunt != "" && (!scopedRole || !fsm.ValidID(string(k.Hunt))):
		return fsm.Errorf(fsm.Invalid,
			"only an organizer, judge or display token can be scoped to a hunt, and %.80q must be a valid id", k.Hunt)
	case k.Hash == [32]byte{}:
		return fsm.Errorf(fsm.Invalid, "token %s has no hash", k.ID)
	case k.Limited != (k.Uses > 0) || k.Limited && k.Role != "join":
		return fsm.Errorf(fsm.Invalid, "only a join token can be limited, and it needs at least one use")
	case k.Expires < 0:
		return fsm.Errorf(fsm.Invalid, "token %s has a negative expiry time", k.ID)
	}
	return nil
}
