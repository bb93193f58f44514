// Package breaker is a circuit breaker for calls between nodes.
//
// A failed call, or a period without responses, makes a node suspect. It is then probed while calls
// continue. Only if the probe fails too does the breaker open: calls in flight are canceled, so that
// their callers can try another node, and new calls fail without being sent. An open breaker keeps
// probing and closes on the first response. There is no half-open state, so no request serves as a trial.
//
//	healthy --failure or silence--> suspect --probe fails--> open
//	   ^                               |                       |
//	   +----------- response ----------+------- response ------+
//
// A node that responds to probes is never cut off, however slow one of its partitions is. The deadlines of the calls
// handle a slow partition.
package breaker

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"cairn/fsm"
)

const (
	// SuspectAfter is how long calls may be in flight without any response.
	SuspectAfter = 500 * time.Millisecond
	// ProbeTimeout is how long a suspect node has to respond. It grows to twice the latency of the
	// last probe, up to maxProbeTimeout.
	ProbeTimeout    = 500 * time.Millisecond
	maxProbeTimeout = 3 * time.Second
	// The interval between the probes of an open breaker doubles within these bounds.
	minProbeInterval = 100 * time.Millisecond
	maxProbeInterval = 2 * time.Second
	// latencyWeight is the weight of a new sample in the moving average of latency.
	latencyWeight = 0.1
	// latencyHalfLife decays the average of an idle node, so that a once slow node is tried again.
	latencyHalfLife = 5 * time.Second
)

// ErrOpen means that a call was not sent because the breaker is open.
var ErrOpen = fsm.Errorf(fsm.Unavailable, "the node is not responding; the request was not sent")

// Config configures a Set. Only Probe is required.
type Config struct {
	// Probe checks that a node's process responds.
	Probe func(ctx context.Context, node fsm.NodeID) error
	// Failed reports whether an error suggests that the node is down. By default, every error does.
	Failed func(error) bool
	// Throttled reports whether an error comes from a local limit, and so says nothing about the node. By default, no
	// error does.
	Throttled func(error) bool
	// Member reports whether a node is still a member of the cluster. The Set stops probing a node that is not, and
	// forgets it. By default, every node is a member.
	Member func(node fsm.NodeID) bool
	// Patience returns a time that is added to SuspectAfter and to the timeouts of probes. By default, it is 0.
	Patience func() time.Duration
	// Opened and Closed are called when a node's breaker opens and closes. They must not block.
	Opened, Closed func(node fsm.NodeID)
}

func (c Config) withDefaults() Config {
	if c.Failed == nil {
		c.Failed = func(error) bool { return true }
	}
	if c.Throttled == nil {
		c.Throttled = func(error) bool { return false }
	}
	if c.Member == nil {
		c.Member = func(fsm.NodeID) bool { return true }
	}
	if c.Patience == nil {
		c.Patience = func() time.Duration { return 0 }
	}
	if c.Opened == nil {
		c.Opened = func(fsm.NodeID) {}
	}
	if c.Closed == nil {
		c.Closed = func(fsm.NodeID) {}
	}
	return c
}

// Set holds a breaker for each node that has been called. It is safe for concurrent use.
type Set struct {
	conf  Config
	ctx   context.Context
	tasks sync.WaitGroup

	mu     sync.Mutex
	nodes  map[fsm.NodeID]*node
	closed bool
}

type state uint8

const (
	healthy state = iota
	suspect
	open
)

// node is the breaker of one node. It is guarded by the Set's mutex.
type node struct {
	id           fsm.NodeID
	state        state
	calls        map[*activeCall]struct{}
	lastResponse time.Time
	silentSince  time.Time     // last response, or when calls became pending
	latency      time.Duration // moving average
	probeLatency time.Duration
	timer        *time.Timer // runs checkSilence; nil when idle
}

type activeCall struct{ cancel context.CancelFunc }

// New returns a Set whose probes end with ctx.
func New(ctx context.Context, conf Config) *Set {
	s := &Set{conf: conf.withDefaults(), ctx: ctx, nodes: map[fsm.NodeID]*node{}}
	context.AfterFunc(ctx, s.stop)
	return s
}

func (s *Set) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, n := range s.nodes {
		n.stopTimer()
	}
}

