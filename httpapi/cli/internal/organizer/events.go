package organizer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// eventAttempts keeps "cairn events" reconnecting through an outage of about a minute.
const eventAttempts = 30

var eventTypes = []string{
	rest.EventHunt, rest.EventLeaderboard, rest.EventNotice, rest.EventTeam, rest.EventSubmission, rest.EventInbox,
	rest.EventReset,
}

func eventsCommand(a *command.App) *cobra.Command {
	var after string
	var types []string
	var count int
	cmd := &cobra.Command{
		Use:     "events HUNT",
		Short:   "Print a hunt's events as they happen",
		GroupID: command.GroupHunt,
		Long: `Print one line per event until interrupted: its type and its data, or with -o json an
object with event, id and data. Everyone gets hunt, leaderboard and notice events. A team's
token adds team (its timeline), and an organizer's adds submission and inbox. If a node fails, the
command continues on another. A reset event reports that events were omitted.`,
		Example: `  cairn events lighthouse --type submission -o json | jq 'select(.data.verdict == "correct")'
  cairn events lighthouse --type notice --count 1`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if i := slices.IndexFunc(types, func(t string) bool { return !slices.Contains(eventTypes, t) }); i >= 0 {
				return command.Usagef("--type %q is not one of %s", types[i], strings.Join(eventTypes, ", "))
			}
			if count < 0 {
				return command.Usagef("--count must not be negative")
			}
			printed := 0
			done := errors.New("done")
			err := c.StreamEvents(ctx, fsm.HuntID(args[0]), after, func(e client.ServerEvent) error {
				c.Attempts = eventAttempts // a wrong address still fails quickly
				if len(types) > 0 && !slices.Contains(types, e.Type) {
					return nil
				}
				err := printEvent(a, e)
				printed++
				if err == nil && printed == count {
					return done
				}
				return err
			})
			if errors.Is(err, done) || ctx.Err() != nil {
				return nil
			}
			return err
		}),
	}
	f := cmd.Flags()
	f.StringVar(&after,
		"after", "", "resume after the event with this `ID`; 0: start with the team's whole timeline and all notices")
	f.StringSliceVar(&types, "type", nil, "print only events of this `TYPE`; may be repeated")
	f.IntVar(&count, "count", 0, "exit after `N` events")
	return a.Online(cmd)
}

func printEvent(a *command.App, e client.ServerEvent) error {
	if a.WantsJSON() {
		return command.WriteJSONLine(a.Stdout, e)
	}
	_, err := fmt.Fprintln(a.Stdout, term.Printable(fmt.Sprintf("%-11s %s", e.Type, e.Data)))
	return err
}

func noticeCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("notice", "Send and list a hunt's notices", command.GroupHunt, noticeSend(a),
		noticeList(a)))
}

func noticeSend(a *command.App) *cobra.Command {
	var clue, key string
	var teams []string
	cmd := &cobra.Command{
		Use:   "send HUNT TEXT",
		Short: "Send a notice to the players",
		Long: `Send TEXT, which is Markdown, to all teams and to the spectators of a public hunt. With
--clue it reaches the teams that have unlocked the clue, now or later. With --team it
reaches only those teams. A notice cannot be changed or withdrawn.

To attach a file, upload it with "cairn media upload", which prints its ID, and write
![description](media:ID) for a picture or [name](media:ID) for a download. Those who see
the notice can then download the file, which keeps its metadata, such as a photo's location.`,
		Example: `  cairn notice send lighthouse "Lunch is at the **harbor** at noon."
  cairn notice send lighthouse --clue flags "The third flag should be blue."
  cairn notice send lighthouse "![The detour](media:$(cairn media upload lighthouse detour.png))"`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: func(cmd *cobra.Command, args []string) error {
			// An unset shell variable must not turn a targeted notice into a public one.
			if f := cmd.Flags(); f.Changed("team") && len(teams) == 0 || f.Changed("clue") && clue == "" {
				return command.Usagef("--team and --clue must not be empty")
			}
			in := rest.NewNotice{Text: args[1], Clue: fsm.ClueID(clue)}
			for _, team := range teams {
				in.Teams = append(in.Teams, fsm.TeamID(team))
			}
			return a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
				n, err := client.Call(ctx, c, rest.SendNotice, rest.HuntPath{Hunt: fsm.HuntID(args[0])},
					in, client.WithKey(key))
				if err != nil {
					return err
				}
				return a.Print(n, func(p *term.Page) { p.Table(noticeTable(*n)) })
			})(cmd, args)
		},
	}
	f := cmd.Flags()
	f.StringVar(&clue, "clue", "", "only for teams that have this `CLUE`")
	f.StringSliceVar(&teams, "team", nil, "only for this `TEAM`; may be repeated")
	f.StringVar(&key, "key", "", "idempotency `KEY`; a retry with the same key counts once")
	return cmd
}

func noticeList(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "list HUNT",
		Short:             "List the notices that the token may see",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			list, err := client.Call(ctx, c, rest.ListNotices, rest.HuntPath{Hunt: fsm.HuntID(args[0])}, nil)
			if err != nil {
				return err
			}
			return a.Print(list, func(p *term.Page) { p.Table(noticeTable(list.Notices...)) })
		}),
	}
}

func noticeTable(notices ...rest.Notice) *term.Table {
	t := term.NewTable("=ID", "@AT", "=CLUE", "TEAMS", "TEXT")
	for _, n := range notices {
		teams := make([]string, len(n.Teams))
		for i, team := range n.Teams {
			teams[i] = string(team)
		}
		t.Add(n.ID, term.Time(&n.At), term.OrDash(string(n.Clue)), term.OrDash(strings.Join(teams, ",")),
			strings.Join(strings.Fields(n.Text), " "))
	}
	return t
}
