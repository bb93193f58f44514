package rpc

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/internal/rpc/breaker"
	"cairn/fsm"
)

// PingTimeout is how long a node has to respond to Ping.
const PingTimeout = 500 * time.Millisecond

// Ping checks that a node's process responds within PingTimeout, and returns nil if it does. It bypasses the circuit
// breaker, and so also tries a node to which other calls are no longer sent.
func (r *Router) Ping(ctx context.Context, to fsm.NodeID) error {
	return r.PingWithin(ctx, to, PingTimeout)
}

// PingWithin is Ping with another timeout.
func (r *Router) PingWithin(ctx context.Context, to fsm.NodeID, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return r.ping(ctx, to)
}

func (r *Router) ping(ctx context.Context, to fsm.NodeID) error {
	_, err := r.conf.Link.Call(ctx, to, uint8(IDPing), ControllerGroup, nil)
	return err
}

// startupGrace is how long after this node's start an open breaker is no cause for a warning. The node's peers may
// still be starting too, or may reject its calls until they have learned that it has joined.
const startupGrace = 10 * time.Second

func (r *Router) newBreakers(ctx context.Context) *breaker.Set {
	log, started := r.conf.Logger, time.Now()
	opened := func(id fsm.NodeID) {
		if time.Since(started) < startupGrace {
			log.Info("member does not respond yet; circuit breaker opened", "member", id)
			return
		}
		log.Warn("member is unresponsive; circuit breaker opened", "member", id)
	}

	return breaker.New(ctx, breaker.Config{
		Probe: func(ctx context.Context, to fsm.NodeID) error {
			if err := r.ping(ctx, to); Unresponsive(err) {
				return err
			}
			return nil // a rejection is a response too
		},
		Failed:    Unresponsive,
		Throttled: throttled,
		Member:    r.conf.Member,
		Patience:  r.conf.Patience,
		Opened:    opened,
		Closed:    func(id fsm.NodeID) { log.Info("member responds again; circuit breaker closed", "member", id) },
	})
}

// Breakers returns the circuit breakers of all nodes that have been called.
func (r *Router) Breakers() *breaker.Set { return r.breakers }

// callRemote sends a call's Method and Body to another node, once, and passes the response to the call's Decode. The
// call ends after AttemptTimeout and Config.Patience. If the node's circuit breaker is open, because it has stopped
// responding, nothing is sent and the error is breaker.ErrOpen.
func (r *Router) callRemote(ctx context.Context, group uint32, to fsm.NodeID, c Call) error {
	err := r.breakers.Do(ctx, to, AttemptTimeout+r.conf.Patience(), func(ctx context.Context) error {
		body, err := r.conf.Link.Call(ctx, to, uint8(c.Method), group, c.Body)
		if err != nil {
			return err
		}
		return c.Decode(body)
	})
	if Unresponsive(err) && ctx.Err() == nil { // the caller's own deadline is not the target's fault
		r.conf.Unresponsive()
	}
	return err
}

// PickReplica chooses another node with a replica of a group, for a call that any replica can serve. It draws two nodes
// at random and takes the less loaded. That balances nearly as well as taking the least loaded node of all, and keeps
// the callers from all choosing the same node (Mitzenmacher, 2001). It returns "" if no other node has a replica, or if
// the chosen node's breaker is open.
func (r *Router) PickReplica(group uint32) fsm.NodeID {
	nodes := slices.DeleteFunc(r.conf.Locator.Candidates(group), func(id fsm.NodeID) bool { return id == r.conf.Self })
	if len(nodes) == 0 {
		return ""
	}

	i := rand.IntN(len(nodes))
	to := nodes[i]
	if len(nodes) > 1 {
		// The offset of 1 to len(nodes)-1 makes the second choice differ from the first.
		if other := nodes[(i+1+rand.IntN(len(nodes)-1))%len(nodes)]; r.breakers.Less(other, to) {
			to = other
		}
	}

	if r.breakers.Open(to) {
		return ""
	}
	return to
}
