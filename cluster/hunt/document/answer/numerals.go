package answer

import (
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/lazyregexp"
)

// A number is compared by its value, which is written in plain digits: "-1250.5", or "3th" for an ordinal. It is read
// whole or not at all, so "two hundred" is 200, and neither 2 nor 2100.

const (
	ordinalMark = "th"
	// anyNoun is the unit of a guess such as "14 socks". The answer "14" has that reading too, but "14 shoes" does not.
	anyNoun = "noun"
)

// numerals are the words with which a language builds numbers from language.numbers.
type numerals struct {
	scales   map[string]int // the words that multiply what precedes them, such as "thousand"
	hundreds map[string]int // the round numbers that are one word, such as "doscientos"
	ordinals map[string]int

	ordinalEndings    []string // after digits
	and, minus, point string
	groupMark         byte // separates thousands
	compounds         bool // a number can be one word: "zweihundertdrei"
}

// enumerate adds a list of words that is separated by spaces. Their values begin at first, and rise by step. The
// spellings of one value are separated by slashes.
func enumerate(words map[string]int, first, step int, list string) {
	for i, spellings := range strings.Fields(list) {
		for spelling := range strings.SplitSeq(spellings, "/") {
			words[Alnum.Apply(spelling)] = first + i*step
		}
	}
}

// enumerateScales is enumerate for the powers of 1,000.
func enumerateScales(words map[string]int, list string) {
	scale := 1
	for spellings := range strings.FieldsSeq(list) {
		scale *= 1000
		enumerate(words, scale, 0, spellings)
	}
}

// joinNumbers replaces the tokens of each number by one that has its value as the meaning. It reuses tokens.
func (v vocabulary) joinNumbers(tokens []token, groupMark byte) []token {
	joined := tokens[:0]
	for len(tokens) > 0 {
		t, used := tokens[0], 1
		switch t.kind {
		case digitsToken:
			t, used = v.readDigits(tokens, groupMark)
		case wordToken:
			t, used = v.readSpelled(tokens)
		}
		joined = append(joined, t)
		tokens = tokens[used:]
	}
	return joined
}

var (
	// leadingGroup can precede a space and three more digits.
	leadingGroup = lazyregexp.New(`^-?[1-9]\d{0,2}$`)
	laterGroup   = lazyregexp.New(`^\d{3}([.,]\d+)?$`)
	// ambiguousNumber is a fraction in some languages, and a whole number in others.
	ambiguousNumber = lazyregexp.New(`^-?[1-9]\d{0,2}[.,]\d{3}$`)
)

// readDigits reads a number that begins with digits, such as "1 000", "3rd" or "2.5 million", and counts its tokens.
func (v vocabulary) readDigits(tokens []token, groupMark byte) (t token, used int) {
	const maxGroups = 7
	t, used = tokens[0], 1
	for used < min(len(tokens), maxGroups) && tokens[used].kind == digitsToken && tokens[used].gap == spaceGap &&
		onlyDigits(tokens[used-1].text[1:]) && laterGroup.MatchString(tokens[used].text) &&
		leadingGroup.MatchString(tokens[0].text) {
		t.text += " " + tokens[used].text
		used++
	}
	t.meaning = plainDigits(t.text, groupMark)
	if used == len(tokens) || tokens[used].gap > spaceGap {
		return t, used
	}

	next := &tokens[used]
	for _, l := range v {
		if next.gap == noGap && onlyDigits(t.text) && slices.Contains(l.ordinalEndings, next.text) {
			ordinal := token{text: t.text + next.text, meaning: t.meaning + ordinalMark, kind: ordinalToken, gap: t.gap}
			return ordinal, used + 1
		}

		// Hundreds are left alone: "50 cent" is not 5000, even in French.
		if scale := l.scales[next.text]; scale > 100 && len(t.meaning) < 20 {
			if value := parseDecimal(t.meaning); value != nil && value.Mul(value, big.NewRat(int64(scale), 1)).IsInt() {
				text := t.text + next.text
				return token{text: text, meaning: value.RatString(), kind: spelledToken, gap: t.gap}, used + 1
			}
		}
	}
	return t, used
}

// plainDigits removes the thousands separators of a number, and turns a decimal comma into a point. It returns a list
// such as "3,1,4" as it is.
func plainDigits(text string, groupMark byte) string {
	if !strings.ContainsAny(text, ".,' ") {
		return text
	}
	if _, fraction, _ := strings.Cut(text, "."); len(fraction) != 3 && isUnsignedDecimal(text) {
		return text
	}
	if ambiguousNumber.MatchString(text) {
		whole, mark, rest := text[:len(text)-4], text[len(text)-4], text[len(text)-3:]
		switch groupMark {
		case mark:
			return whole + rest
		case 0:
			return text
		}
		return whole + "." + rest
	}

	for _, n := range notations {
		if !n.pattern.MatchString(text) {
			continue
		}
		if plain := n.plain.Replace(text); plainNumber.MatchString(plain) {
			return plain
		}
	}
	return text
}

