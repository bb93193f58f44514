package document

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// judge returns the result of a guess at the only clue of a hunt with some settings.
func judge(t *testing.T, settings, clue string) func(guess string) answer.Result {
	t.Helper()
	d, err := ParseYAML([]byte("{id: h, " + settings + ", clues: [{id: a, " + clue + "}]}"))
	if err != nil {
		t.Fatal(err)
	}
	m := answer.NewMatcher(&d.matchableClue(&d.Clues[0]).Guessable)
	return func(guess string) answer.Result { return m.Match(answer.Guess{Text: guess}) }
}

// wantVerdicts checks lists of guesses that are separated by "|".
func wantVerdicts(t *testing.T, settings, answers, right, wrong string) {
	t.Helper()
	match := judge(t, settings, "answers: ["+answers+"]")
	for list, want := range map[string]bool{right: true, wrong: false} {
		for guess := range strings.SplitSeq(list, "|") {
			if got := match(guess).Match; guess != "" && (got == game.Correct) != want {
				t.Errorf("%s, answer %s: %q got match %d, want correct: %v", settings, answers, guess, got, want)
			}
		}
	}
}

func TestSignsThatCarryMeaning(t *testing.T) {
	modes := []string{"strict", "forgiving", "strict, spelling: strict", "forgiving, spelling: strict"}
	for _, c := range []struct{ key, right, wrong string }{
		{"x-1", "X - 1|x−1|x–1|(x-1)|x-1.|“x-1”", "x1|x 1|x+1|-x-1|1-x|x:1"},
		{"x − 1", "x-1", "x1"},
		{"X-1", "x-1", "x1"},
		{"x1", "X 1", "x-1"},
		{"2x", "2 x", "2-x|-2x"},
		{"10-x", "10 - x", "10x"},
		{"a-b", "a - b", "ab|a b"},
		{"2xy-1", "2xy − 1", "2xy1"},
		{"-sin x", "-sinx", "sin x"},
		{"x²-1", "x^2-1|x2-1", "x21|x²1"},
		{"x^2-1", "x² - 1", "x2-1"},
		{"5!", "5 !|５！", "5|5?|5!!"},
		{"n!/2", "n! / 2", "n/2"},
		{"(n-1)!", "(n - 1)!", "n-1!|n-1|(n-1)"},
		{"[0,1)", "[0, 1)|[0;1)", "(0,1]|[0,1]|(0,1)|0,1|01"},
		{"(0,1)", "(0, 1)|0,1", "[0,1]|(0,1]"},
		{"]0,5; 1[", "]0,5;1[", "[0,5; 1]"},
		{"(-∞, 2]", "(−∞,2]", "(-∞,2)|(∞,2]"},
		{"f'(x)", "f’(x)|f′(x)", "f(x)|fx|f''(x)"},
		{"f(x)", "F (x)", "f'(x)"},
		{"y''", `y"|y″`, "y'|y"},
		{"R U R' U'", "r u r’ u’", "R U R U"},
		{"5'", "5’", `5"|5`},
		{"(a+b)c", "(a + b) c", "a+bc|a+(bc)"},
		{"(a-b)c", "(a - b)c", "abc|a-bc"},
		{"(5-2)/3", "(5 - 2) / 3", "5-2/3"},
		{"a:b", "a : b", "ab"},
		{"NO3-", "no3−|NO₃⁻", "NO3|NO3+"},
		{"NO3", "no3|NO₃|NO 3", "NO3-|NO₃⁻|NO3+"},
		{"NO₂", "NO2", "NO2-"},
		{"H2PO4", "h2po4", "H2PO4-"},
		{"Cl", "cl", "Cl-"},
		{"n-1 times", "N - 1 times", "n1 times"},
		{"5! ways", "5! Ways", "5 ways"},
		{"x in [0,1)", "x in [0, 1)", "x in (0,1]"},
		{"-5", "−5|–5", "5|+5"},
		{"C++", "c++", "C|C#|C+"},
		{"C#", "c♯", "C|C++"},
		{"1/2", "1 / 2|½", "12|1 2|1:2|1.2|1-2"},
		{"3:4", "3 : 4", "34|3 4|3/4|3.4|3,4"},
		{"50%", "50 %", "50|0.50"},
		{"Na+", "na +|Na⁺", "Na|Na-"},
		{"3×4", "3*4", "34"},
	} {
		for _, mode := range modes {
			wantVerdicts(t, "matching: "+mode, fmt.Sprintf("%q", c.key), c.key+"|"+c.right, c.wrong)
		}
	}

	wantVerdicts(t, "notation: basic, matching: strict", `"x-1", "5!", "[0,1)"`, "x1|5|(0,1]", "")
	wantVerdicts(t, "notation: natural", `{value: "x-1", normalize: alnum}`, "x1", "")
	wantVerdicts(t, "notation: natural, matching: forgiving", `"7:1", "21:30"`, "7-1|9:30 pm", "")

	percent := judge(t, "matching: forgiving", `prompt: How many percent, answers: ["50%"]`)
	if got := percent("50"); got.Match != game.Correct {
		t.Errorf("the unit that the task names cannot be left out: %+v", got)
	}
}

