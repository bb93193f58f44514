package document

import (
	"strings"
	"sync"

	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"cairn/cluster/hunt/document/answer"
)

// notation returns how the hunt reads signs and numbers.
func (d *Document) notation() (n answer.Notation) {
	if !d.NaturalNotation {
		return ""
	}
	if len(d.Languages) == 0 {
		return answer.AnyGroups
	}
	for _, code := range d.Languages {
		n = n.With(NotationOf(code))
	}
	return n
}

// FormatNumber returns the value of a number answer as the document's language writes it.
func (d *Document) FormatNumber(value string) string {
	if d.NaturalNotation && d.language != "" {
		return NotationOf(d.language).Format(value)
	}
	return d.notation().Format(value)
}

// notations caches NotationOf by language.CompactIndex, of which there are some hundreds.
var notations sync.Map

// NotationOf returns the notation of numbers in a language, according to the Unicode CLDR.
func NotationOf(code string) answer.Notation {
	tag := language.Make(code)
	id, _ := language.CompactIndex(tag)
	if n, ok := notations.Load(id); ok {
		return n.(answer.Notation)
	}

	n := answer.CommaGroups
	switch sample := message.NewPrinter(tag).Sprintf("%.1f", 123456.7); {
	case strings.Contains(sample, "’"):
		n = answer.ApostropheGroups
	case strings.LastIndex(sample, ",") <= strings.LastIndex(sample, "."): // a decimal point, or Arabic marks
	case strings.Contains(sample, "."):
		n = answer.PointGroups
	default:
		n = answer.SpaceGroups
	}
	notations.Store(id, n)
	return n
}