// isUnsignedDecimal recognizes the most common numbers, such as "42" and "2.5", without a regular expression.
func isUnsignedDecimal(text string) bool {
	whole, fraction, _ := strings.Cut(text, ".")
	return onlyDigits(whole) && onlyDigits(fraction)
}

// groupMarks returns the thousands separators with which a player may have written a text, beginning with that of the
// first language. It is a zero byte if no language is known.
func (r *textReader) groupMarks(text string) string {
	if r.notation.isNatural() {
		return r.notation.marksOf(text)
	}
	if len(r.vocabulary) == 0 {
		return "\x00"
	}

	marks := ",."
	if r.vocabulary[0].groupMark == '.' {
		marks = ".,"
	}
	usesBoth := r.vocabulary.any(func(l *language) bool { return l.groupMark != marks[0] })
	if usesBoth && strings.ContainsFunc(text, unicode.IsDigit) && strings.ContainsFunc(text, unicode.IsPunct) {
		return marks
	}
	return marks[:1]
}

// readSpelled reads the longest number in words, in any one language, and counts its tokens. If there is no number, it
// returns the first token.
func (v vocabulary) readSpelled(tokens []token) (t token, used int) {
	t = tokens[0]
	for _, l := range v {
		if !l.lexicon.mayBeginNumber(tokens[0].text) {
			continue
		}
		if value, kind, n := l.readSpelled(tokens); n > used {
			t.meaning = value
			t.kind = kind
			used = n
		}
	}
	for i := 1; i < used; i++ {
		t.text += tokens[i].text
	}
	return t, max(used, 1)
}

// readSpelled returns the number with which some tokens begin. used is 0 if there is none.
func (l *language) readSpelled(tokens []token) (value string, kind tokenKind, used int) {
	if n, length := longestIn(l.ordinals, tokens); length > 0 {
		return strconv.Itoa(n) + ordinalMark, ordinalToken, length
	}
	if digits := l.kanjiByDigit(tokens[0].text); digits != "" {
		return digits, spelledToken, 1
	}

	var number spelledNumber
	for i := 0; i < len(tokens) && tokens[i].kind == wordToken && (i == 0 || tokens[i].gap < punctuationGap); {
		word := tokens[i].text
		if word == l.and && i == used && number.endsWithScale() { // "two hundred and one"
			i++
			continue
		}

		n, length := longestIn(l.numbers, tokens[i:])
		if rest, found := strings.CutPrefix(word, l.and); found && length == 0 && number.endsWithScale() {
			// Arabic writes its "and" as a part of the next word.
			words := slices.Clone(tokens[i:min(i+maxNumberWords, len(tokens))])
			words[0].text = rest
			n, length = longestIn(l.numbers, words)
		}

		fits := false
		if length > 1 { // "twenty-one"
			fits = number.add(n)
		} else {
			fits = l.addWord(&number, word)
			if !fits && l.compounds {
				fits = l.addCompound(&number, word)
			}
		}
		if !fits {
			break
		}
		i += max(length, 1)
		used = i
	}

	if used == 0 {
		return "", 0, 0
	}
	return strconv.Itoa(number.value()), spelledToken, used
}

// maxNumberWords is the length of the longest number in language.numbers: quatre-vingt-dix-neuf.
const maxNumberWords = 4

// longestIn returns the value of the longest entry of a table that the first tokens spell, and their number or 0.
func longestIn(table map[string]int, tokens []token) (value, length int) {
	var buf [64]byte
	word := buf[:0]
	for i := range min(len(tokens), maxNumberWords) {
		// A single letter begins no number in several words: "S I X" is a sequence.
		endsNumber := i > 0 && (tokens[i].gap == punctuationGap || len(tokens[0].text) == 1)
		if tokens[i].kind != wordToken || endsNumber {
			break
		}
		word = append(word, tokens[i].text...)
		if n, known := table[string(word)]; known {
			value, length = n, i+1
		}
	}
	return value, length
}

// kanjiByDigit returns the digits of a number that is written like 一九八四, or "".
func (l *language) kanjiByDigit(word string) string {
	var digits []byte
	for _, c := range word {
		if !isKanjiNumeral(c) {
			return ""
		}
		n, known := l.numbers[string(c)]
		if !known || n > 9 {
			return ""
		}
		digits = append(digits, '0'+byte(n))
	}
	return string(digits)
}

