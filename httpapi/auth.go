package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/auth"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

// A request proves who sends it in one of three ways:
//
//   - A team's token is signed, so any node can verify it alone. Whether it has been revoked is known only to the
//     team's partition, which checks that whenever it applies one of the team's commands.
//   - Any other token is looked up in the controller's state.
//   - A browser sends cookies instead; see cookies.go. They hold a team's token, or a session that stands for
//     another token. Such a session is a secret, and is not to be confused with the access.Session of one request.

var (
	errSessionEnded = fsm.Errorf(fsm.Unauthenticated, "the session has ended; join the team or sign in again")
	errNotAToken    = fsm.Errorf(fsm.Unauthenticated, "this is a browser's session, which is valid only as a cookie")
)

// Authenticator resolves the tokens and sessions of staff and of joining nodes. Team tokens belong to the game
// service.
type Authenticator interface {
	// Authenticate resolves a token or session. It returns Unauthenticated if that is
	// unknown or has expired.
	Authenticate(ctx context.Context, token string) (*access.Principal, error)
	// AuthenticateStale is Authenticate, but may accept an admin token whose revocation this
	// node has missed. Its result authorizes local views of the cluster and nothing else.
	AuthenticateStale(ctx context.Context, token string) (*access.Principal, error)
}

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

// Authorize implements pipeline.Handler. It sets c.Principal, c.session, c.Holder and c.Party.
func (c *call) Authorize() error {
	// A team's read asks its partition twice: whether the token is revoked, and then for the data. With this
	// context, the two share one read barrier.
	if (c.Route.Access == permission.Team || c.Route.Access == permission.TeamResults) && c.IsRead() {
		c.Ctx = engine.WithBarrier(c.Ctx)
	}
	if err := c.authorize(); err != nil {
		return err
	}

	// Now that the caller is known, its leases count against its own share, and not only against its address.
	if c.session != nil {
		address := c.Holder.Address
		c.Holder = c.session.Holder()
		c.Holder.Address = address
	}
	c.Party = c.party()
	c.watchCaller()
	return c.reserveHunt()
}

// reserveHunt reserves the memory of the session's hunt until releaseHunt.
func (c *call) reserveHunt() (err error) {
	if c.session != nil {
		c.endReservation, err = c.game.Live.ReserveForRequest(c.Ctx, c.session.Hunt())
	}
	return err
}

// releaseHunt is called once the request no longer refers to its hunt, or has become a stream, which reserves that
// itself.
func (c *call) releaseHunt() {
	if c.endReservation != nil {
		c.endReservation()
	}
}

// party returns whose turns an authorized request takes.
func (c *call) party() admission.Party {
	entry, hasHunt := c.game.Metadata().State().Hunt(fsm.HuntID(c.Param("hunt")))
	party := admission.Party{Holder: c.Holder, Kind: admission.Staff}
	switch {
	case c.Principal == nil: // the hunt's tenant, or else the one of all anonymous callers
		party.Kind = admission.Stranger
		if hasHunt && c.session != nil {
			party.Tenant = entry.Tenant()
			party.Hunt = entry.ID
		}
	case c.Principal.Role == access.RoleAdmin: // it must be able to suspend an owner, whatever that owner does
		return admission.Party{}
	case c.Principal.IsTeam():
		party.Kind = admission.Team
	}

	party.Guest = !hasHunt || party.Tenant != entry.Tenant()
	return party
}

// watchCaller prepares Check.
func (c *call) watchCaller() {
	// A deletion must finish after it has removed its hunt, and perhaps its own token.
	if c.session == nil || c.Route.Method == http.MethodDelete {
		return
	}

	var owner string
	if c.Principal.OfOwner() {
		owner = c.Principal.Owner
	}
	c.watch = engine.NewWatch(c.game.Metadata(), c.session.Ref().ID, owner)
	if c.Principal != nil && c.Principal.Role == access.RoleAdmin {
		c.watch.IgnoreSuspension()
	}
	if c.Principal != nil && !c.Principal.IsTeam() {
		c.checkStaff = c.accessCheck()
	}
}

// Check implements pipeline.Handler. It ends a request whose hunt is deleted or whose owner is suspended, and one of
// staff who have lost their access.
func (c *call) Check(ctx context.Context) error {
	err := c.watch.Check(ctx)
	deleted := err != nil && fsm.KindOf(err) == fsm.NotFound
	if deleted || c.checkStaff == nil {
		return err
	}

	// Staff get the error of their next request. This may not be the request's goroutine, where a panic would stop the
	// node.
	return cmp.Or(engine.Contain(c.api.Logger, "", func() error { return c.checkStaff(ctx) }), err)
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
		if c.Route.ID == rest.SignIn.ID { // its token is in the body, so signIn decides
			c.addressLimited = c.Charge(nil)
			return nil
		}
		return c.Charge(nil)
	}

	// A session is safe only with the checks that a cookie gets, so it is not accepted as a bearer token. The
	// errors go through openSession, so that guessing tokens is rate limited too.
	if token := c.bearerToken(); auth.IsSession(token) {
		return c.openSession(errNotAToken)
	} else if token != "" {
		return c.openSession(c.authenticate(token))
	}

	// A browser adds Basic credentials for a proxy that asks for them, so cookies come first.
	if tokens := c.cookies().secrets(); len(tokens) > 0 {
		return c.authorizeCookies(tokens)
	}

	if c.R.Header.Get("Authorization") != "" { // it has another scheme, or no token
		return c.openSession(access.ErrNoToken)
	}
	return c.openSession(nil) // anonymous
}

