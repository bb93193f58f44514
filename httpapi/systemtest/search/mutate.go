//go:build linux

package main

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/hunttest/randomhunt"
)

// smallSize is the most bytes of an input until it is grown. Quadratic work stands out at this size, and linear work
// takes milliseconds.
const smallSize = 64 << 10

// mutator derives inputs from inputs. Its operators know the syntax of formats, and nothing about Cairn's code.
type mutator struct {
	*rand.Rand
	hunts  *randomhunt.Generator
	visits map[string]float64 // how often a span with each label was picked
}

func newMutator(seed uint64) mutator {
	const year2040 = 2_208_988_800_000_000 // so that a saved hunt has not ended when it is replayed
	random := rand.New(rand.NewPCG(seed, 0))
	return mutator{Rand: random, visits: map[string]float64{}, hunts: &randomhunt.Generator{
		Rand:  random,
		Start: year2040,
		// Teams must be able to play, and should often have an offline pack.
		Chances: map[string]float64{"Hunt.max_teams": 0, "Hunt.state": 0, "Hunt.starts_at": 0, "Hunt.offline": 0.7},
	}}
}

func pick[T any](m mutator, options ...T) T { return options[m.IntN(len(options))] }

// mutate returns a variant of an input of at most smallSize, or the input itself if it finds none. With valid set, the
// variant is a valid hunt.
func (m mutator) mutate(parent input, valid bool) input {
	accepted := func(in input) bool {
		files, _ := in.expand(smallSize)
		if files == nil || !valid {
			return files != nil
		}
		_, err := document.Parse(files[0].Data)
		return err == nil
	}

	for range 30 {
		in, at := parent, m.pickSpan(parent)
		if m.IntN(3) == 0 {
			if valid { // most other edits make a hunt invalid, so prefer to add a field to an object
				objects := filter(in.spans(0), func(s span) bool { return s.contains(at) && in.text(s)[0] == '{' })
				at = pick(m, append(objects, at)...)
			}
			in, at = m.edit(in, at)
			if m.IntN(3) == 0 && accepted(in) {
				return in
			}
		}

		// Most steps make a hunt invalid, which shows much sooner without the other steps.
		added := m.newStep(in, at)
		if !accepted(input{Files: in.Files, Steps: []step{added}}) {
			continue
		}

		// Make room, and then raise the new count until it meets a limit of the size or of the schema.
		for i, s := range in.Steps {
			if s.N > 64 {
				in = in.withCount(i, s.N/pick(m, 1, 2, 2, 8))
			}
		}
		in = in.withStep(added)
		for n := m.firstCount(in); n > 0; n /= 3 {
			if larger := in.withCount(len(in.Steps)-1, n); accepted(larger) {
				return larger
			}
		}
	}
	return parent
}

// firstCount returns a count for an input's last step. Usually that fills the input, but parsers limit nesting.
func (m mutator) firstCount(in input) int {
	last := len(in.Steps) - 1
	_, without := in.withCount(last, 0).expand(smallSize)
	_, with := in.withCount(last, 1).expand(smallSize)
	most := (smallSize - without) / max(with-without, 1) * 3 / 4
	if in.Steps[last].Close != "" {
		return min(most, pick(m, 12, 48, 48, most))
	}
	return most
}

// spans returns the parts of a file, including the whole.
func (in input) spans(file int) []span {
	f := in.Files[file]
	spans := append(syntaxOf(f.Name).spans(f.Data), span{To: len(f.Data), Label: f.Name})
	for i := range spans {
		spans[i].File = file
	}
	return spans
}

func (in input) text(at span) string { return string(in.Files[at.File].Data[at.From:at.To]) }

