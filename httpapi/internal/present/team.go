package present

import (
	"encoding/json"
	"strconv"
	"time"

	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// The names of the kinds and statuses of teams.
var (
	TeamKinds    = [...]string{view.Normal: "normal", view.Test: "test", view.Guest: "guest"}
	TeamStatuses = [...]string{view.Active: "active", view.Hidden: "hidden", view.Disqualified: "disqualified"}
)

// Team does not set Rank and Clues.
func Team(t *view.Team) rest.Team {
	out := rest.Team{
		ID: t.ID, Name: t.Name, Kind: TeamKinds[t.Kind], Status: TeamStatuses[t.Status], Division: t.Division,
		JoinCode: t.JoinCode.String(), PlaceStatus: t.Placing.String(), Visitor: t.Visitor,
		Created: t.Created, Score: t.Score, Solves: t.Solves, Penalty: Duration(t.Penalty),
		FinishedAt: Time(t.FinishedAt), LastSolve: Time(t.LastSolve), ClaimedSolves: t.ClaimedSolves,
		StartsAt: Time(t.StartsAt), TimeLimit: Duration(t.TimeLimit), Clock: TeamClock(t),
		Prizes: teamPrizes(t.Prizes),
	}
	if t.Keys != nil {
		out.Keys = &t.Keys.Balance
	}
	if t.Meta != "" {
		out.Meta = json.RawMessage(t.Meta)
	}
	return out
}

// TeamClock returns nil for a team in a list.
// TeamClock returns nil for a team of a list, which has no clock.
func TeamClock(t *view.Team) *rest.TeamClock {
	k := t.Clock
	if k == nil {
		return nil
	}
	return &rest.TeamClock{
		State: k.State.String(), StartsAt: Time(k.Start), Deadline: Time(k.Deadline),
		Remaining: Duration(k.Remaining), Elapsed: Elapsed(t.Elapsed, k.Finished), LatePoints: t.LatePoints,
	}
}

func teamPrizes(list []view.TeamPrize) (out []rest.TeamPrize) {
	for _, p := range list {
		out = append(out, rest.TeamPrize{
			ID: p.ID, State: p.State.String(), Title: p.Title, Clue: p.Clue, Code: p.Code, Ticket: p.Ticket,
			Collected: p.Collected, Revoked: p.Revoked,
		})
	}
	return out
}

// Elapsed returns "" for a team that has not finished.
func Elapsed(elapsed time.Duration, finished bool) string {
	if !finished {
		return ""
	}
	return elapsed.String()
}

// TeamClue converts a team's progress on a clue.
func TeamClue(c *view.Clue) rest.TeamClue {
	out := rest.TeamClue{
		ID: c.ID, State: ClueState(c, "unlocked"), Attempts: c.Attempts, Away: c.Away,
		AttemptsLeft: AttemptsLeft(c.Limit, c.Attempts),
		SolvedAt:     Time(c.SolvedAt), HintsTaken: []string{}, NextAttemptAt: Time(c.NextAttemptAt),
	}
	if c.Pending {
		out.State = ClueState(c, "pending")
	}
	for _, h := range c.Hints {
		if h.Taken {
			out.HintsTaken = append(out.HintsTaken, h.ID)
		}
	}
	return out
}

// Event converts an entry of a timeline.
func Event(e *view.Entry) rest.Event {
	out := rest.Event{
		Seq: e.Seq, At: e.At, Type: e.Type, Clue: e.Clue, Player: e.Player,
		Points: e.Points, Penalty: Duration(e.Penalty), Score: e.Score,
		LatePoints: e.LatePoints, ClaimedAt: Time(e.ClaimedAt), Item: e.Item,
		InGrace: e.InGrace, PlayedAt: Time(e.PlayedAt), Form: Form(e.Form), AfterFinish: e.AfterFinish,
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
	case "prize_won", "prize_missed", "prize_collected", "prize_revoked":
		out.Prize = e.Detail
	case "rejudged":
		out.Before = e.Before
		out.After = e.Detail
		out.Answer = e.Text
		out.GuessedAt = Time(e.GuessedAt)
	case "purchase":
		out.KeyCost = e.Value
	case "hint":
		out.Hint = e.Detail
	case "adjustment", "undo":
		out.Adjustment = strconv.FormatUint(uint64(e.Adjustment), 10)
		out.Kind = e.Detail
		out.Value = Value(e.Detail, e.Value)
		out.Reason = e.Text
	}
	return out
}

// Form omits the form of a photo, and of a guess that needs no judge.
func Form(f view.Form) string {
	if f == view.FormPhoto {
		return ""
	}
	return f.String()
}

// Value encodes an adjustment's value; a time is given in nanoseconds.
func Value(kind string, value int64) json.RawMessage {
	switch {
	case value == 0:
		return nil
	case kind == view.AdjustTime.String():
		return rest.DurationValue(time.Duration(value))
	}
	return rest.IntValue(value)
}
