package phone_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"golang.org/x/crypto/argon2"

	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/phone"
	"cairn/httpapi/rest"
)

const huntPath = "/v1/hunts/walk"

type object = map[string]any

// world is a server with one hunt, and the phone of its latest team.
type world struct {
	t       *testing.T
	cluster *apitest.Cluster
	handler http.Handler
	now     fsm.Time
	ids     int

	teamPath string
	token    string
	language string
	input    phone.Input
	engine   phone.Engine
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, cluster: apitest.New(), now: hunttest.Start}
	w.cluster.Clock = func() fsm.Time { return w.now }
	w.handler = httpapi.New(httpapi.Config{Cluster: w.cluster, Version: "test"})
	w.input.CodeKeys = map[string]string{}
	return w
}

func (w *world) newID() string {
	w.ids++
	return "id" + strconv.Itoa(w.ids)
}

func (w *world) wait(d time.Duration) {
	w.now += fsm.Time(d.Microseconds())
	w.cluster.Tick()
}

func encode(v any) []byte {
	if raw, ok := v.([]byte); ok || v == nil {
		return raw
	}
	data, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return data
}

// do sends a request. Headers are pairs.
func (w *world) do(method, path, token string, body any, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, bytes.NewReader(encode(body)))
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Idempotency-Key", w.newID())
	r.Header.Set("Accept-Language", w.language)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response := httptest.NewRecorder()
	w.handler.ServeHTTP(response, r)
	return response
}

func decode[T any](w *world, response *httptest.ResponseRecorder) (out T) {
	w.t.Helper()
	if err := json.Unmarshal(response.Body.Bytes(), &out); err != nil || response.Code >= 300 {
		w.t.Fatalf("status %d: %s: %v", response.Code, response.Body, err)
	}
	return out
}

// read gets a resource of the team. Preparing packs is limited to a share of the real time, which a busy machine
// uses up. Such a request waits for its turn, fails as overloaded, and is repeated, as a phone would.
func read[T any](w *world, path string) T {
	w.t.Helper()
	response := w.do("GET", w.teamPath+path, w.token, nil)
	for tries := 0; response.Code == http.StatusServiceUnavailable && tries < 50; tries++ {
		response = w.do("GET", w.teamPath+path, w.token, nil)
	}
	return decode[T](w, response)
}

// put creates or replaces the hunt.
func (w *world) put(document any) *httptest.ResponseRecorder {
	old := w.do("GET", huntPath, apitest.Organizer, nil)
	if old.Code == http.StatusNotFound {
		return w.do("POST", "/v1/hunts", apitest.Organizer, document)
	}
	return w.do("PUT", apitest.Confirmed(huntPath), apitest.Organizer, document, "If-Match", old.Header().Get("ETag"))
}

// join registers and starts a team, and gives it the phone.
func (w *world) join(team object) {
	id := w.newID()
	team["id"] = id
	team["name"] = id
	w.token = decode[rest.TeamCreated](w, w.do("POST", huntPath+"/teams", apitest.Organizer, team)).Token
	w.teamPath = huntPath + "/teams/" + id
	w.do("POST", w.teamPath+"/start", w.token, object{}) // not every hunt needs it
	w.input.Actions = nil
	w.download()
}

func (w *world) download() {
	w.input.Pack = read[struct{ Data []byte }](w, "/pack").Data
	w.input.Checkpoint = read[struct{ Data []byte }](w, "/checkpoint").Data
}

// evaluate runs the engine as the worker does.
func (w *world) evaluate() *phone.Output {
	w.t.Helper()
	w.input.Now = float64(w.now / 1000)
	for {
		out, err := w.engine.Evaluate(&w.input)
		if err == nil {
			return out
		}
		d, missing := errors.AsType[*phone.MissingKeyError](err)
		if !missing {
			w.t.Fatal(err)
		}
		key := argon2.IDKey([]byte(d.Password), d.Salt, d.Iterations, d.MemoryKiB, d.Parallelism, d.Length)
		w.input.CodeKeys[d.Password] = hex.EncodeToString(key)
	}
}

// queue adds an action on the phone.
func (w *world) queue(a phone.Action) (*phone.Output, phone.Outcome) {
	w.t.Helper()
	a.Key = w.newID()
	a.At = float64(w.now / 1000)
	w.input.Actions = append(w.input.Actions, a)
	out := w.evaluate()
	return out, out.Outcomes[len(out.Outcomes)-1]
}

// send returns the server's outcome of an action.
func (w *world) send(a phone.Action) phone.Outcome {
	out := phone.Outcome{Key: a.Key, State: phone.Judged}
	post := func(path string, body, result any) {
		response := w.do("POST", w.teamPath+path, w.token, body, "Idempotency-Key", a.Key)
		if response.Code >= 300 {
			out.State = phone.Rejected
			result = &out.Problem
		}
		if err := json.Unmarshal(response.Body.Bytes(), result); err != nil {
			w.t.Fatal(err)
		}
	}
	switch {
	case a.Guess != nil:
		post("/submissions", a.Guess, &out.Submission)
	case a.Hint != nil:
		post("/hints", a.Hint, &out.Hint)
	default:
		post("/skips", a.Skip, &out.Skip)
	}

	// A receipt is signed with the cluster's key, so it is no part of what a phone can predict.
	switch {
	case out.Submission != nil:
		out.Submission.Receipt = ""
	case out.Hint != nil:
		out.Hint.Receipt = ""
	case out.Skip != nil:
		out.Skip.Receipt = ""
	}
	return out
}

func (w *world) requireEqual(what string, onPhone, onServer any) {
	w.t.Helper()
	if got, want := encode(onPhone), encode(onServer); !bytes.Equal(got, want) {
		w.t.Fatalf("%s differs\n  phone: %s\n server: %s\nactions: %s", what, got, want, encode(w.input.Actions))
	}
}
