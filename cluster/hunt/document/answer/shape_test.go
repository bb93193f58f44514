package answer

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"cairn/fsm/game"
)

// expectMatches checks some guesses, which are separated by |.
func expectMatches(t *testing.T, c *Guessable, want game.Match, guesses string) {
	t.Helper()
	m := NewMatcher(c)
	for guess := range strings.FieldsFuncSeq(guesses, func(c rune) bool { return c == '|' }) {
		if got := m.Match(Guess{Text: guess}).Match; got != want {
			t.Errorf("%q for %q in %v: got match %d, want %d", guess, c.Answers[0].Value, c.Forgiving, got, want)
		}
	}
}

// shapeCase is an answer with guesses. Its hunt is strict if it has no languages.
type shapeCase struct{ languages, answer, right, wrong string }

// check tries both settings for typos, because neither may accept a wrong guess or take it for a typo. A wrong guess
// that begins with ~ has extra words.
func (c shapeCase) check(t *testing.T) {
	t.Helper()
	for _, ask := range []bool{false, true} {
		clue := &Guessable{Answers: []Answer{{Value: c.answer}}, Forgiving: strings.Fields(c.languages), AskOnTypo: ask}
		expectMatches(t, clue, game.Correct, c.answer+"|"+c.right)
		for guess := range strings.SplitSeq(c.wrong, "|") {
			want := game.Wrong
			guess, hasExtraWords := strings.CutPrefix(guess, "~")
			if hasExtraWords && ask {
				want = game.ExtraWords
			}
			expectMatches(t, clue, want, guess)
		}
	}
}

func TestWords(t *testing.T) {
	for _, c := range []shapeCase{
		// Articles.
		{"en", "Speaker of the House", "the speaker of house", "speaker|speaker of the senate"},
		{"en", "A piano", "piano|the piano", "a"},
		{"en", "your shadow", "shadow|my shadow|a shadow", "~their big shadow"},
		{"en", "A major", "a-major|in A major", "C major|major|the major|A minor"},
		{"fr", "la majeur", "en la majeur", "majeur|le majeur"},
		{"es", "la menor", "", "menor|el menor"},
		{"en", "vitamin A", "Vitamin a.", "vitamin|vitamin C"},
		{"en", "hepatitis", "", "~hepatitis A"},
		{"de", "ein Bein", "1 Bein|Bein", "~2 Beine|kein Bein"},

		// Spellings.
		{"de", "Löwe", "Loewe|Lowe|der Loewe", "Möwe|Moewe"},
		{"de", "Schluessel", "Schlüssel", ""},
		{"de", "Maße", "Masse", "Tasse"},
		{"en", "salt and pepper", "salt & pepper", "salt or pepper|pepper and salt|salt"},
		{"fr", "sel & poivre", "sel et poivre", "sel ou poivre"},
		{"en", "St. Mary's Harbour", "saint marys harbor", "mount marys harbor"},
		{"en", "Baker Street", "Baker St.", "Baker Saint"},
		{"en", "Baker St", "Baker Street", ""},
		{"en", "street", "", "saint"},
		{"ja", "ピアノ", "ぴあの|ピアノです。", "ピアノではない"},
		{"ar", "القمر", "قمر|في القمر", "ليس القمر"},

		// Plurals.
		{"en", "egg", "eggs|the eggs", "eggy|leg"},
		{"en", "strawberries", "a strawberry", ""},
		{"en", "ice cream", "icecreams", "cream"},
		{"en", "knife", "knives", ""},
		{"en", "cloth", "cloths", "clothes"},
		{"en", "box", "boxes", "boxer"},
		{"en", "30 seconds", "30 second|thirty seconds", "32nd"},
		{"de", "Hund", "Hunde", ""},
		{"es", "lápiz", "los lápices", ""},
		{"fr", "cheval", "les chevaux", ""},
		{"en de es", "jam", "jams", "James|jame"},

		// Fillers.
		{"en", "fridge", "in the fridge|It's in the fridge!|I think it is a fridge", "~fridge door|not in the fridge"},
		{"en", "in the fridge", "fridge|it is in the fridge", "on the fridge|behind the fridge"},
		{"en", "on time", "it is on time", "time"},
		{"en", "It", "it is it", "~it is"},
		{"de", "Keller", "im Keller|es ist der Keller", "nicht im Keller"},
		{"es", "nevera", "está en la nevera", "no es la nevera"},
		{"fr", "frigo", "c’est dans le frigo", "pas le frigo"},

		// Other words, negations, and what Loose keeps.
		{"en", "piano", "", "no piano|~piano stool|~piano or guitar|~piano s"},
		{"en", "typical", "", "atypical|untypical"},
		{"en", "never", "", "ever"},
		{"de", "immer", "", "nimmer"},
		{"en", "millions", "", "billions"},
		{"en", "impossible", "", "possible"},
		{"en", "Henry V", "", "Henry IV|Henry|Henry VI"},
		{"en", "Apollo 13", "Apollo thirteen", "Apollo 11|Apollo|Apollo 130"},
		{"en", "AB-", "ab-!", "AB|the AB"},
		{"en", "a + b", "A+B", "+ b"},
		{"en", "x-1=0", "x - 1 = 0", "x1=0"},
		{"en", "C++", "it is c++", "C#|C"},
	} {
		c.check(t)
	}
}

