package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// signInsPerMinute limits the sessions that one token creates through one node, because each is a write
// to the controller. More are RateLimited.
const signInsPerMinute = 60

func newSignInPolicy() *ratePolicy {
	return newRatePolicy("sign-in", signInsPerMinute, time.Minute, "this token has signed in too often; retry later")
}

func sessionRoutes(a *api) []route {
	return []route{
		{Operation: rest.JoinTeam.Operation, handle: a.postJoin},
		{Operation: rest.ReplaceJoinCode.Operation, handle: a.postJoinCode},
		{Operation: rest.SignIn.Operation, handle: a.postSession},
		{Operation: rest.SignOut.Operation, handle: a.deleteSession},
	}
}

func (a *api) postJoin(c *call) error {
	// With --cors '*' any page may obtain a token, but it must not sign the browser in.
	crossOrigin := a.site.checkOrigin(c.r)
	if crossOrigin != nil && !a.site.anyOrigin {
		return crossOrigin
	}
	var in rest.Join
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	code, err := teams.ParseJoinCode(in.Code)
	if err != nil {
		return err
	}
	huntID := fsm.HuntID(c.param("hunt"))
	c.game = a.game
	c.session, err = a.game.Access.Authorize(c.ctx, access.Request{Level: accessRules[rest.AccessOpen], Hunt: huntID})
	if err != nil {
		return err
	}
	joined, err := c.game.Teams.Join(c.ctx, c.session, code, in.Player)
	if err != nil {
		return a.limits.Load().join(c, err)
	}
	view := c.game.Hunts.Get(c.session)
	out := rest.Joined{Team: restTeam(joined.Team), Title: view.Title, Privacy: rest.Privacy(view.Privacy)}
	if !in.DryRun {
		out.Token = joined.Token
		if crossOrigin == nil {
			a.cookies(c).set(teamCookiePrefix+string(huntID), joined.Token)
		}
	}
	return c.write(http.StatusOK, out)
}

func (a *api) postJoinCode(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	t, err := c.game.Teams.ReplaceJoinCode(c.ctx, c.session, key)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restTeam(t))
}

func (a *api) postSession(c *call) error {
	if err := a.site.checkOrigin(c.r); err != nil {
		return err
	}
	var in rest.NewSession
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	secret := strings.TrimSpace(in.Token)
	if auth.IsSession(secret) {
		return errNotAToken
	}
	who, err := a.verify(c.ctx, secret, Default)
	if err != nil {
		return err
	}
	if who.Role != access.RoleTeam {
		secret, err = a.replaceSession(c, who)
		if err != nil {
			return err
		}
	}
	a.cookies(c).set(cookieOf(who), secret)
	return c.writeWhoAmI(who)
}

// replaceSession revokes the session whose cookie is about to be overwritten, and returns a new one.
func (a *api) replaceSession(c *call, who *access.Principal) (secret string, err error) {
	if who.Token == "" {
		return "", fsm.Errorf(fsm.Forbidden, "this token cannot sign a browser in; use it to create an admin token")
	}
	if key := c.r.Header.Get(rest.SessionKeyHeader); key != "" && len(key) < minSessionKey {
		return "", invalid(rest.SessionKeyHeader, fmt.Sprintf("must have at least %d random characters", minSessionKey))
	}
	if err := a.limits.Load().take(c, a.signIns, who.Token); err != nil {
		return "", err
	}
	if err := a.Cluster.RevokeSession(c.ctx, a.cookies(c).get(cookieOf(who))); err != nil {
		return "", err
	}
	return a.Cluster.CreateSession(c.ctx, who.Token, c.keyHash())
}

func (a *api) deleteSession(c *call) error {
	if err := a.site.checkOrigin(c.r); err != nil {
		return err
	}
	hunt := c.r.URL.Query().Get("hunt")
	if hunt != "" && !fsm.ValidID(hunt) {
		return invalid("hunt", "must be the id of a hunt")
	}
	jar := a.cookies(c)
	for _, name := range jar.selected(hunt) {
		// After an error the cookie stays, so that the client can try again.
		if err := a.Cluster.RevokeSession(c.ctx, jar.get(name)); err != nil {
			return err
		}
		jar.set(name, "")
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func (c *call) writeWhoAmI(p *access.Principal) error {
	return c.write(http.StatusOK, rest.WhoAmI{
		Role: p.Role, Hunt: p.Hunt.ID, Team: p.Team, Player: p.Player, Name: p.Name,
		ExpiresAt: optionalTime(p.Expires), TokenID: p.Token, Proof: c.linkProof(),
	})
}
