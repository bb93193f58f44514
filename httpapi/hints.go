package httpapi

import (
	"encoding/json/v2"
	"strconv"
	"time"

	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var hintRoutes = []route{
	bind(rest.TakeHint, takeHint),
	bind(rest.AdjustTeam, adjustTeam),
	bind(rest.UndoAdjustment, undoAdjustment),
	bind(rest.GetTimeline, getTimeline),
	bind(rest.GetHuntTimeline, getHuntTimeline),
}

func takeHint(c *call, _ rest.TeamPath, in rest.NewHint) (*rest.TakenHint, error) {
	return c.game.Play.TakeHint(c.Ctx, c.session, c.key, &in)
}

func adjustTeam(c *call, _ rest.TeamPath, in rest.NewAdjustment) (*rest.Adjustment, error) {
	kind, ok := view.ParseAdjustmentKind(in.Kind)
	if !ok {
		return nil, problem.Invalid("kind",
			"must be points, time, keys, attempts, cooldown_reset, unlock, arrive, solve, unsolve or fast_forward")
	}
	value, err := parseValue(kind, in.Value)
	if err != nil {
		return nil, err
	}
	cmd := game.Adjust{Kind: kind, Clue: in.Clue, Value: value, Reason: in.Reason}
	if in.At != nil {
		if cmd.At = *in.At; cmd.At <= 0 {
			return nil, problem.Invalid("at", "must be after 1970-01-01T00:00:00Z")
		}
	}

	a, err := c.game.Teams.Adjust(c.Ctx, c.session, c.key, cmd)
	if err != nil {
		return nil, err
	}
	out := restAdjustment(a)
	c.existed = a.Replayed
	return &out, nil
}

// parseValue decodes an adjustment's value. A time is returned in nanoseconds.
func parseValue(kind view.AdjustmentKind, raw []byte) (value int64, err error) {
	if raw == nil {
		return 0, nil
	}
	if !kind.TakesDuration() {
		if json.Unmarshal(raw, &value) != nil {
			return 0, problem.Invalid("value", "must be a whole number")
		}
		return value, nil
	}

	var text string
	if json.Unmarshal(raw, &text) == nil {
		if d, err := time.ParseDuration(text); err == nil {
			return int64(d), nil
		}
	}
	return 0, problem.Invalid("value", `must be a duration like "10m" or "-90s"`)
}

func restAdjustment(a *teams.Adjusted) rest.Adjustment {
	kind := a.Kind.String()
	return rest.Adjustment{
		ID:       strconv.FormatUint(uint64(a.ID), 10),
		Kind:     kind,
		Clue:     a.Clue,
		Value:    show.AdjustmentValue(kind, a.Value),
		Reason:   a.Reason,
		At:       a.At,
		PlayedAt: show.Time(a.PlayedAt),
		Points:   a.Points,
		Score:    a.Score,
		Undone:   a.Undone,
		Replayed: a.Replayed,
		Results:  a.Results,
	}
}

func undoAdjustment(c *call, p rest.UndoAdjustmentParams, _ rest.None) (*rest.Adjustment, error) {
	id, err := strconv.ParseUint(p.Adjustment, 10, 32)
	if err != nil {
		return nil, fsm.Errorf(fsm.NotFound, "there is no adjustment %.20q", p.Adjustment)
	}
	a, err := c.game.Teams.Undo(c.Ctx, c.session, c.key, uint32(id), p.Reason)
	if err != nil {
		return nil, err
	}
	return new(restAdjustment(a)), nil
}

func getTimeline(c *call, p rest.TeamPage, _ rest.None) (*rest.Timeline, error) {
	l := c.listing(string(p.Team))
	after, err := l.numberPosition(p.PageToken)
	if err != nil {
		return nil, err
	}
	entries, err := c.game.Teams.Timeline(c.Ctx, c.session, after, p.PageSize+1, c.consistency)
	if err != nil {
		return nil, err
	}

	out := rest.Timeline{Events: show.List(entries[:min(len(entries), p.PageSize)], c.restEvent)}
	if len(entries) > p.PageSize {
		out.NextPageToken = l.numberToken(entries[p.PageSize-1].Seq)
	}
	return &out, nil
}