func TestNumbers(t *testing.T) {
	for _, c := range []shapeCase{
		// Words.
		{"en", "200", "two hundred|it is two hundred", "two|hundred|two hundred one|two thousand"},
		{"en", "2100", "two thousand one hundred|twenty-one hundred|2,100", "two hundred"},
		{"en", "101", "one hundred one|a hundred and one", "one hundred"},
		{"en es", "1001", "one thousand and one|mil uno", "one hundred one|ciento uno"},
		{"en", "1984", "nineteen eighty-four|one nine eight four|in 1984", "nineteen|eighty-four|~1984 BC"},
		{"en", "nineteen eighty-four", "1984", "84"},
		{"en", "-3.5", "minus three point five|-3,5", "three point five|minus three|3.5|-35"},
		{"en", "17", "seventeen", "seventen|seventy|17th"},
		{"en", "40", "forty", "fourty|-40|minus 40|40 below"},
		{"en", "3rd", "third|the third", "3|three|thirds"},
		{"en", "twenty-first", "21st", "1st|20"},
		{"de", "1203", "eintausendzweihundertdrei|tausendzweihundertunddrei|1.203", "tausendzweihundert|1,203"},
		{"de", "3.", "dritte|der dritte|3", "vierte"},
		{"es", "2500", "dos mil quinientos", "dos mil"},
		{"es", "3º", "tercero", "tres"},
		{"fr", "1999", "mille neuf cent quatre-vingt-dix-neuf", "mille neuf cents"},
		{"fr", "2e", "deuxième|2ème", "deux"},
		{"ja", "1984", "一九八四|千九百八十四|1984年", "九百八十四|1984万"},
		{"ja", "20000", "二万|2万", "二千"},
		{"ar", "726", "سبعة مائة وستة وعشرون", "ستة وعشرون"},
		{"ar", "305", "ثلاثمائة وخمسة", "ثلاثمائة"},

		// Separators and magnitudes.
		{"en", "1,000", "1000|1 000|a thousand|1'000", "1.000|1|100"},
		{"en", "3.142", "", "3142|3,142|31.42"},
		{"en de", "3.142", "3,142", "3142"},
		{"en", "2,5", "2.5", "25"},
		{"en", "2 million", "2,000,000|two million|2 million people", "2 billion|2|2 milion|million"},
		{"en", "2500000", "2.5 million", "25 million"},
		{"en fr", "50 cent", "", "5000"},
		{"en", "3142", "3-1-4-2|3 1 4 2", "3-1-2-4|31-4-2"},

		// Nouns.
		{"en de es fr", "14", "14 socks|fourteen socks|14 Socken|son 14 calcetines", "15 socks|socks|14 pairs"},
		{"en", "8", "8 legs", "~8 or 9|8 million|~8 milion|8k|~8 m|8 percent|8 not|not 8|~8 and a half|8%"},
		{"en de es fr", "8", "", "8 nope|8 tsd|8 nein|8 marzo|8 faux"},
		{"ja", "8", "8本|8つ", "8でない|8以外|8パーセント|8マイナス"},
		{"ar", "8", "8 ارجل", "8 سالب|8 وربع|8 بالمئة"},
		{"en", "8 legs", "8|eight|eight legs", "8 arms|legs|6 legs"},
		{"en", "Nine years", "9|nine", "9 months"},
		{"ja", "九州", "", "9"},
		{"en", "3.5 km", "3,5km|3.5", "3.5 m|35 km|3.5 miles"},
		{"en", "1,000 m", "1000m|1000", "1000 ms"},
		{"en", "12 Monkeys", "twelve monkeys", "12"},
		{"fr", "14 juillet", "le quatorze juillet", "14"},
		{"de", "1", "ein|eins|1 Bein", "ein Hund"},
		{"en it", "2", "two", "~2 milioni"},
	} {
		c.check(t)
	}

	number := &Guessable{Answers: []Answer{{Kind: Number, Value: "200"}}, Forgiving: []string{"en"}}
	expectMatches(t, number, game.Correct, "two hundred|200 socks|it is 200")
	expectMatches(t, number, game.Wrong, "two thousand|2 socks|200 million")
	expectMatches(t, number, game.Malformed, "socks|200 m|200 or 300")
}

