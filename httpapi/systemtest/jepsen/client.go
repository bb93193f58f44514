package jepsen

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// pageSize is the API's largest page. A leaderboard must fit in one page, because two pages are two reads.
const pageSize = 1000

// Target is what a Client must know about a cluster. It can be passed to another process as JSON.
type Target struct {
	URLs  []string `json:"urls"`  // by node, including the nodes that have yet to join
	Admin string   `json:"admin"` // a token

	// OpenQuiz sets these fields.
	Hunt   fsm.Incarnation       `json:"hunt"`   // of the quiz, for its ETags
	Tokens map[fsm.TeamID]string `json:"tokens"` // of the quiz's initial teams
}

// OpenQuiz creates the quiz and the initial teams of a workload. admin has an admin's token, and may retry.
func (t *Target) OpenQuiz(ctx context.Context, admin *client.Client, w Workload) error {
	if _, err := client.Call(ctx, admin, rest.CreateHunt, nil, Document(0)); err != nil {
		return fmt.Errorf("create the quiz: %w", err)
	}

	// The editors construct the ETags of their base versions, which contain the hunt's incarnation.
	var etag string
	var version uint64
	_, err := client.Call(ctx, admin, rest.GetHunt, rest.HuntPath{Hunt: HuntID}, nil, client.SaveETag(&etag))
	if err == nil {
		_, err = fmt.Sscanf(etag, etagFormat, &version, &t.Hunt)
	}
	if err != nil {
		return fmt.Errorf("read the quiz's ETag %q: %w", etag, err)
	}

	var teams []rest.NewTeam
	for _, id := range w.InitialTeams() {
		teams = append(teams, rest.NewTeam{ID: id, Name: string(id)})
	}
	t.Tokens = map[fsm.TeamID]string{}
	return admin.CreateTeams(ctx, HuntID, teams, func(_ int, line rest.TeamLine) error {
		if line.Error != nil {
			return client.ProblemError(line.Error)
		}
		t.Tokens[line.Team.ID] = line.Token
		return nil
	})
}

// etagFormat is the ETag of a hunt, from its version and its incarnation.
const etagFormat = `"v%d-%d"`

// Client sends the requests of all workloads through the REST API. Both suites use it: the process suite over TCP, and
// the simulated suite over in-memory connections. It implements Cluster and Admin, so each call goes to one node and is
// not retried. It is safe for concurrent use.
type Client struct {
	Target
	HTTP *http.Client
	// Timeout is the deadline that is sent to the node. It should be shorter than the deadline of a call's context,
	// so that the node's response to a timeout still arrives.
	Timeout time.Duration
	// Life returns a number that changes before each start of a node; see Table. It may be nil if no node restarts.
	Life func(node int) int
	// Joined returns how many of the URLs have ever had a node. If it is nil, calls go to all URLs.
	Joined func() int

	submissions atomic.Int64
	tokens      sync.Map // of the teams that this client has registered, by rest.TeamPath
}

var _ Cluster = (*Client)(nil)

// Nodes implements Cluster.
func (c *Client) Nodes() int {
	if c.Joined != nil {
		return c.Joined()
	}
	return len(c.URLs)
}

// as returns a client of one node that does not retry.
func (c *Client) as(node int, token string) *client.Client {
	return &client.Client{Addrs: c.URLs[node : node+1], Token: token, HTTP: c.HTTP, Timeout: c.Timeout, Attempts: 1}
}

func (c *Client) asAdmin(node int) *client.Client { return c.as(node, c.Admin) }

func (c *Client) asTeam(node int, hunt fsm.HuntID, team fsm.TeamID) *client.Client {
	return c.as(node, c.Token(hunt, team))
}

// Token returns the token of an initial team of the quiz, or of a team that this client has registered. It returns ""
// for any other team.
func (c *Client) Token(hunt fsm.HuntID, team fsm.TeamID) string {
	if token, ok := c.tokens.Load(rest.TeamPath{Hunt: hunt, Team: team}); ok {
		return token.(string)
	}
	if hunt != HuntID {
		return ""
	}
	return c.Tokens[team]
}

// register creates a team whose name is its id, and keeps its token. Every attempt has the same idempotency key.
func (c *Client) register(ctx context.Context, node int, hunt fsm.HuntID, team rest.NewTeam) (fsm.Time, error) {
	team.Name = string(team.ID)
	key := client.WithKey("create-" + team.Name)
	created, err := client.Call(ctx, c.asAdmin(node), rest.CreateTeam, rest.HuntPath{Hunt: hunt}, team, key)
	if err != nil {
		return 0, err
	}

	c.tokens.Store(rest.TeamPath{Hunt: hunt, Team: team.ID}, created.Token)
	return created.Team.Created, nil
}

// Register implements Cluster.
func (c *Client) Register(ctx context.Context, node int, team fsm.TeamID) (fsm.Time, error) {
	return c.register(ctx, node, HuntID, rest.NewTeam{ID: team})
}

// replaceDocument reads the current version of a hunt, and replaces the document of that version.
func (c *Client) replaceDocument(ctx context.Context, node int, hunt fsm.HuntID, document []byte) error {
	var etag string
	admin, path := c.asAdmin(node), rest.HuntPath{Hunt: hunt}
	if _, err := client.Call(ctx, admin, rest.GetHunt, path, nil, client.SaveETag(&etag)); err != nil {
		return err
	}
	return onlyErr(client.Call(ctx, admin, rest.ReplaceHunt, path, document, client.IfMatch(etag), client.Confirm()))
}

