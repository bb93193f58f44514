package httpapi

import (
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

func hintRoutes() []route {
	return []route{
		{Operation: rest.TakeHint.Operation, handle: postHint},
		{Operation: rest.AdjustTeam.Operation, handle: postAdjustment},
		{Operation: rest.UndoAdjustment.Operation, handle: deleteAdjustment},
		{Operation: rest.GetTimeline.Operation, handle: getTimeline},
	}
}

func postHint(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewHint
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	h, err := c.game.Play.TakeHint(c.ctx, c.session, key, in.Clue, in.Hint, in.Player)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.TakenHint{
		Clue: h.Clue, Hint: h.Hint, Text: h.Text, Cost: h.Cost, Penalty: optionalDuration(h.Penalty), Score: h.Score,
		Replayed: h.Replayed,
	})
}

func postAdjustment(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewAdjustment
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	kind, ok := view.ParseAdjustmentKind(in.Kind)
	if !ok {
		return invalid("kind", "must be points, time, attempts, cooldown_reset, unlock, solve or unsolve")
	}
	value, err := parseValue(kind, in.Value)
	if err != nil {
		return err
	}
	a, err := c.game.Teams.Adjust(c.ctx, c.session, key, game.Adjust{
		Kind: kind, Clue: in.Clue, Value: value, Reason: in.Reason,
	})
	if err != nil {
		return err
	}
	out := restAdjustment(a)
	if a.Replayed {
		return c.write(http.StatusOK, out)
	}
	return c.write(http.StatusCreated, out)
}

// parseValue decodes an adjustment's value. A time is returned in nanoseconds.
func parseValue(kind view.AdjustmentKind, raw json.RawMessage) (value int64, err error) {
	if raw == nil {
		return 0, nil
	}
	if kind != view.AdjustTime {
		if json.Unmarshal(raw, &value) != nil {
			return 0, invalid("value", "must be an integer")
		}
		return value, nil
	}
	var text string
	if json.Unmarshal(raw, &text) == nil {
		if d, err := time.ParseDuration(text); err == nil {
			return int64(d), nil
		}
	}
	return 0, invalid("value", `must be a duration like "10m" or "-90s"`)
}

// restValue is the inverse of parseValue.
func restValue(kind string, value int64) json.RawMessage {
	switch {
	case value == 0:
		return nil
	case kind == view.AdjustTime.String():
		return rest.DurationValue(time.Duration(value))
	}
	return rest.IntValue(value)
}

func restAdjustment(a *view.Adjustment) rest.Adjustment {
	kind := a.Kind.String()
	return rest.Adjustment{
		ID: strconv.FormatUint(uint64(a.ID), 10), Kind: kind, Clue: a.Clue, Value: restValue(kind, a.Value),
		Reason: a.Reason,
		At:     a.At, Points: a.Points, Score: a.Score, Undone: a.Undone, Replayed: a.Replayed,
	}
}

func deleteAdjustment(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	param := c.param("adjustment")
	id, err := strconv.ParseUint(param, 10, 32)
	if err != nil {
		return fsm.Errorf(fsm.NotFound, "there is no adjustment %.20q", param)
	}
	a, err := c.game.Teams.Undo(c.ctx, c.session, key, uint32(id), c.r.URL.Query().Get("reason"))
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restAdjustment(a))
}

func getTimeline(c *call) error {
	p, cons, err := pagedReadOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	l := listing{route: c.route.Path, hunt: c.session.Ref(), filter: string(c.team)}
	after, err := l.numberPosition(p.token)
	if err != nil {
		return err
	}
	entries, err := c.game.Teams.Timeline(c.ctx, c.session, after, p.size+1, cons)
	if err != nil {
		return err
	}
	out := rest.Timeline{Events: convert(entries[:min(len(entries), p.size)], restEvent)}
	if len(entries) > p.size {
		out.NextPageToken = l.numberToken(entries[p.size-1].Seq)
	}
	return c.writeRead(cons, &out)
}

func restEvent(e *view.Entry) rest.Event {
	out := rest.Event{
		Seq: e.Seq, At: e.At, Type: e.Type, Clue: e.Clue, Player: e.Player,
		Points: e.Points, Penalty: optionalDuration(e.Penalty), Score: e.Score,
		LatePoints: e.LatePoints, ClaimedAt: optionalTime(e.ClaimedAt), Item: e.Item,
	}
	switch e.Type {
	case "submission":
		out.Verdict = e.Detail
		out.Answer = e.Text
		out.Media = e.Media
	case "question", "question_answered", "photo_accepted", "photo_reopened":
		out.Text = e.Text
		out.Media = e.Media
		out.Bonus = e.Value
	case "question_dismissed", "photo_rejected":
		out.Reason = e.Text
		out.Media = e.Media
	case "rejudged":
		out.Before = e.Before
		out.After = e.Detail
		out.Answer = e.Text
		out.GuessedAt = optionalTime(e.GuessedAt)
	case "hint":
		out.Hint = e.Detail
	case "adjustment", "undo":
		out.Adjustment = strconv.FormatUint(uint64(e.Adjustment), 10)
		out.Kind = e.Detail
		out.Value = restValue(e.Detail, e.Value)
		out.Reason = e.Text
	}
	return out
}