func TestAmounts(t *testing.T) {
	for _, c := range []shapeCase{
		{"en", "71%", "71|seventy-one percent|71 per cent|71.0 %", "72|0.71|$71|71 km|71 socks|~about 71%"},
		{"en", "71 percent", "71|71%", "71°"},
		{"en", "$5", "5|5 dollars|five dollars|5$|$5.00|USD 5", "€5|5 cents|$50|$5m|-5|$5 million"},
		{"en", "$2 million", "2,000,000|2 million dollars", "2|$2"},
		{"en", "£5", "5 pounds", "5 lb"},
		{"en", "42 km", "42|42 kilometers|it is 42 kilometres", "42 m|42 miles|42000 m|42 km/h|42 km²"},
		{"en", "42 kilometres", "42|42km", "42 kg"},
		{"en", "50 km/h", "50|50 kph|50 kilometers per hour", "50 km|50 mph"},
		{"en", "12 m²", "12|12 square metres", "12 m|12 m³"},
		{"en", "-40 °C", "-40|minus 40 degrees|-40 C|-40 degrees Celsius", "40|-40 °F"},
		{"en", "x400", "400|400x|×400|400 times", "x40|400 m"},
		{"en", "400×", "400|x400", "40"},
		{"de", "2,50 €", "2,5|2,50 Euro|€2.50", "2,50 Franken|250"},
		{"ja", "5 km", "5キロメートル|5", "5メートル"},
		{"it", "2,5 km", "2,50|2.5", "2,5 m"},
		{"", "71%", "71 %", "71"},

		// These letters and words are no units.
		{"en", "2x", "", "2|x2"},
		{"en", "x²", "", "2|2x"},
		{"en", "X-15", "", "15"},
		{"en", "1960s", "", "1960"},
		{"en", "5G", "", "5|5 grams"},
		{"en", "50 Cent", "", "50"},
	} {
		c.check(t)
	}
}

func TestValues(t *testing.T) {
	for _, c := range []shapeCase{
		{"en", "2.5", "2.50|2,50|2.500", "2.05|25|2,500|250"},
		{"en", "3.10", "3.1", "3.01|31"},
		{"en", "100.0", "100", "1|10"},
		{"en de", "1", "1.0|1,00", "1,000|10"},
		{"en", "007", "", "7"},
		{"en", "1.2.10", "", "1.2.1"},
		{"", "2.5", "", "2.50"},

		{"en", "09:30", "9:30|9:30:00|9:30 am|9.30 a.m.|at 9:30", "9:03|9:3|21:30|930|9:30 pm"},
		{"en", "9 pm", "21:00|9:00 PM|nine p.m.", "9:00|9 am"},
		{"en", "12:15 am", "0:15", "12:15"},
		{"de", "9.30 Uhr", "09:30", "9,3"},
		{"fr", "9h05", "09:05", "9:50"},
		{"", "09:30", "", "9:30"},

		{"en", "World War II", "World War 2|world war two", "World War 1|World War I|World War 11"},
		{"en", "Apollo 13", "Apollo XIII", "Apollo XII"},
		{"en", "Malcolm X", "", "Malcolm 10"},
		{"en", "XIV", "", "14"},
		{"en", "teeth", "a tooth", "feet"},
	} {
		c.check(t)
	}
}

