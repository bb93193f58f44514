package fsm

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Kind classifies an error. Values are sent between nodes that may run different releases: append
// new kinds and never reorder.
type Kind uint8

const (
	Internal             Kind = iota // unclassified; details are for operators only
	Invalid                          // the request can never succeed as written
	Unauthenticated                  // the token is missing or invalid
	Forbidden                        // the token does not allow this
	ClueLocked                       // the team has not unlocked the clue
	NotFound                         // the resource does not exist
	Conflict                         // the request conflicts with the current state
	HuntNotOpen                      // the hunt is a draft or has not started
	HuntPaused                       // the organizer paused the hunt
	HuntOver                         // the hunt ended or was closed
	AttemptsExhausted                // no attempts are left on this clue
	PreconditionFailed               // If-Match does not match the current version
	PreconditionRequired             // If-Match is missing
	TooLarge                         // a size limit is exceeded
	KeyReused                        // the idempotency key was used for a different request
	Cooldown                         // wait before the next attempt
	RateLimited                      // wait before the next request
	Overloaded                       // a queue is full; the request was not applied
	Unavailable                      // no quorum or no leader; the request was not applied
	OutcomeUnknown                   // the request may have been applied; retry with the same key
	Stale                            // matched under another hunt version; match again (internal to the cluster)
	NotLeader                        // this replica is not the leader; try another (internal to the cluster)
	HintNotAvailable                 // the hint cannot be taken before Error.At
	PoorFix                          // the position is less accurate than the clue allows
	NotThere                         // the clue takes guesses only near its location
	SkipNotAvailable                 // the clue cannot be skipped, or not before Error.At
	ClueClosed                       // the clue has closed, or the team has skipped it
	WouldFinish                      // the code would end the team's play, which the request forbids
	Moved                            // the partition does not own the slot (internal to the cluster)
	BudgetExceeded                   // the hunt has used its storage budget
	kindEnd
)

// Kinds is the number of kinds, for tables that must cover them all.
const Kinds = int(kindEnd)

var codes = [kindEnd]string{
	"internal", "invalid", "unauthenticated", "forbidden", "clue_locked", "not_found", "conflict",
	"hunt_not_open", "hunt_paused", "hunt_over", "attempts_exhausted", "precondition_failed",
	"precondition_required", "too_large", "key_reused", "cooldown", "rate_limited", "overloaded",
	"unavailable", "outcome_unknown", "stale", "not_leader", "hint_not_available",
	"poor_fix", "not_there",
	"skip_not_available", "clue_closed", "would_finish", "moved", "budget_exceeded",
}

// String returns the stable error code used in the API.
func (k Kind) String() string {
	if k >= kindEnd {
		return "internal"
	}
	return codes[k]
}

// Redirects reports whether k is one of the kinds with which nodes redirect each other. Clients see them
// as Unavailable.
func (k Kind) Redirects() bool { return k == Stale || k == NotLeader || k == Moved }

// KindByCode is the inverse of Kind.String; an unknown code is Internal.
func KindByCode(code string) Kind {
	for k, c := range codes {
		if c == code {
			return Kind(k)
		}
	}
	return Internal
}

// Error is an error with a Kind. Msg is shown to the client and says what is wrong and how to fix
// it.
type Error struct {
	Kind  Kind
	Msg   string
	After time.Duration // suggested retry delay; zero if there is none
	At    Time          // when a wait imposed by a game rule ends; otherwise zero
	// Leader is the node to try next after NotLeader; empty if unknown.
	Leader NodeID
}

func (e *Error) Error() string { return e.Msg }

// Errorf returns a new *Error. It does not wrap errors, because Msg is shown to users.
func Errorf(k Kind, format string, args ...any) *Error {
	return &Error{Kind: k, Msg: fmt.Sprintf(format, args...)}
}

// NotLeaderError returns a NotLeader error with a hint, which may be empty.
func NotLeaderError(leader NodeID) *Error {
	return &Error{Kind: NotLeader, Msg: "this node is not the leader", Leader: leader}
}

// AsError returns the first *Error in err's chain, or a new one with err's kind and text. This is
// the form in which errors are sent between nodes.
func AsError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	return &Error{Kind: KindOf(err), Msg: err.Error()}
}

// KindOf returns the kind of the first *Error in err's chain, or Internal if this release does not
// know that kind. Without an *Error, a canceled or expired context is OutcomeUnknown, because the
// operation may still complete, and any other error is Internal.
func KindOf(err error) Kind {
	if e, ok := errors.AsType[*Error](err); ok {
		if e.Kind >= kindEnd {
			return Internal
		}
		return e.Kind
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return OutcomeUnknown
	}
	return Internal
}
