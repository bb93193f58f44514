package answer

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/lazyregexp"
)

// pattern returns the expression that matches a whole guess.
func (a *Answer) pattern() string {
	flags := ""
	if a.IgnoreCase {
		flags = "i"
	}
	return `\A(?` + flags + `:` + norm.NFC.String(a.Value) + `)\z`
}

// RegexSize returns the number of instructions of a Regex answer's program, which bounds its
// memory and its time per character of a guess. It is 0 for other answers and invalid patterns.
func (a *Answer) RegexSize() int {
	if a.Kind != Regex {
		return 0
	}
	re, err := syntax.Parse(a.pattern(), syntax.Perl)
	if err != nil {
		return 0
	}
	prog, err := syntax.Compile(re.Simplify())
	if err != nil {
		return 0
	}
	return len(prog.Inst)
}

// unicodeRange matches what may be the end of a range of characters beyond U+07FF.
var unicodeRange = lazyregexp.New(`-(?:\\x\{|[^\x00-\x{7FF}])`)

// RegexClasses estimates the size of a Regex answer's sets of characters, which RegexSize counts as
// one instruction each. The unit is a Unicode class. It does not parse the pattern.
func (a *Answer) RegexClasses() int {
	if a.Kind != Regex {
		return 0
	}
	const classesPerRange = 5
	classes := strings.Count(a.Value, `\p`) + strings.Count(a.Value, `\P`)
	return classes + classesPerRange*len(unicodeRange.FindAllStringIndex(a.Value, -1))
}

func checkRegex(a *Answer, c *Guessable, report Report) {
	checkText(a, c, report)
	// "a)|(b" is valid only when wrapped, and `\Qa` only when not.
	for _, pattern := range []string{a.Value, a.pattern()} {
		_, err := syntax.Parse(pattern, syntax.Perl)
		if e, ok := errors.AsType[*syntax.Error](err); ok {
			report("value", "is not a regular expression in RE2 syntax: %v in %s", e.Code, quote(e.Expr))
			return
		}
	}
}

// unrelatedGuesses have nothing in common, so a pattern that matches them all matches nearly anything.
var unrelatedGuesses = []string{"q", "7301", "Lorem ipsum?"}

func warnRegex(a *Answer, _ *Guessable, report Report) {
	re := regexp.MustCompile(a.pattern())
	if !slices.ContainsFunc(unrelatedGuesses, func(s string) bool { return !re.MatchString(s) }) {
		report("", "the pattern %s matches everything, so any guess is correct", quote(a.Value))
	}
}

// regexMatcher matches a guess without the white space at its ends. Guesses are duplicates if they
// are equal then, ignoring case if some pattern does.
type regexMatcher struct {
	entries[*regexp.Regexp]
	digestBy Normalization
}

func newRegexMatcher(c *Guessable) matcher {
	if slices.ContainsFunc(c.Answers, func(a Answer) bool { return a.IgnoreCase }) {
		return &regexMatcher{digestBy: Case}
	}
	return &regexMatcher{digestBy: Trim}
}

func (m *regexMatcher) add(index int, a *Answer) { m.append(index, regexp.MustCompile(a.pattern())) }

func (m *regexMatcher) match(g Guess) (int, uint64, error) {
	text := Trim.Apply(g.Text)
	index := m.first(func(re *regexp.Regexp) bool { return re.MatchString(text) })
	return index, digestOf(m.digestBy.appendKey(nil, text)), nil
}
