package httpapi

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var sessionRoutes = []route{
	bind(rest.JoinTeam, joinTeam).after(checkJoinOrigin),
	bind(rest.FindHunt, findHunt).after(checkJoinOrigin),
	bind(rest.ReplaceJoinCode, replaceJoinCode),
	bind(rest.SignIn, signIn).after(checkOrigin),
	bind(rest.SignOut, signOut).after(checkOrigin),
	bind(rest.GetWhoAmI, getWhoAmI),
}

var errShortSessionKey = problem.Invalid(rest.SessionKeyHeader,
	"must have at least %d random characters", minSessionKey)

// Sessions signs staff in and out.
type Sessions interface {
	// CreateSession returns the secret of a new session of the token with the given id.
	CreateSession(ctx context.Context, token string, keyHash [32]byte) (string, error)
	// SignIn returns the secret of a new session of an account, and the hunts that it was invited to.
	SignIn(ctx context.Context, in auth.SignIn) (string, []fsm.HuntID, error)
	// RevokeSession ends a session on all nodes. It ignores any other secret.
	RevokeSession(ctx context.Context, secret string) error
	// PermanentAdmins returns the admin tokens that never expire.
	PermanentAdmins(ctx context.Context) ([]catalog.Token, error)
	// DeriveKey returns a secret for a purpose, which is the same on all nodes.
	DeriveKey(purpose string) []byte
}

func checkOrigin(c *call) error { return c.api.site.CheckOrigin(c.R) }

// checkJoinOrigin lets any page obtain a token under --cors '*'. Such a page does not sign the browser in.
func checkJoinOrigin(c *call) error {
	if c.api.site.AnyOrigin {
		return nil
	}
	return checkOrigin(c)
}

func joinTeam(c *call, p rest.HuntPath, in rest.Join) (*rest.Joined, error) {
	// A dry run also takes the registration code, which may have any form. It then looks for a team in vain.
	code, err := teams.ParseJoinCode(in.Code)
	if err != nil && !in.DryRun {
		return nil, err
	}
	startKey, err := requestedStart(c)
	if err != nil {
		return nil, err
	}

	// The route needs no token, so Authorize has opened no session.
	request := access.Request{Level: permission.Open, Hunt: p.Hunt, Language: c.preferredLanguage()}
	c.session, err = c.game.Access.Authorize(c.Ctx, request)
	if err != nil {
		return nil, err
	}
	joined, err := c.game.Teams.Join(c.Ctx, c.session, code, in.Player)
	if in.DryRun && fsm.KindOf(err) == fsm.NotFound {
		registers, err := c.game.Teams.IsRegistrationCode(c.Ctx, c.session, in.Code, c.Holder.Address)
		if err != nil {
			return nil, err
		}
		if registers {
			return &rest.Joined{Title: c.session.Hunt().Summary.Title}, nil
		}
	}
	if err != nil {
		return nil, c.ChargeJoin(err)
	}

	if !in.DryRun {
		c.game.Teams.RecordJoin(c.Ctx, c.session, joined.Team)
	}

	view := c.game.Hunts.Get(c.session)
	out := rest.Joined{
		Team:        c.profile(joined.Team),
		Title:       view.Title,
		Occasion:    view.Occasion,
		Leaderboard: view.Leaderboard,
		Solo:        view.Solo,
		Privacy:     view.Privacy,
		Languages:   view.Languages,
		Language:    view.Language,
		Brand:       c.api.restBrand(view),
	}
	if !in.DryRun {
		out.Token = joined.Token
		if checkOrigin(c) == nil { // see checkJoinOrigin
			c.cookies().set(teamCookiePrefix+string(p.Hunt), joined.Token)
			c.adviseNode(c.session.Ref(), joined.Team.ID)
		}
		if startKey != "" && out.Team.Clock != nil && out.Team.Clock.State == "ready" {
			if started, err := startJoined(c, joined, in.Player, startKey); err == nil {
				out.Team = *started
			}
		}
		if c.R.Header.Get(rest.StateHeader) == "true" {
			out.State = c.wholeState(c.session.AsPlayer(joined.Team.ID, ""))
		}
	}
	return &out, nil
}

// requestedStart returns the idempotency key of the start that a join asks for with rest.StartHeader, or "".
func requestedStart(c *call) (string, error) {
	key := c.R.Header.Get(rest.StartHeader)
	if key == "" {
		return "", nil
	}
	return key, pipeline.CheckKey(rest.StartHeader, key)
}

// joinStartTimeout bounds the time by which startJoined delays a response.
const joinStartTimeout = 3 * time.Second

// startJoined starts the clock of a team as the player who has just joined it. The join has succeeded even if this
// fails. The client then finds the clock ready, and gets the error from a start of its own.
func startJoined(c *call, joined *teams.TeamWithToken, player, key string) (*rest.Team, error) {
	ctx, cancel := context.WithTimeout(c.Ctx, joinStartTimeout)
	defer cancel()

	// As with the player's token, the partition rejects the start if the team's tokens have been revoked meanwhile.
	session := c.session.AsPlayer(joined.Team.ID, "")
	session.Who().Generation = joined.Team.Generation
	return c.game.Play.Start(ctx, session, key, &rest.NewStart{Player: player})
}

// requestedJoin returns the join that a registration asks for with rest.JoinHeader, without its code, or nil.
func requestedJoin(c *call) (*rest.Join, error) {
	header := c.R.Header.Get(rest.JoinHeader)
	if header == "" {
		return nil, nil
	}
	values, err := url.ParseQuery(header)
	if err != nil || len(values) != 1 || len(values["player"]) != 1 {
		return nil, problem.Invalid(rest.JoinHeader, "must be player= and a percent-encoded name, which may be empty")
	}
	return &rest.Join{Player: values.Get("player")}, nil
}

