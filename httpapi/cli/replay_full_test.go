//go:build full

package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// TestReplayOverHTTP runs the command against three flaky nodes, one of which is down. Every line
// must be recorded once and in its team's order, and no goroutine may leak.
func TestReplayOverHTTP(t *testing.T) {
	b := &storedLines{keys: map[fsm.TeamID][]string{}}
	addrs := []string{"http://127.0.0.1:1"}
	for i := range 2 {
		node := httptest.NewServer(&flaky{storedLines: b, rng: rand.New(rand.NewPCG(uint64(i), 7))})
		defer node.Close()
		addrs = append(addrs, node.URL)
	}

	const lines, teams = 3000, 150
	rng := rand.New(rand.NewPCG(3, 0))
	want := map[fsm.TeamID][]string{}
	var text bytes.Buffer
	for i := range lines {
		line := rest.BatchLine{
			Key: fmt.Sprintf("k%d", i), Team: fsm.TeamID(fmt.Sprintf("t%d", rng.IntN(teams))), Clue: "c", Answer: "x",
		}
		want[line.Team] = append(want[line.Team], line.Key)
		json.NewEncoder(&text).Encode(line)
	}
	path := filepath.Join(t.TempDir(), "lines.ndjson")
	if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}

	leaks := goleak.IgnoreCurrent() // the nodes
	var stdout, stderr bytes.Buffer
	code := New(Config{
		Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr,
		Getenv: func(string) string { return "" },
	}).Run(t.Context(), []string{"replay", "h", path, "--addr", strings.Join(addrs, ","), "-o", "json"})
	if code != 0 {
		t.Fatalf("exit code %d\n%s%s", code, &stdout, &stderr)
	}
	var sum struct {
		Lines, Errors, Unanswered, Resent, Replayed int
		Verdicts                                    map[string]int
	}
	if err := json.Unmarshal(stdout.Bytes(), &sum); err != nil {
		t.Fatal(err)
	}
	if sum.Lines != lines || sum.Verdicts["incorrect"] != lines || sum.Resent == 0 || sum.Replayed == 0 {
		t.Errorf("summary %+v", sum)
	}
	if b.broken < 10 {
		t.Errorf("only %d connections were broken: the test shows nothing", b.broken)
	}
	for team, keys := range want {
		if !slices.Equal(b.keys[team], keys) {
			t.Errorf("team %s recorded %v\nwant %v", team, b.keys[team], keys)
		}
	}
	goleak.VerifyNone(t, leaks)
}
