package health

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cairn/fsm"
)

var start = time.Unix(1_000_000, 0)

// scenario drives a detector with heartbeats and a Check every 100 ms.
type scenario struct {
	d     *Detector
	now   time.Time
	down  map[fsm.NodeID]bool
	nodes []fsm.NodeID
	last  Result
	notes []string
}

func newScenario(nodes ...fsm.NodeID) *scenario {
	return &scenario{
		d: New(Default(500*time.Millisecond, 5*time.Second), start), now: start,
		down: map[fsm.NodeID]bool{}, nodes: nodes,
	}
}

// advance lets time pass while the senders send heartbeats, and applies each verdict as the log
// would.
func (s *scenario) advance(span time.Duration, senders ...fsm.NodeID) {
	for end := s.now.Add(span); s.now.Before(end); {
		s.now = s.now.Add(100 * time.Millisecond)
		if s.now.Sub(start)%(500*time.Millisecond) == 0 {
			for _, id := range senders {
				s.d.RecordHeartbeat(id, s.now)
			}
		}
		s.check()
	}
}

func (s *scenario) check() {
	var members []Member
	for _, id := range s.nodes {
		members = append(members, Member{id, s.down[id]})
	}
	v := s.d.Check(members, s.now)
	at := s.now.Sub(start)
	for _, id := range v.Down {
		s.down[id] = true
		s.notes = append(s.notes, fmt.Sprintf("%v %s down", at, id))
	}
	for _, id := range v.Up {
		s.down[id] = false
		s.notes = append(s.notes, fmt.Sprintf("%v %s up", at, id))
	}
	if fmt.Sprint(v.Suspects) != fmt.Sprint(s.last.Suspects) {
		s.notes = append(s.notes, fmt.Sprintf("%v suspects %v", at, v.Suspects))
	}
	s.last = v
}

func (s *scenario) want(t *testing.T, notes ...string) {
	t.Helper()
	if fmt.Sprint(s.notes) != fmt.Sprint(notes) {
		t.Errorf("got  %q\nwant %q", s.notes, notes)
	}
	s.notes = nil
}

func TestSilenceAndReturn(t *testing.T) {
	s := newScenario("a", "b")
	s.advance(10*time.Second, "a", "b")
	s.want(t)
	s.advance(6*time.Second, "a")
	s.want(t, "11.5s suspects [b]", "15s b down", "15.1s suspects []")
	s.advance(4*time.Second, "a", "b")
	s.want(t, "18.5s b up") // heartbeats for 2 s, since 16.5 s
	if got := s.d.State("b", s.now); got != Alive {
		t.Errorf("b is %v", got)
	}
}

// TestPatience checks that a late detector waits longer, and accepts a return with wider gaps between heartbeats.
func TestPatience(t *testing.T) {
	s := newScenario("a", "b")
	s.d.SetPatience(2 * time.Second)
	s.advance(10*time.Second, "a", "b")
	s.advance(8*time.Second, "a")
	s.want(t, "13.5s suspects [b]", "17s b down", "17.1s suspects []")
	for range 2 {
		s.advance(500*time.Millisecond, "a", "b")
		s.advance(2*time.Second, "a")
	}
	s.want(t, "21s b up")
}

// TestExcuse checks that the detector waits longer for a node that has said that it is late, and only for that node.
func TestExcuse(t *testing.T) {
	s := newScenario("a", "b", "c")
	s.advance(10*time.Second, "a", "b", "c")
	s.d.Excuse("b", 2*time.Second, s.now)
	s.advance(4*time.Second, "a")
	s.want(t, "11.5s suspects [c]", "13.5s suspects [b c]")
}

// TestGrace checks that a new leader gives nodes time to find it.
func TestGrace(t *testing.T) {
	s := newScenario("a", "b")
	s.advance(6400*time.Millisecond, "a")
	s.want(t)
	s.advance(5*time.Second, "a")
	s.want(t, "6.5s suspects [b]", "10s b down", "10.1s suspects []")
}

// TestInherited checks that a silent node that was already down stays down when the grace period
// ends.
func TestInherited(t *testing.T) {
	s := newScenario("a", "b")
	s.down["b"] = true
	s.advance(30*time.Second, "a")
	s.want(t)
	s.advance(4*time.Second, "a", "b")
	s.want(t, "32.5s b up")
}

