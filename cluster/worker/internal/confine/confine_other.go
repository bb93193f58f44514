//go:build unix && !linux

package confine

import (
	"runtime/metrics"
	"time"
)

// Self confines the calling process, which must exit when the channel is closed. macOS does not enforce a limit on
// resident memory, so the worker watches its own.
func Self(memory int64) (exceeded <-chan struct{}, _ error) {
	lowerPriority()

	full := make(chan struct{})
	go func() {
		defer close(full)
		sizes := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
		for range time.Tick(Interval) {
			metrics.Read(sizes)
			if sizes[0].Value.Uint64()-sizes[1].Value.Uint64() > uint64(memory) {
				return
			}
		}
	}()
	return full, nil
}

// Resident returns 0, because Self enforces the limit.
func Resident(int) int64 { return 0 }
