package answer

import (
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/width"

	"cairn/cluster/hunt/lazyregexp"
)

// language has the words of one language that forgiving matching knows, in their Alnum forms. Those have no case,
// accents, spaces or hyphens.
//
// A rejudge matches old guesses again, so a change of these words after their release can change results.
type language struct {
	articles []string
	numbers  map[string]int // from 0 to 100

	possessives  []string   // "my" and "your", which riddles use like articles
	fillers      [][]string // the phrases that may precede an answer, such as "it is"
	prepositions []string   // likewise, such as "in"
	negations    []string   // the prefixes that turn a word into its opposite

	// equivalents maps each spelling of a word, such as "grey" and "gray", to the same text.
	equivalents map[string]string
	// respell returns another way to write a whole text, or the text itself. It may be nil.
	respell func(string) string

	plurals          []plural
	irregularPlurals map[string]string // by their singulars
	// ownPlurals would join many unrelated words of other languages, such as "plan" and "plane". They apply only in
	// a hunt whose first language this is.
	ownPlurals []plural
	// capitalizesNouns means that a capital is no sign of a name.
	capitalizesNouns bool

	numerals

	lexicon *lexicon // the index of the words above
}

// plural is a rule for regular plurals: the ending "y" becomes "ies" after a consonant.
type plural struct {
	after            string // the letters that may precede the ending, or "" for any
	singular, plural string
}

const (
	vowels         = "aeiouy"
	consonantsButS = "bcdfghjklmnpqrtvwxz"
)

// pluralInS does not follow an s: "princess" is not the plural of "princes".
var pluralInS = plural{after: vowels + consonantsButS, plural: "s"}

// languages has those of the player app, by their codes. Each is built when a hunt first needs it.
var languages = map[string]func() *language{
	"ar": onFirstUse(arabic),
	"de": onFirstUse(german),
	"en": onFirstUse(english),
	"es": onFirstUse(spanish),
	"fr": onFirstUse(french),
	"ja": onFirstUse(japanese),
}

// onFirstUse returns a function that builds and indexes a language once.
func onFirstUse(build func() *language) func() *language {
	return sync.OnceValue(func() *language {
		l := build()
		l.lexicon = newLexicon(l)
		return l
	})
}

// vocabulary is the languages of a hunt.
type vocabulary []*language

// vocabularyOf ignores the region of a code such as de-CH, and the languages whose words are not known.
func vocabularyOf(codes []string) (v vocabulary) {
	for _, code := range codes {
		base, _, _ := strings.Cut(code, "-")
		if build := languages[base]; build != nil && !slices.Contains(v, build()) {
			v = append(v, build())
		}
	}
	return v
}

func newLanguage(articles string) *language {
	return &language{
		articles:    strings.Fields(articles),
		numbers:     map[string]int{},
		equivalents: map[string]string{},
		numerals:    numerals{scales: map[string]int{}, ordinals: map[string]int{}, hundreds: map[string]int{}},
	}
}

// any reports whether a test holds for some language.
func (v vocabulary) any(test func(*language) bool) bool { return slices.ContainsFunc(v, test) }

// phrases splits a list at its commas, and each phrase into its words.
func phrases(list string) (split [][]string) {
	for phrase := range strings.SplitSeq(list, ",") {
		split = append(split, strings.Fields(phrase))
	}
	return split
}

// equate adds a list of words that is separated by spaces. The spellings of each word are separated by slashes.
func (l *language) equate(list string) {
	for spellings := range strings.FieldsSeq(list) {
		meaning, _, _ := strings.Cut(spellings, "/")
		for spelling := range strings.SplitSeq(spellings, "/") {
			l.equivalents[spelling] = meaning
			if len(spelling) >= minTypoLetters { // not an abbreviation
				l.equivalents[spelling+"s"] = meaning + "s"
			}
		}
	}
}

// add adds the spellings of a number, which are separated by slashes.
func (l *language) add(n int, spellings string) {
	for spelling := range strings.SplitSeq(spellings, "/") {
		l.numbers[Alnum.Apply(spelling)] = n
	}
}

