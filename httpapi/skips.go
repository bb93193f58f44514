package httpapi

import (
	"net/http"

	"cairn/cluster/hunt/play"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

func skipRoutes() []route {
	return []route{
		{Operation: rest.SkipClue.Operation, handle: postSkip},
	}
}

func postSkip(c *call) error {
	key, err := c.idempotencyKey()
	if err != nil {
		return err
	}
	var in rest.NewSkip
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	s, err := c.game.Play.Skip(c.ctx, c.session, key, in.Clue, in.Player)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Skip{
		Clue: s.Clue, Cost: s.Cost, Penalty: optionalDuration(s.Penalty), Score: s.Score,
		Unlocked: append([]fsm.ClueID{}, s.Unlocked...), Replayed: s.Replayed,
	})
}

func restSkipOffer(s *view.SkipOffer) *rest.SkipOffer {
	if s == nil {
		return nil
	}
	return &rest.SkipOffer{AvailableAt: optionalTime(s.AvailableAt), Cost: s.Cost, Penalty: optionalDuration(s.Penalty)}
}

// clueState returns solved, skipped or closed, or else the given word.
func clueState(c *view.Clue, otherwise string) string {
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

func restRoundProgress(r *play.RoundProgress) rest.Round {
	return rest.Round{
		ID: r.ID, Title: r.Title, Description: r.Description, Total: r.Total, Solved: &r.Solved, Needed: r.Needed,
	}
}
