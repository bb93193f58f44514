package sso

import (
	"slices"
	"strings"
)

// dropUnverifiedEmail removes from each source an address that the user may only have typed in. It returns the reason,
// or the zero value if nothing was removed. With trust, an address stays unless a source denies that it is verified.
//
// Each source has its own email_verified. It is applied before they are merged, or one source could mark the other's
// address as verified.
func (c Config) dropUnverifiedEmail(trust bool, sources ...claims) (reason Doubt) {
	verified := func(s claims) bool { return s.matches("email_verified=true") }
	denied := slices.ContainsFunc(sources, func(s claims) bool { return s["email_verified"] != nil && !verified(s) })

	for _, source := range sources {
		switch {
		case source["email"] == nil || (verified(source) && c.vouchesFor(source)):
			continue
		case denied:
			reason = doubtUnverified
		case trust:
			continue
		case verified(source):
			reason = doubtNotHosted
		default:
			reason = doubtUnstated
		}
		delete(source, "email")
	}
	return reason
}

// hasEmailRule reports whether any role depends on an address.
func (c Config) hasEmailRule() bool {
	return slices.ContainsFunc(slices.Concat(c.Admins, c.Organizers, c.Creators), func(rule string) bool {
		return strings.HasPrefix(rule, "email=")
	})
}

// sameAddress ignores the case of ASCII letters only. Unicode's case folding would equate addresses that different
// people can own, such as one with a k and one with the Kelvin sign.
func sameAddress(a, b string) bool {
	lower := func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r - 'A' + 'a'
		}
		return r
	}
	return strings.Map(lower, a) == strings.Map(lower, b)
}