// pickSpan prefers the surroundings of an earlier step, because costs multiply where parts belong together.
func (m mutator) pickSpan(in input) span {
	if len(in.Steps) == 0 || m.IntN(3) == 0 {
		// Of a few candidates, take the larger file, and the kind of span that has been tried the least.
		files := []int{m.IntN(len(in.Files)), m.IntN(len(in.Files))}
		spans := in.spans(least(files, func(i int) float64 { return -float64(len(in.Files[i].Data)) }))
		candidates := []span{pick(m, spans...), pick(m, spans...), pick(m, spans...)}
		at := least(candidates, func(s span) float64 { return m.visits[s.Label] })
		m.visits[at.Label]++
		return at
	}

	earlier := pick(m, in.Steps...).span
	spans := in.spans(earlier.File)
	outer := pick(m, filter(spans, func(s span) bool { return s.contains(earlier) })...)
	return pick(m, outer, pick(m, filter(spans, outer.contains)...))
}

func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(element T) bool { return !keep(element) })
}

var (
	wordPattern   = regexp.MustCompile(`\w[\w-]*`)
	numberPattern = regexp.MustCompile(`\d+`)
	namePattern   = regexp.MustCompile(`(?i)\b(?:id|name|team|value)["=:> ]+([\w-]+)`)
)

// edit changes a span once, and returns a span within the new text.
func (m mutator) edit(in input, at span) (input, span) {
	format, old := syntaxOf(in.Files[at.File].Name), in.text(at)
	numbers := numberPattern.FindAllStringIndex(old, -1)
	var hunt, object randomhunt.Object
	isObjectOfHunt := in.Files[0].Name == huntFile &&
		json.Unmarshal([]byte(old), &object) == nil && json.Unmarshal(in.Files[0].Data, &hunt) == nil

	var text string
	switch {
	case isObjectOfHunt: // add a field of the schema
		key, value := m.hunts.AbsentField(hunt, object)
		at, text = at.point(1), `"`+key+`":`+randomhunt.Encode(value)+","
	case format == binarySyntax && old != "": // overwrite a part of a header
		at = at.point(m.IntN(min(len(old), 24)))
		at.To++
		text = pick(m, "\xff", pick(m, format.tokens...))
	case numbers != nil && m.IntN(2) == 0:
		number := pick(m, numbers...)
		at.From, at.To = at.From+number[0], at.From+number[1]
		text = pick(m, "0", "1", "100", "1000", "65535", "1000000", "2147483647", "1e999999")
	case m.IntN(2) == 0: // splice
		text = in.text(pick(m, in.spans(at.File)...))
	default:
		text = pick(m, format.tokens...)
	}

	in = in.withText(at, text)
	at.To = at.From + len(text)
	if inner := filter(in.spans(at.File), at.contains); len(inner) > 0 {
		return in, pick(m, inner...)
	}
	return in, m.pickSpan(in)
}

// newStep returns a step at a span, with a count of 2.
func (m mutator) newStep(in input, at span) step {
	format, text := syntaxOf(in.Files[at.File].Name), in.text(at)
	isString := format == jsonSyntax && len(text) > 1 && text[0] == '"'
	canRepeat := format != jsonSyntax || at.Label == "" || strings.HasSuffix(at.Label, "[]")

	switch {
	case len(in.Files) > 1 && m.IntN(20) == 0:
		return step{Op: opMembers, span: span{File: at.File, Label: in.Files[at.File].Name}, N: 2}
	case canRepeat && m.IntN(2) == 0, canRepeat && format == jsonSyntax && m.IntN(4) > 0:
		return m.repeat(in, at)
	case isString && m.IntN(3) > 0:
		escape := func(s string) string { quoted := randomhunt.Encode(s); return quoted[1 : len(quoted)-1] }
		brackets := [2]string{m.phrase(textSyntax), ""}
		if m.IntN(6) == 0 {
			brackets = pick(m, textSyntax.brackets...)
		}
		at.From++
		at.To--
		return step{Op: opWrap, span: at, N: 2, Open: escape(brackets[0]), Close: escape(brackets[1])}
	case format == jsonSyntax && strings.HasPrefix(text, "{") && m.IntN(3) == 0:
		return step{Op: opWrap, span: at.point(1), N: 2, Open: `"en-x-` + counter + `":` + pick(m, format.tokens...) + ","}
	case format == jsonSyntax || m.IntN(5) == 0:
		return m.nest(in, at)
	}

	if strings.HasPrefix(at.Label, "text") || format == yamlSyntax {
		format = pick(m, format, textSyntax)
	}
	return step{Op: opWrap, span: at.point(pick(m, 0, 0, m.IntN(len(text)+1))), N: 2, Open: m.phrase(format)}
}

