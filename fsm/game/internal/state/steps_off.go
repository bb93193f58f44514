//go:build !countsteps

package state

// CountSteps marks an access to n of a team's records or list elements. It does nothing, and the compiler removes its
// calls, except in a build with the tag countsteps; see steps_on.go.
func CountSteps(int) {}
