package httpapi

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var tokenRoutes = []route{
	bind(rest.ListJudges, listJudges),
	bind(rest.ListDisplays, listDisplays),
	bind(rest.CreateJudge, createJudge),
	bind(rest.RevokeJudge, revokeJudge),
	bind(rest.CreateDisplay, createDisplay),
	bind(rest.RevokeDisplay, revokeDisplay),
	bind(rest.CreateToken, createToken),
	bind(rest.ListTokens, listTokens),
	bind(rest.RevokeToken, revokeToken),
}

// Tokens manages the tokens of staff and of joining nodes.
type Tokens interface {
	CreateToken(ctx context.Context, act audit.Act, in auth.NewToken) (catalog.Token, string, error)
	// Invite returns the secret of an invitation, which AcceptInvitation exchanges for that of a token.
	Invite(
		ctx context.Context, act audit.Act, role string, hunt fsm.HuntID, name string, ttl time.Duration,
	) (catalog.Token, string, error)
	AcceptInvitation(ctx context.Context, secret, nonce string, dryRun bool) (catalog.Token, string, error)
	RevokeToken(ctx context.Context, act audit.Act, id string) error
	// CreateCreator returns the secret of a creator's token or invitation.
	CreateCreator(ctx context.Context, act audit.Act, in auth.NewCreator) (catalog.Token, string, error)
	// AttachInvitation accepts the invitation to a hunt for an owner.
	AttachInvitation(ctx context.Context, owner, secret string) (catalog.Token, error)
	// AwaitRevocation returns once no node authenticates by a state that is older than this node's.
	AwaitRevocation(ctx context.Context) error
	// HuntTokens returns the tokens whose scope is one hunt.
	HuntTokens(ctx context.Context, hunt fsm.HuntID) ([]catalog.Token, error)
	// ListTokens returns up to limit tokens with ids greater than after, in order.
	ListTokens(ctx context.Context, after string, limit int) ([]catalog.Token, error)
	// TokensCreatedBy yields the tokens that end with one of the given ones.
	TokensCreatedBy(ids []string) iter.Seq[catalog.Token]
}

func cleanTokenName(typed string) (string, error) {
	name, err := input.StoredName(typed)
	if err != nil {
		return "", problem.Invalid("name", "%v", err)
	}
	if len(name) > catalog.MaxTokenName {
		return "", problem.Invalid("name", "has more than %d bytes", catalog.MaxTokenName)
	}
	return name, nil
}

// createDelegated creates a token for a judge or a display of the hunt.
func createDelegated(c *call, role string, in rest.NewHuntToken) (*rest.TokenCreated, error) {
	name, err := cleanTokenName(in.Name)
	if err != nil {
		return nil, err
	}
	ttl, err := checkNewToken(&rest.NewToken{Role: role, Hunt: c.session.Ref().ID, TTL: in.TTL})
	if err != nil {
		return nil, err
	}
	token := auth.NewToken{Role: role, Name: name, Hunt: c.session.Ref().ID, TTL: ttl}
	t, secret, err := c.api.tokens.CreateToken(c.Ctx, c.session.Act(), token)
	if err != nil {
		return nil, err
	}
	return &rest.TokenCreated{Token: restToken(&t), Secret: secret}, nil
}

// delegatedTokens returns the hunt's dependent tokens of the roles by id, which is the order of their creation.
func delegatedTokens(c *call, roles ...string) ([]catalog.Token, error) {
	all, err := c.api.tokens.HuntTokens(c.Ctx, c.session.Ref().ID)
	if err != nil {
		return nil, err
	}
	// Tokens name only the id of their hunt, which a later hunt may have taken since the request was authorized.
	if !c.game.Cache.Exists(c.session.Ref().Incarnation) {
		return nil, compiled.Deleted(c.session.Ref().ID)
	}

	tokens := slices.DeleteFunc(all, func(t catalog.Token) bool {
		return !t.Dependent() || !slices.Contains(roles, t.Role)
	})
	slices.SortFunc(tokens, func(x, y catalog.Token) int { return strings.Compare(x.ID, y.ID) })
	return tokens, nil
}

