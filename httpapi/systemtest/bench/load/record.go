package load

import (
	"sort"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Tally counts the outcomes of requests.
type Tally struct {
	Accepted int64            // received the expected response
	Rejected int64            // status 429, or 503 overloaded
	Deferred int64            // not sent because of Retry-After
	Errors   map[string]int64 // counts by message
	// Completed counts the requests accepted during the phase, regardless of when they were
	// scheduled. It measures the cluster's throughput in that interval.
	Completed int64
	// Latency of accepted requests, in microseconds from their scheduled time.
	Latency *hdrhistogram.Histogram
	// Response is their latency from sending, which is the cluster's share of Latency.
	Response *hdrhistogram.Histogram
	// Lag is how long after their scheduled time requests were sent, which is the generator's share.
	// It includes the wait for a client's previous response.
	Lag *hdrhistogram.Histogram
}

func newTally() *Tally {
	return &Tally{Errors: map[string]int64{}, Latency: newHistogram(), Response: newHistogram(), Lag: newHistogram()}
}

// Failed returns the number of errors.
func (t *Tally) Failed() int64 {
	var n int64
	for _, k := range t.Errors {
		n += k
	}
	return n
}

// Offered returns the total number of requests.
func (t *Tally) Offered() int64 { return t.Accepted + t.Rejected + t.Deferred + t.Failed() }

func (t *Tally) note(took time.Duration, err error) {
	_, isRejection := asRejection(err)
	switch {
	case isRejection:
		t.Rejected++
	case err == errDeferred:
		t.Deferred++
	case err != nil:
		t.Errors[err.Error()]++
	default:
		t.Accepted++
		t.Latency.RecordValue(inRange(took)) // in range, so it cannot fail
	}
}

func (t *Tally) add(other *Tally) {
	t.Accepted += other.Accepted
	t.Rejected += other.Rejected
	t.Deferred += other.Deferred
	t.Completed += other.Completed
	t.Latency.Merge(other.Latency)
	t.Response.Merge(other.Response)
	t.Lag.Merge(other.Lag)
	for text, n := range other.Errors {
		t.Errors[text] += n
	}
}

// PhaseResult holds the outcomes of the requests scheduled in a phase.
type PhaseResult struct {
	Name string
	For  time.Duration // total of all phases with this name
	Ops  [kinds]*Tally // nil for kinds without requests
}

// All returns the sum over all kinds.
func (p *PhaseResult) All() *Tally {
	all := newTally()
	for _, t := range p.Ops {
		if t != nil {
			all.add(t)
		}
	}
	return all
}

// Point is one step of the time series. A request counts as offered when it is scheduled, and as
// accepted, rejected or failed when its response arrives.
type Point struct {
	At                                            time.Duration // start of the step
	Offered, Accepted, Rejected, Deferred, Errors int64
	InFlight                                      int64 // scheduled but unanswered at the end of the step
	// P50 and P99 are the latencies of accepted requests scheduled in this step, or 0.
	P50, P99 time.Duration
}

const (
	// maxPoints limits the length of a time series. Longer runs use longer steps.
	maxPoints = 3600
	// maxTail limits the steps after the last phase. Later responses count toward the last step.
	maxTail = 600
	// seriesDigits are the significant digits of a step's latencies: with two, the
	// histograms of the longest series take 95 MB.
	seriesDigits = 2
)

// step returns the step length of a time series, at least one second.
func step(all time.Duration) time.Duration {
	return max((all+maxPoints*time.Second-1)/(maxPoints*time.Second), 1) * time.Second
}

// recorder collects the outcomes of all requests. Clients share one, because a 190 kB histogram
// for each of thousands of clients would cost more than the lock.
type recorder struct {
	step  time.Duration
	most  int
	ends  []time.Duration // end time of each phase
	index []int           // index in phases of each phase's result

	mu     sync.Mutex
	phases []PhaseResult
	points []point
	worked time.Duration // see Report
}

// point accumulates a Point.
type point struct {
	Point
	latency *hdrhistogram.Histogram
}

func newRecorder(phases []Phase) *recorder {
	var all time.Duration
	r := &recorder{ends: make([]time.Duration, len(phases)), index: make([]int, len(phases))}
	byName := map[string]int{}
	for i, p := range phases {
		all += p.For
		k, ok := byName[p.Name]
		if !ok {
			k = len(r.phases)
			byName[p.Name] = k
			r.phases = append(r.phases, PhaseResult{Name: p.Name})
		}
		r.phases[k].For += p.For
		r.ends[i] = all
		r.index[i] = k
	}
	r.step = step(all)
	steps := int((all + r.step - 1) / r.step)
	r.points = make([]point, steps)
	r.most = steps + maxTail
	return r
}

// tally returns the tally of a phase and kind. r.mu must be held.
func (r *recorder) tally(phase int, op Op) *Tally {
	of := &r.phases[r.index[phase]].Ops[op]
	if *of == nil {
		*of = newTally()
	}
	return *of
}

// note records a request. due, sent and done are times since the start of the run.
func (r *recorder) note(phase int, op Op, due, sent, done time.Duration, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	tally := r.tally(phase, op)
	tally.note(done-due, err)
	if err != errDeferred {
		tally.Lag.RecordValue(inRange(sent - due)) // in range, so it cannot fail
	}
	if err == nil {
		tally.Response.RecordValue(inRange(done - sent))
	}
	end := min(int(done/r.step), r.most-1)
	for len(r.points) <= end {
		r.points = append(r.points, point{})
	}
	begin := &r.points[int(due/r.step)]
	begin.Offered++
	_, isRejection := asRejection(err)
	if !isRejection {
		r.worked = max(r.worked, done)
	}
	switch {
	case isRejection:
		r.points[end].Rejected++
	case err == errDeferred:
		r.points[end].Deferred++
	case err != nil:
		r.points[end].Errors++
	default:
		r.points[end].Accepted++
		if now := sort.Search(len(r.ends), func(i int) bool { return done < r.ends[i] }); now < len(r.ends) {
			r.tally(now, op).Completed++
		}
		if begin.latency == nil {
			begin.latency = hdrhistogram.New(1, maxLatency, seriesDigits)
		}
		begin.latency.RecordValue(inRange(done - due)) // in range, so it cannot fail
	}
}

// series returns the time series. Call it after the run.
func (r *recorder) series() []Point {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := make([]Point, len(r.points))
	var inFlight int64
	for i := range r.points {
		p := r.points[i].Point
		p.At = time.Duration(i) * r.step
		inFlight += p.Offered - p.Accepted - p.Rejected - p.Deferred - p.Errors
		p.InFlight = inFlight
		if h := r.points[i].latency; h != nil {
			p.P50 = time.Duration(h.ValueAtQuantile(50)) * time.Microsecond
			p.P99 = time.Duration(h.ValueAtQuantile(99)) * time.Microsecond
		}
		out[i] = p
	}
	return out
}

// maxLatency is the largest recordable latency, in microseconds.
const maxLatency = int64(time.Hour / time.Microsecond)

func newHistogram() *hdrhistogram.Histogram { return hdrhistogram.New(1, maxLatency, 3) }

// inRange clamps a latency to the range of the histograms.
func inRange(took time.Duration) int64 { return min(max(took.Microseconds(), 1), maxLatency) }
