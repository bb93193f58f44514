package client

import (
	"errors"
	"fmt"

	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

var (
	// ErrUnreachable means that no node could be reached. The request was not applied.
	ErrUnreachable = errors.New("no node could be reached")
	// ErrLost means that the connection broke or timed out after a write may have been sent. The
	// write may have been applied.
	ErrLost = errors.New("the connection was lost before the response arrived")
	// ErrStalled means that retries made no progress for Client.GiveUp.
	ErrStalled = errors.New("no result for too long")
	// ErrKeyWasWrong is what Client.Confirming returns to repeat a request with [Revoke]. No call returns it.
	ErrKeyWasWrong = errors.New("the key was wrong")
)

// ResultsChangeOf returns the effect of a change that was rejected because it needs [Confirm]. If it has a Rejudge,
// [Revoke] is the other way to go on. It returns nil for any other error.
func ResultsChangeOf(err error) *rest.ResultsChange {
	if e, ok := errors.AsType[*show.ResultsChangeError](err); ok {
		return e.Change
	}
	return nil
}

// transportError is a failure below HTTP.
type transportError struct {
	sentinel error
	kind     fsm.Kind
	addr     string
	cause    error
}

func (e *transportError) Error() string {
	return fmt.Sprintf("%s: %v: %v", e.addr, e.sentinel, e.cause)
}

// Unwrap returns the sentinel, an error with the kind for fsm.KindOf, and the cause.
func (e *transportError) Unwrap() []error {
	return []error{e.sentinel, fsm.Errorf(e.kind, "%s", e.sentinel), e.cause}
}

// unreachable wraps the failure of a request that cannot have changed anything.
func unreachable(addr string, cause error) error {
	return &transportError{ErrUnreachable, fsm.Unavailable, addr, cause}
}

// lost wraps the failure of a write that may have been applied.
func lost(addr string, cause error) error {
	return &transportError{ErrLost, fsm.OutcomeUnknown, addr, cause}
}
