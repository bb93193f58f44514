package compiled

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/language"

	"cairn/cluster/hunt/document"
	"cairn/fsm/game/view"
)

// maxPreference bounds the bytes of a list of languages that are parsed. Later entries are ignored.
const maxPreference = 128

// variants are the forms of one value for each language of a hunt. They are derived on first use.
type variants[T any] struct {
	codes   []string
	matcher language.Matcher
	values  []func() T
}

// newVariants returns nil unless there are several languages. first is the value for the default one.
func newVariants[T any](codes []string, first T, derive func(code string) T) *variants[T] {
	if len(codes) < 2 {
		return nil
	}

	v := &variants[T]{codes: codes}
	var tags []language.Tag
	for _, code := range codes {
		tags = append(tags, language.Make(code))
		v.values = append(v.values, sync.OnceValue(func() T { return derive(code) }))
	}
	v.values[0] = func() T { return first }
	v.matcher = language.NewMatcher(tags)
	return v
}

// choose returns the value that suits an Accept-Language header (RFC 9110, section 12.5.4), or else the default.
func (v *variants[T]) choose(preference string) T {
	if i := slices.Index(v.codes, preference); i >= 0 {
		return v.values[i]()
	}

	if len(preference) > maxPreference {
		preference = preference[:max(0, strings.LastIndexByte(preference[:maxPreference], ','))]
	}
	wanted, _, _ := language.ParseAcceptLanguage(preference) // a malformed header prefers nothing
	for _, tag := range wanted {
		if _, i, confidence := v.matcher.Match(tag); confidence != language.No {
			return v.values[i]()
		}
	}
	return v.values[0]()
}

// In returns the hunt with its Document and Summary in the language that suits an Accept-Language header.
func (h *Hunt) In(preference string) *Hunt {
	if h.variants == nil {
		return h
	}
	return h.variants.choose(preference)
}

func (h *Hunt) translate(code string) *Hunt {
	out := *h
	out.Document = h.Document.In(code)
	out.Summary = h.Summary.In(code)
	out.replies = out.Document.Replies()
	return &out
}

// Reply returns the reply to a guess in the hunt's language. If it has been edited since, it stays as it was.
func (h *Hunt) Reply(s *view.Submission) string {
	key := document.Reply{Clue: s.Clue, Nudge: s.Verdict == view.VerdictNudge, Text: s.Reply}
	return cmp.Or(h.replies[key], s.Reply)
}

// In returns the summary in the language that suits an Accept-Language header.
func (s *Summary) In(preference string) *Summary {
	if s.variants == nil {
		return s
	}
	return s.variants.choose(preference)
}

// summarizeAll returns a summary that has all languages. It does not retain the document.
func summarizeAll(d *document.Document) *Summary {
	first := summarize(d)
	others := map[string]*Summary{}
	first.variants = newVariants(d.Languages, first, func(code string) *Summary { return others[code] })
	first.memory = first.Size()
	for _, code := range d.Languages[min(1, len(d.Languages)):] {
		s := summarize(d.In(code))
		s.variants = first.variants
		others[code] = s
		first.memory += s.Size()
	}
	return first
}

// variantsMemory estimates the bytes of the lists that each further language copies. Texts are shared.
func variantsMemory(d *document.Document) int {
	const perClue, perElement = 512, 96
	n := perElement * (len(d.Rounds) + len(d.Stations) + len(d.Divisions) + len(d.Categories))
	for i := range d.Clues {
		c := &d.Clues[i]
		n += perClue + perElement*(len(c.Hints)+len(c.Choices)+len(c.Tags))
	}
	return n * max(0, len(d.Languages)-1)
}
