package document

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/match"
	"cairn/fsm"
	"cairn/fsm/game"
)

const riddles = `{"id":"h","matching":"strict","clues":[
	{"id":"mixed",
		"answers":["Foo", {"value":"Bar!","normalize":"exact","reply":"exactly"}, {"value":"foo","reply":"never said: Foo came first"}],
		"nudges":[{"value":"bar","reply":"mind the case"}, {"value":"baz","normalize":"trim","reply":"near"}, {"value":"BAZ","reply":"nearer"}]},
	{"id":"anchor", "answers":[{"value":"⚓","normalize":"trim"}, "anchor"]},
	{"id":"probe", "answers":[{"value":"voyager","normalize":"letters"}, "probe 2"]},
	{"id":"number", "answers":["1984"], "nudges":[{"value":"year","normalize":"letters"}]}]}`

func matchText(m *match.Matcher, clue fsm.ClueID, text string) game.Submit {
	s := game.Submit{Clue: clue, Answer: text}
	m.Match(&s)
	return s
}

func TestMatch(t *testing.T) {
	m := NewMatcher(mustParse(t, riddles))
	for _, tt := range []struct {
		clue, answer string
		want         game.Match
		reply        string
	}{
		{"mixed", "f-o-o", game.Correct, ""},
		{"mixed", "Bar!", game.Correct, "exactly"},
		{"mixed", "Bar", game.Nudged, "mind the case"},
		{"mixed", " baz ", game.Nudged, "near"}, // both nudges match; the first one wins
		{"mixed", "Baz", game.Nudged, "nearer"},
		{"mixed", "foobar", game.Wrong, ""},
		{"mixed", "🙂", game.Wrong, ""},
		{"anchor", " ⚓ ", game.Correct, ""},
		{"anchor", "ANCHOR", game.Correct, ""},
		{"anchor", "🙂", game.Wrong, ""},
		{"number", "1 984", game.Correct, ""},
		{"number", "1,984", game.Correct, ""},
		{"number", "1.984", game.Wrong, ""},
		{"number", "the 8th year", game.Wrong, ""},
		{"number", "year 7", game.Nudged, ""},
	} {
		s := matchText(m, fsm.ClueID(tt.clue), tt.answer)
		got, reply := s.Match, s.Reply
		if got != tt.want || reply != tt.reply {
			t.Errorf("%s %q: got %v %q, want %v %q", tt.clue, tt.answer, got, reply, tt.want, tt.reply)
		}
	}
	if matchText(m, "nowhere", "x").Match != game.Wrong {
		t.Error("a clue that does not exist was matched")
	}
}

// TestDigest pins the digest function, because digests are persisted in the log.
func TestDigest(t *testing.T) {
	m := NewMatcher(mustParse(t, riddles))
	digest := func(clue, answer string) uint64 {
		return matchText(m, fsm.ClueID(clue), answer).Digest
	}
	sum := sha256.Sum256([]byte("wrong1"))
	if got, want := digest("number", "Wrong 1?"), binary.BigEndian.Uint64(sum[:]); got != want {
		t.Errorf("got %x, want %x", got, want)
	}
	for _, tt := range []struct {
		clue, a, b string
		same       bool
	}{
		{"number", "Crème!", "creme", true},
		{"number", "a", "b", false},
		{"number", "🙂", "🙃", false},
		{"number", "-1", "1", false},
		{"number", "?", "!", false}, // both normalize to nothing but still differ
		{"number", "?", " ?\u200b", true},
		{"number", "year 1", "year 2", false}, // a nudge's normalization does not affect the digest
		{"anchor", "Creme", "creme", true},    // the most lenient answer decides
		{"mixed", "tin", "Tin ", true},
		{"mixed", "bar!", "Bar!", true},        // although the second is correct
		{"probe", "probe 1", "probe 3", false}, // letters would make every number a free guess
		{"probe", "probe-x", "probe x!", true},
		{"probe", "1", "3", false},
	} {
		if same := digest(tt.clue, tt.a) == digest(tt.clue, tt.b); same != tt.same {
			t.Errorf("%s: %q and %q have the same digest: %v, want %v", tt.clue, tt.a, tt.b, same, tt.same)
		}
	}
}

// TestVerdicts matches a table of guesses against answers with the default normalization.
func TestVerdicts(t *testing.T) {
	for _, notation := range []string{"basic", "natural"} {
		checkVerdicts(t, hunts+"answers.tsv", "strict", notation)
		checkVerdicts(t, "../../../testdata/events/answers.tsv", "strict", notation)
		checkVerdicts(t, "../../../testdata/events/answers.tsv", "forgiving", notation)
	}
}

func TestUnitInTranslatedTask(t *testing.T) {
	m := NewMatcher(mustParse(t, `{"id":"h","matching":"forgiving","languages":["en","de"],"clues":[
		{"id":"a","prompt":{"en":"How many days?","de":"Wie viele Tage?"},"answers":["7"]}]}`))

	verdicts := map[string]game.Match{"7 days": game.Correct, "7 Tage": game.Correct, "7 weeks": game.Wrong}
	for guess, want := range verdicts {
		if got := matchText(m, "a", guess).Match; got != want {
			t.Errorf("%q: got match %d, want %d", guess, got, want)
		}
	}
}

