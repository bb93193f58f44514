package cluster

import (
	"context"
	"time"

	"cairn/cluster/rpc"
	"cairn/cluster/transport"
	"cairn/fsm"
)

// fitness is what a node says of itself when it may be given a leadership.
type fitness uint8

const (
	absent fitness = iota // it does not answer, or is about to stop
	unfit                 // it is slow, or cannot be reached by most: only if nobody else can
	fit
)

// fitness asks a member, which has so long to answer.
func (n *Node) fitness(id fsm.NodeID, within time.Duration) fitness {
	ctx, cancel := context.WithTimeout(n.ctx, within)
	defer cancel()
	answer, err := n.link.Call(transport.Urgent(ctx), id, uint8(rpc.IDPing), rpc.ControllerGroup, nil)
	switch {
	case err != nil || len(answer) > 0 && answer[0] == byte(absent):
		return absent
	case len(answer) > 0:
		return unfit
	}
	return fit
}

// serveHello answers with nothing, or with this node's fitness if that is less than fit.
func (n *Node) serveHello() []byte {
	switch {
	case n.stopping.Load():
		return []byte{byte(absent)}
	case n.reports.unfit():
		return []byte{byte(unfit)}
	}
	return nil
}
