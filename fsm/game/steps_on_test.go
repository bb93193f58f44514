//go:build countsteps

package game

import (
	"testing"

	"cairn/fsm/game/internal/state"
)

// countSteps runs f, and returns how often the rules have accessed the records and lists of teams meanwhile. That is
// independent of the estimate of MaxSteps. The test must not be parallel.
func countSteps(_ *testing.T, f func()) (steps int) {
	state.StepCounter = &steps
	defer func() { state.StepCounter = nil }()
	f()
	return steps
}
