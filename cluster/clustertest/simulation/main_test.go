//go:build full

package simulation

import (
	"runtime/debug"
	"testing"
)

// TestMain reduces the frequency of garbage collection, because simulations allocate much and
// retain little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
