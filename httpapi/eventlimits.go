package httpapi

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
)

// servingInterval is the time between checks of Health.Serving while streams are open.
const servingInterval = time.Second

// Reasons for the end of a stream, the label of their metric.
const (
	endClient      = "client"      // it disconnected, or sent a message that was rejected
	endSlow        = "slow"        // it stopped reading
	endDisplaced   = "displaced"   // a client with a smaller share needed its lease
	endRevoked     = "revoked"     // its token is no longer valid, or the hunt is deleted, trashed or private
	endUnavailable = "unavailable" // the node is draining, stopping or cut off
)

// eventStreams admits and counts the event streams of a node, and ends them when the node
// should no longer serve them.
type eventStreams struct {
	cfg    Config
	health Health
	game   *hunt.Service
	closed *prometheus.CounterVec

	mu          sync.Mutex
	open        int
	stopMonitor context.CancelFunc
}

func newEventStreams(cfg Config, service *hunt.Service) *eventStreams {
	s := &eventStreams{cfg: cfg, health: cfg.Cluster, game: service}
	s.closed = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_event_streams_closed_total", Help: "Event streams that ended, by reason.",
	}, []string{"reason"})
	for _, reason := range []string{endClient, endSlow, endDisplaced, endRevoked, endUnavailable} {
		s.closed.WithLabelValues(reason)
	}

	open := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cairn_event_streams", Help: "Open event streams.",
	}, func() float64 {
		s.mu.Lock()
		defer s.mu.Unlock()
		return float64(s.open)
	})
	computed := prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "cairn_board_computations_total",
		Help: "Rounds in which this node, as the aggregator of a hunt, merged the standings of its partitions.",
	}, func() float64 { return float64(service.Standings.BoardComputations()) })

	cfg.Registry.MustRegister(s.closed, open, computed)
	return s
}

// admit counts a new stream, or returns Unavailable or Overloaded.
func (s *eventStreams) admit(c *call) (release func(), err error) {
	if err := s.serving(); err != nil {
		return nil, err
	}
	if err := c.Acquire(c.Pools.Events); err != nil {
		return nil, err
	}

	// The monitor runs only while a stream is open, so a handler has no goroutine that needs to be stopped.
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == 0 {
		var ctx context.Context
		ctx, s.stopMonitor = context.WithCancel(context.Background())
		go s.monitor(ctx)
	}
	s.open++

	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.open--
		if s.open == 0 {
			s.stopMonitor()
		}
	}, nil
}

func (s *eventStreams) serving() error {
	err := s.health.Serving()
	if s.cfg.Stopping.Err() != nil {
		err = pipeline.ErrStopping
	}
	if err != nil {
		return &fsm.Error{
			Kind: fsm.Unavailable, Msg: err.Error() + "; open the event stream on another node", After: time.Second,
		}
	}
	return nil
}

// monitor ends all streams whenever the node is not serving, until ctx ends.
func (s *eventStreams) monitor(ctx context.Context) {
	for stopping := s.cfg.Stopping.Done(); ; {
		select {
		case <-ctx.Done():
			return
		case <-stopping:
			stopping = nil
		case <-time.After(servingInterval):
		}
		if err := s.serving(); err != nil {
			s.game.Live.EndStreams(err)
		}
	}
}

// ended records why a stream ended.
func (s *eventStreams) ended(ctx context.Context, request string, displaced bool, err error) {
	reason := endClient
	switch kind := fsm.KindOf(err); {
	case displaced:
		reason = endDisplaced
	case errors.Is(err, os.ErrDeadlineExceeded):
		reason = endSlow
	case ctx.Err() != nil, kind == fsm.Invalid, kind == fsm.RateLimited: // the client's doing
	case kind == fsm.Unauthenticated || kind == fsm.NotFound || kind == fsm.HuntPaused:
		reason = endRevoked
	case kind != fsm.Internal:
		reason = endUnavailable
	}

	s.closed.WithLabelValues(reason).Inc()
	s.cfg.Logger.Debug("event stream ended", "request", request, "reason", reason, "error", err)
}
