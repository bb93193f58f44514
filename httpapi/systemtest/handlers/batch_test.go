package handlers

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// TestBatchKeepsOrder checks that a team's next line waits for the retry of a line without a
// definite result. Otherwise the retry would be rejected as out of order.
func TestBatchKeepsOrder(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	down := true
	s.cluster.Before = func(_ context.Context, in *game.Submit) error {
		if down && in.Key == "k1" {
			down = false
			return fsm.Errorf(fsm.Unavailable, "an election")
		}
		return nil
	}
	s.cluster.Clock = func() fsm.Time { return apitest.Start + 60_000_000 }
	line := func(key string, second int) string {
		return fmt.Sprintf(`{"key":%q,"team":"red","clue":"gate","answer":%q,"at":"2026-01-02T03:04:0%d.002Z"}`+"\n", key, key, second)
	}
	send := func(want string) {
		t.Helper()
		a := s.do(t, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, line("k1", 5)+line("k2", 6))
		if n := strings.Count(a.body, want); n != 2 {
			t.Errorf("%d of 2 lines have %s:\n%s", n, want, a.body)
		}
	}
	send(`"unavailable"`)
	send(`"incorrect"`)
}

// TestImportedAgain checks that importing a team again returns its current token, even after a
// rotation.
func TestImportedAgain(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
	load := func() (line rest.TeamLine) {
		s.must(t, &line, "POST", "/v1/hunts/maze/teams:batch", apitest.Organizer, `{"id":"red","name":"Red"}`)
		return line
	}
	load()
	var rotated rest.TeamCreated
	s.must(t, &rotated, "POST", "/v1/hunts/maze/teams/red/token", apitest.Organizer, "")
	if again := load(); again.Status != "exists" || again.Token != rotated.Token {
		t.Errorf("imported again: %+v", again)
		s.must(t, nil, "GET", "/v1/hunts/maze/teams/red", again.Token, "")
	}
}

// listen serves s on a real connection: streams need one.
func listen(t testing.TB, s *server) (url string) {
	t.Helper()
	ts := httptest.NewUnstartedServer(nil)
	ts.Config = pipeline.Server("", s)
	ts.Start()
	t.Cleanup(ts.Close)
	return ts.URL
}

// post streams body to a batch route and calls line with each result line.
func post(t testing.TB, url, path string, body io.Reader, line func([]byte)) {
	t.Helper()
	resp, end := open(t, url+path, apitest.Organizer, body)
	defer end()
	if resp.StatusCode != 200 {
		b, _ := io.ReadAll(resp.Body)
		t.Fatalf("%s: %s", resp.Status, b)
	}
	scan := bufio.NewScanner(resp.Body)
	scan.Buffer(nil, 1<<20)
	for scan.Scan() {
		line(scan.Bytes())
	}
	if err := scan.Err(); err != nil {
		t.Fatal(err)
	}
}

func results(t testing.TB, url string, body io.Reader) (out []rest.BatchResult) {
	t.Helper()
	post(t, url, "/v1/hunts/maze/submissions:batch", body, func(b []byte) {
		var r rest.BatchResult
		if err := json.Unmarshal(b, &r); err != nil {
			t.Fatalf("%q: %v", b, err)
		}
		out = append(out, r)
	})
	return out
}

func batchLine(key, team, clue, answer string) string {
	return fmt.Sprintf(`{"key":%q,"team":%q,"clue":%q,"answer":%q}`+"\n", key, team, clue, answer)
}