// TestOwnPause checks that a pause of the leader does not count against other nodes.
func TestOwnPause(t *testing.T) {
	s := newScenario("a", "b")
	s.advance(10*time.Second, "a", "b")
	s.now = s.now.Add(time.Minute)
	s.advance(time.Second) // the heartbeats sent during the pause were lost
	s.advance(10*time.Second, "a", "b")
	s.want(t)
}

// TestFlapping checks that the recovery time doubles with each failure and resets after a stable
// period.
func TestFlapping(t *testing.T) {
	s := newScenario("a", "b")
	s.advance(10*time.Second, "a", "b")
	var took []time.Duration
	flap := func() {
		s.advance(7*time.Second, "a")
		back := s.now
		for s.down["b"] {
			s.advance(100*time.Millisecond, "a", "b")
		}
		took = append(took, s.now.Sub(back).Truncate(time.Second))
	}
	for range 8 {
		flap()
	}
	s.advance(11*time.Minute, "a", "b")
	flap()
	if got := fmt.Sprint(took); got != "[2s 4s 8s 16s 32s 1m4s 2m0s 2m0s 2s]" {
		t.Errorf("recovery times are %s", got)
	}
}

// TestForgetsNonMembers checks that no state is kept for a node that is not a member.
func TestForgetsNonMembers(t *testing.T) {
	s := newScenario("a")
	s.advance(time.Second, "a", "outsider")
	if len(s.d.nodes) != 1 {
		t.Errorf("the detector remembers %d nodes", len(s.d.nodes))
	}
}

// TestNeverDownWhileHeard checks, for random schedules, that a node with timely heartbeats is
// always alive and that one with a long silence is always down.
func TestNeverDownWhileHeard(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newScenario("good", "dead", "odd")
		s.advance(11*time.Second, "good", "odd")
		if !s.down["dead"] {
			t.Fatal("a node that never sent a heartbeat is not down")
		}
		for range rapid.IntRange(1, 30).Draw(t, "spans") {
			span := time.Duration(rapid.IntRange(1, 80).Draw(t, "span")) * 100 * time.Millisecond
			senders := []fsm.NodeID{"good"}
			if rapid.Bool().Draw(t, "odd talks") {
				senders = append(senders, "odd")
			}
			before := s.now
			s.advance(span, senders...)
			if len(senders) == 1 && span >= 6*time.Second && !s.down["odd"] {
				t.Fatalf("silent from %v for %v and not down", before.Sub(start), span)
			}
			if s.down["good"] || s.d.State("good", s.now) != Alive {
				t.Fatal("a node with timely heartbeats is down")
			}
		}
	})
}

// classify sends the samples repeatedly for a while and returns the slow nodes.
func (s *scenario) classify(span time.Duration, samples map[fsm.NodeID]Sample) (slow []fsm.NodeID) {
	for end := s.now.Add(span); s.now.Before(end); {
		s.now = s.now.Add(500 * time.Millisecond)
		for id := range samples { // heartbeats arrive one at a time
			slow, _ = s.d.Classify(samples, []fsm.NodeID{id}, s.now)
		}
	}
	return slow
}

