package httpapi

import (
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// Values of the outcome label of a submission.
const (
	outcomeRecorded    = "recorded"    // judged by this request
	outcomeReplayed    = "replayed"    // a duplicate of an earlier idempotency key
	outcomeImported    = "imported"    // a batch line; separate because it may queue for long
	outcomeRefused     = "refused"     // by a game rule, or invalid
	outcomeUnavailable = "unavailable" // not applied
	outcomeUnknown     = "unknown"     // possibly applied
	outcomeInternal    = "internal"
)

var outcomes = []string{
	outcomeRecorded, outcomeReplayed, outcomeImported, outcomeRefused, outcomeUnavailable, outcomeUnknown,
	outcomeInternal,
}

// durations are the histogram buckets in seconds. They span a local read to the longest timeout.
var durations = []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60}

// metrics holds the metrics of the HTTP API. No label contains an id. Every series is exported
// from the start, except those of failure status codes, of which there would be hundreds.
type metrics struct {
	requests    *prometheus.HistogramVec
	verdicts    [view.Verdicts]prometheus.Counter
	submissions map[string]prometheus.Observer // by outcome
	boards      *prometheus.CounterVec
}

func newMetrics(reg prometheus.Registerer, table []route) *metrics {
	m := &metrics{
		requests: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "cairn_http_request_duration_seconds", Help: "Duration of HTTP requests.", Buckets: durations,
		}, []string{"method", "route", "code"}),
		submissions: map[string]prometheus.Observer{},
		boards: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cairn_board_cache_total", Help: "Leaderboard requests by cache result.",
		}, []string{"result"}),
	}
	verdicts := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_submissions_total", Help: "Verdicts returned by this node, including replayed ones.",
	}, []string{"verdict"})
	latency := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "cairn_submission_duration_seconds",
		Help: "Time from reading a submission to its result, on the node that received it.", Buckets: durations,
	}, []string{"outcome"})
	for v := range m.verdicts {
		m.verdicts[v] = verdicts.WithLabelValues(view.Verdict(v).String())
	}
	for _, o := range outcomes {
		m.submissions[o] = latency.WithLabelValues(o)
	}
	for _, r := range []string{boardHit, boardMiss} {
		m.boards.WithLabelValues(r)
	}
	for _, rt := range table {
		for _, code := range rt.Statuses {
			m.requests.WithLabelValues(rt.Method, rt.Path, strconv.Itoa(code))
		}
	}
	reg.MustRegister(m.requests, verdicts, latency, m.boards)
	return m
}

// statusClientClosed is the conventional status of a request whose client disconnected.
const statusClientClosed = 499

// requestObserver returns the function that records the requests of a route. Status 0 means that
// the client disconnected before the response.
func (m *metrics) requestObserver(rt *route) func(status int, took time.Duration) {
	method := rt.Method
	if method == "" {
		method = "other"
	}
	usual := m.requests.WithLabelValues(method, rt.Path, strconv.Itoa(http.StatusOK))
	return func(status int, took time.Duration) {
		o := usual
		if status != http.StatusOK {
			if status == 0 {
				status = statusClientClosed
			}
			o = m.requests.WithLabelValues(method, rt.Path, strconv.Itoa(status))
		}
		o.Observe(took.Seconds())
	}
}

// minClientTimeout separates two kinds of disconnect. A client that disconnects sooner
// has canceled its request; one that disconnects later has timed out, which is a failure.
const minClientTimeout = time.Second

// submitted records the outcome and duration of a submission, unless its client canceled it.
func (m *metrics) submitted(c *call, s *view.Submission, err error, took time.Duration) {
	outcome := outcomeRecorded
	switch {
	case err != nil:
		outcome = outcomeOf(err)
		if outcome != outcomeInternal && c.r.Context().Err() != nil && took < minClientTimeout {
			return
		}
	case c.route.Batch:
		outcome = outcomeImported
	case s.Replayed:
		outcome = outcomeReplayed
	}
	if err == nil {
		m.verdicts[s.Verdict].Inc()
	}
	m.submissions[outcome].Observe(took.Seconds())
}

// failedEarly records a submission that failed before it reached its handler's call to the
// cluster, because of overload or because its token could not be checked. Client errors are not
// recorded.
func (m *metrics) failedEarly(c *call, err error) {
	if o := outcomeOf(err); c.route.Access == rest.AccessPlay && !c.counted && o != outcomeRefused {
		m.submitted(c, nil, err, time.Since(c.began))
	}
}

func outcomeOf(err error) string {
	switch fsm.KindOf(err).Public() {
	case fsm.Internal:
		return outcomeInternal
	case fsm.OutcomeUnknown:
		return outcomeUnknown
	case fsm.Unavailable, fsm.Overloaded:
		return outcomeUnavailable
	}
	return outcomeRefused
}
