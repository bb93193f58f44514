//go:build full

package load

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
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
	seconds map[int]int // arrivals
	keys    []string    // the idempotency key of each request
}

func (s *stub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	now := time.Since(s.begin)
	s.mu.Lock()
	n := s.n
	s.n++
	s.keys = append(s.keys, r.Header.Get("Idempotency-Key"))
	s.seconds[int(now/time.Second)]++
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
	io.WriteString(w, `{"verdict":"incorrect"}`)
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
		s.begin, s.conns, s.seconds = time.Now(), make(chan net.Conn), map[int]int{}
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

// TestRetry checks that only an unknown outcome is retried, with its key, and that only a verdict is reported.
func TestRetry(t *testing.T) {
	statuses := []int{504, 503, 200, 404, 200}
	s := &stub{response: func(n int) (int, string) { return statuses[n], "any" }}
	var accepted []string
	p := Plan{
		Clients:  1,
		Phases:   []Phase{{For: 3 * time.Second, Rate: 1}},
		RetryFor: time.Minute,
		OnAccept: func(_ fsm.HuntID, _ fsm.TeamID, key string) { accepted = append(accepted, key) },
	}

	against(t, s, p, func(r *Report) {
		if got := r.Phases[0]; got.Accepted != 2 || got.Retried != 1 || got.Failed() != 1 {
			t.Errorf("%d accepted, %d retried and %d failed, want 2, 1 and 1", got.Accepted, got.Retried, got.Failed())
		}
		if want := []string{"1-w0-k0", "1-w0-k0", "1-w0-k0", "1-w0-k1", "1-w0-k2"}; !slices.Equal(s.keys, want) {
			t.Errorf("sent %v, want %v", s.keys, want)
		}
		if want := []string{"1-w0-k0", "1-w0-k2"}; !slices.Equal(accepted, want) {
			t.Errorf("reported %v as accepted, want %v", accepted, want)
		}
	})
}

// TestStall checks for coordinated omission: every request scheduled during a stall must include
// the rest of the stall in its latency, even if it was sent later.
func TestStall(t *testing.T) {
	s := &stub{stallFrom: 800 * time.Millisecond, stallTo: 1300 * time.Millisecond}
	phases := []Phase{
		{For: s.stallFrom, Rate: 1000},
		{For: s.stallTo - s.stallFrom, Rate: 1000},
		{For: 1700 * time.Millisecond, Rate: 1000},
	}
	against(t, s, Plan{Phases: phases}, func(r *Report) {
		before, stall := r.Phases[0], r.Phases[1]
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
		if after := r.Phases[2]; after.Accepted != 1700 {
			t.Errorf("%d were accepted after the stall, want 1700", after.Accepted)
		}
	})
}

// TestPhases checks each phase's rate or clients.
func TestPhases(t *testing.T) {
	s := &stub{}
	against(t, s, Plan{Phases: []Phase{
		{For: time.Second, Rate: 100},
		{For: time.Second, Rate: 1000},
		{For: time.Second},
		{For: time.Second, Clients: 10},
		{For: time.Second, Rate: 50},
	}}, func(r *Report) {
		for i, want := range []int64{100, 1000, 0, 10_000, 50} {
			if got := r.Phases[i].Accepted; got != want || int64(s.seconds[i]) != want {
				t.Errorf("phase %d: %d accepted, %d arrived; want %d", i, got, s.seconds[i], want)
			}
		}
	})
}

// TestIdle checks that a connection closed by the server while idle causes no error.
func TestIdle(t *testing.T) {
	phases := []Phase{{For: 10 * time.Minute, Rate: 0.5}, {For: time.Second, Rate: 100}}
	against(t, &stub{}, Plan{Phases: phases}, func(r *Report) {
		for i, all := range r.Phases {
			if all.Failed() > 0 {
				t.Errorf("phase %d: %d accepted, %v", i, all.Accepted, all.Errors)
			}
		}
	})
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
	against(t, s, Plan{Phases: []Phase{{For: 2 * time.Second, Rate: 1000}}}, func(r *Report) {
		all := r.Phases[0]
		if all.Accepted != 1400 || all.Rejected != 400 || all.Errors["status 503"] != 200 ||
			all.Failed() != 200 || s.n != 2000 {
			t.Errorf("%+v of %d requests", all, s.n)
		}
		if all.Latency.TotalCount() != 1400 || all.Latency.Max() > 1100 {
			t.Errorf("%d latencies, up to %d us; want those of the accepted, 1 ms",
				all.Latency.TotalCount(), all.Latency.Max())
		}
	})
}

// TestDrainTimeout checks that overdue requests are eventually abandoned.
func TestDrainTimeout(t *testing.T) {
	s := &stub{stallTo: 3 * time.Second}
	plan := Plan{Clients: 10, DrainTimeout: time.Second, Phases: []Phase{{For: time.Second, Rate: 100}}}
	against(t, s, plan, func(r *Report) {
		all := r.Phases[0]
		if all.Accepted != 10 || all.Errors[errUnsent.Error()] != 90 || s.n != 10 {
			t.Errorf("%+v of %d requests", all, s.n)
		}
	})
}

// TestPercentiles compares the histogram's percentiles with those of a sorted list.
func TestPercentiles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		list := rapid.SliceOfN(rapid.Int64Range(1, maxLatency), 1, 300).Draw(t, "us")
		tally := NewTally()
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
		against(t, s, Plan{Phases: []Phase{{For: time.Second, Rate: 100}}}, func(r *Report) {
			if r.Worked.Round(time.Second) != want || r.Elapsed.Round(time.Second) != 4*time.Second {
				t.Errorf("the last answer is %d: worked for %v of %v, want %v", status, r.Worked, r.Elapsed, want)
			}
		})
	}
}
