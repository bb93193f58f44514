package admission

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

func TestCheckReportsWhatIsHeld(t *testing.T) {
	turns := NewTurns(2, nil)
	pool := NewPool(PoolConfig{Name: "places", Size: 4})
	limit := NewTenantLimit(PoolConfig{Name: "exports", Size: 4})
	scheduler := NewScheduler(Config{})

	takeTurn := func(ctx context.Context) error { Pause(ctx).Resume(); return nil }
	takeTurnOfBen := func(ctx context.Context) error {
		defer Pause(ctx).Resume()
		return turns.Do(ctx, staff("ben", "b"), nil, func(context.Context) error { return nil })
	}
	withLease := func(c Claim, f func(context.Context) error) func(context.Context) {
		return func(ctx context.Context) {
			lease, _ := pool.Acquire(ctx, c)
			defer lease.Release()
			_ = f(ctx)
		}
	}
	withLimit := func(tenant string) func(context.Context) {
		return func(ctx context.Context) {
			release, _ := limit.Acquire(ctx, Holder{Tenant: tenant})
			defer release()
			_ = takeTurn(ctx)
		}
	}

	for _, tt := range []struct {
		name  string
		guest bool
		run   func(context.Context) // in a turn of Ada
		want  string                // in the report, or empty
	}{
		{name: "a permit", want: "a permit", run: func(ctx context.Context) {
			_ = scheduler.Do(ctx, Request{}, func() error { return takeTurn(ctx) })
		}},
		{name: "a shared permit", want: "a permit", run: func(ctx context.Context) {
			_ = scheduler.Share(Request{}).Do(ctx, func() error { return takeTurn(ctx) })
		}},
		{name: "a permit of another goroutine", run: func(ctx context.Context) {
			_ = scheduler.Do(ctx, Request{}, func() error {
				var other sync.WaitGroup
				other.Go(func() { _ = takeTurn(ctx) })
				other.Wait()
				return nil
			})
		}},

		{name: "a place", want: "pool of places", run: withLease(Claim{}, takeTurn)},
		{name: "a place, in a call", want: "pool of places", run: withLease(Claim{}, takeTurnOfBen)},
		{name: "a place that can be displaced", run: withLease(Claim{Displace: func() {}}, takeTurn)},
		{name: "a place whose displacement only cancels", want: "pool of places", run: func(ctx context.Context) {
			_, release, _ := pool.Start(ctx, Holder{})
			defer release()
			_ = takeTurn(ctx)
		}},
		{name: "a place in a nested pause", want: "pool of places", run: func(ctx context.Context) {
			defer Pause(ctx).Resume()
			withLease(Claim{}, takeTurn)(ctx)
		}},
		{name: "a place within a pause", run: func(ctx context.Context) {
			ctx, work := PauseWithin(ctx)
			defer work.Resume()
			withLease(Claim{}, takeTurn)(ctx)
		}},

		{name: "the tenant's own limit", run: withLimit("ada")},
		{name: "another tenant's limit", want: "exports", run: withLimit("ben")},

		{name: "a hunt's lock", run: func(ctx context.Context) { NewMutex().Lock(ctx) }},
		{name: "a hunt's lock, as a guest", guest: true, want: "a lock", run: func(ctx context.Context) {
			NewMutex().Lock(ctx)
		}},
		{name: "a hunt's lock, as its host", guest: true, run: func(ctx context.Context) {
			_ = AsHost(ctx, Holder{Tenant: "ben"}, func(ctx context.Context) error { NewMutex().Lock(ctx); return nil })
		}},

		{name: "a goroutine of all tenants", want: "the maintenance", run: func(ctx context.Context) {
			_ = takeTurnOfBen(ForAllTenants(ctx, "the maintenance"))
		}},
		{name: "its task", run: func(ctx context.Context) {
			ctx = ForAllTenants(ctx, "the maintenance")
			turns.RunInBackground(ctx, Holder{Tenant: "ben"}, nil, func(context.Context) {})
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var report string
			defer func(old func(string)) { violated = old }(violated)
			violated = func(r string) { report = r }

			party := staff("ada", "a")
			party.Guest = tt.guest
			_ = turns.Do(t.Context(), party, nil, func(ctx context.Context) error {
				tt.run(ctx)
				return nil
			})

			namesPlace := strings.Contains(report, "check_test.go")
			if !strings.Contains(report, tt.want) || namesPlace != (tt.want != "") {
				t.Errorf("want %q in the report, which is %q", tt.want, report)
			}
		})
	}
}

