package answer

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/lazyregexp"
)

// Loose drops sentence punctuation, which is right for "T-shirt" and "Piano!", but not for "x-1" and "5!". Under a
// natural Notation, an entry whose punctuation carries meaning is compared by its signed form, which keeps all of it.
//
// Only the entry is classified, because a guess does not show what it means: "5!" is a factorial if the answer is "5!",
// and otherwise an excited 5. A rejudge matches old guesses again, so a change of these patterns can change results.

// maxSignedBytes bounds the time to classify an entry. A longer formula has an operator, and Loose keeps its signs.
const maxSignedBytes = 256

var (
	// keyboardSigns maps the signs that few keyboards have to what is typed for them.
	keyboardSigns = newReplacer("× *  ÷ /  ≤ <=  ≥ >=")
	// productDots are signs only in an expression. Elsewhere they may be Morse, or separate words.
	productDots = newReplacer("· *  ⋅ *")
	superscript = lazyregexp.New(`([\pL)])([⁰¹²³⁴-⁹⁺⁻])`)

	// bareTerm has no sign, but a guess with one is another term: "2x" is not "2-x".
	bareTerm = lazyregexp.New(`^(xy|\d{1,2}[xyz]\d{0,2}|[xyz]\d{1,2})$`)
	// bareIon is a formula that a charge turns into another substance: "NO2" is not "NO2-".
	bareIon = lazyregexp.New(`^(NO[23]|(Cl|Br|I|Mn)O[2-4]|H(CO3|SO[34])|H2PO4)$`)
	// anion ends with its charge: "NO3-".
	anion = lazyregexp.New(`^(\(?[A-Z][a-z]?[\d^ )]*)+-$`)
	// operand is a run of letters that can be part of an expression: a variable, a product, or a function.
	operand = lazyregexp.New(`^([a-zA-Z\p{Greek}]|[abcxyz]{2,3}|[a-z]x|x[a-z]|` +
		`((arc)?(sin|cos|tan|cot)h?|log|ln|exp|sqrt)x?|abs|lim|pi|inf)$`)

	// expressionSign finds a sign that counts in any expression.
	expressionSign = anyOf(
		`(\d|\b[kmnrx]|\d[kn]|\))!`,               // 5!
		`(?i:[a-z']\(|\d\(-?[a-z]|\)[a-z(/])`,     // f(x) and (a-b)c, but not the phone number (555) 123
		`[-/]\(`,                                  // 1/(5-2)
		`[\[\](][^,;()\[\]]+,[^,;()\[\]]+[\[\])]`, // [0,1), but not the list [3,1,4]
		`[\[\](][^;()\[\]]+;[^;()\[\]]+[\[\])]`,   // ]0,5; 1[
		`^[^']*[a-zA-Z]'+($|[^a-zA-Z'])`,          // y', but not the quotation 'y'
		`^[\d.,]+'+$`,                             // 5' is not 5"
		`[abnxyz)]\^`,                             // x², which may be typed as x^2
	)
	// signAtLetter is a minus or a ratio, unless the text is a label.
	signAtLetter = lazyregexp.New(`\pL ?-|- ?\pL|\pL:\S|:\pL`)
	// label looks like an expression, but its hyphens only separate.
	label = anyOf(
		`[A-MO-W]`,                        // B-52. A phone's keyboard may have capitalized X, Y, Z or N
		`[a-mo-w]\d`,                      // r2-d2
		`^[a-z](-[a-z]){2,}$`,             // n-e-s-w
		`^(\w+[-:]\w+[,; ]+)+\w+[-:]\w+$`, // 1-c, 2-a
	)

	// signAmongWords is narrower, because "vitamin b-12" and "Apollo 13!" have no mathematics.
	signAmongWords = anyOf(
		`(^|\s)\d*[nxyz]\s?-\s?(\d+|[xyz])($|[\s,.])`, // n-1 times
		`(^|\s)\d+\s?-\s?[nxyz]($|[\s,.])`,            // 10-x meters
		`(^|\s)(\d+|n)!\s\p{Ll}`,                      // 5! ways
		`\[-?\d[^()\[\]]*[,;][^()\[\]]+[\])]`,         // x in [0,1)
		`\(-?\d[^()\[\]]*[,;][^()\[\]]+\]`,            // x in (0,1]
		`\b[fgh]'+\(`,                                 // f'(x) is positive
	)
)

