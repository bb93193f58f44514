package load

import (
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
)

// The tests of Run use synctest, so only the stub's delays take time.

// service is how long the stub takes.
const service = time.Millisecond

// stub is a server whose behavior is known.
type stub struct {
	begin time.Time
	// since begin; requests in this interval block until its end
	stallFrom, stallTo time.Duration
	response           func(n int) (status int, problem string) // for the n-th request; nil means success
	conns              chan net.Conn

	mu      sync.Mutex
	n       int
	ops     map[string]int
	seconds map[int]int // arrivals
	log     []string    // the requests of one client
}

func (s *stub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	now := time.Since(s.begin)
	s.mu.Lock()
	n := s.n
	s.n++
	s.seconds[int(now/time.Second)]++
	op, body := kindOf(r)
	s.ops[op]++
	s.log = append(s.log, r.Method+" "+r.URL.Path)
	s.mu.Unlock()
	if now >= s.stallFrom && now < s.stallTo {
		time.Sleep(s.stallTo - now)
	}
	time.Sleep(service)
	if s.response != nil {
		if status, code := s.response(n); status != http.StatusOK {
			w.Header().Set("Retry-After", "7")
			w.WriteHeader(status)
			fmt.Fprintf(w, `{"code":%q}`, code)
			return
		}
	}
	io.WriteString(w, body)
}

// kindOf returns the kind of a request and a successful response.
func kindOf(r *http.Request) (op, body string) {
	part := strings.Split(r.URL.Path, "/")[4:] // "", "v1", "hunts", HUNT, ...
	switch {
	case r.Method == http.MethodPost && len(part) == 3 && part[2] == "submissions":
		return "submit", `{"verdict":"incorrect"}`
	case len(part) == 1 && part[0] == "leaderboard":
		return "board", `{"leaderboard":[]}`
	case len(part) == 3 && part[2] == "clues":
		return "clues", `{"clues":[]}`
	case len(part) == 2:
		return "team", `{"id":"t","score":0}`
	}
	return "what", ""
}

// Accept, Close and Addr make it a listener of pipes.
func (s *stub) Accept() (net.Conn, error) {
	c, ok := <-s.conns
	if !ok {
		return nil, net.ErrClosed
	}
	return c, nil
}

func (s *stub) Close() error   { return nil }
func (s *stub) Addr() net.Addr { return &net.TCPAddr{} }

func (s *stub) dial(string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	s.conns <- theirs
	return ours, nil
}

// against runs a plan against the stub in virtual time, by default with 50 clients and two hunts
// of 50 teams.
func against(t *testing.T, s *stub, p Plan, check func(r *Report)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s.begin, s.conns, s.ops, s.seconds = time.Now(), make(chan net.Conn), map[string]int{}, map[int]int{}
		srv := &http.Server{Handler: s, IdleTimeout: time.Minute} // as a node's
		served := make(chan struct{})
		go func() { srv.Serve(s); close(served) }()
		p.Addrs, p.Dial, p.Clue, p.Run = []string{"http://stub"}, s.dial, "c", "1"
		if p.Clients == 0 {
			p.Clients = 50
		}
		if p.Hunts == nil {
			p.Hunts = hunts(2, 50)
		}
		r, err := Run(t.Context(), p)
		close(s.conns)
		srv.Close()
		<-served
		if err != nil {
			t.Fatal(err)
		}
		check(r)
	})
}

func hunts(n, teams int) []Hunt {
	out := make([]Hunt, n)
	for h := range out {
		out[h].ID = fsm.HuntID(fmt.Sprintf("h%d", h))
		for i := range teams {
			out[h].Teams = append(out[h].Teams, play.Team{ID: fsm.TeamID(fmt.Sprintf("t%d", i)), Token: "x"})
		}
	}
	return out
}

