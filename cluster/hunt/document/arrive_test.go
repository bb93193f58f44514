package document

import (
	"fmt"
	"strings"
	"testing"
)

func TestArrivalAndLenientAnswersAreChecked(t *testing.T) {
	for fields, want := range map[string]string{
		"arrive: {}, answers: [x]":                                  "either a station",
		"arrive: {station: s, within_m: 30}, answers: [x]":          "either a station",
		"arrive: {station: other}, answers: [x]":                    "no station",
		"arrive: {within_m: 30}, answers: [x]":                      "needs a place",
		"arrive: {station: s}, answers: [{kind: code, station: s}]": "also solves",
		"answers: [{kind: continue}, x]":                            "no other answer",
		"answers: [x], nudges: [{value: maple, typos: 1}]":          "without typos",
		"answers: [{value: x, ignore: [it is]}]":                    "not one word",

		"arrive: {within_m: 30}, location: {}, answers: [{kind: geo, lat: 1, lon: 1}]": "cannot be another one",
	} {
		_, err := ParseYAML(fmt.Appendf(nil, "id: h\nstations: [{id: s}]\nclues: [{id: a, %s}]", fields))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}

func TestTranslationsCountAsLenientAnswers(t *testing.T) {
	text := "id: h\nlanguages: [en, de]\nclues:\n- id: a\n  answers:\n"
	for n := 1; n <= 17; n++ {
		text += fmt.Sprintf("  - {value: {en: maple %d, de: Ahorn %[1]d}, typos: 1}\n", n)
		if _, err := ParseYAML([]byte(text)); (err != nil) != (n > 16) {
			t.Errorf("%d answers in two languages: %v", n, err)
		}
	}
}

func TestRecordingsAreMarked(t *testing.T) {
	d := &Document{Intro: "![Guide](a.MP3) [Film](b.mp4) ![](c.png)"}
	err := d.ResolveMedia(func(_ string, use Use) (string, error) { return fmt.Sprint(use == UseImage), nil })
	if want := "![Guide](media:false#audio) [Film](media:false#video) ![](media:true)"; err != nil || d.Intro != want {
		t.Errorf("got %s, %v", d.Intro, err)
	}
}