// phrase returns a few tokens. A short phrase is dense, and a long phrase tries many pairs of tokens at once.
func (m mutator) phrase(format *syntax) (text string) {
	tokens := pick(m, plainTokens, format.tokens, slices.Concat(plainTokens, format.tokens))
	for range pick(m, 1, 2, 2, 3, 6, 10) {
		text += pick(m, tokens...)
	}
	return text
}

// nest puts a span into brackets of its format, or into copies of what surrounds it, such as a folder into folders.
func (m mutator) nest(in input, at span) step {
	format := syntaxOf(in.Files[at.File].Name)
	brackets := pick(m, format.brackets...)
	parents := filter(in.spans(at.File), func(s span) bool {
		return s.contains(at) && s.length() > at.length() && s.length() < at.length()+100
	})
	if len(parents) > 0 && format != binarySyntax && m.IntN(2) == 0 {
		parent := pick(m, parents...)
		text := strings.ToValidUTF8 // the saved form of a step is JSON
		data := in.Files[at.File].Data
		brackets = [2]string{text(string(data[parent.From:at.From]), ""), text(string(data[at.To:parent.To]), "")}
	}
	return step{Op: opWrap, span: at, N: 2, Open: brackets[0], Close: brackets[1]}
}

// repeat returns a step that copies a span. It may number one word of the copies, and chain them by another.
func (m mutator) repeat(in input, at span) step {
	format, text := syntaxOf(in.Files[at.File].Name), in.text(at)
	s := step{Op: opRepeat, span: at, N: 2}
	if format == jsonSyntax {
		s.Open = ","
		if at.Label == "" {
			s.Open = "\n"
		}
	}

	words := wordPattern.FindAllString(text, -1)
	if words == nil || format == binarySyntax {
		return s
	}
	s.Name = pick(m, "", "", words[0], pick(m, words...))
	if names := namePattern.FindAllStringSubmatch(text, -1); names != nil && m.IntN(5) > 0 {
		s.Name = pick(m, names...)[1]
	}

	// A reference probably looks like the name, as clue-7 does like clue-3.
	stem := func(word string) string { return strings.TrimRight(word, "0123456789") }
	links := filter(words, func(word string) bool { return word != s.Name && stem(word) == stem(s.Name) })
	if s.Name != "" && len(links) > 0 && m.IntN(4) > 0 {
		s.Link, s.Backward = pick(m, links...), m.IntN(2) == 0
	}
	return s
}

// withOuterSteps adds what multiplies the cost of any part of a valid hunt: more teams, and copies of the elements
// that contain a step, such as the clue around an answer.
func (in input) withOuterSteps() input {
	for _, at := range in.spans(0) {
		var element struct{ ID string }
		if !strings.HasSuffix(at.Label, "[]") || json.Unmarshal([]byte(in.text(at)), &element) != nil {
			continue
		}
		inner := filter(in.Steps, func(s step) bool { return at.contains(s.span) })
		if len(inner) > 0 && !slices.ContainsFunc(inner, func(s step) bool { return s.span == at }) {
			in = in.withStep(step{Op: opRepeat, span: at, Open: ",", Name: element.ID})
		}
	}
	return in.withStep(step{Op: opTeams, N: 16})
}
