package organizer

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

// maxOpenClues is the number of open clues that a row of the table names.
const maxOpenClues = 3

func huntProgress(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.GetProgress, &cobra.Command{
		Use:   "progress HUNT",
		Short: "Show which teams are stuck, and where they were last seen",
		Long: `Show the teams that have gone longest without solving or skipping a clue. Pauses do not
count. With --not-back, show the teams that have started and have not solved the finish
clue, the earliest deadline first. The JSON output has each team's state of each clue.`,
		Example: `  cairn hunt progress lighthouse --watch
  cairn hunt progress lighthouse --not-back`,
	})

	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.WatchFlag()
	f := c.Cmd.Flags()
	f.IntVarP(&c.Params.Limit, "limit", "n", 100, "at most `N` teams, up to 500")
	f.StringVar(&c.Params.Division, "division", "", "only this `DIVISION`")
	f.BoolVar(&c.Params.NotBack, "not-back", false, "only teams that have started and have not solved the finish clue")

	c.Cmd.Before = func([]string) error {
		if c.Params.Limit < 1 {
			return command.Usagef("--limit must be positive")
		}
		return nil
	}
	return a.Online(c.Print(progressText))
}

func progressText(p *term.Page, report *rest.Progress) {
	t := term.NewTable("TEAM", "NAME", "CLOCK", ">STUCK", ">SOLVED", "OPEN", "LAST SEEN", "@SEEN AT")
	for i := range report.Progress {
		row := &report.Progress[i]
		solved, open := summarizeClues(row.Clues)
		place := "-"
		var at *fsm.Time
		if c := row.CheckIn; c != nil {
			place = string(c.Clue)
			at = &c.At
			if c.Source == "position" {
				place = fmt.Sprintf("%.5f,%.5f", *c.Lat, *c.Lon)
			}
		}
		t.Add(row.Team, row.Name, row.Clock.State, term.Stopwatch(row.Stuck), strconv.Itoa(solved),
			term.OrDash(open), place, at)
	}
	p.Table(t.WithoutEmpty("LAST SEEN", "SEEN AT"))

	n := report.Totals
	p.Printf("\n%s: %d waiting, %d playing, %d late, %d finished, %d out of time; %d not back\n",
		term.Count(n.Teams, "team"), n.Waiting, n.Playing, n.Late, n.Finished, n.Over, n.NotBack)
	if report.More {
		p.Printf("More teams match: raise --limit, or select a --division.\n")
	}
}

// summarizeClues counts the solved clues, and names the first open ones with their wrong answers.
func summarizeClues(clues []rest.ClueProgress) (solved int, open string) {
	var names []string
	for _, c := range clues {
		switch {
		case c.State == "solved":
			solved++
		case c.State == "open" && c.Attempts > 0:
			names = append(names, fmt.Sprintf("%s (%d wrong)", c.Clue, c.Attempts))
		case c.State == "open":
			names = append(names, string(c.Clue))
		}
	}
	if more := len(names) - maxOpenClues; more > 0 {
		names = append(names[:maxOpenClues], fmt.Sprintf("%d more", more))
	}
	return solved, strings.Join(names, ", ")
}