// TestBatchLines checks that each kind of invalid line gets its error in order, and that the lines
// around it are applied.
func TestBatchLines(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	url := listen(t, s)
	for _, tt := range []struct {
		name, line, code, key, detail string
	}{
		{"not JSON", "hello\n", "invalid", "", "not valid JSON"},
		{"half an object", `{"key":"k","team":"red"` + "\n", "invalid", "k", "too early"},
		{"two objects", `{"key":"k","team":"red","clue":"door","answer":"a"} {}` + "\n", "invalid", "k", "after"},
		{"unknown field", `{"key":"k","team":"red","clue":"door","answer":"a","colour":"b"}` + "\n", "invalid", "k", "colour"},
		{"field twice", `{"key":"k","team":"red","team":"blue","clue":"door","answer":"a"}` + "\n", "invalid", "k", "team: is given twice"},
		{"wrong type", `{"key":"k","team":"red","clue":"door","answer":7}` + "\n", "invalid", "k", "answer: must be a string, not number"},
		{"no answer", `{"key":"k","team":"red","clue":"door"}` + "\n", "invalid", "k", "answer: is missing"},
		{"empty key", batchLine("", "red", "door", "a"), "invalid", "", "key"},
		{"long key", batchLine(strings.Repeat("k", 65), "red", "door", "a"), "invalid", strings.Repeat("k", 65), "key"},
		{"no such team", batchLine("k", "green", "door", "a"), "not_found", "k", "green"},
		{"no such clue", batchLine("k", "red", "nope", "a"), "not_found", "k", "nope"},
		{
			"not UTF-8", "{\"key\":\"k\",\"team\":\"red\",\"clue\":\"door\",\"answer\":\"\xff\"}\n",
			"invalid", "", "UTF-8",
		},
		{"bad time", `{"key":"k","team":"red","clue":"door","answer":"a","at":"noon"}` + "\n", "invalid", "k", "at: must be a time"},
		{"future", `{"key":"k","team":"red","clue":"door","answer":"a","at":"2999-01-01T00:00:00Z"}` + "\n", "invalid", "k", "future"},
		{"no time", `{"key":"k","team":"red","clue":"door","answer":"a","at":"1970-01-01T00:00:00Z"}` + "\n", "invalid", "k", "at: must be after"},
		{"longest line", `{"key":"k","team":"red","clue":"door","answer":"` + strings.Repeat("a", rest.MaxLine-50) + "\"}\n", "invalid", "k", "answer"},
		{"too long", strings.Repeat("x", rest.MaxLine+1) + "\n", "too_large", "", "line 2"},
		{"far too long", strings.Repeat("x", 10*rest.MaxLine) + "\n", "too_large", "", "line 2"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := results(t, url, strings.NewReader(batchLine("a"+tt.name[:3], "blue", "door", "x")+tt.line+
				batchLine("b"+tt.name[:3], "blue", "door", "y")))
			if len(got) != 3 {
				t.Fatalf("%d answers to 3 lines", len(got))
			}
			if (got[0].Error != nil && got[0].Error.Code != "attempts_exhausted") || got[2].LineKey != "b"+tt.name[:3] {
				t.Errorf("the adjacent lines failed: %+v, %+v", got[0], got[2])
			}
			e := got[1].Error
			if e == nil || e.Code != tt.code || got[1].LineKey != tt.key || !strings.Contains(e.Detail, tt.detail) {
				t.Errorf("got key %q and %+v", got[1].LineKey, e)
			}
		})
	}
}

// TestBatchEnds checks that an empty body, a blank line and a missing final newline are accepted.
func TestBatchEnds(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	url := listen(t, s)
	if got := results(t, url, strings.NewReader("")); len(got) != 0 {
		t.Errorf("an empty body was answered with %d lines", len(got))
	}
	body := "\n" + batchLine("1", "red", "door", "x") + "\r\n" +
		strings.TrimSpace(batchLine("2", "red", "gate", "friend"))
	got := results(t, url, strings.NewReader(body))
	if len(got) != 2 || got[0].Error != nil || got[1].Submission == nil || got[1].Verdict != "correct" {
		t.Errorf("got %+v", got)
	}
}