// addWord reports whether a word continues a number, and if so adds it.
func (l *language) addWord(number *spelledNumber, word string) bool {
	if scale, known := l.scales[word]; known {
		return number.multiply(scale)
	}
	if n, known := l.numbers[word]; known {
		return number.add(n)
	}
	n, known := l.hundreds[word]
	return known && number.add(n)
}

// maxNumeralBytes is at least the length of the longest word in the tables.
const maxNumeralBytes = 32

// addCompound is addWord for a word that consists of several, each of which is taken to be as long as possible.
func (l *language) addCompound(number *spelledNumber, word string) bool {
	longer := *number
	for word != "" {
		if longer.endsWithScale() && len(word) > len(l.and) {
			word = strings.TrimPrefix(word, l.and)
		}
		length := min(len(word), maxNumeralBytes)
		for length > 0 && !l.addWord(&longer, word[:length]) {
			length--
		}
		if length == 0 {
			return false
		}
		word = word[length:]
	}
	*number = longer
	return true
}

// spelledNumber is the sum of the words so far. Its terms fall: "two thousand three hundred five" is 2000, 300 and 5.
type spelledNumber struct {
	terms [8]numberTerm
	count int
}

type numberTerm struct {
	value int
	room  int // the next term must be smaller: 100 after "three hundred", and 0 after "five"
}

func (s *spelledNumber) endsWithScale() bool { return s.count > 0 && s.terms[s.count-1].room > 0 }

// add appends a term, if there is room for it.
func (s *spelledNumber) add(n int) bool {
	term := numberTerm{value: n}
	if n >= 1000 {
		term.room = 1000
	} else if n >= 100 {
		term.room = 100
	}
	return (n > 0 || s.count == 0) && s.replaceFrom(s.count, term)
}

// multiply replaces the terms below a scale by their product with it, if there is room for that.
func (s *spelledNumber) multiply(scale int) bool {
	const maxFactor = 9_999 // which keeps the product within 64 bits
	from, factor := s.count, 0
	for from > 0 && s.terms[from-1].value < scale {
		from--
		factor += s.terms[from].value
	}
	if from == s.count {
		factor = 1
	}
	return factor > 0 && factor <= maxFactor && s.replaceFrom(from, numberTerm{value: factor * scale, room: scale})
}

func (s *spelledNumber) replaceFrom(i int, term numberTerm) bool {
	exceedsRoom := i > 0 && term.value >= s.terms[i-1].room
	if i == len(s.terms) || exceedsRoom {
		return false
	}
	s.terms[i] = term
	s.count = i + 1
	return true
}

func (s *spelledNumber) value() (sum int) {
	for _, term := range s.terms[:s.count] {
		sum += term.value
	}
	return sum
}

// cutNumber returns the value of the number with which a text begins, or "", and the tokens after it. Unlike a number
// among words, it may have a sign and a point in words, or be read out as "nineteen eighty-four" or "four two".
func (r *textReader) cutNumber(tokens []token) (value string, rest []token) {
	startsWith := func(word func(*language) string) bool {
		return len(tokens) > 1 && r.vocabulary.any(func(l *language) bool { return word(l) == tokens[0].text })
	}

	sign := ""
	if startsWith(func(l *language) string { return l.minus }) {
		sign = "-"
		tokens = tokens[1:]
	}
	if len(tokens) > 0 && tokens[0].kind == ordinalToken {
		return sign + tokens[0].meaning, tokens[1:]
	}

	value, tokens = cutDigits(tokens)
	if value != "" && startsWith(func(l *language) string { return l.point }) {
		if fraction, after := cutDigits(tokens[1:]); fraction != "" {
			value += "." + fraction
			tokens = after
		}
	}
	isNumber := value != "" && (isUnsignedDecimal(sign+value) || plainNumber.MatchString(sign+value))
	if !isNumber {
		return "", nil
	}
	return sign + value, tokens
}

// cutDigits returns the digits of a leading cardinal, of several that are each one digit in words, or of a year.
func cutDigits(tokens []token) (digits string, rest []token) {
	if len(tokens) == 0 || !tokens[0].isCardinal() {
		return "", tokens
	}

	digits = tokens[0].meaning
	width, used := len(digits), 1
	continues := func(t *token) bool { return t.kind == spelledToken && len(t.meaning) == width }
	for continues(&tokens[0]) && used < len(tokens) && continues(&tokens[used]) && tokens[used].gap < punctuationGap {
		isSecondPair := width == 2 && used == 1
		if width != 1 && !isSecondPair {
			break
		}
		digits += tokens[used].meaning
		used++
	}
	return digits, tokens[used:]
}

