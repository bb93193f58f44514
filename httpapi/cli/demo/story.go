package demo

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// stepTimeout is how long a step waits for what it is to show.
const stepTimeout = time.Minute

// A step announces what it does, and says what it measures. Its outcome is a short form of that, for the final
// table. If the cluster does not do what the step is to show, the step returns an error, and the story goes on.
type step struct {
	name string
	run  func(*story, context.Context) (outcome string, err error)
}

var steps = []step{
	{"steady", (*story).steady},
	{"surge", (*story).surge},
	{"slow", (*story).slow},
	{"crash", (*story).crash},
	{"reassign", (*story).reassign},
	{"join", (*story).join},
	{"leave", (*story).leave},
}

// skipped is the error of a step that cannot be tried. Its value is the reason.
type skipped string

func (s skipped) Error() string { return string(s) }

// story is the state that the steps share.
type story struct {
	*demo
	client *client.Client // an admin's; the story's guesses go to the same nodes
	runs   atomic.Int64   // of the load generator, each with idempotency keys of its own

	step  string       // the name of the current step
	total *measurement // its figures

	rate      float64 // guesses per second outside the surge
	slowed    member
	crashed   member
	crashedAt time.Time
}

func newStory(d *demo) *story { return &story{demo: d, rate: minRate} }

// tell runs the steps. After the end of ctx, it skips the rest.
func (s *story) tell(ctx context.Context) (results []stepResult) {
	for _, step := range steps {
		if ctx.Err() != nil {
			results = append(results, stepResult{Name: step.name, Skipped: true, Outcome: "not reached"})
			continue
		}
		results = append(results, s.runStep(ctx, step))
	}
	s.site.markStep("done")
	return results
}

func (s *story) runStep(ctx context.Context, step step) stepResult {
	s.step = step.name
	s.total = newMeasurement()
	s.use(s.cluster.RunningURLs())

	start := time.Now()
	limited, cancel := context.WithTimeoutCause(ctx, stepTimeout, fmt.Errorf("%v have passed", stepTimeout))
	defer cancel()
	outcome, err := step.run(s, limited)
	if err == nil && (s.total.Accepted == 0 || s.total.Failed() > 0) {
		err = fmt.Errorf("play did not go on: %d guesses got a verdict, and %d got none",
			s.total.Accepted, s.total.Failed())
	}

	result := stepResult{Name: step.name, OK: err == nil, Outcome: outcome}
	result.Seconds = math.Round(10*time.Since(start).Seconds()) / 10
	result.setFigures(s.total)
	if err == nil {
		return result
	}

	_, result.Skipped = errors.AsType[skipped](err)
	switch {
	case result.Skipped:
		result.Outcome = "skipped: " + err.Error()
		s.begin("This step is skipped: %v.", err)
	case ctx.Err() != nil:
		result.Outcome = "did not happen before the demo ended"
		s.say("The demo has ended before this step did.")
	default:
		result.Outcome = "did not happen: " + err.Error()
		s.say("This step did not happen: %v.", err)
	}
	return result
}

// begin says what the current step does.
func (s *story) begin(format string, args ...any) {
	s.site.markStep(s.step)
	s.announce(s.step, format, args...)
}

// use directs the story's guesses and requests to some nodes.
func (s *story) use(urls []string) {
	s.client = &client.Client{Addrs: urls, Token: s.admin.Token, HTTP: s.admin.HTTP}
}

// play sends the steady traffic for as long as during runs.
func (s *story) play(ctx context.Context, during func() error) (*measurement, error) {
	return s.measure(ctx, []stream{{s.background, s.rate}}, during)
}

// member is a node of the demo's cluster.
type member struct {
	id    fsm.NodeID
	name  string
	index int // in local.Cluster
}

func (m member) String() string { return m.name }

// status is the cluster's report on itself.
type status struct {
	members    []member            // in the order of their start, including a node that has crashed
	barred     map[fsm.NodeID]bool // from leading, because the node is slow
	controller fsm.NodeID          // its leader
	partitions []rest.Partition
}

// awaitStatus polls the cluster until every partition has a leader, and a condition holds. The condition may be nil.
func (s *story) awaitStatus(ctx context.Context, holds func(*status) bool) (*status, error) {
	st := &status{}
	err := await(ctx, func() bool {
		nodes, err := client.Call(ctx, s.client, rest.ListNodes, rest.Read{}, nil)
		if err != nil {
			return false
		}
		list, err := client.Call(ctx, s.client, rest.ListPartitions, rest.Read{}, nil)
		if err != nil {
			return false
		}

		*st = status{partitions: list.Partitions, barred: map[fsm.NodeID]bool{}}
		for _, n := range nodes.Nodes {
			st.barred[n.ID] = n.Slow
			if n.Controller == "leader" {
				st.controller = n.ID
			}
		}
		for i := range s.cluster.Nodes() {
			for _, n := range nodes.Nodes {
				if n.Name == s.cluster.Name(i) {
					st.members = append(st.members, member{n.ID, n.Name, i})
				}
			}
		}
		leaderless := slices.ContainsFunc(st.partitions, func(p rest.Partition) bool { return p.Leader == "" })
		return !leaderless && (holds == nil || holds(st))
	})
	return st, err
}

// ledBy returns the partitions that a node leads, in ascending order.
func (st *status) ledBy(m member) (ids []fsm.PartitionID) {
	for _, p := range st.partitions {
		if p.Leader == m.id {
			ids = append(ids, p.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// replicasOn returns the number of partitions that have a replica on a node.
func (st *status) replicasOn(m member) (n int) {
	for _, p := range st.partitions {
		if slices.ContainsFunc(p.Replicas, func(r rest.ReplicaInfo) bool { return r.Node == m.id }) {
			n++
		}
	}
	return n
}

// busiest returns the node that leads the most partitions. Under the steady traffic, it judges the most guesses.
func (st *status) busiest() member {
	return slices.MaxFunc(st.members, func(a, b member) int { return len(st.ledBy(a)) - len(st.ledBy(b)) })
}

// leaders describes who leads some partitions, as in "n1 leads 0 and 5; n2 leads 1".
func (st *status) leaders(among func(fsm.PartitionID) bool) (phrases []string) {
	for _, m := range st.members {
		led := slices.DeleteFunc(st.ledBy(m), func(id fsm.PartitionID) bool { return !among(id) })
		if len(led) > 0 {
			phrases = append(phrases, fmt.Sprintf("%s leads %s", m, enumerate(led)))
		}
	}
	return phrases
}

// huntsIn divides the background hunts into those in some partitions, and the others.
func (s *story) huntsIn(partitions []fsm.PartitionID) (inside, outside []backgroundHunt) {
	for _, h := range s.background {
		if slices.Contains(partitions, h.partition) {
			inside = append(inside, h)
		} else {
			outside = append(outside, h)
		}
	}
	return inside, outside
}
