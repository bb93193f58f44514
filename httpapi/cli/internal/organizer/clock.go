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
	var in rest.NewStart
	cmd := &cobra.Command{
		Use:   "start HUNT [TEAM]",
		Short: "Start a team's clock",
		Long: `Start the clock of a team in a hunt with "clock: {start: team}". Repeating the command
has no effect. A team token identifies the team. To let a team start again, remove its
start with "cairn team update HUNT TEAM --starts-at ''".`,
		Example: `  CAIRN_TOKEN=cairn_t_... cairn team start forest
  cairn team start forest red`,
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			team, err := teamArgument(ctx, c, args)
			if err != nil {
				return err
			}
			t, err := client.Call(ctx, c, rest.StartClock,
				rest.TeamPath{Hunt: fsm.HuntID(args[0]), Team: team}, in)
			if err != nil {
				return err
			}
			return a.Print(t, func(p *term.Page) { p.Printf("Team %s: %s.\n", t.ID, teamClockText(t.Clock)) })
		}),
	}
	cmd.Flags().StringVar(&in.Player, "player", "", "`NAME` of the player, kept in the timeline")
	return cmd
}

// teamArgument returns the team of "HUNT [TEAM]", which defaults to that of the token.
func teamArgument(ctx context.Context, c *client.Client, args []string) (fsm.TeamID, error) {
	if len(args) > 1 {
		return fsm.TeamID(args[1]), nil
	}
	who, err := client.Call(ctx, c, rest.GetWhoAmI, rest.SessionParams{}, nil)
	if err != nil {
		return "", err
	}
	if who.Team == "" {
		return "", command.Usagef("this is not a team token: name the team after the hunt")
	}
	return who.Team, nil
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

// keepsOtherClock reports whether an existing team differs from an imported start or time limit.
func keepsOtherClock(sent *rest.NewTeam, t *rest.Team) bool {
	want, _ := time.ParseDuration(sent.TimeLimit)
	got, _ := time.ParseDuration(t.TimeLimit)
	return want != 0 && want != got || sent.StartsAt != nil && (t.StartsAt == nil || *t.StartsAt != *sent.StartsAt)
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
		parts = append(parts, term.Count(int(k.LatePoints), "point")+" lost for lateness")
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
		parts = append(parts, term.Count(int(late.Points), "point")+" per "+term.Stopwatch(late.Per)+" late")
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