func TestSlow(t *testing.T) {
	ms := time.Millisecond
	good, disk, stopped := Sample{Sync: ms}, Sample{Sync: 200 * ms}, Sample{Sync: ms, Stall: 500 * ms}
	with := func(c Sample) map[fsm.NodeID]Sample { return map[fsm.NodeID]Sample{"a": good, "b": good, "c": c} }
	for _, tt := range []struct {
		name    string
		samples map[fsm.NodeID]Sample
		want    string
	}{
		{"healthy", with(good), "[]"},
		{"a slow disk", with(disk), "[c]"},
		{"a process that is stopped half the time", with(stopped), "[c]"},
		{"a clock that is off", with(Sample{Sync: ms, ClockOff: true}), "[c]"},
		{"no commits", with(Sample{}), "[]"},
		{"a disk that all share", map[fsm.NodeID]Sample{"a": disk, "b": disk, "c": disk}, "[]"},
		{"a little slower than others", with(Sample{Sync: 30 * ms, Stall: 100 * ms}), "[]"},
	} {
		s := newScenario("a", "b", "c")
		if got := fmt.Sprint(s.classify(5*time.Second, tt.samples)); got != tt.want {
			t.Errorf("%s: %s are slow, want %s", tt.name, got, tt.want)
		}
	}
	s := newScenario("a", "b", "c")
	s.classify(time.Second, with(disk)) // a single spike
	if slow := s.classify(time.Minute, with(good)); len(slow) > 0 {
		t.Errorf("%v are slow after a single spike", slow)
	}
	for episode, clearAfter := range []time.Duration{
		slowHysteresis.clearAfter, 2 * slowHysteresis.clearAfter, 4 * slowHysteresis.clearAfter,
	} {
		s.classify(5*time.Second, with(disk))
		if slow := s.classify(clearAfter-time.Second, with(good)); len(slow) != 1 {
			t.Errorf("episode %d: cleared after less than %v", episode, clearAfter)
		}
		if slow := s.classify(2*time.Second, with(good)); len(slow) != 0 {
			t.Errorf("episode %d: not cleared after %v", episode, clearAfter)
		}
	}
}

// TestDelays checks which nodes are slow if they report the given delays as either kind of measurement.
func TestDelays(t *testing.T) {
	for kind, sample := range map[string]func(time.Duration) Sample{
		"MeanStall": func(d time.Duration) Sample { return Sample{MeanStall: d} },
		"RoundTrip": func(d time.Duration) Sample { return Sample{RoundTrip: d} },
	} {
		report := func(s *scenario, span time.Duration, ms ...float64) string {
			samples := map[fsm.NodeID]Sample{}
			for i, v := range ms {
				samples[fsm.NodeID(rune('a'+i))] = sample(time.Duration(v * float64(time.Millisecond)))
			}
			return fmt.Sprint(s.classify(span, samples))
		}
		for _, tt := range []struct {
			name string
			ms   []float64
			want string
		}{
			{"one outlier", []float64{1, 1, 100}, "[c]"},
			{"two outliers", []float64{1, 100, 1, 100, 1}, "[b d]"},
			{"short delays", []float64{0.1, 0.1, 20}, "[]"},
			{"evenly slow", []float64{60, 100, 200}, "[]"},
			{"nodes that do not measure it", []float64{0, 0, 100}, "[]"},
		} {
			if got := report(newScenario(), 5*time.Second, tt.ms...); got != tt.want {
				t.Errorf("%s, %s: %s are slow, want %s", kind, tt.name, got, tt.want)
			}
		}

		s := newScenario()
		report(s, 5*time.Second, 100, 1, 1)
		if got := report(s, 10*time.Second, 1, 100, 1); got != "[a]" {
			t.Errorf("%s: %s are slow after the delay has moved with the load, want only [a]", kind, got)
		}

		// Overload: each delay is anywhere from 4 to 400 ms.
		s = newScenario()
		random := rand.New(rand.NewPCG(1, 2))
		noise := func() float64 { return 4 * math.Pow(100, random.Float64()) }
		for range 1200 {
			if got := report(s, 500*time.Millisecond, noise(), noise(), noise(), noise(), noise()); got != "[]" {
				t.Fatalf("%s: %s are slow after %v of even overload", kind, got, s.now.Sub(start))
			}
		}
	}
}

// TestStallsInTurn checks that no node is slow if all have long stalls, but at different times.
func TestStallsInTurn(t *testing.T) {
	s := newScenario()
	ids := []fsm.NodeID{"a", "b", "c"}
	for i := range 60 {
		samples := map[fsm.NodeID]Sample{}
		for _, id := range ids {
			samples[id] = Sample{Stall: time.Millisecond}
		}
		samples[ids[i%len(ids)]] = Sample{Stall: time.Second}
		s.now = s.now.Add(500 * time.Millisecond)
		if slow, _ := s.d.Classify(samples, ids, s.now); len(slow) > 0 {
			t.Fatalf("%v are slow after %d heartbeats", slow, i)
		}
	}
}

