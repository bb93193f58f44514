package organizer

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Help of the flags that give a team its own clock.
const (
	startsAtUsage  = "the team's own start `TIME`, as in 2026-05-01T10:15:00+02:00"
	timeLimitUsage = "the team's own time limit, a `DURATION` such as 90m"
)

// setOwnClock validates a team's own start and time limit, either of which may be empty.
func setOwnClock(t *rest.NewTeam, startsAt, limit string) error {
	if startsAt != "" {
		t.StartsAt = new(fsm.Time)
		if t.StartsAt.UnmarshalText([]byte(startsAt)) != nil || *t.StartsAt <= 0 {
			return fmt.Errorf("the start %.40q is not a time with a zone, as in 2026-05-01T10:15:00+02:00", startsAt)
		}
	}
	t.TimeLimit = limit
	if limit != "" {
		if d, err := time.ParseDuration(limit); err != nil || d < time.Second || d > rules.MaxDuration {
			return fmt.Errorf("the time limit %.40q is not a duration with a unit, as in 90m or 2h, from 1s to %.0fh",
				limit, rules.MaxDuration.Hours())
		}
	}
	return nil
}

func huntClockText(k *rest.Clock) string {
	parts := []string{"starts with the hunt"}
	if k.Start == "team" {
		parts[0] = "started by each team"
	}
	if k.Limit != "" {
		parts = append(parts, "limit "+term.Stopwatch(k.Limit))
	}
	if k.Grace != "" {
		parts = append(parts, "grace "+term.Stopwatch(k.Grace))
	}
	if late := k.LatePenalty; late != nil {
		parts = append(parts, term.Count(late.Points, "point")+" per "+term.Stopwatch(late.Per)+" late")
		if late.Max != "" {
			parts = append(parts, "no place if more than "+term.Stopwatch(late.Max)+" late")
		}
	}
	return strings.Join(parts, ", ")
}

// scheduleState returns a hunt's state, which for an open one depends on its schedule and on this
// machine's clock.
func scheduleState(h *rest.Hunt) string {
	switch now := fsm.TimeOf(time.Now()); {
	case h.State == "open" && h.EndsAt != 0 && h.EndsAt <= now:
		return "ended"
	case h.State == "open" && h.StartsAt != 0 && h.StartsAt > now:
		return "scheduled"
	}
	return h.State
}

// claimText shows when a client said that it made a guess, and whether that met a deadline.
func claimText(claimed, played *fsm.Time, inGrace bool) string {
	switch {
	case played != nil:
		return " (counts as claimed, at " + term.Time(played) + ")"
	case claimed == nil:
		return ""
	case inGrace:
		return " (in grace, claimed " + term.Time(claimed) + ")"
	}
	return " (claimed " + term.Time(claimed) + ")"
}

// parseTime reads the value of a flag or an argument with the given name.
func parseTime(name, text string) (at fsm.Time, _ error) {
	if at.UnmarshalText([]byte(text)) != nil {
		return 0, command.Usagef("%s must be a time with its offset from UTC, as in 2026-05-01T17:00:00+02:00", name)
	}
	return at, nil
}

// parseAt reads the flag --at. It returns nil if that is empty.
func parseAt(text string) (*fsm.Time, error) {
	if text == "" {
		return nil, nil
	}
	at, err := parseTime("--at", text)
	return &at, err
}

func huntAddPause(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.AddPause, &cobra.Command{
		Use:   "add-pause HUNT FROM UNTIL",
		Short: "Enter a past pause, which no team's clock counts",
		Long: `Enter a time in which teams could not play, such as an outage or a thunderstorm. Times,
limits and late penalties follow, after a confirmation. Guesses made in it still count.`,
		Example: "  cairn hunt add-pause forest 2026-05-01T14:10:00+02:00 2026-05-01T14:25:00+02:00",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.Before = func(args []string) (err error) {
		c.Body, err = parsePause(args[1], args[2])
		return err
	}
	return c.Print(printPauses)
}

func huntRemovePause(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.RemovePause, &cobra.Command{
		Use:   "remove-pause HUNT FROM UNTIL",
		Short: "Let the clocks count a past interval again",
		Long:  `Remove an interval from the hunt's pauses. It may cover several, or a part of one.`,
	})
	c.Cmd.Bind(&c.Params.Hunt)
	c.Cmd.Before = func(args []string) error {
		pause, err := parsePause(args[1], args[2])
		c.Params.From = pause.From.Std()
		c.Params.Until = pause.Until.Std()
		return err
	}
	return c.Print(printPauses)
}

func parsePause(from, until string) (p rest.Pause, err error) {
	if p.From, err = parseTime("FROM", from); err != nil {
		return p, err
	}
	p.Until, err = parseTime("UNTIL", until)
	return p, err
}

func printPauses(p *term.Page, h *rest.Hunt) {
	p.Printf("Hunt %s has %s.\n", h.ID, term.Count(len(h.Pauses), "pause"))
	pausesText(p, h.Pauses)
}

// pausesText prints exact times, which remove-pause accepts.
func pausesText(p *term.Page, pauses []rest.Pause) {
	for _, pause := range pauses {
		if pause.Until == 0 {
			p.Printf("paused   since %v\n", pause.From)
		} else {
			p.Printf("paused   from %v until %v\n", pause.From, pause.Until)
		}
	}
}

func huntRepairTime(a *command.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "repair-time HUNT [--yes]",
		Short: "Move a hunt that a wrong clock has put ahead back to the present",
		Long: `Repair a hunt that was played while the server's clock was ahead. Its time stands still
once the clock is corrected: cooldowns do not end, and it may be over early.

All events that are dated in the future move to just before now, in the same order. Nothing is
deleted, and the hunt's schedule is not changed. It has no effect on a hunt that is not ahead.

Without --yes, the command only compares the hunt's time with the server's clock.`,
		Example: "  cairn hunt repair-time city --yes",
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			request := rest.GetHuntTime
			if yes {
				request = rest.RepairHuntTime
			}
			t, err := client.Call(ctx, c, request, rest.HuntPath{Hunt: fsm.HuntID(args[0])}, nil)
			if err != nil {
				return err
			}

			if t.Ahead && !yes {
				return command.Usagef("hunt %s is at %s, and the server's clock shows %s; if that clock is right, "+
					"confirm with --yes (a repair cannot be undone)", args[0], term.Time(&t.LogTime), term.Time(&t.Now))
			}
			return a.Print(t, func(p *term.Page) { huntTimeText(p, args[0], t) })
		}),
	}

	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "confirm that the server's clock is right")
	return cmd
}

func huntTimeText(p *term.Page, hunt string, t *rest.HuntTime) {
	switch {
	case t.Ahead:
		p.Printf("Hunt %s is ahead again, at %s. Check the clocks of all nodes.\n", hunt, term.Time(&t.LogTime))
	case t.MovedBackSeconds > 0:
		p.Printf("Moved the time of hunt %s back by %v.\n", hunt, time.Duration(t.MovedBackSeconds)*time.Second)
	default:
		p.Printf("Hunt %s needs no repair: it is not ahead of the server's clock, %s.\n", hunt, term.Time(&t.Now))
	}
}
