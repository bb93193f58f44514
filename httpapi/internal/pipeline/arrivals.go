package pipeline

import (
	"context"
	"net/http"
	"runtime"
	"strings"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

const (
	// arrivalsPerCPU is how many steps of arriving clients may begin in one round of their pacer, for each CPU. A step
	// takes up to a millisecond, which is all that it can add to a step of a guess.
	arrivalsPerCPU = 1
	// arrivalWait is how long a step waits for its turn. The player app waits as long for a socket.
	arrivalWait = 20 * time.Second
)

// The kinds of steps. The pool serves tenants in turns, so each kind poses as one: a flood of new connections, which
// needs no token, can then take only half of the turns.
const (
	stepConnect = "connect" // a TLS handshake or, without TLS, the handshake of a socket
	stepState   = "state"   // what a stream does with a team that it has read; see admission.Pace
)

// arrivals makes the expensive steps of new clients wait behind the requests of connected ones.
//
// When a node dies, its phones arrive at the others within a second, and each costs as much as ten guesses. If they
// all ran at once, every guess would wait behind them. So only one step per CPU begins after each pass of the runtime
// over the readable sockets. The runtime makes that pass when it has nothing else to run. Arrivals thus get all idle
// CPU time, and a small share of a saturated node, without a rate that would have to be configured.
//
// Nothing is held once a step has begun, so a client that stalls delays only itself. The queue is bounded by the
// limit on connections, which closes those of the address that has the most.
type arrivals struct {
	queue *admission.Pool // chooses the steps of the next round fairly
	pacer *pacer
}

func newArrivals(p *pacer) *arrivals {
	queue := admission.NewPool(admission.PoolConfig{
		Name: "new connections", Size: arrivalsPerCPU * runtime.GOMAXPROCS(0), Wait: arrivalWait,
	})
	return &arrivals{queue: queue, pacer: p}
}

// await blocks until it is the turn of a step. The error is Overloaded, after arrivalWait or when ctx ends.
func (a *arrivals) await(ctx context.Context, step admission.Holder) error {
	lease, err := a.queue.Acquire(ctx, admission.Claim{Holder: step})
	if err != nil {
		return err
	}
	defer lease.Release()
	a.pacer.wait()
	return nil
}

// awaitHandshake blocks until it is the turn of a TLS handshake. Addresses take turns.
//
// After the loss of a node there may be thousands of them. A health probe must not wait behind them all, or the
// load balancer would remove this node too. It connects to the node's own address and so, unlike a browser, names no
// server (RFC 6066, section 3). Such handshakes have a queue of their own.
func (a *arrivals) awaitHandshake(ctx context.Context, address string, namesServer bool) error {
	step := admission.Holder{Tenant: stepConnect, Address: address}
	if namesServer {
		step.Hunt = "named"
	}
	return a.await(ctx, step)
}

// Pace implements admission.Pacer. The streams' tenants take turns, and then their addresses and teams.
func (a *arrivals) Pace(ctx context.Context) {
	step := admission.HolderOf(ctx)
	step.Tenant, step.Hunt = stepState, fsm.HuntID(step.Tenant)
	_ = a.await(ctx, step) // the read is done, so its result is used in any case
}

// awaitArrival makes the handshake of a socket wait for its turn, and returns the time that counts toward the
// request's admission.MaxWait. Other requests do not wait. The error is Overloaded.
func (c *Call) awaitArrival() (waited time.Duration, err error) {
	conn := connOf(c.R)
	if c.Route.Method != http.MethodGet || !strings.EqualFold(c.R.Header.Get("Upgrade"), "websocket") {
		return conn.waited(), nil
	}

	// With TLS, the connection has had its turn already. HTTP/2 has no header Upgrade, so a connection never has more
	// than one request that waits here. No wait counts against a socket: its client would only come back.
	if conn == nil || conn.paced == nil || c.R.TLS != nil {
		return 0, nil
	}
	return 0, conn.paced.arrivals.await(c.R.Context(), admission.Holder{Tenant: stepConnect, Address: c.Holder.Address})
}
