package sso

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Person is a user whom the provider has authenticated.
type Person struct {
	// Account is a digest of the issuer and the subject, the only claims that are stable and unique
	// (OpenID Connect Core 1.0, section 5.7).
	Account string
	// Name is the verified email address, if there is one. Users can choose their other names freely, and so
	// could take a colleague's. Such a name is therefore followed by the beginning of Account.
	Name string
	// Role is admin, organizer, creator or empty.
	Role string
	// Incomplete means that UserInfo has failed, or that the claims cannot decide a rule of a higher role. Role may
	// then be lower than the rules intend.
	Incomplete bool
	// Doubt may explain a missing role. It is the zero value if the rules have seen all claims that they need.
	Doubt Doubt
}

// claims are those of an ID token or of the UserInfo endpoint.
type claims map[string]any

// UnmarshalJSON keeps numbers as they are written. As a float64, a long id would equal its neighbors.
func (c *claims) UnmarshalJSON(data []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return decoder.Decode((*map[string]any)(c))
}

// person derives a user's account, name and role from the merged claims.
func (c Config) person(subject string, all claims) Person {
	sum := sha256.Sum256([]byte(c.Issuer + "\x00" + subject))
	p := Person{Account: hex.EncodeToString(sum[:16]), Name: all.name("email")}
	if p.Name == "" {
		name := cmp.Or(all.name("preferred_username"), all.name("name"), "account")
		p.Name = fmt.Sprintf("%s (%.8s)", name, p.Account)
	}

	switch {
	case slices.ContainsFunc(c.Admins, all.matches):
		p.Role = "admin"
	case slices.ContainsFunc(c.Organizers, all.matches):
		p.Role = "organizer"
	case slices.Contains(c.Creators, Anyone) || slices.ContainsFunc(c.Creators, all.matches):
		p.Role = "creator"
	}
	return p
}

// maxName leaves room for the account within catalog.MaxTokenName, in bytes.
const maxName = 88

// name returns a claim if it is fit to be shown, and otherwise "". It is not shortened or cleaned,
// because the result could be another person's address.
func (c claims) name(claim string) string {
	s, _ := c[claim].(string)
	if len(s) > maxName || strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsGraphic(r) }) {
		return ""
	}
	return s
}

// matches evaluates a rule of the form CLAIM=VALUE. The claim must equal the value, be a list that contains
// it, or be an object in which the member of that name is neither null nor false.
func (c claims) matches(rule string) bool {
	name, want, _ := strings.Cut(rule, "=")
	equals := func(value any) bool {
		switch value := value.(type) {
		case string:
			sameEmail := name == "email" && sameAddress(value, want)
			return value == want || sameEmail
		case json.Number:
			return value.String() == want
		case bool:
			return strconv.FormatBool(value) == want
		}
		return false
	}

	switch value := c.lookup(name).(type) {
	case []any:
		return slices.ContainsFunc(value, equals)
	case map[string]any:
		return value[want] != nil && value[want] != false
	default:
		return equals(value)
	}
}

// lookup returns the claim with a name. Such a name may contain periods, as a URL does. Only if there is no
// such claim is the name read as a path into nested objects, such as realm_access.roles.
func (c claims) lookup(name string) any {
	if value, ok := c[name]; ok {
		return value
	}
	first, rest, _ := strings.Cut(name, ".")
	if inner, ok := c[first].(map[string]any); ok {
		return claims(inner).lookup(rest)
	}
	return nil
}
