package lint

import (
	"fmt"
	"strings"
	"testing"
)

func TestPlacesOnMap(t *testing.T) {
	const turnedMap = "{image: a.png, corners: [{lat: 2, lon: 1}, {lat: 3, lon: 2}, {lat: 1, lon: 2}]}"

	for _, tt := range []struct{ background, location, want string }{
		{"{image: a.png}", "{x: 0, y: 1}", ""},
		{"{image: a.png}", "{lat: 1, lon: 1}", "not marked on the plan"},
		{turnedMap, "{x: 0, y: 0}", "is not a plan"},
		{turnedMap, "{lat: 2, lon: 2.9}", ""},
		{turnedMap, "{lat: 2.9, lon: 2.9}", "outside the bounds"},
	} {
		d := mustParse(t, "id: h\nmap: "+tt.background+"\nclues: [{id: a, location: "+tt.location+", answers: [oak]}]")

		var got report
		warnPlaces(t.Context(), &got, d)
		if (len(got) > 0) != (tt.want != "") || !strings.Contains(fmt.Sprint(got), tt.want) {
			t.Errorf("%s, %s: got %v, want %q", tt.background, tt.location, got, tt.want)
		}
	}
}

func TestStopWithoutPlace(t *testing.T) {
	for location, want := range map[string]string{
		"":                         "The place is missing, so set the pin on the map.",
		", location: {x: 0, y: 1}": "once the drawing is aligned",
	} {
		d := mustParse(t,
			"id: h\nmap: {image: a.png}\nclues: [{id: a, review: no_place, answers: [{kind: code}]"+location+"}]")

		var got report
		warnReview(&got, "clues[0]", &d.Clues[0])
		if text := fmt.Sprint(got); !strings.Contains(text, want) || strings.Contains(text, "link") {
			t.Errorf("%q: got %v, want %q", location, got, want)
		}
	}
}