// TestDisplacedWorkWaitsForNoTurn displaces work whose tenant has no turn to spare for a second.
func TestDisplacedWorkWaitsForNoTurn(t *testing.T) {
	ada := Holder{Tenant: "ada"}
	for name, run := range map[string]func(context.Context, *Turns, *Pool, func(context.Context)){
		"a request": func(ctx context.Context, turns *Turns, pool *Pool, wait func(context.Context)) {
			_ = turns.Do(ctx, staff("ada", "a"), nil, func(ctx context.Context) error {
				var memory Reservation
				memory.Bind(pool, ada, WorkOf(ctx), func() {})
				defer memory.Close()
				_ = memory.Set(1)
				wait(ctx)
				return nil
			})
		},
		"a query of a request": func(ctx context.Context, turns *Turns, pool *Pool, wait func(context.Context)) {
			ctx = WithAccount(ctx, new(Account))
			lease, _ := pool.Acquire(ctx, Claim{Holder: ada, Displace: func() {}})
			defer lease.Release()
			_ = turns.Do(ctx, staff("ada", "a"), nil, func(ctx context.Context) error {
				wait(ctx)
				return nil
			})
		},
		"a task": func(ctx context.Context, turns *Turns, pool *Pool, wait func(context.Context)) {
			ctx, release, _ := pool.Start(Detach(ctx), ada)
			defer release()
			turns.RunInBackground(ctx, ada, nil, wait)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			turns := NewTurns(2, nil)
			pool := NewPool(PoolConfig{Size: 1})
			var err error
			go run(t.Context(), turns, pool, func(ctx context.Context) {
				work := Pause(ctx)
				time.Sleep(time.Millisecond)
				work.Resume()
				err = Yield(ctx)
			})
			synctest.Wait()
			defer flood(t, turns, 3, func(int) Party { return staff("ada", "b") })()
			time.Sleep(2 * time.Millisecond)

			pool.Evict()
			synctest.Wait()
			if pool.Held() != 0 || !errors.Is(err, context.Canceled) {
				t.Errorf("%s holds %d units after its displacement, and Yield has returned %v", name, pool.Held(), err)
			}
			if n := held(turns, "ada"); n != 1 {
				t.Errorf("after %s, the flood holds %d turns", name, n)
			}
		})
	}
}

func TestReadsAreReserved(t *testing.T) {
	const mib = 1 << 20
	pool := NewPool(PoolConfig{Size: 100 * mib})
	account := new(Account)
	account.Memory.Bind(pool, Holder{}, nil, nil)
	ctx := WithAccount(t.Context(), account)
	want := func(when string, bytes int) {
		t.Helper()
		if pool.Held() != bytes {
			t.Errorf("%s, %d bytes are reserved; want %d", when, pool.Held(), bytes)
		}
	}

	_ = Reserve(ctx, mib)
	_ = ReserveRead(ctx, mib, mib)
	_ = ReserveRead(ctx, mib, mib)
	want("after two pages", mib+2*readFactor*mib)
	for range 100 {
		_ = ReserveRead(ctx, mib, mib)
	}
	want("in a scan", mib+maxEarlierReads)
	_ = ReserveRead(ctx, mib, 20*mib)
	want("with a page of each of 20 partitions", mib+20*readFactor*mib)

	// The rows that the request has are still in memory when it gets no more.
	other, _ := pool.Acquire(t.Context(), Claim{Units: 100 * mib})
	if ReserveRead(ctx, mib, 21*mib) == nil {
		t.Error("a full pool has granted more")
	}
	other.Release()
	want("after a rejection", mib+20*readFactor*mib)

	_ = Reserve(ctx, 0)
	want("at the end", 0)
}

// One tenant's queries wait for its turns on other nodes, and hold all permits that their lanes may have.
func TestSlowTenantLeavesPermits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewScheduler(Config{Tenant: func(fsm.HuntID) string { return "ben" }})
		acquireAll := func(tenant string, lanes int) (granted int) {
			ctx := WithAccount(t.Context(), &Account{Work: Work{turns: new(Turns), party: staff(tenant, "a")}})
			for ; ; granted++ {
				request := Request{Hunt: "of-ben", Partition: fsm.PartitionID(granted % lanes)}
				if _, err := s.Acquire(ctx, request); err != nil {
					return granted
				}
			}
		}

		slow := acquireAll("ada", 20)
		if others := acquireAll("ben", 1); others < slow/4 || others > slow {
			t.Errorf("beside a tenant with %d permits, another gets %d", slow, others)
		}
	})
}

func TestAnonymousPermitsCountUnderTheirHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewScheduler(Config{Tenant: func(h fsm.HuntID) string { return string(h) }})
		ctx := WithAccount(t.Context(), &Account{Work: Work{turns: new(Turns), party: Party{Kind: Stranger}}})
		for err := error(nil); err == nil; {
			_, err = s.Acquire(ctx, Request{Hunt: "slow"})
		}
		if _, err := s.Acquire(ctx, Request{Hunt: "other"}); err != nil {
			t.Errorf("a join of another hunt: %v", err)
		}
	})
}
