package replay

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// cluster is a fake cluster that deduplicates by key and injects faults. It uses a channel as its
// lock, for synctest.
type cluster struct {
	lock     chan struct{}
	rng      *rand.Rand
	faults   float64 // probability of a fault per line
	recorded map[fsm.TeamID][]string
	onWire   map[fsm.TeamID]int
	tooMany  []fsm.TeamID // teams that had two lines on the wire
	streams  int
	down     map[int]bool // addresses that reject connections
	silent   bool         // accepts lines and never answers
}

func newCluster(seed uint64, faults float64) *cluster {
	return &cluster{
		lock: make(chan struct{}, 1), rng: rand.New(rand.NewPCG(seed, 0)), faults: faults,
		recorded: map[fsm.TeamID][]string{}, onWire: map[fsm.TeamID]int{}, down: map[int]bool{},
	}
}

func (c *cluster) locked(f func()) {
	c.lock <- struct{}{}
	f()
	<-c.lock
}

// sendFunc sends a request to the node with the given number.
type sendFunc func(ctx context.Context, address int, lines []rest.BatchLine, result func(rest.BatchResult) error) error

// fakeClient has the real client's backoff, and like it uses the next node after an error.
type fakeClient struct {
	client.Client
	send    sendFunc
	address int
}

func (c *fakeClient) SubmitBatch(
	ctx context.Context, _ fsm.HuntID, lines iter.Seq[rest.BatchLine], result func(rest.BatchResult) error,
) error {
	err := c.send(ctx, c.address, slices.Collect(lines), result)
	if err != nil {
		c.address++
	}
	return err
}

func clients(n int, send sendFunc) (all []Client) {
	for i := range n {
		all = append(all, &fakeClient{send: send, address: i})
	}
	return all
}

var errBroken = fsm.Errorf(fsm.OutcomeUnknown, "the connection broke")

// stream is a sendFunc.
func (c *cluster) stream(
	ctx context.Context, address int, lines []rest.BatchLine, result func(rest.BatchResult) error,
) error {
	refused := false
	c.locked(func() {
		c.streams++
		refused = c.down[address%3]
	})
	if refused {
		return fsm.Errorf(fsm.Unavailable, "connection refused")
	}
	mine := map[fsm.TeamID]int{}
	defer c.locked(func() { // these lines are no longer in flight
		for team, n := range mine {
			c.onWire[team] -= n
		}
	})
	c.locked(func() {
		for _, line := range lines {
			mine[line.Team]++
			c.onWire[line.Team]++
			if c.onWire[line.Team] > 1 {
				c.tooMany = append(c.tooMany, line.Team)
			}
		}
	})
	for _, line := range lines {
		var res *rest.BatchResult
		broken := false
		c.locked(func() { res, broken = c.judge(line) })
		took := time.Millisecond // virtual time
		if c.silent {
			took = 20 * time.Second // until the client gives up
		}
		if !delay.Sleep(ctx, took) || broken || c.silent {
			return errBroken
		}
		if err := result(*res); err != nil {
			return err
		}
	}
	return nil
}

// judge processes a line. A fault can occur before or after it is recorded.
func (c *cluster) judge(line rest.BatchLine) (res *rest.BatchResult, broken bool) {
	roll := c.rng.Float64() / max(c.faults, 1e-9)
	fail := func(kind fsm.Kind) *rest.BatchResult {
		return &rest.BatchResult{LineKey: line.Key, Error: &rest.Problem{Code: kind.String()}}
	}
	switch {
	case roll < 0.15:
		return nil, true // before it was recorded
	case roll < 0.35:
		return fail(fsm.Unavailable), false
	case roll < 0.5:
		return fail(fsm.Overloaded), false
	case roll < 0.65:
		return fail(fsm.OutcomeUnknown), false
	}
	replayed := slices.Contains(c.recorded[line.Team], line.Key)
	if !replayed {
		c.recorded[line.Team] = append(c.recorded[line.Team], line.Key)
	}
	switch {
	case roll < 0.8:
		return nil, true // after it was recorded
	case roll < 1:
		return fail(fsm.OutcomeUnknown), false
	}
	return &rest.BatchResult{
		LineKey: line.Key, Submission: &rest.Submission{Key: line.Key, Verdict: "incorrect", Replayed: replayed},
	}, false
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
	if cfg.GiveUp == 0 {
		cfg.GiveUp = 10 * time.Minute
	}
	return cfg
}

