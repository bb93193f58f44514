package httpapi

import (
	"fmt"
	"net/http"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

func clockRoutes() []route {
	return []route{
		{Operation: rest.StartClock.Operation, handle: postStart},
	}
}

func postStart(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewStart
	if err := c.decodeOptionalBody(&in); err != nil {
		return err
	}
	t, err := c.game.Play.Start(c.ctx, c.session, key, in.Player)
	if err != nil {
		return err
	}
	out := restTeam(t)
	out.Clues = convert(t.Clues, restTeamClue)
	return c.write(http.StatusOK, out)
}

var errStartsAt = invalid("starts_at", "must be a time after 1970 in RFC 3339, as in 2026-05-01T18:00:00Z")

// parseTimeLimit returns 0 for the empty string.
func parseTimeLimit(text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < time.Second || d > rules.MaxDuration {
		return 0, invalid("time_limit", fmt.Sprintf("must be a duration with a unit, as in 90m or 2h, from 1s to %.0fh",
			rules.MaxDuration.Hours()))
	}
	return d, nil
}

// patchClock copies the team's own start and limit from a request.
func patchClock(patch *game.PatchTeam, in *rest.TeamPatch) error {
	if in.StartsAt != nil {
		at := new(fsm.Time)
		if *in.StartsAt != "" && (at.UnmarshalText([]byte(*in.StartsAt)) != nil || *at <= 0) {
			return errStartsAt
		}
		patch.StartsAt = at
	}
	if in.TimeLimit != nil {
		limit, err := parseTimeLimit(*in.TimeLimit)
		if err != nil {
			return err
		}
		patch.TimeLimit = &limit
	}
	return nil
}

// restClock returns nil for a hunt without a clock.
func restClock(r *rules.Clock) *rest.Clock {
	if !r.Enabled {
		return nil
	}
	out := &rest.Clock{Start: "hunt", Limit: optionalDuration(r.Limit), Grace: optionalDuration(r.Grace)}
	if r.TeamStart {
		out.Start = "team"
	}
	if r.LatePer != 0 {
		out.LatePenalty = &rest.LatePenalty{Points: r.LatePoints, Per: r.LatePer.String()}
	}
	return out
}

// restTeamClock returns nil for a team in a list.
func restTeamClock(t *view.Team) *rest.TeamClock {
	k := t.Clock
	if k == nil {
		return nil
	}
	return &rest.TeamClock{
		State: k.State.String(), StartsAt: optionalTime(k.Start), Deadline: optionalTime(k.Deadline),
		Remaining: optionalDuration(k.Remaining), Elapsed: restElapsed(t.Elapsed, k.Finished), LatePoints: t.LatePoints,
	}
}

func restElapsed(elapsed time.Duration, finished bool) string {
	if !finished {
		return ""
	}
	return elapsed.String()
}
