package admit

import (
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// TestExpect: a crowd that is yet to be looked at has the room that it will have, and not more. Who asks for little
// finds room beside it, of the same hunt or of another.
func TestExpect(t *testing.T) {
	g := New(nil)
	g.pace.mean = MaxWait / 100 // a hundred can wait in a hunt's queue
	places := g.limiter.max()
	var seen []func()
	expect := func(hunt, team string) bool {
		done, room, _ := g.Expect(Flow{Hunt: fsm.HuntID(hunt), Team: fsm.TeamID(team)})
		if room {
			seen = append(seen, done)
		}
		return room
	}
	fill := func() (n int) {
		for n < 1000 && expect("big", "loud") {
			n++
		}
		return n
	}
	if n := fill(); n < 100 || n > 102 {
		t.Errorf("room for %d, and about 100 can wait", n)
	}
	if !expect("big", "quiet") || !expect("small", "one") {
		t.Error("no room for who asks for little")
	}
	for _, done := range seen {
		done()
	}
	if g.coming.size > 0 || len(g.coming.hunts) > 0 {
		t.Errorf("%v are expected after all were seen", g.coming)
	}
	g.pace.mean = time.Second // as it was when somebody waited last, for a slow disk
	if n := fill(); n != places {
		t.Errorf("room for %d, and %d places are free", n, places)
	}
}

// TestSmallBesideACrowd: a hunt that asks for little passes the crowd at the door, and is not refused for
// what it has waited there, though nobody waits at the gate. That ends when the crowd has gone, or is its own.
func TestSmallBesideACrowd(t *testing.T) {
	for _, tt := range []struct {
		name       string
		crowd, own int
		ago        time.Duration // the crowd
		small      bool
	}{
		{"a tenth", 900, 100, 0, true},
		{"a tenth of the last second", 900, 100, sharesFor, true},
		{"nearly as much", 900, 800, 0, false},
		{"alone", 0, 100, 0, false},
		{"after the crowd", 900, 100, 2 * sharesFor, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := New(nil)
			come := func(f Flow, n int) (small bool) {
				for range n {
					var seen func()
					seen, _, small = g.Expect(f)
					defer seen()
				}
				return small
			}
			hot, quiet := Flow{Hunt: "hot"}, Flow{Hunt: "quiet"}
			if come(hot, tt.crowd) {
				t.Errorf("%s: the crowd is small", tt.name)
			}
			time.Sleep(tt.ago)
			if small := come(quiet, tt.own); small != tt.small {
				t.Errorf("%s: small: %t", tt.name, small)
			}
			if err := g.Hopeless(quiet, MaxWait); (err == nil) != tt.small {
				t.Errorf("%s: after %v at the door: %v", tt.name, MaxWait, err)
			}
			if g.Hopeless(quiet, MaxWaitSmall) == nil {
				t.Errorf("%s: it is taken after %v at the door", tt.name, MaxWaitSmall)
			}
			if tt.small && g.Hopeless(hot, MaxWait) == nil {
				t.Errorf("%s: the crowd may wait as long", tt.name)
			}
		})
	}
}