func reader(t interface{ Fatal(...any) }, text []byte) *Reader {
	r, err := NewReader(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestExactlyOnceInOrder checks that under any faults every line is recorded once and in its
// team's order, with at most one line per team in flight.
func TestExactlyOnceInOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		seed := rapid.Uint64().Draw(rt, "seed")
		n := rapid.IntRange(0, 400).Draw(rt, "lines")
		teams := rapid.IntRange(1, 60).Draw(rt, "teams")
		workers := rapid.IntRange(1, 5).Draw(rt, "workers")
		faults := rapid.SampledFrom([]float64{0, 0.02, 0.2, 0.6}).Draw(rt, "faults")
		down := rapid.IntRange(-1, 2).Draw(rt, "down")
		text, want := file(rand.New(rand.NewPCG(seed, 1)), n, teams)
		wrong := ""
		synctest.Test(t, func(t *testing.T) { // rapid cannot fail inside of the bubble
			c := newCluster(seed, faults)
			c.down[down] = true
			wrong = runOnce(t, c, text, want, workers)
		})
		if wrong != "" {
			rt.Fatal(wrong)
		}
	})
}

// runOnce replays a file and describes the first violation, if any.
func runOnce(t *testing.T, c *cluster, text []byte, want map[fsm.TeamID][]string, workers int) string {
	n := bytes.Count(text, []byte("\n"))
	reported := map[string]int{}
	cfg := quiet(Config{Clients: clients(workers, c.stream)})
	cfg.Result = func(line Line, res rest.BatchResult) { reported[line.Key]++ }
	sum, err := Run(t.Context(), reader(t, text), cfg)
	if err != nil || !sum.Complete() || sum.Lines != n || sum.Verdicts["incorrect"] != n {
		return fmt.Sprintf("run: %+v, %v; want %d lines, all with a result", sum, err, n)
	}
	for team, keys := range want {
		if got := c.recorded[team]; !slices.Equal(got, keys) {
			return fmt.Sprintf("team %s recorded %v\nwant %v", team, got, keys)
		}
	}
	if len(c.tooMany) > 0 {
		return fmt.Sprintf("teams with two lines on the wire: %v", c.tooMany)
	}
	for key, n := range reported {
		if n != 1 {
			return fmt.Sprintf("line %s got %d results", key, n)
		}
	}
	if len(reported) != n {
		return fmt.Sprintf("%d of %d lines got a result", len(reported), n)
	}
	return ""
}

// TestAgain replays a file twice: nothing changes, everything is replayed.
func TestAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, _ := file(rand.New(rand.NewPCG(7, 0)), 200, 20)
		c := newCluster(7, 0.3)
		for i, want := range []int{-1, 200} {
			sum, err := Run(t.Context(), reader(t, text), quiet(Config{Clients: clients(3, c.stream)}))
			if err != nil || sum.Verdicts["incorrect"] != 200 || want >= 0 && sum.Replayed != want {
				t.Errorf("run %d: %+v, %v", i, sum, err)
			}
		}
	})
}

// TestBusyTeamDoesNotBlock: a team with thousands of lines at the head of the
// file takes its time; the others do not wait for it.
func TestBusyTeamDoesNotBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b bytes.Buffer
		for i := range 2000 {
			fmt.Fprintf(&b, `{"key":"b%d","team":"busy","clue":"c","answer":"x"}`+"\n", i)
		}
		for i := range 100 {
			fmt.Fprintf(&b, `{"key":"o%d","team":"other%d","clue":"c","answer":"x"}`+"\n", i, i)
		}
		c := newCluster(1, 0)
		busy, before := 0, 0
		cfg := quiet(Config{Clients: clients(1, c.stream)})
		cfg.Result = func(line Line, _ rest.BatchResult) {
			if line.Team == "busy" {
				busy++
			} else {
				before = max(before, busy)
			}
		}
		if _, err := Run(t.Context(), reader(t, b.Bytes()), cfg); err != nil {
			t.Fatal(err)
		}
		if before > 300 {
			t.Errorf("the last of the others had its result after %d lines of the busy team", before)
		}
	})
}

