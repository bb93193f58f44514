//go:build full

package load

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
	"cairn/httpapi/rest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// node is a fake node that judges every answer incorrect and records protocol violations.
type node struct {
	mu     sync.Mutex
	keys   map[string]bool
	busy   map[fsm.TeamID]bool
	faults []string
	status int
	reject bool // every second one
	asked  map[fsm.TeamID]int
	hold   <-chan time.Time // if set, delays the first result of a batch
	cut    bool             // end a batch response after its first line
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasSuffix(r.URL.Path, ":batch") {
		n.batch(w, r)
		return
	}
	team := fsm.TeamID(strings.Split(r.URL.Path, "/")[5])
	body, _ := io.ReadAll(r.Body)
	var in rest.NewSubmission
	err := json.Unmarshal(body, &in)
	if err != nil || in.Clue != "c" || in.Answer == "" ||
		r.Header.Get("Authorization") != "Bearer token-"+string(team) {
		n.fault("request %s %s %q %q", r.Method, r.URL, body, r.Header)
	}
	n.enter(team, r.Header.Get("Idempotency-Key"))
	defer n.leave(team)
	if n.tooMuch(team) {
		w.WriteHeader(http.StatusServiceUnavailable)
		json.NewEncoder(w).Encode(rest.Problem{Code: "overloaded", RetryAfterMS: 10_000})
		return
	}
	w.WriteHeader(n.status)
	io.WriteString(w, `{"verdict":"incorrect"}`)
}

func (n *node) batch(w http.ResponseWriter, r *http.Request) {
	rc := http.NewResponseController(w)
	rc.EnableFullDuplex()
	w.WriteHeader(http.StatusOK)
	rc.Flush()
	for in := bufio.NewScanner(r.Body); in.Scan(); {
		var line rest.BatchLine
		if err := json.Unmarshal(in.Bytes(), &line); err != nil || line.Answer == "" {
			n.fault("line %q", in.Bytes())
		}
		n.enter(line.Team, line.Key)
		n.leave(line.Team)
		if n.hold != nil {
			<-n.hold
			n.hold = nil
		}
		io.WriteString(w, `{"verdict":"incorrect"}`+"\n")
		rc.Flush()
		if n.cut {
			return
		}
	}
}

func (n *node) enter(team fsm.TeamID, key string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.keys[key] || key == "" {
		n.faults = append(n.faults, "key "+key+" is not new")
	}
	if n.busy[team] {
		n.faults = append(n.faults, "two at once for team "+string(team))
	}
	n.keys[key], n.busy[team] = true, true
}

// tooMuch counts a request and reports whether to reject it.
func (n *node) tooMuch(team fsm.TeamID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.asked[team]++
	return n.reject && len(n.keys)%2 == 0
}

func (n *node) leave(team fsm.TeamID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.busy[team] = false
}

func (n *node) fault(format string, args ...any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults = append(n.faults, fmt.Sprintf(format, args...))
}

func newNode(t *testing.T) (*node, Config) {
	t.Helper()
	n := &node{keys: map[string]bool{}, busy: map[fsm.TeamID]bool{}, status: http.StatusOK, asked: map[fsm.TeamID]int{}}
	server := httptest.NewServer(n)
	t.Cleanup(server.Close)
	cfg := Config{
		Addrs: []string{server.URL}, Hunt: "h", Clue: "c", Token: "o", Run: "1", For: 300 * time.Millisecond,
		Warmup: 50 * time.Millisecond, PIDs: []int{os.Getpid()},
	}
	for i := range 50 {
		id := fsm.TeamID(fmt.Sprintf("t%d", i))
		cfg.Teams = append(cfg.Teams, play.Team{ID: id, Token: "token-" + string(id)})
	}
	return n, cfg
}

