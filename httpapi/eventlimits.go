package httpapi

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/cluster/admission"
	"cairn/cluster/game"
	"cairn/fsm"
)

// Limits of the open event streams on one node, besides Config.MaxEventStreams. Another stream
// is RateLimited.
const (
	// MaxTeamStreams applies to each team, and to each organizer or admin token. It allows for a
	// large team, and for streams of phones that lost their network without closing them.
	MaxTeamStreams = 256
	// MaxAddressStreams applies to the anonymous streams of each IPv4 address or IPv6 /64, which
	// a whole school may share. Streams of teams are not limited by address.
	MaxAddressStreams = 2000
)

// servingInterval is the time between checks of Cluster.Serving while streams are open.
const servingInterval = time.Second

// Reasons for the end of a stream, the label of their metric.
const (
	endClient      = "client"      // it disconnected
	endSlow        = "slow"        // it stopped reading
	endRevoked     = "revoked"     // its token is no longer valid, or the hunt is deleted or private
	endUnavailable = "unavailable" // the node is draining, stopping or cut off
)

// eventStreams admits and counts the event streams of a node, and ends them when the node
// should no longer serve them.
type eventStreams struct {
	cfg    Config
	game   *game.Service
	closed *prometheus.CounterVec

	mu              sync.Mutex
	open, anonymous int
	byOwner         map[streamOwner]int
	stopMonitor     context.CancelFunc
}

// streamOwner identifies a team, a token or an address.
type streamOwner struct {
	hunt           fsm.HuntRef
	team           fsm.TeamID
	token, network string
}

func newEventStreams(cfg Config, service *game.Service) *eventStreams {
	s := &eventStreams{cfg: cfg, game: service, byOwner: map[streamOwner]int{}}
	s.closed = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_event_streams_closed_total", Help: "Event streams that ended, by reason.",
	}, []string{"reason"})
	for _, reason := range []string{endClient, endSlow, endRevoked, endUnavailable} {
		s.closed.WithLabelValues(reason)
	}
	open := prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "cairn_event_streams", Help: "Open event streams."}, func() float64 {
		s.mu.Lock()
		defer s.mu.Unlock()
		return float64(s.open)
	})
	computed := prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "cairn_board_computations_total", Help: "Leaderboards merged from the partitions for the cache, for requests and event streams together.",
	}, func() float64 { return float64(service.BoardComputations()) })
	cfg.Registry.MustRegister(s.closed, open, computed)
	return s
}

// admit counts a new stream, or returns Unavailable, Overloaded or RateLimited. Anonymous streams
// may take half of the node's limit, so that spectators cannot exclude players.
func (s *eventStreams) admit(c *call, network string) (release func(), err error) {
	if err := s.serving(); err != nil {
		return nil, err
	}
	owner, limit, name, anonymous := streamOwner{token: c.token}, MaxTeamStreams, "token", 0
	switch who := c.principal; {
	case who == nil || who.Role == game.RoleTeam && who.Hunt != c.session.Ref():
		owner, limit, name, anonymous = streamOwner{network: network}, MaxAddressStreams, "address", 1
	case who.Role == game.RoleTeam:
		owner, name = streamOwner{hunt: who.Hunt, team: who.Team}, "team"
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.byOwner[owner] >= limit:
		s.cfg.Rejected(admission.ReasonRate)
		msg := fmt.Sprintf("this %s already has %d event streams on this node; close one", name, limit)
		return nil, &fsm.Error{Kind: fsm.RateLimited, Msg: msg, After: keepAliveInterval}
	case s.open >= s.cfg.MaxEventStreams || s.anonymous+anonymous > (s.cfg.MaxEventStreams+1)/2:
		s.cfg.Rejected(admission.ReasonQueueFull)
		return nil, admission.Reject("this node has reached its limit of event streams; retry later or on another node")
	case s.open == 0:
		var ctx context.Context
		ctx, s.stopMonitor = context.WithCancel(context.Background())
		go s.monitor(ctx)
	}
	s.open, s.anonymous, s.byOwner[owner] = s.open+1, s.anonymous+anonymous, s.byOwner[owner]+1
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.byOwner[owner]--; s.byOwner[owner] == 0 {
			delete(s.byOwner, owner)
		}
		if s.open, s.anonymous = s.open-1, s.anonymous-anonymous; s.open == 0 {
			s.stopMonitor()
		}
	}, nil
}

func (s *eventStreams) serving() error {
	err := s.cfg.Cluster.Serving()
	if s.cfg.Stopping.Err() != nil {
		err = errStopping
	}
	if err != nil {
		return &fsm.Error{Kind: fsm.Unavailable, Msg: err.Error() + "; open the event stream on another node", After: time.Second}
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
			s.game.EndStreams(err)
		}
	}
}

// ended records why a stream ended.
func (s *eventStreams) ended(ctx context.Context, request string, err error) {
	reason := endClient
	switch kind := fsm.KindOf(err); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		reason = endSlow
	case ctx.Err() != nil:
	case kind == fsm.Unauthenticated || kind == fsm.NotFound:
		reason = endRevoked
	case kind != fsm.Internal:
		reason = endUnavailable
	}
	s.closed.WithLabelValues(reason).Inc()
	s.cfg.Logger.Debug("event stream ended", "request", request, "reason", reason, "error", err)
}