func phases(t *testing.T, text string) []Phase {
	t.Helper()
	p, err := ParsePhases(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestStall checks for coordinated omission: every request scheduled during a stall must include
// the rest of the stall in its latency, even if it was sent later.
func TestStall(t *testing.T) {
	s := &stub{stallFrom: 800 * time.Millisecond, stallTo: 1300 * time.Millisecond}
	against(t, s, Plan{Phases: phases(t, "before:800ms@1000,stall:500ms@1000,after:1700ms@1000")}, func(r *Report) {
		before, stall := r.Phases[0].All(), r.Phases[1].All()
		if before.Accepted != 800 || before.Latency.Max() > 1100 || stall.Accepted != 500 {
			t.Errorf("before: %d accepted, the slowest after %d us; in the stall: %d",
				before.Accepted, before.Latency.Max(), stall.Accepted)
		}
		// A request scheduled u into the stall waits 500 ms - u, plus up to 10 ms while 50 clients
		// drain the backlog of 500.
		for _, tt := range []struct{ q, ms float64 }{{10, 50}, {50, 250}, {90, 450}, {100, 500}} {
			if got := float64(stall.Latency.ValueAtQuantile(tt.q)) / 1e3; got < tt.ms || got > tt.ms+13 {
				t.Errorf("p%v of the stall is %v ms, want %v and up to 13 more", tt.q, got, tt.ms)
			}
		}
		// Only the first request of each client waits in the server. The others wait to be sent.
		response, lag := stall.Response.ValueAtQuantile(85), stall.Lag.ValueAtQuantile(50)
		if response > 1100 || stall.Response.Max() < 500_000 || lag < 200_000 {
			t.Errorf("in the stall, p85 from sending is %d us, and the median lag %d us", response, lag)
		}
		// The following 1.7 s complete their own requests and the backlog.
		after := r.Phases[2].All()
		if stall.Completed > 1 || after.Accepted != 1700 || after.Completed < 2198 || after.Completed > 2200 {
			t.Errorf("in the stall %d were accepted; after it %d, and %d of those due then",
				stall.Completed, after.Completed, after.Accepted)
		}
		if got := r.Series[0].InFlight; got < 200 || got > 202 {
			t.Errorf("%d in flight 200 ms after the stall's begin, want the 200 that were due", got)
		}
		if p := r.Series[0]; p.Offered != 1000 || p.Accepted < 798 || p.Accepted > 800 {
			t.Errorf("the first second: %+v", p)
		}
		if p := r.Series[1]; p.Accepted < 1198 || p.P99 < 290*time.Millisecond || p.InFlight > 2 {
			t.Errorf("the second second: %+v", p)
		}
	})
}

// TestPhases checks each phase's rate or clients, and that phases with one name are merged.
func TestPhases(t *testing.T) {
	s := &stub{}
	against(t, s, Plan{
		Phases: phases(t, "warm:2s@100,burst:1s@1000,calm:1s@50,rest:1s@0,peak:1s@10c,burst:1s@1000"),
	}, func(r *Report) {
		want := []struct {
			name     string
			duration time.Duration
			offered  int64
		}{{"warm", 2, 200}, {"burst", 2, 2000}, {"calm", 1, 50}, {"rest", 1, 0}, {"peak", 1, 10_000}}
		for i, w := range want {
			p := r.Phases[i]
			all := p.All()
			if p.Name != w.name || p.For != w.duration*time.Second || all.Offered() != w.offered ||
				all.Accepted != w.offered {
				t.Errorf("%s: %v, %d offered, %d accepted; want %+v", p.Name, p.For, all.Offered(), all.Accepted, w)
			}
		}
		for second, n := range []int64{100, 100, 1000, 50, 0, 10_000, 1000} {
			if got := r.Series[second].Offered; got != n || int64(s.seconds[second]) != n {
				t.Errorf("second %d: %d offered, %d arrived; want %d", second, got, s.seconds[second], n)
			}
		}
	})
}

// TestIdle checks that a connection closed by the server while idle causes no error.
func TestIdle(t *testing.T) {
	against(t, &stub{}, Plan{Phases: phases(t, "seldom:10m@0.5,often:1s@100")}, func(r *Report) {
		for _, p := range r.Phases {
			if all := p.All(); all.Failed() > 0 {
				t.Errorf("%s: %d accepted, %v", p.Name, all.Accepted, all.Errors)
			}
		}
	})
}

// TestMix checks the shares of the kinds of requests, and that the seed determines them.
func TestMix(t *testing.T) {
	mix := Mix{80, 10, 9, 1}
	var logs [3][]string
	for i, seed := range []uint64{7, 7, 8} {
		s := &stub{}
		against(t, s, Plan{Mix: mix, Seed: seed, Clients: 1, Phases: phases(t, "all:20s@500")}, func(r *Report) {
			for op, parts := range mix {
				tally := r.Phases[0].Ops[op]
				got := int(tally.Accepted)
				if math.Abs(float64(got)/10_000-float64(parts)/100) > .01 || got != s.ops[Op(op).String()] {
					t.Errorf("%v: %d accepted, %d arrived, of 10,000; want %d %%",
						Op(op), got, s.ops[Op(op).String()], parts)
				}
			}
		})
		logs[i] = s.log
	}
	if !slices.Equal(logs[0], logs[1]) || slices.Equal(logs[0], logs[2]) {
		t.Error("the same seed must ask for the same, another for something else")
	}
}

// TestZipf checks that the k-th hunt, and the k-th team of a hunt, are chosen in proportion to
// k^-s.
func TestZipf(t *testing.T) {
	const n = 200_000
	p := &Plan{Hunts: hunts(5, 200), HuntSkew: 1.5, Skew: 1.2, Seed: 3}
	k := newPicker(p, 0, nil)
	byHunt, byTeam := make([]float64, 5), make([]float64, 200)
	for range n {
		_, at := k.next()
		byHunt[at.hunt]++
		byTeam[at.team]++
	}
	for _, tt := range []struct {
		what string
		got  []float64
		skew float64
	}{{"hunt", byHunt, p.HuntSkew}, {"team", byTeam, p.Skew}} {
		all := 0.0
		for i := range tt.got {
			all += math.Pow(float64(i+1), -tt.skew)
		}
		for i := range tt.got[:5] {
			want := n * math.Pow(float64(i+1), -tt.skew) / all
			if dev := math.Abs(tt.got[i] - want); dev > 5*math.Sqrt(want) {
				t.Errorf("%s %d: asked for %v times, want %.0f", tt.what, i, tt.got[i], want)
			}
		}
	}
	// Without skew, teams are chosen in turn and never concurrently.
	p = &Plan{Hunts: hunts(2, 10)}
	all := teamRefs(p)
	k = newPicker(p, 0, all[5:15])
	for i := range 30 {
		if _, at := k.next(); at != all[5+i%10] {
			t.Errorf("request %d goes to %v, want %v", i, at, all[5+i%10])
		}
	}
}

// TestRejections checks that rejections are counted separately and not retried, and that
// Retry-After is ignored by default.
func TestRejections(t *testing.T) {
	s := &stub{response: func(n int) (int, string) {
		switch n % 10 {
		case 0:
			return http.StatusServiceUnavailable, "overloaded"
		case 1:
			return http.StatusTooManyRequests, "rate_limited"
		case 2:
			return http.StatusServiceUnavailable, "unavailable"
		}
		return http.StatusOK, ""
	}}
	against(t, s, Plan{Phases: phases(t, "all:2s@1000")}, func(r *Report) {
		all := r.Phases[0].All()
		if all.Accepted != 1400 || all.Rejected != 400 || all.Errors["status 503"] != 200 ||
			all.Failed() != 200 || s.n != 2000 {
			t.Errorf("%+v of %d requests", all, s.n)
		}
		if all.Latency.TotalCount() != 1400 || all.Latency.Max() > 1100 {
			t.Errorf("%d latencies, up to %d us; want those of the accepted, 1 ms",
				all.Latency.TotalCount(), all.Latency.Max())
		}
		if p := r.Series[1]; p.Offered != 1000 || p.Rejected != 200 || p.Errors != 100 {
			t.Errorf("the second second: %+v", p)
		}
	})
}

// TestDrainTimeout checks that overdue requests are eventually abandoned.
func TestDrainTimeout(t *testing.T) {
	s := &stub{stallTo: 3 * time.Second}
	against(t, s, Plan{Clients: 10, DrainTimeout: time.Second, Phases: phases(t, "all:1s@100")}, func(r *Report) {
		all := r.Phases[0].All()
		if all.Accepted != 10 || all.Errors[errUnsent.Error()] != 90 || s.n != 10 {
			t.Errorf("%+v of %d requests", all, s.n)
		}
	})
}

// TestPercentiles compares the histogram's percentiles with those of a sorted list.
func TestPercentiles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list := rapid.SliceOfN(rapid.Int64Range(1, maxLatency), 1, 300).Draw(t, "us")
		tally := newTally()
		for _, us := range list {
			tally.note(time.Duration(us)*time.Microsecond, nil)
		}
		slices.Sort(list)
		for _, q := range []float64{50, 90, 99, 99.9, 100} {
			rank := min(max(int(q/100*float64(len(list))+.5), 1), len(list)) // the nearest, as HDR histograms have it
			want := list[rank-1]
			if got := tally.Latency.ValueAtQuantile(q); got < want || float64(got) > 1.001*float64(want)+1 {
				t.Errorf("p%v of %d is %d, exactly %d", q, len(list), got, want)
			}
		}
	})
}

