package admission

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// fixture is a scheduler and the events that it reported.
type fixture struct {
	*Scheduler
	t *testing.T

	events   sync.Mutex
	waits    []time.Duration
	rejected map[string]int
}

// inBubble runs test with a new scheduler in virtual time.
func inBubble(t *testing.T, test func(*testing.T, *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, rejected: map[string]int{}}
		f.Scheduler = NewScheduler(Config{
			Admitted: func(d time.Duration) { f.events.Lock(); defer f.events.Unlock(); f.waits = append(f.waits, d) },
			Rejected: func(reason string) { f.events.Lock(); defer f.events.Unlock(); f.rejected[reason]++ },
		})
		test(t, f)
	})
}

// fill takes permits until the lane of r is at its cap.
func (f *fixture) fill(r Request) (permits []Permit) {
	canceled, cancel := context.WithCancel(f.t.Context())
	cancel()
	for {
		p, err := f.Acquire(canceled, r)
		if err != nil {
			return permits
		}
		permits = append(permits, p)
	}
}

// enqueue starts a request that calls f when it is admitted, and returns its future error.
func (f *fixture) enqueue(ctx context.Context, r Request, run func()) <-chan error {
	result := make(chan error, 1)
	go func() { result <- f.Do(ctx, r, func() error { run(); return nil }) }()
	synctest.Wait()
	return result
}

func wantOverloaded(t *testing.T, err error) {
	t.Helper()
	if err == nil {
		t.Fatal("the request was admitted, want Overloaded")
	}
	if e := fsm.AsError(err); e.Kind != fsm.Overloaded || e.After < minRetry || e.After > maxCeiling {
		t.Fatalf("got %+v, want Overloaded with a retry delay", e)
	}
}

func TestRoundRobinByHuntThenTeam(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		permits := f.fill(Request{})
		var order []string // only one permit circulates
		for _, name := range []string{"Aa1", "Aa2", "Aa3", "Ab1", "Ba1", "Ba2"} {
			f.enqueue(t.Context(), Request{Hunt: fsm.HuntID(name[:1]), Team: fsm.TeamID(name[1:2])}, func() {
				order = append(order, name)
			})
		}
		permits[0].Release(nil)
		synctest.Wait()
		if want := []string{"Aa1", "Ba1", "Ab1", "Ba2", "Aa2", "Aa3"}; !slices.Equal(order, want) {
			t.Errorf("order %v, want %v", order, want)
		}
	})
}

// TestTenantReserve lets one tenant hold all permits of a lane, and never release them.
func TestTenantReserve(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.conf.Tenant = func(h fsm.HuntID) string { return string(h) }
		f.fill(Request{Hunt: "slow"})

		// Another tenant gets half of the mean, which is a third of what the slow one holds.
		first := f.fill(Request{Hunt: "other"})
		if len(first) != initialLimit/2/3 {
			t.Fatalf("the other tenant got %d permits", len(first))
		}
		second := f.enqueue(t.Context(), Request{Hunt: "other"}, func() {})
		first[0].Release(nil)
		if err := <-second; err != nil {
			t.Errorf("its next request: %v", err)
		}
	})
}

// TestTenantReserveIsBounded fills a lane with one request of each of many tenants.
func TestTenantReserveIsBounded(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		f.conf.Tenant = func(h fsm.HuntID) string { return string(h) }
		admitted := -initialLimit / 2
		for i := range initialLimit {
			if _, err := f.Acquire(t.Context(), Request{Hunt: fsm.HuntID(fmt.Sprint(i))}); err == nil {
				admitted++
			}
		}
		if admitted != TenantReserve {
			t.Errorf("%d tenants were admitted beyond the limit", admitted)
		}
	})
}

