package clock

import (
	"runtime"
	"testing"
	"time"
)

func TestCPUMeter(t *testing.T) {
	var m CPUMeter
	if got := m.Read(); got != 0 {
		t.Errorf("the first reading is %v", got)
	}
	for begun := time.Now(); time.Since(begun) < 100*time.Millisecond; {
	}
	if got := m.Read(); got <= 0 || got > float64(runtime.NumCPU())+1 {
		t.Errorf("%v cores were busy, of %d", got, runtime.NumCPU())
	}
}