// TestStep checks that the length of a time series is bounded.
func TestStep(t *testing.T) {
	for _, tt := range []struct{ all, want time.Duration }{
		{time.Millisecond, time.Second},
		{time.Hour, time.Second},
		{time.Hour + 1, 2 * time.Second},
		{maxFor, 24 * time.Second},
	} {
		if got := step(tt.all); got != tt.want {
			t.Errorf("%v has steps of %v, want %v", tt.all, got, tt.want)
		}
	}
}

// TestLateRejection checks that a late rejection does not extend the measured duration, while a
// late verdict does.
func TestLateRejection(t *testing.T) {
	for status, want := range map[int]time.Duration{
		http.StatusServiceUnavailable: time.Second, http.StatusOK: 4 * time.Second,
	} {
		s := &stub{response: func(n int) (int, string) {
			if n < 99 {
				return http.StatusOK, ""
			}
			time.Sleep(3 * time.Second)
			return status, "overloaded"
		}}
		against(t, s, Plan{Phases: phases(t, "all:1s@100")}, func(r *Report) {
			if r.Worked.Round(time.Second) != want || r.Elapsed.Round(time.Second) != 4*time.Second {
				t.Errorf("the last answer is %d: worked for %v of %v, want %v", status, r.Worked, r.Elapsed, want)
			}
		})
	}
}
