//go:build full

package simulated

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/clustertest/simulation"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// trailPath is a hunt that is never deleted. Each lesson edits it, and has a team play in it.
const trailPath = "/v1/hunts/trail"

const registrationCode = "otters-of-the-old-mill"

// lessons is the workload of TestMemoryLevelsOff. Each lesson has a new owner, hunt, teams, tokens and files. A request
// that meets a fault is not repeated, because a request that fails must leave nothing behind either.
type lessons struct {
	t       *testing.T
	cluster *simulation.Cluster
	http    *http.Client

	mu       sync.Mutex
	outcomes map[string]*routeOutcomes // by route, such as "GET /v1/hunts/{hunt}"
}

type routeOutcomes struct {
	succeeded, failed int
	lastFailure       string
}

func newLessons(t *testing.T, c *simulation.Cluster) *lessons {
	l := &lessons{t: t, cluster: c, http: c.HTTPClient(), outcomes: map[string]*routeOutcomes{}}
	if !(&lesson{lessons: l}).send(c.AdminToken(), "POST /v1/hunts", trailDocument(), nil) {
		t.Fatalf("cannot create the trail: %+v", l.outcomes["POST /v1/hunts"])
	}
	return l
}

func trailDocument() object {
	return object{
		"id":       "trail",
		"title":    rand.Text(),
		"attempts": object{"cooldown": "none"},
		"clues":    []object{{"id": "gate", "points": 1, "answers": []string{"yes"}}},
	}
}

// lessonDocument returns a new document that uses the features with caches of their own.
func lessonDocument(id string) object {
	decaying := object{"curve": "linear", "minimum": 10, "decay": 5}
	return object{
		"id":                id,
		"title":             rand.Text(),
		"languages":         []string{"en"},
		"public":            true,
		"registration":      "open",
		"registration_code": registrationCode,
		"offline":           "all",
		"attempts":          object{"cooldown": "none"},
		"photos":            object{"slideshow": true, "feed": true, "album": true, "at_once": true},
		"prizes":            []object{{"id": "mug", "title": "A mug", "clue": "gate", "count": 1}},
		"clues": []object{
			{"id": "gate", "points": 100, "scoring": decaying, "answers": []string{"yes"}},
			{"id": "photo", "points": 1, "answers": []object{{"kind": "photo"}}},
		},
	}
}

// lesson has the ids that replace the parameters of routes.
type lesson struct {
	*lessons
	hunt, team string
}

// play plays the nth lesson, and leaves its owner for deleteOwners.
func (l *lessons) play(n int) {
	s := &lesson{lessons: l}
	admin := l.cluster.AdminToken()
	s.walkTrail(n % lessonsPerRound)

	// A new owner creates a hunt, and tokens for it.
	var owner rest.TokenCreated
	var created rest.Hunt
	if !s.send(admin, "POST /v1/tokens", object{"role": "creator", "name": rand.Text()}, &owner) ||
		!s.send(owner.Secret, "POST /v1/hunts", lessonDocument(fmt.Sprint("lesson-", n)), &created) {
		return
	}
	s.hunt = string(created.ID)
	s.send(owner.Secret, "POST /v1/session", object{"token": owner.Secret}, nil)
	s.send(owner.Secret, "POST /v1/hunts/{hunt}/judges", object{"name": rand.Text()}, nil)
	s.send(owner.Secret, "POST /v1/hunts/{hunt}/displays", object{"name": rand.Text()}, nil)
	s.send(admin, "GET /v1/hunts", nil, nil)
	if n%lessonsPerRound == 0 {
		s.spread(owner.Secret)
	}

	// The owner follows the events while two teams play.
	ctx, cancel := context.WithCancel(l.t.Context())
	var following sync.WaitGroup
	following.Go(func() {
		ignore := func(client.ServerEvent) error { return nil }
		_ = l.client(owner.Secret).StreamEvents(ctx, created.ID, "", ignore) // it ends with ctx
	})
	for range 2 {
		s.playTeam(ctx)
	}
	s.send(owner.Secret, "POST /v1/hunts/{hunt}/notices", object{"text": rand.Text()}, nil)
	s.send(owner.Secret, "PUT /v1/hunts/{hunt}?confirm=true", lessonDocument(s.hunt), nil)
	s.readEverything(owner.Secret)
	cancel()
	following.Wait()

	// One hunt in three is deleted at once. The others are unloaded first, and one of those is loaded again.
	switch n % 3 {
	case 0:
		s.send(owner.Secret, "DELETE /v1/hunts/{hunt}", nil, nil)
	case 1:
		time.Sleep(80 * time.Second)
		s.send(owner.Secret, "GET /v1/hunts/{hunt}/teams", nil, nil)
	}
}

// walkTrail edits the trail, and plays it with a team that is then deleted. A deleted team leaves a tombstone, which
// counts toward the budget of its hunt. The ids of the teams are therefore used again in each round.
func (s *lesson) walkTrail(number int) {
	admin := s.cluster.AdminToken()
	s.team = fmt.Sprint("walker-", number)
	s.send(admin, "PUT "+trailPath+"?confirm=true", trailDocument(), nil)

	var created rest.TeamCreated
	if s.send(admin, "POST "+trailPath+"/teams", object{"id": s.team, "name": rand.Text()}, &created) {
		guess := object{"clue": "gate", "answer": "yes"}
		s.send(created.Token, "POST "+trailPath+"/teams/{team}/submissions", guess, nil)
		s.send(created.Token, "GET "+trailPath+"/leaderboard/history", nil, nil)
	}
	s.send(admin, "DELETE "+trailPath+"/teams/{team}", nil, nil)
}