// TestStalls checks that a run without progress ends after GiveUp, with the reason and the number
// of unanswered lines.
func TestStalls(t *testing.T) {
	for name, prepare := range map[string]func(*cluster){
		"refused": func(c *cluster) { c.down[0], c.down[1], c.down[2] = true, true, true },
		"silent":  func(c *cluster) { c.silent = true },
		"no quorum": func(c *cluster) {
			c.faults = 1e9 // every line breaks the stream
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				text, _ := file(rand.New(rand.NewPCG(7, 0)), 50, 20)
				c := newCluster(7, 0)
				prepare(c)
				start := time.Now()
				sum, err := Run(t.Context(), reader(t, text),
					quiet(Config{Clients: clients(2, c.stream), GiveUp: time.Minute}))
				if !errors.Is(err, ErrStalled) || sum.Complete() || sum.Unanswered != 50 {
					t.Errorf("%+v, %v; want ErrStalled and 50 unanswered", sum, err)
				}
				if name == "refused" && !strings.Contains(err.Error(), "connection refused") {
					t.Errorf("got %v, which does not say why", err)
				}
				if took := time.Since(start); took < time.Minute || took > 2*time.Minute {
					t.Errorf("gave up after %v, want after about a minute", took)
				}
			})
		})
	}
}

// TestUnresponsiveNode checks that the replay switches away from a node that never responds.
func TestUnresponsiveNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, want := file(rand.New(rand.NewPCG(7, 0)), 50, 20)
		dead, good := newCluster(7, 0), newCluster(7, 0)
		dead.silent = true
		stream := func(
			ctx context.Context, address int, lines []rest.BatchLine, result func(rest.BatchResult) error,
		) error {
			if address == 0 {
				return dead.stream(ctx, address, lines, result)
			}
			return good.stream(ctx, address, lines, result)
		}
		sum, err := Run(t.Context(), reader(t, text), quiet(Config{Clients: clients(1, stream)}))
		if err != nil || !sum.Complete() {
			t.Fatalf("%+v, %v", sum, err)
		}
		for team, keys := range want {
			if !slices.Equal(good.recorded[team], keys) {
				t.Errorf("team %s: %v, want %v", team, good.recorded[team], keys)
			}
		}
	})
}

// TestTruncated: lines that a successful response leaves out, or that follow an error without
// a key, are sent again.
func TestTruncated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text, _ := file(rand.New(rand.NewPCG(7, 0)), 50, 20)
		c := newCluster(7, 0)
		half := func(
			ctx context.Context, address int, lines []rest.BatchLine, result func(rest.BatchResult) error,
		) error {
			if err := c.stream(ctx, address, lines[:(len(lines)+1)/2], result); err != nil || c.streams%2 == 0 {
				return err
			}
			return result(rest.BatchResult{Error: &rest.Problem{Code: "invalid", Detail: "the stream broke off"}})
		}
		sum, err := Run(t.Context(), reader(t, text), quiet(Config{Clients: clients(1, half)}))
		if err != nil || !sum.Complete() || sum.Verdicts["incorrect"] != 50 {
			t.Errorf("%+v, %v", sum, err)
		}
	})
}

