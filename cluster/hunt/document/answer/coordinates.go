package answer

import (
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/message"
)

// coordinatesMatcher matches a typed position. A short Plus Code is read near the first answer.
type coordinatesMatcher struct {
	places
	clue *Guessable
}

func newCoordinatesMatcher(c *Guessable) matcher { return &coordinatesMatcher{clue: c} }

func (m *coordinatesMatcher) match(g Guess) (int, uint64, error) {
	parser := geo.Parser{Near: m.values[0].Center, Languages: m.clue.Languages}
	p, err := parser.Parse(trim(g.Text))
	if err != nil {
		return noMatch, 0, message.Errorf("the answer must be coordinates: %w", err)
	}
	return m.locate(p)
}

// NeedsLanguage reports whether a guess is a position only if its O stands for a hemisphere, as in "N 47 O 8".
func NeedsLanguage(guess string) bool {
	_, without := geo.Parser{}.Parse(trim(guess))
	_, with := geo.Parser{Languages: []string{"de"}}.Parse(trim(guess))
	return without != nil && with == nil
}
