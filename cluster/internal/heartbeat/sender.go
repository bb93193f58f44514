package heartbeat

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/history"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/store"
)

// Source describes the replicas on this node.
type Source interface {
	// Statuses returns the state of every running replica.
	Statuses() []Replica
	// Heartbeat sets Replicas, Damaged, Salvageable, Queue and Wait, and resets the meter behind Wait.
	Heartbeat(*Message)
}

// Config holds the dependencies of a Sender.
type Config struct {
	Meta   *meta.Group
	Router *rpc.Router
	Clock  *clock.Clock
	Dir    *store.Dir
	Source Source
	// History supplies Message.History, and receives Response.History.
	History *history.Recorder
	// Stores returns Message.Stores. It must not block.
	Stores func() []Store
	// Uptime returns Message.Uptime, and SawUptimes receives Response.Uptimes. They must not block.
	Uptime     func() Uptime
	SawUptimes func(map[fsm.NodeID]Uptime)
	// CPU returns the cores that this node has used since the last call, and the number that it may use.
	CPU func() (used float64, cores int)
	// CPUQuota is the cores that a cgroup allows this node, or 0 for no limit.
	CPUQuota float64
	// Bar is called when the controller's leader finds this node unfit to lead. It must not block.
	Bar func(reason string)
	// MinPartitions, MaxPartitions and WantReplicas are sent with every heartbeat.
	MinPartitions, MaxPartitions, WantReplicas int
	// Advertise is this node's address, for log messages.
	Advertise string
	Log       *slog.Logger
}

// Sender sends this node's heartbeats, which report its load and its replicas, to the controller's leader. It adjusts
// the node's clock from the responses, and keeps the latest response, which says what only that leader knows about the
// cluster.
type Sender struct {
	conf         Config
	stall        stallMeter
	last         atomic.Pointer[Message]      // nil before the first heartbeat
	full         atomic.Pointer[[]fsm.NodeID] // see FullNodes
	sent, failed atomic.Uint64

	heartbeatTrip atomic.Int64 // duration of the last heartbeat; 0 if it failed or was local
	roundTrip     atomic.Int64 // see Message.RoundTrip

	// sending is a lock that serializes Send and guards the fields below it. It is a channel because it is held during
	// a call, and waiting for a sync.Mutex would stop the virtual clock of simulations.
	sending    chan struct{}
	recentCPU  recentMeter
	load       loadMeter
	sustained  sustainedMeter
	commits    int64 // the store's counters at the last heartbeat
	commitTime time.Duration

	mu          sync.Mutex
	filter      clockFilter
	response    Response
	respondedAt time.Time
	lostAt      time.Time // when a response last listed lost partitions
}

// NewSender returns a Sender. It sends nothing until Run or Send is called.
func NewSender(conf Config) *Sender {
	s := &Sender{conf: conf, sending: make(chan struct{}, 1)}
	s.updateFull(conf.Dir.Space())
	return s
}

// Run sends a heartbeat per interval until ctx ends. warnings returns Message.Warnings, and must not block. It is not
// part of Config, because some of its sources need the Sender.
func (s *Sender) Run(ctx context.Context, warnings func() []condition.Warning) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { s.stall.run(ctx, &s.conf.Clock.Patience) })
	wg.Go(func() { s.measureLinks(ctx) })

	for s.conf.Clock.AwaitTick(ctx, s.interval()) {
		s.Send(ctx, warnings)
	}
}

// interval returns the time between two heartbeats, which is longer while the controller's leader is overloaded.
func (s *Sender) interval() time.Duration {
	interval := Interval(s.conf.Meta.State())
	if s.LastResponse().Overloaded {
		return clock.OverloadedSpacing * interval
	}
	return interval
}

// Send sends one heartbeat, and waits up to MaxAge for the response. warnings is as in Run.
func (s *Sender) Send(ctx context.Context, warnings func() []condition.Warning) {
	s.sending <- struct{}{}
	defer func() { <-s.sending }()

	m := s.measure(warnings)
	s.last.Store(m)
	defer s.updateFull(m.Space)

	// A node that gets no responses is not ready, so it must also get those of a slow leader.
	ctx, cancel := context.WithTimeout(ctx, MaxAge)
	defer cancel()
	start := time.Now()
	wall := s.conf.Clock.Wall()
	resp, err := SendMethod.CallLeader(ctx, s.conf.Router, rpc.ControllerGroup, *m)

	// The leader's own heartbeat crosses no link, so its duration is not a round trip.
	var trip time.Duration
	if err == nil && resp.Node != m.Node {
		trip = max(time.Since(start), minMeasured)
	}
	s.heartbeatTrip.Store(int64(trip))

	if err != nil {
		s.failed.Add(1)
		return
	}
	s.conf.SawUptimes(resp.Uptimes)
	s.HandleResponse(resp, start, wall)
	s.sent.Add(1)
}