func TestQueueingTime(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		permits := f.fill(Request{})
		expired := f.enqueue(t.Context(), Request{}, func() {})
		time.Sleep(MaxWait / 2)
		served := f.enqueue(t.Context(), Request{}, func() {})
		time.Sleep(MaxWait - time.Millisecond)
		permits[0].Release(nil)
		wantOverloaded(t, <-expired)
		if err := <-served; err != nil {
			t.Errorf("a request that waited less than MaxWait: %v", err)
		}
		if got := f.waits[len(permits):]; !slices.Equal(got, []time.Duration{MaxWait - time.Millisecond}) {
			t.Errorf("reported waits %v", got)
		}
		// The canceled request that ended fill is not a rejection.
		if want := map[string]int{ReasonDeadline: 1}; !maps.Equal(f.rejected, want) {
			t.Errorf("rejections %v, want %v", f.rejected, want)
		}
	})
}

func TestEarlierWaitCounts(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		late := WithWaited(t.Context(), MaxWait)
		_, err := f.Acquire(late, Request{})
		wantOverloaded(t, err)
		if err := f.Do(late, Request{Class: Operator}, func() error { return nil }); err != nil {
			t.Errorf("an organizer's late request: %v", err)
		}

		f.fill(Request{})
		began := time.Now()
		wantOverloaded(t, <-f.enqueue(WithWaited(t.Context(), MaxWait/4), Request{}, func() {}))
		if waited := time.Since(began); waited != MaxWait*3/4 {
			t.Errorf("the request was queued for %v", waited)
		}
	})
}

func TestBulkWaitsForItsContext(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		bulk := Request{Class: Bulk}
		permits := f.fill(bulk)
		ctx, cancel := context.WithTimeout(t.Context(), 5*MaxWait)
		defer cancel()
		expired, served := f.enqueue(ctx, bulk, func() {}), f.enqueue(t.Context(), bulk, func() {})
		time.Sleep(time.Minute)
		permits[0].Release(nil)
		wantOverloaded(t, <-expired)
		if err := <-served; err != nil || len(f.waits) > 0 {
			t.Errorf("error %v and %d reported waits, want neither", err, len(f.waits))
		}
	})
}

func TestFullQueueDisplacesTheLargestTeam(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		permits := f.fill(Request{})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		hot := Request{Hunt: "hot", Team: "script"}
		for range MaxQueued - 2 {
			go f.Do(ctx, hot, func() error { return nil })
		}
		synctest.Wait()
		older, newer := f.enqueue(ctx, hot, func() {}), f.enqueue(ctx, hot, func() {})
		otherTeam := f.enqueue(ctx, Request{Hunt: "hot", Team: "human"}, func() {})
		wantOverloaded(t, <-newer)
		otherHunt := f.enqueue(ctx, Request{Hunt: "quiet"}, func() {})
		wantOverloaded(t, <-older)
		if got := f.Stats().Queued; got != MaxQueued || f.rejected[ReasonQueueFull] != 2 {
			t.Errorf("%d queued, rejections %v", got, f.rejected)
		}
		permits[0].Release(nil)
		if a, b := <-otherTeam, <-otherHunt; a != nil || b != nil {
			t.Errorf("another team: %v; another hunt: %v", a, b)
		}
	})
}

// TestStalledPartitions fills lanes with requests that never complete. Other partitions,
// stale reads and operators must still be admitted without waiting.
func TestStalledPartitions(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		if got := len(f.fill(Request{})); got != initialLimit/2 {
			t.Errorf("one partition took %d of %d permits, want half", got, initialLimit)
		}
		for p := range fsm.PartitionID(32) {
			f.fill(Request{Partition: p})
		}
		if s := f.Stats(); s.InFlight < s.Limit {
			t.Fatalf("the node is not full: %+v", s)
		}
		for r, want := range map[Request]int{
			{Partition: 99}: 1, {Class: StaleRead}: 1, {Class: Operator}: OperatorReserve,
		} {
			if got := len(f.fill(r)); got != want {
				t.Errorf("%+v got %d permits, want %d", r, got, want)
			}
		}
	})
}

