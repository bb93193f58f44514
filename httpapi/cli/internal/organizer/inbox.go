package organizer

import (
	"cmp"
	"context"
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
		inboxList(a), inboxShow(a), inboxAnswer(a), inboxAccept(a), inboxReject(a), inboxReopen(a), inboxAsk(a)))
}

// allItems returns all pages of a list of the inbox.
func allItems(ctx context.Context, c *client.Client, hunt fsm.HuntID, state, kind string) (*rest.Inbox, error) {
	all := &rest.Inbox{Inbox: []rest.InboxItem{}}
	return all, command.Pages(func(token string) (string, error) {
		page, err := client.Call(ctx, c, rest.ListInbox,
			rest.InboxParams{Hunt: hunt, State: state, Kind: kind, PageSize: command.MaxPage, PageToken: token},
			nil)
		if err != nil {
			return "", err
		}
		all.Inbox = append(all.Inbox, page.Inbox...)
		all.Open = page.Open
		return page.NextPageToken, nil
	})
}

func inboxList(a *command.App) *cobra.Command {
	var state, kind string
	cmd := &cobra.Command{
		Use:   "list HUNT",
		Short: "List the questions and photos that await a decision, oldest first",
		Long: `List the questions and photos that await a decision, oldest first, or those that are
closed, latest first. "cairn media photos --pending --save DIR" downloads the photos.`,
		Example:           "  cairn inbox list lighthouse --kind question",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			all, err := allItems(ctx, c, fsm.HuntID(args[0]), state, kind)
			if err != nil {
				return err
			}
			return a.Print(all, func(p *term.Page) { p.Table(itemTable(all.Inbox...)) })
		}),
	}
	cmd.Flags().StringVar(&state, "state", "open", "`STATE` of the items: open or closed")
	cmd.Flags().StringVar(&kind, "kind", "", "only items of this `KIND`: question or photo")
	return cmd
}

func itemTable(items ...rest.InboxItem) *term.Table {
	t := term.NewTable("=ITEM", "@SENT", "KIND", "=CLUE", "STATE", "JUDGE", "QUESTION", "REPLY")
	for _, item := range items {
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
		t.Add(item.ID, term.Time(&item.At), item.Kind, term.OrDash(string(item.Clue)), state, term.OrDash(judge),
			oneLine(item.Text),
			oneLine(reply))
	}
	return t.WithoutEmpty("QUESTION").WithoutEmpty("REPLY")
}

// oneLine joins the lines of a text for a table's cell.
func oneLine(text string) string { return term.OrDash(strings.Join(strings.Fields(text), " ")) }

func inboxShow(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "show HUNT ITEM",
		Short:             "Show an item with its clue and the team's recent guesses",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			item, err := client.Call(ctx, c, rest.GetInboxItem,
				rest.ItemPath{Hunt: fsm.HuntID(args[0]), Item: args[1]}, nil)
			if err != nil {
				return err
			}
			return a.Print(item, func(p *term.Page) {
				p.Table(itemTable(item.InboxItem))
				ref := cmp.Or(item.Reference, &rest.InboxReference{})
				for _, part := range [][2]string{
					{"Question", item.Text}, {"Photo", item.Media}, {"Prompt", ref.Prompt}, {"Solution", ref.Solution},
				} {
					if part[1] != "" {
						p.Printf("\n%s:\n%s\n", part[0], part[1])
					}
				}
				if len(item.Guesses) > 0 {
					t := term.NewTable("@AT", "=CLUE", "VERDICT", "GUESS")
					for _, g := range item.Guesses {
						t.Add(term.Time(&g.At), string(g.Clue), g.Verdict, guessText(g.Answer, g.Media, nil))
					}
					p.Printf("\n")
					p.Table(t)
				}
			})
		}),
	}
}

