package archive

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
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
	l, err := new(lineParser).parse(text)
	if err != nil {
		return nil, err
	}
	var x game.Excerpt
	rec, err := l.record(&x)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = newLineWriter(&out).write(l.Team, &x, &rec)
	return out.Bytes(), err
}

func TestLines(t *testing.T) {
	for line := range strings.Lines(lines) {
		if got, err := recode([]byte(line)); string(got) != line {
			t.Errorf("got %s (%v), want %s", got, err, line)
		}
	}
}

func TestLinesOfOtherPrograms(t *testing.T) {
	const want = `{"team":"red","key":"k\u2028é","events":[{"type":"submitted","number":1,"verdict":"correct","answer":"a` +
		"\ufffd\"}]}\n"
	for _, line := range []string{
		` { "events" : [ { "answer" : "a\ufffd", "verdict" : "correct", "number" : 1, "type" : "submitted" } ],` +
			` "key" : "k\u2028\u00e9", "team" : "red" } ` + "\r",
		`{"Team":"red","at":null,"key":"k\u2028é","events":[{"t\u0079pe":"submitted","number":2,"number":1,` +
			`"verdict":"correct","ranked":false,"cost":null,"answer":"a` + "\xff\"}]}",
	} {
		if got, err := recode([]byte(line)); string(got) != want {
			t.Errorf("%s: got %s (%v)", line, got, err)
		}
	}
}

func TestMalformedLines(t *testing.T) {
	const guess = `{"team":"red","events":[{"type":"submitted","verdict":"correct",%s}]}`
	for line, want := range map[string]string{
		`[]`:                                      "must be a JSON object",
		`{"team":"red","events":[7]}`:             "must be a JSON object",
		`{"team":"red","events":{}}`:              "1 to 8 elements",
		`{"team":"red"}`:                          "1 to 8 elements",
		`{"team":"red","events":[{"type":7}]}`:    "unknown type",
		`{"team":"red","events":[{}]}`:            "unknown type",
		`{"team":"red","events":[{"type"`:         "EOF",
		`{"team":"red","color":1}`:                `unknown field "color"`,
		`{"team":"red","at":5}`:                   "field at",
		`{"team":"red"} {}`:                       "text follows",
		`{"team":"Red Team"}`:                     "not a valid id",
		fmt.Sprintf(guess, `"number":4294967296`): "field number",
		fmt.Sprintf(guess, `"number":-1`):         "field number",
		fmt.Sprintf(guess, `"cost":1.5`):          "field cost",
		fmt.Sprintf(guess, `"answer":7`):          "field answer",
		fmt.Sprintf(guess, `"ranked":"true"`):     "field ranked",
	} {
		if _, err := recode([]byte(line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

// A partition folds a team's whole journal for each batch, so a long journal must take few of them.
func TestBatchesFillALogEntry(t *testing.T) {
	for _, answer := range []int{1, 100, 4000} {
		var sizes []int
		r := eventReader{seen: map[fsm.TeamID]bool{}, handle: func(b *Batch) error {
			sizes = append(sizes, len(game.Encode(&game.ImportTeam{Excerpt: b.Excerpt}).Body))
			return nil
		}}
		for i := 0; len(sizes) < 2; i++ {
			if err := r.add(fmt.Appendf(nil,
				`{"team":"red","events":[{"type":"submitted","clue":"%064d","verdict":"correct","answer":%q}]}`,
				i%2000, strings.Repeat("x", answer))); err != nil {
				t.Fatal(err)
			}
		}
		if slices.Min(sizes) < partition.MaxEntry*2/3 || slices.Max(sizes) > batchBytes+100 {
			t.Errorf("with answers of %d bytes, the commands have %v bytes", answer, sizes)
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
