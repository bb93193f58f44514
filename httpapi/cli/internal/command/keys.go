package command

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// RevokeFlag gives --revoke to a command that can edit answers.
func RevokeFlag(cmd *cobra.Command, revoke *bool) {
	cmd.Flags().BoolVar(revoke, "revoke", false, "the key was wrong: judge past guesses again, in both directions")
}

// askAboutKey shows a rejection that says that past verdicts disagree with a key. It returns client.ErrKeyWasWrong if
// the user revokes them, nil if --yes or the user keeps them, and otherwise a Conflict.
func (a *App) askAboutKey(cmd *cobra.Command, rejection *rest.Problem) error {
	p := term.NewPage(term.NewScreen(a.Stderr, a.Getenv))
	change := rejection.Results
	if change.Rejudge.Unknown {
		p.Printf("Past guesses may disagree with the key; they could not be compared in time.\n")
	} else {
		p.Printf("Past verdicts disagree with the key. If the key was wrong, they change like this:\n")
		PrintRejudged(p, change.Rejudge)
	}
	if change.Teams > 0 {
		p.Printf("\n")
		PrintPlaces(p, change.Places, change.Teams)
	}

	if other := change.WithoutRevoke; other != nil {
		if other.Teams > 0 {
			p.Printf("\nIf the verdicts stay, the edit still changes the results of %s:\n",
				term.Count(other.Teams, "team"))
			PrintPlaces(p, other.Places, other.Teams)
		}
		if other.Warning {
			p.Printf("warning: %s.\n", rejection.Detail)
		}
	}
	fmt.Fprint(a.Stderr, p.String())

	revoke := "--revoke"
	if cmd.Flag("revoke") == nil { // "cairn api"
		revoke = "-f revoke=true"
	}
	if yes, _ := cmd.Flags().GetBool("yes"); yes {
		fmt.Fprintf(a.Stderr, "With --yes, no solve is taken away. If the key was wrong, use %s.\n", revoke)
		return nil
	}
	switch a.prompt("Was the key wrong (judge again), or has it changed (verdicts stay)? [wrong/changed/CANCEL]") {
	case "w", "wrong":
		return client.ErrKeyWasWrong
	case "changed": // "c" could also mean cancel
		return nil
	}
	return a.unconfirmed(cmd, rejection, "nothing was changed; if the key was wrong, repeat the command with "+revoke+
		"; if it has changed and the verdicts stay, with --yes")
}

// PrintRejudged prints who gains and loses if past guesses are judged again.
func PrintRejudged(p *term.Page, r *rest.Rejudged) {
	p.Table(RejudgeTable(r.Changes))
	if more := r.Total - len(r.Changes); more > 0 {
		p.Printf("and %s\n", term.Count(more, "more change"))
	}
}

// RejudgeTable returns a row for each change.
func RejudgeTable(changes []rest.RejudgeChange) *term.Table {
	t := term.NewTable("=TEAM", "NAME", "=CLUE", "=CHANGE", "@AT", "ANSWER", ">POINTS")
	for _, c := range changes {
		answer := term.OrDash(cmp.Or(c.AnswerText, c.Answer, c.WrongAnswer))
		t.Add(c.Team, c.Name, c.Clue, RejudgeText(c.Before, c.After), c.At, answer, c.Points)
	}
	return t
}

// RejudgeText describes a change of a team's state of a clue.
func RejudgeText(before, after string) string {
	switch {
	case before != after:
		return before + " to " + after
	case after == "solved":
		return "solve moved"
	}
	return "parts changed"
}
