// Package rpc delivers requests to the leader of a Raft group, on this node or another.
//
// Components declare a [Method] and register its handler on the [Router]. The router guesses the
// leader, follows the hints in NotLeader errors, and retries with backoff until it has a definite
// result or the context ends. A circuit breaker per node fails calls to unresponsive nodes early.
//
// Invariants:
//  1. A request travels at most one hop. A node that does not lead returns a hint and never forwards.
//  2. Once an attempt may have taken effect, the router never reports that the request was not
//     applied. It returns a result that covers all attempts, or OutcomeUnknown.
package rpc

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"

	"cairn/cluster/delay"
	"cairn/cluster/internal/rpc/breaker"
	"cairn/cluster/internal/transport"
	"cairn/cluster/tracing"
	"cairn/fsm"
)

// ControllerGroup is the group ID of the controller.
const ControllerGroup uint32 = 0

// GroupOf returns the group ID of a partition.
func GroupOf(p fsm.PartitionID) uint32 { return uint32(p) + 1 }

// PartitionOf is the inverse of GroupOf. The group must not be ControllerGroup.
func PartitionOf(group uint32) fsm.PartitionID { return fsm.PartitionID(group - 1) }

// AttemptTimeout limits one attempt on another node.
const AttemptTimeout = 3 * time.Second

// Locator supplies the router's guesses at which node leads a group. Its results may be stale. It must not block.
type Locator interface {
	// Leader returns the leader known to this node's replica of a group, or "".
	Leader(group uint32) fsm.NodeID
	// Candidates returns a new slice of the nodes that may lead a group, the likeliest first.
	Candidates(group uint32) []fsm.NodeID
}

// Link is the part of [transport.Link] that the router uses.
type Link interface {
	Call(ctx context.Context, to fsm.NodeID, method uint8, group uint32, body []byte) ([]byte, error)
}

// Config configures a Router. All fields are required, and the functions must not block.
type Config struct {
	Self    fsm.NodeID
	Link    Link
	Locator Locator
	// Member reports whether a node is still a member. The circuit breaker forgets a node that is not.
	Member func(fsm.NodeID) bool
	Logger *slog.Logger
	// Patience returns the time by which this node extends its timeouts; see clock.Patience.
	Patience func() time.Duration
	// Forwarded is called after each attempt that was addressed to a partition's replica on another node. Its argument
	// is an element of ForwardResults.
	Forwarded func(result string)
	// Unresponsive is called when a node is unreachable or misses AttemptTimeout.
	Unresponsive func()
}

// Router holds the method table and routes calls. It is safe for concurrent use.
type Router struct {
	conf           Config
	methods        [256]method
	breakers       *breaker.Set
	controllerSeen atomic.Int64 // Unix nanoseconds

	mu    sync.Mutex
	hints map[uint32]fsm.NodeID // last known leader by group
}

// NewRouter returns a router whose background probes end with ctx, see Wait.
func NewRouter(ctx context.Context, conf Config) *Router {
	r := &Router{conf: conf, hints: map[uint32]fsm.NodeID{}}
	r.breakers = r.newBreakers(ctx)
	return r
}

// Wait blocks until the context of NewRouter has ended and all probes have returned.
func (r *Router) Wait() { r.breakers.Wait() }

// Self returns this node's ID.
func (r *Router) Self() fsm.NodeID { return r.conf.Self }

// Call describes a request for callers that need more control than Method gives.
type Call struct {
	// Local runs the request on this node. It returns NotLeader if the node does not lead.
	Local func(context.Context) error
	// Method and Body are sent to another node, and Decode reads its response.
	Method ID
	Body   []byte
	Decode func(body []byte) error
	// Remote, if set, replaces Method, Body and Decode. It applies its own timeout.
	Remote func(ctx context.Context, to fsm.NodeID) error
	// Once marks a request that is not idempotent. It is not retried after an unknown outcome.
	Once bool
	// Relocate, if set, returns the group to try next after the group from has rejected the request as Moved, which
	// happens when a split has given the request's slot to another partition. It may block for a bounded time. If
	// Relocate is nil, Route returns the rejection even if an earlier attempt may have been applied, which is correct
	// only for reads.
	Relocate func(ctx context.Context, from uint32) uint32
}

// Route runs a call on the leader of a group, retrying until there is a definite result. If ctx ends
// first, the error is Unavailable when no attempt can have taken effect, and OutcomeUnknown otherwise.
func (r *Router) Route(ctx context.Context, group uint32, c Call) (err error) {
	h := History{Once: c.Once}
	record := func(outcome error) (retry bool) {
		retry, err = h.Record(outcome)
		return retry
	}

	attempt := Attempt{Local: c.Local, Remote: c.Remote}
	if c.Remote == nil {
		attempt.Remote = func(ctx context.Context, to fsm.NodeID) error { return r.callRemote(ctx, group, to, c) }
	}

	// Retry finds the leader of one group. This loop moves on to another group after a split.
	for moves := 0; r.Retry(ctx, group, attempt, record); moves++ {
		if err == nil || c.Relocate == nil || fsm.KindOf(err) != fsm.Moved {
			return err
		}

		from := group
		group = c.Relocate(ctx, from)
		if ctx.Err() != nil || (group == from && !delay.Backoff(ctx, moves)) {
			break
		}
	}
	return h.Timeout()
}

// Attempt holds the two ways to run a request once; see the fields of Call with the same names. Unlike Call, it has no
// field that is passed to the transport, so the compiler can keep the functions, and what they capture, on the caller's
// stack.
type Attempt struct {
	Local  func(context.Context) error
	Remote func(ctx context.Context, to fsm.NodeID) error
}

