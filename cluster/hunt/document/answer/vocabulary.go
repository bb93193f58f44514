package answer

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"
)

// language has the articles and the number words of one language, in their Alnum forms. Those have no case, accents,
// spaces or hyphens.
//
// A rejudge matches old guesses again, so a change of these words after their release can change results.
type language struct {
	articles []string
	prefix   string         // an article that is written as a part of its noun
	numbers  map[string]int // from 0 to 100
}

// languages has those of the player app, by their codes. Each is built when a hunt first needs it.
var languages = map[string]func() *language{
	"ar": sync.OnceValue(arabic),
	"de": sync.OnceValue(german),
	"en": sync.OnceValue(english),
	"es": sync.OnceValue(spanish),
	"fr": sync.OnceValue(french),
	"ja": sync.OnceValue(japanese),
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

// number returns the value of a number word in its Alnum form.
func (v vocabulary) number(word string) (int, bool) {
	for _, l := range v {
		if n, known := l.numbers[word]; known {
			return n, true
		}
	}
	return 0, false
}

// firstWord is followed by a space or an apostrophe, so the A of "A, B, C" is none.
var firstWord = regexp.MustCompile(`^[\s\pZ"“„«¿¡]*([\pL\pM]+)['’\s\pZ]`)

// cutArticle returns a text without its leading article, unless it has none or nothing else.
func (v vocabulary) cutArticle(text string) (rest string, found bool) {
	var word string
	if at := firstWord.FindStringSubmatchIndex(text); at != nil {
		word = Alnum.Apply(text[at[2]:at[3]])
		rest = text[at[1]:]
	}

	for _, l := range v {
		if slices.Contains(l.articles, word) && Alnum.Apply(rest) != "" {
			return rest, true
		}
		if noun, found := strings.CutPrefix(trim(text), l.prefix); found && l.prefix != "" {
			return noun, utf8.RuneCountInString(noun) >= 2
		}
	}
	return "", false
}

// kanjiDigits form words of their own, because Japanese puts no space after a number.
const kanjiDigits = "〇零一二三四五六七八九十百"

var letterRun = regexp.MustCompile(`[` + kanjiDigits + `]+|(?:[^\PL` + kanjiDigits + `]|\pM)+`)

// maxNumberWords is the length of the longest number: quatre-vingt-dix-neuf.
const maxNumberWords = 4

// withDigits replaces the number words of a text with digits.
func (v vocabulary) withDigits(text string) string {
	runs := letterRun.FindAllStringIndex(text, -1)
	forms := make([]string, len(runs))
	for i, at := range runs {
		forms[i] = Alnum.Apply(text[at[0]:at[1]])
	}

	var out strings.Builder
	copied := 0
	for i := 0; i < len(runs); i++ {
		// The longest number wins, so that "twenty-one" is 21 and not 20-1.
		value, last := 0, -1
		word := ""
		for j := i; j < min(i+maxNumberWords, len(runs)); j++ {
			if j > i && strings.TrimFunc(text[runs[j-1][1]:runs[j][0]], joinsNumberWords) != "" {
				break
			}
			word += forms[j]
			if n, known := v.number(word); known {
				value, last = n, j
			}
		}

		if last >= 0 {
			out.WriteString(text[copied:runs[i][0]] + strconv.Itoa(value))
			copied = runs[last][1]
			i = last
		}
	}
	return out.String() + text[copied:]
}

func joinsNumberWords(c rune) bool { return isSpace(c) || c == '-' || c == '‐' || c == '‑' }

func newLanguage(articles string) *language {
	return &language{articles: strings.Fields(articles), numbers: map[string]int{}}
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

func english() *language {
	l := newLanguage("a an the")
	small := l.count(0, 1, "zero one two three four five six seven eight nine ten eleven twelve thirteen fourteen "+
		"fifteen sixteen seventeen eighteen nineteen")
	tens := l.count(20, 10, "twenty thirty forty fifty sixty seventy eighty ninety")
	l.combine(20, tens, small[1:10], tenThenUnit)
	l.add(100, "hundred/one hundred")
	return l
}

func german() *language {
	l := newLanguage("der die das den dem des ein eine einen einem einer eines")
	small := l.count(0, 1, "null eins/ein/eine zwei/zwo drei vier fünf/fuenf sechs sieben acht neun zehn elf "+
		"zwölf/zwoelf dreizehn vierzehn fünfzehn/fuenfzehn sechzehn siebzehn achtzehn neunzehn")
	tens := l.count(20, 10, "zwanzig dreißig/dreissig vierzig fünfzig/fuenfzig sechzig siebzig achtzig neunzig")
	l.combine(20, tens, small[1:10], func(ten, unit string) string { return unit + "und" + ten })
	l.add(100, "hundert/einhundert")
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
	return l
}

// arabic has both genders and cases, and the common spellings without a hamza or with ه for ة.
func arabic() *language {
	l := newLanguage("")
	l.prefix = "ال"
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
	return l
}