func (r *textReader) appendNumbersOfGuess(readings []reading, tokens []token) []reading {
	// The code of a lock is often typed wheel by wheel: "3-1-4-2".
	isWord := func(t token) bool { return t.kind == wordToken }
	isOneNumber := len(tokens) == 1 && isUnsignedDecimal(tokens[0].text)
	if !isOneNumber && !slices.ContainsFunc(tokens, isWord) {
		items := itemsOf(tokens)
		if digits, ok := joinDigits(items); ok && len(items[0]) == 1 {
			readings = append(readings, reading{key: digits})
		}
	}

	for rest := range r.withoutFillers(tokens) {
		if r.startsWithPreposition(rest) {
			rest = rest[1:]
		}

		// An article is dropped even if it is a number too, so "ein Hund" is no count of dogs.
		content := r.withoutArticles(rest)
		value, unit, after := r.cutAmount(content)
		hasNoun := false
		switch {
		case value == "":
		case unit == nil && len(after) == 0:
			readings = append(readings, reading{key: value})
		case unit == nil:
			mayBeCount := len(after) == 1 && !strings.HasSuffix(value, ordinalMark)
			hasNoun = mayBeCount && !r.refusesNouns && r.isCountedNoun(&after[0])
		case len(after) == 0:
			for _, id := range unit.ids {
				readings = append(readings, reading{key: value, unit: id})
			}
			hasNoun = r.taskNames(unit) || (unit.countable && r.isCountedNoun(&content[len(content)-1]))
		}
		if hasNoun {
			readings = append(readings, reading{key: value, unit: anyNoun})
		}
	}
	return readings
}

// countsSomething reports whether an answer is a number with a noun, which a guess may leave out: "8 legs".
func (r *textReader) countsSomething(text string, tokens []token) bool {
	if len(tokens) != 2 || !tokens[0].isCardinal() || r.isArticle(tokens) || !r.isCountedNoun(&tokens[1]) {
		return false
	}

	// "12 Monkeys" is a name, and so is 九州, whose first character is a nine.
	hasCapital := strings.LastIndexFunc(text, unicode.IsUpper) > 0 && !r.vocabulary[0].capitalizesNouns
	isOneWord := tokens[0].kind == spelledToken && tokens[1].gap != spaceGap
	return !hasCapital && !isOneWord
}

// isCountedNoun reports whether the word after a number can be what it counts. There is no list of nouns, so it is
// any word but those that change the number. An abbreviation is none: "8 m" may be meters or millions.
func (r *textReader) isCountedNoun(t *token) bool {
	c, _ := utf8.DecodeRuneInString(t.text)
	isCounter := t.kind == wordToken && unicode.In(c, unicode.Han, unicode.Hiragana) // Japanese: 本, つ
	mayBeNoun := isCounter || isWholeWord(t)
	if !r.knowsAll || len(r.vocabulary) == 0 || t.gap == punctuationGap || !mayBeNoun {
		return false
	}

	const minMisspelled = 7 // "8 milion" is no count, but "8 dozers" is
	letters := utf8.RuneCountInString(t.text)
	return !slices.ContainsFunc(changesNumber, func(word string) bool {
		beginsCounter := isCounter && strings.HasPrefix(t.text, word)
		similarLength := len(word) >= max(minMisspelled, letters-1) && len(word) <= letters+1
		misspelled := similarLength && isASCII(word) && withinEdits([]rune(word), []rune(t.text), 1)
		return word == t.text || beginsCounter || misspelled
	})
}

// changesNumber has the magnitudes, signs, fractions, negations and months that could follow a number, in Alnum forms.
// It is one list for all languages, because players mix them.
var changesNumber = strings.Fields(norm.NFKD.String(`
	hundred hundreds thousand thousands million millions billion billions trillion trillions grand mil mill mio mln mrd
	lakh crore dozen dozens pair pairs teen half halves thirds quarter quarters fourths fifths tenths percent squared
	cubed minus negative below plus more less fewer ish not never wrong bce thou bil bln tens max nope false isnt
	hundert tausend millionen milliarde milliarden dutzend paar halb halbe drittel viertel prozent promille mehr weniger
	nicht nein kein keine falsch tsd achtel zehntel
	cientos millon millones docena docenas par pares medio media medios tercios cuartos menos mas nunca ninguno falso
	mille milliers milliard milliards dizaines centaines douzaine douzaines paire paires demi tiers quarts pourcent
	moins pas non jamais aucun faux
	january february march april may june july august september october november december
	januar februar marz mai juni juli oktober dezember janvier fevrier mars avril juin juillet aout
	septembre octobre novembre decembre enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre
	diciembre
	ونصف وربع وثلث بالميه مليون الاف سالب ليس
	兆 倍 割 半 分の 以上 以下 未満 以外 番目 じゃ では でない ない ちがう マイナス まいなす パーセント ぱーせんと`))