// joinCreated joins a team that the request has registered, and replaces the call's session. It returns nil if that
// fails, because the client must still learn of the team. A join of its own then gives the client the error.
func joinCreated(c *call, p rest.HuntPath, team *rest.Team, join rest.Join) *rest.Joined {
	join.Code = team.JoinCode
	if checkJoinOrigin(c) != nil {
		return nil
	}
	joined, _ := joinTeam(c, p, join)
	return joined
}

func findHunt(c *call, _ rest.None, in rest.HuntSearch) (*rest.FoundHunt, error) {
	id, err := c.game.Teams.FindHunt(c.Ctx, in.Code)
	if err != nil {
		return nil, c.ChargeJoin(err)
	}
	return &rest.FoundHunt{Hunt: id}, nil
}

func replaceJoinCode(c *call, _ rest.TeamPath, _ rest.None) (*rest.Team, error) {
	t, err := c.game.Teams.ReplaceJoinCode(c.Ctx, c.session, c.key)
	if err != nil {
		return nil, err
	}
	return new(c.profile(t)), nil
}

func signIn(c *call, _ rest.None, in rest.NewSession) (*rest.WhoAmI, error) {
	secret := strings.TrimSpace(in.Token)
	if auth.IsSession(secret) {
		return nil, errNotAToken
	}

	// As in a header, a valid token of the staff is not limited by its address, which an admin may share with a whole
	// school. It has the limit of ChargeSignIn.
	if c.addressLimited != nil && access.IsTeamToken(secret) {
		return nil, c.addressLimited
	}
	who, err := c.api.signingIn(c, secret)
	if err != nil {
		return nil, cmp.Or(c.addressLimited, err)
	}

	if who.IsReader() {
		return nil, errReaderSignIn
	}

	// A team's cookie holds its token. Staff get a session instead, which can be revoked without the token.
	if who.Role != access.RoleTeam {
		secret, err = c.api.replaceSession(c, who)
		if err != nil {
			return nil, err
		}
	}
	c.cookies().set(cookieOf(who), secret)
	if who.IsTeam() {
		c.adviseNode(who.Hunt, who.Team)
	}
	return c.whoAmI(who), nil
}

// signingIn returns the principal of a token or of a single-use secret.
func (a *api) signingIn(c *call, secret string) (*access.Principal, error) {
	if !strings.HasPrefix(secret, rest.SingleUsePrefix) {
		return a.verify(c.Ctx, secret, Default)
	}
	if a.Desktop == nil || !a.Desktop.RedeemSignIn(secret) {
		return nil, fsm.Errorf(fsm.Unauthenticated, "this sign-in link has been used; start Cairn again for a new one")
	}

	// A session belongs to a token. The secret has none of its own, so it stands for the oldest admin token that does
	// not expire. A cluster always has such a token.
	tokens, err := c.api.sessions.PermanentAdmins(c.Ctx)
	if err != nil {
		return nil, err
	}
	if len(tokens) == 0 {
		return nil, fsm.Errorf(fsm.Conflict, "the cluster has no admin token that does not expire")
	}
	oldest := slices.MinFunc(tokens, func(x, y catalog.Token) int { return cmp.Compare(x.Created, y.Created) })
	return &access.Principal{Role: access.RoleAdmin, Token: oldest.ID}, nil
}

// replaceSession revokes the session whose cookie is about to be overwritten, and returns a new one.
func (a *api) replaceSession(c *call, who *access.Principal) (secret string, err error) {
	if who.Token == "" {
		return "", fsm.Errorf(fsm.Forbidden, "this token cannot sign a browser in; use it to create an admin token")
	}
	if key := c.R.Header.Get(rest.SessionKeyHeader); key != "" && len(key) < minSessionKey {
		return "", errShortSessionKey
	}
	if err := c.ChargeSignIn(who.Token); err != nil {
		return "", err
	}

	if err := a.sessions.RevokeSession(c.Ctx, c.cookies().get(cookieOf(who))); err != nil {
		return "", err
	}
	return a.sessions.CreateSession(c.Ctx, who.Token, c.keyHash())
}

func signOut(c *call, p rest.SessionParams, _ rest.None) (*rest.None, error) {
	hunt := string(p.Hunt)
	if hunt != "" && !fsm.ValidID(hunt) {
		return nil, problem.Invalid("hunt", "must be the id of a hunt")
	}

	jar := c.cookies()
	for _, name := range jar.selected(hunt) {
		// After an error the cookie stays, so that the client can try again.
		if err := c.api.sessions.RevokeSession(c.Ctx, jar.get(name)); err != nil {
			return nil, err
		}
		jar.set(name, "")
	}
	return nil, nil
}

func (c *call) whoAmI(p *access.Principal) *rest.WhoAmI {
	out := &rest.WhoAmI{
		Role:      p.Role,
		Hunt:      p.Hunt.ID,
		Team:      p.Team,
		Player:    p.Player,
		ExpiresAt: show.Time(p.Expires),
		Name:      p.Name,
		Invited:   p.Invited,
		Owner:     p.Owner,
		TokenID:   p.Token,
		Proof:     c.linkProof(),
		Desktop:   c.api.Desktop != nil && p.Role == access.RoleAdmin,
	}
	if p.Role == access.RoleAdmin {
		out.SingleNode = len(c.game.Metadata().State().Members()) == 1
	}
	if p.IsCreator() {
		st := c.game.Metadata().State()
		out.Quota = new(restQuota(st.Quota(p.Owner)))
		out.Use = new(restUse(st.OwnerUse(p.Owner)))
	}
	return out
}

func getWhoAmI(c *call, _ rest.SessionParams, _ rest.None) (*rest.WhoAmI, error) {
	return c.whoAmI(c.Principal), nil
}