func listJudges(c *call, _ rest.HuntPath, _ rest.None) (*rest.Judges, error) {
	judges, err := delegatedTokens(c, access.RoleJudge)
	if err != nil {
		return nil, err
	}
	return &rest.Judges{Judges: show.List(judges, restToken)}, nil
}

func listDisplays(c *call, _ rest.HuntPath, _ rest.None) (*rest.Displays, error) {
	displays, err := delegatedTokens(c, access.RoleDisplay)
	if err != nil {
		return nil, err
	}
	return &rest.Displays{Displays: show.List(displays, restToken)}, nil
}

func revokeDelegated(c *call, id string, roles ...string) error {
	tokens, err := delegatedTokens(c, roles...)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(tokens, func(t catalog.Token) bool { return t.ID == id })
	if i < 0 {
		return fsm.Errorf(fsm.NotFound, "the hunt has no %s %.64q", strings.Join(roles, " or "), id)
	}

	who := c.session.Who()
	invited := who.Invited && !who.CreatesHunts()
	if invited && tokens[i].Role == access.RoleOrganizer && id != who.Token {
		return fsm.Errorf(fsm.Forbidden, "an invited organizer cannot revoke another; ask the person who invited you")
	}
	return c.api.tokens.RevokeToken(c.Ctx, c.session.Act(), id)
}

func createJudge(c *call, _ rest.HuntPath, in rest.NewHuntToken) (*rest.TokenCreated, error) {
	return createDelegated(c, access.RoleJudge, in)
}

func revokeJudge(c *call, p rest.JudgePath, _ rest.None) (*rest.None, error) {
	return nil, revokeDelegated(c, p.Judge, access.RoleJudge)
}

func createDisplay(c *call, _ rest.HuntPath, in rest.NewHuntToken) (*rest.TokenCreated, error) {
	return createDelegated(c, access.RoleDisplay, in)
}

func revokeDisplay(c *call, p rest.DisplayPath, _ rest.None) (*rest.None, error) {
	return nil, revokeDelegated(c, p.Display, access.RoleDisplay)
}

const (
	roleJoin = "join"
	// maxTTL is the longest lifetime of a token that expires.
	maxTTL = 10 * 365 * 24 * time.Hour
)

var undelegatedRoles = []string{access.RoleAdmin, access.RoleOrganizer, access.RoleCreator, access.RoleReader, roleJoin}

func createToken(c *call, _ rest.None, in rest.NewToken) (*rest.TokenCreated, error) {
	ttl, err := checkNewToken(&in)
	if err != nil {
		return nil, err
	}
	if in.Name != "" {
		if in.Name, err = cleanTokenName(in.Name); err != nil {
			return nil, err
		}
	}

	if in.Role == access.RoleOrganizer && in.Hunt == "" && !in.AllHunts && c.game.Metadata().State().HasOwners() {
		return nil, problem.Invalid("all_hunts", "is required without a hunt, because the token would read and "+
			"change the hunts of every owner; use --hunt or --all-hunts, or the role creator, which has only its own")
	}

	var t catalog.Token
	var secret string
	if in.Role == access.RoleCreator {
		t, secret, err = c.createCreator(auth.NewCreator{Owner: in.Owner, Name: in.Name, TTL: ttl})
	} else {
		t, secret, err = c.api.tokens.CreateToken(c.Ctx, c.session.Act(), auth.NewToken{
			Role: in.Role, Name: in.Name, Hunt: in.Hunt, Owner: in.Owner, TTL: ttl, Uses: in.Uses,
		})
	}
	if err != nil {
		return nil, err
	}
	return &rest.TokenCreated{Token: restToken(&t), Secret: secret}, nil
}

