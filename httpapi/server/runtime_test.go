package server

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func currentGCPercent() int {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return int(sample[0].Value.Uint64())
}

func TestGOGCOverridesTheDefault(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(300)) // as the runtime does for GOGC=300
	t.Setenv("GOGC", "300")
	stop := tuneRuntime(Config{Debug: "127.0.0.1:0"})
	defer stop()

	runtime.GC()
	if got := currentGCPercent(); got != 300 {
		t.Errorf("with GOGC=300, the percentage is %d", got)
	}
}

func TestGCPercentFollowsTheHeap(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	t.Setenv("GOGC", "")
	stop := tuneRuntime(Config{Debug: "127.0.0.1:0"})
	defer stop()

	await := func(heap string, ok func(percent int) bool) {
		t.Helper()
		for deadline := time.Now().Add(30 * time.Second); !ok(currentGCPercent()); runtime.GC() {
			if time.Now().After(deadline) {
				t.Fatalf("with a %s heap, the percentage stays at %d", heap, currentGCPercent())
			}
		}
	}

	data := make([]byte, 2*gcHeadroom)
	await("large", func(percent int) bool { return percent == gcPercent })
	runtime.KeepAlive(data)
	await("small", func(percent int) bool { return percent > gcPercent })
}

func TestGCHeadroom(t *testing.T) {
	const MiB = 1 << 20
	tuner := gcTuner{headroom: 64 * MiB}
	for live, want := range map[uint64]int{0: 1600, 16 * MiB: 400, 64 * MiB: 100, 128 * MiB: 50, 4096 * MiB: 50} {
		if got := tuner.percentFor(live); got != want {
			t.Errorf("for %d MiB, the percentage is %d, want %d", live/MiB, got, want)
		}
	}
}

func TestLowerMemoryLimitIsKept(t *testing.T) {
	const GiB = 1 << 30
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	t.Setenv("GOMEMLIMIT", "")

	for name, tt := range map[string]struct {
		cgroup memlimit.Provider
		want   int64
	}{
		"no limit":       {func() (uint64, error) { return 0, memlimit.ErrNoLimit }, 12 * GiB},
		"a higher limit": {memlimit.Limit(20 * GiB), 12 * GiB},
		"a lower limit":  {memlimit.Limit(10 * GiB), 9 * GiB},
	} {
		debug.SetMemoryLimit(12 * GiB)
		limitMemory(tt.cgroup)
		if got := debug.SetMemoryLimit(-1); got != tt.want {
			t.Errorf("in a cgroup with %s, the runtime's limit is %d, want %d", name, got, tt.want)
		}
	}
}
