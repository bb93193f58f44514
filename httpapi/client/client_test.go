package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const maze = `{"id": "maze", "public": true, "clues": [
	{"id": "gate", "points": 10, "answers": ["friend"]}, {"id": "door", "points": 5, "answers": ["open"], "attempts": {"limit": 2}}]}`

// serve runs h on a loopback port and returns its address.
func serve(t *testing.T, h http.Handler) string {
	t.Helper()
	ts := httptest.NewUnstartedServer(nil)
	ts.Config = pipeline.Server("", h)
	ts.Start()
	t.Cleanup(ts.Close)
	return ts.URL
}

// node serves the real API over an in-memory cluster.
func node(t *testing.T) (*apitest.Cluster, string) {
	c := apitest.New()
	return c, serve(t, httpapi.New(httpapi.Config{Cluster: c}))
}

func dial(t *testing.T, addrs ...string) *client.Client {
	t.Helper()
	c, err := client.New(addrs, apitest.Admin)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.HTTP.CloseIdleConnections)
	return c
}

// deadAddress returns an address that refuses connections.
func deadAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// TestEveryMethod plays a hunt through the client: each method reaches its route.
func TestEveryMethod(t *testing.T) {
	_, addr := node(t)
	c := dial(t, addr)
	playHunts(t, c)
	playTeams(t, c)
	playSubmissions(t, c)
	playOperator(t, c)
	ctx := context.Background()
	_, err := client.Call(ctx, c, rest.DeleteHunt, rest.HuntPath{Hunt: "maze"}, nil)
	check(t, "DeleteHunt", true, err)
	_, err = client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: "maze"}, nil)
	check(t, "Hunt that is gone", fsm.KindOf(err) == fsm.NotFound && strings.Contains(err.Error(), "maze"), nil)
}

func check(t *testing.T, what string, ok bool, err error) {
	t.Helper()
	if !ok || err != nil {
		t.Errorf("%s: %v, %v", what, ok, err)
	}
}

func playHunts(t *testing.T, c *client.Client) {
	ctx := context.Background()
	var created bool
	h, err := client.Call(ctx, c, rest.CreateHunt, nil, []byte(maze), client.SaveCreated(&created))
	check(t, "CreateHunt", err == nil && created && h.ID == "maze", err)
	_, err = client.Call(ctx, c, rest.CreateHunt, nil, []byte(maze), client.SaveCreated(&created))
	check(t, "CreateHunt again", !created, err)
	var etag string
	h, err = client.Call(ctx, c, rest.GetHunt, rest.HuntPath{Hunt: "maze"}, nil, client.SaveETag(&etag))
	check(t, "Hunt", err == nil && h.Version == 1 && etag != "", err)
	var newTag string
	h, err = client.Call(ctx, c, rest.ReplaceHunt, rest.HuntPath{Hunt: "maze"},
		[]byte(strings.Replace(maze, `"points": 10`, `"points": 11`, 1)), client.IfMatch(etag), client.SaveETag(&newTag))
	check(t, "PutHunt", err == nil && h.Version == 2 && newTag != etag, err)
	_, err = client.Call(ctx, c, rest.ReplaceHunt, rest.HuntPath{Hunt: "maze"},
		[]byte(maze), client.IfMatch(etag))
	check(t, "PutHunt of a stale version", fsm.KindOf(err) == fsm.PreconditionFailed, nil)
	h, err = client.Call(ctx, c, rest.SetHuntState, rest.HuntPath{Hunt: "maze"}, rest.HuntState{State: "open"})
	check(t, "SetHuntState", err == nil && h.State == "open", err)
	hunts, err := client.Call(ctx, c, rest.ListHunts, rest.HuntsParams{}, nil)
	check(t, "Hunts", err == nil && len(hunts.Hunts) == 1, err)
}

