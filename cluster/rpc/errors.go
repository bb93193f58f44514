package rpc

import (
	"context"
	"errors"
	"time"

	"cairn/cluster/rpc/breaker"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/wire"
)

func errNoLeader() error {
	return &fsm.Error{Kind: fsm.Unavailable, Msg: "no leader with a quorum was reached in time; the request was not applied", After: time.Second}
}

// ReadError converts OutcomeUnknown to Unavailable, since a read has no effect.
func ReadError(err error) error {
	if err != nil && fsm.KindOf(err) == fsm.OutcomeUnknown {
		return errNoLeader()
	}
	return err
}

// conclusive reports whether a rejection also proves that no earlier attempt was applied. It does
// not if it precedes deduplication, or if an earlier attempt may have caused it.
func conclusive(k fsm.Kind) bool {
	return k != fsm.Unauthenticated && k != fsm.PreconditionFailed && k != fsm.Internal && k != fsm.Moved
}

// Inconclusive returns a state machine's rejection if it says nothing about earlier attempts, and
// nil otherwise. A Call returns it as its error so that Route can report OutcomeUnknown.
func Inconclusive(rejection *fsm.Error) error {
	if rejection == nil || conclusive(rejection.Kind) {
		return nil
	}
	return rejection
}

// FinishResponse ends the decoding of a response to a write. A malformed response yields
// OutcomeUnknown, because the write may have been applied.
func FinishResponse(r *wire.Reader) error {
	if err := r.Done(); err != nil {
		return fsm.Errorf(fsm.OutcomeUnknown, "the leader's response cannot be decoded: %v", err)
	}
	return nil
}

// Unresponsive reports whether a call failed because its target was unreachable or did not respond
// in time. Errors that the target returned, and local limits, do not count.
func Unresponsive(err error) bool {
	return errors.Is(err, transport.ErrLost) || errors.Is(err, transport.ErrUnsent) && !throttled(err)
}

// throttled reports whether a local limit prevented a call. That is no sign of life either: the
// limit is usually reached because the target has stopped responding.
func throttled(err error) bool {
	return errors.Is(err, transport.ErrUnsent) && fsm.KindOf(err) == fsm.Overloaded
}

// ForwardResults are the values passed to Config.Forwarded. "cut_off" means that the circuit breaker
// was open; "refused" covers rejections by the target and calls that never left this node.
var ForwardResults = []string{"ok", "not_leader", "unreachable", "lost", "refused", "cut_off"}

func forwardResult(ctx context.Context, err error) string {
	switch {
	case err == nil:
		return "ok"
	case throttled(err), errors.Is(err, transport.ErrUnsent) && ctx.Err() != nil:
		return "refused"
	case errors.Is(err, breaker.ErrOpen):
		return "cut_off"
	case errors.Is(err, transport.ErrUnsent):
		return "unreachable"
	case fsm.KindOf(err) == fsm.NotLeader:
		return "not_leader"
	case fsm.KindOf(err) == fsm.OutcomeUnknown:
		return "lost"
	}
	return "refused"
}
