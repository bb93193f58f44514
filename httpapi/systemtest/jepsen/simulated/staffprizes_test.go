//go:build full

package simulated

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/systemtest/jepsen"
)

// runStaffPrizes plays jepsen.StaffPrizes for half a minute, calls fault every few seconds, and checks the history.
func runStaffPrizes(t *testing.T, nodes int, fault func(*rig)) {
	runDirected(t, nodes, 2, func(t *testing.T, r *rig) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		staff := jepsen.NewStaffPrizes(jepsen.Workload{Pause: time.Second / 2, Timeout: callTimeout}, r.client, r.log)
		r.check(staff.Open(ctx))

		played := make(chan error)
		go func() { played <- staff.Play(ctx, 30*time.Second) }()
		for range 8 {
			delay.Sleep(ctx, 3*time.Second+rand.N(time.Second))
			fault(r)
		}
		if err := <-played; err != nil {
			t.Error(err)
		}

		staff.Audit(t.Context(), r.Running())
		r.checkPrizes()
	})
}

// checkPrizes runs the checker "prizes" on a history that has its audit.
func (r *rig) checkPrizes() {
	r.t.Helper()
	ops := r.history()
	if unanswered := jepsen.Unanswered(ops); len(unanswered) > 0 {
		r.t.Fatalf("%s: the audit got no answer: %s", jepsen.Unverified, unanswered[0].Text)
	}
	for _, finding := range jepsen.CheckPrizes(ops) {
		r.t.Error(finding)
	}
}

func TestStaffPrizesWithoutFaults(t *testing.T) { runStaffPrizes(t, 1, func(*rig) {}) }

// TestStaffPrizesAcrossPowerCuts cuts the power of all nodes repeatedly. The disks are slow, so that the cuts fall into
// the middle of steps.
func TestStaffPrizesAcrossPowerCuts(t *testing.T) {
	runStaffPrizes(t, 3, func(r *rig) {
		r.SlowDisks(200 * time.Millisecond)
		time.Sleep(time.Second)
		r.Kill(r.Running(), true)
		r.Heal()
	})
}
