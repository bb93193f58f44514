package admission

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
)

// In these tests, sleeping in a turn stands for computing.

func team(tenant, id string) Party {
	return Party{Holder: Holder{Tenant: tenant, Hunt: "h", Principal: id}, Kind: Team}
}

func staff(tenant, token string) Party {
	return Party{Holder: Holder{Tenant: tenant, Principal: token}, Kind: Staff}
}

// compute holds a turn for a time, and returns how long it has waited for that turn.
func compute(ctx context.Context, turns *Turns, p Party, d time.Duration) (waited time.Duration) {
	began := time.Now()
	_ = turns.Do(ctx, p, nil, func(context.Context) error {
		waited = time.Since(began)
		time.Sleep(d)
		return nil
	})
	return waited
}

// flood starts requests of a second each, and returns the function that ends them.
func flood(t *testing.T, turns *Turns, requests int, partyOf func(i int) Party) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	for i := range requests {
		running.Go(func() { compute(ctx, turns, partyOf(i), time.Second) })
	}
	synctest.Wait()

	return func() {
		cancel()
		running.Wait()
	}
}

func held(turns *Turns, tenant string) int {
	turns.mu.Lock()
	defer turns.mu.Unlock()
	if state := turns.tenants[tenant]; state != nil {
		return len(state.held)
	}
	return 0
}

func TestOneGroupLeavesATurn(t *testing.T) {
	for name, partyOf := range map[string]func(int) Party{
		"one team":    func(int) Party { return team("ada", "red") },
		"many tokens": func(i int) Party { return staff("ada", fmt.Sprint(i)) },
	} {
		synctest.Test(t, func(t *testing.T) {
			turns := NewTurns(4, nil)
			defer flood(t, turns, 100, partyOf)()

			for range 20 {
				if waited := compute(t.Context(), turns, team("ada", "blue"), time.Millisecond); waited > 0 {
					t.Fatalf("behind %s, another team has waited for %v", name, waited)
				}
				time.Sleep(300 * time.Millisecond)
			}
			if n := held(turns, "ada"); n != 3 {
				t.Errorf("the flood of %s holds %d turns of 4", name, n)
			}
		})
	}
}

func TestManyTeamsLeaveACore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns(2, nil)
		stop := flood(t, turns, 1000, func(i int) Party { return team("ada", fmt.Sprint(i)) })

		const samples = 1000
		full := 0
		for range samples {
			time.Sleep(100 * time.Millisecond)
			synctest.Wait()
			if held(turns, "ada") == 2 {
				full++
			}
			if waited := compute(t.Context(), turns, team("ben", "red"), 0); waited > 0 {
				t.Fatalf("another tenant has waited for %v", waited)
			}
		}
		if full > samples/8 {
			t.Errorf("the tenant held both turns in %d of %d samples", full, samples)
		}

		// The staff do not wait behind all teams.
		if waited := compute(t.Context(), turns, staff("ada", "judge"), 0); waited > 2*time.Second {
			t.Errorf("a judge has waited for %v", waited)
		}

		stop()
		time.Sleep(maxWithheld)
		synctest.Wait()
		if len(turns.tenants) > 0 {
			t.Errorf("%d tenants are remembered", len(turns.tenants))
		}
	})
}

func TestCanceledWorkGetsNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns(2, nil)
		defer flood(t, turns, 1, func(int) Party { return staff("ada", "a") })()
		run := func(context.Context) error { panic("it has run") }

		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if err := turns.Do(ctx, staff("ada", "b"), nil, run); fsm.KindOf(err) != fsm.Overloaded {
			t.Errorf("after its deadline: %v", err)
		}

		deleted := errors.New("deleted")
		check := CheckFunc(func(context.Context) error { return deleted })
		if err := turns.Do(t.Context(), staff("ada", "b"), check, run); !errors.Is(err, deleted) {
			t.Errorf("after its hunt was deleted: %v", err)
		}
	})
}

func TestYieldPassesTheTurnOnAndChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns(2, nil)
		suspendedAt := time.Now().Add(time.Second)
		suspended := errors.New("suspended")
		check := CheckFunc(func(context.Context) error {
			if time.Now().After(suspendedAt) {
				return suspended
			}
			return nil
		})

		ended := make(chan error)
		go func() {
			ended <- turns.Do(t.Context(), staff("ada", "report"), check, func(ctx context.Context) (err error) {
				for ; err == nil; err = Yield(ctx) {
					time.Sleep(timeSlice / 10)
				}
				return err
			})
		}()
		time.Sleep(100 * time.Millisecond)

		if waited := compute(t.Context(), turns, staff("ada", "judge"), 0); waited > timeSlice {
			t.Errorf("a judge has waited for %v", waited)
		}
		if err := <-ended; !errors.Is(err, suspended) || time.Since(suspendedAt) > 2*timeSlice {
			t.Errorf("the report ended %v after the suspension, with %v", time.Since(suspendedAt), err)
		}
	})
}