func TestSignsThatCarryNoMeaning(t *testing.T) {
	for key, guesses := range map[string]string{
		"T-shirt": "tshirt|t shirt", "x-ray": "X ray", "e-mail": "email", "yo-yo": "yoyo", "Piano!": "piano",
		"piano": "Piano!", "Rock 'n' roll": "rock n roll|rock-n-roll", "U.S.A.": "USA", "COVID-19": "covid 19|covid19",
		"42.": "42", "42": "42.|42!|(42)", "(42)": "42", `"42"`: "42", "'A'": "a", "R2-D2": "r2d2", "r2-d2": "R2D2",
		"r2d2": "R2-D2", "B-52": "b52", "C-3PO": "c3po", "Bell X-1": "bell x1", "vitamin b-12": "Vitamin B12",
		"Apollo 13!": "apollo 13", "Catch-22": "catch 22", "Paris (France)": "Paris, France", "n-e-s-w": "NESW",
		"A-C-B": "acb", "1-c, 2-a": "1c 2a", "[3, 1, 4]": "3,1,4", "-ing": "ing", "e2-e4": "e2e4", "Sink!": "sink",
		"猫！": "猫", "jack-o'-lantern": "jack o lantern", "l'eau": "l eau", "a)": "A", "10-12 m": "10-12m",
		"CO2": "CO2!",
	} {
		for _, mode := range []string{"strict", "forgiving"} {
			wantVerdicts(t, "notation: natural, matching: "+mode, fmt.Sprintf("%q", key), guesses, "")
		}
	}
}

func TestRepeatedWrongGuessesUnderNaturalNotation(t *testing.T) {
	for _, c := range []struct {
		key, a, b string
		repeats   bool
	}{
		{"[0,1)", "(0,1]", "[0,1]", false},
		{"[0,1)", "(0,1]", "(0, 1]", true},
		{"x-1", "x2", "x-2", false},
		{"piano", "T-shirt", "tshirt", true},
		{"2,000", "1,000", "1000", true},
		{"2,000", "1.000", "1000", false},
	} {
		match := judge(t, "notation: natural", fmt.Sprintf("answers: [%q]", c.key))
		if got := match(c.a).Digest == match(c.b).Digest; got != c.repeats {
			t.Errorf("%+v: repeats: %v", c, got)
		}
	}
}

func TestOtherWaysToTypeAText(t *testing.T) {
	for _, c := range []struct{ languages, key, right, wrong string }{
		{"", `"1,000"`, "1000|1 000|1’000|١٠٠٠", "1|1.000|100"},
		{"", `"1000"`, "1,000|1 000", "1.000|10,00"},
		{"", `"1,234.5 km"`, "1234.5 km|1234,5km|1.234,5 km", "12345 km"},
		{"", `"3,5"`, "3.5", "35"},
		{"", "Müller", "Mueller|MUELLER|Muller", "Moeller"},
		{"", "Mueller", "Müller|Mu\u0308ller", ""},
		{"", "Århus", "Aarhus|Arhus", ""},
		{"", "{value: Mueller, normalize: case}", "mueller", "Müller"},
		{"de", `"1.000"`, "1000", "1,000|1"},
		{"de", `"1000"`, "1.000", "1,000"},
		{"it", `"1000"`, "1.000", "1,000"},
		{"de-CH", `"1000"`, "1'000", "1.000|1,000"},
		{"en, de", `"1"`, "1", "1,000|1.000"},
		{"en, de", `{en: "1,500 m", de: "1.500 Meter"}`, "1500 m|1.500 m|1500 Meter", "1.5 Meter|1,5 m"},
	} {
		for _, mode := range []string{"strict", "forgiving"} {
			settings := "notation: natural, on_typo: ask, matching: " + mode + ", languages: [" + c.languages + "]"
			wantVerdicts(t, settings, c.key, c.right, c.wrong)
		}
	}

	for _, mode := range []string{"strict", "forgiving"} {
		settings := "notation: natural, spelling: strict, matching: " + mode
		wantVerdicts(t, settings, `Müller, "1,000"`, "müller|1000", "Mueller|Muller")
	}
	wantVerdicts(t, "notation: basic, matching: strict", `Müller, "1,000"`, "", "Mueller|1000")
	wantVerdicts(t, "matching: strict, on_typo: accept", "{value: Henry V, typos: 1}", "Henri V", "Henry IV")

	nudged := judge(t, "matching: strict", "answers: [Müller], nudges: [Mueller]")
	if got := nudged("mueller"); got.Match != game.Nudged {
		t.Errorf("a respelled answer takes precedence over the nudge that was typed: %+v", got)
	}
}