// count adds a list of numbers that is separated by spaces, and returns it. They begin at first, and rise by step.
func (l *language) count(first, step int, list string) []string {
	numbers := strings.Fields(list)
	for i, spellings := range numbers {
		l.add(first+i*step, spellings)
	}
	return numbers
}

// combine adds a number for each of some tens, which begin at first, with each of the units from 1. join spells one.
func (l *language) combine(first int, tens, units []string, join func(ten, unit string) string) {
	for i, tenSpellings := range tens {
		for j, unitSpellings := range units {
			for ten := range strings.SplitSeq(tenSpellings, "/") {
				for unit := range strings.SplitSeq(unitSpellings, "/") {
					l.add(first+10*i+j+1, join(ten, unit))
				}
			}
		}
	}
}

func tenThenUnit(ten, unit string) string { return ten + unit }

const englishOrdinals = "first second third fourth fifth sixth seventh eighth ninth tenth eleventh twelfth " +
	"thirteenth fourteenth fifteenth sixteenth seventeenth eighteenth nineteenth"

// abbreviatedStreet is also short for "saint". If all three were equivalents, "saint" would pass for "street".
var abbreviatedStreet = lazyregexp.New(`(?i)(\pL\s+)st\b`)

func english() *language {
	l := newLanguage("a an the")
	small := l.count(0, 1, "zero one two three four five six seven eight nine ten eleven twelve thirteen fourteen "+
		"fifteen sixteen seventeen eighteen nineteen")
	tens := l.count(20, 10, "twenty thirty forty fifty sixty seventy eighty ninety")
	l.combine(20, tens, small[1:10], tenThenUnit)
	l.add(100, "hundred/one hundred")

	enumerate(l.scales, 100, 0, "hundred")
	enumerateScales(l.scales, "thousand million billion trillion")
	enumerate(l.ordinals, 1, 1, englishOrdinals)
	enumerate(l.ordinals, 20, 10, "twentieth thirtieth fortieth fiftieth sixtieth seventieth eightieth ninetieth")
	for i, ten := range tens {
		for j, unit := range strings.Fields(englishOrdinals)[:9] {
			l.ordinals[ten+unit] = 20 + 10*i + j + 1
		}
	}
	l.ordinalEndings = strings.Fields("st nd rd th")
	l.and = "and"
	l.minus = "minus"
	l.point = "point"
	l.groupMark = ','

	l.possessives = strings.Fields("my your")
	l.fillers = phrases("it is, it s, its, it was, that is, that s, this is, they are, they re, there is, there are, " +
		"i am, i m, you are, you re, the answer is, answer is, i think, i believe, i guess, maybe")
	l.prepositions = strings.Fields("in inside at on")
	l.negations = strings.Fields("a un in im il ir n") // "n" makes "never" of "ever"
	l.plurals = []plural{
		pluralInS,
		{"sxzo", "", "es"},
		{"cs", "h", "hes"},
		{consonantsButS + "s", "y", "ies"},
		{"al", "f", "ves"},
		{"i", "fe", "ves"},
	}
	l.irregularPlurals = map[string]string{
		"tooth": "teeth", "foot": "feet", "goose": "geese", "mouse": "mice", "child": "children", "man": "men",
		"woman": "women", "ox": "oxen",
	}
	l.equate("&/and %/percent st/saint mt/mount dr/doctor mr/mister gray/grey color/colour harbor/harbour " +
		"armor/armour favorite/favourite flavor/flavour honor/honour humor/humour labor/labour neighbor/neighbour " +
		"center/centre theater/theatre meter/metre liter/litre fiber/fibre kilometer/kilometre defense/defence " +
		"license/licence aluminum/aluminium sulfur/sulphur pajama/pyjama mustache/moustache jewelry/jewellery " +
		"plow/plough donut/doughnut airplane/aeroplane tire/tyre mold/mould ax/axe")
	l.respell = func(text string) string {
		// The regular expression is slow, and few guesses have a word that begins with "st". Outside ASCII, it may
		// also match another word of the text, because it takes the long ſ for an s.
		for i := 1; i+2 <= len(text); i++ {
			if text[i-1] > ' ' || !strings.EqualFold(text[i:i+2], "st") {
				continue
			}
			isLongerWord := i+2 < len(text) && isLowerASCII(rune(text[i+2]))
			if !isLongerWord || !isASCII(text) {
				return abbreviatedStreet.ReplaceAllString(text, "${1}street")
			}
		}
		return text
	}
	return l
}

