package document

import (
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/message"
)

// The values of Clue.Review: why an import is not sure of a clue.
const (
	ReviewUnclear       = "unclear"
	ReviewNoAnswer      = "no_answer"
	ReviewGuessedAnswer = "guessed_answer"
	ReviewAnswerShown   = "answer_shown"
	ReviewNoPlace       = "no_place"
	ReviewGuessedPlace  = "guessed_place"
)

func init() {
	define(stringFormat("review", []string{
		ReviewUnclear, ReviewNoAnswer, ReviewGuessedAnswer, ReviewAnswerShown, ReviewNoPlace, ReviewGuessedPlace,
	}))
}

// LacksAnswer reports whether players have no way to answer the clue. An import leaves a row without an answer to
// staff, and marks it. Without a mark, the organizer has chosen that staff award the clue.
func (c *Clue) LacksAnswer() bool {
	isForPlayers := func(a answer.Answer) bool { return a.Kind != answer.Staff }
	return c.Review != "" && !slices.ContainsFunc(c.Answers, isForPlayers)
}

// ExplainReview returns a sentence for the organizer about a value of Clue.Review. It is empty for any other value.
func ExplainReview(reason string) message.Message {
	switch reason {
	case ReviewUnclear:
		return message.New("This may not have been read as you meant it. Check the task and the answer.")
	case ReviewNoAnswer:
		return message.New("No answer was found. Enter one, or choose another way to solve this clue.")
	case ReviewGuessedAnswer:
		return message.New("The answer is a guess. Check that it is what players should enter.")
	case ReviewAnswerShown:
		return message.New("The task may give its answer away. Check what players will read.")
	case ReviewNoPlace:
		return message.New("The place is missing, so set the pin on the map.")
	case ReviewGuessedPlace:
		return message.New("The pin is only the middle of the map that the link shows. Check that it is at the place.")
	}
	return message.Message{}
}
