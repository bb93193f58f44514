package organizer

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func inboxCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("inbox", "Answer questions and judge photos", command.GroupHunt,
		inboxList(a), inboxShow(a), inboxAnswer(a), inboxAccept(a), inboxReject(a), inboxAsk(a),
		itemAction(a, rest.ReopenInboxItem, "reopen", "Reverse a decision and its effect on the score"),
		itemAction(a, rest.HidePhoto, "hide", "Keep a photo out of the album, the feed and the slideshow"),
		itemAction(a, rest.UnhidePhoto, "unhide", "Share a hidden photo again")))
}

func inboxList(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListInbox, &cobra.Command{
		Use:   "list HUNT",
		Short: "List the questions and photos that await a decision, oldest first",
		Long: `List the questions and photos that await a decision, oldest first, or those that are
closed, latest first. "cairn media photos --pending --save DIR" downloads the photos.`,
		Example: "  cairn inbox list lighthouse --kind question",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.Flags().StringVar(&c.Params.State, "state", "open", "`STATE` of the items: open or closed")
	c.Cmd.Flags().StringVar(&c.Params.Kind, "kind", "", "only items of this `KIND`: question or photo")
	return c.Print(func(p *term.Page, all *rest.Inbox) { p.Table(itemTable(all.Inbox...)) })
}

func itemTable(items ...rest.InboxItem) *term.Table {
	t := term.NewTable("=ITEM", "@SENT", "KIND", "=CLUE", "STATE", "JUDGE", "TEXT", "REPLY")
	titles := map[fsm.ClueID]string{}
	for _, item := range items {
		titles[item.Clue] = item.ClueTitle

		state := item.State
		judge := ""
		reply := ""
		if item.Claim != nil {
			state = "claimed"
			judge = item.Claim.Judge
		} else if item.Decision != nil {
			judge = item.Decision.Judge
			reply = item.Decision.Text
		}
		if item.Hidden {
			state += ", hidden"
		}
		t.Add(item.ID, &item.At, cmp.Or(item.Form, item.Kind), term.OrDash(item.Clue), state, term.OrDash(judge),
			oneLine(item.Text), oneLine(reply))
	}

	// A judge cannot read the hunt's document, so the titles are those that the items have.
	return clueTitles(func(id fsm.ClueID) string { return titles[id] }).addTo(t).WithoutEmpty("TEXT", "REPLY")
}

// oneLine joins the lines of a text for a table's cell.
func oneLine(text string) string { return term.OrDash(strings.Join(strings.Fields(text), " ")) }

func inboxShow(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.GetInboxItem, &cobra.Command{
		Use:   "show HUNT ITEM",
		Short: "Show an item with its clue and the team's recent guesses",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Item)

	return c.Print(func(p *term.Page, item *rest.InboxDetail) {
		p.Table(itemTable(item.InboxItem))
		ref := cmp.Or(item.Reference, &rest.InboxReference{})
		for _, part := range [][2]string{
			{"Text", item.Text}, {"Photo", item.Media}, {"Prompt", ref.Prompt}, {"Solution", ref.Solution},
		} {
			if part[1] != "" {
				p.Printf("\n%s:\n%s\n", part[0], part[1])
			}
		}

		if len(item.Guesses) > 0 {
			t := term.NewTable("@AT", "=CLUE", "VERDICT", "GUESS")
			for _, g := range item.Guesses {
				t.Add(&g.At, g.Clue, g.Verdict, guessText(cmp.Or(g.AnswerText, g.Answer), g.Media, nil))
			}
			p.Printf("\n")
			p.Table(t)
		}
	})
}

// newDecision begins a command that decides an item. Its first arguments are HUNT ITEM.
func newDecision[In any](
	a *command.App, e rest.Endpoint[rest.ItemPath, In, rest.InboxItem], cmd *cobra.Command,
) *command.Call[rest.ItemPath, In, rest.InboxItem] {
	c := command.NewCall(a, e, cmd)
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Item)
	c.Cmd.KeyFlag(command.KeyUsage)
	takeOver := c.Cmd.Flags().Bool("take-over", false, "end another judge's claim first (organizers)")
	c.Cmd.Before = func([]string) (err error) {
		if *takeOver {
			_, err = client.Call(c.Cmd.Context(), c.Cmd.Client, rest.ReleaseInboxItem, c.Params,
				rest.NewClaim{TakeOver: true})
		}
		return err
	}
	return c
}

func itemText(p *term.Page, item *rest.InboxItem) { p.Table(itemTable(*item)) }

func inboxAnswer(a *command.App) *cobra.Command {
	c := newDecision(a, rest.AnswerQuestion, &cobra.Command{
		Use: "answer HUNT ITEM TEXT", Short: "Answer a question",
		Example: `  cairn inbox answer lighthouse red.12 "Look behind the anchor."`,
	})
	c.Cmd.Bind(&c.Body.Text)
	return c.Print(itemText)
}

func inboxAccept(a *command.App) *cobra.Command {
	c := newDecision(a, rest.AcceptPhoto, &cobra.Command{
		Use: "accept HUNT ITEM", Short: "Accept a photo, which solves its clue at the time it was sent",
		Example: `  cairn inbox accept lighthouse red.14 --bonus 5 --text "Great pose!"`,
	})
	c.Cmd.Flags().Int64Var(&c.Body.Bonus, "bonus", 0, "`POINTS` in addition to the clue's")
	c.Cmd.Flags().StringVar(&c.Body.Text, "text", "", "a comment, which the team sees")

	points := c.Cmd.Flags().Int64("points", 0, "give only this many of the clue's `POINTS`")
	takeOver := c.Cmd.Before
	c.Cmd.Before = func(args []string) error {
		if c.Cmd.Flags().Changed("points") {
			c.Body.Points = points
		}
		return takeOver(args)
	}
	return c.Print(itemText)
}

func inboxReject(a *command.App) *cobra.Command {
	c := newDecision(a, rest.RejectInboxItem, &cobra.Command{
		Use: "reject HUNT ITEM", Short: "Reject a photo, or close a question without an answer",
		Example: `  cairn inbox reject lighthouse red.14 --reason "The lighthouse is not in the picture."`,
	})
	c.Cmd.Flags().StringVar(&c.Body.Reason, "reason", "", "the `REASON`, which the team sees")
	return c.Print(itemText)
}

// itemAction returns a command that needs nothing but an item.
func itemAction(
	a *command.App, e rest.Endpoint[rest.ItemPath, rest.None, rest.InboxItem], name, short string,
) *cobra.Command {
	c := command.NewCall(a, e, &cobra.Command{Use: name + " HUNT ITEM", Short: short})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Item)
	c.Cmd.KeyFlag(command.KeyUsage)
	return c.Print(itemText)
}

func inboxAsk(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.AskQuestion, &cobra.Command{
		Use:     "ask HUNT TEXT",
		Short:   "Send a team's question to the staff",
		Long:    `Send a team's question to the staff. The reply appears in "cairn team timeline".`,
		Example: `  CAIRN_TOKEN=cairn_t_... cairn inbox ask lighthouse "Is the pier open?" --clue pier`,
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Body.Text)
	c.Cmd.TeamFlag(&c.Params.Team, "the `TEAM` that asks (organizers)")
	c.Cmd.KeyFlag(command.KeyUsage)
	c.Cmd.Flags().StringVar((*string)(&c.Body.Clue), "clue", "", "the `CLUE` that the question is about")
	return c.Print(func(p *term.Page, q *rest.Request) { p.Printf("%s\n", q.ID) })
}
