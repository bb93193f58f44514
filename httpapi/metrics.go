package httpapi

import (
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/metrics"
)

// Values of the outcome label of a submission.
const (
	outcomeRecorded    = "recorded"    // judged by this request
	outcomeReplayed    = "replayed"    // a duplicate of an earlier idempotency key
	outcomeImported    = "imported"    // a batch line; separate because it may queue for long
	outcomeRejected    = "refused"     // by a game rule, or invalid
	outcomeUnavailable = "unavailable" // not applied
	outcomeUnknown     = "unknown"     // possibly applied
	outcomeInternal    = "internal"
)

var outcomes = []string{
	outcomeRecorded, outcomeReplayed, outcomeImported, outcomeRejected, outcomeUnavailable, outcomeUnknown,
	outcomeInternal,
}

// GuessCounter feeds the cluster's history.
type GuessCounter interface {
	// CountGuess and CountFailedGuess add a guess that this node has served to the history. They do not block.
	CountGuess(took time.Duration)
	CountFailedGuess()
}

// gameMetrics holds the metrics of submissions and leaderboards. No label contains an id. Every series is exported
// from the start.
type gameMetrics struct {
	verdicts    [view.Verdicts]prometheus.Counter
	submissions map[string]prometheus.Observer // by outcome
	boards      *prometheus.CounterVec
	history     GuessCounter
}

func newMetrics(reg prometheus.Registerer, history GuessCounter) *gameMetrics {
	m := &gameMetrics{
		history:     history,
		submissions: map[string]prometheus.Observer{},
		boards: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cairn_board_cache_total", Help: "Leaderboard requests by cache result.",
		}, []string{"result"}),
	}
	verdicts := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_submissions_total", Help: "Verdicts returned by this node, including replayed ones.",
	}, []string{"verdict"})
	latency := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "cairn_submission_duration_seconds",
		Help:    "Time from reading a submission to its result, on the node that received it.",
		Buckets: metrics.Durations,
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

	reg.MustRegister(verdicts, latency, m.boards)
	return m
}

// submitted records the outcome and duration of a submission. s is nil unless it was recorded. Both s and err may be
// set: a check-in at the wrong location is recorded, and rejected.
func (m *gameMetrics) submitted(s *view.Submission, err error, inBatch bool, took time.Duration) {
	outcome := outcomeRecorded
	switch {
	case s == nil:
		outcome = outcomeOf(err)
	case inBatch:
		outcome = outcomeImported
	case s.Replayed:
		outcome = outcomeReplayed
	}

	if s != nil {
		m.verdicts[s.Verdict].Inc()
		m.history.CountGuess(took)
	} else if outcome != outcomeRejected {
		m.history.CountFailedGuess()
	}
	m.submissions[outcome].Observe(took.Seconds())
}

// minClientTimeout separates two kinds of disconnect. A client that disconnects sooner
// has canceled its request; one that disconnects later has timed out, which is a failure.
const minClientTimeout = time.Second

// submitted records a submission of the request, unless its client has canceled it.
func (c *call) submitted(s *view.Submission, err error, took time.Duration) {
	canceled := s == nil && took < minClientTimeout && c.R.Context().Err() != nil
	if !canceled || outcomeOf(err) == outcomeInternal {
		c.api.metrics.submitted(s, err, c.Route.Batch, took)
	}
}

// Failed implements pipeline.Handler. It records a submission that failed before it reached the game
// service, because of overload or because its token could not be checked. Client errors are not
// recorded.
func (c *call) Failed(err error) {
	c.releaseHunt() // if the request got no turn, Handle has not run
	c.withdrawAdvice(err)
	if o := outcomeOf(err); c.Route.Access == permission.Play && !c.counted && o != outcomeRejected {
		c.submitted(nil, err, time.Since(c.Began))
	}
}

// isMalformed reports whether a guess was rejected before it reached the cluster. It says nothing about its health, and
// is not recorded.
func isMalformed(err error) bool {
	_, malformed := errors.AsType[*input.FieldError](err)
	return malformed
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
	return outcomeRejected
}