// TestClosedLoop checks that requests are valid, keys are unique, a team's requests never overlap,
// and only the measured interval is counted.
func TestClosedLoop(t *testing.T) {
	for _, tt := range []struct {
		name string
		run  func(context.Context, Config) (*Result, error)
	}{
		{"single", Single},
		{"batch", func(ctx context.Context, cfg Config) (*Result, error) {
			cfg.Streams = 3
			return Batch(ctx, cfg)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n, cfg := newNode(t)
			cfg.Concurrency = 7
			r, err := tt.run(t.Context(), cfg)
			if err != nil || r.Ops == 0 || len(r.Errors) > 0 || !r.Measured {
				t.Fatalf("%+v, %v", r, err)
			}
			if len(n.faults) > 0 {
				t.Errorf("%d faults, first: %s", len(n.faults), n.faults[0])
			}
			if all := int64(len(n.keys)); r.Ops >= all || r.Latency.TotalCount() != r.Ops {
				t.Errorf("counted %d (%d latencies) of %d: the warm-up must be left out",
					r.Ops, r.Latency.TotalCount(), all)
			} else if tt.name == "single" && r.Warmup.Accepted != all-r.Ops {
				t.Errorf("%d of %d in the warm-up, %d after it", r.Warmup.Accepted, all, r.Ops)
			}
		})
	}
}

// TestBatchStall checks that lines still pending at the end are counted with their full latency,
// so that a stall is visible.
func TestBatchStall(t *testing.T) {
	n, cfg := newNode(t)
	cfg.Concurrency, cfg.Streams, cfg.Warmup = 5, 1, 0
	n.hold = time.After(2 * cfg.For) // the answer to the first line
	r, err := Batch(t.Context(), cfg)
	if err != nil || r.Ops < int64(cfg.Concurrency) || r.Latency.Max() < cfg.For.Microseconds() {
		t.Errorf("%+v, %v; want the %d lines that were sent", r, err, cfg.Concurrency)
	}
}

// TestBatchCut checks that a truncated response fails the measurement.
func TestBatchCut(t *testing.T) {
	n, cfg := newNode(t)
	cfg.Concurrency, cfg.Streams, n.cut = 5, 1, true
	if r, err := Batch(t.Context(), cfg); err == nil {
		t.Errorf("measured %+v", r)
	}
}

