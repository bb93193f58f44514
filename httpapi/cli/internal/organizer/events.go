package organizer

import (
	"context"
	"errors"
	"fmt"
	"io"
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
	rest.EventProgress, rest.EventOutdated, rest.EventReset,
}

func eventsCommand(a *command.App) *cobra.Command {
	var after string
	var types []string
	var count int
	var timeline bool
	var options timelineOptions
	cmd := &cobra.Command{
		Use:     "events HUNT",
		Short:   "Print a hunt's events as they happen",
		GroupID: command.GroupHunt,
		Long: `Print one line per event until interrupted: its type and its data, or with -o json an
object with event, id and data. Everyone gets hunt, leaderboard and notice events. A team's
token adds team (its timeline), and an organizer's adds submission, progress and inbox. If a node
fails, the command continues on another. A reset event reports that events were omitted.

With --timeline, print every event of every team instead, from the first on and without gaps.
--cursor keeps the position in a file, and the next call continues there. Three further lines
say what to read again: restarted (discard the earlier events), changed_teams (their earlier
events) and scores_changed (the list of teams, which has their scores).`,
		Example: `  cairn events lighthouse --type submission -o json | jq 'select(.data.verdict == "correct")'
  cairn events lighthouse --type notice --count 1
  cairn events lighthouse --cursor lighthouse.cursor --once -o json >> events.ndjson`,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if i := slices.IndexFunc(types, func(t string) bool { return !slices.Contains(eventTypes, t) }); i >= 0 {
				return command.Usagef("--type %q is not one of %s", types[i], strings.Join(eventTypes, ", "))
			}
			if count < 0 {
				return command.Usagef("--count must not be negative")
			}

			if !options.once {
				a.StatusLine().Stop()
			}
			if timeline || options != (timelineOptions{}) {
				if after != "" || len(types) > 0 {
					return command.Usagef("--after and --type do not apply to the timeline")
				}
				options.count = count
				if err := options.follow(ctx, a, c, fsm.HuntID(args[0])); ctx.Err() == nil {
					return err
				}
				return nil
			}

			printed := 0
			done := errors.New("done")
			err := c.StreamEvents(ctx, fsm.HuntID(args[0]), after, func(e client.ServerEvent) error {
				c.Attempts = eventAttempts // only after the first event, so that a wrong address fails quickly
				if len(types) > 0 && !slices.Contains(types, e.Type) {
					return nil
				}
				err := printEvent(a, a.Stdout, e)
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
	f.BoolVar(&timeline, "timeline", false, "print the events of all teams' timelines")
	f.StringVar(&options.cursorFile, "cursor", "", "keep the position in this `FILE`; implies --timeline")
	f.BoolVar(&options.once, "once", false, "exit when no event is left; implies --timeline")
	return a.Online(cmd)
}

func printEvent(a *command.App, out io.Writer, e client.ServerEvent) error {
	if a.WantsJSON() {
		return command.WriteJSONLine(out, e)
	}
	_, err := fmt.Fprintln(out, term.Printable(fmt.Sprintf("%-11s %s", e.Type, e.Data)))
	return err
}
