package organizer

import (
	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func huntRunAgain(a *command.App) *cobra.Command {
	var at string
	c := command.NewCall(a, rest.CreateRun, &cobra.Command{
		Use:   "run-again HUNT",
		Short: "Create the next run of a hunt, which uses the same printed sheets",
		Long: `Create a draft with the same clues, files and station codes, and no teams. All of its times
move with its start. Earlier runs keep their results.

A sheet or poster of any run leads to the run that the phone joined last, or else to the
newest open one. Only the team cards must be printed again.`,
		Example: "  cairn hunt run-again city\n  cairn hunt run-again city --id city-may --at 2027-05-01T10:00:00+02:00",
	})

	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.Flags().StringVar((*string)(&c.Body.ID), "id", "", "`ID` of the run (default: the first run's, with a number)")
	c.Cmd.Flags().StringVar(&c.Body.Name, "name", "", "`NAME` of the run, such as the class")
	c.Cmd.Flags().StringVar(&at, "at", "", "`TIME` in RFC 3339 at which the run starts (default now)")
	c.Cmd.KeyFlag("idempotency `KEY`; repeating the command with it creates no second run")

	c.Cmd.Before = func([]string) (err error) {
		c.Body.StartsAt, err = parseAt(at)
		return err
	}
	return c.Print(func(p *term.Page, h *rest.Hunt) {
		p.Printf("Created %s, run %d of %s. Open it with: cairn hunt open %s\n", h.ID, h.Run, h.Series, h.ID)
		printWarnings(a, h.Warnings)
	})
}

func huntDuplicate(a *command.App) *cobra.Command {
	var at string
	c := command.NewCall(a, rest.CreateCopy, &cobra.Command{
		Use:   "duplicate HUNT",
		Short: "Create an independent copy of a hunt, with new codes",
		Long: `Create a draft with the same clues, files and times, and no teams or vouchers. Generated codes
and the registration code are new, so the copy needs its own printed sheets. To keep using
the sheets, use "hunt run-again". With --at, all times move with the new start.`,
		Example: "  cairn hunt duplicate city --id harbor --title 'Harbor walk'",
	})

	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.Flags().StringVar((*string)(&c.Body.ID), "id", "", "`ID` of the copy (default: the hunt's, with a suffix)")
	c.Cmd.Flags().StringVar(&c.Body.Title, "title", "", "`TITLE` of the copy (default: the hunt's)")
	c.Cmd.Flags().StringVar(&at, "at", "", "`TIME` in RFC 3339 at which the copy starts (default: the hunt's)")
	c.Cmd.KeyFlag("idempotency `KEY`; repeating the command with it creates no second copy")

	c.Cmd.Before = func([]string) (err error) {
		c.Body.StartsAt, err = parseAt(at)
		return err
	}
	return c.Print(func(p *term.Page, h *rest.Hunt) {
		p.Printf("Created %s. Open it with: cairn hunt open %s\n", h.ID, h.ID)
	})
}

// shownDays is the length of the table of "hunt visits". Its JSON has all days.
const shownDays = 31

func huntVisits(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.GetVisits, &cobra.Command{
		Use:   "visits HUNT",
		Short: "Show a trail's visitors by day, and where they stop",
	})
	c.Cmd.Bind(&c.Params.Hunt)

	return c.Print(func(p *term.Page, v *rest.Visits) {
		p.Printf("visitors  %s\nfinished  %s\nno solve  %s\n\n",
			term.Thousands(v.Visitors), term.Thousands(v.Finished), term.Thousands(v.NoSolve))
		days := term.NewTable("=DATE", ">VISITORS", ">FINISHED")
		for _, d := range v.Days[max(len(v.Days)-shownDays, 0):] {
			days.Add(d.Date, d.Visitors, d.Finished)
		}
		p.Table(days)
		p.Printf("\n")

		clues := term.NewTable("CLUE", ">SOLVED", ">ATTEMPTS", ">STOPPED AFTER")
		for _, c := range v.Clues {
			clues.Add(c.ID, c.Solved, c.Attempts, c.Stopped)
		}
		p.Table(clues)
	})
}
