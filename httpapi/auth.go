package httpapi

import (
	"cmp"
	"context"
	"strings"

	"cairn/cluster/game"
	"cairn/fsm"
)

var errSessionEnded = fsm.Errorf(fsm.Unauthenticated, "the session has ended; join the team or sign in again")

// authorize authenticates the request, applies its rate limit, and opens its
// session. The errors are, in order of precedence: RateLimited, Unauthenticated
// for an invalid bearer token, and those of game.Service.Authorize.
func (a *api) authorize(c *call) error {
	if c.route.access == open {
		if c.route.page {
			return a.limits.Load().countPage(c)
		}
		if c.route.exempt {
			return nil
		}
		return a.limits.Load().count(c, nil)
	}
	header := c.r.Header.Get("Authorization")
	scheme, token, _ := strings.Cut(header, " ")
	if token = strings.TrimSpace(token); strings.EqualFold(scheme, "Bearer") && token != "" {
		return a.openSession(c, a.authenticate(c, token))
	}
	// A browser adds Basic credentials for a proxy that asks for them, so cookies come first.
	if tokens := c.cookieTokens(); len(tokens) > 0 {
		return a.authorizeCookies(c, tokens)
	}
	if header != "" {
		return a.openSession(c, game.ErrNoToken)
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
		err := a.authenticate(c, token)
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
	c.token, c.tokens, c.principal, c.cookie = "", nil, nil, false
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
	c.session, err = a.game.Authorize(c.ctx, game.Request{
		Who: c.principal, Access: c.route.access, Hunt: fsm.HuntID(c.param("hunt")), Team: c.team,
		Fresh: c.route.fresh, Consistency: c.consistency(),
	})
	return err
}

// authenticate sets the request's token and principal.
func (a *api) authenticate(c *call, token string) (err error) {
	c.token, c.tokens = token, nil
	switch {
	case game.IsTeamToken(token):
		c.principal, err = a.game.AuthenticateTeam(c.ctx, token)
	case c.route.localView && c.consistency() == Stale:
		c.principal, err = a.Cluster.AuthenticateStale(c.ctx, token)
	default:
		if c.principal, err = a.Cluster.Authenticate(c.ctx, token); err == nil {
			c.tokens = a.Cluster
		}
	}
	return err
}

// reauthenticate verifies a staff token again once the body has arrived. A client could otherwise
// delay the body until after a revocation or a key rotation, and then create another token.
func (c *call) reauthenticate() error {
	if c.tokens == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.r.Context(), DefaultTimeout) // an upload outlasts c.ctx
	defer cancel()
	_, err := c.tokens.Authenticate(ctx, c.token)
	return err
}

// verify returns the principal of any token. Unlike authenticate, it also checks that a team's
// token has not been revoked.
func (a *api) verify(ctx context.Context, token string, cons Consistency) (*game.Principal, error) {
	if !game.IsTeamToken(token) {
		return a.Cluster.Authenticate(ctx, token)
	}
	who, err := a.game.AuthenticateTeam(ctx, token)
	if err == nil {
		_, err = a.game.Authorize(ctx, game.Request{Who: who, Access: anyToken, Consistency: cons})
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