func TestExtraWords(t *testing.T) {
	for _, c := range []shapeCase{
		{"en", "Jupiter", "", "~the planet Jupiter|~it's the big planet Jupiter|Mars Venus Saturn Neptune Jupiter"},
		{"en", "Jupiter", "", "not Jupiter|it isn’t Jupiter|all except Jupiter|Jupiterian moon|planet Jupitre"},
		{"en", "the Nile", "", "~Nile river|river"},
		{"en", "Lord of the Rings", "", "~The Lord of the Rings trilogy|Lord of many Rings|Rings"},
		{"en", "Dr. No", "", "~the film Doctor No"},
		{"en", "42", "", "~about forty-two|~42 km|about 420|about 42.5|minus 42"},
		{"en", "A", "", "~vitamin A|a dog"},
		{"en", "C", "", "C++"},
		{"de", "Löwe", "", "~ein großer Loewe|kein großer Löwe"},
		{"", "Jupiter", "", "planet Jupiter"},
	} {
		c.check(t)
	}

	clue := &Guessable{
		Answers:   []Answer{{Value: "Nile"}, {Value: "60"}},
		Nudges:    []Answer{{Value: "Blue Nile"}, {Value: "Congo"}},
		Forgiving: []string{"en"},
		AskOnTypo: true,
	}
	clue.Units = clue.NamedUnits([]string{"How many minutes?"})
	expectMatches(t, clue, game.Nudged, "the Blue Nile")
	expectMatches(t, clue, game.ExtraWords, "about 60 minutes")
	expectMatches(t, clue, game.Wrong, "Congo river|60 hours")

	clue.AttemptsCount = true
	expectMatches(t, clue, game.Nudged, "the Blue Nile")
	expectMatches(t, clue, game.Wrong, "Nile river|Nlie")
}

func TestUnitMustBeInTask(t *testing.T) {
	for _, test := range []struct{ language, task, right, wrong string }{
		{"en", "How many *minutes* are in an hour?", "60 minutes|sixty Minutes", "60 hours|60 seconds|60 degrees"},
		{"en", "How many minutes are in an hour?", "60 min|60mins", "60 h|60 m"},
		{"en", "What's 0.6 m in cm?", "60 cm|60 centimetres", "60 m|60 meters|60 s"},
		{"en", "What is $20 plus $40?", "$60|60 dollars", "€60|60%"},
		{"en", "What percentage is water?", "60%|60 per cent", "$60"},
		{"en", "How hot, in °C?", "60°C|60 degrees", "60°F"},
		{"en", "", "60 socks|60 feet", "60 hours|60 minutes|60 lbs"},
		{"de", "Wie viele Minuten hat eine Stunde?", "60 Minuten", "60 Stunden|60 Grad"},
		{"es", "¿Cuántos años tiene?", "60 años", "60 días"},
		{"fr", "Combien de degrés ?", "60 degrés", "60 heures"},
		{"ja", "何メートルですか", "60メートル", "60キロ|60分|60グラム"},
		{"ar", "كم دقيقة في الساعة؟", "60 دقيقة", "60 ساعة|60 أيام"},
	} {
		clue := &Guessable{Answers: []Answer{{Value: "60"}}, Forgiving: []string{test.language}}
		clue.Units = clue.NamedUnits([]string{test.task})
		expectMatches(t, clue, game.Correct, test.right)
		expectMatches(t, clue, game.Wrong, test.wrong)
	}

	for _, word := range slices.Concat(slices.Collect(maps.Keys(unitSpellings())), changesNumber, negationWords) {
		if folded := string(appendFolded(nil, word)); folded != word {
			t.Errorf("the listed word %q is read as %q", word, folded)
		}
	}
}

