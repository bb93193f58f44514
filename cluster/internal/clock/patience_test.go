package clock

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPatience(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Patience
		want := func(extra time.Duration, overloaded bool) {
			t.Helper()
			if p.Extra() != extra || p.Overloaded() != overloaded {
				t.Errorf("got %v and %v, want %v and %v", p.Extra(), p.Overloaded(), extra, overloaded)
			}
		}
		p.Measure()
		p.Record(10 * time.Millisecond)
		want(0, false)

		p.Record(100 * time.Millisecond)
		p.Record(50 * time.Millisecond)
		want(600*time.Millisecond, false)

		p.Record(time.Hour) // a suspended laptop
		want(MaxPatience, true)
		time.Sleep(2 * patienceHalfLife)
		want(MaxPatience/4, false)
		time.Sleep(4 * patienceHalfLife)
		want(0, false)
	})
}
