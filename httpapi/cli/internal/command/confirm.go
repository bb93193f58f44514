package command

import (
	"bufio"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

// PrintsErrorBody annotates a command that prints the body of an error response itself.
const PrintsErrorBody = "cairn_prints_error_body"

const yesUsage = "confirm a change of the results without being asked"

// YesFlag lists --yes in the help of a command that can change recorded results. [NewCall] does so by itself.
func YesFlag(cmd *cobra.Command) { cmd.Flags().BoolP("yes", "y", false, yesUsage) }

// acceptYes gives a hidden --yes to each command below parent that connects to a cluster and lacks the flag. The
// server decides which requests need a confirmation, so the advice to add --yes must hold for any command.
func acceptYes(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		acceptYes(cmd)
		if !cmd.HasSubCommands() && cmd.Flag("addr") != nil && cmd.Flag("yes") == nil {
			cmd.Flags().Bool("yes", false, yesUsage) // without "-y", which could be a team's answer
			cmd.Flag("yes").Hidden = true
		}
	}
}

// Ask prints a question on stderr, and reports whether the user answers yes. Without a terminal, it prints nothing
// and reports false, so that piped data is never taken for an answer.
func (a *App) Ask(question string) bool {
	answer := a.prompt(question + " [y/N]")
	return answer == "y" || answer == "yes"
}

// Choose asks for one of some words in lower case, or its first letter, and returns that word. There is no default: the
// result is empty after any other answer, and without a terminal.
func (a *App) Choose(question string, words ...string) string {
	answer := a.prompt(question + " [" + strings.Join(words, "/") + "]")
	for _, word := range words {
		if answer == word || answer == word[:1] {
			return word
		}
	}
	return ""
}

// prompt prints a question on stderr, and returns the answer in lower case. Without a terminal, that is empty.
func (a *App) prompt(question string) string {
	if !a.Interactive {
		return ""
	}

	fmt.Fprintf(a.Stderr, "%s ", term.Printable(question))
	line, err := bufio.NewReader(a.Stdin).ReadString('\n')
	if err != nil { // Ctrl-C or Ctrl-D, which leave the cursor on the question's line
		fmt.Fprintln(a.Stderr)
		return ""
	}
	return strings.ToLower(strings.TrimSpace(line))
}

// confirmResults shows the effect of a request that the server has rejected because it changes recorded results. It
// returns nil if --yes or the user confirms the request, and otherwise a Conflict.
func (a *App) confirmResults(cmd *cobra.Command, rejection *rest.Problem) error {
	change := rejection.Results
	if change.Rejudge != nil {
		return a.askAboutKey(cmd, rejection)
	}

	p := term.NewPage(term.NewScreen(a.Stderr, a.Getenv))
	if change.Unknown {
		p.Printf("This may change scores, times or ranks: %s.\n", rejection.Detail)
	} else if change.Warning {
		p.Printf("warning: %s.\n", rejection.Detail)
	}
	if change.Teams > 0 {
		p.Printf("This changes the results of %s:\n", term.Count(change.Teams, "team"))
		PrintPlaces(p, change.Places, change.Teams)
	}
	_ = p.Flush() // there is nowhere to report a failure

	if yes, _ := cmd.Flags().GetBool("yes"); yes || a.Ask("Apply this change?") {
		return nil
	}
	return a.unconfirmed(cmd, rejection, "the change was not applied; to confirm it, repeat the command with --yes")
}

// unconfirmed returns the Conflict for a rejection that the user has not answered, and prints that if JSON is wanted.
func (a *App) unconfirmed(cmd *cobra.Command, rejection *rest.Problem, advice string) error {
	if _, printsBody := cmd.Annotations[PrintsErrorBody]; a.WantsJSON() && !printsBody {
		if err := a.PrintJSON(rejection); err != nil {
			return err
		}
	}
	err := fsm.Errorf(fsm.Conflict, "%s", advice)
	err.Reason = fsm.ReasonChangesResults
	return err
}
