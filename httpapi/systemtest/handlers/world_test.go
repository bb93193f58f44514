package handlers

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"cairn/cluster"
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/store"
)

// matrixFiles are the contents of the files that the matrix names: those of the hunt's description,
// an unlocked clue, its hint and solution, a locked clue, no clue, the brand, and red's photo.
var matrixFiles = map[string]string{
	"COVER": "cover", "PROMPT": "prompt", "HINT": "hint", "SOLUTION": "solution", "LOCKED": "locked",
	"UNUSED": "unused", "LOGO": "logo", "PHOTO": photo(1),
}

// withFileIDs replaces the names of matrixFiles with their ids.
func withFileIDs(text string) string {
	for name, content := range matrixFiles {
		text = strings.ReplaceAll(text, name, mediaID(content))
	}
	return text
}

// illustratedMaze returns maze with files, a locked prompt, and the given visibility.
func illustratedMaze(public bool) string {
	doc := strings.NewReplacer(
		"Find the way out.", "![](media:COVER)", "Who goes there?", "![](media:PROMPT)",
		`"id": "maze",`, `"id": "maze", "offline": "sealed", "languages": ["en"], "brand": {"logo": "LOGO"},`,
		"Be nice.", "![](media:HINT)", "A friend.", "![](media:SOLUTION)",
		`{"id": "door",`, `{"id": "pose", "answers": [{"kind": "photo"}]}, {"id": "door",`,
		`"id": "core",`, `"id": "core", "prompt": "The minotaur ![](media:LOCKED)",`,
	).Replace(maze)
	if !public {
		doc = strings.Replace(doc, `"public": true`, `"public": false`, 1)
	}
	return withFileIDs(doc)
}

// world is the fixture of the matrix.
type world struct {
	*server
	tokens   map[string]string // by column
	sessions map[string]string // the values of cookies, by token
}

// unchecked makes server.do skip the comparison of a response with its schema, which is slow.
type unchecked struct{ testing.TB }

func newWorld(t testing.TB) *world { return populate(t, newServer(t), true) }

func newMatrixWorld(t testing.TB, public bool) *world {
	s := newServer(t, withPages)
	// The clock stands still, so that a rejected command leaves the state as it is.
	s.cluster.Clock = func() fsm.Time { return apitest.Start + fsm.Time(time.Hour.Microseconds()) }
	w := populate(t, s, public)

	t = unchecked{t}
	w.tokens["owner"] = s.creator(t, "Ada").Secret
	w.tokens["otherowner"] = s.creator(t, "Bo").Secret
	s.must(t, nil, "PATCH", "/v1/owners/ow-1", apitest.Admin, `{"quota":{"interactive":true,"webhooks":true}}`)
	s.must(t, nil, "POST", "/v1/hunts/maze/transfer", apitest.Admin, `{"owner":"ow-1"}`)
	w.tokens["reader"] = s.reader(t, `"hunt":"maze"`)
	w.tokens["ownerreader"] = s.reader(t, `"owner":"ow-1"`)
	w.tokens["otherreader"] = s.reader(t, `"owner":"ow-2"`)
	return w
}

func populate(t testing.TB, s *server, public bool) *world {
	t = unchecked{t}
	s.createIllustratedMaze(t, public)
	red, blue := s.team(t, "maze", "red"), s.team(t, "maze", "blue")
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, secret)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, lake)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/adjustments", apitest.Organizer, `{"kind":"points","value":1,"reason":"to undo"}`)
	s.must(t, nil, "POST", "/v1/hunts/maze/media", red, matrixFiles["PHOTO"])
	fish := s.team(t, "lake", "fish")
	var ofLake, judge, display struct{ Token string }
	s.must(t, &ofLake, "POST", "/v1/tokens", apitest.Admin, `{"role":"organizer","hunt":"lake"}`)
	s.must(t, &judge, "POST", "/v1/hunts/maze/judges", apitest.OfMaze, `{"name":"Ada"}`)
	s.must(t, &display, "POST", "/v1/hunts/maze/displays", apitest.OfMaze, `{"name":"Hall"}`)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/blue/requests", blue, `{"text":"Which way?"}`)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/blue/requests", blue, `{"text":"And then?"}`)
	s.must(t, nil, "POST", "/v1/hunts/maze/inbox/blue.3/reject", judge.Token, "")
	return &world{server: s, sessions: map[string]string{}, tokens: map[string]string{
		"none": "", "other": fish, "own": red, "peer": blue, "judge": judge.Token, "display": display.Token,
		"otherorg": ofLake.Token, "org": apitest.OfMaze, "orgall": apitest.Organizer, "admin": apitest.Admin,
	}}
}

