package fsm

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Error is an error with a Kind. Msg is shown to the client and says what is wrong and how to fix
// it.
type Error struct {
	Kind  Kind          `cbor:"1,keyasint,omitempty"`
	Msg   string        `cbor:"2,keyasint,omitempty"`
	After time.Duration `cbor:"3,keyasint,omitempty"` // suggested retry delay; zero if there is none
	At    Time          `cbor:"4,keyasint,omitempty"` // when a wait imposed by a game rule ends; otherwise zero
	// Leader is the node to try next after NotLeader; empty if unknown.
	Leader NodeID `cbor:"5,keyasint,omitempty"`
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
		return e.Kind.orInternal()
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return OutcomeUnknown
	}
	return Internal
}
