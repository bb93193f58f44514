package httpapi

import (
	"context"
	"strings"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

var (
	errSessionEnded = fsm.Errorf(fsm.Unauthenticated, "the session has ended; join the team or sign in again")
	errNotAToken    = fsm.Errorf(fsm.Unauthenticated, "this is a browser's session, which is valid only as a cookie")
)

// bearerToken returns the token in the Authorization header, or "".
func (c *call) bearerToken() string {
	scheme, token, _ := strings.Cut(c.R.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// tokenConsistency returns the consistency with which the request's token is checked.
func (c *call) tokenConsistency() Consistency {
	if c.IsRead() && c.R.URL.Query().Get("consistency") == string(rest.Stale) {
		return Stale
	}
	return Default
}

// Authorize implements pipeline.Handler.
func (c *call) Authorize() error {
	if c.Route.Access == permission.Team && c.IsRead() { // the token's check and the read concern one partition
		c.Ctx = engine.WithBarrier(c.Ctx)
	}
	if err := c.authorize(); err != nil {
		return err
	}
	if c.session != nil {
		address := c.Holder.Address
		c.Holder = c.session.Holder()
		c.Holder.Address = address
	}
	return nil
}

// authorize authenticates the request, applies its rate limit, and opens its
// session. The errors are, in order of precedence: RateLimited, Unauthenticated
// for an invalid bearer token, and those of access.Authorizer.Authorize.
func (c *call) authorize() error {
	if c.Route.Access == permission.Open {
		if c.Route.Page {
			return c.ChargePage()
		}
		if c.Route.Exempt {
			return nil
		}
		return c.Charge(nil)
	}
	if token := c.bearerToken(); auth.IsSession(token) {
		return c.openSession(errNotAToken)
	} else if token != "" {
		return c.openSession(c.authenticate(token))
	}
	// A browser adds Basic credentials for a proxy that asks for them, so cookies come first.
	if tokens := c.cookies().secrets(); len(tokens) > 0 {
		return c.authorizeCookies(tokens)
	}
	if c.R.Header.Get("Authorization") != "" {
		return c.openSession(access.ErrNoToken)
	}
	return c.openSession(nil)
}

// authorizeCookies opens the session with the first token that allows the request. A browser
// sends its cookies unasked, so invalid ones are ignored where no token is needed.
func (c *call) authorizeCookies(tokens []string) error {
	if err := c.api.site.CheckOrigin(c.R); err != nil {
		if limited := c.Charge(nil); limited != nil {
			return limited
		}
		return err
	}
	c.W.Private = true
	var forbidden error
	for _, token := range tokens {
		err := c.authenticateCookie(token)
		if err == nil {
			err = c.openSession(nil)
		}
		switch kind := fsm.KindOf(err); {
		case err != nil && kind == fsm.Forbidden:
			forbidden = err
		case err == nil || kind != fsm.Unauthenticated:
			c.cookie = true
			return err
		}
	}
	err := c.dropCookie()
	if forbidden != nil {
		return forbidden
	}
	return err
}

// dropCookie opens an anonymous session for a request whose cookie is not valid.
func (c *call) dropCookie() error {
	c.token = ""
	c.Principal = nil
	c.cookie = false
	err := c.openSession(nil)
	if err != nil && fsm.KindOf(err) == fsm.Unauthenticated {
		return errSessionEnded
	}
	return err
}

// openSession applies the rate limit to a request whose authentication ended with authErr, and
// opens its session.
func (c *call) openSession(authErr error) (err error) {
	if err := c.Charge(authErr); err != nil {
		return err
	}
	if authErr != nil {
		return authErr
	}
	c.session, err = c.game.Access.Authorize(c.Ctx, access.Request{
		Who: c.Principal, Level: c.Route.Access, Hunt: fsm.HuntID(c.Param("hunt")),
		Team:  fsm.TeamID(c.Param("team")),
		Fresh: c.Route.Fresh, BigScreen: c.Route.BigScreen, Consistency: c.tokenConsistency(), Language: c.language(),
		Deletes: c.Route.ID == rest.DeleteHunt.ID,
	})
	return err
}

// authenticate sets the request's token and principal.
func (c *call) authenticate(token string) (err error) {
	c.token = token
	switch {
	case access.IsTeamToken(token):
		c.Principal, err = c.game.Access.AuthenticateTeam(c.Ctx, token)
	case c.Route.LocalView && c.tokenConsistency() == Stale:
		c.Principal, err = c.cluster.AuthenticateStale(c.Ctx, token)
	default:
		c.Principal, err = c.cluster.Authenticate(c.Ctx, token)
	}
	return err
}

// authenticateCookie is authenticate for the value of a cookie.
func (c *call) authenticateCookie(secret string) error {
	if err := c.authenticate(secret); err != nil {
		return err
	}
	if !auth.IsSession(secret) {
		return nil
	}
	if !c.Route.CookieOnly && c.api.site.Foreign(c.R) {
		return site.ErrCrossOrigin
	}
	return c.checkSessionKey()
}

// Reauthenticate verifies the token again once the body has arrived. A client could otherwise delay
// the body until after a revocation or a key rotation, and then create another token.
func (c *call) Reauthenticate() error {
	if c.Principal == nil {
		return nil
	}
	if c.Principal.Role == access.RoleTeam && !c.Route.TakesFile {
		// The partition checks the token's generation when it applies the command. A key
		// rotation takes about a second, so a faster request is spared a second check of the signature.
		if time.Since(c.Began) < time.Second {
			return nil
		}
		return c.game.Access.CheckTeamSignature(c.Ctx, c.token)
	}
	ctx, cancel := context.WithTimeout(c.R.Context(), pipeline.DefaultTimeout) // an upload outlasts c.Ctx
	defer cancel()
	_, err := c.api.verify(ctx, c.token, Default)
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
			Who: who, Level: permission.Token, Consistency: cons,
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

// tokenCheck returns the function with which a stream checks the request's token again. It does not retain
// the request.
func (c *call) tokenCheck() func(context.Context) error {
	a := c.api
	token := c.token
	switch {
	case c.Principal == nil:
		return func(context.Context) error { return nil }
	case c.Principal.Role == access.RoleTeam: // the stream itself ends when the team's token is revoked
		return func(ctx context.Context) error { return a.game.Access.CheckTeamSignature(ctx, token) }
	}
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, pipeline.DefaultTimeout)
		defer cancel()
		return a.stillValid(token)(ctx)
	}
}