func (s *server) createIllustratedMaze(t testing.TB, public bool) {
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, illustratedMaze(public))
	for name, content := range matrixFiles {
		if name != "PHOTO" {
			s.must(t, nil, "POST", "/v1/hunts/maze/media", apitest.Organizer, content)
		}
	}
}

// bodiesOf returns the body for each row of the matrix, which is the sample of the row's endpoint.
func bodiesOf(t testing.TB, public bool) map[string]string {
	s := newServer(t)
	s.createIllustratedMaze(t, public)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/gray/submissions", s.team(t, "maze", "gray"), `{"clue":"gate","answer":"friend"}`)
	values := apitest.SampleValues{
		"document": maze, "team": "red", "open_clue": "gate", "answer": "friend", "hint": "h1",
		"skippable_clue": "door", "offered_clue": "door", "pack": "1", "photo": photo(2),
		"token": apitest.Organizer, "hunt_owner": "ow-2",
		"archive": s.must(t, nil, "GET", "/v1/hunts/maze/export?results=true", apitest.Organizer, "").body,
		"extract": fairExtract(t),

		// These are well formed, but do not exist.
		"join_code": "AAAA-AAAA-AAAA", "ticket": "x", "invitation": "cairn_i_x", "attachment": "cairn_i_x",
	}

	bodies := map[string]string{}
	_, rows := parseMatrix(t)
	for _, r := range rows {
		if op := operationAt(r.method, r.path); op != nil { // the pages are no endpoints
			bodies[r.String()] = sampleBody(t, values, op)
		}
	}

	// Creating the maze succeeds only as a repetition, with the world's document. An edit must change something.
	bodies["POST /v1/hunts"] = illustratedMaze(public)
	bodies["PUT /v1/hunts/maze"] = strings.Replace(maze, "The maze", "The new maze", 1)
	return bodies
}

// realNode is a cluster of one node that also accepts the fixed tokens of package apitest.
type realNode struct {
	httpapi.Node
	admin string
}

func (n realNode) Authenticate(ctx context.Context, token string) (*access.Principal, error) {
	if token == apitest.Admin || token == apitest.Organizer || token == apitest.OfMaze {
		token = n.admin
	}
	return n.Node.Authenticate(ctx, token)
}

// newRealServer is newServer with the real token service in place of a stub.
func newRealServer(t testing.TB, edit ...func(*httpapi.Config)) *server {
	t.Helper()
	dir, err := store.Open(t.TempDir(), store.Options{NoSync: true, HungAfter: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	peers, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var n realNode
	n.Node.Node, err = cluster.Open(t.Context(), cluster.Config{
		Dir: dir, Listener: peers, Advertise: peers.Addr().String(), HTTP: "127.0.0.1:1", Name: "n1", Partitions: 1,
		Fatal: func(err error) { t.Error(err) },
		Attach: func(e engine.Engine) engine.Hooks {
			n.Hunts = hunt.New(e, hunt.Config{})
			return n.Hunts.Hooks()
		},
	}, func(tokens cluster.InitialTokens) error { n.admin = tokens.AdminToken; return nil })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	n.Service = n.Auth()
	cfg := httpapi.Config{Cluster: n, Version: "test"}
	withPages(&cfg)
	for _, f := range edit {
		f(&cfg)
	}
	return &server{Handler: httpapi.New(cfg)}
}
