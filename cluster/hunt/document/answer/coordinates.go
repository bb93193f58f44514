package answer

import (
	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/message"
)

// coordinatesMatcher matches a typed position. A short Plus Code is read near the first answer.
type coordinatesMatcher struct{ places }

func newCoordinatesMatcher(*Guessable) matcher { return &coordinatesMatcher{} }

func (m *coordinatesMatcher) match(g Guess) (int, uint64, error) {
	p, err := geo.Parse(trim(g.Text), m.values[0].Center)
	if err != nil {
		return noMatch, 0, message.Errorf("the answer must be coordinates: %w", err)
	}
	return m.locate(p)
}
