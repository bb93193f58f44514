package document

import (
	"fmt"
	"strings"
	"testing"
)

const turnedMap = "{image: a.png, corners: [{lat: 2, lon: 1}, {lat: 3, lon: 2}, {lat: 1, lon: 2}]}"

func parseMapped(background, location string) (*Document, error) {
	const source = "id: h\nmap: %s\nclues: [{id: a, points: 1, location: %s, answers: [acorn]}]"
	return ParseYAML(fmt.Appendf(nil, source, background, location))
}

func TestMapProblems(t *testing.T) {
	for _, tt := range []struct{ background, location, want string }{
		{"{image: a.png}", "{x: 0, y: 1}", ""},
		{"{image: a.png}", "{x: 0.5}", "needs both x and y"},
		{"{image: a.png}", "{x: 50, y: 0}", "of the plan's size"},
		{"{image: a.png}", "{x: 0, y: 0, show: area}", "no scale"},
		{"{image: a.png}", "{x: 0, y: 0, required_within_m: 30}", "needs coordinates"},
		{turnedMap, "{lat: 2, lon: 2.9}", ""},
		{"{tiles: 'https://tile{s}.example.org/{z}/{x}/{y}'}", "{lat: 2, lon: 2}", "one server"},
		{"{tiles: 'https://{a-c}.example.org/{z}/{x}/{y}'}", "{lat: 2, lon: 2}", "one server"},
		{strings.Replace(turnedMap, "lon: 1", "lon: 3", 1), "{lat: 2, lon: 2}", "mirror"},
		{strings.Replace(turnedMap, "image", "pmtiles", 1), "{lat: 2, lon: 2}", "only for a picture"},
		{"{image: a.png, corners: [{lat: 1, lon: 1}]}", "{lat: 2, lon: 2}", "three places"},
	} {
		var got string
		if _, err := parseMapped(tt.background, tt.location); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) || (tt.want == "" && got != "") {
			t.Errorf("%s, %s: got %q, want %q", tt.background, tt.location, got, tt.want)
		}
	}
}

// TestStoredTiles checks that a stored address names one server, and keeps its other placeholders.
func TestStoredTiles(t *testing.T) {
	for _, tt := range []struct{ written, stored string }{
		{"https://{s}.example.org/{z}/{x}/{y}", "https://a.example.org/{z}/{x}/{y}"},
		{"https://example.org/{s}/{z}/{x}/{-y}#{y}", "https://example.org/{s}/{z}/{x}/{-y}#{y}"},
		{"https://example.org/{z}/{x}/{-y}", "https://example.org/{z}/{x}/{-y}"},
	} {
		d, err := parseMapped("{tiles: '"+tt.written+"'}", "{lat: 2, lon: 2}")
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(d.JSON()), `"`+tt.stored+`"`) {
			t.Errorf("%s became %s", tt.written, d.JSON())
		}
	}
}

func TestHiddenPlaceOnPlan(t *testing.T) {
	for show, want := range map[string]bool{"exact": true, "none": false} {
		d, err := parseMapped("{image: a.png}", "{x: 0, y: 0, show: "+show+"}")
		if err != nil {
			t.Fatal(err)
		}
		if visible := d.Clues[0].Form().Location.Plan != nil; visible != want {
			t.Errorf("show %s: the pin's visibility is %t", show, visible)
		}
	}
}

func TestAllowsAutoCheckIn(t *testing.T) {
	const on = "auto_check_in: true"
	const checkIn = "answers: [{kind: geo, lat: 1, lon: 1}], "
	const pin = "location: {lat: 1, lon: 1}"
	for _, tt := range []struct {
		hunt, clue string
		want       bool
	}{
		{on, checkIn + pin, true},
		{on + ", attempts: {limit: 1}", "arrive: {within_m: 30}, answers: [oak], " + pin, true},
		{"title: Off", checkIn + pin, false},
		{on + ", finish_clue: a", checkIn + pin, false},
		{on + ", attempts: {limit: 3, cost: 1}", checkIn + pin, true},
		{on + ", misses: charged, attempts: {limit: 3}", checkIn + pin, false},
		{on + ", misses: charged, attempts: {cost: 1}", checkIn + pin, false},
		{on + ", misses: charged, attempts: {penalty: 1m}", checkIn + pin, false},
		{on, checkIn + "location: {show: area}", false},
		{on, checkIn + "location: {show: none}", false},
		{on, checkIn + "location: {lat: 1.01, lon: 1}", false},
		{on, "answers: [oak], " + pin, false},
	} {
		d, err := ParseYAML(fmt.Appendf(nil, "{id: h, %s, clues: [{id: a, %s}]}", tt.hunt, tt.clue))
		if err != nil {
			t.Fatal(err)
		}
		c := &d.Clues[0]
		if got := d.AllowsAutoCheckIn(c, c.Arrive != nil); got != tt.want {
			t.Errorf("%s, %s: got %t", tt.hunt, tt.clue, got)
		}
	}
}