func anyOf(patterns ...string) *lazyregexp.Regexp { return lazyregexp.New(strings.Join(patterns, "|")) }

// isSigned reports whether an answer or a nudge is compared by its signed form.
func (c *Guessable) isSigned(a *Answer) bool {
	if !c.Notation.isNatural() || a.Kind != Text || a.Normalize != Loose || len(a.Value) > maxSignedBytes {
		return false
	}

	// Forgiving matching would take "3:4" for a list, and accept "3 4" or "3,4".
	return hasSigns(trim(a.Value)) || (len(c.Forgiving) > 0 && isRatio(a.Value))
}

// hasSigns reports whether a text has punctuation that carries meaning, or is a term in which any would.
func hasSigns(text string) bool {
	mayBeSign := func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) && c != ' ' }
	if !strings.ContainsFunc(text, mayBeSign) {
		return len(text) <= len("12x12") && (bareTerm.MatchString(text) || bareIon.MatchString(text))
	}

	if isSymbols(text) { // it has a shape in which every character counts
		return false
	}

	// Unlike folding, this keeps the case, which tells the variable of "b-1" from the name "B-1".
	text = strings.Map(plainDash, variants.Replace(norm.NFKC.String(withCarets(text))))
	text = strings.ReplaceAll(text, `"`, "''")

	isWord := func(letters string) bool { return !operand.MatchString(letters) }
	switch {
	case anion.MatchString(text), bareIon.MatchString(text):
		return true
	case slices.ContainsFunc(strings.FieldsFunc(text, isNoLetter), isWord):
		return signAmongWords.MatchString(text)
	}
	return expressionSign.MatchString(text) || (signAtLetter.MatchString(text) && !label.MatchString(text))
}

func plainDash(c rune) rune {
	if unicode.Is(unicode.Dash, c) {
		return '-'
	}
	return c
}

// withCarets writes "x²" as "x^²". Folding alone would make "x2" of it.
func withCarets(text string) string {
	if isASCII(text) {
		return text
	}
	return superscript.ReplaceAllString(text, "$1^$2")
}

// isRatio reports whether a text is two numbers with a colon between them, and no time of day.
func isRatio(text string) bool {
	left, right, _ := strings.Cut(strings.ReplaceAll(text, " ", ""), ":")
	if left == "" || right == "" || !onlyDigits(left) || !onlyDigits(right) {
		return false
	}
	_, used := timeOfDay([]token{{meaning: left + ":" + right, kind: digitsToken}})
	return used == 0
}

// signedKeys returns the signed forms of the guesses that match a signed entry.
func signedKeys(text string) []string {
	// "x²" may be typed as "x^2" or as "x2".
	keys := []string{string(appendSigned(nil, withCarets(text))), string(appendSigned(nil, text))}
	if isRatio(text) { // it may be a score
		keys = append(keys, strings.ReplaceAll(keys[0], ":", "-"))
	}
	return keys
}

// appendSigned appends the folded text without its spaces, its final period, and any quotation marks or round brackets
// around all of it. A comma stands for each way to separate two items.
func appendSigned(dst []byte, text string) []byte {
	if !isASCII(text) {
		text = productDots.Replace(keyboardSigns.Replace(text))
	}
	var buf [128]rune
	folded := unwrap(appendFolded(buf[:0], strings.TrimSuffix(trim(text), ".")))

	var previous rune
	spaced := false
	for _, c := range folded {
		if isSpace(c) {
			spaced = true
			continue
		}
		if spaced && unicode.IsDigit(previous) && unicode.IsDigit(c) {
			dst = append(dst, ',')
		}
		if c == ';' {
			c = ','
		}
		dst = utf8.AppendRune(dst, c)
		previous, spaced = c, false
	}
	return dst
}

// unwrap removes the quotation marks or the round brackets around a folded text. Those of "(a-b)(a+b)" remain.
func unwrap(text []rune) []rune {
	for len(text) > 2 && first(text) == '\'' && last(text) == '\'' {
		text = text[1 : len(text)-1]
	}
	if first(text) == '(' && slices.Index(text, ')') == len(text)-1 {
		return text[1 : len(text)-1]
	}
	return text
}
