package command

import (
	"cmp"
	"errors"
	"fmt"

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

// ExitByKind maps error kinds to exit codes. A kind without an entry exits 1.
var ExitByKind = [fsm.Kinds]int{
	fsm.Internal:             ExitFailed,
	fsm.Invalid:              ExitFailed,
	fsm.Unauthenticated:      ExitRejected,
	fsm.Forbidden:            ExitRejected,
	fsm.ClueLocked:           ExitRejected,
	fsm.NotFound:             ExitNotFound,
	fsm.Conflict:             ExitRejected,
	fsm.HuntNotOpen:          ExitRejected,
	fsm.HuntPaused:           ExitRejected,
	fsm.HuntOver:             ExitRejected,
	fsm.AttemptsExhausted:    ExitRejected,
	fsm.PreconditionFailed:   ExitRejected,
	fsm.PreconditionRequired: ExitRejected,
	fsm.TooLarge:             ExitFailed,
	fsm.KeyReused:            ExitFailed,
	fsm.Cooldown:             ExitRejected,
	fsm.SkipNotAvailable:     ExitRejected,
	fsm.ClueClosed:           ExitRejected,
	fsm.WouldFinish:          ExitRejected,
	fsm.BudgetExceeded:       ExitRejected,
	fsm.HintNotAvailable:     ExitRejected,
	fsm.PoorFix:              ExitRejected,
	fsm.NotThere:             ExitRejected,
	fsm.RateLimited:          ExitRejected,
	fsm.Overloaded:           ExitUnavailable,
	fsm.Unavailable:          ExitUnavailable,
	fsm.OutcomeUnknown:       ExitUnknown,
}

// usageError is an invalid command line.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

func Usagef(format string, args ...any) error {
	return &usageError{fmt.Errorf(format, args...)}
}

// ExitCode returns the process's exit code for an error of Run.
func ExitCode(err error) int {
	if err == nil {
		return ExitOK
	}
	if _, ok := errors.AsType[*usageError](err); ok {
		return ExitUsage
	}
	return cmp.Or(server.ExitCode(err), ExitByKind[fsm.KindOf(err)], ExitFailed)
}