// authorizeCookies opens the session with the first token that allows the request. A browser
// sends its cookies unasked, so invalid ones are ignored where no token is needed.
func (c *call) authorizeCookies(tokens []string) error {
	// A browser also sends cookies with a request that another site's page has caused (cross-site request forgery).
	if err := c.api.site.CheckOrigin(c.R); err != nil {
		if limited := c.Charge(nil); limited != nil {
			return limited
		}
		return err
	}
	c.W.Private = true

	// A browser may have several cookies, as when an organizer also plays in a team. One that is invalid or does
	// not allow the request gives way to the next. Any other error, such as an outage, ends the search.
	var forbidden error
	lacksKey := false
	for _, token := range tokens {
		err := c.authenticateCookie(token)
		if err == nil {
			err = c.openSession(nil)
		}
		switch kind := fsm.KindOf(err); {
		case err != nil && kind == fsm.Forbidden:
			forbidden = err
		case errors.Is(err, errWrongSessionKey):
			lacksKey = true
		case err == nil || kind != fsm.Unauthenticated:
			c.cookie = true
			return err
		}
	}

	// No cookie allows the request. If one was valid, Forbidden is more accurate than a demand to sign in.
	err := c.dropCookie()
	if forbidden != nil {
		return forbidden
	}
	if lacksKey && errors.Is(err, errSessionEnded) {
		return errWrongSessionKey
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
		Who:         c.Principal,
		Level:       c.accessLevel(),
		Hunt:        fsm.HuntID(c.Param("hunt")),
		Team:        fsm.TeamID(c.Param("team")),
		Fresh:       c.Route.Fresh,
		BigScreen:   c.Route.BigScreen,
		ForReaders:  c.Route.ForReaders,
		Consistency: c.tokenConsistency(),
		Language:    c.language(),
		Deletes:     c.Route.ID == rest.DeleteHunt.ID,
		Replaces:    c.Route.ID == rest.ReplaceHunt.ID,
		InTrash:     admittedInTrash[c.Route.ID],
	})
	return err
}

// accessLevel returns the level at which the request's session is opened.
//
// A socket's first read checks whether the team's token was revoked. Checking before the handshake as well gives a
// client the status 401, but a browser cannot see that. For a page that resumes, the check would only be a second read,
// which fails while the team's partition elects a leader: just when the phones of a dead node return.
func (c *call) accessLevel() permission.Level {
	if c.Route.ID == rest.OpenSocket.ID && c.bearerToken() == "" && c.R.URL.Query().Get("version") != "" {
		return permission.Play
	}
	return c.Route.Access
}

// authenticate sets the request's token and principal.
func (c *call) authenticate(token string) (err error) {
	c.token = token
	switch {
	case access.IsTeamToken(token):
		c.Principal, err = c.game.Access.AuthenticateTeam(c.Ctx, token)
	case c.Route.LocalView && c.tokenConsistency() == Stale:
		// An operator must be able to inspect a cluster that has lost its quorum; see verifyForView.
		c.Principal, err = c.api.authenticator.AuthenticateStale(c.Ctx, token)
	default:
		c.Principal, err = c.api.authenticator.Authenticate(c.Ctx, token)
	}
	return err
}

// authenticateCookie is authenticate for the value of a cookie.
func (c *call) authenticateCookie(secret string) error {
	if err := c.authenticate(secret); err != nil {
		return err
	}
	if !auth.IsSession(secret) { // a team's token
		return nil
	}

	// A session has the rights of staff, so another site must not even cause a read with it.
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
		// The partition checks for a revocation when it applies the command, which leaves only the rotation of the
		// signing key. That takes about a second, so a faster request is spared a second check of the signature.
		if time.Since(c.Began) < time.Second {
			return nil
		}
		return c.game.Access.CheckTeamSignature(c.Ctx, c.token)
	}

	ctx, cancel := context.WithTimeout(c.R.Context(), pipeline.DefaultTimeout) // an upload outlasts c.Ctx
	defer cancel()
	if _, err := c.api.verify(ctx, c.token, Default); err != nil || c.session == nil {
		return err
	}
	return c.session.Watch(c.Principal)()
}

// verify returns the principal of any token. Unlike authenticate, it also checks that a team's
// token has not been revoked.
func (a *api) verify(ctx context.Context, token string, cons Consistency) (*access.Principal, error) {
	if !access.IsTeamToken(token) {
		return a.authenticator.Authenticate(ctx, token)
	}

	who, err := a.game.Access.AuthenticateTeam(ctx, token)
	if err == nil {
		_, err = a.game.Access.Authorize(ctx, access.Request{Who: who, Level: permission.Token, Consistency: cons})
	}
	return who, err
}

// stillValid returns a function that checks the request's token and its access to the hunt again, against state that
// is at most 5 seconds old. A stream may outlive the token that opened it. The function does not retain the request.
func (c *call) stillValid() func(context.Context) error {
	a := c.api
	token := c.token
	checkAccess := c.session.Watch(c.Principal)
	return func(ctx context.Context) error {
		if _, err := a.verify(ctx, token, Stale); err != nil {
			return err
		}
		return checkAccess()
	}
}

// tokenCheck returns the function with which a stream checks the request's token and access again. It does not retain
// the request.
func (c *call) tokenCheck() func(context.Context) error {
	if c.Principal != nil && !c.Principal.IsTeam() {
		stillValid := c.stillValid()
		return func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, pipeline.DefaultTimeout)
			defer cancel()
			return stillValid(ctx)
		}
	}

	checkAccess := c.session.Watch(c.Principal)
	if c.Principal == nil {
		return func(context.Context) error { return checkAccess() }
	}

	// The stream itself ends when the team's token is revoked.
	checkSignature := c.game.Access.WatchTeamSignature(c.token)
	return func(ctx context.Context) error { return cmp.Or(checkSignature(ctx), checkAccess()) }
}
