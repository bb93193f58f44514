package command

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"cairn/cluster/backup"
	"cairn/fsm"
	"cairn/httpapi/server"
)

// Exit codes. Scripts depend on them, so their meaning never changes.
const (
	ExitOK          = 0 // success
	ExitFailed      = 1 // any other failure; retrying does not help
	ExitUsage       = 2 // invalid command line; nothing was attempted
	ExitNotFound    = 3 // the resource does not exist
	ExitRejected    = 4 // not permitted, or in conflict with the current state
	ExitUnavailable = 5 // not applied; safe to retry later
	ExitUnknown     = 6 // may have been applied; retry with the same key
)

// ExitByKind returns the exit code for a kind of error.
func ExitByKind(kind fsm.Kind) int {
	switch kind.Info().Status {
	case http.StatusNotFound:
		return ExitNotFound
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusConflict, http.StatusPreconditionFailed,
		http.StatusPreconditionRequired, http.StatusTooManyRequests:
		return ExitRejected
	case http.StatusServiceUnavailable:
		return ExitUnavailable
	case http.StatusGatewayTimeout:
		return ExitUnknown
	}
	return ExitFailed
}

// usageError is an invalid command line.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

// Usagef returns an error for an invalid command line, whose exit code is ExitUsage.
func Usagef(format string, args ...any) error {
	return &usageError{fmt.Errorf(format, args...)}
}

// ExitCode returns the process's exit code for an error of Run.
func ExitCode(err error) int {
	if err == nil {
		return ExitOK
	}
	if _, ok := errors.AsType[*usageError](err); ok || errors.Is(err, backup.ErrNeedsRecipient) {
		return ExitUsage
	}
	return cmp.Or(server.ExitCode(err), ExitByKind(fsm.KindOf(err)))
}