// TestBatchOrder checks that results are in order, that a team's lines run sequentially, and that
// different teams' lines run concurrently.
func TestBatchOrder(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	const teams, lines = 20, 600
	for i := range teams {
		s.team(t, "maze", fmt.Sprintf("t%02d", i))
	}
	most := 0
	s.cluster.OnProposeAll = func(cmds []*partition.Command) {
		busy := map[fsm.TeamID]bool{}
		for _, cmd := range cmds {
			if busy[cmd.Team] {
				t.Errorf("two lines of team %s at once", cmd.Team)
			}
			busy[cmd.Team] = true
		}
		most = max(most, len(busy))
	}
	var body strings.Builder
	for i := range lines {
		// Skewed: the first team has half of all lines.
		team := 0
		if i%2 == 1 {
			team = i % teams
		}
		body.WriteString(batchLine(fmt.Sprintf("k%d", i), fmt.Sprintf("t%02d", team),
			"gate", fmt.Sprintf("guess %d", i)))
	}
	last := map[string]int{}
	for i, r := range results(t, listen(t, s), strings.NewReader(body.String())) {
		if r.Error != nil || r.Key != fmt.Sprintf("k%d", i) {
			t.Fatalf("answer %d: %+v %+v", i, r.Submission, r.Error)
		}
		team := 0
		if i%2 == 1 {
			team = i % teams
		}
		last[fmt.Sprint(team)]++
		if want := fmt.Sprint(last[fmt.Sprint(team)]); r.Submission.Submission != want {
			t.Fatalf("line %d is submission %s of its team, want %s", i, r.Submission.Submission, want)
		}
	}
	if most < 2 {
		t.Error("different teams' lines were never judged at once")
	}
}

// TestBatchWindow checks that reading stops at the window while the oldest line is unfinished.
func TestBatchWindow(t *testing.T) {
	const window, lines = 8, 30
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) { c.Window = window })
		s.withMaze(t)
		var body strings.Builder
		for i := range lines {
			id := fmt.Sprintf("t%02d", i)
			s.team(t, "maze", id)
			body.WriteString(batchLine("k", id, "gate", "x"))
		}
		var taken atomic.Int64
		release := make(chan struct{})
		s.cluster.OnProposeAll = func(cmds []*partition.Command) {
			taken.Add(int64(len(cmds)))
			<-release
		}
		var got response
		done := make(chan struct{})
		go func() {
			defer close(done)
			got = s.do(t, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, body.String())
		}()
		synctest.Wait()
		if n := taken.Load(); n != window {
			t.Errorf("%d lines were taken", n)
		}
		close(release)
		<-done
		if n := strings.Count(got.body, "\n"); n != lines || taken.Load() != lines {
			t.Errorf("%d answers, %d lines judged", n, taken.Load())
		}
	})
}

// TestBatchDeadline checks that each line has its own deadline, and reports the engine's error
// when it passes.
func TestBatchDeadline(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	s.cluster.Before = func(ctx context.Context, in *game.Submit) error {
		if in.Answer == "slow" {
			<-ctx.Done()
			return fsm.Errorf(fsm.OutcomeUnknown, "not confirmed in time")
		}
		return nil
	}
	req := httptest.NewRequest("POST", "/v1/hunts/maze/submissions:batch", strings.NewReader(
		batchLine("1", "red", "gate", "slow")+batchLine("2", "red", "gate", "slow")+
			batchLine("3", "red", "gate", "friend"),
	))
	req.Header.Set("Authorization", "Bearer "+apitest.Organizer)
	req.Header.Set("Cairn-Timeout", "20ms")
	w := httptest.NewRecorder()
	s.ServeHTTP(w, req)
	lines := strings.Split(strings.TrimSpace(w.Body.String()), "\n")
	if len(lines) != 3 || !strings.Contains(lines[0], "outcome_unknown") ||
		!strings.Contains(lines[1], "outcome_unknown") ||
		!strings.Contains(lines[2], `"correct"`) {
		t.Errorf("got %s", w.Body)
	}
}

