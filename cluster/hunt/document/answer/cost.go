package answer

import (
	"slices"
	"time"
)

// Cost estimates the most CPU time that matching a guess takes.
type Cost struct {
	Fixed   time.Duration
	PerByte time.Duration // of the guess's text
}

// Cost returns the cost of c's answers and nudges. It compiles their regular expressions again.
func (c *Guessable) Cost() (cost Cost) {
	const perEntry, perPoint = 100 * time.Nanosecond, 200 * time.Nanosecond
	const perInstruction, perNormalization = 30 * time.Nanosecond, 60 * time.Nanosecond
	const perComparedByte = 60 * time.Nanosecond

	// A guess is searched for the number words and the spellings of each language.
	perReading := time.Microsecond * time.Duration(max(len(vocabularyOf(c.Forgiving)), 1))
	isRead := len(c.Forgiving) > 0

	for _, a := range slices.Concat(c.Answers, c.Nudges) {
		variants := time.Duration(1 + len(a.Translations))
		cost.Fixed += perEntry
		for _, ring := range a.Polygon {
			cost.Fixed += perPoint * time.Duration(len(ring))
		}
		cost.PerByte += variants * perInstruction * time.Duration(a.RegexSize())
		if c.StrictSpelling { // a misspelled guess is compared with each answer
			cost.Fixed += variants * perNormalization * time.Duration(len(a.Value))
		}
		if a.isLenient() {
			cost.PerByte += variants * perNormalization
		}
		if _, needsShape := c.neededShape(&a); needsShape || c.forgives(&a) {
			isRead = true
			cost.Fixed += variants * (perEntry + perComparedByte*time.Duration(len(a.Value)))
			if len(a.Ignore) > 0 { // the guess is read again, and once more in the search for extra words
				cost.PerByte += 2 * variants * perReading
			}
		}
	}
	if c.StrictSpelling || len(c.Marks) > 0 {
		cost.PerByte += perReading
	}
	if c.Notation.isNatural() { // the signed form, and a respelling for each thousands separator
		cost.PerByte += perNormalization * time.Duration(1+len(c.Notation))
	}
	if isRead {
		cost.PerByte += perReading
	}
	return cost
}
