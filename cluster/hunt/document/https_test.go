package document

import (
	"strings"
	"testing"
)

func TestWarningsWithoutHTTPS(t *testing.T) {
	const (
		checkIn = "answers: [{kind: geo, lat: 47, lon: 8}]"
		place   = "answers: [x], location: {lat: 47, lon: 8"
	)
	for _, tt := range []struct{ fields, clue, path, detail string }{
		{clue: "answers: [x, {kind: photo}]"},
		{clue: place + "}"},
		{clue: "answers: [{kind: coordinates, lat: 47, lon: 8}]"},
		{clue: checkIn, path: "clues[0].answers", detail: "location"},
		{clue: checkIn + "}, {id: b, " + checkIn, path: "clues[0].answers", detail: "2 clues"},
		{clue: place + "}, arrive: {within_m: 30}", path: "clues[0].arrive", detail: "location"},
		{clue: place + ", required_within_m: 30}", path: "clues[0].location", detail: "location"},
		{clue: "answers: [{kind: video}]", path: "clues[0].answers", detail: "video"},
		{clue: "answers: [{kind: code}]", path: "clues[0].answers", detail: "camera app"},
		{
			fields: "stations: [{id: s}]", clue: "answers: [x], arrive: {station: s}",
			path: "clues[0].arrive", detail: "camera app",
		},
		{fields: "offline: all", clue: "answers: [x]", path: "offline", detail: "stays open"},
	} {
		source := "id: h\nclues: [{id: a, " + tt.clue + "}]\n" + tt.fields
		doc, err := ParseYAML([]byte(source))
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		got := doc.WarningsWithoutHTTPS()
		if tt.path == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || got[0].Path != tt.path || !strings.Contains(got[0].Detail, tt.detail) {
			t.Errorf("%s: got %v, want a warning at %q with %q", source, got, tt.path, tt.detail)
		}
	}
}
