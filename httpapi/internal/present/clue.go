package present

import (
	"encoding/json"

	"cairn/cluster/hunt/document/content"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// Clues converts the clues of a team.
func Clues(list *content.ClueList) *rest.Clues {
	return &rest.Clues{
		Clues: List(list.Clues, Clue), Rounds: List(list.Rounds, RoundProgress),
		NextChangeAt: Time(list.NextChange), Intro: list.Intro, Ending: list.Ending,
		Keys: list.Keys, Offers: List(list.Offers, Offer),
	}
}

// Offer converts a clue that a team can buy.
func Offer(o *content.Offer) rest.Offer { return rest.Offer(*o) }

// RoundProgress converts a team's progress in a round.
func RoundProgress(r *content.RoundProgress) rest.Round {
	return rest.Round{
		ID: r.ID, Title: r.Title, Description: r.Description, Total: r.Total, Solved: &r.Solved, Needed: r.Needed,
	}
}

// Clue converts an unlocked clue.
func Clue(c *content.ClueView) rest.Clue {
	out := rest.Clue{
		State: ClueState(&c.Clue, "open"),
		ID:    c.ID, Round: c.Round, Title: c.Title, Prompt: c.Prompt, Points: c.Points, Solution: c.Solution,
		Attempts: c.Attempts, AttemptsLeft: AttemptsLeft(c.Limit, c.Attempts), SolvedAt: Time(c.SolvedAt),
		UnlockedAt: Time(c.UnlockedAt), ClosesAt: Time(c.ClosesAt), Skip: restSkipOffer(c.Skip),
		Files:         List(c.Files, restFile),
		NextAttemptAt: Time(c.NextAttemptAt), Hints: List(c.Hints, restHint), Finish: c.Finish,
		Value: c.Value, Solved: c.Solved, Bonus: c.Bonus, FirstSolves: c.FirstSolves, GivesKeys: c.GivesKeys,
		Prizes:     c.Prizes,
		Directions: c.Directions, After: c.After, Arrive: restArrival(c),
	}
	if w := c.Wrong; w.Cost != 0 || w.Penalty != 0 {
		out.WrongAnswer = &rest.WrongAnswerPrice{
			Cost: w.Cost, Penalty: Duration(w.Penalty), OnlyIfSolved: w.IfSolved,
		}
	}
	if c.Page != "" {
		out.Page = &rest.PageRef{Bundle: c.Page, Version: c.PageVersion}
	}
	describeGuesses(&out, c)
	return out
}

// ClueState returns solved, skipped or closed, or else the given word.
func ClueState(c *view.Clue, otherwise string) string {
	switch {
	case c.SolvedAt != 0:
		return "solved"
	case c.Skipped:
		return "skipped"
	case c.Closed:
		return "closed"
	}
	return otherwise
}

// describeGuesses adds what guesses a clue takes, and those that it has accepted.
func describeGuesses(out *rest.Clue, c *content.ClueView) {
	if c.Pending {
		out.State = ClueState(&c.Clue, "pending")
	}
	for _, kind := range c.Form.Kinds {
		out.Kinds = append(out.Kinds, kind.String())
	}
	out.Choices = List(c.Form.Choices, func(c *content.Choice) rest.Choice { return rest.Choice(*c) })
	out.Multiple = c.Form.Multiple
	out.MaxAccuracyM = c.Form.MaxAccuracyM
	out.Location = Location(c.Form.Location)
	out.AutoCheckIn = c.AutoCheckIn
	out.Parts = Parts(c.Found, c.Needed)
	out.Tags = c.Tags
	out.Meta = json.RawMessage(c.Meta)
	out.Accepted = List(c.Accepted, func(g *view.Guess) rest.Guess {
		return rest.Guess{Answer: g.Answer, Position: Position(g.Position), Media: g.Media, Player: g.Player}
	})
}

// Location returns nil for a clue without a place.
func Location(l *content.Location) *rest.Location {
	if l == nil {
		return nil
	}
	out := &rest.Location{Show: l.Show, RadiusM: l.RadiusM, RequiredWithinM: l.RequiredWithinM}
	if l.Point != nil {
		out.Lat = &l.Point.Lat
		out.Lon = &l.Point.Lon
	}
	if l.Plan != nil {
		out.X = &l.Plan.X
		out.Y = &l.Plan.Y
	}
	return out
}

func restArrival(c *content.ClueView) *rest.Arrival {
	switch {
	case !c.Away:
		return nil
	case c.Form.ArriveWithinM != 0:
		return &rest.Arrival{By: "position", WithinM: c.Form.ArriveWithinM}
	}
	return &rest.Arrival{By: "station"}
}

func restHint(h *content.HintView) rest.Hint {
	return rest.Hint{
		ID: h.ID, Cost: h.Cost, Penalty: Duration(h.Penalty), AvailableAt: Time(h.AvailableAt),
		Requires: h.Requires, Taken: h.Taken, Text: h.Text,
	}
}

func restSkipOffer(s *view.SkipOffer) *rest.SkipOffer {
	if s == nil {
		return nil
	}
	return &rest.SkipOffer{AvailableAt: Time(s.AvailableAt), Cost: s.Cost, Penalty: Duration(s.Penalty)}
}

func restFile(f *content.File) rest.File { return rest.File(*f) }
