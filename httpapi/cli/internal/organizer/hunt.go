package organizer

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func huntCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("hunt", "Create, change and list hunts", command.GroupHunt,
		huntCreate(a), huntList(a), huntShow(a), huntUpdate(a), huntConfirm(a),
		huntState(a,
			"draft", "draft", "Make a hunt a draft: clues are hidden, and recorded play is kept"),
		huntState(a, "open", "open", "Open a hunt, so that teams can play according to its schedule"),
		huntState(a, "pause", "paused", "Pause a hunt: answers are rejected until it is reopened"),
		huntState(a, "close", "closed", "Close a hunt: answers are rejected, and teams can see the solutions"),
		huntAddPause(a), huntRemovePause(a), huntBudget(a), huntRepairTime(a),
		huntRejudge(a), huntSubmissions(a),
		huntLatePlay(a), huntAcceptLate(a), huntDismissLate(a),
		huntResults(a), huntExport(a), huntReset(a), huntErase(a), huntRetention(a),
		huntTrash(a), huntUntrash(a), huntListTrash(a),
		huntDelete(a), huntValidate(a), huntRehearse(a), huntTry(a), huntInit(a), huntImport(a), huntPrint(a),
	))
}

func huntList(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListHunts, &cobra.Command{
		Use:   "list",
		Short: "List the hunts that the token can access",
	})
	var newest bool
	f := c.Cmd.Flags()
	f.StringVar(&c.Params.Search, "search", "", "list only hunts whose id, title or run name contains `TEXT`")
	f.StringVar(&c.Params.State, "state", "", "list only hunts in this `STATE`: draft, open, paused or closed")
	f.StringVar((*string)(&c.Params.Series), "series", "", "list only this `HUNT` and its later runs")
	f.StringVar(&c.Params.Meta, "meta", "", "list only hunts whose meta has this `KEY:VALUE`")
	f.BoolVar(&newest, "newest", false, "list the newest first, instead of by id")
	f.IntVarP(&c.Cmd.Limit, "limit", "n", 0, "list only the first `N` hunts")
	c.Cmd.Before = func([]string) error {
		if newest {
			c.Params.Order = "newest"
		}
		return nil
	}

	return c.Print(func(p *term.Page, hunts *rest.Hunts) {
		t := term.NewTable("=ID", "TITLE", "RUN", "STATE", ">VERSION", "PUBLIC", "=STARTS", "=ENDS")
		for _, h := range hunts.Hunts {
			t.Add(h.ID, h.Title, term.OrDash(h.RunName), scheduleState(&h), strconv.FormatUint(h.Version, 10), h.Public,
				show.Time(h.StartsAt), show.Time(h.EndsAt))
		}
		p.Table(t.WithoutEmpty("RUN"))
	})
}