// TestBatchTime checks that a line gets the full timeout, whenever it starts.
func TestBatchTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.withMaze(t)
		const limit, lines = 16 * time.Second, 100
		s.cluster.Before = func(ctx context.Context, _ *game.Submit) error {
			end, _ := ctx.Deadline()
			if left := time.Until(end); left != limit {
				t.Errorf("a line that begins now has %v, want %v", left, limit)
			}
			time.Sleep(limit / 50)
			return ctx.Err()
		}
		var body strings.Builder
		for i := range lines {
			body.WriteString(batchLine(strconv.Itoa(i), "red", "gate", "no"))
		}
		req := httptest.NewRequest("POST", "/v1/hunts/maze/submissions:batch", strings.NewReader(body.String()))
		req.Header.Set("Authorization", "Bearer "+apitest.Organizer)
		req.Header.Set("Cairn-Timeout", limit.String())
		w := httptest.NewRecorder()
		s.ServeHTTP(w, req)
		if n := strings.Count(w.Body.String(), `"verdict"`); n != lines {
			t.Errorf("%d of %d lines were judged", n, lines)
		}
	})
}

// TestBatchCut checks that a truncated body is applied up to its last complete line, and that the
// response says where it ended.
func TestBatchCut(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	url := listen(t, s)
	conn, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	whole, half := batchLine("1", "red", "door", "open"), `{"key":"2","team":"red","clue":"ga`
	fmt.Fprintf(conn, "POST /v1/hunts/maze/submissions:batch HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n"+
		"Content-Length: %d\r\n\r\n%s%s", apitest.Organizer, len(whole)+1000, whole, half)
	if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(body)), "\n")
	if len(lines) != 2 || !strings.Contains(lines[0], `"correct"`) || !strings.Contains(lines[1], "truncated in line 2") {
		t.Errorf("got %s", body)
	}
	var h rest.Submissions
	s.must(t, &h, "GET", "/v1/hunts/maze/teams/red/submissions", apitest.Organizer, "")
	if len(h.Submissions) != 1 {
		t.Errorf("%d submissions were recorded", len(h.Submissions))
	}
}

// TestBatchClientGone checks that the work stops early if the client disconnects. TestMain checks
// for leaked goroutines.
func TestBatchClientGone(t *testing.T) {
	const lines = 1000
	s := newServer(t)
	s.withMaze(t)
	var judged atomic.Int64
	started, ended := make(chan struct{}), make(chan struct{})
	s.cluster.Before = func(ctx context.Context, _ *game.Submit) error {
		if judged.Add(1) == 1 {
			close(started)
		}
		<-ctx.Done()
		return ctx.Err()
	}
	h := s.Handler
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer close(ended)
		h.ServeHTTP(w, r)
	})
	url := listen(t, s)
	conn, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	body := strings.Repeat(batchLine("k", "red", "door", "x"), lines)
	fmt.Fprintf(conn, "POST /v1/hunts/maze/submissions:batch HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n"+
		"Cairn-Timeout: 30ms\r\nContent-Length: %d\r\n\r\n%s", apitest.Organizer, len(body), body)
	<-started
	conn.Close() // all lines have been sent, and arrive
	<-ended
	if n := judged.Load(); n > lines/10 {
		t.Errorf("%d of %d lines ran after the client disconnected", n, lines)
	}
}

// TestBatchServerStops checks that a batch ends when the server stops, and names the first
// line that was not applied.
func TestBatchServerStops(t *testing.T) {
	stopping, stop := context.WithCancel(t.Context())
	defer stop()
	s := newServer(t, func(c *httpapi.Config) {
		c.Stopping = stopping
		c.Window = 1
	})
	s.withMaze(t)
	s.cluster.Before = func(context.Context, *game.Submit) error {
		stop()
		return nil
	}
	got := results(t, listen(t, s), strings.NewReader(strings.Repeat(batchLine("k1", "blue", "door", "x"), 3)))
	if len(got) != 2 || got[0].Error != nil {
		t.Fatalf("got %+v, want an answer and a last line", got)
	}
	if e := got[1].Error; e == nil || e.Code != "unavailable" || !strings.Contains(e.Detail, "line 2 was not applied") {
		t.Errorf("the last line is %+v", e)
	}
}

