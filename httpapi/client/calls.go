package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"unicode/utf8"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// Consistency is the consistency level of a read.
type Consistency string

const (
	// Default reads are linearizable, except that leaderboards may be up to 1 s old.
	Default Consistency = ""
	// Strong leaderboards and statistics include every previously acknowledged write.
	Strong Consistency = "strong"
	// Stale reads may be served by any replica.
	Stale Consistency = "stale"
)

// Page selects a page of a list. Size is the number of rows (default 100, at most 1,000). Token is
// the previous page's NextPageToken, or empty for the first page.
type Page struct {
	Size        int
	Token       string
	Consistency Consistency
	// Search, for a list of teams, selects those whose id, name or division contains it.
	Search string
}

func (p Page) query() url.Values {
	q := url.Values{}
	if p.Search != "" {
		q.Set("search", p.Search)
	}
	if p.Size > 0 {
		q.Set("page_size", strconv.Itoa(p.Size))
	}
	if p.Token != "" {
		q.Set("page_token", p.Token)
	}
	return p.Consistency.in(q)
}

func (c Consistency) in(q url.Values) url.Values {
	if c != Default {
		q.Set("consistency", string(c))
	}
	return q
}

func path(segments ...string) string {
	p := "/v1"
	for _, s := range segments {
		p += "/" + url.PathEscape(s)
	}
	return p
}

// CreateHunt creates a hunt from a JSON document. If the hunt exists with the same document,
// created is false; with a different one, the error is Conflict.
func (c *Client) CreateHunt(ctx context.Context, document []byte) (h *rest.Hunt, created bool, err error) {
	r, err := c.do(ctx, call{method: http.MethodPost, path: path("hunts"), raw: document, safe: true, out: &h})
	return h, err == nil && r.status == http.StatusCreated, err
}

// Hunts lists the hunts visible to the token.
func (c *Client) Hunts(ctx context.Context, p Page) (out *rest.Hunts, err error) {
	return out, c.get(ctx, path("hunts"), p.query(), &out)
}

// Hunt returns a hunt and the ETag to pass to PutHunt.
func (c *Client) Hunt(ctx context.Context, hunt fsm.HuntID) (h *rest.Hunt, etag string, err error) {
	r, err := c.do(ctx, call{method: http.MethodGet, path: path("hunts", string(hunt)), safe: true, out: &h})
	return h, r.header.Get("ETag"), err
}

// PutHunt replaces a hunt's document and returns the new ETag. It fails with PreconditionFailed if
// etag is not current.
func (c *Client) PutHunt(
	ctx context.Context, hunt fsm.HuntID, etag string, document []byte,
) (h *rest.Hunt, newETag string, err error) {
	r, err := c.do(ctx, call{
		method: http.MethodPut, path: path("hunts", string(hunt)), ifMatch: etag, raw: document, out: &h,
	})
	return h, r.header.Get("ETag"), err
}

// SetHuntState sets a hunt's state to draft, open, paused or closed. It is not retried after an
// unknown outcome, because a retry could overwrite a later change.
func (c *Client) SetHuntState(ctx context.Context, hunt fsm.HuntID, in rest.HuntState) (h *rest.Hunt, err error) {
	_, err = c.do(ctx, call{method: http.MethodPost, path: path("hunts", string(hunt), "state"), body: in, out: &h})
	return h, err
}

// DeleteHunt removes a hunt with all its teams.
func (c *Client) DeleteHunt(ctx context.Context, hunt fsm.HuntID) error {
	_, err := c.do(ctx, call{method: http.MethodDelete, path: path("hunts", string(hunt))})
	return err
}

// CreateTeam registers a team. If the idempotency key is empty, one is generated. created is false
// if the key had already created the team.
func (c *Client) CreateTeam(
	ctx context.Context, hunt fsm.HuntID, in rest.NewTeam, key string,
) (t *rest.TeamCreated, created bool, err error) {
	r, err := c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams"),
		key: orNewKey(key), body: in, safe: true, out: &t,
	})
	return t, err == nil && r.status == http.StatusCreated, err
}

// Teams lists a hunt's teams, sorted by ID.
func (c *Client) Teams(ctx context.Context, hunt fsm.HuntID, p Page) (out *rest.Teams, err error) {
	return out, c.get(ctx, path("hunts", string(hunt), "teams"), p.query(), &out)
}

// Team returns a team with its progress on each unlocked clue and, if rank is set, its rank.
func (c *Client) Team(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, rank bool, cons Consistency,
) (out *rest.Team, err error) {
	q := cons.in(url.Values{})
	if rank {
		q.Set("rank", "true")
	}
	return out, c.get(ctx, path("hunts", string(hunt), "teams", string(team)), q, &out)
}