func huntShow(a *command.App) *cobra.Command {
	var etag string
	var settings bool
	c := command.NewCall(a, rest.GetHunt, &cobra.Command{
		Use:   "show HUNT",
		Short: "Show a hunt and, for organizers, its statistics",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.Flags().BoolVar(&settings, "settings", false, "print the hunt's file, with the values of its defaults")
	c.Cmd.Options = []client.Option{client.SaveETag(&etag)}
	return c.Handle(func(h *rest.Hunt) error {
		if a.WantsJSON() {
			return a.PrintJSON(h)
		}
		if settings {
			return printSettings(a, h)
		}

		// Only organizers may read the statistics. Anyone else gets the hunt without them.
		stats, err := client.Call(c.Cmd.Context(), c.Cmd.Client, rest.GetStats, rest.HuntRead{Hunt: h.ID}, nil)
		if k := fsm.KindOf(err); err != nil && k != fsm.Unauthenticated && k != fsm.Forbidden {
			return err
		}
		return a.Print(h, func(p *term.Page) { huntText(p, h, etag, stats) })
	})
}

// printSettings prints a hunt file that states the values in force.
func printSettings(a *command.App, h *rest.Hunt) error {
	if len(h.Document) == 0 {
		return fsm.Errorf(fsm.Forbidden, "only the organizers of hunt %s can see its settings", h.ID)
	}
	doc, err := document.ParseStored(h.Document)
	if err != nil {
		return err
	}
	_, err = a.Stdout.Write(doc.InForceYAML())
	return err
}

func huntText(p *term.Page, h *rest.Hunt, etag string, stats *rest.Stats) {
	p.Printf("%s  %s\n", h.ID, h.Title)
	if h.Description != "" {
		p.Printf("%s\n", strings.TrimSpace(h.Description))
	}

	state := scheduleState(h)
	if h.Reason != "" {
		state += " (" + h.Reason + ")"
	}
	p.Printf("\nstate    %s\nversion  %d, ETag %s\n", state, h.Version, etag)
	p.Printf("starts   %s\nends     %s\n", term.Time(show.Time(h.StartsAt)), term.Time(show.Time(h.EndsAt)))
	if h.Clock != nil {
		p.Printf("clock    %s\n", huntClockText(h.Clock))
	}
	pausesText(p, h.Pauses)
	if h.FreezeAt != 0 {
		p.Printf("board    %s\n", freezeText(h))
	}
	p.Printf("ranking  %s\n", strings.Join(h.Ranking, ", "))
	rounds := make([]string, 0, len(h.Rounds))
	for _, r := range h.Rounds {
		rounds = append(rounds, r.Title)
	}
	if len(rounds) > 0 {
		p.Printf("rounds   %s\n", strings.Join(rounds, ", "))
	}

	if stats == nil {
		return
	}
	p.Printf("teams    %s\n", term.Thousands(stats.Teams))
	counts := make([]string, 0, len(Verdicts))
	for _, v := range Verdicts {
		if n := stats.Submissions[v]; n > 0 {
			counts = append(counts, fmt.Sprintf("%s %s", term.Thousands(n), v))
		}
	}
	p.Printf("answers  %s\n\n", term.OrDash(strings.Join(counts, ", ")))

	t := term.NewTable("CLUE", ">VALUE", ">SOLVED", ">ATTEMPTS", "FIRST SOLVE")
	for _, c := range stats.Clues {
		first := "-"
		if f := c.FirstSolve; f != nil {
			first = fmt.Sprintf("%s, %s", f.At.Std().Format(term.TimeFormat), f.Team)
		}
		t.Add(c.ID, c.Value, c.Solved, c.Attempts, first)
	}
	p.Table(titlesOf(h).addTo(t))
}

func huntState(a *command.App, verb, state, short string) *cobra.Command {
	c := command.NewCall(a, rest.SetHuntState, &cobra.Command{
		Use:   verb + " HUNT",
		Short: short,
	})
	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.Flags().StringVar(&c.Body.Reason, "reason", "", "`TEXT` to store with the change; only organizers see it")
	c.Body.State = state
	c.After = func(h *rest.Hunt) error {
		if state == "paused" {
			fmt.Fprintf(a.Stderr, "Teams see the pause but not its reason; tell them in the console, "+
				"or with \"cairn api sendNotice -f hunt=%s -f text=TEXT\".\n", h.ID)
		}
		printWarnings(a, h.Warnings)
		return nil
	}
	return c.Print(func(p *term.Page, h *rest.Hunt) { p.Printf("Hunt %s is %s.\n", h.ID, describeState(h)) })
}

func printWarnings(a *command.App, warnings []rest.FieldError) {
	for _, w := range warnings {
		fmt.Fprintf(a.Stderr, "warning: %s: %s\n", term.Printable(w.Path), term.Printable(w.Detail))
	}
}

// describeState returns a hunt's state with its schedule, which makes time zone mistakes visible.
func describeState(h *rest.Hunt) string {
	text := h.State
	if h.State != "open" {
		return text
	}
	if h.StartsAt != 0 {
		text += " from " + term.Time(show.Time(h.StartsAt))
	}
	if h.EndsAt != 0 {
		text += " until " + term.Time(show.Time(h.EndsAt))
	}
	if scheduleState(h) == "ended" {
		text += ", so it has already ended"
	}
	return text
}

func huntDelete(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.DeleteHunt, &cobra.Command{
		Use:   "delete HUNT --yes",
		Short: "Delete a hunt with all its teams and submissions",
		Long: `Delete a hunt with all its teams and submissions, and the organizer tokens that are
restricted to it. Such a token therefore cannot recreate the hunt. To be able to change
your mind, use "hunt trash".

A hunt that is created again gets new station codes. To keep printed ones, create it from
an archive of "hunt export". If a backup has the hunt, an admin can bring it back with
"backup restore-hunt".`,
	})
	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.Confirm("confirm the deletion",
		"this deletes {HUNT} with all its teams, submissions and organizer tokens (only a backup can bring it back)")
	return c.Cmd.Report("Deleted hunt {HUNT}.\n")
}

// Verdicts lists the verdicts in display order.
var Verdicts = []string{
	"correct", "incorrect", "nudge", "duplicate", "already_solved", "partial", "pending", "poor_fix", "not_there",
	"arrived",
}

func huntBudget(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "budget HUNT [SIZE]",
		Short: "Show a hunt's storage budget, or set it as an admin",
		Long: `Show how much of its storage budget a hunt uses, or set the budget to a SIZE in MiB or GiB.
The budget limits the memory of one copy of the hunt. Allow 64 MiB for every 1,000 teams.

FULL is the use of the fullest partition. The largest teams stop playing at 75%, new teams
are rejected at 90%, and all play stops at 95%. Deleting, resetting and erasing always work.`,
		Example: "  cairn hunt budget city\n  cairn hunt budget city 2GiB",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			b, err := getOrSetBudget(ctx, c, args)
			if err != nil {
				return err
			}

			return a.Print(b, func(p *term.Page) {
				t := term.NewTable("=HUNT", "USED", "BUDGET", "FULL")
				t.Add(args[0], term.ByteSize(b.UsedBytes), term.ByteSize(b.Bytes), fmt.Sprint(b.Percent, "%"))
				p.Table(t)
				if b.Low {
					suggested := 4 * max(b.Bytes, b.UsedBytes) >> 20
					p.Printf("Storage is running low. An admin can raise it: cairn hunt budget %s %dMiB\n",
						args[0], suggested)
				}
			})
		}),
	}
}

func getOrSetBudget(ctx context.Context, c *client.Client, args []string) (*rest.Budget, error) {
	hunt := fsm.HuntID(args[0])
	if len(args) == 1 {
		return client.Call(ctx, c, rest.GetBudget, rest.HuntRead{Hunt: hunt}, nil)
	}
	bytes, err := command.ParseSize(args[1])
	if err != nil {
		return nil, err
	}
	return client.Call(ctx, c, rest.SetBudget, rest.HuntPath{Hunt: hunt}, rest.NewBudget{Bytes: bytes})
}