// measure builds a heartbeat. As a side effect it reads the clock, which must be read
// regularly to tell steps from drift. The caller holds s.sending.
func (s *Sender) measure(warnings func() []condition.Warning) *Message {
	dir := s.conf.Dir
	m := &Message{Node: s.conf.Router.Self(), Clock: s.conf.Clock.Time()}
	m.CPU, m.Cores = s.conf.CPU()
	m.Stall, m.MeanStall = s.stall.take()
	m.Patience = s.conf.Clock.Patience.Extra()
	m.RoundTrip = time.Duration(s.roundTrip.Swap(0))
	m.Free, _ = dir.Free() // 0 if unknown
	m.Space = dir.Space()
	m.Stores = s.conf.Stores()
	m.Warnings = warnings()
	m.Uptime = s.conf.Uptime()
	m.History = s.conf.History.Report()
	m.MinPartitions = s.conf.MinPartitions
	m.MaxPartitions = s.conf.MaxPartitions
	m.WantReplicas = s.conf.WantReplicas
	m.Offset, m.Against = s.ClockOffset()
	m.Load = s.load.add(m.CPU, time.Now())
	m.RecentCPU = s.recentCPU.add(m.CPU, time.Now())
	m.SustainedCPU = s.sustained.add(m.CPU, time.Now())
	m.Capacity = float64(m.Cores)
	if s.conf.CPUQuota > 0 {
		m.Capacity = min(m.Capacity, s.conf.CPUQuota)
	}

	// The store's counters cover only finished commits, so a disk that hangs would look idle. The age of
	// the commit in progress therefore counts too.
	commits, commitTime := dir.Commits()
	if n := commits - s.commits; n > 0 {
		m.Sync = (commitTime - s.commitTime) / time.Duration(n)
	}
	m.Sync = max(m.Sync, dir.Committing())
	s.commits = commits
	s.commitTime = commitTime

	s.conf.Source.Heartbeat(m)
	return m
}

// HandleResponse acts on the leader's response to a heartbeat. It stores the response, corrects this node's clock, and
// bars the node from leading if the leader finds it slow. start is when the heartbeat was sent, and wall is what the
// wall clock read at that moment.
func (s *Sender) HandleResponse(resp Response, start, wall time.Time) {
	// The leader is assumed to have read its clock halfway through the round trip.
	trip := time.Since(start)
	offset := wall.Add(trip / 2).Sub(resp.Clock.Std())
	sample := clockSample{at: start.Add(trip), trip: trip, offset: offset}

	precise := trip <= 2*clock.MaxSkew // the offset can be wrong by half of the round trip

	s.conf.History.Append(resp.History)

	s.mu.Lock()
	defer s.mu.Unlock()

	if resp.Unreachable && !s.response.Unreachable {
		s.conf.Log.Error(
			"other nodes cannot reach this node, so its heartbeats are ignored: check the address and the firewall",
			"advertise", s.conf.Advertise,
		)
	}
	if resp.Slow {
		s.conf.Bar("the controller reports that this node is slow, its clock is wrong or its disk is nearly full")
	}

	// The leader identifies a wrong clock by comparing it with the median. If too few nodes are up for
	// that, there is no comparison to wait for, and this node's clock is taken as it is.
	switch {
	case resp.Compared:
		s.conf.Clock.Correct(resp.Ahead)
	case resp.TooFew:
		s.conf.Clock.Settle()

		// A known offset normally stays, but it may be false. If the leader's clock jumps just after the third node has
		// crashed, that node's last report outvotes this node. The offset ends when the two clocks agree again.
		if resp.Node != s.conf.Router.Self() && precise && offset.Abs() <= clock.MaxSkew {
			s.conf.Clock.Correct(0)
		}
	}

	// A new controller leader lists no lost partitions until it has detected them. An empty list therefore replaces the
	// previous list only after PartitionTimeout, so that the partitions do not appear to have recovered.
	switch {
	case len(resp.Lost) > 0:
		s.lostAt = sample.at
	case sample.at.Sub(s.lostAt) < PartitionTimeout(s.conf.Meta.State()):
		resp.Lost = s.response.Lost
	}

	s.response = resp
	s.respondedAt = sample.at
	if precise {
		s.filter.add(resp.Node, sample)
	}
}

// FullNodes returns the nodes whose disks are full. While the controller has no leader, it can list only this node. It
// takes no lock, and the result must not be modified.
func (s *Sender) FullNodes() []fsm.NodeID { return *s.full.Load() }

// updateFull sets the result of FullNodes from the latest response and this node's own disk.
func (s *Sender) updateFull(own store.Space) {
	var full []fsm.NodeID
	if s.SinceResponse() < LeaderlessTimeout {
		full = slices.Clone(s.LastResponse().Full)
	}
	if self := s.conf.Router.Self(); own == store.SpaceFull && !slices.Contains(full, self) {
		full = append(full, self)
	}
	s.full.Store(&full)
}

// Last returns the latest heartbeat, or the zero value before the first heartbeat.
func (s *Sender) Last() Message {
	if last := s.last.Load(); last != nil {
		return *last
	}
	return Message{}
}

// LastResponse returns the latest response, or the zero value before the first response.
func (s *Sender) LastResponse() Response {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.response
}

// SinceResponse returns the age of the latest response, or 0 before the first response.
func (s *Sender) SinceResponse() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.respondedAt.IsZero() {
		return 0
	}
	return time.Since(s.respondedAt)
}

// ClockOffset returns how far this node's clock is ahead of the clock of the node against, which is the controller
// leader that responded last. The offset is wrong by at most half the shortest round trip of the last minute. Before
// the first response, the offset is 0 and against is this node.
func (s *Sender) ClockOffset() (offset time.Duration, against fsm.NodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.filter.offset(), cmp.Or(s.filter.from, s.conf.Router.Self())
}

// ClockOff reports whether a sample of the last minute proves that this node's clock differs from the controller
// leader's by more than 100 ms, which makes ties between teams unfair. A sample can be wrong by half of its round trip,
// so that much is subtracted first, and a slow link alone does not count.
func (s *Sender) ClockOff() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.filter.samples, func(c clockSample) bool {
		return c.offset.Abs()-c.trip/2 > 100*time.Millisecond
	})
}

// Counts returns how many heartbeats got a response, and how many did not.
func (s *Sender) Counts() (acknowledged, failed uint64) { return s.sent.Load(), s.failed.Load() }