func playTeams(t *testing.T, c *client.Client) {
	ctx := context.Background()
	var created bool
	team, err := client.Call(ctx, c, rest.CreateTeam, rest.HuntPath{Hunt: "maze"},
		rest.NewTeam{ID: "red", Name: "Red"}, client.SaveCreated(&created))
	check(t, "CreateTeam", err == nil && created && team.Token != "", err)
	var imported []rest.TeamLine
	err = c.CreateTeams(ctx, "maze", []rest.NewTeam{{ID: "blue", Name: "Blue"}, {ID: "RED", Name: "?"}},
		func(_ int, l rest.TeamLine) error {
			imported = append(imported, l)
			return nil
		})
	check(t, "CreateTeams", len(imported) == 2 && imported[0].Status == "created" && imported[1].Error != nil, err)
	teams, err := client.Call(ctx, c, rest.ListTeams, rest.TeamsParams{Hunt: "maze", PageSize: 1}, nil)
	check(t, "Teams", err == nil && len(teams.Teams) == 1 && teams.NextPageToken != "", err)
	teams, err = client.Call(ctx, c, rest.ListTeams,
		rest.TeamsParams{Hunt: "maze", PageSize: 1, PageToken: teams.NextPageToken}, nil)
	check(t, "Teams, page 2", err == nil && teams.Teams[0].ID == "red" && teams.NextPageToken == "", err)
	name := "Crimson"
	patched, err := client.Call(ctx, c, rest.UpdateTeam, rest.TeamPath{Hunt: "maze", Team: "red"},
		rest.TeamPatch{Name: &name})
	check(t, "PatchTeam", err == nil && patched.Name == name, err)
	rotated, err := client.Call(ctx, c, rest.RotateTeamToken, rest.TeamPath{Hunt: "maze", Team: "red"},
		nil, client.WithKey("r1"))
	check(t, "RotateToken", err == nil && rotated.Token != team.Token, err)
}

func playSubmissions(t *testing.T, c *client.Client) {
	ctx := context.Background()
	s, err := client.Call(ctx, c, rest.SubmitGuess, rest.TeamPath{Hunt: "maze", Team: "red"},
		rest.NewSubmission{Clue: "gate", Answer: "friend"})
	check(t, "Submit", err == nil && s.Verdict == "correct" && s.Points == 11 && s.Key != "", err)
	_, err = client.Call(ctx, c, rest.SubmitGuess, rest.TeamPath{Hunt: "maze", Team: "red"},
		rest.NewSubmission{Clue: "gate", Answer: "caf\xe9"})
	check(t, "Submit of no text", fsm.KindOf(err) == fsm.Invalid, nil)
	again, err := client.Call(ctx, c, rest.SubmitGuess, rest.TeamPath{Hunt: "maze", Team: "red"},
		rest.NewSubmission{Clue: "gate", Answer: "friend"}, client.WithKey(s.Key))
	check(t, "Submit again", err == nil && again.Replayed && again.Submission == s.Submission, err)
	history, err := client.Call(ctx, c, rest.ListTeamSubmissions, rest.TeamPage{Hunt: "maze", Team: "red"}, nil)
	check(t, "Submissions", err == nil && len(history.Submissions) == 1, err)
	one, err := client.Call(ctx, c, rest.GetTeam, rest.TeamParams{Hunt: "maze", Team: "red", Rank: true}, nil)
	check(t, "Team", err == nil && one.Rank == 1 && len(one.Clues) == 2, err)
	clues, err := client.Call(ctx, c, rest.ListClues,
		rest.CluesParams{Hunt: "maze", Team: "red", Consistency: rest.Stale}, nil)
	check(t, "Clues", err == nil && len(clues.Clues) == 2, err)
	board, err := client.Call(ctx, c, rest.GetLeaderboard,
		rest.LeaderboardParams{Hunt: "maze", Consistency: rest.Strong}, nil)
	check(t, "Leaderboard", err == nil && len(board.Leaderboard) == 1 && board.AsOf != nil, err)
	_, err = client.Call(ctx, c, rest.GetLeaderboard,
		rest.LeaderboardParams{Hunt: "maze", Division: "juniors"}, nil)
	check(t, "Leaderboard of an unknown division", fsm.KindOf(err) == fsm.Invalid, nil)
	stats, err := client.Call(ctx, c, rest.GetStats,
		rest.HuntRead{Hunt: "maze", Consistency: rest.Strong}, nil)
	check(t, "Stats", err == nil && stats.Submissions["correct"] == 1, err)
}

