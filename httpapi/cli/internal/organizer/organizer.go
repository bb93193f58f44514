// Package organizer implements the commands that build, run and play a hunt.
package organizer

import (
	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
)

// Commands returns the top-level commands.
func Commands(a *command.App) []*cobra.Command {
	return []*cobra.Command{
		huntCommand(a), mediaCommand(a), teamCommand(a), replayCommand(a), leaderboardCommand(a),
		prizeCommand(a), eventsCommand(a), submitCommand(a),
	}
}