var umlauts = newReplacer("ä ae  ö oe  ü ue  Ä AE  Ö OE  Ü UE")

// germanOrdinal is a number with a point, as in "3. Stock".
var germanOrdinal = lazyregexp.New(`\b(\d\d?)\.(\s|$)`)

func german() *language {
	l := newLanguage("der die das den dem des ein eine einen einem einer eines")
	small := l.count(0, 1, "null eins/ein/eine zwei/zwo drei vier fünf/fuenf sechs sieben acht neun zehn elf "+
		"zwölf/zwoelf dreizehn vierzehn fünfzehn/fuenfzehn sechzehn siebzehn achtzehn neunzehn")
	tens := l.count(20, 10, "zwanzig dreißig/dreissig vierzig fünfzig/fuenfzig sechzig siebzig achtzig neunzig")
	l.combine(20, tens, small[1:10], func(ten, unit string) string { return unit + "und" + ten })
	l.add(100, "hundert/einhundert")

	enumerate(l.scales, 100, 0, "hundert")
	enumerateScales(l.scales, "tausend million/millionen/mio milliarde/milliarden/mrd billion/billionen")
	stems := "erst zweit dritt viert fünft sechst siebt acht neunt zehnt elft zwölft dreizehnt vierzehnt fünfzehnt " +
		"sechzehnt siebzehnt achtzehnt neunzehnt zwanzigst "
	for _, ending := range []string{"e", "er", "es", "en", "em"} {
		enumerate(l.ordinals, 1, 1, strings.ReplaceAll(stems, " ", ending+" "))
	}
	l.ordinalEndings = strings.Fields("te ter tes ten")
	l.and = "und"
	l.minus = "minus"
	l.point = "komma"
	l.groupMark = '.'
	l.compounds = true

	l.possessives = strings.Fields("mein meine dein deine")
	l.fillers = phrases("es ist, das ist, es sind, das sind, es war, es gibt, ich bin, du bist, die antwort ist, " +
		"die losung ist, ich glaube, ich denke, vielleicht")
	l.prepositions = strings.Fields("in im an am auf bei beim")
	l.negations = strings.Fields("a un in k n") // as in "keiner" and "nimmer"
	l.plurals = []plural{{"aiouy", "", "s"}, {"e", "", "n"}, {"", "ung", "ungen"}, {"", "in", "innen"}}
	l.ownPlurals = []plural{{consonantsButS, "", "e"}, {"hmrtu", "", "en"}, {"", "el", "eln"}, {"", "er", "ern"}}
	l.capitalizesNouns = true
	l.equate("&/und %/prozent st/sankt str/strasse dr/doktor foto/photo delfin/delphin fantasie/phantasie")
	l.respell = func(text string) string {
		if strings.Contains(text, ".") {
			text = germanOrdinal.ReplaceAllString(text, "${1}te$2")
		}
		if isASCII(text) {
			return text
		}
		return umlauts.Replace(norm.NFC.String(text))
	}
	return l
}

