package load

import (
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Tally counts the outcomes of requests.
type Tally struct {
	Accepted int64            // received the expected response
	Rejected int64            // status 429, or 503 overloaded
	Deferred int64            // not sent because of Retry-After
	Retried  int64            // sent more than once, whatever the outcome
	Errors   map[string]int64 // counts by message
	// Latency of accepted requests, in microseconds from their scheduled time.
	Latency *hdrhistogram.Histogram
	// Response is their latency from sending, which is the cluster's share of Latency.
	Response *hdrhistogram.Histogram
	// Lag is how long after their scheduled time requests were sent, which is the generator's share.
	// It includes the wait for a client's previous response.
	Lag *hdrhistogram.Histogram
}

// NewTally returns an empty tally.
func NewTally() *Tally {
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

// Add adds the counts and latencies of another tally.
func (t *Tally) Add(other *Tally) {
	t.Accepted += other.Accepted
	t.Rejected += other.Rejected
	t.Deferred += other.Deferred
	t.Retried += other.Retried
	t.Latency.Merge(other.Latency)
	t.Response.Merge(other.Response)
	t.Lag.Merge(other.Lag)
	for text, n := range other.Errors {
		t.Errors[text] += n
	}
}

// recorder collects the outcomes of all requests. Clients share one, because a 190 kB histogram
// for each of thousands of clients would cost more than the lock.
type recorder struct {
	mu     sync.Mutex
	phases []*Tally
	worked time.Duration // see Report
}

func newRecorder(phases int) *recorder {
	r := &recorder{}
	for range phases {
		r.phases = append(r.phases, NewTally())
	}
	return r
}

// note records a request. due, sent and done are times since the start of the run.
func (r *recorder) note(phase int, due, sent, done time.Duration, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	tally := r.phases[phase]
	tally.note(done-due, err)
	if err != errDeferred {
		tally.Lag.RecordValue(inRange(sent - due)) // in range, so it cannot fail
	}
	if err == nil {
		tally.Response.RecordValue(inRange(done - sent))
	}

	if _, isRejection := asRejection(err); !isRejection {
		r.worked = max(r.worked, done)
	}
}

// noteRetry records that a request is sent more than once.
func (r *recorder) noteRetry(phase int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.phases[phase].Retried++
}

// maxLatency is the largest recordable latency, in microseconds.
const maxLatency = int64(time.Hour / time.Microsecond)

func newHistogram() *hdrhistogram.Histogram { return hdrhistogram.New(1, maxLatency, 3) }

// inRange clamps a latency to the range of the histograms.
func inRange(took time.Duration) int64 { return min(max(took.Microseconds(), 1), maxLatency) }