// TestBatchServerStopsDuringUpload checks that a body that never ends does not delay a shutdown.
func TestBatchServerStopsDuringUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stopping, stop := context.WithTimeout(t.Context(), time.Second)
		defer stop()
		s := newTLSServer(t, 10, func(c *httpapi.Config) { c.Stopping = stopping })
		body, lines := io.Pipe()
		defer lines.Close()
		began := time.Now()
		got, _ := io.ReadAll(s.client(t)("POST", batchURL, apitest.Organizer, body).Body)
		if !strings.Contains(string(got), "stopping: line 1 was not applied") || time.Since(began) > 2*time.Second {
			t.Errorf("after %v of virtual time: %s", time.Since(began), got)
		}
	})
}

// TestBatchTeams checks that an import can be repeated, and that guessing its key does not reveal
// an imported team's token.
func TestBatchTeams(t *testing.T) {
	s := newServer(t)
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, maze)
	url := listen(t, s)
	body := `{"id":"red","name":"Red"}` + "\n" + `{"name":"No id"}` + "\n" + `{"id":"RED","name":"x"}` + "\n" + `{"id":"red","name":"Red"}` + "\n"
	run := func() (out []rest.TeamLine) {
		post(t, url, "/v1/hunts/maze/teams:batch", strings.NewReader(body), func(b []byte) {
			var l rest.TeamLine
			if err := json.Unmarshal(b, &l); err != nil {
				t.Fatal(err)
			}
			out = append(out, l)
		})
		return out
	}
	first, second := run(), run()
	if len(first) != 4 || first[0].Status != "created" || first[1].Status != "created" || first[3].Status != "exists" {
		t.Fatalf("got %+v", first)
	}
	if first[2].Error == nil || first[2].Error.Code != "invalid" {
		t.Errorf("a bad id: %+v", first[2])
	}
	if second[0].Status != "exists" || second[0].Token != first[0].Token || first[3].Token != first[0].Token {
		t.Errorf("a repeated import: %+v after %+v", second[0], first[0])
	}
	id := longKey("id") // an import's key is the team's id
	s.must(t, nil, "POST", "/v1/hunts/maze/teams:batch", apitest.Organizer, `{"id":"`+id+`","name":"Red"}`+"\n")
	for who, want := range map[string]int{"": 403, apitest.Organizer: 409} {
		if a := s.do(t, "POST", "/v1/hunts/maze/teams", who, `{"id":"`+id+`","name":"Red"}`, "Idempotency-Key", id); a.status != want {
			t.Errorf("the import's key in a request of %q: %d %s", who, a.status, a.body)
		}
	}
}

// endless yields n lines, one of them bad, without holding them.
type endless struct {
	n, bad, next int
	rest         []byte
}

func (e *endless) Read(p []byte) (int, error) {
	for len(e.rest) < len(p) && e.next < e.n {
		if e.next == e.bad {
			e.rest = append(e.rest, "this is not JSON\n"...)
		} else {
			e.rest = fmt.Appendf(e.rest, `{"key":"k%d","team":"t%03d","clue":"gate","answer":"x"}`+"\n", e.next, e.next%200)
		}
		e.next++
	}
	if len(e.rest) == 0 {
		return 0, io.EOF
	}
	n := copy(p, e.rest)
	e.rest = append(e.rest[:0], e.rest[n:]...)
	return n, nil
}