// TestEnds covers the errors that end a run immediately.
func TestEnds(t *testing.T) {
	reject := func(kind fsm.Kind) sendFunc {
		return func(context.Context, int, []rest.BatchLine, func(rest.BatchResult) error) error {
			return fsm.Errorf(kind, "no")
		}
	}
	nonsense := func(_ context.Context, _ int, lines []rest.BatchLine, result func(rest.BatchResult) error) error {
		return result(rest.BatchResult{LineKey: "another", Submission: &rest.Submission{}})
	}
	for _, tt := range []struct {
		name   string
		stream sendFunc
		kind   fsm.Kind
	}{
		{"forbidden", reject(fsm.Forbidden), fsm.Forbidden},
		{"no such hunt", reject(fsm.NotFound), fsm.NotFound},
		{"out of order", nonsense, fsm.Internal},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				text, _ := file(rand.New(rand.NewPCG(7, 0)), 5, 2)
				start := time.Now()
				sum, err := Run(t.Context(), reader(t, text), quiet(Config{Clients: clients(2, tt.stream)}))
				if err == nil || fsm.KindOf(err) != tt.kind || sum.Complete() {
					t.Errorf("%+v, %v; want kind %v", sum, err, tt.kind)
				}
				if time.Since(start) > time.Second {
					t.Errorf("took %v", time.Since(start))
				}
			})
		})
	}
	t.Run("canceled", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			text, _ := file(rand.New(rand.NewPCG(7, 0)), 5, 2)
			c := newCluster(1, 0)
			c.silent = true
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			sum, err := Run(ctx, reader(t, text), quiet(Config{Clients: clients(2, c.stream)}))
			if !errors.Is(err, context.DeadlineExceeded) || sum.Unanswered != 5 {
				t.Errorf("%+v, %v", sum, err)
			}
		})
	})
}

// TestRejectedLines checks that a definite rejection is a line's result, and that its team
// continues.
func TestRejectedLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stream := func(_ context.Context, _ int, lines []rest.BatchLine, result func(rest.BatchResult) error) error {
			for _, line := range lines {
				if line.Clue == "locked" {
					result(rest.BatchResult{LineKey: line.Key, Error: &rest.Problem{Code: "clue_locked"}})
				} else {
					result(rest.BatchResult{LineKey: line.Key, Submission: &rest.Submission{Verdict: "correct"}})
				}
			}
			return nil
		}
		text := `{"key":"1","team":"a","clue":"locked","answer":"x"}
{"key":"2","team":"a","clue":"c","answer":"x"}
{"key":"3","team":"b","clue":"c","answer":
`
		var bad []string
		cfg := quiet(Config{Clients: clients(1, stream)})
		cfg.Bad = func(err *LineError) { bad = append(bad, err.Error()) }
		sum, err := Run(t.Context(), reader(t, []byte(text)), cfg)
		if err != nil || sum.Complete() || sum.Lines != 3 || sum.Errors != 2 || sum.Verdicts["correct"] != 1 ||
			sum.Unanswered != 0 {
			t.Errorf("%+v, %v", sum, err)
		}
		if len(bad) != 1 || !strings.HasPrefix(bad[0], "line 3: ") {
			t.Errorf("bad lines: %q", bad)
		}
	})
}

// TestPaused checks that after a paused hunt or an internal error, a line is retried before its
// team's later lines.
func TestPaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rejections := []string{"hunt_paused", "internal"}
		var judged []string
		stream := func(_ context.Context, _ int, lines []rest.BatchLine, result func(rest.BatchResult) error) error {
			for _, line := range lines {
				if len(rejections) > 0 {
					result(rest.BatchResult{LineKey: line.Key, Error: &rest.Problem{Code: rejections[0]}})
					rejections = rejections[1:]
					continue
				}
				judged = append(judged, line.Key)
				result(rest.BatchResult{LineKey: line.Key, Submission: &rest.Submission{Verdict: "correct"}})
			}
			return nil
		}
		text := `{"key":"1","team":"a","clue":"c","answer":"x"}
{"key":"2","team":"a","clue":"c","answer":"x"}
`
		sum, err := Run(t.Context(), reader(t, []byte(text)), quiet(Config{Clients: clients(1, stream)}))
		if err != nil || !sum.Complete() || !slices.Equal(judged, []string{"1", "2"}) {
			t.Errorf("judged %q: %+v, %v", judged, sum, err)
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
		// A gap longer than GiveUp between two lines is not a stall.
		sum, err := Run(t.Context(), reader(t, text), quiet(Config{
			Clients: clients(2, newCluster(1, 0).stream), Pace: pace, GiveUp: time.Second,
		}))
		took := time.Since(start)
		if err != nil || !sum.Complete() || took < 590*time.Second || took > 601*time.Second {
			t.Errorf("%+v, %v after %v", sum, err, took)
		}
	})
}