// TestBusy checks that sustained high CPU use marks a node as busy, and that the mark lasts longer
// each time.
func TestBusy(t *testing.T) {
	s := newScenario("a", "b", "c", "d")
	busy := func(span time.Duration, a, b, c, d float64) string {
		var out []fsm.NodeID
		for end := s.now.Add(span); s.now.Before(end); {
			s.now = s.now.Add(500 * time.Millisecond)
			samples := map[fsm.NodeID]Sample{"a": {CPU: a}, "b": {CPU: b}, "c": {CPU: c}, "d": {CPU: d}}
			_, out = s.d.Classify(samples, []fsm.NodeID{"a", "b", "c", "d"}, s.now)
		}
		return fmt.Sprint(out)
	}
	for _, tt := range []struct {
		span       time.Duration
		a, b, c, d float64
		want       string
	}{
		{time.Minute, 0.9, 0.8, 1, 1.1, "[]"},
		{time.Minute, 0.02, 0.02, 0.02, 0.2, "[]"}, // below the absolute threshold
		{5 * time.Second, 1, 1, 1, 2, "[]"},
		{time.Minute, 1, 1, 1, 2, "[d]"},
		{busyHysteresis.clearAfter - time.Second, 1, 1, 1, 1, "[d]"},
		{2 * time.Second, 1, 1, 1, 1, "[]"},
		{time.Minute, 1, 1, 1, 2, "[d]"},
		{2*busyHysteresis.clearAfter - time.Second, 1, 1, 1, 1, "[d]"},
		{2 * time.Second, 1, 1, 1, 1, "[]"},
	} {
		if got := busy(tt.span, tt.a, tt.b, tt.c, tt.d); got != tt.want {
			t.Errorf("after %v of %v %v %v %v: %s, want %s", tt.span, tt.a, tt.b, tt.c, tt.d, got, tt.want)
		}
	}
}

// TestSlowWithLongStalls checks that long, infrequent stalls are also detected within ten seconds.
func TestSlowWithLongStalls(t *testing.T) {
	for _, stopped := range []time.Duration{600 * time.Millisecond, time.Second, 2 * time.Second, 3 * time.Second} {
		s := newScenario("a", "b", "c")
		var within time.Duration
		for ; within < 20*time.Second; within += 500 * time.Millisecond {
			s.now = s.now.Add(500 * time.Millisecond)
			fresh, stall := []fsm.NodeID{"a", "b"}, time.Duration(0)
			if at := within % (2 * stopped); at >= stopped { // running again; the first heartbeat reports the stall
				fresh = append(fresh, "c")
				if at < stopped+500*time.Millisecond {
					stall = stopped
				}
			}
			slow, _ := s.d.Classify(map[fsm.NodeID]Sample{"a": {}, "b": {}, "c": {Stall: stall}}, fresh, s.now)
			if len(slow) > 0 {
				break
			}
		}
		if within > 10*time.Second {
			t.Errorf("with stalls of %v half of the time, detection took %v", stopped, within)
		}
	}
	s := newScenario("a", "b", "c")
	s.d.Classify(map[fsm.NodeID]Sample{"a": {}, "b": {}, "c": {Stall: 10 * time.Second}}, []fsm.NodeID{"c"}, s.now)
	if slow := s.classify(10*time.Second, map[fsm.NodeID]Sample{"a": {}, "b": {}, "c": {}}); len(slow) > 0 {
		t.Errorf("%v after one long pause", slow)
	}
}

// TestNewMember checks that a node's silence counts from when it joined.
func TestNewMember(t *testing.T) {
	s := newScenario("a")
	s.advance(time.Minute, "a")
	s.nodes = append(s.nodes, "b")
	s.advance(400*time.Millisecond, "a")
	s.advance(10*time.Second, "a", "b")
	s.want(t)
	s.nodes = append(s.nodes, "c") // never sends a heartbeat
	s.advance(10*time.Second, "a", "b")
	s.want(t, "1m12s suspects [c]", "1m15.5s c down", "1m15.6s suspects []")
}

// TestBackAfterPause checks that a node that recovers while the detector is paused is still marked
// up.
func TestBackAfterPause(t *testing.T) {
	s := newScenario("a", "b")
	s.advance(10*time.Second, "a", "b")
	s.advance(6*time.Second, "a")
	s.now = s.now.Add(3 * time.Second)
	s.check()
	s.advance(4*time.Second, "a", "b")
	s.want(t, "11.5s suspects [b]", "15s b down", "15.1s suspects []", "21.5s b up")
}
