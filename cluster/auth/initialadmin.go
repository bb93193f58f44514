package auth

import (
	"regexp"

	"cairn/cluster/internal/transport"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

// suppliedAdminToken is the form of an admin token that an operator has generated. Tokens are stored
// as unsalted hashes, so the random part must be too long to guess.
var suppliedAdminToken = `^` + rolePrefix[RoleAdmin] + `[A-Za-z0-9_-]{32,128}$`

// CheckAdminToken returns Invalid unless text has the form of an admin token. The error does not quote it.
func CheckAdminToken(text string) error {
	if !regexp.MustCompile(suppliedAdminToken).MatchString(text) {
		return fsm.Errorf(fsm.Invalid, `an admin token is %s followed by 32 to 128 random letters, digits, - or _; generate one with: echo "%[1]s$(openssl rand -hex 32)"`, rolePrefix[RoleAdmin])
	}
	return nil
}

// InitialAdmin is Generate for the first admin token of a cluster. Its text is supplied, unless that is empty.
func (s *Service) InitialAdmin(supplied string) (t catalog.Token, text string, err error) {
	if t, text, err = s.Generate(RoleAdmin, "", 0, 0); err != nil || supplied == "" {
		return t, text, err
	}
	t.Hash = transport.HashToken(supplied)
	return t, supplied, CheckAdminToken(supplied)
}
