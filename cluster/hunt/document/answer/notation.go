package answer

import (
	"slices"
	"strings"
	"unicode"

	"cairn/cluster/hunt/lazyregexp"
)

// Notation says how a hunt reads signs and numbers. The empty Notation is the basic one, which knows no language.
//
// Any other Notation is natural. It lists the marks that separate thousands in the hunt's languages, beginning with
// that of the first language, and so decides whether "1.250" is a whole number or a fraction. It also lets signs count
// (signs.go), and lets a text be typed in other ways (respell.go).
type Notation string

// The notations of single languages. Under a mark that is neither a point nor a comma, both of those are decimal.
const (
	CommaGroups      Notation = ","  // 1,234.5
	PointGroups      Notation = "."  // 1.234,5
	SpaceGroups      Notation = ". " // 1 234,5. People use a point in place of either mark
	ApostropheGroups Notation = "'"  // 1'234.5

	// AnyGroups is for a hunt that names no language. It is probably in English, but its players' keypads may have
	// only a decimal comma.
	AnyGroups Notation = ",'"
)

// With returns the notation of a hunt that has a further language.
func (n Notation) With(other Notation) Notation {
	for _, mark := range other {
		if !strings.ContainsRune(string(n), mark) {
			n += Notation(mark)
		}
	}
	return n
}

func (n Notation) isNatural() bool { return n != "" }

// Format returns a plain number with the decimal mark of the first language. It separates no thousands, because the
// number may be a year or the code of a lock.
func (n Notation) Format(number string) string {
	if strings.HasPrefix(string(n), string(PointGroups)) {
		return strings.Replace(number, ".", ",", 1)
	}
	return number
}

// Plain is the inverse of Format, and also removes separators of thousands. It returns any other text as it is. n must
// be natural.
func (n Notation) Plain(number string) string { return plainDigits(withoutLakhs(number), n[0]) }

// AsThousands returns the digits of a number such as "1.250" if the first language reads it as a whole number, and
// otherwise "".
func (n Notation) AsThousands(number string) string {
	if !n.isNatural() || !ambiguousNumber.MatchString(number) || number[len(number)-len(".250")] != n[0] {
		return ""
	}
	return plainDigits(number, n[0])
}

var (
	// roundThousands is no fraction if one of the hunt's languages reads it as thousands: 5 is not written as "5,000".
	roundThousands = lazyregexp.New(`\d([.,])000\b`)
	threeDecimals  = lazyregexp.New(`\d[.,]\d{3}\b`)
	// lakhs has the groups of South Asia: "1,00,000".
	lakhs = lazyregexp.New(`^[+-]?[1-9]\d?(,\d\d)+,\d{3}(\.\d+)?$`)
)

// marksOf returns the thousands separators with which a text may have been written, the likeliest first. n must be
// natural.
func (n Notation) marksOf(text string) string {
	marks := string(n)
	if len(marks) == 1 || !strings.ContainsFunc(text, unicode.IsDigit) {
		return marks[:1]
	}

	if !isASCII(text) {
		text = string(appendFolded(nil, text))
	}
	if !strings.ContainsAny(text, ".,") || !threeDecimals.MatchString(text) {
		return marks[:1]
	}
	if round := roundThousands.FindStringSubmatch(text); round != nil && strings.Contains(marks, round[1]) {
		return round[1]
	}
	return marks
}

// plainNumbers rewrites the numbers of a text, which were written with a thousands separator, as Format does.
func (n Notation) plainNumbers(text string, groupMark byte) string {
	isDigit := func(i int) bool { return i < len(text) && '0' <= text[i] && text[i] <= '9' }
	isMark := func(i int) bool { return isDigit(i+1) && strings.IndexByte(".,' ", text[i]) >= 0 }

	var out []byte
	copied := 0
	for start, end := 0, 0; start < len(text); start = end + 1 {
		hasMark := false
		for end = start; isDigit(end) || (end > start && isMark(end)); end++ {
			hasMark = hasMark || !isDigit(end)
		}
		if !hasMark {
			continue
		}

		number := text[start:end]
		plain := plainDigits(withoutLakhs(number), groupMark)
		if isUnsignedDecimal(plain) && n.Format(plain) != number {
			out = append(append(out, text[copied:start]...), n.Format(plain)...)
			copied = end
		}
	}

	if out == nil {
		return text
	}
	return string(out) + text[copied:]
}

func withoutLakhs(number string) string {
	if strings.Count(number, ",") > 1 && lakhs.MatchString(number) {
		return strings.ReplaceAll(number, ",", "")
	}
	return number
}

// translations is Answer.Translated for the matchers that read numbers. They read an entry in the first language, in
// which the translation "1.500 m" of "1,500 m" would be a fraction. So it gets the notation of its original.
func (c *Guessable) translations(a *Answer) []Answer {
	list, n := a.Translated(), c.Notation
	if len(list) == 0 || len(n) < 2 || !strings.ContainsFunc(a.Value, unicode.IsDigit) {
		return list
	}

	digitsOf := func(text string) []string {
		return strings.FieldsFunc(text, func(c rune) bool { return !unicode.IsDigit(c) })
	}
	original := digitsOf(n.plainNumbers(a.Value, n[0]))
	for i := range list {
		for _, mark := range []byte(n) {
			if plain := n.plainNumbers(list[i].Value, mark); slices.Equal(digitsOf(plain), original) {
				list[i].Value = plain
				break
			}
		}
	}
	return list
}