func playOperator(t *testing.T, c *client.Client) {
	ctx := context.Background()
	who, err := client.Call(ctx, c, rest.GetWhoAmI, rest.SessionParams{}, nil)
	check(t, "WhoAmI", err == nil && who.Role == "admin", err)
	routing, err := client.Call(ctx, c, rest.GetRouting, nil, nil)
	check(t, "Routing", err == nil && len(routing.Partitions) == 1, err)
	cl, err := client.Call(ctx, c, rest.GetCluster, rest.Read{}, nil)
	check(t, "Cluster", err == nil && cl.Hunts == 1, err)
	nodes, err := client.Call(ctx, c, rest.ListNodes, rest.Read{}, nil)
	check(t, "Nodes", err == nil && len(nodes.Nodes) == 1, err)
	parts, err := client.Call(ctx, c, rest.ListPartitions, rest.Read{}, nil)
	check(t, "Partitions", err == nil && len(parts.Partitions) == 1, err)
	snaps, err := client.Call(ctx, c, rest.ListSnapshots, nil, nil)
	check(t, "Snapshots", err == nil && len(snaps.Snapshots) == 1, err)
	tok, err := client.Call(ctx, c, rest.CreateToken, nil, rest.NewToken{Role: "join"})
	check(t, "CreateToken", err == nil && tok.Secret != "" && tok.ExpiresAt != nil, err)
	toks, err := client.Call(ctx, c, rest.ListTokens, rest.Page{}, nil)
	check(t, "Tokens", err == nil && len(toks.Tokens) == 4, err)
	_, err = client.Call(ctx, c, rest.RevokeToken, rest.TokenPath{ID: tok.ID}, nil)
	check(t, "RevokeToken", true, err)
	_, err = client.Call(ctx, c, rest.RevokeToken,
		rest.TokenPath{ID: tok.ID}, nil)
	check(t, "RevokeToken again", fsm.KindOf(err) == fsm.NotFound, nil)
	text, err := c.Ready(ctx)
	check(t, "Ready", strings.Contains(text, "[+]disk ok"), err)
	_, err = c.Live(ctx)
	check(t, "Live", true, err)
}

// scripted handles the nth request with the nth step, repeating the last. A step is a status code,
// or 0 to drop the connection.
func scripted(t *testing.T, steps ...int) (addr string, requests *atomic.Int64) {
	requests = new(atomic.Int64)
	return serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		n := int(requests.Add(1))
		switch status := steps[min(n, len(steps))-1]; status {
		case 0:
			panic(http.ErrAbortHandler)
		case 200:
			fmt.Fprint(w, `{"role":"admin"}`)
		case inProgress:
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"code":"unavailable","reason":"in_progress","detail":"soon"}`)
		default:
			code := map[int]string{
				500: "internal", 503: "unavailable", 504: "outcome_unknown", 404: "not_found", 429: "cooldown",
			}[status]
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"code":%q,"detail":"no"}`, code)
		}
	})), requests
}

// inProgress is a step of scripted.
const inProgress = -1

