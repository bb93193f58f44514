// Package translate puts the server's English messages into the console's language.
//
// A [message.Message] has a key, which is its English format, and arguments. A [Translator] looks the key up in the
// translations of its language, and fills in the arguments:
//
//	text         is 3, but there are only 2
//	format       is %d, but %s only %d
//	translation  ist {1}, aber {2} nur {3}
//
// An argument that is a message with a translation, such as "there are", is translated too. A word or a quotation is
// copied. Any other argument is taken for English without a translation, and then the whole message stays English, so
// that no sentence mixes two languages. An argument that the translations write as {1, text} is always copied. It may
// be anything, such as a list or a library's error.
//
// The result is only shown to people. No program may base a decision on it.
package translate

import (
	"strings"

	"cairn/fsm/message"
)

// Limits of a message, which may come from another node. A message beyond them stays English.
const (
	maxText  = 4 << 10 // bytes of its text, and of its spans
	maxDepth = 32      // messages that are nested in each other
)

// Translator translates the messages of one response.
type Translator struct {
	language string
	title    func(clue string) string
}

// New returns a Translator into a language such as "de", or nil if it has no translations.
//
// title returns the title of the clue with an id, or "". The title replaces the argument that follows the word "clue"
// in a format. That is all that a Translator into "en" changes.
func New(language string, title func(clue string) string) *Translator {
	if !loadIndex().languages[language] {
		return nil
	}
	return &Translator{language: language, title: title}
}

// Text returns the translation of a message. If a part of it has none, it returns the English text and false.
func (t *Translator) Text(m message.Message) (string, bool) {
	if len(m.Text) <= maxText && len(m.Spans) <= maxText {
		if text, ok := t.translate(m, maxDepth); ok {
			return text, true
		}
	}
	return m.Text, false
}

// translate translates a message with at most depth levels of messages in it.
func (t *Translator) translate(m message.Message, depth int) (string, bool) {
	key, args := m.Split()
	if key == message.VerbatimKey {
		return m.Text, true
	}
	e := loadIndex().find(key)
	if e == nil || depth == 0 {
		return "", false
	}
	translation, ok := e.translation(t.language)
	if !ok {
		return "", false
	}

	values := make([]string, len(args))
	for i, arg := range args {
		if values[i], ok = t.argument(e.kinds[i], arg, depth-1); !ok {
			return "", false
		}
	}
	return translation.fill(values), true
}

// argument returns an argument as the translation shows it, and false if it would be English.
func (t *Translator) argument(k kind, arg message.Message, depth int) (string, bool) {
	if k == freeText {
		return arg.Text, true
	}

	quoted, isQuotation := unquote(arg.Text)
	if k == clueID && arg.Spans == "" {
		if title := t.title(quoted); title != "" {
			return t.quote(title), true
		}
	} else if translated, ok := t.translate(arg, depth); ok {
		return translated, true
	}

	if isQuotation && t.language != source {
		return t.quote(quoted), true
	}
	return arg.Text, isQuotation || !strings.ContainsAny(arg.Text, ` "“”`)
}

// quote puts a text in the language's quotation marks.
func (t *Translator) quote(text string) string {
	marks, _ := loadIndex().find(quotation).translation(t.language)
	return marks.fill([]string{text})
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