func TestNumbersByLanguage(t *testing.T) {
	for _, c := range []struct{ languages, value, right, wrong string }{
		{"", "100000", "100,000|100 000|100000.|1,00,000", "100.000"},
		{"", "3.142", "3.142|3,142", "3142"},
		{"", "100", "100.000", "100,000"},
		{"en", "3.142", "3.142", "3,142"},
		{"de", "100000", "100.000|100 000|100.000,-|+100.000|100.000,00", "100,000"},
		{"de", "100", "100,000", "100.000"},
		{"de", "5.5", "5,5|5.5|5,50", "55"},
		{"de", "-3.142", "−3,142|-3.1420", "-3.142"},
		{"de", "0.125", "0,125|0.125", "125"},
		{"de-CH", "100000", "100’000|100'000", "100.000|100,000"},
		{"de-CH", "3.142", "3.142|3,142", "3'142"},
		{"fr", "100000", "100\u202f000|100.000", "100,000"},
		{"fr", "3.142", "3,142|3.142", "3 142"},
		{"es", "1250", "1.250", "1,250"},
		{"es-MX", "1250", "1,250", "1.250"},
		{"pt-BR", "1250", "1.250", "1,250"},
		{"ar", "1250", "١٬٢٥٠|1,250", "١٫٢٥٠"},
		{"ja", "1250", "１，２５０", "1.250"},
		{"en, de", "100000", "100,000|100.000", ""},
		{"en, de", "100", "100", "100,000|100.000"},
		{"de, en", "1.25", "1,250|1.250", "1250"},
	} {
		for _, mode := range []string{"strict", "forgiving"} {
			settings := "notation: natural, matching: " + mode + ", languages: [" + c.languages + "]"
			wantVerdicts(t, settings, "{kind: number, value: "+c.value+"}", c.right, c.wrong)
		}
	}
	wantVerdicts(t, "notation: basic, languages: [de]", "{kind: number, value: 100000}", "100,000", "100.000")
}

func TestNumbersAreShownByLanguage(t *testing.T) {
	parse := func(notation string) *Document {
		d, err := ParseYAML([]byte("{id: h, notation: " + notation + ", languages: [de, en, fr, de-CH, ja], " +
			"show_answers: true, clues: [{id: a, answers: [{kind: number, value: 5.5}]}]}"))
		if err != nil {
			t.Fatal(err)
		}
		return d
	}

	d := parse("natural")
	for code, want := range map[string]string{"de": "5,5", "en": "5.5", "fr": "5,5", "de-CH": "5.5", "ja": "5.5"} {
		if in := d.In(code); in.SolutionOf(&in.Clues[0]) != want {
			t.Errorf("%s shows %q", code, in.SolutionOf(&in.Clues[0]))
		}
	}
	if key := d.Guessable(&d.Clues[0]).ShownKey(); !slices.Equal(key, []string{"5,5"}) {
		t.Errorf("the report's key is %q", key)
	}
	if basic := parse("basic"); basic.SolutionOf(&basic.Clues[0]) != "5.5" {
		t.Errorf("the basic notation shows %q", basic.SolutionOf(&basic.Clues[0]))
	}
}