func checkNewToken(in *rest.NewToken) (ttl time.Duration, err error) {
	delegated := catalog.Delegated(in.Role)
	reader := in.Role == access.RoleReader
	switch {
	case !delegated && !slices.Contains(undelegatedRoles, in.Role):
		return 0, problem.Invalid("role", "must be admin, organizer, creator, reader, judge, display or join")
	case in.Owner != "" && in.Role != access.RoleCreator && !reader:
		return 0, problem.Invalid("owner", "is for creators and readers only")
	case in.Owner != "" && in.Hunt != "" && reader:
		return 0, problem.Invalid("owner", "cannot be combined with hunt")
	case in.Hunt == "" && delegated:
		return 0, problem.Invalid("hunt", "is required for a %s", in.Role)
	case in.Hunt != "" && in.Role != access.RoleOrganizer && !reader && !delegated:
		return 0, problem.Invalid("hunt", "is for organizers, readers, judges and displays only")
	case in.Hunt != "" && !fsm.ValidID(string(in.Hunt)):
		return 0, problem.Invalid("hunt", "must be the id of a hunt")
	case in.AllHunts && (in.Role != access.RoleOrganizer || in.Hunt != ""):
		return 0, problem.Invalid("all_hunts", "is for organizers without a hunt only")
	case in.Uses != 0 && in.Role != roleJoin:
		return 0, problem.Invalid("uses", "is for join tokens only")
	}
	return parseTTL(in.TTL, maxTTL)
}

// parseTTL returns 0 for an empty text.
func parseTTL(text string, limit time.Duration) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	ttl, err := time.ParseDuration(text)
	if err != nil || ttl <= 0 || ttl > limit {
		return 0, problem.Invalid("ttl", "must be a duration like 90m or 24h, more than 0 and at most %v", limit)
	}
	return ttl, nil
}

func restToken(t *catalog.Token) rest.Token {
	out := rest.Token{
		ID:         t.ID,
		Role:       t.Role,
		Hunt:       t.Hunt,
		Name:       t.Name,
		Created:    t.Created,
		ExpiresAt:  show.Time(t.Expires),
		FromKey:    t.FromKey,
		CreatedBy:  t.Creator,
		Account:    t.Account,
		Owner:      t.Owner,
		AcceptedAt: show.Time(t.Accepted),
	}
	if t.Pending() {
		out.AcceptBy = show.Time(t.AcceptBy)
	}
	if t.Limited {
		out.UsesLeft = new(t.Uses)
	}
	return out
}

func listTokens(c *call, p rest.Page, _ rest.None) (*rest.Tokens, error) {
	l := listing{route: c.Route.Path}
	from, err := l.idPosition(p.PageToken)
	if err != nil {
		return nil, err
	}
	tokens, err := c.api.tokens.ListTokens(c.Ctx, from, p.PageSize+1)
	if err != nil {
		return nil, err
	}

	page := tokens[:min(len(tokens), p.PageSize)]
	dependents := c.countDependents(page)
	out := rest.Tokens{Tokens: show.List(page, restToken)}
	for i := range out.Tokens {
		out.Tokens[i].Dependents = dependents[page[i].ID]
	}
	if len(tokens) > p.PageSize {
		out.NextPageToken = l.idToken(tokens[p.PageSize-1].ID)
	}
	return &out, nil
}

// countDependents returns the dependents of each of the tokens that has any, by its id.
func (c *call) countDependents(tokens []catalog.Token) map[string]*rest.Dependents {
	counts := map[string]*rest.Dependents{}
	for i := range tokens {
		if n := c.game.Webhooks.CountCreatedBy(tokens[i].ID); n > 0 {
			counts[tokens[i].ID] = &rest.Dependents{Webhooks: n}
		}
	}

	visited := len(tokens)
	ids := show.List(tokens, func(t *catalog.Token) string { return t.ID })
	for t := range c.api.tokens.TokensCreatedBy(ids) {
		visited++
		if counts[t.Creator] == nil {
			counts[t.Creator] = &rest.Dependents{}
		}
		switch t.Role {
		case access.RoleOrganizer:
			counts[t.Creator].Organizers++
		case access.RoleJudge:
			counts[t.Creator].Judges++
		case access.RoleDisplay:
			counts[t.Creator].Displays++
		}
	}
	return counts
}

func revokeToken(c *call, p rest.TokenPath, _ rest.None) (*rest.None, error) {
	return nil, c.api.tokens.RevokeToken(c.Ctx, c.session.Act(), p.ID)
}
