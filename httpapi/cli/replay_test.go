package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/rest"
)

// flaky is an HTTP node that randomly breaks connections and rejects lines. Several share one
// record.
type flaky struct {
	storedLines *storedLines
	mu          sync.Mutex
	rng         *rand.Rand
}

// storedLines is the state that the fake nodes share.
type storedLines struct {
	mu     sync.Mutex
	keys   map[fsm.TeamID][]string
	broken int
}

func (f *flaky) roll() float64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.rng.Float64()
}

func (f *flaky) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	rc := http.NewResponseController(w)
	body, _ := io.ReadAll(r.Body)
	if f.roll() < 0.2 {
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprint(w, `{"code":"unavailable","status":503,"detail":"no quorum"}`)
		return
	}
	w.WriteHeader(http.StatusOK)
	rc.Flush()
	in := bufio.NewScanner(bytes.NewReader(body))
	for in.Scan() {
		var line rest.BatchLine
		if err := json.Unmarshal(in.Bytes(), &line); err != nil {
			panic(err)
		}
		roll := f.roll()
		if roll < 0.01 {
			f.hangUp(rc)
			return
		}
		res := rest.BatchResult{LineKey: line.Key}
		if roll < 0.05 {
			res.Error = &rest.Problem{Code: "overloaded", Status: 503, RetryAfterMS: 1}
		} else {
			s := f.storedLines.record(line)
			res.Submission = &s
		}
		if roll > 0.98 {
			f.hangUp(rc) // recorded, but not acknowledged
			return
		}
		out, err := json.Marshal(res)
		if err != nil {
			panic(err)
		}
		w.Write(append(out, '\n'))
		rc.Flush()
	}
}

// hangUp closes the connection immediately, like a crash. A panic in the handler would first drain
// the body.
func (f *flaky) hangUp(rc *http.ResponseController) {
	conn, _, err := rc.Hijack()
	if err != nil {
		panic(err)
	}
	conn.Close()
	f.storedLines.mu.Lock()
	f.storedLines.broken++
	f.storedLines.mu.Unlock()
}

func (b *storedLines) record(line rest.BatchLine) rest.Submission {
	b.mu.Lock()
	defer b.mu.Unlock()
	replayed := slices.Contains(b.keys[line.Team], line.Key)
	if !replayed {
		b.keys[line.Team] = append(b.keys[line.Team], line.Key)
	}
	return rest.Submission{
		Submission: "1", Key: line.Key, Verdict: "incorrect", Unlocked: []fsm.ClueID{}, Replayed: replayed,
	}
}

// TestReplayPipe checks that a file that can be read only once, such as <(zcat *.gz), is not
// consumed by counting its lines.
func TestReplayPipe(t *testing.T) {
	node := httptest.NewServer(&flaky{
		storedLines: &storedLines{keys: map[fsm.TeamID][]string{}}, rng: rand.New(rand.NewPCG(0, 7)),
	})
	defer node.Close()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	fmt.Fprintln(w, `{"key":"k1","team":"red","clue":"c","answer":"x"}`)
	w.Close()
	path := fmt.Sprintf("/dev/fd/%d", r.Fd())
	if _, err := os.Stat(path); err != nil {
		t.Skip(err)
	}
	if code, out, errs := runCairn(t, node.URL, "replay", "h", path, "-o", "json"); code != 0 || !strings.Contains(out, `"lines": 1,`) {
		t.Errorf("exit %d\n%s%s", code, out, errs)
	}
}

// TestInterruptedInput checks that Ctrl-C ends a command that is reading standard input, and that
// a replay still prints its summary.
func TestInterruptedInput(t *testing.T) {
	stdin, never := io.Pipe()
	defer never.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, args := range []string{"replay h - -o json", "hunt create -f -", "team import h -"} {
		var stdout, stderr bytes.Buffer
		done := make(chan int)
		go func() {
			done <- New(Config{
				Stdin: stdin, Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" },
			}).Run(ctx, strings.Fields(args))
		}()
		select {
		case code := <-done:
			lacksSummary := !json.Valid(stdout.Bytes()) || !strings.Contains(stderr.String(), "interrupted")
			if code != command.ExitFailed || (strings.HasPrefix(args, "replay") && lacksSummary) {
				t.Errorf("cairn %s: exit %d\n%s%s", args, code, &stdout, &stderr)
			}
		case <-time.After(10 * time.Second):
			t.Fatalf("cairn %s waits on", args)
		}
	}
}