// TestPolite checks that a rejected client honors Retry-After, and that its skipped requests are
// counted.
func TestPolite(t *testing.T) {
	n, cfg := newNode(t)
	n.reject = true // every second one
	cfg.Concurrency, cfg.Rate, cfg.Polite, cfg.Warmup = 10, 500, true, 0
	r, err := Single(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	due := int64(cfg.Rate * cfg.For.Seconds())
	if r.Rejected == 0 || r.Rejected > 10 || r.Deferred == 0 || r.Ops+r.Rejected+r.Deferred != due {
		t.Errorf("%d done, %d rejected, %d deferred of %d by 10 clients", r.Ops, r.Rejected, r.Deferred, due)
	}
	if r.Lag.TotalCount() == 0 || r.Lag.Max() > r.Elapsed.Microseconds() {
		t.Errorf("%d lags up to %d us", r.Lag.TotalCount(), r.Lag.Max())
	}
}

// TestRejected checks that rejections count neither as accepted nor as errors.
func TestRejected(t *testing.T) {
	n, cfg := newNode(t)
	cfg.Concurrency, n.reject = 1, true
	r, err := Single(t.Context(), cfg)
	if err != nil || len(r.Errors) > 0 || r.Ops == 0 {
		t.Fatalf("%+v, %v", r, err)
	}
	if r.Rejected < r.Ops-1 || r.Rejected > r.Ops+1 || r.Latency.TotalCount() != r.Ops {
		t.Errorf("%d done, %d rejected, %d latencies; every second one was rejected",
			r.Ops, r.Rejected, r.Latency.TotalCount())
	}
}

// TestToLeaders: each team's submissions go where Leader says.
func TestToLeaders(t *testing.T) {
	one, cfg := newNode(t)
	two, other := newNode(t)
	cfg.Addrs = append(cfg.Addrs, other.Addrs...)
	cfg.Concurrency = 7
	cfg.Leader = func(id fsm.TeamID) string { return cfg.Addrs[len(id)%2] } // t0 to t9, and t10 to t49
	r, err := Single(t.Context(), cfg)
	if err != nil || len(r.Errors) > 0 || len(one.faults)+len(two.faults) > 0 {
		t.Fatalf("%+v, %v, %v, %v", r, err, one.faults, two.faults)
	}
	if len(one.asked) != 10 || len(two.asked) != 40 {
		t.Errorf("%d and %d teams were at the nodes, want 10 and 40", len(one.asked), len(two.asked))
	}
	for id := range two.asked {
		if len(id) != 3 {
			t.Errorf("%s was at the wrong node", id)
		}
	}
}

// TestFailing checks that errors are counted by message, and that persistent errors end the run.
func TestFailing(t *testing.T) {
	n, cfg := newNode(t)
	n.status, cfg.Concurrency = http.StatusServiceUnavailable, 2
	if _, err := Single(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "status 503") {
		t.Errorf("got %v, want status 503", err)
	}
	cfg.Addrs = []string{"http://127.0.0.1:1"}
	if _, err := Single(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "dial") {
		t.Errorf("got %v, want a dial error", err)
	}
	cfg.Streams = 1
	if _, err := Batch(t.Context(), cfg); err == nil {
		t.Error("a batch to a closed port succeeded")
	}
	cfg.Concurrency = 51
	if _, err := Single(t.Context(), cfg); err == nil {
		t.Error("51 connections for 50 teams")
	}
}

// TestNodeGone checks that clients switch to another node when theirs is down.
func TestNodeGone(t *testing.T) {
	_, cfg := newNode(t)
	cfg.Addrs, cfg.Concurrency, cfg.Rate = append(cfg.Addrs, "http://127.0.0.1:1"), 4, 400
	for _, leader := range []func(fsm.TeamID) string{nil, func(fsm.TeamID) string { return cfg.Addrs[1] }} {
		cfg.Leader, cfg.Run = leader, cfg.Run+"x"
		r, err := Single(t.Context(), cfg)
		if err != nil || r.Ops == 0 {
			t.Fatalf("%+v, %v", r, err)
		}
		var failed int64
		for _, all := range []map[string]int64{r.Errors, r.Warmup.Errors} {
			for _, n := range all {
				failed += n
			}
		}
		if leader == nil && failed != 2 {
			t.Errorf("two of four clients began there: %v, %v", r.Warmup.Errors, r.Errors)
		}
	}
}

func TestCPUOfMissingProcess(t *testing.T) {
	if _, err := CPU([]int{1 << 30}); err == nil {
		t.Error("a process that does not exist has CPU time")
	}
}

// TestResponses checks that an unsupported response is an error and causes a reconnect.
func TestResponses(t *testing.T) {
	for _, tt := range []struct {
		name, response string
		ok             bool
	}{
		{"plain", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", true},
		{"other case", "HTTP/1.1 200 OK\r\ncontent-length:2\r\n\r\nok", true},
		{"chunked", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n", false},
		{"not HTTP", "SSH-2.0-OpenSSH_9.9\r\n\r\n", false},
		{"cut", "HTTP/1.1 200 OK\r\nContent-Length: 20\r\n\r\nok", false},
		{"no length", "HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\nok", false},
		{"nothing", "", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				c, buf, err := http.NewResponseController(w).Hijack()
				if err != nil {
					t.Error(err)
					return
				}
				buf.WriteString(tt.response)
				buf.Flush()
				c.Close()
			}))
			defer server.Close()
			c := &conn{addr: strings.TrimPrefix(server.URL, "http://")}
			defer c.close()
			for range 2 {
				status, body, err := c.do([]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"))
				if ok := err == nil && status == 200 && string(body) == "ok"; ok != tt.ok {
					t.Errorf("%d %q %v", status, body, err)
				}
				c.close() // the plain ones close theirs, too
			}
		})
	}
}

// TestConnectionClose checks that the client reconnects after "Connection: close".
func TestConnectionClose(t *testing.T) {
	n, cfg := newNode(t)
	var asked atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1)%3 == 0 {
			w.Header().Set("Connection", "close")
		}
		n.ServeHTTP(w, r)
	}))
	defer server.Close()
	cfg.Addrs, cfg.Concurrency = []string{server.URL}, 2
	if r, err := Single(t.Context(), cfg); err != nil || r.Ops == 0 || len(r.Errors)+len(r.Warmup.Errors) > 0 {
		t.Errorf("%+v, %v", r, err)
	}
}

// TestOutage checks that an open loop continues through an outage.
func TestOutage(t *testing.T) {
	n, cfg := newNode(t)
	var asked atomic.Int64
	const before, fail = 100, 3 * maxErrors
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if k := asked.Add(1); k > before && k <= before+fail {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		n.ServeHTTP(w, r)
	}))
	defer server.Close()
	cfg.Addrs, cfg.Concurrency, cfg.Rate, cfg.Warmup = []string{server.URL}, 2, 2000, 0
	r, err := Single(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if r.Errors["status 500"] != fail || r.Ops != int64(cfg.Rate*cfg.For.Seconds())-fail {
		t.Errorf("%d done, errors: %v", r.Ops, r.Errors)
	}
}
