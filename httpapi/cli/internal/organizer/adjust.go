package organizer

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func teamAdjust(a *command.App) *cobra.Command {
	var clue, reason, key string
	cmd := &cobra.Command{
		Use:   "adjust HUNT TEAM KIND [VALUE]",
		Short: "Correct a team's score, time, attempts or clues",
		Long: `Record a correction. The team sees it and its reason in its timeline, and "cairn team
undo" reverses it. KIND is one of:

  points          add VALUE points, which may be negative
  time            add VALUE, a duration that may be negative, to the time penalty
  attempts        grant VALUE more attempts at --clue
  cooldown_reset  reset the cooldown of --clue, or of all clues
  unlock          unlock --clue
  solve           mark --clue as solved and award its points
  unsolve         revoke the solve of --clue and its points`,
		Example: `  cairn team adjust lighthouse red points -10 --reason "used a phone"
  cairn team adjust lighthouse red time 5m --reason "started early"
  cairn team adjust lighthouse red solve --clue flags --reason "the sign was missing"`,
		Annotations:       map[string]string{command.FreeLastArgument: ""},
		Args:              cobra.RangeArgs(3, 4),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) (err error) {
			if reason == "" {
				return command.Usagef("--reason is required: the team sees it in its timeline")
			}
			in := rest.NewAdjustment{Kind: args[2], Clue: fsm.ClueID(clue), Reason: reason}
			if len(args) > 3 {
				if in.Value, err = adjustmentValue(in.Kind, args[3]); err != nil {
					return err
				}
			}
			adj, err := client.Call(ctx, c, rest.AdjustTeam,
				rest.TeamPath{Hunt: fsm.HuntID(args[0]), Team: fsm.TeamID(args[1])}, in, client.WithKey(key))
			if err != nil {
				return err
			}
			return a.Print(adj, func(p *term.Page) { adjustmentText(p, adj) })
		}),
	}
	f := cmd.Flags()
	f.StringVar(&clue, "clue", "", "the `CLUE` to adjust")
	f.StringVar(&reason, "reason", "", "`TEXT` that the team sees (required)")
	f.StringVar(&key, "key", "", "idempotency `KEY`; a retry with the same key counts once")
	return cmd
}

func adjustmentValue(kind, value string) (json.RawMessage, error) {
	if kind == "time" {
		d, err := time.ParseDuration(value)
		if err != nil {
			return nil, command.Usagef("VALUE must be a duration like 10m or -90s")
		}
		return rest.DurationValue(d), nil
	}
	n, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return nil, command.Usagef("VALUE must be an integer")
	}
	return rest.IntValue(n), nil
}

func adjustmentText(p *term.Page, adj *rest.Adjustment) {
	state := "applied"
	if adj.Undone {
		state = "undone"
	}
	t := term.NewTable("=ID", "=KIND", "=CLUE", ">VALUE", ">POINTS", ">SCORE", "=STATE")
	t.Add(adj.ID, adj.Kind, term.OrDash(string(adj.Clue)), term.OrDash(valueText(adj.Value)),
		term.Thousands(int(adj.Points)),
		term.Thousands(int(adj.Score)), state)
	p.Table(t)
}

func valueText(value json.RawMessage) string { return strings.Trim(string(value), `"`) }

func teamUndo(a *command.App) *cobra.Command {
	var reason string
	cmd := &cobra.Command{
		Use:   "undo HUNT TEAM ID",
		Short: "Undo an adjustment",
		Long: `Reverse the adjustment with this ID, which "cairn team timeline" shows. Both the
adjustment and its reversal stay in the timeline. Repeating the command has no effect.`,
		Example:           `  cairn team undo lighthouse red 1 --reason "wrong team"`,
		Args:              cobra.ExactArgs(3),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			adj, err := client.Call(ctx, c, rest.UndoAdjustment,
				rest.UndoAdjustmentParams{
					Hunt: fsm.HuntID(args[0]), Team: fsm.TeamID(args[1]), Adjustment: args[2], Reason: reason,
				},
				nil)
			if err != nil {
				return err
			}
			return a.Print(adj, func(p *term.Page) { adjustmentText(p, adj) })
		}),
	}
	cmd.Flags().StringVar(&reason, "reason", "", "`TEXT` that the team sees")
	return cmd
}

func teamTimeline(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "timeline HUNT [TEAM]",
		Short: "Show a team's events and their effect on its score and time",
		Long: `Show a team's events, oldest first. POINTS is the change of the score, and includes LATE,
the points lost for lateness. PENALTY is added to the elapsed time. A team token
identifies the team.`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			team, err := teamArgument(ctx, c, args)
			if err != nil {
				return err
			}
			all := &rest.Timeline{Events: []rest.Event{}}
			err = command.Pages(func(token string) (string, error) {
				page, err := client.Call(ctx, c, rest.GetTimeline,
					rest.TeamPage{Hunt: fsm.HuntID(args[0]), Team: team, PageSize: command.MaxPage, PageToken: token},
					nil)
				if err != nil {
					return "", err
				}
				all.Events = append(all.Events, page.Events...)
				return page.NextPageToken, nil
			})
			if err != nil {
				return err
			}
			return a.Print(all, func(p *term.Page) { p.Table(timelineTable(all.Events)) })
		}),
	}
}

func timelineTable(events []rest.Event) *term.Table {
	t := term.NewTable("@AT", "=EVENT", "=CLUE", "DETAIL", ">POINTS", ">LATE", ">PENALTY", ">SCORE")
	for i := range events {
		e := &events[i]
		event := strings.ReplaceAll(e.Type, "_", " ")
		detail := e.Hint
		switch {
		case e.Verdict != "":
			detail = strings.ReplaceAll(e.Verdict, "_", " ") + claimText(e.ClaimedAt) + ": " +
				guessText(e.Answer, e.Media, nil)
		case e.After != "":
			detail = strings.TrimSuffix(rejudgeText(e.Before, e.After)+": "+e.Answer, ": ")
		case e.Item != "":
			event = event + " " + e.Item
			detail = oneLine(e.Text + e.Reason)
		case e.Adjustment != "":
			event = event + " " + e.Adjustment
			detail = strings.TrimSpace(e.Kind + " " + valueText(e.Value))
			if e.Reason != "" {
				detail += ": " + e.Reason
			}
		}
		late := "-"
		if e.LatePoints != 0 {
			late = term.Thousands(int(-e.LatePoints))
		}
		t.Add(term.Time(&e.At), event, term.OrDash(string(e.Clue)), term.OrDash(detail),
			term.Thousands(int(e.Points)), late,
			term.OrDash(e.Penalty), term.Thousands(int(e.Score)))
	}
	return t.WithoutEmpty("LATE")
}