// A request that waits for shared work without a pause holds the turn which that work needs.
func TestForgottenPauseIsNoDeadlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns := NewTurns(2, nil)
		var waited time.Duration
		_ = turns.Do(t.Context(), staff("ada", "a"), nil, func(context.Context) error {
			waited = compute(t.Context(), turns, Party{Holder: Holder{Tenant: "ada"}, Kind: Background}, 0)
			return nil
		})
		if waited != stallTimeout {
			t.Errorf("the shared work has waited for %v", waited)
		}
	})
}

// TestTurnsKeepTheirLimits runs random requests, each with several goroutines that compute and pause.
func TestTurnsKeepTheirLimits(t *testing.T) {
	parties := []Party{
		team("ada", "red"), team("ada", "blue"), staff("ada", "a"), staff("ada", "b"), team("ben", "red"),
	}
	type request struct {
		party      Party
		goroutines [][]int // of each, the milliseconds for which it computes and pauses, alternately
		timeout    int     // milliseconds
	}
	requests := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) request {
		return request{
			party:      rapid.SampledFrom(parties).Draw(t, "party"),
			goroutines: rapid.SliceOfN(rapid.SliceOfN(rapid.IntRange(0, 20), 1, 5), 1, 3).Draw(t, "goroutines"),
			timeout:    rapid.IntRange(1, 500).Draw(t, "timeout"),
		}
	}), 1, 20)

	rapid.Check(t, func(rt *rapid.T) {
		size := rapid.IntRange(2, 4).Draw(rt, "size")
		all := requests.Draw(rt, "requests")
		var faults []string
		synctest.Test(t, func(t *testing.T) {
			turns := NewTurns(size, nil)
			var mu sync.Mutex
			var computing []*Party
			computeFor := func(p Party, d time.Duration) {
				mu.Lock()
				computing = append(computing, &p)
				isOther := func(q *Party) bool { return q.Tenant != p.Tenant }
				ofTenant := slices.DeleteFunc(slices.Clone(computing), isOther)
				oneGroup := !slices.ContainsFunc(ofTenant, func(q *Party) bool { return !q.inGroupOf(&p) })
				if len(ofTenant) > size || (len(ofTenant) == size && oneGroup) {
					faults = append(faults, fmt.Sprintf("%v is one of %d that compute", p, len(ofTenant)))
				}
				mu.Unlock()

				time.Sleep(d)
				mu.Lock()
				computing = slices.DeleteFunc(computing, func(q *Party) bool { return q == &p })
				mu.Unlock()
			}

			run := func(ctx context.Context, r request) error {
				var tasks sync.WaitGroup
				for _, steps := range r.goroutines {
					tasks.Go(func() {
						defer WorkOf(ctx).Resume().Pause()
						for i, ms := range steps {
							if d := time.Duration(ms) * time.Millisecond; i%2 == 0 {
								computeFor(r.party, d)
							} else {
								work := Pause(ctx)
								time.Sleep(d)
								work.Resume()
							}
						}
					})
				}
				defer Pause(ctx).Resume()
				tasks.Wait()
				return nil
			}
			var running sync.WaitGroup
			for _, r := range all {
				running.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), time.Duration(r.timeout)*time.Millisecond)
					defer cancel()
					_ = turns.Do(ctx, r.party, nil, func(ctx context.Context) error { return run(ctx, r) })
				})
			}
			running.Wait()

			time.Sleep(maxWithheld)
			synctest.Wait()
			if len(turns.tenants) > 0 {
				faults = append(faults, "a turn was never given back")
			}
		})
		if faults != nil {
			rt.Fatal(faults)
		}
	})
}

func TestUncontendedTurnAllocatesNothing(t *testing.T) {
	var work Work
	if err := work.Begin(t.Context(), NewTurns(2, nil), team("ada", "red"), nil); err != nil {
		t.Fatal(err)
	}
	if n := testing.AllocsPerRun(100, func() { work.Pause().Resume() }); n > 0 {
		t.Errorf("a pause takes %v allocations", n)
	}
}
