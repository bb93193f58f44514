package server

import (
	"os"
	"runtime/debug"
)

const ballastSize = 48 << 20

// ballast returns an allocation that raises the garbage collector's heap target. With a small
// live heap, a busy node otherwise collects many times a second; docs/performance.md has the
// measurement. A higher GOGC would help as much, but would also multiply a large heap. The pages
// are never touched, so they are not resident. They do count towards GOMEMLIMIT, so there is no
// ballast under a tight limit, or if the operator has set GOGC.
func ballast() []byte {
	if os.Getenv("GOGC") != "" || debug.SetMemoryLimit(-1) < 8*ballastSize {
		return nil
	}
	return make([]byte, ballastSize)
}
