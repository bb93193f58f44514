package lint

import (
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

func TestWarningsWithoutHTTPS(t *testing.T) {
	const (
		geo     = "{kind: geo, lat: 47, lon: 8}"
		checkIn = "answers: [" + geo + "]"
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
		{clue: "answers: [{kind: video}]"},
		{clue: "answers: [{kind: code}]"},
		{fields: "stations: [{id: s}]", clue: "answers: [x], arrive: {station: s}"},
		{clue: "answers: [" + geo + ", x]"},
		{clue: "answers: [" + geo + ", x, y], require: 2"},
		{clue: "answers: [" + geo + ", x], require: 2", path: "clues[0].answers", detail: "printed code"},
		{clue: "answers: [" + geo + ", x, y], require: all", path: "clues[0].answers", detail: "printed code"},
		{fields: "offline: all", clue: "answers: [x]", path: "offline", detail: "stays open"},
	} {
		source := "id: h\nclues: [{id: a, " + tt.clue + "}]\n" + tt.fields
		doc, err := document.ParseYAML([]byte(source))
		if err != nil {
			t.Fatalf("%s: %v", source, err)
		}
		got := WithoutHTTPS(doc)
		if tt.path == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || got[0].Path != tt.path || !strings.Contains(got[0].Detail.Text, tt.detail) {
			t.Errorf("%s: got %v, want a warning at %q with %q", source, got, tt.path, tt.detail)
		}
	}
}
