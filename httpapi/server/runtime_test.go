package server

import (
	"runtime/debug"
	"testing"
)

func TestGOGCOverridesTheDefault(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(300)) // as the runtime does for GOGC=300
	for _, c := range []struct {
		env  string
		want int
	}{{"300", 300}, {"", gcPercent}} {
		t.Setenv("GOGC", c.env)
		tuneRuntime(Config{Debug: "127.0.0.1:0"})
		if got := debug.SetGCPercent(300); got != c.want {
			t.Errorf("with GOGC=%q, the percentage is %d, want %d", c.env, got, c.want)
		}
	}
}
