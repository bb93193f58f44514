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

func teamStart(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.StartClock, &cobra.Command{
		Use:   "start HUNT [TEAM]",
		Short: "Start a team's clock",
		Long: `Start the clock of a team in a hunt with "clock: {start: team}". Repeating the command
has no effect. A team token identifies the team. To let a team start again, remove its
start with "cairn team update HUNT TEAM --starts-at ''".`,
		Example: `  CAIRN_TOKEN=cairn_t_... cairn team start forest
  cairn team start forest red`,
	})
	c.Bind(&c.Params.Hunt)
	c.BindTeam(&c.Params.Team)
	c.Flags().StringVar(&c.Body.Player, "player", "", "`NAME` of the player, kept in the timeline")
	return c.Print(func(p *term.Page, t *rest.Team) {
		p.Printf("Team %s: %s.\n", t.ID, teamClockText(t.Clock))
	})
}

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

func teamClockText(k *rest.TeamClock) string {
	parts := []string{k.State}
	if k.StartsAt != nil {
		parts = append(parts, "start "+term.Time(k.StartsAt))
	}
	if k.Remaining != "" {
		parts = append(parts, term.Stopwatch(k.Remaining)+" left")
	} else if k.Deadline != nil {
		parts = append(parts, "deadline "+term.Time(k.Deadline))
	}
	if k.Elapsed != "" {
		parts = append(parts, "elapsed "+term.Stopwatch(k.Elapsed))
	}
	if k.LatePoints != 0 {
		parts = append(parts, term.Count(k.LatePoints, "point")+" lost for lateness")
	}
	return strings.Join(parts, ", ")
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
	}
	return strings.Join(parts, ", ")
}

// scheduleState returns a hunt's state, which for an open one depends on its schedule and on this
// machine's clock.
func scheduleState(h *rest.Hunt) string {
	switch now := fsm.TimeOf(time.Now()); {
	case h.State == "open" && h.EndsAt != nil && *h.EndsAt <= now:
		return "ended"
	case h.State == "open" && h.StartsAt != nil && *h.StartsAt > now:
		return "scheduled"
	}
	return h.State
}

// claimText marks an answer that met a deadline only by its claimed time.
func claimText(claimed *fsm.Time) string {
	if claimed == nil {
		return ""
	}
	return " (in grace, claimed " + term.Time(claimed) + ")"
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