// PatchTeam updates the fields that are set in in. It is not retried after an unknown outcome,
// because a retry could overwrite a later change.
func (c *Client) PatchTeam(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, in rest.TeamPatch,
) (out *rest.Team, err error) {
	_, err = c.do(ctx, call{
		method: http.MethodPatch, path: path("hunts", string(hunt), "teams", string(team)),
		body: in, out: &out,
	})
	return out, err
}

// RotateToken issues a new team token and revokes the old ones. If the idempotency key is empty,
// one is generated.
func (c *Client) RotateToken(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, key string,
) (out *rest.TeamCreated, err error) {
	_, err = c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams", string(team), "token"),
		key: orNewKey(key), safe: true, out: &out,
	})
	return out, err
}

// Clues lists a team's unlocked clues.
func (c *Client) Clues(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, cons Consistency,
) (out *rest.Clues, err error) {
	return out, c.get(ctx, path("hunts", string(hunt), "teams", string(team), "clues"), cons.in(url.Values{}), &out)
}

// Submit submits an answer to a clue. If the idempotency key is empty, one is generated; the
// result includes it.
func (c *Client) Submit(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, in rest.NewSubmission, key string,
) (out *rest.Submission, err error) {
	if !utf8.ValidString(in.Answer) { // JSON encoding would alter it
		return nil, fsm.Errorf(fsm.Invalid, "the answer is not UTF-8; nothing was sent")
	}
	_, err = c.do(ctx, call{
		method: http.MethodPost, path: path("hunts", string(hunt), "teams", string(team), "submissions"),
		key: orNewKey(key), body: in, safe: true, out: &out,
	})
	return out, err
}

// Submissions lists a team's history, newest first.
func (c *Client) Submissions(
	ctx context.Context, hunt fsm.HuntID, team fsm.TeamID, p Page,
) (out *rest.Submissions, err error) {
	return out, c.get(ctx, path("hunts", string(hunt), "teams", string(team), "submissions"), p.query(), &out)
}

// Stats returns a hunt's statistics.
func (s Standings) Stats(ctx context.Context, hunt fsm.HuntID, cons Consistency) (out *rest.Stats, err error) {
	return out, s.client.get(ctx, path("hunts", string(hunt), "stats"), cons.in(url.Values{}), &out)
}

// Board selects the teams of a leaderboard. The zero value selects all that have a solve or a score.
type Board struct {
	Division string // only the teams of this division
	All      bool   // also the teams without a solve or a score
	Public   bool   // during a freeze, what everyone but organizers sees
}

func (b Board) in(q url.Values) url.Values {
	if b.Division != "" {
		q.Set("division", b.Division)
	}
	if b.All {
		q.Set("include", "all")
	}
	if b.Public {
		q.Set("view", "public")
	}
	return q
}

// Leaderboard returns a page of a hunt's leaderboard.
func (s Standings) Leaderboard(
	ctx context.Context, hunt fsm.HuntID, b Board, p Page,
) (out *rest.Leaderboard, err error) {
	return out, s.client.get(ctx, path("hunts", string(hunt), "leaderboard"), b.in(p.query()), &out)
}

// WholeLeaderboard returns every selected team exactly once. Pages of Leaderboard can miss a team
// that moves up between them.
func (s Standings) WholeLeaderboard(
	ctx context.Context, hunt fsm.HuntID, b Board, cons Consistency,
) (out *rest.Leaderboard, err error) {
	return out, s.client.get(ctx, path("hunts", string(hunt), "leaderboard"),
		b.in(cons.in(url.Values{"paginate": {"false"}})), &out)
}

// WhoAmI returns the principal that the token authenticates.
func (c *Client) WhoAmI(ctx context.Context) (out *rest.WhoAmI, err error) {
	return out, c.get(ctx, path("whoami"), nil, &out)
}

// Routing returns the leader of each partition.
func (c *Client) Routing(ctx context.Context) (out *rest.Routing, err error) {
	return out, c.get(ctx, path("routing"), nil, &out)
}

// Live returns the /livez checks of the preferred node as text, with an Unavailable error if one
// fails.
func (c *Client) Live(ctx context.Context) (string, error) { return c.checks(ctx, "/livez") }

// Ready is Live for /readyz.
func (c *Client) Ready(ctx context.Context) (string, error) { return c.checks(ctx, "/readyz") }

func (c *Client) get(ctx context.Context, path string, q url.Values, out any) error {
	_, err := c.do(ctx, call{method: http.MethodGet, path: path, query: q, safe: true, out: out})
	return err
}