// onlyErr discards the body of a response.
func onlyErr[T any](_ T, err error) error { return err }

// Submit implements Cluster. Batches take another path through the node, so every fourth submission is sent in a batch.
func (c *Client) Submit(
	ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string,
) (Result, error) {
	if c.submissions.Add(1)%4 == 0 {
		return c.submitTwiceInBatch(ctx, node, rest.BatchLine{Key: key, Team: team, Clue: clue, Answer: answer})
	}

	path, guess := rest.TeamPath{Hunt: HuntID, Team: team}, rest.NewSubmission{Clue: clue, Answer: answer}
	s, err := client.Call(ctx, c.asTeam(node, HuntID, team), rest.SubmitGuess, path, guess, client.WithKey(key))
	if err != nil {
		return Result{}, err
	}
	return resultOf(s)
}

// submitTwiceInBatch sends a batch that has the same submission in two lines. Both lines must get the same result. If
// only one line gets a result, that result is returned.
func (c *Client) submitTwiceInBatch(ctx context.Context, node int, line rest.BatchLine) (Result, error) {
	var results []Result
	var lineErr error
	collect := func(_ int, b rest.BatchResult) error {
		if b.Error != nil {
			lineErr = lessCertain(lineErr, client.ProblemError(b.Error))
			return nil
		}
		result, err := resultOf(b.Submission)
		results = append(results, result)
		return err
	}
	_, batchErr := c.asAdmin(node).SubmitBatch(ctx, HuntID, []rest.BatchLine{line, line}, collect)

	switch {
	case len(results) == 2 && (results[0].Number != results[1].Number || results[0].Verdict != results[1].Verdict):
		return Result{}, fsm.Errorf(fsm.Invalid, "one batch returned %+v and %+v for the same submission",
			results[0], results[1])
	case len(results) > 0:
		return results[0], nil
	}
	return Result{}, lessCertain(lineErr, batchErr)
}

// lessCertain chooses between the errors of two attempts, either of which may be nil. If one attempt has an unknown
// outcome, then so has the request.
func lessCertain(a, b error) error {
	if outcome, _ := OutcomeOf(a); b == nil || outcome == Unknown {
		return a
	}
	return b
}

// resultOf converts a submission for the history. A malformed response is Invalid, which the checkers report.
func resultOf(s *rest.Submission) (Result, error) {
	number, err := strconv.Atoi(s.Submission)
	if err != nil {
		return Result{}, fsm.Errorf(fsm.Invalid, "invalid submission id %q", s.Submission)
	}
	return Result{
		Number:   number,
		Key:      s.Key,
		Clue:     s.Clue,
		Answer:   s.Answer,
		Verdict:  s.Verdict,
		At:       s.At,
		Version:  s.HuntVersion,
		Points:   s.Points,
		Score:    s.Score,
		Solves:   int(s.Solves),
		Attempts: int(s.Attempts),
		Replayed: s.Replayed,
	}, nil
}

// Change implements Cluster.
func (c *Client) Change(ctx context.Context, node int, team fsm.TeamID, r Request) (Effect, error) {
	player, path, key := c.asTeam(node, HuntID, team), rest.TeamPath{Hunt: HuntID, Team: team}, client.WithKey(r.Key)
	switch r.Type {
	case TakeHint:
		hint, err := client.Call(ctx, player, rest.TakeHint, path, rest.NewHint{Clue: r.Clue, Hint: r.Detail}, key)
		if err != nil {
			return Effect{}, err
		}
		return Effect{Cost: hint.Cost, Score: hint.Score}, nil

	case Skip:
		skip, err := client.Call(ctx, player, rest.SkipClue, path, rest.NewSkip{Clue: r.Clue}, key)
		if err != nil {
			return Effect{}, err
		}
		return Effect{Cost: skip.Cost, Score: skip.Score}, nil

	case Buy:
		purchase, err := client.Call(ctx, player, rest.BuyClue, path, rest.NewPurchase{Clue: r.Clue}, key)
		if err != nil {
			return Effect{}, err
		}
		return Effect{Cost: int64(purchase.KeyCost), Keys: purchase.Keys}, nil

	case Undo:
		params := rest.UndoAdjustmentParams{Hunt: HuntID, Team: team, Adjustment: strconv.Itoa(r.ID)}
		return Effect{}, onlyErr(client.Call(ctx, c.asAdmin(node), rest.UndoAdjustment, params, nil, key))
	}

	in := rest.NewAdjustment{Kind: r.Detail, Clue: r.Clue, Reason: r.Key}
	if r.Value != 0 {
		in.Value = rest.IntValue(r.Value)
	}
	if r.At != 0 {
		in.At = &r.At
	}
	adjustment, err := client.Call(ctx, c.asAdmin(node), rest.AdjustTeam, path, in, key, client.Confirm())
	if err != nil {
		return Effect{}, err
	}
	id, _ := strconv.Atoi(adjustment.ID) // the checkers report an id of 0
	return Effect{ID: id, Score: adjustment.Score}, nil
}

// Edit implements Cluster.
func (c *Client) Edit(ctx context.Context, node, number int, onto uint64) (version uint64, err error) {
	base := client.IfMatch(fmt.Sprintf(etagFormat, onto, c.Target.Hunt))
	h, err := client.Call(ctx, c.asAdmin(node), rest.ReplaceHunt, rest.HuntPath{Hunt: HuntID}, Document(number), base,
		client.Confirm())
	if err != nil {
		return 0, err
	}
	return h.Version, nil
}
