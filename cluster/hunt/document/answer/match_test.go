package answer

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"cairn/cluster/hunt/document/geo"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
)

var zug = &geo.Point{Lat: 47.20575, Lon: 8.5}

func fix(lat, lon, accuracy float64) Guess {
	return Guess{Located: true, Position: geo.Point{Lat: lat, Lon: lon}, AccuracyM: accuracy}
}

// typedClues lists, for each clue, guesses by their outcome, separated by "|".
var typedClues = map[string]struct {
	clue    Guessable
	guesses map[game.Match]string
}{
	"regex": {Guessable{Answers: []Answer{{Kind: Regex, Value: `ab|c\d+`}, {Kind: Regex, Value: "é+", IgnoreCase: true}}}, map[game.Match]string{
		game.Correct: "ab| c12\n|É|e\u0301é",
		game.Wrong:   "AB|abc1|xc1|c1\nc1|e",
	}},
	"number": {Guessable{
		Answers: []Answer{
			{Kind: Number, Value: "0.7", Tolerance: "0.1"},
			{Kind: Number, Value: "-1234567"},
			{Kind: Number, Value: "1250"},
			{Kind: Number, Value: "3.142"},
		},
		Nudges: []Answer{{Kind: Number, Value: "1", Tolerance: "1"}, {Value: "seven tenths"}},
	}, map[game.Match]string{
		game.Correct: ".6|0.60|0,6|0.8|+8e-1|٠٫٧|０.７|−1,234,567|-1.234.567|-1 234 567,0|-1’234’567|1,250|3,142|1250.",
		game.Nudged:  "0.80000000000000000001|0.59999999999999999999|1.250|Seven tenths",
		game.Wrong:   "3|1e999|1234567|12,50",
		// 10² is neither 102 nor 100.
		game.Malformed: "twelve|NaN|Inf|0x10|1/2|1e9999|0.7 m|1,2,3|12 50|10²|.|-",
	}},
	"single choice": {Guessable{
		Choices: []string{"a", "b"}, Answers: []Answer{{Kind: Choice, Value: "b"}},
	}, map[game.Match]string{
		game.Correct: "b| B", game.Wrong: "a", game.Malformed: "c|a,b|b,",
	}},
	"multiple choice": {Guessable{
		Choices: []string{"a", "b", "c"}, Answers: []Answer{{Kind: Choice, Value: "c,a", Multiple: true}},
	}, map[game.Match]string{
		game.Correct: "a,c|c, a|a,c,a", game.Wrong: "a|a,b,c", game.Malformed: "a,d",
	}},
	"coordinates": {Guessable{Answers: []Answer{{Kind: Coordinates, Center: zug, RadiusM: 47}}}, map[game.Match]string{
		game.Correct: "N 47° 12.345 E 008° 30.000|47.206, 8.5005|6G42+72", game.Wrong: "8.5, 47.20575|47.206, 8.50051",
		game.Malformed: "Zug|47.2",
	}},
	"code": {Guessable{
		Hunt: "h", Answers: []Answer{{Kind: Code, Value: "10AB-CDEF"}, {Kind: Code}},
	}, map[game.Match]string{
		game.Correct: "10AB-CDEF|loab cdef|IOABCDEF|https://example.org/x/h/h/c#10AB-CDEF|" +
			"http://10.0.0.1:8080/h/h/c#10AB%20CDEF",
		game.Wrong: "10AB-CDEG|-|https://example.org/h/h/c#OTHER",
		game.Malformed: "https://example.org/h/other/c#10AB-CDEF|https://example.org/h/h/join#10AB-CDEF|" +
			"WIFI:S:cafe;;|www.example.org",
	}},
	"number or text": {Guessable{
		Answers: []Answer{{Value: "twelve", Normalize: Letters}, {Kind: Number, Value: "12"}},
	}, map[game.Match]string{
		game.Correct: "12.0|Twelve!", game.Wrong: "13|thirteen",
	}},
	"shapes": {Guessable{
		Answers:   []Answer{{Value: "the old oak"}, {Value: "14"}, {Value: "1 12"}, {Value: ".- -"}},
		Forgiving: []string{"en", "de", "es", "fr", "ar", "ja"},
	}, map[game.Match]string{
		game.Correct: "it is in the old oaks|fourteen socks|1-12|·— —", game.Wrong: "2.5 million|二千万|zweihundertdrei|-",
	}},
	"no typed kind": {Guessable{
		Answers: []Answer{{Kind: Geo, Center: zug}, {Kind: Photo}, {Kind: Staff}},
	}, map[game.Match]string{
		game.Malformed: "47.20575, 8.5",
	}},
}

func TestTypedGuesses(t *testing.T) {
	for name, tt := range typedClues {
		m := NewMatcher(&tt.clue)
		for want, guesses := range tt.guesses {
			for text := range strings.SplitSeq(guesses, "|") {
				got := m.Match(Guess{Text: text})
				if got.Match != want || (want == game.Malformed && got.Reply.Text == "") {
					t.Errorf("%s, %q: got %+v, want match %d", name, text, got, want)
				}
			}
		}
	}
}

