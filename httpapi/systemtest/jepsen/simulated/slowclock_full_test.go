//go:build full

package simulated

import (
	"math/rand/v2"
	"testing"
)

func TestSlowClockShortensNoPeriod(t *testing.T) {
	runDirected(t, 3, 2, func(t *testing.T, rig *rig) {
		r := &run{rig: rig}
		if err := r.beginPeriodsUnderSlowClocks(rand.New(rand.NewPCG(1, 1))); err != nil {
			t.Fatalf("precondition failed: %v", err)
		}
		r.checkPeriods()
	})
}
