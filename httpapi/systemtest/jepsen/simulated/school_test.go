//go:build full

package simulated

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/clustertest/simulation"
	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi"
	"cairn/httpapi/cli"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/crowd"
)

const (
	pupils    = 900
	classSize = 30
	// All classes open the page within joinTime.
	joinTime = 10 * time.Second
	// One in mistypeEvery pupils first gets the registration code wrong.
	mistypeEvery = 8
	// playingPupils answer the questions and send a photo. The other pupils only register, and keep the page open.
	playingPupils = 3 * classSize
	// lessonQuestions is the size of the quiz that the pupils play, and draftQuestions of the quiz in the editor.
	lessonQuestions = 5
	draftQuestions  = 200
	schoolCode      = "springfield-otters"

	// The staff repeat their requests staffRounds times, with a pause of staffPause.
	staffRounds = 12
	staffPause  = 2 * time.Second
)

// TestSchoolsBusiestHour requires that one owner with the default limits and quota gets no rejection, while a whole
// school uses one node of three from one address. The work of the hour arrives within half a minute, which is harder
// on every rate limit. The pupils' phones send what the app sends.
//
// It also requires that no code waits while it holds a turn; see watchTurns.
func TestSchoolsBusiestHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSchool(t)
		defer s.cluster.Close()

		phones := crowd.New(t.Context(), []string{s.url})
		defer phones.Close()
		phones.Dial = s.cluster.DialHTTP
		lesson := phones.Begin()

		var users sync.WaitGroup
		stopWatching := s.watchTurns()
		users.Go(s.editDraft)
		users.Go(s.printCards)
		users.Go(s.readReports)
		for i := range pupils {
			phone := phones.NewPhone(s.hunt)
			users.Go(func() { s.attend(i, phone) })
		}
		users.Wait()

		// A phone repeats a request that was rejected, so only its count of errors shows that.
		want := map[string]int64{"404 not_found": (pupils + mistypeEvery - 1) / mistypeEvery}
		if got := lesson.Errors(); !maps.Equal(got, want) {
			t.Errorf("the phones got the errors %v, want only those of the mistyped codes: %v", got, want)
		}
		s.checkResults()
		stopWatching()
	})
}

// school is a cluster with one owner, whose hunt is open.
type school struct {
	t       *testing.T
	cluster *simulation.Cluster
	http    *http.Client
	url     string // of the node that everyone uses
	turns   []*admission.Turns

	tenant  string
	teacher string // the owner's token
	hunt    fsm.HuntID
	path    string // of the hunt

	failures atomic.Int64
}

type object = map[string]any

var defaultLimits = pipeline.Limits{
	Team:     cli.DefaultTeamRate,
	Staff:    cli.DefaultStaffRate,
	Address:  cli.DefaultAddressRate,
	Register: cli.DefaultRegisterRate,
	Join:     cli.DefaultJoinRate,
}

func newSchool(t *testing.T) *school {
	s := &school{t: t}
	var mu sync.Mutex
	handler := func(ctx context.Context, n *simulation.Node, game *hunt.Service) http.Handler {
		mu.Lock()
		defer mu.Unlock()
		s.turns = append(s.turns, game.Turns)
		return httpapi.New(httpapi.Config{
			Cluster:  httpapi.Node{Node: n.Node, Service: n.Auth(), Hunts: game},
			Logger:   n.Config.Logger,
			Stopping: ctx,
			Limits:   defaultLimits,
		})
	}

	// The hunt spreads over the partitions as it fills, so the school's node both leads and forwards.
	conf := simulation.Config{Nodes: 3, Partitions: 3, Handler: handler}
	s.cluster = simulation.NewCluster(t, conf, rand.New(rand.NewPCG(1, 1)))
	s.http = s.cluster.HTTPClient()
	s.url = s.cluster.URLs()[0]

	var creator rest.TokenCreated
	s.send(s.cluster.AdminToken(), "POST /v1/tokens", object{"role": "creator", "name": "Ms. Rivera"}, &creator)
	s.tenant, s.teacher = catalog.OwnerTenant(creator.Owner), creator.Secret

	lesson := quizOf(lessonQuestions)
	lesson["registration"] = "open"
	lesson["registration_code"] = schoolCode
	lesson["max_teams"] = pupils
	photo := object{"id": "photo", "points": 1, "answers": []object{{"kind": "photo"}}}
	lesson["clues"] = append(lesson["clues"].([]object), photo)

	var created rest.Hunt
	s.send(s.teacher, "POST /v1/hunts", lesson, &created)
	s.hunt, s.path = created.ID, "/v1/hunts/"+string(created.ID)
	s.send(s.teacher, "POST "+s.path+"/state", object{"state": "open"}, nil)
	return s
}