func TestSequences(t *testing.T) {
	for _, c := range []shapeCase{
		{"en", "BDACE", "b d a c e|B-D-A-C-E|b > d > a > c > e", "BADCE|BDAC|BDACES|~the BDACE"},
		{"en", "abcde", "", "abdce"},
		{"en", "LRRLL", "l, r, r, l, l", "RLRLL"},
		{"en", "NNESW", "", "NNSEW|NNESWS"},
		{"en", "A C B D", "acbd|A/C/B/D", "C B D|the C B D|A B C D"},
		{"en", "C", "c.", "~a C"},
		{"en", "R2-D2", "r2d2", "R2-D3|D2-R2"},
		{"en", "ORBIT7", "orbit 7", "ORBTI7"},
		{"en", "fifty-fifty", "50-50", "50"},
		{"en", "100 200", "100-200|100, 200", "200 100"},
		{"en", "ACGTA", "", "ACGAT"},
		{"en", "3-2", "3:2", "32|2-3"},
		{"", "3-2", "3 - 2", "3:2"},
		{"en", "3 1 4 2", "three one four two", "three one two four"},

		// These are words.
		{"en", "PIANO", "a piano|pianos", ""},
		{"en", "BBC", "the BBC", ""},
	} {
		c.check(t)
	}

	// Lists of numbers are compared alike under strict matching.
	for _, languages := range []string{"", "en"} {
		for _, c := range []shapeCase{
			{languages, "3 1 4 2", "3, 1, 4, 2|3,1,4,2|3-1-4-2|3 - 1 - 4 - 2|3/1/4/2|3142", "3 1 2 4|31 42|3.1 4.2"},
			{languages, "1 12", "1,12|1-12|1; 12", "11 2|112|1.12|1 -12|1/12"},
			{languages, "48.5, -2.25", "48.5,-2.25|48,5; -2,25|48.5, - 2.25", "48.5, 2.25|48 5 -2 25"},
			{languages, "24.12.2030", "24/12/2030", "12/24/2030"},
			{languages, "555 01234", "55501234|555-01234", "5550 1234"},
		} {
			c.check(t)
		}
	}
}

func TestSymbols(t *testing.T) {
	for _, languages := range []string{"", "en"} {
		for _, c := range []shapeCase{
			{languages, "--- .-.. -.. / --- .- -.-", "--- .-.. -../--- .- -.-", "/|... / ---|--- .-.. -.. --- .- -.-"},
			{languages, "... --- ...", "… --- …|··· ——— ···|•••  ___  •••|… —- …", "...---...|... -- ...|SOS"},
			{languages, "·— —·", ".- -.", ".-- --."},
			{languages, "?!", "? !", "?|!?"},
			{languages, "🐶🐱", "🐶, 🐱!", "🐱🐶"},
		} {
			c.check(t)
		}
	}
}

// Wrong guesses that shared a digest would cost one attempt together.
func TestShapesTellWrongGuessesApart(t *testing.T) {
	for answer, guesses := range map[string][2]string{"... / ---": {".- / -", "-. / -"}, "1 12": {"2 13", "21 3"}} {
		m := NewMatcher(&Guessable{Answers: []Answer{{Value: answer}}})
		if m.Match(Guess{Text: guesses[0]}).Digest == m.Match(Guess{Text: guesses[1]}).Digest {
			t.Errorf("at %q, the guesses %q are duplicates", answer, guesses)
		}
	}
}

func TestTypos(t *testing.T) {
	for _, test := range []struct {
		answer       Answer
		typos, asked string // asked are typos only if they are not accepted
		wrong        string
	}{
		{Answer{Value: "Iceland"}, "Ireland|in Icelnad", "", "Island"},
		{Answer{Value: "red squirrel"}, "redsquirel|a red sqiurrel", "red sqirel", "rad squirrel"},
		{Answer{Value: "moon"}, "", "mono|mooon", "noon"},
		{Answer{Value: "cat"}, "", "", "car|cta"},
		{Answer{Value: "piano", NoTypos: true}, "", "", "pinao"},
		{Answer{Value: "Piano", Normalize: Trim, Typos: 1}, "Pinao", "", "pinao"},
	} {
		clue := &Guessable{Answers: []Answer{test.answer}, Forgiving: []string{"en"}}
		expectMatches(t, clue, game.Correct, test.typos)
		expectMatches(t, clue, game.Wrong, test.asked+"|"+test.wrong)

		clue.AskOnTypo = true
		expectMatches(t, clue, game.Typo, test.typos+"|"+test.asked)
		expectMatches(t, clue, game.Wrong, test.wrong)
	}
}

