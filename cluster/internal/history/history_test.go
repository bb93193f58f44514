package history

import (
	"reflect"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

const start Second = 1_000_000

// nodes is the recorders of a cluster, with one clock that the test advances.
type nodes struct {
	now       time.Time
	members   []table.Member
	recorders map[fsm.NodeID]*Recorder
}

func newNodes(ids ...fsm.NodeID) *nodes {
	c := &nodes{now: start.Start(), recorders: map[fsm.NodeID]*Recorder{}}
	for _, id := range ids {
		c.members = append(c.members, table.Member{ID: id, State: table.Alive})
		c.recorders[id] = New(func() time.Time { return c.now })
	}
	return c
}

// pass lets some seconds pass.
func (c *nodes) pass(seconds int) {
	for range seconds {
		ended := secondOf(c.now)
		c.now = c.now.Add(time.Second)
		for _, r := range c.recorders {
			r.endSample(ended, ended+1)
		}
	}
}

// exchange has the senders report to a leader, which merges their samples and responds.
func (c *nodes) exchange(leader fsm.NodeID, leading time.Duration, senders ...fsm.NodeID) {
	reports := map[fsm.NodeID]Report{}
	for _, id := range senders {
		reports[id] = c.recorders[id].Report()
	}
	c.recorders[leader].Merge(c.members, reports, leading)
	for _, id := range senders {
		c.recorders[id].Append(c.recorders[leader].Missing(reports[id]))
	}
}

func (c *nodes) guess(id fsm.NodeID, n int, took time.Duration) {
	for range n {
		c.recorders[id].CountGuess(took)
	}
}

// TestQuantilesOfAllGuesses has a slow node that serves few guesses. The mean of the nodes' medians would be 251 ms.
func TestQuantilesOfAllGuesses(t *testing.T) {
	c := newNodes("a", "b")
	c.guess("a", 97, 2*time.Millisecond)
	c.guess("b", 3, 500*time.Millisecond)
	c.recorders["b"].CountFailure()
	c.pass(1)
	c.exchange("a", time.Hour, "a", "b")

	p := c.recorders["b"].Points()[0]
	near := func(got, want time.Duration) bool { return (got - want).Abs() <= want*19/100 }
	if p.Guesses != 100 || p.Failed != 1 || !near(p.Median, 2*time.Millisecond) || !near(p.P99, 500*time.Millisecond) {
		t.Errorf("got %+v", p)
	}
}

func TestCountGuess(t *testing.T) {
	r := New(time.Now)
	for _, took := range []time.Duration{-1, 0, time.Millisecond, 1000 * time.Hour} {
		if n := testing.AllocsPerRun(10, func() { r.CountGuess(took) }); n > 0 {
			t.Errorf("a guess of %v allocates %v times", took, n)
		}
	}
}

// TestUnreported checks that a point waits for a node, and then says that it lacks the node.
func TestUnreported(t *testing.T) {
	c := newNodes("a", "silent", "down")
	c.members[2].State = table.Down
	leader := c.recorders["a"]

	c.pass(3)
	c.exchange("a", time.Hour, "a")
	if points := leader.Points(); len(points) > 0 {
		t.Errorf("the leader did not wait: %+v", points)
	}

	c.pass(1)
	c.exchange("a", 0, "a")
	if points := leader.Points(); len(points) > 0 {
		t.Errorf("a new leader did not wait: %+v", points)
	}

	c.exchange("a", time.Hour, "a")
	if got, want := leader.Points(), []Point{{Second: start, Unreported: 1}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// TestSuccessorLacksPoint has a leader fail after it has sent a point to only one of the other nodes.
func TestSuccessorLacksPoint(t *testing.T) {
	c := newNodes("a", "b", "successor")
	c.guess("b", 5, time.Millisecond)
	c.pass(1)
	c.recorders["b"].Append([]Point{{Second: start, Guesses: 5}})

	c.pass(int(reportTimeout / time.Second))
	c.exchange("successor", time.Hour, "b", "successor")
	if p := c.recorders["successor"].Points()[0]; p.Second != start || p.Guesses != 5 {
		t.Errorf("got %+v", p)
	}
}

// TestEntryIsListedOnce has two leaders apply the same entries on different sides of the end of a second.
func TestEntryIsListedOnce(t *testing.T) {
	c := newNodes("a")
	r := c.recorders["a"]
	at := func(s Second, index uint64) Event {
		return Event{Time: fsm.TimeOf(s.Start()), Kind: Down, Index: index}
	}
	r.Append([]Point{{Second: start, Events: []Event{at(start, 7)}}})
	r.changes = []Event{at(start, 8), at(start+1, 7)}

	c.pass(3)
	c.exchange("a", time.Hour, "a")
	var indexes []uint64
	for _, p := range r.Points() {
		for _, e := range p.Events {
			indexes = append(indexes, e.Index)
		}
	}
	if !reflect.DeepEqual(indexes, []uint64{7, 8}) {
		t.Errorf("the history has the entries %v", indexes)
	}
}

func TestLimits(t *testing.T) {
	c := newNodes("a")
	r := c.recorders["a"]
	for range 700 {
		for range 5 {
			r.NoteElection(Event{Kind: Election})
		}
		c.pass(1)
		c.exchange("a", time.Hour, "a")
	}

	points := r.Points()
	events := 0
	for _, p := range points {
		events += len(p.Events)
	}
	if len(points) != 600 || events != MaxEvents || len(points[599].Events) != 5 {
		t.Errorf("%d points have %d events", len(points), events)
	}
	if n := len(r.Report().Samples); n != overlap {
		t.Errorf("a heartbeat has %d samples", n)
	}

	c.pass(100) // without a leader
	if report := r.Report(); len(report.Samples) != maxSamples || report.Validate() != nil {
		t.Errorf("a heartbeat has %d samples after an outage: %v", len(report.Samples), report.Validate())
	}
}

func TestClockSetBack(t *testing.T) {
	c := newNodes("a")
	r := c.recorders["a"]
	c.pass(2)
	c.exchange("a", time.Hour, "a")

	back := start - 3600
	c.now = back.Start()
	r.endSample(start+2, back)
	c.pass(1)
	c.exchange("a", time.Hour, "a")
	if got, want := r.Points(), []Point{{Second: back}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