// Retry runs attempts on the nodes that may lead a group, and passes the error of each attempt, nil included, to again.
// It returns true as soon as again returns false, and false if ctx ends first. It is the inner loop of Route, for
// callers that keep a History for each of several requests.
func (r *Router) Retry(ctx context.Context, group uint32, a Attempt, again func(error) bool) bool {
	var s search
	for {
		to := s.next(func(n int) fsm.NodeID { return r.guess(group, n, s.failed) })
		err := r.try(ctx, group, to, a)

		// Remember what the attempt shows about the leader, for this search and for later calls.
		if err == nil {
			r.SetHint(group, to)
		} else if kind := fsm.KindOf(err); kind == fsm.NotLeader {
			s.redirect(to, fsm.AsError(err).Leader)
			peerNamesControllerLeader := group == ControllerGroup && s.hint != "" && to != r.conf.Self
			if peerNamesControllerLeader {
				r.controllerSeen.Store(time.Now().UnixNano())
			}
			r.SetHint(group, s.hint)
		} else if kind == fsm.OutcomeUnknown || kind == fsm.Unavailable || errors.Is(err, transport.ErrUnsent) {
			r.SetHint(group, "")
			s.failed = to
		}

		if !again(err) {
			return true
		}
		if !s.pause(ctx) {
			return false
		}
	}
}

// try makes one attempt on the node to, which may be this node. It returns Unavailable if to is empty.
func (r *Router) try(ctx context.Context, group uint32, to fsm.NodeID, a Attempt) (err error) {
	if to == "" {
		return fsm.Errorf(fsm.Unavailable, "no replica of this group is known yet")
	}

	ctx, span := tracing.Start(ctx, "attempt")
	defer func() { tracing.End(span, err) }()
	if span.IsRecording() {
		span.SetAttributes(attribute.String("cairn.node", string(to)))
		if group != ControllerGroup {
			span.SetAttributes(attribute.Int("cairn.partition", int(PartitionOf(group))))
		}
	}

	if to == r.conf.Self {
		return a.Local(ctx) // needs no timeout: a leader either commits or steps down
	}
	err = a.Remote(ctx, to)
	if group != ControllerGroup { // heartbeats would dominate the count
		r.conf.Forwarded(forwardResult(ctx, err))
	}
	return err
}

// guess returns the n-th guess at a group's leader, or "" if no replica of the group is known. Guess 0 is the known
// leader, if there is such a node. The other guesses rotate through the Locator's candidates.
//
// They avoid failed, the node on which the last attempt failed. A silent node takes seconds to fail again, and its
// breaker is still closed if the attempt used Await, which bypasses the breaker.
func (r *Router) guess(group uint32, n int, failed fsm.NodeID) fsm.NodeID {
	if n == 0 {
		if leader := r.knownLeader(group); leader != "" {
			return leader
		}
	}

	nodes := r.conf.Locator.Candidates(group)
	if len(nodes) == 0 {
		return ""
	}

	// Skip nodes whose breaker is open. A call to such a node is not even sent, but its failure would still cost a
	// pause.
	for i := range nodes {
		if to := nodes[(n+i)%len(nodes)]; to != failed && !r.breakers.Open(to) {
			return to
		}
	}
	return nodes[n%len(nodes)]
}

// knownLeader returns the leader known to the local replica or from the last call, or "".
func (r *Router) knownLeader(group uint32) fsm.NodeID {
	if leader := r.conf.Locator.Leader(group); leader != "" {
		return leader
	}
	return r.Hint(group)
}

// Hint returns the leader of a group as of the last call, or "".
func (r *Router) Hint(group uint32) fsm.NodeID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.hints[group]
}

// SetHint records the node that is believed to lead a group. An empty leader forgets the hint. The next call tries that
// node first, unless this node's own replica of the group knows a leader.
func (r *Router) SetHint(group uint32, leader fsm.NodeID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hints[group] = leader
}

// ControllerLeaderSeen returns when another node last named a controller leader in a hint, or the Unix epoch if no node
// has. A node that hears from no controller leader uses it to tell whether it is cut off, or the controller has no
// leader at all.
func (r *Router) ControllerLeaderSeen() time.Time { return time.Unix(0, r.controllerSeen.Load()) }

// search is the state of one request's search for a leader. It chooses the next node to try: the leader that the last
// NotLeader error named, which is called a hint, or else the next guess. Hints are needed because the leader of a
// moving partition may not be among the guesses. They can form a cycle, as when a names b and b names a, so at most
// maxHops hints are followed in a row.
type search struct {
	hint    fsm.NodeID
	failed  fsm.NodeID // the node of the last attempt, if it was unavailable
	guesses int
	hops    int           // hints followed since the last guess
	waited  time.Duration // total of all pauses so far
}

const maxHops = 2

// next returns the node for the next attempt. It calls guess with the number of earlier guesses.
func (s *search) next(guess func(n int) fsm.NodeID) fsm.NodeID {
	to := s.hint
	s.hint = ""
	if to != "" && s.hops < maxHops {
		s.hops++
		return to
	}
	s.hops = 0
	s.guesses++
	return guess(s.guesses - 1)
}

// pause waits before the next guess, but not before following a hint. It returns false if ctx ends first. A pause is at
// most about as long as all earlier pauses together, so a short outage, such as a split, delays no request by much more
// than twice the outage's duration.
func (s *search) pause(ctx context.Context) bool {
	if s.hint != "" && s.hops < maxHops {
		return ctx.Err() == nil
	}
	d := delay.Jitter(s.waited)
	s.waited += d
	return delay.Sleep(ctx, d)
}

// redirect records that the node from returned NotLeader and named hint as the leader. A node that names itself is not
// followed.
func (s *search) redirect(from, hint fsm.NodeID) {
	s.failed = ""
	if hint != from {
		s.hint = hint
	}
}