func TestDuplicatesCompareParsedValues(t *testing.T) {
	for _, tt := range []struct{ clue, same, other string }{
		{"number", "3|3.0|3,00|30e-1", "-3"},
		{"number or text", "13|13.0", "14"},
		{"number or text", "ten|TEN!", "nine"},
		{"multiple choice", "a,b|b, a", "b"},
		{"coordinates", "47.5, 8.25|N47° 30' E8° 15'|geo:47.500001,8.25", "47.5001, 8.25"},
		{"coordinates", "0, 0|-0.000001, -0", "0, 1"},
		{"code", "XO-1|x0l|https://example.org/h/h/c#X01", "X02"},
		{"regex", "x| X", "x-"},
	} {
		clue := typedClues[tt.clue].clue
		m, same := NewMatcher(&clue), strings.Split(tt.same, "|")
		want := m.Match(Guess{Text: same[0]}).Digest
		for _, text := range append(same, tt.other) {
			got := m.Match(Guess{Text: text})
			if got.Match != game.Wrong || (got.Digest == want) != (text != tt.other) {
				t.Errorf("%s: %q is %+v, and the digest of %q is %d", tt.clue, text, got, same[0], want)
			}
		}
	}
}

// TestToleranceIsExact checks both edges and their neighbors for decimals that floats cannot represent.
func TestToleranceIsExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		value := rapid.Int64Range(-1e18, 1e18).Draw(t, "value")
		tolerance := rapid.Int64Range(0, 1e9).Draw(t, "tolerance")
		exponent := rapid.IntRange(-30, 30).Draw(t, "exponent")
		decimal := func(n int64) string { return fmt.Sprintf("%de%d", n, exponent) }
		number := Answer{Kind: Number, Value: decimal(value), Tolerance: decimal(tolerance)}
		m := NewMatcher(&Guessable{Answers: []Answer{number}})
		for offset, want := range map[int64]game.Match{tolerance: game.Correct, tolerance + 1: game.Wrong} {
			for _, guess := range []string{decimal(value + offset), decimal(value - offset)} {
				if got := m.Match(Guess{Text: guess}).Match; got != want {
					t.Fatalf("%s: got %d, want %d", guess, got, want)
				}
			}
		}
	})
}

func TestCheckInsAndPhotos(t *testing.T) {
	m := NewMatcher(&Guessable{
		Answers: []Answer{
			{Kind: Geo, Center: &geo.Point{}, RadiusM: 100},
			{Kind: Code, Value: "GATE"},
			{Kind: Geo, Center: zug, MaxAccuracyM: 30},
			{Kind: Photo},
		},
		Nudges: []Answer{{Kind: Geo, Center: zug, RadiusM: 50}},
	})
	with := func(g Guess, text, media string) Guess {
		g.Text = text
		g.Media = media
		return g
	}
	for _, tt := range []struct {
		guess Guess
		want  game.Match
	}{
		{fix(0.0009, 0, 30), game.Correct}, // 99.5 m, and 100.08 m on a sphere
		{fix(0.00091, 0, 0.5), game.Wrong},
		{fix(0.00091, 0, 5), game.MaybeThere},
		{fix(47.206, 8.5005, 5), game.Nudged},
		{fix(0, 0, 30.001), game.PoorFix},
		{fix(1, 1, 31), game.PoorFix},
		{with(fix(0, 0, 5), "WRONG", ""), game.Wrong},
		{with(fix(1, 1, 900), "gate", ""), game.Correct},
		{with(fix(0, 0, 5), "", "id"), game.Pending},
	} {
		if got := m.Match(tt.guess); got.Match != tt.want {
			t.Errorf("%+v: got %+v, want match %d", tt.guess, got, tt.want)
		}
	}
	text := NewMatcher(&Guessable{Answers: []Answer{{Value: "x"}}})
	for _, g := range []Guess{fix(0, 0, 5), {Media: "id"}} {
		if got := text.Match(g); got.Match != game.Malformed || got.Reply.Text != "this clue takes only an answer" {
			t.Errorf("%+v for a text clue: got %+v", g, got)
		}
	}
}

// FuzzMatch checks that any guess has an outcome that fits in a command.
func FuzzMatch(f *testing.F) {
	var matchers []*Matcher
	for _, tt := range typedClues {
		matchers = append(matchers, NewMatcher(&tt.clue))
		for _, guesses := range tt.guesses {
			for text := range strings.SplitSeq(guesses, "|") {
				f.Add(text)
			}
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, m := range matchers {
			r := m.Match(Guess{Text: strings.ToValidUTF8(text, "")})
			if len(r.Reply.Text) > rules.MaxReply || !utf8.ValidString(r.Reply.Text) {
				t.Fatalf("the reply to %q is %q", text, r.Reply)
			}
		}
	})
}