// TestBatchMany checks that a long stream with one invalid line completes in bounded memory. It
// sends 250,000 lines with -long.
func TestBatchMany(t *testing.T) {
	n := 50_000
	if *long {
		n = 250_000 // nearly rest.MaxBatch
	}
	s := newServer(t)
	s.withMaze(t)
	s.skipReplication()
	// Garbage and what earlier tests have left do not count.
	live := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // the contents of a sync.Pool survive one collection
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before := live()
	// The batch waits for each measurement, because what is allocated during a collection counts as live.
	var mu sync.Mutex
	var peak int64
	var commands int
	respond := s.cluster.Intercept
	s.cluster.Intercept = func(cmd *partition.Command) *partition.Result {
		mu.Lock()
		defer mu.Unlock()
		commands++
		if commands%(n/20) == 0 || commands == n-1 {
			peak = max(peak, live()-before)
		}
		return respond(cmd)
	}
	i := 0
	post(t, listen(t, s), "/v1/hunts/maze/submissions:batch", &endless{n: n, bad: n / 2}, func(b []byte) {
		bad := strings.Contains(string(b), `"error"`)
		if bad != (i == n/2) || (!bad && !strings.Contains(string(b), fmt.Sprintf(`"key":"k%d"`, i))) {
			t.Fatalf("answer %d: %s", i, b)
		}
		i++
	})
	mu.Lock()
	defer mu.Unlock()
	if i != n {
		t.Errorf("%d answers to %d lines", i, n)
	}
	// The body is buffered. The size of the window does not depend on n.
	if body := rest.MaxBatch * int64(n) / 250_000; peak <= 0 || peak > body+16<<20 {
		t.Errorf("the live heap grew by %d MiB", peak>>20)
	}
}

// errGone is no *fsm.Error: its text must never reach a client.
var errGone = errors.New("disk /dev/sda1 is on fire")

func TestBatchInternalErrorStaysInside(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	s.cluster.Before = func(context.Context, *game.Submit) error { return errGone }
	got := results(t, listen(t, s), strings.NewReader(batchLine("1", "red", "gate", "x")))
	if len(got) != 1 || got[0].Error == nil || got[0].Error.Code != "internal" ||
		strings.Contains(got[0].Error.Detail, "sda1") {
		t.Errorf("got %+v", got[0].Error)
	}
}

// postBatch serves a batch of the given Content-Length (-1: chunked) with one more header, if named.
func postBatch(s *server, w *httptest.ResponseRecorder, body io.Reader, length int, header string) {
	r := httptest.NewRequest("POST", "/v1/hunts/maze/submissions:batch", body)
	r.ContentLength = int64(length)
	r.Header.Set("Authorization", "Bearer "+apitest.Organizer)
	if header != "" {
		r.Header.Set(header, "192.0.2.1")
	}
	s.ServeHTTP(w, r)
}

// TestBatchBuffered checks that nothing is applied or sent before the
// body ends.
func TestBatchBuffered(t *testing.T) {
	line := batchLine("k", "red", "gate", "x")
	for header, length := range map[string]int{"": 2 * len(line), "X-Unrelated": -1, "Via": -1} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			s.withMaze(t)
			body, lines := io.Pipe()
			w := httptest.NewRecorder()
			go postBatch(s, w, body, length, header)
			io.WriteString(lines, line)
			synctest.Wait()
			if w.Flushed || s.cluster.Calls("Submit") > 0 {
				t.Errorf("header %q, length %d: the batch began before its body ended", header, length)
			}
			io.WriteString(lines, line)
			lines.Close()
			synctest.Wait()
			if strings.Count(w.Body.String(), `"verdict"`) != 2 {
				t.Errorf("header %q, length %d: got %s", header, length, w.Body)
			}
		})
	}
}

