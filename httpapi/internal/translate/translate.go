// Package translate puts the server's English messages into the console's language.
//
// As in gettext, the key of a translation is the English format string, so the code that reports a problem does not
// know about languages. Unlike in gettext, the lookup happens after formatting, because an error may have been wrapped,
// joined with others, or sent between nodes as plain text. A [Translator] finds the format that produced a text, and
// with it the arguments:
//
//	text         is 3, but there are only 2
//	format       is %d, but %s only %d
//	translation  ist {1}, aber {2} nur {3}
//
// An argument must be a word, a quotation, or a message that has a translation itself, such as "there are". That keeps
// a short format from matching a sentence that it did not produce. An argument that the translations write as
// {1, text} may be anything, such as a list or a library's error, and is copied.
//
// The result is only shown to people. No program may base a decision on it.
package translate

import (
	"strconv"
	"strings"
)

// Limits of a Translator. A text beyond them stays English.
const (
	maxText  = 4 << 10 // bytes
	maxSteps = 20_000  // arguments that are tried, in all texts together
)

// Translator translates the texts of one response. It is not safe for concurrent use.
type Translator struct {
	language string
	title    func(clue string) string
	known    map[string]result // by English text
	steps    int
}

// result is the translation of a text, if it has one.
type result struct {
	text string
	ok   bool
}

// New returns a Translator into a language such as "de", or nil if there is no catalog for it.
//
// title returns the title of the clue with an id, or "". The title replaces the argument that follows the word "clue"
// in a format. That is all that a Translator into "en" changes.
func New(language string, title func(clue string) string) *Translator {
	if !loadCatalog().languages[language] {
		return nil
	}
	return &Translator{language: language, title: title, known: map[string]result{}}
}

// Text returns the translation of a message. If a part of it has none, it returns the message and false.
func (t *Translator) Text(english string) (string, bool) {
	if len(english) > maxText {
		return english, false
	}

	r, seen := t.known[english]
	if !seen {
		r = t.search(english)
		t.known[english] = r
	}
	return r.text, r.ok
}

// search translates a text with the most specific format that matches it.
func (t *Translator) search(english string) result {
	for _, m := range loadCatalog().candidates(english) {
		rest, ok := strings.CutPrefix(english, m.literals[0])
		if !ok || !strings.HasSuffix(english, m.literals[len(m.literals)-1]) {
			continue
		}
		translation, ok := m.translations[t.language]
		if !ok {
			continue
		}
		if args, ok := t.match(m, rest, nil); ok {
			return result{translation.fill(args), true}
		}
	}
	return result{english, false}
}

// match reads the remaining arguments of m from rest, and appends their translations to args.
func (t *Translator) match(m *message, rest string, args []string) ([]string, bool) {
	i := len(args)
	if i == len(m.kinds) {
		return args, rest == ""
	}

	next := m.literals[i+1]
	if isLast := i == len(m.kinds)-1; isLast {
		value, ok := strings.CutSuffix(rest, next)
		if ok {
			value, ok = t.argument(m.kinds[i], value)
		}
		return append(args, value), ok
	}

	// The text that follows the argument can also occur in it, as in a title, so each occurrence is tried.
	for end := 0; t.steps < maxSteps; end++ {
		skipped := strings.Index(rest[end:], next)
		if skipped < 0 {
			break
		}
		end += skipped

		if value, ok := t.argument(m.kinds[i], rest[:end]); ok {
			if all, ok := t.match(m, rest[end+len(next):], append(args, value)); ok {
				return all, true
			}
		}
	}
	return nil, false
}

// argument returns the translation of an argument, and whether the value can be one of that kind.
func (t *Translator) argument(k kind, value string) (string, bool) {
	t.steps++
	switch {
	case t.steps > maxSteps:
		return "", false
	case k == freeText:
		return value, true
	case k == number:
		_, err := strconv.ParseFloat(value, 64)
		return value, err == nil
	}

	quoted, isQuotation := unquote(value)
	if k == clueID {
		if title := t.title(quoted); title != "" {
			return t.quote(title), true
		}
	} else if translated, ok := t.Text(value); ok {
		return translated, true
	}

	if isQuotation && t.language != source {
		return t.quote(quoted), true
	}
	return value, isQuotation || !strings.ContainsAny(value, ` "“”`)
}

// quote puts a text in the language's quotation marks.
func (t *Translator) quote(text string) string {
	return loadCatalog().byFormat[quotation].translations[t.language].fill([]string{text})
}

// unquote removes the quotation marks around a text, if it has them.
func unquote(text string) (string, bool) {
	for _, marks := range [][2]string{{`"`, `"`}, {"“", "”"}} {
		rest, opens := strings.CutPrefix(text, marks[0])
		if inner, closes := strings.CutSuffix(rest, marks[1]); opens && closes {
			return inner, true
		}
	}
	return text, false
}
