//go:build countsteps

package state

// StepCounter lets the tests of package game bound the cost of commands and queries without a clock. It never affects
// a result. It is not part of the tag invariants, whose checks would count as steps.
var StepCounter *int

// CountSteps adds n to StepCounter, if a test has set it. The accessors of a team's records and lists call it.
func CountSteps(n int) {
	if StepCounter != nil {
		*StepCounter += n
	}
}