func TestForgiving(t *testing.T) {
	for _, test := range []struct {
		languages    string
		answer       Answer
		right, wrong string
	}{
		{"en", Answer{Value: "piano"}, "a piano|The Piano!|pinao|a pianno", "a|no piano|ein piano|piano a b|pnaio"},
		{"en", Answer{Value: "the moon"}, "moon|a moon", "the|noon"},
		{"en", Answer{Value: "The The"}, "the the", "a"},
		{"en", Answer{Value: "A, B, C"}, "a b c", "b c"},
		{"en", Answer{Value: "8"}, "eight|Eight.|the eight", "night|eigth|eighty|acht|9"},
		{"en", Answer{Value: "eight"}, "8", "night|eights|18"},
		{"en", Answer{Value: "eight", Typos: 1}, "8", "night"},
		{"en", Answer{Value: "night"}, "nigth", "eight|8"},
		{"en", Answer{Value: "21 candles"}, "twenty-one candles|twenty one candels", "twenty candles|22 candles"},
		{"en", Answer{Value: "100"}, "a hundred|one hundred", "two hundred|one"},
		{"en", Answer{Value: "Henry V"}, "henri v", "Henry IV|Henry VI"},
		{"en", Answer{Kind: Number, Value: "42"}, "forty-two|42", "forty-three"},
		{"de-CH fi", Answer{Value: "21"}, "einundzwanzig|ein und zwanzig", "twenty-one|zwanzig"},
		{"de", Answer{Value: "35 Eichen"}, "die fuenfunddreißig Eichen", "fünf Eichen"},
		{"de en", Answer{Value: "Klavier", Translations: []string{"piano"}}, "ein Klavir|a piano", "kein Klavier"},
		{"es", Answer{Value: "26"}, "veintiséis|el veintiseis", "veinte"},
		{"es", Answer{Value: "1"}, "un|una|uno", "unos"},
		{"fr", Answer{Value: "l'arbre"}, "arbre|un arbre|L’arbre", "l'"},
		{"fr", Answer{Value: "99"}, "quatre-vingt-dix-neuf|nonante-neuf", "quatre-vingt-dix"},
		{"fr", Answer{Value: "71"}, "soixante et onze|septante et un", "soixante et un"},
		{"ar", Answer{Value: "قمر"}, "القمر", "ال"},
		{"ar", Answer{Value: "23"}, "ثلاثة وعشرون|ثلاث و عشرين", "ثلاثة عشر"},
		{"ja", Answer{Value: "28本"}, "二十八本", "八本"},
		{"ja", Answer{Value: "8"}, "八|はち", "はちじゅう"},

		// An answer's own settings win.
		{"en", Answer{Value: "3.10", NoTypos: true}, "it is 3.10|3,10", "3.1|3.1000"},
		{"en", Answer{Value: "3.1", NoTypos: true}, "3,1", "3.10"},
		{"en", Answer{Value: "teeth", NoTypos: true}, "the teeth", "tooth"},
		{"en", Answer{Value: "piano", NoTypos: true}, "a piano", "pinao"},
		{"en", Answer{Value: "piano", Ignore: []string{"my"}}, "my pinao", "the piano"},
		{"en", Answer{Value: "piano", Normalize: Case}, "PIANO", "a piano|pinao"},
		{"en", Answer{Value: "eight legs", Normalize: Letters}, "the eight legs", "six legs"},
	} {
		clue := &Guessable{Answers: []Answer{test.answer}, Forgiving: strings.Fields(test.languages)}
		expectMatches(t, clue, game.Correct, test.right)
		expectMatches(t, clue, game.Wrong, test.wrong)
	}
}

