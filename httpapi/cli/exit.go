package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/dashboards"
	"cairn/httpapi/rest"
	"cairn/httpapi/server"
)

// Exit codes. Scripts depend on them, so their meaning never changes.
const (
	exitOK          = 0 // success
	exitFailed      = 1 // any other failure; retrying does not help
	exitUsage       = 2 // invalid command line; nothing was attempted
	exitNotFound    = 3 // the resource does not exist
	exitRejected    = 4 // not permitted, or in conflict with the current state
	exitUnavailable = 5 // not applied; safe to retry later
	exitUnknown     = 6 // may have been applied; retry with the same key
)

// exitByKind maps error kinds to exit codes. A kind without an entry exits 1.
var exitByKind = [fsm.Kinds]int{
	fsm.Internal:             exitFailed,
	fsm.Invalid:              exitFailed,
	fsm.Unauthenticated:      exitRejected,
	fsm.Forbidden:            exitRejected,
	fsm.ClueLocked:           exitRejected,
	fsm.NotFound:             exitNotFound,
	fsm.Conflict:             exitRejected,
	fsm.HuntNotOpen:          exitRejected,
	fsm.HuntPaused:           exitRejected,
	fsm.HuntOver:             exitRejected,
	fsm.AttemptsExhausted:    exitRejected,
	fsm.PreconditionFailed:   exitRejected,
	fsm.PreconditionRequired: exitRejected,
	fsm.TooLarge:             exitFailed,
	fsm.KeyReused:            exitFailed,
	fsm.Cooldown:             exitRejected,
	fsm.SkipNotAvailable:     exitRejected,
	fsm.ClueClosed:           exitRejected,
	fsm.WouldFinish:          exitRejected,
	fsm.BudgetExceeded:       exitRejected,
	fsm.HintNotAvailable:     exitRejected,
	fsm.PoorFix:              exitRejected,
	fsm.NotThere:             exitRejected,
	fsm.RateLimited:          exitRejected,
	fsm.Overloaded:           exitUnavailable,
	fsm.Unavailable:          exitUnavailable,
	fsm.OutcomeUnknown:       exitUnknown,
}

// usageError is an invalid command line.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

func usagef(format string, args ...any) error {
	return &usageError{fmt.Errorf(format, args...)}
}

// exitCode returns the process's exit code for an error of Run.
func exitCode(err error) int {
	if err == nil {
		return exitOK
	}
	if _, ok := errors.AsType[*usageError](err); ok {
		return exitUsage
	}
	return cmp.Or(server.ExitCode(err), exitByKind[fsm.KindOf(err)], exitFailed)
}

// advice returns a hint to print after an error, or "" if the error needs none.
func advice(cmd *cobra.Command, err error) string {
	if _, ok := errors.AsType[*usageError](err); ok {
		return fmt.Sprintf("Run \"%s --help\" for its flags and examples.", cmd.CommandPath())
	}
	if errors.Is(err, dashboards.ErrChanged) {
		return "Nothing was written. --force overwrites them."
	}
	switch fsm.KindOf(err) {
	case fsm.Unavailable:
		if errors.Is(err, client.ErrUnreachable) || cmd.Name() == "log" || cmd.Name() == "join" {
			return "" // call adds its own hint, and an unreachable port does not imply a lost quorum
		}
		if errors.Is(err, errLocalView) {
			return ""
		}
		if strings.Contains(err.Error(), rest.DetailStarting) { // it may not have a cluster yet
			return "The node keeps trying, and its log has the details. \"cairn ready --wait 1m\" waits for it."
		}
		if slices.Contains([]string{"status", "nodes", "partitions", "list-peers"}, cmd.Name()) {
			// "cairn status" would fail the same way.
			return quorumAdvice
		}
		return "\"cairn status\" shows whether a quorum is lost, which nodes are down, and what to do."
	case fsm.Forbidden:
		if strings.Contains(err.Error(), rest.DetailAdminElsewhere) {
			return "Give that address with --addr or CAIRN_ADDR."
		}
	case fsm.Unauthenticated:
		if data := cmd.Flags().Lookup("data"); cmd.Name() == "create" && data != nil && data.Value.String() != "" {
			return "" // the directory replaces a token
		}
		if cmd.Name() == "join" || cmd.Name() == "serve" {
			return "Set a join token with --token or CAIRN_JOIN_TOKEN; \"cairn token create --role join\" creates one."
		}
		return "Set a token with --token or CAIRN_TOKEN. The initial node prints the admin token on its first " +
			"start, or writes it to --admin-token-file.\n" +
			"If it was supplied, it is in --initial-admin-token-file. If it is lost, see --data in \"cairn token create --help\"."
	case fsm.OutcomeUnknown:
		return "The request may or may not have been applied. Check before you retry; a submission is safe to " +
			"retry with the same --key."
	}
	return ""
}
