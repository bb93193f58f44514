package admit

import (
	"context"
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
// what it has waited there, though nobody waits at the gate. A crowd is one however it shows, until it has gone.
func TestSmallBesideACrowd(t *testing.T) {
	t.Parallel()
	hot, quiet := Flow{Hunt: "hot"}, Flow{Hunt: "quiet"}
	enters := func(ctx context.Context) func(*Gate, Flow) {
		return func(g *Gate, f Flow) {
			if pass, err := g.Enter(ctx, f); err == nil {
				pass.Leave(true)
			}
		}
	}
	taken, imported := enters(context.Background()), enters(Patient(context.Background()))
	refused := func(g *Gate, f Flow) { g.Hopeless(f, time.Minute) }
	atTheDoor := func(g *Gate, f Flow) { g.Expect(f) }
	for _, tt := range []struct {
		name  string
		come  func(*Gate, Flow)
		crowd int // beside 100 of the quiet hunt
		ago   time.Duration
		small bool
	}{
		{"taken", taken, 900, 0, true},
		{"refused", refused, 900, 0, true},
		{"at the door", atTheDoor, 900, 0, true},
		{"a second ago", taken, 900, sharesFor, true},
		{"gone", taken, 900, 2 * sharesFor, false},
		{"a little more", taken, 120, 0, false},
		{"an import", imported, 900, 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := New(nil)
			g.short = time.Now()
			for range tt.crowd {
				tt.come(g, hot)
			}
			time.Sleep(tt.ago)
			for range 100 {
				taken(g, quiet)
			}
			g.short = time.Now()
			if _, _, small := g.Expect(quiet); small != tt.small {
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