// quizOf returns a quiz in a fixed order, in which the choice "a" is always right.
func quizOf(questions int) object {
	var clues []object
	for i := range questions {
		clues = append(clues, object{
			"id":      fmt.Sprint("q", i),
			"points":  1,
			"prompt":  fmt.Sprintf("Which river flows through town %d?", i),
			"choices": []object{{"id": "a", "text": "Nile"}, {"id": "b", "text": "Rhine"}},
			"answers": []object{{"kind": "choice", "value": "a"}},
		})
	}
	return object{
		"id":       "rivers",
		"title":    "Rivers",
		"order":    "fixed",
		"attempts": object{"limit": 1, "then": "continue"},
		"clues":    clues,
	}
}

// fail reports the first few failures. One wrong limit can reject hundreds of requests.
func (s *school) fail(format string, args ...any) {
	if s.failures.Add(1) <= 10 {
		s.t.Errorf(format, args...)
	}
}

// try sends a request such as "GET /v1/hunts" once. Its body is nil, bytes, or a value to encode as JSON.
func (s *school) try(token, request string, body any) (status int, response []byte) {
	data, isRaw := body.([]byte)
	if !isRaw && body != nil {
		data, _ = json.Marshal(body) // it has only maps, lists, strings and numbers
	}
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, bytes.NewReader(data))
	if err != nil {
		return 0, []byte(err.Error())
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	if method == http.MethodPut {
		req.Header.Set("If-Match", "*") // only one teacher edits
	}

	resp, err := s.http.Do(req)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer resp.Body.Close()
	if response, err = io.ReadAll(resp.Body); err != nil {
		return 0, []byte(err.Error())
	}
	return resp.StatusCode, response
}

// send is try for a request that must succeed. It decodes the response unless out is nil.
func (s *school) send(token, request string, body, out any) (ok bool) {
	status, response := s.try(token, request, body)
	if status/100 != 2 {
		s.fail("%s: %d %s", request, status, response)
		return false
	}
	if out != nil {
		if err := json.Unmarshal(response, out); err != nil {
			s.fail("%s: %v", request, err)
			return false
		}
	}
	return true
}

// attend is the lesson of one pupil. A whole class registers at once, and the classes follow each other.
func (s *school) attend(pupil int, phone *crowd.Phone) {
	time.Sleep(time.Duration(pupil/classSize) * joinTime / (pupils / classSize))
	name := fmt.Sprint("Pupil ", pupil)

	// A browser loads the page and its manifest, which count against the address too. A simulated phone does not, and
	// this node has no build of the app, so the manifest stands for both.
	for range 2 {
		s.send("", "GET /h/"+string(s.hunt)+"/manifest.webmanifest", nil, nil)
	}

	// Each pupil who mistypes the code does so in another way.
	if pupil%mistypeEvery == 0 {
		if phone.Register(name, fmt.Sprint(schoolCode, pupil)) == nil {
			s.fail("%s has registered with a mistyped code", name)
		}
		time.Sleep(3 * time.Second)
	}

	err := phone.Register(name, schoolCode)
	if err == nil && pupil < playingPupils {
		err = play(pupil, phone)
	}
	if err != nil {
		s.fail("%s: %v", name, err)
	}
}

// play answers each question while the phone shows the leaderboard, and then sends a photo.
func play(pupil int, phone *crowd.Phone) error {
	phone.ShowLeaderboard()
	for i := range lessonQuestions {
		time.Sleep(2 * time.Second)
		if _, err := phone.Guess(fsm.ClueID(fmt.Sprint("q", i)), "a"); err != nil {
			return err
		}
	}

	var photo bytes.Buffer
	if err := jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 100+pupil, 100)), nil); err != nil {
		return err
	}
	_, err := phone.SendPhoto("photo", photo.Bytes())
	return err
}