func spanish() *language {
	l := newLanguage("el la los las un una unos unas")
	small := l.count(0, 1, "cero uno/un/una dos tres cuatro cinco seis siete ocho nueve diez once doce trece "+
		"catorce quince dieciséis diecisiete dieciocho diecinueve")
	tens := l.count(20, 10, "veinte treinta cuarenta cincuenta sesenta setenta ochenta noventa")
	l.combine(20, tens, small[1:10], func(ten, unit string) string { return ten + "y" + unit })
	l.combine(20, []string{"veinti"}, small[1:10], tenThenUnit)
	l.add(100, "cien/ciento")

	hundreds := "doscientos trescientos cuatrocientos quinientos seiscientos setecientos ochocientos novecientos "
	enumerate(l.hundreds, 200, 100, hundreds)
	enumerate(l.hundreds, 200, 100, strings.ReplaceAll(hundreds, "os ", "as "))
	enumerateScales(l.scales, "mil millón/millones millardo/millardos billón/billones")
	enumerate(l.ordinals, 1, 1, "primero/primera/primer segundo/segunda tercero/tercera/tercer cuarto/cuarta "+
		"quinto/quinta sexto/sexta séptimo/séptima octavo/octava noveno/novena décimo/décima")
	l.ordinalEndings = strings.Fields("er ro ra do da to ta mo ma vo va no na")
	l.and = "y"
	l.minus = "menos"
	l.point = "coma"
	l.groupMark = '.'

	l.possessives = strings.Fields("mi mis tu tus")
	l.fillers = phrases("es, son, era, esta, hay, soy, eres, la respuesta es, creo que, quizas")
	l.prepositions = strings.Fields("en dentro del al")
	l.negations = strings.Fields("a i in im ir")
	l.plurals = []plural{{vowels, "", "s"}, {"", "z", "ces"}}
	l.ownPlurals = []plural{{"djlnrsy", "", "es"}}
	l.equate("&/y sta/santa dr/doctor")
	l.respell = newReplacer(".º to  .ª ta  º to  ª ta").Replace
	return l
}

func french() *language {
	l := newLanguage("le la les l un une des du")
	small := l.count(0, 1, "zéro un/une deux trois quatre cinq six sept huit neuf dix onze douze treize quatorze "+
		"quinze seize dix-sept dix-huit dix-neuf")
	withOrWithoutEt := func(ten, unit string) string { return ten + unit + "/" + ten + "et" + unit }

	// Belgium and Switzerland have words for 70, 80 and 90. France counts on from 60 and from 80.
	tens := l.count(20, 10, "vingt trente quarante cinquante soixante septante huitante/octante nonante")
	l.combine(20, tens, small[1:2], withOrWithoutEt)
	l.combine(20, tens, small[1:10], tenThenUnit)
	l.combine(60, []string{"soixante"}, small[1:], tenThenUnit)
	l.add(71, "soixante et onze")
	l.add(80, "quatre-vingts/quatre-vingt")
	l.combine(80, []string{"quatre-vingt"}, small[1:], tenThenUnit)
	l.add(100, "cent")

	enumerate(l.scales, 100, 0, "cent/cents")
	enumerateScales(l.scales, "mille million/millions milliard/milliards billion/billions")
	enumerate(l.ordinals, 1, 1, "premier/première deuxième/second/seconde troisième quatrième cinquième sixième "+
		"septième huitième neuvième dixième onzième douzième treizième quatorzième quinzième seizième dix-septième "+
		"dix-huitième dix-neuvième vingtième")
	l.ordinalEndings = strings.Fields("e er re ere eme ieme")
	l.and = "et"
	l.minus = "moins"
	l.point = "virgule"
	l.groupMark = '.'

	l.possessives = strings.Fields("mon ma mes ton ta tes")
	l.fillers = phrases("c est, ce sont, c etait, il y a, il y en a, je suis, tu es, la reponse est, je pense que, " +
		"je crois que, peut etre")
	l.prepositions = strings.Fields("dans sur en au aux a")
	l.negations = strings.Fields("a in im il ir")
	l.plurals = []plural{pluralInS, {"u", "", "x"}, {"", "al", "aux"}}
	l.equate("&/et st/saint ste/sainte dr/docteur cle/clef cuiller/cuillere oignon/ognon")
	return l
}

// arabicArticle begins a word of at least two more letters.
var arabicArticle = lazyregexp.New(`(^|\s)ال(\pL\pM*\pL)`)

