package document

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/lazyregexp"
)

// KeepsOrder reports whether the options of a question should be shown as they are listed, and not be shuffled. That
// is so if an option refers to the others, as "all of the above" and "both A and B" do, or if the options are in a
// natural order: true and false, yes and no, the letters from A, or three or more numbers that rise or fall.
//
// It knows the languages of the player app. Its time is linear in the length of the options.
func KeepsOrder(options []string) bool {
	folded := make([]string, len(options))
	for i, option := range options {
		folded[i] = foldOption(option)
	}
	return slices.ContainsFunc(options, RefersToOthers) || isYesAndNo(folded) || isLettered(folded) ||
		hasSortedNumbers(folded)
}

// NaturalOrder returns the indexes of options in their natural order, as KeepsOrder defines it, or nil if they have
// none. Numbers rise. The resulting sequence does not depend on how the options are listed.
func NaturalOrder(options []string) []int {
	order := make([]int, len(options))
	folded := make([]string, len(options))
	numbers := make([]float64, len(options))
	for i, option := range options {
		order[i], folded[i] = i, foldOption(option)
		numbers[i], _ = numberIn(folded[i])
	}
	sortBy := func(rank func(i int) float64) (texts []string) {
		slices.SortFunc(order, func(i, j int) int {
			return cmp.Or(cmp.Compare(rank(i), rank(j)), strings.Compare(folded[i], folded[j]))
		})
		for _, i := range order {
			texts = append(texts, folded[i])
		}
		return texts
	}

	byText := func(int) float64 { return 0 }
	byNumber := func(i int) float64 { return numbers[i] }
	byTruth := func(i int) float64 {
		for _, pair := range yesAndNo {
			if position := slices.Index(pair[:], folded[i]); position >= 0 {
				return float64(position)
			}
		}
		return 2 // such as "maybe"
	}
	if isLettered(sortBy(byText)) || hasSortedNumbers(sortBy(byNumber)) || isYesAndNo(sortBy(byTruth)) {
		return order
	}
	return nil
}

