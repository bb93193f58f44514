package cli

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/api"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/operator"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/dashboards"
)

// advice returns a hint to print after an error, or "" if the error needs none.
func advice(cmd *cobra.Command, err error) string {
	if command.ExitCode(err) == command.ExitUsage {
		if cmd.Name() == "api" && api.IsOperation(cmd.Flags().Arg(0)) {
			return fmt.Sprintf("Run \"%s %s --help\" for its parameters.", cmd.CommandPath(), cmd.Flags().Arg(0))
		}
		unknownSubcommand := cmd.HasSubCommands() && cmd.Flags().NArg() > 0
		if unknownSubcommand || !cmd.HasParent() {
			return fmt.Sprintf("Run \"%s --help\" for its commands.\n%s", cmd.CommandPath(), command.OtherTasks)
		}
		return fmt.Sprintf("Run \"%s --help\" for its flags and examples.", cmd.CommandPath())
	}
	if errors.Is(err, dashboards.ErrChanged) {
		return "Nothing was written. --force overwrites them."
	}

	switch fsm.KindOf(err) {
	case fsm.Unavailable:
		if errors.Is(err, client.ErrUnreachable) || cmd.Name() == "log" || cmd.Name() == "join" {
			return "" // WithClient adds its own hint, and an unreachable port does not imply a lost quorum
		}
		if errors.Is(err, operator.ErrLocalView) {
			return ""
		}
		if fsm.ReasonOf(err) == fsm.ReasonStarting { // it may not have a cluster yet
			return "The node keeps trying, and its log has the details. \"cairn ready --wait 1m\" waits for it."
		}
		if slices.Contains([]string{"status", "nodes", "partitions", "list-peers"}, cmd.Name()) {
			// "cairn status" would fail the same way.
			return operator.QuorumAdvice
		}
		return "\"cairn status\" shows whether a quorum is lost, which nodes are down, and what to do."
	case fsm.Forbidden:
		if fsm.ReasonOf(err) == fsm.ReasonAdminAddress {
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
