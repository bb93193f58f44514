package simulated

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/cluster/clustertest/simulation"
	"cairn/httpapi/systemtest/jepsen"
)

// awaitTurns reports whether the clocks may be changed, after waiting for that; see jepsen.StaffPrizes.AwaitTurns.
func (r *run) awaitTurns() bool {
	ctx, cancel := context.WithTimeout(r.t.Context(), r.plan.faultTime())
	defer cancel()
	return r.scripts.Staff.AwaitTurns(ctx) == nil
}

// skewClocks is the simulation's nemesis "clock". It may leave most running nodes with a wrong clock, which the
// cluster cannot correct, so it must wait like slowClocks.
func (r *run) skewClocks(c *simulation.Cluster, rng *rand.Rand) string {
	if !r.awaitTurns() {
		return ""
	}
	return simulation.Nemeses["clock"][0].Inject(c, rng)
}

// slowClocks is a nemesis that restarts all nodes with clocks that are far behind, and then corrects the clocks.
func (r *run) slowClocks(_ *simulation.Cluster, rng *rand.Rand) string {
	if !r.awaitTurns() {
		return ""
	}
	return fmt.Sprintf("all nodes by %v: %v", jepsen.SlowClockError, r.beginPeriodsUnderSlowClocks(rng))
}

func (r *run) beginPeriodsUnderSlowClocks(rng *rand.Rand) error {
	ctx, cancel := context.WithTimeout(r.t.Context(), 30*time.Second)
	defer cancel()
	err := r.periods.Begin(ctx, r.client, callTimeout, func() { r.RestartWithClocks(rng, -jepsen.SlowClockError) })

	time.Sleep(simulation.Span(rng, 2*time.Second, 15*time.Second))
	r.SetClocks(0)
	time.Sleep(20 * time.Second) // the nodes ignore a jump for 15 s
	return err
}

func (r *run) checkPeriods() {
	ctx, cancel := context.WithTimeout(r.t.Context(), 2*time.Minute)
	defer cancel()
	if err := r.periods.Check(ctx, r.client, callTimeout); err != nil {
		r.t.Errorf("periods: %v", err)
	}
}
