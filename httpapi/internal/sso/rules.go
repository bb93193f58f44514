package sso

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ldapAttribute matches the beginning of a part of an LDAP name (RFC 4514, section 3).
var ldapAttribute = regexp.MustCompile(`(?i)^ *(cn|l|st|o|ou|c|street|dc|uid)=`)

// checkRules returns an error if a rule of a flag can never match.
func checkRules(flag string, rules []string) error {
	for i, rule := range rules {
		claim, value, _ := strings.Cut(rule, "=")
		first, others, hasComma := strings.Cut(value, ",")
		mailbox, _, hasAt := strings.Cut(value, "@")
		splitName := ldapAttribute.MatchString(value) && !hasComma &&
			i+1 < len(rules) && ldapAttribute.MatchString(rules[i+1])

		var advice string
		switch {
		case claim == "" || value == "":
			advice = "write CLAIM=VALUE, such as groups=ops"
		case splitName:
			advice = "an LDAP name was split at its commas; make the whole rule one quoted item of a list in the " +
				`--config file, or pass it in double quotes, as in '"groups=CN=Events,DC=example"'`
		case claim != strings.TrimSpace(claim) || value != strings.TrimSpace(value):
			advice = "remove the spaces around its claim and its value"
		case !strings.Contains(first, "=") && strings.Contains(others, "="):
			advice = "make each rule an item of its own"
		case claim == "email" && (!hasAt || mailbox == "" || mailbox == "*" || hasComma):
			advice = "a rule on email takes one whole address"
		default:
			continue
		}
		return fmt.Errorf("%s: the rule %q can never match; %s", flag, rule, advice)
	}
	return nil
}

// rulesAbove returns the rules that would give a higher role, those of the highest first.
func (c Config) rulesAbove(role string) []string {
	switch role {
	case "admin":
		return nil
	case "organizer":
		return c.Admins
	case "creator":
		return slices.Concat(c.Admins, c.Organizers)
	}
	return slices.Concat(c.Admins, c.Organizers, c.Creators)
}