// spread registers so many teams that the hunt spreads over all partitions.
func (s *lesson) spread(token string) {
	teams := make([]rest.NewTeam, fsm.HomeTeams+5)
	for i := range teams {
		teams[i] = rest.NewTeam{ID: fsm.TeamID(fmt.Sprint("t", i)), Name: rand.Text()}
	}
	err := s.client(token).CreateTeams(s.t.Context(), fsm.HuntID(s.hunt), teams,
		func(int, rest.TeamLine) error { return nil })
	s.count("a batch of teams", err)
}

// playTeam registers a team, which plays while its phone has a socket. The phone never reads from the socket.
func (s *lesson) playTeam(ctx context.Context) {
	var created rest.TeamCreated
	team := object{"name": rand.Text(), "registration_code": registrationCode}
	if !s.send("", "POST /v1/hunts/{hunt}/teams", team, &created) {
		return
	}
	s.team = string(created.Team.ID)
	s.send("", "POST /v1/hunts/{hunt}/join", object{"code": created.Team.JoinCode}, nil)

	params := rest.StateParams{Hunt: fsm.HuntID(s.hunt), Team: created.Team.ID}
	socket, err := s.client(created.Token).OpenSocket(ctx, params)
	if err == nil {
		defer socket.Close()
		err = socket.Send(ctx, rest.ClientMessage{Watch: &rest.Watch{Size: 10}})
	}
	s.count("a socket", err)

	const submit = "POST /v1/hunts/{hunt}/teams/{team}/submissions"
	for _, answer := range []string{rand.Text(), "yes"} {
		time.Sleep(time.Second)
		s.send(created.Token, submit, object{"clue": "gate", "answer": answer}, nil)
	}

	var upload rest.Media
	photo := clustertest.Photo(mathrand.New(mathrand.NewPCG(mathrand.Uint64(), 1)), 2)
	if s.send(created.Token, "POST /v1/hunts/{hunt}/media", photo, &upload) {
		s.send(created.Token, submit, object{"clue": "photo", "media": upload.ID}, nil)
	}
	s.send(created.Token, "POST /v1/hunts/{hunt}/teams/{team}/requests", object{"text": rand.Text()}, nil)
}

// readEverything sends each read of a hunt and of a team, except for the streams.
func (s *lesson) readEverything(token string) {
	for _, op := range rest.Operations() {
		tail, ofHunt := strings.CutPrefix(strings.Replace(op.Path, "{team}", "", 1), "/v1/hunts/{hunt}")
		needsID := strings.Contains(tail, "{")
		isStream := op == rest.StreamEvents.Operation || op == rest.OpenSocket.Operation
		if op.Method == http.MethodGet && ofHunt && !needsID && !isStream {
			s.send(token, "GET "+op.Path, nil, nil)
		}
	}
}

// deleteOwners deletes all owners with their hunts, and disconnects the clients. The cluster must be healthy.
func (l *lessons) deleteOwners() {
	ctx, admin := l.t.Context(), l.client(l.cluster.AdminToken())
	list, err := client.Call(ctx, admin, rest.ListOwners, rest.OwnerSearch{}, nil)
	if err != nil {
		l.t.Fatal(err)
	}
	for _, owner := range list.Owners {
		l.cluster.Await("an owner is deleted", func() bool {
			_, err := client.Call(ctx, admin, rest.DeleteOwner, rest.OwnerPath{Owner: owner.ID}, nil)
			return err == nil || fsm.KindOf(err) == fsm.NotFound
		})
	}
	l.http.CloseIdleConnections()
}

// client returns a client of a random node.
func (l *lessons) client(token string) *client.Client {
	return &client.Client{Addrs: []string{l.randomURL()}, Token: token, HTTP: l.http}
}

func (l *lessons) randomURL() string {
	urls := l.cluster.URLs()
	return urls[mathrand.IntN(len(urls))]
}

// send sends a request once, and reports whether it has succeeded. The body is nil, bytes, or a value to encode as
// JSON. The response is decoded unless out is nil.
func (s *lesson) send(token, route string, body, out any) bool {
	err := s.roundTrip(token, route, body, out)
	s.count(route, err)
	return err == nil
}

func (s *lesson) roundTrip(token, route string, body, out any) error {
	data, isRaw := body.([]byte)
	if !isRaw && body != nil {
		data, _ = json.Marshal(body) // it has only maps, lists, strings and numbers
	}
	method, path, _ := strings.Cut(strings.NewReplacer("{hunt}", s.hunt, "{team}", s.team).Replace(route), " ")
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.randomURL()+path, bytes.NewReader(data))
	if err != nil {
		return err
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	if method == http.MethodPut {
		req.Header.Set("If-Match", "*")
	}

	resp, err := s.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	response, err := io.ReadAll(resp.Body)
	switch {
	case err == nil && resp.StatusCode/100 != 2:
		return fmt.Errorf("%d %s", resp.StatusCode, response)
	case err == nil && out != nil:
		return json.Unmarshal(response, out)
	}
	return err
}

func (l *lessons) count(route string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.outcomes[route] == nil {
		l.outcomes[route] = new(routeOutcomes)
	}

	if o := l.outcomes[route]; err == nil {
		o.succeeded++
	} else {
		o.failed++
		o.lastFailure = err.Error()
	}
}

// requireSuccesses keeps the test from passing because the lessons have done nothing.
func (l *lessons) requireSuccesses() {
	for route, o := range l.outcomes {
		if o.succeeded <= o.failed {
			l.t.Errorf("precondition failed: %s: %+v", route, *o)
		}
	}
}