// Wait blocks until the context of New has ended and all probes have returned.
func (s *Set) Wait() {
	<-s.ctx.Done()
	s.stop() // no probe starts after this
	s.tasks.Wait()
}

// Do runs call, which is a call to the node to, with a timeout of limit, and returns the call's error. If the node's
// breaker is open, Do returns ErrOpen without running the call. If the breaker opens during the call, the call's
// context is canceled and its outcome is unknown.
func (s *Set) Do(ctx context.Context, to fsm.NodeID, limit time.Duration, call func(context.Context) error) error {
	callCtx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	active := &activeCall{cancel: cancel}
	n, started, err := s.begin(to, active)
	if err != nil {
		return err
	}
	err = call(callCtx)
	s.end(n, active, started, s.outcome(ctx, err))
	return err
}

// begin registers a call as in flight, and returns the target's breaker and the call's start time. It returns ErrOpen
// if the breaker is open.
func (s *Set) begin(to fsm.NodeID, call *activeCall) (*node, time.Time, error) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()

	n := s.nodes[to]
	if n == nil {
		n = &node{id: to, calls: map[*activeCall]struct{}{}}
		s.nodes[to] = n
	}
	if n.state == open {
		return nil, now, ErrOpen
	}

	// A node that had nothing to respond to was not silent.
	if len(n.calls) == 0 {
		n.silentSince = now
	}
	n.calls[call] = struct{}{}
	if n.timer == nil && !s.closed {
		n.timer = time.AfterFunc(SuspectAfter, func() { s.checkSilence(n) })
	}
	return n, now, nil
}

func (s *Set) end(n *node, call *activeCall, started time.Time, out outcome) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(n.calls, call)
	switch out {
	case failed:
		s.markSuspect(n)
	case responded:
		n.latency = n.decayedLatency(now)
		n.lastResponse = now
		n.silentSince = now
		n.latency += time.Duration(latencyWeight * float64(now.Sub(started)-n.latency))
	}
}

// outcome is what a call shows about its target.
type outcome uint8

const (
	inconclusive outcome = iota // the caller gave up, or the call was not sent
	responded                   // with a result or a rejection
	failed
)

func (s *Set) outcome(ctx context.Context, err error) outcome {
	switch {
	case err != nil && s.conf.Throttled(err):
		return inconclusive
	case err == nil || !s.conf.Failed(err):
		return responded
	case ctx.Err() != nil:
		return inconclusive
	}
	return failed
}

// checkSilence marks a node as suspect if it has calls in flight and has been silent for SuspectAfter.
func (s *Set) checkSilence(n *node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n.stopTimer()
	if s.closed || len(n.calls) == 0 {
		return
	}
	wait := SuspectAfter + s.conf.Patience() - time.Since(n.silentSince)
	if wait <= 0 {
		s.markSuspect(n)
		wait = SuspectAfter
	}
	n.timer = time.AfterFunc(wait, func() { s.checkSilence(n) })
}

// stopTimer cancels the pending run of checkSilence, if any. The caller holds the Set's mutex.
func (n *node) stopTimer() {
	if n.timer != nil {
		n.timer.Stop()
		n.timer = nil
	}
}

// markSuspect makes a healthy node suspect and starts probing it. A node in another state is already being probed. The
// caller holds mu.
func (s *Set) markSuspect(n *node) {
	if n.state != healthy || s.closed {
		return
	}
	n.state = suspect
	s.tasks.Go(func() { s.probe(n) })
}

// probe sends probes to a suspect node until the node responds or is no longer a member. It opens the breaker when a
// probe fails or is late, and closes it on a response. A late probe is not canceled when the next probe starts, and its
// response still counts, because the node may just be distant.
func (s *Set) probe(n *node) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()

	responses := make(chan time.Duration, 1)
	for interval := minProbeInterval; ; interval = min(2*interval, maxProbeInterval) {
		sent := time.Now()
		probeFailed := make(chan struct{})
		s.tasks.Go(func() {
			if !s.probeOnce(ctx, n, responses) {
				close(probeFailed)
			}
		})
		if s.await(n, responses, probeFailed, s.probeTimeout(n)) {
			return
		}

		// The probe has failed or is late. Open the breaker, or keep it open.
		if !s.open(n, sent) {
			return
		}
		if !s.conf.Member(n.id) {
			s.forget(n)
			return
		}

		// Pause before the next probe. A late response to an earlier probe still closes the breaker.
		if s.await(n, responses, nil, interval/2+rand.N(interval/2)) {
			return
		}
	}
}