// TestRetries checks which requests are retried, how often, and the resulting error.
func TestRetries(t *testing.T) {
	read := func(c *client.Client) error {
		_, err := client.Call(context.Background(), c, rest.GetWhoAmI,
			rest.SessionParams{}, nil)
		return err
	}
	keyed := func(c *client.Client) error {
		_, err := client.Call(context.Background(), c, rest.SubmitGuess, rest.TeamPath{Hunt: "h", Team: "t"},
			rest.NewSubmission{}, client.WithKey("k"))
		return err
	}
	bare := func(c *client.Client) error {
		_, err := client.Call(context.Background(), c, rest.SetHuntState, rest.HuntPath{Hunt: "h"}, rest.HuntState{})
		return err
	}
	for _, tt := range []struct {
		name     string
		do       func(*client.Client) error
		steps    []int
		requests int64
		kind     fsm.Kind // of the error; Internal with ok
		ok       bool
		is       error
	}{
		{"a read after two failures", read, []int{503, 504, 200}, 3, 0, true, nil},
		{"a read after a broken connection", read, []int{0, 200}, 2, 0, true, nil},
		{"a read that never works", read, []int{503}, 4, fsm.Unavailable, false, nil},
		{"a read in progress", read, append(slices.Repeat([]int{inProgress}, 5), 200), 6, 0, true, nil},
		{"a read, always cut", read, []int{0}, 4, fsm.Unavailable, false, client.ErrUnreachable},
		{"a write with a key, unknown", keyed, []int{504, 200}, 2, 0, true, nil},
		{"a write with a key, cut", keyed, []int{0, 200}, 2, 0, true, nil},
		{"a write with a key, always cut", keyed, []int{0}, 4, fsm.OutcomeUnknown, false, client.ErrLost},
		{"a write without, not done", bare, []int{503, 200}, 2, 0, true, nil},
		{"a write without, unknown", bare, []int{504, 200}, 1, fsm.OutcomeUnknown, false, nil},
		{"a write without, cut", bare, []int{0, 200}, 1, fsm.OutcomeUnknown, false, client.ErrLost},
		{"rejected", keyed, []int{404, 200}, 1, fsm.NotFound, false, nil},
		{"a cooldown is not waited out", keyed, []int{429, 200}, 1, fsm.Cooldown, false, nil},
		{"a fault inside", read, []int{500, 200}, 1, fsm.Internal, false, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			addr, requests := scripted(t, tt.steps...)
			c := dial(t, addr)
			c.Attempts = 4
			err := tt.do(c)
			if (err == nil) != tt.ok || (err != nil && fsm.KindOf(err) != tt.kind) ||
				(tt.is != nil && !errors.Is(err, tt.is)) {
				t.Errorf("got %v of kind %v", err, fsm.KindOf(err))
			}
			if n := requests.Load(); n != tt.requests {
				t.Errorf("%d requests, want %d", n, tt.requests)
			}
		})
	}
}

// TestNextNode checks that an unreachable node is skipped without delay, and by later requests.
func TestNextNode(t *testing.T) {
	addr, requests := scripted(t, 200)
	c := dial(t, deadAddress(t), addr)
	begin := time.Now()
	for range 3 {
		if _, err := client.Call(context.Background(), c, rest.GetWhoAmI, rest.SessionParams{}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if requests.Load() != 3 || time.Since(begin) > 5*time.Second {
		t.Errorf("%d requests in %v", requests.Load(), time.Since(begin))
	}
	alone := dial(t, deadAddress(t))
	alone.Attempts = 1
	_, err := client.Call(context.Background(), alone, rest.CreateToken, nil, rest.NewToken{})
	if !errors.Is(err, client.ErrUnreachable) || fsm.KindOf(err) != fsm.Unavailable {
		t.Errorf("got %v", err)
	}
}

// TestManyDead checks that the one live node is found when more nodes are down than there are
// attempts.
func TestManyDead(t *testing.T) {
	addr, _ := scripted(t, 200)
	down := deadAddress(t)
	addrs := slices.Repeat([]string{down}, client.DefaultAttempts+1)
	if _, err := client.Call(context.Background(), dial(t, append(addrs, addr)...), rest.GetWhoAmI,
		rest.SessionParams{}, nil); err != nil {
		t.Error(err)
	}
}

// TestHonorsRetryAfterAndContext checks that the client waits for Retry-After, but not past the
// context's deadline.
func TestHonorsRetryAfterAndContext(t *testing.T) {
	var times [2]time.Time
	var n atomic.Int64
	addr := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		i := n.Add(1) - 1
		if i < 2 {
			times[i] = time.Now()
		}
		if i == 0 {
			w.WriteHeader(503)
			fmt.Fprint(w, `{"code":"overloaded","detail":"full","retry_after_ms":300}`)
			return
		}
		fmt.Fprint(w, `{}`)
	}))
	if _, err := client.Call(context.Background(), dial(t, addr), rest.GetWhoAmI, rest.SessionParams{},
		nil); err != nil {
		t.Fatal(err)
	}
	if d := times[1].Sub(times[0]); d < 300*time.Millisecond {
		t.Errorf("tried again after %v", d)
	}
	addr, requests := scripted(t, 503)
	ctx, cancel := context.WithTimeout(context.Background(), 40*time.Millisecond)
	defer cancel()
	c := dial(t, addr)
	c.Attempts = 1000
	if _, err := client.Call(ctx, c, rest.GetWhoAmI, rest.SessionParams{}, nil); err == nil {
		t.Error("a node that is down answered")
	}
	if requests.Load() > 3 {
		t.Errorf("%d requests in 40 ms", requests.Load())
	}
}

