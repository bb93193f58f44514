package rpc

import (
	"context"
	"errors"
	"time"

	"cairn/cluster/internal/rpc/breaker"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
)

func errNoLeader() error {
	return &fsm.Error{
		Kind: fsm.Unavailable, Msg: "no leader with a quorum was reached in time; the request was not applied",
		After: time.Second,
	}
}

// LongOutage is the Error.After from which Unavailable is not retried. The cause outlasts the request, and retries
// would replace its message by that of a missing leader.
const LongOutage = time.Minute

// ReadError converts OutcomeUnknown to Unavailable, since a read has no effect.
func ReadError(err error) error {
	if err != nil && fsm.KindOf(err) == fsm.OutcomeUnknown {
		return errNoLeader()
	}
	return err
}

// History is what the attempts of one request have established. It enforces invariant 2 of the package: after an
// attempt whose outcome is unknown, the failure of a later one does not prove that nothing was applied.
type History struct {
	Once         bool // see Call.Once
	maybeApplied bool
}

// Record notes the error of an attempt, and reports whether the request should be retried. If not,
// final is its outcome. Moved is returned as it is; the history stays valid for the next partition.
func (h *History) Record(err error) (retry bool, final error) {
	if err == nil {
		return false, nil
	}

	switch kind := fsm.KindOf(err); {
	case kind == fsm.OutcomeUnknown && h.Once:
		return false, fsm.Errorf(fsm.OutcomeUnknown,
			"the leader did not report the outcome; check whether the change was applied before repeating it")

	case kind == fsm.OutcomeUnknown:
		// The request is idempotent, so a retry finds out what has happened.
		h.maybeApplied = true
		return true, nil

	case kind == fsm.Unavailable && fsm.AsError(err).After >= LongOutage && !h.maybeApplied:
		return false, err

	case kind == fsm.NotLeader, kind == fsm.Unavailable, errors.Is(err, transport.ErrUnsent):
		// This attempt had no effect, and another node or a later attempt may succeed.
		return true, nil

	case h.maybeApplied && kind == fsm.Overloaded:
		// Overloaded normally goes back to the client, as "not applied". Here that could be false.
		return true, nil

	case h.maybeApplied && !conclusive(kind) && kind != fsm.Moved:
		return false, fsm.Errorf(fsm.OutcomeUnknown,
			"an earlier attempt may have been applied; the last one was rejected: %v", err)
	}
	return false, err
}

// Timeout returns the outcome of a request that has no time left for another attempt.
func (h *History) Timeout() error {
	if h.maybeApplied {
		return fsm.Errorf(fsm.OutcomeUnknown, "no definite response before the deadline; retry with the same key")
	}
	return errNoLeader()
}

// conclusive reports whether a rejection also proves that no earlier attempt was applied. Most do, because the
// state machine would have returned the earlier attempt's result instead. That fails for a rejection that
// precedes the lookup of the idempotency key, and for one that the earlier attempt may itself have caused.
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

// errUndecodable is the error for a malformed response. The request may have been applied.
func errUndecodable(cause error) error {
	return fsm.Errorf(fsm.OutcomeUnknown, "the response of another node cannot be decoded: %v", cause)
}

// Unresponsive reports whether a call failed because its target was unreachable or did not respond
// in time. Errors that the target returned, and local limits, do not count.
func Unresponsive(err error) bool {
	return errors.Is(err, transport.ErrLost) || (errors.Is(err, transport.ErrUnsent) && !throttled(err))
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
