//go:build !countsteps

package game

import "testing"

// countSteps skips the test, because this build counts nothing. "make test" sets the tag.
func countSteps(t *testing.T, _ func()) int {
	t.Helper()
	t.Skip("this test counts steps; run it with -tags countsteps")
	return 0
}
