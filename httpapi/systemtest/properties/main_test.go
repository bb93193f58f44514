//go:build full

package properties

import (
	"runtime/debug"
	"testing"
)

// TestMain reduces the frequency of garbage collection, because random hunts allocate much and retain little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	m.Run()
}
