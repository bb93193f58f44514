package present

import (
	"strconv"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// Submission does not set the guess and the player, which only the history shows.
func Submission(s *view.Submission) rest.Submission {
	unlocked := s.Unlocked
	if unlocked == nil {
		unlocked = []fsm.ClueID{}
	}
	return rest.Submission{
		Submission: strconv.FormatUint(uint64(s.Number), 10), Key: s.Key, Verdict: s.Verdict.String(), Clue: s.Clue,
		At: s.At, HuntVersion: s.Version, Points: s.Points, Score: s.Score, Solves: s.Solves,
		Attempts: s.Attempts, AttemptsLeft: AttemptsLeft(s.Limit, s.Attempts),
		NextAttemptAt: Time(s.NextAttemptAt),
		Reply:         s.Reply, Unlocked: unlocked, Ranked: s.Ranked, Replayed: s.Replayed,
		ClaimedAt: Time(s.ClaimedAt), InGrace: s.InGrace, PlayedAt: Time(s.PlayedAt),
		DistanceM: float64(s.Distance) / 1000, Parts: Parts(s.Found, s.Needed), Prizes: teamPrizes(s.Prizes),
	}
}

// Position returns nil if there is no position.
func Position(p view.Position) *rest.Position { return (*rest.Position)(input.PositionOf(p)) }

// Parts returns nil for a clue that any answer solves.
func Parts(found, needed uint32) *rest.Parts {
	if needed == 0 {
		return nil
	}
	return &rest.Parts{Found: int(min(found, needed)), Needed: int(needed)}
}

// AttemptsLeft returns nil if there is no limit.
func AttemptsLeft(limit, spent uint32) *uint32 {
	if limit == 0 {
		return nil
	}
	left := limit - min(spent, limit)
	return &left
}

// Skip converts the result of a skip.
func Skip(s *view.SkipResult) *rest.Skip {
	return &rest.Skip{
		Clue: s.Clue, Cost: s.Cost, Penalty: Duration(s.Penalty), Score: s.Score,
		Unlocked: append([]fsm.ClueID{}, s.Unlocked...), Replayed: s.Replayed,
	}
}

// TakenHint converts the result of taking a hint.
func TakenHint(h *view.HintResult, text string) *rest.TakenHint {
	return &rest.TakenHint{
		Clue: h.Clue, Hint: h.Hint, Text: text, Cost: h.Cost, Penalty: Duration(h.Penalty), Score: h.Score,
		Replayed: h.Replayed,
	}
}