// foldOption returns an option in lower case, with ASCII digits and single spaces, and without accents, Arabic vowel
// marks and the punctuation of a sentence's end.
func foldOption(option string) string {
	folded := strings.Map(func(r rune) rune {
		switch {
		case r >= '٠' && r <= '٩':
			return '0' + r - '٠'
		case r == '’':
			return '\''
		case r == '−':
			return '-'
		case unicode.Is(unicode.Mn, r) && r < '\u3000': // the marks of kana distinguish words
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKD.String(option))

	return strings.Trim(strings.Join(strings.Fields(norm.NFC.String(folded)), " "), ".!¡。 ")
}

// aboutOtherOptions matches a folded option such as "none of these". The words for "all" and "both" count only alone
// or with a word for the other options, so that "All Saints' Day" is an ordinary option.
var aboutOtherOptions = lazyregexp.New(strings.Join([]string{
	`^(all|none|both|neither|either|any)( (of )?(the )?(above|these|those|them|others?|previous|preceding|listed|` +
		`answers?|options?|choices?|two|three|four)\b|( (is|are))?( (correct|right|true|wrong|false))?$)`,
	`^(alles?|keine[rs]?|beides?|nichts|weder noch)( (der |die |von (den )?)?(oben|obige|genannte|davon|diese|` +
		`antwort|aussage|option|andere|vorherige|drei\b|vier\b|beiden?\b|alle[dm])|` +
		`( (ist|sind))?( (richtig|korrekt|falsch|stimmt|stimmen))?$)`,
	`^(tod[ao]s?|ningun[ao]?|amb[ao]s|l[ao]s dos|nada)( (de )?(l[ao]s? )?(anterior|ell[ao]s|est[ao]s|respuesta|` +
		`opcion|otr[ao]s|demas)|( (es|son))?( (correct|ciert|verdader|fals)[ao]s?)?$)`,
	`^(tou(s|t|tes)|aucune?|les deux|rien|ni l'une? ni l'autre)( (de |des |les )?(ces |ce qui|reponse|proposition|` +
		`option|choix|precedent|autres|trois$|deux$)|( (sont|n'est))?( (correct|vrai|juste)e?s?)?$)`,
	`^(上記|以上の|これら|いずれ(も|でも)|どれ(も|でも)|どちら(も|でも)|両方|該当なし|(すべて|全て|全部)(正|$))`,
	`(ما سبق|ما ذكر|^(جميع|كل) (الاجابات|الخيارات)|^(كلاهما|جميعها|لا شيء)$)`,
}, "|"))

// optionLabel matches the letter or the position by which one option names another.
const optionLabel = `\(?[a-f1-6ابجد]\)?`

// aboutLabels matches a folded option such as "both a and b" or "a, b und c sind richtig".
var aboutLabels = lazyregexp.New(
	`^((both|only|either|neither|answers?|options?|sowohl|weder|nur|antwort(en)?|ambas|solo|tanto|las|les|ni|` +
		`respuestas|opciones|reponses|a la fois|الاجابتان|كل من) )*` +
		`(` + optionLabel + `(, |、))*` + optionLabel +
		`(,? (and|or|nor|und|oder|noch|als auch|y|o|como|et|ou|ni|او) | ?[&とو] ?)` + optionLabel +
		`( (only|both|are|sind|son|sont|correct|correctas|correctes|right|richtig|معا|صحيحتان)|の両方)*$`,
)

// RefersToOthers reports whether an option is about the other options of its question, as "all of the above" is.
func RefersToOthers(option string) bool {
	option = foldOption(option)
	return aboutOtherOptions.MatchString(option) || aboutLabels.MatchString(option)
}

// yesAndNo has folded pairs of options in their usual order.
var yesAndNo = [][2]string{
	{"true", "false"},
	{"yes", "no"},
	{"right", "wrong"},
	{"wahr", "falsch"},
	{"richtig", "falsch"},
	{"ja", "nein"},
	{"verdadero", "falso"},
	{"cierto", "falso"},
	{"si", "no"},
	{"vrai", "faux"},
	{"oui", "non"},
	{"はい", "いいえ"},
	{"正しい", "間違い"},
	{"正しい", "誤り"},
	{"○", "×"},
	{"〇", "×"},
	{"نعم", "لا"},
	{"صح", "خطا"},
	{"صحيح", "خطا"},
	{"صواب", "خطا"},
}

// isYesAndNo allows a third option, such as "maybe". It is false for "no" before "yes": a sheet with that order lists
// the right option first, and keeping the order would give it away.
func isYesAndNo(options []string) bool {
	return (len(options) == 2 || len(options) == 3) && slices.Contains(yesAndNo, [2]string(options))
}

// isLettered reports whether the options are A, B, C and so on, or begin with those labels, as "a) Paris" does.
func isLettered(options []string) bool {
	for i, option := range options {
		rest, labeled := strings.CutPrefix(strings.TrimPrefix(option, "("), string(rune('a'+i)))
		if !labeled || (rest != "" && !strings.ContainsAny(rest[:1], ").:")) {
			return false
		}
	}
	return len(options) > 1
}

// firstNumber captures a number's whole part, which may have groups of thousands, and its fraction.
var firstNumber = lazyregexp.New(`((?:^-)?\d+(?:[ ,.']\d{3}\b)*)(?:[.,](\d+))?`)

var withoutThousandsSeparators = strings.NewReplacer(" ", "", ",", "", ".", "", "'", "")

// numberIn returns the first number of a folded option.
func numberIn(option string) (n float64, ok bool) {
	parts := firstNumber.FindStringSubmatch(option)
	if parts == nil {
		return 0, false
	}

	// The only possible error is an overflow, for which the result is infinite.
	n, _ = strconv.ParseFloat(withoutThousandsSeparators.Replace(parts[1])+"."+parts[2], 64)
	return n, true
}

// hasSortedNumbers reports whether each option has a number, and the numbers rise or fall. Neighbors may be equal, as
// in "under 5", "5 to 10", "over 10". Two numbers are always sorted, so they do not count.
func hasSortedNumbers(options []string) bool {
	if len(options) < 3 {
		return false
	}

	numbers := make([]float64, len(options))
	for i, option := range options {
		var ok bool
		if numbers[i], ok = numberIn(option); !ok {
			return false
		}
	}

	first, last := numbers[0], numbers[len(numbers)-1]
	if first > last {
		slices.Reverse(numbers)
	}
	return first != last && slices.IsSorted(numbers)
}