func TestAddresses(t *testing.T) {
	for _, bad := range [][]string{nil, {""}, {"ftp://x"}, {"http://"}, {"http://x?y"}, {"http://[::1"}} {
		if _, err := client.New(bad, ""); err == nil {
			t.Errorf("%q is taken for addresses", bad)
		}
	}
	c, err := client.New([]string{"localhost:1/", " https://x/base/ "}, "")
	if err != nil || c.Addrs[0] != "http://localhost:1" || c.Addrs[1] != "https://x/base" {
		t.Errorf("got %v, %v", c, err)
	}
}

// TestFinalError checks that a node's own error is preferred to a later connection failure, and
// that a later rejection does not hide an earlier unknown outcome.
func TestFinalError(t *testing.T) {
	c, addr := node(t)
	cl := dial(t, addr, deadAddress(t))
	cl.Attempts = 4
	c.Fault = func(string) error { return fsm.Errorf(fsm.Unavailable, "no quorum") }
	if _, err := client.Call(t.Context(), cl, rest.ListNodes, rest.Read{}, nil); fsm.KindOf(err) != fsm.Unavailable ||
		!strings.Contains(err.Error(), "no quorum") {
		t.Errorf("got %v", err)
	}
	tries := 0
	c.Fault = func(string) error {
		tries++
		if tries == 1 {
			return fsm.Errorf(fsm.OutcomeUnknown, "lost")
		}
		return fsm.Errorf(fsm.Unavailable, "no quorum")
	}
	_, err := client.Call(t.Context(), cl, rest.CreateTeam, rest.HuntPath{Hunt: "maze"},
		rest.NewTeam{ID: "red", Name: "R"}, client.WithKey("my-key"))
	if fsm.KindOf(err) != fsm.OutcomeUnknown || !strings.Contains(err.Error(), "my-key") {
		t.Errorf("got %v", err)
	}
}

// TestNoDowngrade checks that a redirect from HTTPS to HTTP, common behind misconfigured proxies,
// does not expose the token.
func TestNoDowngrade(t *testing.T) {
	var leaked atomic.Value
	plain := serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		leaked.Store(r.Header.Get("Authorization"))
	}))
	secure := httptest.NewTLSServer(http.RedirectHandler(plain, http.StatusTemporaryRedirect))
	defer secure.Close()
	c := dial(t, secure.URL)
	c.HTTP.Transport = secure.Client().Transport
	_, err := client.Call(t.Context(), c, rest.GetWhoAmI, rest.SessionParams{}, nil)
	if leaked.Load() != nil || fsm.KindOf(err) != fsm.Invalid || !strings.Contains(err.Error(), "redirects to "+plain) {
		t.Errorf("sent in the clear: %v; %v", leaked.Load(), err)
	}
}

// uplink is a slow link to a node that allows 15 s for a body, or longer if the request asks.
type uplink struct{ perSecond int }

func (u uplink) RoundTrip(r *http.Request) (*http.Response, error) {
	n, err := io.Copy(io.Discard, r.Body)
	if err != nil {
		return nil, err
	}
	patience := 15 * time.Second
	if asked, err := time.ParseDuration(r.Header.Get("Cairn-Timeout")); err == nil && asked > client.DefaultTimeout {
		patience += asked
	}
	w := httptest.NewRecorder()
	select {
	case <-time.After(time.Duration(n) * time.Second / time.Duration(u.perSecond)):
		fmt.Fprint(w, `{"id":"maze"}`)
	case <-time.After(patience):
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"code":"invalid","detail":"the body did not arrive in time; nothing was done"}`)
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	answer := w.Result()
	answer.Request = r
	return answer, nil
}

// TestLargeHunt uploads a 3 MB hunt at 1 Mbit/s.
func TestLargeHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &client.Client{Addrs: []string{"http://one"}, HTTP: &http.Client{Transport: uplink{125_000}}}
		if _, err := client.Call(t.Context(), c, rest.CreateHunt, nil, make([]byte, 3_000_000)); err != nil {
			t.Error(err)
		}
	})
}

// startNode is node for examples.
func startNode() (addr, token string, stop func()) {
	ts := httptest.NewServer(httpapi.New(httpapi.Config{Cluster: apitest.New()}))
	return ts.URL, apitest.Admin, ts.Close
}