// arabic has both genders and cases, and the common spellings without a hamza or with ه for ة.
func arabic() *language {
	l := newLanguage("")
	l.add(0, "صفر")
	units := l.count(1, 1, "واحد/واحدة/واحده اثنان/اثنين/اثنتان/اثنتين/إثنان/إثنين ثلاثة/ثلاثه/ثلاث "+
		"أربعة/اربعة/أربعه/اربعه/أربع/اربع خمسة/خمسه/خمس ستة/سته/ست سبعة/سبعه/سبع ثمانية/ثمانيه/ثماني/ثمان "+
		"تسعة/تسعه/تسع")
	ten := l.count(10, 1, "عشرة/عشره/عشر")
	teens := append([]string{"أحد/احد/إحدى/احدى", "اثنا/اثني/اثنتا/اثنتي"}, units[2:]...)
	l.combine(10, ten, teens, func(ten, unit string) string { return unit + ten })

	tens := l.count(20, 10, "عشرون/عشرين ثلاثون/ثلاثين أربعون/أربعين/اربعون/اربعين خمسون/خمسين ستون/ستين "+
		"سبعون/سبعين ثمانون/ثمانين تسعون/تسعين")
	l.combine(20, tens, units, func(ten, unit string) string { return unit + "و" + ten })
	l.add(100, "مئة/مئه/مائة/مائه")

	enumerate(l.scales, 100, 0, "مئة/مائة")
	enumerateScales(l.scales, "ألف/آلاف مليون/ملايين مليار/مليارات")
	enumerate(l.hundreds, 200, 0, "مئتان/مئتين/مائتان/مائتين")
	enumerate(l.hundreds, 2000, 0, "ألفان/ألفين")
	l.and = "و"
	l.minus = "سالب"
	l.point = "فاصله"
	l.groupMark = ','
	l.compounds = true

	l.fillers = phrases("هو, هي, انه, انها, الجواب, الاجابه")
	l.prepositions = strings.Fields("في داخل")
	l.plurals = []plural{{"", "ه", "ات"}, {"", "", "ات"}, {"", "", "ون"}}
	l.respell = func(text string) string {
		if !strings.Contains(text, "ال") { // the regular expression is slow
			return text
		}
		return arabicArticle.ReplaceAllString(text, "$1$2")
	}
	return l
}

// japanese has the numbers in kanji and in hiragana. It has no articles.
func japanese() *language {
	l := newLanguage("")
	l.add(0, "〇/零/ゼロ/ぜろ/れい")
	for _, script := range []struct{ units, tens string }{
		{"一 二 三 四 五 六 七 八 九", "十 二十 三十 四十 五十 六十 七十 八十 九十"},
		{
			"いち に さん よん/し ご ろく なな/しち はち きゅう/く",
			"じゅう にじゅう さんじゅう よんじゅう ごじゅう ろくじゅう ななじゅう はちじゅう きゅうじゅう",
		},
	} {
		l.combine(10, l.count(10, 10, script.tens), l.count(1, 1, script.units), tenThenUnit)
	}
	l.add(100, "百/ひゃく")

	enumerate(l.scales, 100, 0, "百/ひゃく")
	enumerate(l.scales, 1_000, 0, "千")
	enumerate(l.scales, 10_000, 0, "万")
	enumerate(l.scales, 100_000_000, 0, "億")
	l.groupMark = ','
	l.compounds = true

	// Japanese has no spaces, so its fillers are cut from the text. Katakana and hiragana are the same sounds.
	l.respell = func(text string) string {
		text = strings.TrimSuffix(strings.TrimRight(strings.TrimPrefix(text, "答えは"), "。！ "), "です")
		if isASCII(text) {
			return text
		}
		return strings.Map(toHiragana, width.Fold.String(text))
	}
	return l
}

func toHiragana(c rune) rune {
	if 'ァ' <= c && c <= 'ヶ' {
		return c - 'ァ' + 'ぁ'
	}
	return c
}