func TestForgivingPrefersWhatIsSpelled(t *testing.T) {
	m := NewMatcher(&Guessable{
		Answers:   []Answer{{Value: "mouse"}, {Value: "moose"}},
		Nudges:    []Answer{{Value: "house"}},
		Forgiving: []string{"en"},
	})
	if r := m.Match(Guess{Text: "a moose"}); r.Match != game.Correct || r.Index != 1 {
		t.Errorf("another answer was taken for a typo: %+v", r)
	}
	for guess, want := range map[string]game.Match{"the house": game.Nudged, "housse": game.Wrong} {
		if got := m.Match(Guess{Text: guess}).Match; got != want {
			t.Errorf("%q: got match %d, want %d", guess, got, want)
		}
	}

	egg := &Guessable{Answers: []Answer{{Value: "egg"}}, Nudges: []Answer{{Value: "eggs"}}, Forgiving: []string{"en"}}
	expectMatches(t, egg, game.Nudged, "the eggs")
}

// A hunt may have all languages, so a word must have one value in all of them.
func TestNumberWords(t *testing.T) {
	values := map[string]int{}
	for code, build := range languages {
		numbers := build().numbers
		if n := len(slices.Compact(slices.Sorted(maps.Values(numbers)))); n != 101 {
			t.Errorf("%s has words for %d numbers", code, n)
		}
		for word, n := range numbers {
			if other, known := values[word]; word == "" || (known && other != n) {
				t.Errorf("%q is %d in %s, and %d elsewhere", word, n, code, other)
			}
			values[word] = n
		}
	}
}

// FuzzShapes checks that no pair of texts causes a panic, and that asking about typos accepts no further guess.
func FuzzShapes(f *testing.F) {
	seeds := []string{"the Löwe", "1 12", "-2.5 million", "3.", ".- —", "8 legs", "二千万本", "(a+1)-2", "القمر", "A B"}
	seeds = append(seeds, "$2.50", "x400", "9.30 p.m.", "Henry IV", "king Henry 4")
	for i, answer := range seeds {
		f.Add(answer, seeds[(i+1)%len(seeds)], uint8(i))
	}

	f.Fuzz(func(t *testing.T, answer, guess string, normalize uint8) {
		a := Answer{Value: strings.ToValidUTF8(answer, ""), Normalize: Normalization(normalize % uint8(Case))}
		g := Guess{Text: strings.ToValidUTF8(guess, "")}
		accepts := Guessable{Answers: []Answer{a}, Forgiving: slices.Sorted(maps.Keys(languages))}
		asks := accepts
		asks.AskOnTypo = true

		if NewMatcher(&accepts).Match(g).Match != game.Correct && NewMatcher(&asks).Match(g).Match == game.Correct {
			t.Errorf("%q is correct for %q only if typos are not accepted", g.Text, a.Value)
		}
	})
}

func BenchmarkForgiving(b *testing.B) {
	answers := []Answer{{Value: "birthday candle", Translations: []string{"Geburtstagskerze", "vela"}}, {Value: "14"}}
	m := NewMatcher(&Guessable{Answers: answers, Forgiving: []string{"en", "de", "es"}})
	for name, text := range map[string]string{
		"right": "Birthday candle", "forgiven": "a birthday candel", "wrong": "the old oak",
		"long": strings.Repeat("a zwei 1,5 ö ", 75),
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				m.Match(Guess{Text: text})
			}
		})
	}
}

// BenchmarkNotation compares the work for a guess under the two notations.
func BenchmarkNotation(b *testing.B) {
	answers := []Answer{{Value: "Müller"}, {Value: "1,000 m"}}
	for _, text := range []string{"müller", "the old oak", "Schröder", "2,500 m"} {
		for _, forgiving := range [][]string{nil, {"en"}} {
			for _, notation := range []Notation{"", CommaGroups} {
				m := NewMatcher(&Guessable{Answers: answers, Forgiving: forgiving, Notation: notation})
				name := fmt.Sprintf("%s/forgiving=%v/natural=%v", text, forgiving != nil, notation != "")
				b.Run(name, func(b *testing.B) {
					for b.Loop() {
						m.Match(Guess{Text: text})
					}
				})
			}
		}
	}
}
