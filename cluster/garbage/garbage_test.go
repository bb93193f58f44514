package garbage

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// goal is at how many MiB the heap is collected next.
func goal() int {
	s := []metrics.Sample{{Name: "/gc/heap/goal:bytes"}}
	metrics.Read(s)
	return int(s[0].Value.Uint64() >> 20)
}

// TestFollow: the next collection moves away as connections come, within a bound, and back as they go;
// not where the operator has chosen.
func TestFollow(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(usual))
	t.Setenv("GOMEMLIMIT", "")
	t.Setenv("GOGC", "")
	defer runtime.KeepAlive(Allow())
	for _, gogc := range []string{"", "100"} {
		t.Setenv("GOGC", gogc)
		runtime.GC()
		synctest.Test(t, func(t *testing.T) {
			var open atomic.Int64
			stop := Follow(func() int { return int(open.Load()) })
			calm := goal()
			for _, tt := range []struct{ connections, mib int }{{10, 0}, {2048, 64}, {0, 0}, {16384, 96}} {
				if gogc != "" {
					tt.mib = 0
				}
				open.Store(int64(tt.connections))
				time.Sleep(2 * lookEvery)
				if more := goal() - calm; more < tt.mib*9/10 || more > tt.mib+1 {
					t.Errorf("GOGC=%q, %d connections: %d MiB more, want %d", gogc, tt.connections, more, tt.mib)
				}
			}
			stop()
			synctest.Wait()
			if left := goal() - calm; left != 0 {
				t.Errorf("%d MiB more are left in the end", left)
			}
		})
	}
}
