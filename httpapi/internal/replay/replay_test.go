package replay

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeClient deduplicates lines by key, and rejects those for the clue "locked".
type fakeClient struct {
	mu       sync.Mutex
	recorded map[fsm.TeamID][]string
	err      error // if set, every batch fails with it after a retry
}

func newFake() *fakeClient { return &fakeClient{recorded: map[fsm.TeamID][]string{}} }

func (c *fakeClient) workers(n int) []Client { return slices.Repeat([]Client{c}, n) }

func (c *fakeClient) SubmitBatch(
	_ context.Context, _ fsm.HuntID, lines []rest.BatchLine, result func(int, rest.BatchResult) error,
) (int, error) {
	time.Sleep(time.Millisecond) // virtual time
	if c.err != nil {
		return len(lines), c.err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, line := range lines {
		if line.Clue == "locked" {
			result(i, rest.BatchResult{Error: &rest.Problem{Code: "clue_locked"}})
			continue
		}
		replayed := slices.Contains(c.recorded[line.Team], line.Key)
		if !replayed {
			c.recorded[line.Team] = append(c.recorded[line.Team], line.Key)
		}
		result(i, rest.BatchResult{Submission: &rest.Submission{Verdict: "correct", Replayed: replayed}})
	}
	return 0, nil
}

// file makes n lines of some teams, a few of them much busier than the others,
// and the order in which each team's must be recorded.
func file(rng *rand.Rand, n, teams int) (text []byte, want map[fsm.TeamID][]string) {
	var b bytes.Buffer
	want = map[fsm.TeamID][]string{}
	for i := range n {
		team := fsm.TeamID(fmt.Sprintf("t%d", int(float64(teams)*rng.Float64()*rng.Float64())))
		line := rest.BatchLine{Key: fmt.Sprintf("k%d", i), Team: team, Clue: "c", Answer: "x"}
		json.NewEncoder(&b).Encode(line)
		want[team] = append(want[team], line.Key)
	}
	return b.Bytes(), want
}

func quiet(cfg Config) Config {
	cfg.Result = func(Line, rest.BatchResult) {}
	cfg.Bad = func(*LineError) {}
	return cfg
}

func reader(t interface{ Fatal(...any) }, text []byte) *Reader {
	r, err := NewReader(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestAgain replays a file twice: each team's order is kept, and the second run changes nothing.
func TestAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, want := file(rand.New(rand.NewPCG(7, 0)), 200, 20)
		c := newFake()
		for i, replayed := range []int{0, 200} {
			sum, err := Run(t.Context(), reader(t, text), quiet(Config{Clients: c.workers(3)}))
			if err != nil || !complete(sum) || sum.Verdicts["correct"] != 200 || sum.Replayed != replayed {
				t.Errorf("run %d: %+v, %v", i, sum, err)
			}
			if !maps.EqualFunc(c.recorded, want, slices.Equal) {
				t.Errorf("run %d recorded %v, want %v", i, c.recorded, want)
			}
		}
	})
}

// TestClientFails checks that a client's error ends the run, with the number of unanswered lines.
func TestClientFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, _ := file(rand.New(rand.NewPCG(7, 0)), 50, 20)
		c := &fakeClient{err: client.ErrStalled}
		sum, err := Run(t.Context(), reader(t, text), quiet(Config{Clients: c.workers(2)}))
		if !errors.Is(err, client.ErrStalled) || complete(sum) || sum.Unanswered != 50 || sum.Resent == 0 {
			t.Errorf("%+v, %v", sum, err)
		}
	})
}

// TestRejectedLines checks that a definite rejection is a line's result, and that its team
// continues.
func TestRejectedLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text := `{"key":"1","team":"a","clue":"locked","answer":"x"}
{"key":"2","team":"a","clue":"c","answer":"x"}
{"key":"3","team":"b","clue":"c","answer":
`
		var bad []string
		cfg := quiet(Config{Clients: newFake().workers(1)})
		cfg.Bad = func(err *LineError) { bad = append(bad, err.Error()) }
		sum, err := Run(t.Context(), reader(t, []byte(text)), cfg)
		if err != nil || complete(sum) || sum.Lines != 3 || sum.Errors != 2 || sum.Verdicts["correct"] != 1 ||
			sum.Unanswered != 0 {
			t.Errorf("%+v, %v", sum, err)
		}
		if len(bad) != 1 || !strings.HasPrefix(bad[0], "line 3: ") {
			t.Errorf("bad lines: %q", bad)
		}
	})
}

// TestPace checks that lines are not sent before they are due.
func TestPace(t *testing.T) {
	at := func(s int) *fsm.Time {
		v := fsm.Time(s) * 1e6
		return &v
	}
	times := []*fsm.Time{at(100), at(160), nil, at(130), at(220)}
	for _, tt := range []struct {
		name string
		pace Pace
		want []time.Duration
	}{
		{"at once", Pace{}, []time.Duration{0, 0, 0, 0, 0}},
		{"real time", Pace{Speed: 1}, []time.Duration{0, 60e9, 60e9, 60e9, 120e9}},
		{"a minute a second", Pace{Speed: 60}, []time.Duration{0, 1e9, 1e9, 1e9, 2e9}},
		{"evenly", Pace{AtLeast: 10 * time.Second, Total: 5}, []time.Duration{0, 2e9, 4e9, 6e9, 8e9}},
		{
			"the later of both",
			Pace{Speed: 60, AtLeast: 5 * time.Second, Total: 5},
			[]time.Duration{0, 1e9, 2e9, 3e9, 4e9},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := clock{Pace: tt.pace}
			for n, at := range times {
				if got := c.due(n, at); got != tt.want[n] {
					t.Errorf("line %d is due after %v, want %v", n, got, tt.want[n])
				}
			}
		})
	}
	synctest.Test(t, func(t *testing.T) {
		text, _ := file(rand.New(rand.NewPCG(7, 0)), 100, 10)
		start := time.Now()
		pace := Pace{AtLeast: 10 * time.Minute, Total: 100}
		sum, err := Run(t.Context(), reader(t, text), quiet(Config{Clients: newFake().workers(2), Pace: pace}))
		took := time.Since(start)
		if err != nil || !complete(sum) || took < 590*time.Second || took > 601*time.Second {
			t.Errorf("%+v, %v after %v", sum, err, took)
		}
	})
}

// complete reports whether every line has a recorded result.
func complete(s Summary) bool { return s.Errors == 0 && s.Unanswered == 0 }