func TestWhichTyposAreFree(t *testing.T) {
	const forgiving, limit = "misses: free, on_typo: ask, matching: forgiving", ", attempts: {limit: 1}"
	for _, c := range []struct {
		settings, key, guess string
		want                 game.Match
	}{
		{forgiving, "Iceland", "Ireland", game.FreeTypo},
		{forgiving + limit, "Iceland", "Ireland", game.FreeTypo},
		{forgiving + ", attempts: {cost: 5}", "Iceland", "in Icelnad", game.FreeTypo},
		{"matching: strict" + limit, "{value: Iceland, typos: 1}", "Ireland", game.FreeTypo},
		{forgiving, "Australia", "Austria", game.FreeTypo},
		{forgiving + limit, "Australia", "Austria", game.Wrong},
		{forgiving, "Iceland", "Norway or Iceland", game.ExtraWords},
		{forgiving + limit, "Iceland", "Norway or Iceland", game.Wrong},
		{forgiving + ", spelling: strict" + limit, "Iceland", "Icelnad", game.Wrong},
		{"misses: free, on_typo: accept, matching: forgiving", "Iceland", "Icelnad", game.Correct},
		{"misses: charged, on_typo: ask, matching: forgiving", "Iceland", "Ireland", game.Typo},
		{"misses: charged, on_typo: ask, matching: forgiving" + limit, "Iceland", "Ireland", game.Wrong},
	} {
		if got := judge(t, c.settings, "answers: ["+c.key+"]")(c.guess).Match; got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestWhichMissedPositionsAreFree(t *testing.T) {
	const (
		here    = "{kind: geo, lat: 47, lon: 8}"
		hidden  = "{kind: geo, lat: 47.1, lon: 8}"
		polygon = "{kind: geo, polygon: [[[7.999, 46.999], [8.001, 46.999], [8, 47.001], [7.999, 46.999]]]}"
		pin     = "location: {lat: 47, lon: 8"
		area    = pin + ", show: area, radius_m: 150, center: {lat: 47.001, lon: 8}"
		arrive  = "}, arrive: {within_m: 30}, answers: [x]"
		require = ", required_within_m: 30}, answers: [x]"
	)
	for _, c := range []struct {
		clue, text    string
		lat           float64 // 0.001 is 111 m
		free, charged game.Match
	}{
		{pin + "}, answers: [" + here + "]", "", 47.002, game.OnTheWay, game.Wrong},
		{pin + "}, answers: [" + here + "]", "", 47.00025, game.MaybeThere, game.MaybeThere},
		{pin + "}, answers: [" + here + "]", "", 47, game.Correct, game.Correct},
		{pin + "}, answers: [" + polygon + "]", "", 47.002, game.OnTheWay, game.Wrong},
		{pin + "}, answers: [" + here + ", " + hidden + "]", "", 47.002, game.OnTheWay, game.Wrong},
		{pin + "}, require: all, answers: [" + here + ", " + hidden + "]", "", 47.002, game.Wrong, game.Wrong},
		{pin + "}, answers: [" + hidden + "]", "", 47.002, game.Wrong, game.Wrong},
		{pin + ", show: none}, answers: [" + here + "]", "", 47.002, game.Wrong, game.Wrong},
		{"answers: [" + here + "]", "", 47.002, game.Wrong, game.Wrong},
		{area + "}, answers: [" + here + "]", "", 47.002, game.Wrong, game.Wrong},
		{area + "}, answers: [" + here + "]", "", 47.0025, game.Wrong, game.Wrong}, // in reach of its edge
		{area + "}, answers: [" + here + "]", "", 47.003, game.OnTheWay, game.Wrong},
		{pin + arrive, "", 47.002, game.OnTheWay, game.NotThere},
		{area + arrive, "", 47.002, game.NotThere, game.NotThere},
		{area + arrive, "", 47.003, game.OnTheWay, game.NotThere},
		{pin + ", show: none" + arrive, "", 47.003, game.NotThere, game.NotThere},
		{pin + require, "x", 47.002, game.OnTheWay, game.NotThere},
		{pin + require, "y", 47.002, game.OnTheWay, game.NotThere},
		{pin + require, "y", 47, game.Wrong, game.Wrong},
		{pin + ", show: none" + require, "x", 47.002, game.NotThere, game.NotThere},
	} {
		for misses, want := range map[string]game.Match{"free": c.free, "charged": c.charged} {
			d, err := ParseYAML([]byte("{id: h, misses: " + misses + ", clues: [{id: a, " + c.clue + "}]}"))
			if err != nil {
				t.Fatal(err)
			}
			s := &game.Submit{Clue: "a", Answer: c.text}
			s.Position = view.Position{
				Valid: true, Lat: int64(c.lat * view.Degree), Lon: 8 * view.Degree, Accuracy: 5000,
			}
			if NewMatcher(d).Match(s); s.Match != want {
				t.Errorf("misses %s, %+v: got %d", misses, c, s.Match)
			}
		}
	}
}
