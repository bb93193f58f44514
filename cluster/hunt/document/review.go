package document

import "cairn/fsm/message"

// The values of Clue.Review: why an import is not sure of a clue.
const (
	ReviewUnclear       = "unclear"
	ReviewNoAnswer      = "no_answer"
	ReviewGuessedAnswer = "guessed_answer"
	ReviewAnswerShown   = "answer_shown"
	ReviewNoPlace       = "no_place"
	ReviewGuessedPlace  = "guessed_place"
	ReviewHidden        = "hidden"
)

func init() {
	define(stringFormat("review", []string{
		ReviewUnclear, ReviewNoAnswer, ReviewGuessedAnswer, ReviewAnswerShown, ReviewNoPlace, ReviewGuessedPlace,
		ReviewHidden,
	}))
}

// TrackReviews sets Clue.Unconfirmed in a document that a client has sent. previous is the version that it replaces, or
// nil. Every mark is unconfirmed, unless previous has it as confirmed: version 2.1 played marked clues, so the marks
// that it has stored must not keep a hunt from being opened, edited or repeated. canStore is false until
// an upgrade from that version is finalized.
func (d *Document) TrackReviews(previous *Document, canStore bool) {
	for i := range d.Clues {
		c := &d.Clues[i]
		var old *Clue
		if previous != nil {
			old = previous.Clue(c.ID)
		}
		wasConfirmed := old != nil && old.Review == c.Review && !old.Unconfirmed
		c.Unconfirmed = canStore && c.Review != "" && (c.Unconfirmed || !wasConfirmed)
		if !canStore && c.Review == ReviewHidden { // that version rejects the word
			c.Review = ReviewUnclear
		}
	}
}

// UnconfirmedClues returns the clues whose marks keep the hunt from opening.
func (d *Document) UnconfirmedClues() (clues []*Clue) {
	for i := range d.Clues {
		if c := &d.Clues[i]; c.Unconfirmed && c.Review != "" {
			clues = append(clues, c)
		}
	}
	return clues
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
	case ReviewHidden:
		return message.New("The source hides this clue. Delete it, or confirm that teams may see it.")
	}
	return message.Message{}
}