func checkVerdicts(t *testing.T, path, matching, notation string) {
	table, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	for line := range strings.Lines(string(table)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		row := strings.Split(line, "\t")
		var guess string
		if len(row) != 3 || json.Unmarshal([]byte(row[1]), &guess) != nil {
			t.Fatalf("cannot read the row %s", line)
		}
		clues := `[{"id":"a","answers":[` + row[0] + `]}]`
		m := NewMatcher(mustParse(t, `{"id":"h","matching":"`+matching+`","notation":"`+notation+`","clues":`+clues+`}`))
		if row[2] == "natural" { // only that notation accepts the guess
			row[2] = map[string]string{"basic": "incorrect", "natural": "correct"}[notation]
		}
		match := matchText(m, "a", guess).Match
		if got := map[game.Match]string{game.Correct: "correct", game.Wrong: "incorrect"}[match]; got != row[2] {
			t.Errorf("%s, %s: answer %s, guess %s: got %s, want %s",
				matching, notation, row[0], row[1], got, row[2])
		}
		rows++
	}
	if rows == 0 {
		t.Fatal("the table has no rows")
	}
}

// TestDefaultNormalization checks answers and nudges, as posted and as stored.
func TestDefaultNormalization(t *testing.T) {
	for _, tt := range []struct {
		hunt, answer string
		want         answer.Normalization
	}{
		{``, `"iron"`, answer.Loose},
		{``, `"flag{x}"`, answer.Trim},
		{``, `{"value":" Pico_CTF-2{a b} ","reply":"r"}`, answer.Trim},
		{``, `"{x}"`, answer.Loose},
		{``, `"the set {1, 2}"`, answer.Loose},
		{``, `{"value":"flag{x}","normalize":"loose"}`, answer.Loose},
		{`,"normalize":"letters"`, `"iron"`, answer.Letters},
		{`,"normalize":"letters"`, `{"value":"iron","normalize":"loose"}`, answer.Loose},
		{`,"normalize":"alnum"`, `"flag{x}"`, answer.Trim},
		{`,"normalize":"case"`, `"flag{x}"`, answer.Case},
		{`,"normalize":"exact"`, `"flag{x}"`, answer.Exact},
	} {
		posted := mustParse(t, `{"id":"h","clues":[{"id":"a","answers":[`+tt.answer+`]},{"id":"b","answers":["z"],"nudges":[`+tt.answer+`]}]`+tt.hunt+`}`)
		for _, d := range []*Document{posted, mustParse(t, string(posted.JSON()))} {
			answer, nudge := d.Clues[0].Answers[0].Normalize, d.Clues[1].Nudges[0].Normalize
			if answer != tt.want || nudge != tt.want {
				t.Errorf("%s%s: got %v and %v, want %v", tt.answer, tt.hunt, answer, nudge, tt.want)
			}
		}
	}
	// An organizer may read the document back and change the hunt's default.
	const explicit = `{"id":"h","clues":[{"id":"a","answers":[{"value":"x","normalize":"loose"}]}]}`
	if got := string(mustParse(t, explicit).JSON()); got != explicit {
		t.Errorf("an explicit setting is lost: %s", got)
	}
}

// TestMatcherIsShared is for the race detector.
func TestMatcherIsShared(t *testing.T) {
	m := NewMatcher(mustParse(t, riddles))
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 200 {
				for _, answer := range []string{"foo", "Straße ﬁ 등대", "x"} {
					if match := matchText(m, "mixed", answer).Match; (match == game.Correct) != (answer == "foo") {
						t.Errorf("%q: got %v", answer, match)
					}
				}
			}
		})
	}
	all.Wait()
}

// TestMatchAllocates checks that the common case does not allocate.
func TestMatchAllocates(t *testing.T) {
	m := NewMatcher(mustParse(t, riddles))
	if n := testing.AllocsPerRun(100, func() { matchText(m, "mixed", "A fairly long wrong answer, 42") }); n != 0 {
		t.Errorf("%v allocations to match an ASCII answer", n)
	}
}

// TestTemplatesTellNumbersApart checks the default that each template gives to the answers that an organizer adds.
func TestTemplatesTellNumbersApart(t *testing.T) {
	files, _ := filepath.Glob("../../../docs/examples/*/hunt.yaml")
	if len(files) == 0 {
		t.Fatal("found no templates")
	}

	for _, name := range files {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		doc, err := ParseYAML(source)
		if err != nil {
			t.Fatal(err)
		}
		for right, wrong := range map[string]string{"Apollo 13": "Apollo 11", "3.5 km": "35 km", "-5": "5"} {
			if doc.Normalize.Apply(right) == doc.Normalize.Apply(wrong) {
				t.Errorf("%s: %s is correct for %s", name, wrong, right)
			}
		}
	}
}
