package ctf

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// pythonToken matches the next unit of a pattern of Python's re module.
var pythonToken = lazyregexp.New(`(?s)^(?:\\u[[:xdigit:]]{4}|\\U[[:xdigit:]]{8}|\\[0-7]{3}|\\.|\{\d*,\d*\}|\{\d+\}|.)`)

// Python's classes cover all of Unicode, and RE2's only ASCII. These are the same sets in RE2.
const (
	pythonWord  = `_\pL\pN`
	pythonSpace = `\t-\r\x1c-\x1f\x85\pZ`
)

var (
	escapesOutside = map[string]string{
		`\d`: `\p{Nd}`, `\D`: `\P{Nd}`, `\w`: "[" + pythonWord + "]", `\W`: "[^" + pythonWord + "]",
		`\s`: "[" + pythonSpace + "]", `\S`: "[^" + pythonSpace + "]", `\Z`: `\z`,
	}
	escapesInClass = map[string]string{
		`\d`: `\p{Nd}`, `\D`: `\P{Nd}`, `\w`: pythonWord, `\s`: pythonSpace,
		`\b`: `\x08`, "[": `\[`,
	}

	leadingZeros = lazyregexp.New(`\b0+(\d)`)
)

// fromPython translates a pattern to RE2. asciiOnly lists the escapes that it could only keep, and
// that now treat other letters differently. What RE2 lacks, such as lookahead, is kept or is an error.
func fromPython(pattern string) (_ string, asciiOnly []string, _ error) {
	var out strings.Builder
	class := -1 // inside a character class, the number of its tokens so far; otherwise -1
	for pattern != "" {
		token := pythonToken.FindString(pattern)
		if token[0] == '{' && class >= 0 { // in a class, braces are no repetition
			token = "{"
		}
		pattern = pattern[len(token):]

		escapes := escapesOutside
		if class >= 0 {
			escapes = escapesInClass
		}
		switch escaped := len(token) > 1 && token[0] == '\\'; {
		case escapes[token] != "":
			token = escapes[token]
		case token == "[":
			class = 0
			if strings.HasPrefix(pattern, "^") {
				token = "[^"
				pattern = pattern[1:]
			}
			out.WriteString(token)
			continue
		case token == "]" && class > 0: // as the first token of a class, it stands for itself
			class = -1
		case token[0] == '{' && len(token) > 1: // RE2 reads {,3} and {03} as text
			token = leadingZeros.ReplaceAllString(strings.Replace(token, "{,", "{0,", 1), "$1")
		case !escaped:
		case token[1] == 'u' || token[1] == 'U':
			token = `\x{` + token[2:] + "}"
		case token[1] >= 0x80:
			token = token[1:]
		case strings.Contains("bBWS", token[1:]):
			asciiOnly = append(asciiOnly, token)
		case len(token) == 2 && strings.Contains("123456789", token[1:]) && class < 0: // RE2 reads \12 as octal
			return "", nil, errors.New("it has a backreference")
		case strings.Contains("pPQEC", token[1:]):
			return "", nil, message.Errorf("Python rejects its %s", token)
		}

		out.WriteString(token)
		if class >= 0 {
			class++
		}
	}
	return out.String(), asciiOnly, nil
}

// regexProblem describes why a pattern cannot be used, without the prefix that package syntax gives its errors.
func regexProblem(err error) string {
	if bad, ok := errors.AsType[*syntax.Error](err); ok {
		return fmt.Sprintf("%v: `%s`", bad.Code, bad.Expr)
	}
	return err.Error()
}

// translateRegex converts the value of a regex flag, and reports whether it is usable.
func translateRegex(b *build.Builder, c *build.Clue, a *answer.Answer) bool {
	if b.RegexSize > document.MaxHuntRegex || len(a.Value) > 4*document.MaxAnswerChars {
		c.Lost("a regex flag was left out, because it is too long, or the hunt has too many")
		return false
	}

	source := a.Value
	translated, asciiOnly, err := fromPython(source)
	var re *syntax.Regexp
	if err == nil {
		re, err = syntax.Parse(translated, syntax.Perl)
	}
	if err != nil {
		c.Lost("the regex flag %s was left out, because it has no equivalent in RE2: %s",
			decode.Quote(source), decode.Truncate(regexProblem(err), 100))
		return false
	}
	if len(asciiOnly) > 0 {
		c.Note("in its regex flag, %s now knows only the letters and spaces of ASCII", asciiOnly[0])
	}

	a.Value = translated
	size := a.RegexSize()
	b.RegexSize += size
	if size == 0 || size > document.MaxClueRegex {
		return true // it is reported as invalid later
	}

	// CTFd accepts a guess only if the first match is all of it, so cat|cats rejects "cats".
	first, err := regexp.Compile(`\A(?:` + translated + `)`)
	whole, wholeErr := regexp.Compile(`\A(?:` + translated + `)\z`)
	for _, guess := range samples(re) {
		if err == nil && wholeErr == nil && whole.MatchString(guess) && first.FindString(guess) != guess {
			c.Note("the regex flag %s now accepts %s, which CTFd rejected because it stops at the first match",
				decode.Quote(source), decode.Quote(guess))
			break
		}
	}
	return true
}

const maxSamples = 64

// samples returns some texts that an expression matches, if its assertions hold.
func samples(re *syntax.Regexp) []string {
	switch re.Op {
	case syntax.OpLiteral:
		return []string{string(re.Rune)}
	case syntax.OpCharClass:
		if len(re.Rune) == 0 {
			return nil
		}
		return []string{string(max(re.Rune[0], min('a', re.Rune[1])))}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return []string{"a"}
	case syntax.OpAlternate, syntax.OpCapture:
		var all []string
		for _, sub := range re.Sub {
			all = append(all, samples(sub)...)
		}
		return all[:min(len(all), maxSamples)]
	case syntax.OpConcat:
		all := []string{""}
		for _, sub := range re.Sub {
			all = extend(all, samples(sub))
		}
		return all
	case syntax.OpQuest, syntax.OpStar, syntax.OpPlus, syntax.OpRepeat:
		least := re.Min
		if re.Op == syntax.OpPlus {
			least = 1
		}
		var all []string
		for _, s := range samples(re.Sub[0]) {
			all = append(all, strings.Repeat(s, least), strings.Repeat(s, least+1))
		}
		all = slices.DeleteFunc(all, func(s string) bool { return len(s) > document.MaxAnswerChars })
		return all[:min(len(all), maxSamples)]
	}
	return []string{""}
}

// extend returns up to maxSamples concatenations of a prefix and a suffix.
func extend(prefixes, suffixes []string) (all []string) {
	for _, suffix := range suffixes {
		for _, prefix := range prefixes[:min(len(prefixes), cmp.Or(maxSamples/len(suffixes), 1))] {
			all = append(all, prefix+suffix)
		}
	}
	return all
}