// TestBatchLimit: a batch beyond MaxBatch is rejected whole.
func TestBatchLimit(t *testing.T) {
	line := batchLine("k", "red", "gate", "x")
	full := line + strings.Repeat(strings.Repeat(" ", 1023)+"\n", rest.MaxBatch/1024)[len(line):]
	for _, tt := range []struct {
		body           string
		length         int
		header         string
		status, judged int
	}{
		{full, -1, "Via", 200, 1},
		{full + "\n", -1, "Via", 413, 0},
		{full + "\n", len(full) + 1, "Via", 413, 0},
		{full + "\n", len(full) + 1, "", 413, 0},
	} {
		s := newServer(t)
		s.withMaze(t)
		w := httptest.NewRecorder()
		postBatch(s, w, strings.NewReader(tt.body), tt.length, tt.header)
		if w.Code != tt.status || s.cluster.Calls("Submit") != tt.judged {
			t.Errorf("%d bytes, length %d, header %q: %d %s", len(tt.body), tt.length, tt.header, w.Code, w.Body)
		}
	}
}

// TestBatchMemory: only a few large batches are buffered at a time, and small ones are served meanwhile.
func TestBatchMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) { c.Memory = 512 << 20 })
		s.withMaze(t)
		release := make(chan struct{})
		s.cluster.Before = func(context.Context, *game.Submit) error { <-release; return nil }
		large := batchLine("k", "red", "gate", "x") + strings.Repeat(" ", 4<<20)
		status := func(body string) int {
			w := httptest.NewRecorder()
			postBatch(s, w, strings.NewReader(body), len(body), "")
			return w.Code
		}
		var held sync.WaitGroup
		for range 8 {
			held.Go(func() { status(large) })
			synctest.Wait()
		}
		if status(large) != 503 || status("\n") != 200 {
			t.Error("beside 8 large batches, want a ninth rejected and a small one served")
		}
		close(release)
		held.Wait()
		if status(large) != 200 {
			t.Error("the permits were not released")
		}
	})
}

// TestBatchWithoutController: a finite batch does not wait for the controller, which would add
// a round trip to each request of a replay.
func TestBatchWithoutController(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	before := s.cluster.Calls("ReadIndex")
	s.must(t, nil, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, batchLine("k", "red", "gate", "x"))
	if n := s.cluster.Calls("ReadIndex") - before; n > 0 {
		t.Errorf("the controller was asked %d times", n)
	}
}

// TestBatchRounds checks that the lines of a buffered batch are proposed in as few calls as the order
// of each team and the time for matching allow, and that they share one act.
func TestBatchRounds(t *testing.T) {
	for timeout, want := range map[string]string{
		"10s": "ac be d",
		"3ns": "a c b e d", // no time for a second match; virtual time does not pass
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			s.withMaze(t)
			var rounds []string
			s.cluster.OnProposeAll = func(cmds []*partition.Command) {
				var keys string
				for _, cmd := range cmds {
					keys += cmd.Key
					if cmd.Act == nil || cmd.Act != cmds[0].Act {
						t.Errorf("line %s has the act %v", cmd.Key, cmd.Act)
					}
				}
				rounds = append(rounds, keys)
			}
			body := batchLine("a", "red", "gate", "1") + batchLine("b", "red", "gate", "2") + "invalid\n" +
				batchLine("c", "blue", "gate", "1") + batchLine("d", "red", "gate", "3") +
				batchLine("e", "blue", "gate", "2")
			results := s.must(t, nil, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, body,
				"Cairn-Timeout", timeout).body
			if got := strings.Join(rounds, " "); got != want || strings.Count(results, `"verdict"`) != 5 {
				t.Errorf("with a timeout of %s, the rounds are %q and the results %s", timeout, got, results)
			}
		})
	}
}

// TestBatchOfInvalidLines checks that a stream ends however many of its windows have nothing to run.
func TestBatchOfInvalidLines(t *testing.T) {
	const window = 4
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, func(c *httpapi.Config) { c.Window = window })
		s.withMaze(t)
		for lines := range 3*window + 2 {
			got := s.must(t, nil, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer,
				strings.Repeat("invalid\n", lines))
			if n := strings.Count(got.body, "\n"); n != lines {
				t.Errorf("%d results for %d lines", n, lines)
			}
		}
	})
}
