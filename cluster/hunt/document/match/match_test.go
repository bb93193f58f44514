package match

import (
	"testing"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// TestScanIsNotAnOpenAnswer checks the form, which reaches the team's timeline even if the clue is locked.
func TestScanIsNotAnOpenAnswer(t *testing.T) {
	const station = "7KQ2M9XD40"
	key := answer.CodeKey(station)
	m := New(Hunt{ID: "h", HasCodes: true}, []*Matchable{{
		Guessable: answer.Guessable{ID: "poem", Hunt: "h", Answers: []answer.Answer{{Kind: answer.Open}}},
		Open:      true,
		Arrival:   Arrival{Code: key},
		Codes:     []string{key},
	}})

	scan := &game.Submit{Answer: station}
	m.Match(scan)
	if scan.Match != game.Arrived || scan.Form == view.FormText {
		t.Errorf("a scan has the match %d and the form %s", scan.Match, scan.Form)
	}

	poem := &game.Submit{Clue: "poem", Answer: "Roses are red."}
	m.Match(poem)
	if poem.Match != game.Pending || poem.Form != view.FormText {
		t.Errorf("an answer has the match %d and the form %s", poem.Match, poem.Form)
	}
}

// A rejudge needs that position once the organizer has corrected the station's code.
func TestUnknownCodeKeepsItsPositionOnlyForStationsAtPlaces(t *testing.T) {
	for _, withinM := range []float64{0, 50} {
		m := New(Hunt{ID: "h", HasCodes: true}, []*Matchable{{
			Guessable:       answer.Guessable{ID: "oak", Hunt: "h"},
			Codes:           []string{answer.CodeKey("7KQ2M9XD40")},
			UsesPosition:    withinM != 0,
			RequiredWithinM: withinM,
		}})

		scan := &game.Submit{Answer: "7KQ2M9XD41", Position: view.Position{Valid: true}}
		m.Match(scan)
		if dropped := m.IgnoresPosition(scan); dropped != (withinM == 0) {
			t.Errorf("with required_within_m %g, the position is dropped: %t", withinM, dropped)
		}
	}
}