func TestPanicReleasesThePermit(t *testing.T) {
	s := NewScheduler(Config{})
	defer func() {
		if recover() == nil || s.Stats().InFlight != 0 {
			t.Errorf("after a panic: %+v", s.Stats())
		}
	}()
	_ = s.Do(t.Context(), Request{}, func() error { panic("test") })
}

func TestLimitFollowsLatency(t *testing.T) {
	for _, tt := range []struct {
		name    string
		class   Class
		latency time.Duration
		err     error
		clients int
		want    int
	}{
		{"fast and saturated", Player, targetLatency, nil, MaxLimit/2 + 100, MaxLimit},
		{"fast and idle", Player, targetLatency, nil, 10, initialLimit},
		{"slow", Player, 2 * targetLatency, nil, 10, MinLimit},
		{"slow stale reads", StaleRead, 2 * targetLatency, nil, 10, initialLimit},
		{"slow failures", Player, 2 * targetLatency, fsm.Errorf(fsm.Unavailable, "no leader"), 10, initialLimit},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, f *fixture) {
				var clients sync.WaitGroup
				end := time.Now().Add(10 * time.Second)
				for i := range tt.clients {
					clients.Go(func() {
						for r := (Request{Class: tt.class, Team: fsm.TeamID(fmt.Sprint(i))}); time.Now().Before(end); {
							_ = f.Do(t.Context(), r, func() error { time.Sleep(tt.latency); return tt.err })
						}
					})
				}
				clients.Wait()
				if got := f.Stats(); got != (Stats{Limit: tt.want}) {
					t.Errorf("%+v, want an idle scheduler with limit %d", got, tt.want)
				}
			})
		})
	}
}

func TestBackoff(t *testing.T) {
	b, now := backoff{ceiling: minCeiling}, time.Now()
	delays := map[time.Duration]bool{}
	run := func(windows, admitted int) {
		for range windows {
			now = now.Add(backoffWindow)
			for range admitted {
				b.admit(now)
			}
			err := b.reject(now, "")
			wantOverloaded(t, err)
			delays[fsm.AsError(err).After] = true
		}
	}
	run(10, admittedPerRejected)
	if b.ceiling != minCeiling {
		t.Errorf("with few rejections the ceiling is %v", b.ceiling)
	}
	run(10, admittedPerRejected-1)
	if b.ceiling != maxCeiling {
		t.Errorf("with many rejections the ceiling is %v", b.ceiling)
	}
	b.admit(now.Add(time.Minute))
	if b.ceiling != minCeiling {
		t.Errorf("after an idle minute the ceiling is %v", b.ceiling)
	}
	if len(delays) < 10 {
		t.Errorf("only %d distinct delays in 20 rejections", len(delays))
	}
}

// TestSlicesTakeSeveralPermits checks that a slice counts by its size, and that slices of an import
// stop at MaxBulk although the limit is higher.
func TestSlicesTakeSeveralPermits(t *testing.T) {
	inBubble(t, func(t *testing.T, f *fixture) {
		slice := Request{Class: Bulk, Commands: MaxBulk * CommandsPerPermit / 2}
		permits := f.fill(slice)
		if len(permits) != 2 || f.Stats().InFlight != MaxBulk {
			t.Fatalf("%d slices hold %d permits, want 2 with %d", len(permits), f.Stats().InFlight, MaxBulk)
		}
		held := 0
		queued := f.enqueue(t.Context(), slice, func() { held = f.Stats().InFlight })
		permits[0].Release(nil)
		if err := <-queued; err != nil || held != MaxBulk {
			t.Errorf("a queued slice ran with %d permits in flight: %v", held, err)
		}
		permits[1].Release(nil)
		if n := f.Stats().InFlight; n != 0 {
			t.Errorf("%d permits were not returned", n)
		}
	})
}
