//go:build full

package load

import (
	"testing"
	"time"
)

// TestWhen checks that polite clients add jitter but keep the rate, and that other clients are
// strictly periodic.
func TestWhen(t *testing.T) {
	const clients, seconds = 100, 200
	phase := &Phase{Rate: 50, For: seconds * time.Second} // one client's period is 2 s
	polite, other := Plan{Polite: true, Clients: clients}, Plan{Clients: clients}
	last, off := map[int64]time.Duration{}, time.Duration(0)
	var in [seconds]int
	for j := range phase.due() {
		planned, due := phase.at(j), polite.when(phase, j)
		before, asked := last[j%clients]
		if due < 0 || due > phase.For || (due-planned).Abs() > time.Second/2 || (asked && due < before+time.Second) {
			t.Fatalf("request %d is due at %v, planned for %v, and the one before was at %v", j, due, planned, before)
		}
		last[j%clients] = due
		off += (due - planned).Abs()
		in[min(int(due/time.Second), seconds-1)]++
		if got := other.when(phase, j); got != planned {
			t.Fatalf("who is not polite is due at %v, planned for %v", got, planned)
		}
	}
	if mean := off / time.Duration(phase.due()); mean < 200*time.Millisecond || mean > 300*time.Millisecond {
		t.Errorf("requests are %v early or late on average, want a quarter of a second", mean)
	}
	for i, n := range in {
		if n < 25 || n > 75 {
			t.Errorf("%d requests in second %d, want about 50", n, i)
		}
	}
}
