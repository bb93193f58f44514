package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"cairn/cluster/game"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// A session is a token in a cookie, so every node can verify it and revoking the token ends it.
// A browser has one cookie for an organizer or admin, and one for its team in each hunt.
const (
	staffCookie      = "cairn_staff"
	teamCookiePrefix = "cairn_team_" // followed by the hunt's id

	staffCookieAge = 24 * time.Hour
	teamCookieAge  = 400 * 24 * time.Hour // the most that browsers allow

	// maxSessionCookies bounds the tokens that one request can have verified.
	maxSessionCookies = 16
)

func sessionRoutes(a *api) []route {
	return []route{
		{
			id: "joinTeam", method: "POST", path: "/v1/hunts/{hunt}/join", access: open, summary: "Join a team with its join code, and sign the browser in",
			doc:    "Failed attempts are rate limited.",
			errors: []fsm.Kind{fsm.Forbidden, fsm.HuntOver},
			in:     rest.Join{}, out: rest.Joined{}, status: ok200, handle: a.postJoin,
		},
		{
			id: "replaceJoinCode", method: "POST", path: "/v1/hunts/{hunt}/teams/{team}/join_code", access: organize, summary: "Replace a team's join code; its players stay signed in",
			errors:  []fsm.Kind{fsm.Conflict, fsm.KeyReused},
			headers: keyed, out: rest.Team{}, status: ok200, handle: a.postJoinCode,
		},
		{
			id: "signIn", method: "POST", path: "/v1/session", access: open, summary: "Sign a browser in by storing a token in a cookie",
			doc:    "The cookie is HttpOnly and SameSite=Lax.",
			errors: []fsm.Kind{fsm.Unauthenticated, fsm.Forbidden},
			query:  read, in: rest.NewSession{}, out: rest.WhoAmI{}, status: ok200, handle: a.postSession,
		},
		{
			id: "signOut", method: "DELETE", path: "/v1/session", access: open, summary: "Sign a browser out by deleting a cookie; the token stays valid",
			errors: []fsm.Kind{fsm.Forbidden},
			query:  []string{"hunt"}, status: deleted, handle: a.deleteSession,
		},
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
	code, err := game.ParseJoinCode(in.Code)
	if err != nil {
		return err
	}
	hunt := fsm.HuntID(c.param("hunt"))
	if c.session, err = a.game.Authorize(c.ctx, game.Request{Access: open, Hunt: hunt}); err != nil {
		return err
	}
	joined, err := c.session.Teams().Join(c.ctx, code, in.Player)
	if err != nil {
		return a.limits.Load().join(c, err)
	}
	out := rest.Joined{Team: restTeam(joined.Team), Privacy: rest.Privacy(c.session.Hunts().Hunt().Privacy)}
	if !in.DryRun {
		if out.Token = joined.Token; crossOrigin == nil {
			a.setCookie(c, cookieName(hunt), joined.Token, teamCookieAge)
		}
	}
	return c.write(http.StatusOK, out)
}

func (a *api) postJoinCode(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	t, err := c.session.Teams().ReplaceJoinCode(c.ctx, key)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restTeam(t))
}

func (a *api) postSession(c *call) error {
	var in rest.NewSession
	if err := cmp.Or(a.site.checkOrigin(c.r), c.decodeBody(&in)); err != nil {
		return err
	}
	cons, err := consistencyOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	token := strings.TrimSpace(in.Token)
	// The cookie grants nothing, since every request verifies its token. So an admin may sign in
	// without a quorum, to read the node's own view of the cluster.
	verify := func(ctx context.Context, token string) (*game.Principal, error) { return a.verify(ctx, token, Default) }
	if cons == Stale && !game.IsTeamToken(token) {
		verify = a.Cluster.AuthenticateStale
	}
	who, err := verify(c.ctx, token)
	if err != nil {
		return err
	}
	if who.Role == game.RoleTeam {
		a.setCookie(c, cookieName(who.Hunt.ID), token, teamCookieAge)
	} else {
		a.setCookie(c, staffCookie, token, staffCookieAge)
	}
	return c.write(http.StatusOK, restWhoAmI(who))
}

func (a *api) deleteSession(c *call) error {
	if err := a.site.checkOrigin(c.r); err != nil {
		return err
	}
	hunt := c.r.URL.Query().Get("hunt")
	if hunt != "" && !fsm.ValidID(hunt) {
		return invalid("hunt", "must be the id of a hunt")
	}
	for _, name := range c.sessionCookies(fsm.HuntID(hunt)) {
		a.setCookie(c, name, "", -time.Second)
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func restWhoAmI(p *game.Principal) rest.WhoAmI {
	return rest.WhoAmI{Role: p.Role, Hunt: p.Hunt.ID, Team: p.Team, Player: p.Player, Name: p.Name, ExpiresAt: optionalTime(p.Expires)}
}

// cookieName returns the name of a hunt's team cookie, or of the staff cookie if hunt is empty.
func cookieName(hunt fsm.HuntID) string {
	if hunt == "" {
		return staffCookie
	}
	return teamCookiePrefix + string(hunt)
}

// sessionCookies returns the names of the cookies that a request about the session itself means:
// that of the hunt if one is given, else the staff cookie, or else, unless the request asks for
// the staff session, all team cookies.
func (c *call) sessionCookies(hunt fsm.HuntID) (names []string) {
	if _, err := c.r.Cookie(staffCookie); hunt == "" && err != nil && c.r.URL.Query().Get("session") != "staff" {
		for _, cookie := range c.r.Cookies() {
			if strings.HasPrefix(cookie.Name, teamCookiePrefix) && len(names) < maxSessionCookies {
				names = append(names, cookie.Name)
			}
		}
	}
	if names == nil {
		return []string{cookieName(hunt)}
	}
	return names
}

// setCookie stores a token in the browser. A negative age deletes the cookie.
func (a *api) setCookie(c *call, name, token string, age time.Duration) {
	http.SetCookie(c.w, &http.Cookie{
		Name: name, Value: token, Path: a.site.prefix + "/", MaxAge: int(age / time.Second),
		HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: a.site.secure(c.r),
	})
}

// cookieTokens returns the tokens of the cookies that apply to a request, in order of preference.
func (c *call) cookieTokens() (tokens []string) {
	if c.r.Header.Get("Cookie") == "" {
		return nil
	}
	q, hunt := c.r.URL.Query(), fsm.HuntID(c.param("hunt"))
	names := []string{cookieName(hunt), staffCookie}
	switch {
	case q.Get("session") == "staff" || c.route.access == register:
		names = []string{staffCookie}
	case c.route.access == anyToken:
		names = c.sessionCookies(fsm.HuntID(q.Get("hunt")))
	case hunt == "":
		names = []string{cookieName(fsm.HuntID(q.Get("hunt")))}
	}
	for _, name := range names {
		if cookie, err := c.r.Cookie(name); err == nil && cookie.Value != "" {
			tokens = append(tokens, cookie.Value)
		}
	}
	return tokens
}

// makePrivate keeps a response out of shared caches. They must not store the response to a
// request with an Authorization header (RFC 9111, section 3.5), but a cookie has no such effect.
func makePrivate(h http.Header) {
	if v := h.Get("Cache-Control"); !strings.Contains(v, "no-store") && !strings.Contains(v, "private") {
		h.Set("Cache-Control", "private, "+strings.TrimPrefix(v, "public, "))
	}
}
