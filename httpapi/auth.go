package httpapi

import (
	"cmp"
	"context"
	"strings"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

var (
	errSessionEnded = fsm.Errorf(fsm.Unauthenticated, "the session has ended; join the team or sign in again")
	errNotAToken    = fsm.Errorf(fsm.Unauthenticated, "this is a browser's session, which is valid only as a cookie")
)

// bearerToken returns the token in the Authorization header, or "".
func (c *call) bearerToken() string {
	scheme, token, _ := strings.Cut(c.r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// authorize authenticates the request, applies its rate limit, and opens its
// session. The errors are, in order of precedence: RateLimited, Unauthenticated
// for an invalid bearer token, and those of game.Service.Authorize.
func (a *api) authorize(c *call) error {
	if c.route.Access == rest.AccessOpen {
		if c.route.page {
			return a.limits.Load().countPage(c)
		}
		if c.route.Exempt {
			return nil
		}
		return a.limits.Load().count(c, nil)
	}
	if token := c.bearerToken(); auth.IsSession(token) {
		return a.openSession(c, errNotAToken)
	} else if token != "" {
		return a.openSession(c, a.authenticate(c, token))
	}
	// A browser adds Basic credentials for a proxy that asks for them, so cookies come first.
	if tokens := a.cookies(c).secrets(); len(tokens) > 0 {
		return a.authorizeCookies(c, tokens)
	}
	if c.r.Header.Get("Authorization") != "" {
		return a.openSession(c, access.ErrNoToken)
	}
	return a.openSession(c, nil)
}

// authorizeCookies opens the session with the first token that allows the request. A browser
// sends its cookies unasked, so invalid ones are ignored where no token is needed.
func (a *api) authorizeCookies(c *call, tokens []string) error {
	if err := a.site.checkOrigin(c.r); err != nil {
		return cmp.Or(a.limits.Load().count(c, nil), err)
	}
	c.w.private = true
	var forbidden error
	for _, token := range tokens {
		err := a.authenticateCookie(c, token)
		if err == nil {
			err = a.openSession(c, nil)
		}
		switch kind := fsm.KindOf(err); {
		case err != nil && kind == fsm.Forbidden:
			forbidden = err
		case err == nil || kind != fsm.Unauthenticated:
			c.cookie = true
			return err
		}
	}
	return cmp.Or(forbidden, a.dropCookie(c))
}

// dropCookie opens an anonymous session for a request whose cookie is not valid.
func (a *api) dropCookie(c *call) error {
	c.token = ""
	c.principal = nil
	c.cookie = false
	err := a.openSession(c, nil)
	if err != nil && fsm.KindOf(err) == fsm.Unauthenticated {
		return errSessionEnded
	}
	return err
}

// openSession applies the rate limit to a request whose authentication ended with authErr, and
// opens its session.
func (a *api) openSession(c *call, authErr error) (err error) {
	if err := cmp.Or(a.limits.Load().count(c, authErr), authErr); err != nil {
		return err
	}
	c.team = fsm.TeamID(c.param("team"))
	c.game = a.game
	c.session, err = a.game.Access.Authorize(c.ctx, access.Request{
		Who: c.principal, Level: accessRules[c.route.Access], Hunt: fsm.HuntID(c.param("hunt")), Team: c.team,
		Fresh: c.route.Fresh, BigScreen: c.route.BigScreen, Consistency: c.consistency(),
	})
	return err
}

// authenticate sets the request's token and principal.
func (a *api) authenticate(c *call, token string) (err error) {
	c.token = token
	c.verifier = a
	switch {
	case access.IsTeamToken(token):
		c.principal, err = a.game.Access.AuthenticateTeam(c.ctx, token)
	case c.route.LocalView && c.consistency() == Stale:
		c.principal, err = a.Cluster.AuthenticateStale(c.ctx, token)
	default:
		c.principal, err = a.Cluster.Authenticate(c.ctx, token)
	}
	return err
}

// authenticateCookie is authenticate for the value of a cookie.
func (a *api) authenticateCookie(c *call, secret string) error {
	if err := a.authenticate(c, secret); err != nil {
		return err
	}
	if !auth.IsSession(secret) {
		return nil
	}
	if !c.route.CookieOnly && a.site.foreign(c.r) {
		return errCrossOrigin
	}
	return c.checkSessionKey()
}

// reauthenticate verifies the token again once the body has arrived. A client could otherwise delay
// the body until after a revocation or a key rotation, and then create another token.
func (c *call) reauthenticate() error {
	if c.principal == nil {
		return nil
	}
	if c.principal.Role == access.RoleTeam && !c.route.TakesFile() {
		// The partition checks the token's generation when it applies the command. A key
		// rotation takes about a second, so a faster request is spared a second check of the signature.
		if time.Since(c.began) < time.Second {
			return nil
		}
		return c.verifier.game.Access.CheckTeamSignature(c.ctx, c.token)
	}
	ctx, cancel := context.WithTimeout(c.r.Context(), DefaultTimeout) // an upload outlasts c.ctx
	defer cancel()
	_, err := c.verifier.verify(ctx, c.token, Default)
	return err
}

// verify returns the principal of any token. Unlike authenticate, it also checks that a team's
// token has not been revoked.
func (a *api) verify(ctx context.Context, token string, cons Consistency) (*access.Principal, error) {
	if !access.IsTeamToken(token) {
		return a.Cluster.Authenticate(ctx, token)
	}
	who, err := a.game.Access.AuthenticateTeam(ctx, token)
	if err == nil {
		_, err = a.game.Access.Authorize(ctx, access.Request{
			Who: who, Level: accessRules[rest.AccessToken], Consistency: cons,
		})
	}
	return who, err
}

// stillValid returns a function that checks a token again, against state that is at most
// 5 seconds old. A stream may outlive the token that opened it.
func (a *api) stillValid(token string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := a.verify(ctx, token, Stale)
		return err
	}
}
