package answer

import (
	"cmp"
	"errors"
	"math/big"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
)

// plainNumber is the syntax of numbers in a document. The exponent is limited because a fraction
// stores all of its digits.
var plainNumber = lazyregexp.New(`^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d{1,3})?$`)

// parseDecimal returns the exact value of a plain number, or nil.
func parseDecimal(s string) *big.Rat {
	if !plainNumber.MatchString(s) {
		return nil
	}
	r, _ := new(big.Rat).SetString(s)
	return r
}

func checkNumber(a *Answer, _ *Guessable, report Report) {
	if a.Value == "" {
		report("value", "is missing")
	} else if parseDecimal(a.Value) == nil {
		report("value", "is %s; it must be a number such as 42, -0.5 or 6.02e23", quote(a.Value))
	}
	if t := parseDecimal(cmp.Or(a.Tolerance, "0")); t == nil || t.Sign() < 0 {
		report("tolerance", "is %s; it must be a number that is at least 0", quote(a.Tolerance))
	}
}

func warnNumber(a *Answer, c *Guessable, report Report) {
	// A forgiving hunt is played for fun, and a limit would leave a child stuck at the candles on the cake.
	if !c.Limited && len(c.Forgiving) == 0 && shortNumber.MatchString(a.Value) {
		report("", "a team can try every number until it reaches %s; limit the attempts", a.Value)
	}
}

// notations are the ways in which teams write numbers. Each has a pattern and a conversion to the
// plain syntax. "1,250" is in two of them, and under the basic Notation is correct if either reading is.
var notations = []struct {
	pattern *lazyregexp.Regexp
	plain   *strings.Replacer
}{
	{lazyregexp.New(`^[+-]?[1-9]\d{0,2}(,\d{3})+(\.\d+)?$`), strings.NewReplacer(",", "")},
	{lazyregexp.New(`^[+-]?[1-9]\d{0,2}(\.\d{3})+(\.\d{3}|,\d+)$`), strings.NewReplacer(".", "", ",", ".")},
	{lazyregexp.New(`^[+-]?[1-9]\d{0,2}([ ']\d{3})+([.,]\d+)?$`), strings.NewReplacer(" ", "", "'", "", ",", ".")},
	{lazyregexp.New(`^[^ ']+$`), strings.NewReplacer(",", ".")},
}

var errNotNumber = errors.New("the answer must be a number such as 42 or 0.6, without a unit")

// readNumber returns the values that a guess can mean, the likeliest first.
func readNumber(guess string, notation Notation) (readings []*big.Rat) {
	text := string(appendFolded(nil, trim(guess)))
	if notation.isNatural() {
		// The guess may end like a sentence, or as German writes a price: "100.000,-".
		text = withoutLakhs(strings.TrimSuffix(strings.TrimSuffix(strings.TrimPrefix(text, "+"), "."), ",-"))
		if strings.ContainsAny(text, ".,") && ambiguousNumber.MatchString(text) {
			for _, mark := range []byte(notation.marksOf(text)) {
				readings = append(readings, parseDecimal(plainDigits(text, mark)))
			}
			return readings
		}
	}

	for _, n := range notations {
		if !n.pattern.MatchString(text) {
			continue
		}
		if r := parseDecimal(n.plain.Replace(text)); r != nil {
			readings = append(readings, r)
		}
	}
	return readings
}

// exampleOfNumber returns a guess that means a plain number in every notation, unlike "3.142".
func exampleOfNumber(value string) string {
	if ambiguousNumber.MatchString(strings.TrimPrefix(value, "+")) {
		return value + "0"
	}
	return value
}

// numberMatcher computes with fractions, so a guess at the edge of the tolerance is always correct.
type numberMatcher struct {
	entries[interval]
	reader textReader // it has no languages unless the hunt's matching is forgiving
}

// interval includes its bounds.
type interval struct{ low, high *big.Rat }

func newNumberMatcher(c *Guessable) matcher {
	return &numberMatcher{reader: newTextReader(c)}
}

func (m *numberMatcher) add(index int, a *Answer) {
	value := parseDecimal(a.Value)
	tolerance := parseDecimal(cmp.Or(a.Tolerance, "0"))
	m.append(index, interval{new(big.Rat).Sub(value, tolerance), new(big.Rat).Add(value, tolerance)})
}

func (m *numberMatcher) match(g Guess) (int, uint64, error) {
	readings := readNumber(g.Text, m.reader.notation)
	if readings == nil && len(m.reader.vocabulary) > 0 {
		readings = m.readWords(g.Text)
	}
	if readings == nil {
		return noMatch, 0, errNotNumber
	}

	best := noMatch
	for _, r := range readings {
		best = min(best, m.first(func(i interval) bool { return i.low.Cmp(r) <= 0 && r.Cmp(i.high) <= 0 }))
	}
	return best, digestf("number %v", readings[0]), nil
}

// readWords returns the values of a guess such as "two hundred" or "14 socks".
func (m *numberMatcher) readWords(guess string) (values []*big.Rat) {
	for _, r := range m.reader.readGuess(numberShape, guess) {
		if value := parseDecimal(r.key); value != nil && (r.unit == "" || r.unit == anyNoun) {
			values = append(values, value)
		}
	}
	return values
}
