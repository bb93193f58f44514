package lint

import (
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
)

func TestTilePlaceholders(t *testing.T) {
	for path, want := range map[string]string{
		"{s}/{z}/{x}/{-y}{r}.png":     "",
		"{z}/{x}/{y}.{ext}":           "{ext}",
		"{z}/{x}/{y}?apikey={apikey}": "{apikey}",
	} {
		doc, err := document.ParseYAML([]byte("{id: h, map: {tiles: 'https://example.org/" + path + "'}}"))
		if err != nil {
			t.Fatal(err)
		}

		got := ""
		for _, w := range Warnings(t.Context(), doc) {
			got += w.Detail.Text
		}
		if !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%s: got %q, want a warning about %q", path, got, want)
		}
	}
}

func TestOpenStreetMapNeedsHTTPS(t *testing.T) {
	for origin, want := range map[string]int{
		"http://tile.openstreetmap.org":     1,
		"http://{s}.tile.openstreetmap.org": 1,
		"https://tile.openstreetmap.org":    0,
		"http://tiles.school.example":       0,
	} {
		doc, err := document.ParseYAML([]byte("{id: h, map: {tiles: '" + origin + "/{z}/{x}/{y}.png'}}"))
		if err != nil {
			t.Fatal(err)
		}
		if got := Warnings(t.Context(), doc); len(got) != want {
			t.Errorf("%s: got %v", origin, got)
		}
	}
}
