package organizer

import (
	"strings"
	"testing"

	"cairn/httpapi/internal/sheets"
)

func TestPrintSelection(t *testing.T) {
	for _, tt := range []struct {
		flags printFlags
		want  string
	}{
		{printFlags{}, "gate well poster red blue"},
		{printFlags{only: "stations"}, "gate well"},
		{printFlags{only: "cards"}, "poster red blue"},
		{printFlags{teams: []string{"blue"}}, "blue"},
		{printFlags{clues: []string{"well"}, teams: []string{"red"}}, "well red"},
		{printFlags{clues: []string{"in", "out"}}, "well"},
		{printFlags{teams: []string{"green"}}, `the hunt has no team "green"`},
	} {
		set := &sheets.Set{
			Stations: []sheets.Station{{ID: "gate"}, {ID: "well", Clues: []string{"in", "out"}}},
			Poster:   &sheets.Poster{},
			Cards:    []sheets.Card{{Team: "red"}, {Team: "blue"}},
		}
		var got []string
		if err := tt.flags.filter(set); err != nil {
			got, set = []string{err.Error()}, &sheets.Set{}
		}
		for _, s := range set.Stations {
			got = append(got, s.ID)
		}
		if set.Poster != nil {
			got = append(got, "poster")
		}
		for _, c := range set.Cards {
			got = append(got, c.Team)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%+v: got %q, want %q", tt.flags, got, tt.want)
		}
	}
}