// decisionCommand completes a command whose arguments begin with HUNT ITEM.
func decisionCommand[In any](
	a *command.App, cmd *cobra.Command,
	e rest.Endpoint[rest.ItemPath, In, rest.InboxItem], body func(args []string) In,
) *cobra.Command {
	var key string
	var takeOver bool
	cmd.Args = cobra.ExactArgs(strings.Count(cmd.Use, " "))
	cmd.ValidArgsFunction = a.CompleteHunt
	cmd.RunE = a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
		path := rest.ItemPath{Hunt: fsm.HuntID(args[0]), Item: args[1]}
		if takeOver {
			if _, err := client.Call(ctx, c, rest.ReleaseInboxItem, path, rest.NewClaim{TakeOver: true}); err != nil {
				return err
			}
		}
		item, err := client.Call(ctx, c, e, path, body(args), client.WithKey(key))
		if err != nil {
			return err
		}
		return a.Print(item, func(p *term.Page) { p.Table(itemTable(*item)) })
	})
	cmd.Flags().StringVar(&key, "key", "", "idempotency `KEY`, at most 64 characters (default: a new one)")
	if cmd.Name() != "reopen" {
		cmd.Flags().BoolVar(&takeOver, "take-over", false, "end another judge's claim first (organizers)")
	}
	return cmd
}

func inboxAnswer(a *command.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "answer HUNT ITEM TEXT", Short: "Answer a question",
		Example: `  cairn inbox answer lighthouse red.12 "Look behind the anchor."`,
	}
	return decisionCommand(a, cmd, rest.AnswerQuestion, func(args []string) rest.NewReply {
		return rest.NewReply{Text: args[2]}
	})
}

func inboxAccept(a *command.App) *cobra.Command {
	var in rest.NewAcceptance
	cmd := &cobra.Command{
		Use: "accept HUNT ITEM", Short: "Accept a photo, which solves its clue at the time it was sent",
		Example: `  cairn inbox accept lighthouse red.14 --bonus 5 --text "Great pose!"`,
	}
	cmd.Flags().Int64Var(&in.Bonus, "bonus", 0, "`POINTS` in addition to the clue's")
	cmd.Flags().StringVar(&in.Text, "text", "", "a comment, which the team sees")
	return decisionCommand(a, cmd, rest.AcceptPhoto, func([]string) rest.NewAcceptance { return in })
}

func inboxReject(a *command.App) *cobra.Command {
	var in rest.NewRejection
	cmd := &cobra.Command{
		Use: "reject HUNT ITEM", Short: "Reject a photo, or close a question without an answer",
		Example: `  cairn inbox reject lighthouse red.14 --reason "The lighthouse is not in the picture."`,
	}
	cmd.Flags().StringVar(&in.Reason, "reason", "", "the `REASON`, which the team sees")
	return decisionCommand(a, cmd, rest.RejectInboxItem, func([]string) rest.NewRejection { return in })
}

func inboxReopen(a *command.App) *cobra.Command {
	cmd := &cobra.Command{Use: "reopen HUNT ITEM", Short: "Reverse a decision and its effect on the score"}
	return decisionCommand(a, cmd, rest.ReopenInboxItem, func([]string) rest.None { return nil })
}

func inboxAsk(a *command.App) *cobra.Command {
	var teamFlag, clue, key string
	cmd := &cobra.Command{
		Use:               "ask HUNT TEXT",
		Short:             "Send a team's question to the staff",
		Long:              `Send a team's question to the staff. The reply appears in "cairn team timeline".`,
		Example:           `  CAIRN_TOKEN=cairn_t_... cairn inbox ask lighthouse "Is the pier open?" --clue pier`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			team, err := playingTeam(ctx, c, teamFlag)
			if err != nil {
				return err
			}
			q, err := client.Call(ctx, c, rest.AskQuestion,
				rest.TeamPath{Hunt: fsm.HuntID(args[0]), Team: team},
				rest.NewRequest{Clue: fsm.ClueID(clue), Text: args[1]}, client.WithKey(key))
			if err != nil {
				return err
			}
			return a.Print(q, func(p *term.Page) { p.Printf("%s\n", q.ID) })
		}),
	}
	f := cmd.Flags()
	f.StringVar(&clue, "clue", "", "the `CLUE` that the question is about")
	f.StringVar(&teamFlag, "team", "", "the `TEAM` that asks (organizers)")
	f.StringVar(&key, "key", "", "idempotency `KEY`, at most 64 characters (default: a new one)")
	return cmd
}
