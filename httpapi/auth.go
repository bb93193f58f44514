package httpapi

import (
	"cmp"
	"context"
	"strings"

	"github.com/go-chi/chi/v5"

	"cairn/cluster/game"
	"cairn/fsm"
)

// authorize authenticates the request, applies its rate limit, and opens its
// session. The errors are, in order of precedence: RateLimited, Unauthenticated
// for an invalid token, and those of game.Service.Authorize.
func (a *api) authorize(c *call) (err error) {
	if c.route.access == open {
		if c.route.exempt {
			return nil
		}
		return a.limits.count(c, nil)
	}
	c.principal, err = a.authenticate(c)
	if err := cmp.Or(a.limits.count(c, err), err); err != nil {
		return err
	}
	c.team = fsm.TeamID(chi.URLParam(c.r, "team"))
	c.session, err = a.game.Authorize(c.ctx, game.Request{
		Who: c.principal, Access: c.route.access, Hunt: fsm.HuntID(chi.URLParam(c.r, "hunt")), Team: c.team,
		Fresh: c.route.fresh, Consistency: c.consistency(),
	})
	return err
}

// authenticate resolves the bearer token. It returns nil if there is none.
func (a *api) authenticate(c *call) (*game.Principal, error) {
	header := c.r.Header.Get("Authorization")
	if header == "" {
		return nil, nil
	}
	scheme, token, _ := strings.Cut(header, " ")
	token = strings.TrimSpace(token)
	if !strings.EqualFold(scheme, "Bearer") || token == "" {
		return nil, game.ErrNoToken
	}
	c.token = token
	switch {
	case game.IsTeamToken(token):
		return a.game.AuthenticateTeam(c.ctx, token)
	case c.route.localView && c.consistency() == Stale:
		return a.Cluster.AuthenticateStale(c.ctx, token)
	}
	return a.Cluster.Authenticate(c.ctx, token)
}

// stillValid returns a function that checks an organizer's token again. A stream
// may outlive the token that opened it.
func (a *api) stillValid(token string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := a.Cluster.Authenticate(ctx, token)
		return err
	}
}