// editDraft sends what the editor sends after each pause in typing, and saves the draft as it goes.
func (s *school) editDraft() {
	draft := quizOf(draftQuestions)
	draft["id"] = "next-week"
	var created rest.Hunt
	if !s.send(s.teacher, "POST /v1/hunts", draft, &created) {
		return
	}
	draft["id"] = created.ID

	first := draft["clues"].([]object)[0]
	for round := range staffRounds {
		time.Sleep(staffPause)
		first["prompt"] = fmt.Sprintf("Which river is %d km long?", round)
		preview := object{"clue": first["id"], "document": object{"id": created.ID, "clues": []object{first}}}
		s.send(s.teacher, "POST /v1/hunts:preview", preview, nil)
		s.send(s.teacher, "POST /v1/hunts:validate", draft, nil)
		s.send(s.teacher, "POST /v1/hunts:rehearse", object{"document": draft}, nil)
		if round%4 == 0 {
			s.send(s.teacher, "PUT /v1/hunts/"+string(created.ID), draft, nil)
		}
	}
}

// printCards prints the first page of cards several times. It grows to 300 cards as the pupils register.
func (s *school) printCards() {
	for range staffRounds / 3 {
		time.Sleep(2 * staffPause)
		s.send(s.teacher, "GET "+s.path+"/sheets/cards", nil, nil)
	}
}

// readReports reads the pages of the console, and accepts the photos that have arrived.
func (s *school) readReports() {
	for range staffRounds {
		time.Sleep(staffPause)
		for _, page := range []string{"report", "stats", "progress", "wrong_answers", "leaderboard", "gallery"} {
			s.send(s.teacher, "GET "+s.path+"/"+page, nil, nil)
		}
		s.acceptPhotos()
	}
}

func (s *school) acceptPhotos() {
	var open struct{ Inbox []struct{ ID, Media string } }
	s.send(s.teacher, "GET "+s.path+"/inbox?state=open&page_size=100&consistency=strong", nil, &open)
	for _, item := range open.Inbox {
		path := s.path + "/inbox/" + item.ID
		s.send(s.teacher, "GET "+path+"/media/"+item.Media, nil, nil)
		s.send(s.teacher, "POST "+path+"/accept", object{}, nil)
	}
}

// checkResults closes the hunt, downloads what a teacher keeps, and verifies that all play has counted.
func (s *school) checkResults() {
	s.acceptPhotos()
	s.send(s.teacher, "POST "+s.path+"/state", object{"state": "closed"}, nil)
	for _, file := range []string{"results", "photos.zip", "export?results=true"} {
		s.send(s.teacher, "GET "+s.path+"/"+file, nil, nil)
	}

	var board struct{ Leaderboard []struct{ Score int } }
	s.send(s.teacher, "GET "+s.path+"/leaderboard?consistency=strong&page_size=1000", nil, &board)
	perfect := 0
	for _, row := range board.Leaderboard {
		if row.Score == lessonQuestions+1 {
			perfect++
		}
	}
	if perfect != playingPupils {
		s.t.Errorf("%d pupils have all points, want %d", perfect, playingPupils)
	}
}

// watchTurns takes all of the owner's turns on each node, once a millisecond, until stop is called.
//
// Computing takes no virtual time, and the clock advances only when every goroutine is blocked. If a turn does not
// become free within a nanosecond, its holder is therefore waiting for something, and lacks an admission.Pause.
func (s *school) watchTurns() (stop func()) {
	var stopped atomic.Bool
	var watching sync.WaitGroup
	watching.Go(func() {
		for ; !stopped.Load(); time.Sleep(time.Millisecond) {
			for _, turns := range s.turns {
				ctx, cancel := context.WithTimeout(s.t.Context(), time.Nanosecond)
				err := s.takeTurns(ctx, turns, max(runtime.GOMAXPROCS(0), 2))
				cancel()
				if err != nil {
					var stacks strings.Builder
					_ = pprof.Lookup("goroutine").WriteTo(&stacks, 1) // a Builder has no errors
					s.t.Errorf("one of these goroutines waits while it holds a turn:\n%s", &stacks)
					return
				}
			}
		}
	})
	return func() {
		stopped.Store(true)
		watching.Wait()
	}
}

// takeTurns holds n of the owner's turns at once, each as another team, because no party may hold all.
func (s *school) takeTurns(ctx context.Context, turns *admission.Turns, n int) error {
	if n == 0 {
		return nil
	}
	team := admission.Party{Holder: admission.Holder{Tenant: s.tenant, Principal: fmt.Sprint(n)}, Kind: admission.Team}
	return turns.Do(ctx, team, nil, func(context.Context) error { return s.takeTurns(ctx, turns, n-1) })
}
