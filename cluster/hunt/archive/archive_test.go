package archive

import (
	"bytes"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/fsm/game"
)

// lines has each kind of value. It pins the format: a change here needs a new version.
const lines = `{"team":"red","at":"2026-05-01T09:00:00.000000Z","key":"k0","events":[{"type":"registered","name":"<Röd>","kind":"test","time_limit":"1h30m0s"}]}
{"team":"red","at":"2026-05-01T09:00:01.000000Z","events":[{"type":"updated","status":"hidden","division":"","meta":{"a":["<b>"]},"time_limit":"0s"}]}
{"team":"red","at":"2026-05-01T09:00:02.000000Z","score":-1,"events":[{"type":"submitted","number":1,"clue":"gate","verdict":"correct","position":{"lat":-47.123456,"lon":179.999999,"accuracy_m":3.5},"digest":"ffffffffffffffff"},{"type":"solved","clue":"gate","counts_as":"play","unlocked":["door","gate"]}]}
{"team":"red","at":"2026-05-01T09:00:03.000000Z","events":[{"type":"adjusted","id":1,"kind":"time","value":"-1m30s","reason":"a\nb"}]}
{"team":"red","at":"2026-05-01T09:00:04.000000Z","events":[{"type":"rejudged","clue":"door","before":"unsolved","after":"partial","accepted":[{"seq":3,"part":7}]}]}
`

// recode parses a line and encodes it again.
func recode(text []byte) ([]byte, error) {
	l, err := parseLine(text)
	if err != nil {
		return nil, err
	}
	var x game.Excerpt
	rec, err := l.record(&x)
	if err != nil {
		return nil, err
	}
	return appendLine(nil, l.Team, &x, &rec)
}

func TestLines(t *testing.T) {
	for line := range strings.Lines(lines) {
		if got, err := recode([]byte(line)); string(got) != line {
			t.Errorf("got %s (%v), want %s", got, err, line)
		}
	}
}

// TestFormatIsDocumented requires that each type of event has a row that names its fields.
func TestFormatIsDocumented(t *testing.T) {
	doc, err := os.ReadFile("../../../docs/reference/archive-format.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := slices.Collect(strings.Lines(string(doc)))
	for _, typ := range game.EventTypes() {
		i := slices.IndexFunc(rows, regexp.MustCompile("^\\|[^|]*`"+typ+"`").MatchString)
		if i < 0 {
			t.Errorf("the event %s is not documented", typ)
			continue
		}
		e, _ := game.NewEvent(typ)
		_ = new(game.Excerpt).Visit(e, func(name string, _ any) {
			if !strings.Contains(rows[i], "`"+name+"`") {
				t.Errorf("the field %s of the event %s is not documented", name, typ)
			}
		})
	}
}

// FuzzLine requires that what is encoded from an accepted line is accepted too.
func FuzzLine(f *testing.F) {
	for line := range bytes.Lines([]byte(lines)) {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		if once, err := recode(line); err == nil {
			if _, err := recode(once); err != nil {
				t.Fatalf("%s is encoded as %s: %v", line, once, err)
			}
		}
	})
}
