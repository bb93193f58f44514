package admit

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestRetryFollowsRoom: however long a crowd has lasted, who is told while places are free comes back
// soon; a moment in which they are, between two entries of the log, does not count.
func TestRetryFollowsRoom(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		stay        int // of all places that were taken
		since       time.Duration
		least, most time.Duration
	}{
		"full":              {startLimit, fullnessOver, 31 * time.Second, 33 * time.Second},
		"free for a moment": {0, 10 * time.Millisecond, 31 * time.Second, 33 * time.Second},
		"a quarter taken":   {startLimit / 4, fullnessOver, 3 * time.Second, 8 * time.Second},
		"free":              {0, fullnessOver, 900 * time.Millisecond, 1100 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := New(nil)
			var passes []*Pass
			for range startLimit {
				p, err := g.Enter(t.Context(), Flow{})
				if err != nil {
					t.Fatal(err)
				}
				passes = append(passes, p)
			}
			g.retry.after = maxRetry
			time.Sleep(fullnessOver)
			for _, p := range passes[tt.stay:] {
				p.Leave(true)
			}
			time.Sleep(tt.since)
			mean := time.Duration(0)
			for range 100 {
				mean += g.Retry(0) / 100
			}
			if mean < tt.least || mean > tt.most {
				t.Errorf("%s: told %v on average, want %v to %v", name, mean, tt.least, tt.most)
			}
		})
	}
}