// probeOnce sends one probe and reports whether the node responded. If so, it sends the probe's latency to responses,
// unless that channel is full.
func (s *Set) probeOnce(ctx context.Context, n *node, responses chan<- time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, maxProbeTimeout+s.conf.Patience())
	defer cancel()
	sent := time.Now()
	if s.conf.Probe(ctx, n.id) != nil {
		return false
	}
	select {
	case responses <- time.Since(sent):
	default:
	}
	return true
}

// await waits for the response to a probe, and closes the breaker if a response arrives. It returns true if probing is
// finished, because the node has responded or the Set has stopped. It returns false if the timeout passes or
// probeFailed is closed first.
func (s *Set) await(n *node, responses <-chan time.Duration, probeFailed <-chan struct{}, timeout time.Duration) bool {
	select {
	case <-probeFailed:
		return false
	case took := <-responses:
		s.recordProbeLatency(n, took)
		s.close(n)
		return true
	case <-s.ctx.Done():
		return true
	case <-time.After(timeout):
		return false
	}
}

// recordProbeLatency stores how long a probe took, which sets the timeout of the node's next probe. A slow probe may
// only have waited for a paused node to resume, and then says nothing about the node's distance. After a slow probe,
// the node is therefore probed again, and the second latency is stored if that probe succeeds.
func (s *Set) recordProbeLatency(n *node, took time.Duration) {
	if took > ProbeTimeout {
		again := time.Now()
		ctx, cancel := context.WithTimeout(s.ctx, took)
		defer cancel()
		if s.conf.Probe(ctx, n.id) == nil {
			took = time.Since(again)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	n.probeLatency = took
}

func (s *Set) probeTimeout(n *node) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return min(max(ProbeTimeout, 2*n.probeLatency), maxProbeTimeout) + s.conf.Patience()
}

// open handles the failure of the probe that was sent at the time sent. It opens the breaker, cancels the calls in
// flight and returns true. But if a call has got a response since that time, only the probe was lost: the breaker
// closes, and open returns false.
func (s *Set) open(n *node, sent time.Time) bool {
	s.mu.Lock()
	if n.lastResponse.After(sent) {
		s.mu.Unlock()
		s.close(n)
		return false
	}

	was := n.state
	n.state = open
	for call := range n.calls {
		call.cancel()
	}
	s.mu.Unlock()

	if was != open {
		s.conf.Opened(n.id)
	}
	return true
}

func (s *Set) close(n *node) {
	s.mu.Lock()
	was := n.state
	n.state = healthy
	s.mu.Unlock()
	if was == open {
		s.conf.Closed(n.id)
	}
}

func (s *Set) forget(n *node) {
	s.mu.Lock()
	n.stopTimer()
	delete(s.nodes, n.id)
	s.mu.Unlock()
	s.conf.Closed(n.id)
}

// Open reports whether a node's breaker is open.
func (s *Set) Open(id fsm.NodeID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.nodes[id]
	return n != nil && n.state == open
}

// Count returns the number of open breakers.
func (s *Set) Count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	count := 0
	for _, n := range s.nodes {
		if n.state == open {
			count++
		}
	}
	return count
}

// Less reports whether node a is likely to respond sooner than node b. It compares the states of their breakers, then
// their calls in flight times their average latency, then their calls in flight alone.
func (s *Set) Less(a, b fsm.NodeID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	x := s.load(a)
	y := s.load(b)
	if x.state != y.state {
		return x.state < y.state
	}
	if x.cost != y.cost {
		return x.cost < y.cost
	}
	return x.inFlight < y.inFlight
}

// decayedLatency returns the node's average latency, halved for each latencyHalfLife since its last response.
func (n *node) decayedLatency(now time.Time) time.Duration {
	return n.latency >> min(max(now.Sub(n.lastResponse)/latencyHalfLife, 0), 62)
}

type load struct {
	state    state
	cost     time.Duration
	inFlight int
}

func (s *Set) load(id fsm.NodeID) load {
	n := s.nodes[id]
	if n == nil {
		return load{}
	}
	return load{n.state, time.Duration(len(n.calls)+1) * n.decayedLatency(time.Now()), len(n.calls)}
}
