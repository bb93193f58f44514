package document

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/internal/display"
	"cairn/cluster/hunt/input"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
)

// Limits of a clue's answers. The size of a regular expression is the number of instructions of
// its program: about one per character, with repetitions such as x{100} expanded.
const (
	MaxClueRegex = 5_000   // size of a clue's regular expressions; bounds the time to match a guess
	MaxHuntRegex = 200_000 // size of a hunt's regular expressions; bounds their memory

	maxAnswers     = 1_000 // of a clue, and also its nudges
	maxChoices     = 100
	maxHuntClasses = 1_000 // the sum of answer.RegexClasses in a hunt; bounds the time to compile it
)

// RequireAll is the Require of a clue that needs all of its parts.
const RequireAll = -1

// Guessable returns the part of a clue that defines which guesses it takes.
func (d *Document) Guessable(c *Clue) *answer.Guessable {
	out := &answer.Guessable{
		ID: string(c.ID), Hunt: string(d.ID), Series: string(d.Series),
		Answers: d.withStationCodes(c.Answers), Nudges: c.Nudges, Secret: c.Secret,
		Limited: d.attemptLimit(c) > 0 || d.HasVisitors(), // no warning: a visitor can always start again

		Notation:       d.notation(),
		FreeMisses:     d.FreeMisses,
		AskOnTypo:      d.AskOnTypo || d.StrictSpelling,
		StrictSpelling: d.StrictSpelling,
		PhotosAtOnce:   d.Photos.AtOnce && c.TakesUpload(),
		AttemptsCount:  d.attemptsCount(c),
		Languages:      d.Languages,
	}
	if d.Forgiving {
		out.Forgiving = d.Languages
		if len(d.Languages) == 0 {
			out.Forgiving = []string{"en"}
		}
	}
	if len(c.Marks) > 0 {
		parts, _ := c.parts()
		out.Marks, out.HasParts = c.Marks, parts != nil
	}
	addChoices(out, c.Choices)
	return out
}

func addChoices(to *answer.Guessable, choices []Choice) {
	for _, choice := range choices {
		to.Choices = append(to.Choices, choice.ID)
		if choice.Alias != "" {
			to.Aliases = append(to.Aliases, answer.Alias{Alias: choice.Alias, ID: choice.ID})
		}
	}
}

// Alternatives groups the clue's answers that can stand in for each other. A clue that needs several parts has a group
// for each part, and any other clue has a single group.
func (c *Clue) Alternatives() []answer.Part {
	parts, _ := c.parts()
	if parts == nil {
		parts = make([]answer.Part, 1)
		for i := range c.Answers {
			parts[0].Answers = append(parts[0].Answers, i)
		}
	}
	return parts
}

// parts returns the clue's parts and how many are needed, or nil if any answer solves it.
func (c *Clue) parts() (parts []answer.Part, needed int) {
	if c.Require == 0 {
		return nil, 0
	}
	parts = answer.Parts(c.Answers)
	needed = c.Require
	if needed == RequireAll {
		needed = len(parts)
	}
	if needed < 2 {
		return nil, 0
	}
	return parts, needed
}

func (c *Clue) partsRule() rules.Parts {
	parts, needed := c.parts()
	rule := rules.Parts{Needed: uint32(needed)}
	for _, p := range parts {
		rule.IDs = append(rule.IDs, p.ID)
	}
	return rule
}

func init() {
	define(format[answer.Answer]{read: readAnswer, write: writeAnswer, schema: fmt.Sprintf(`
description: A text, or an object with the fields of its kind. Quote a text that looks like a number.
anyOf: [{type: string, maxLength: %d}, {$ref: "#/$defs/Translations"}]`, MaxAnswerChars)})
	define(enumFormat[answer.Kind](answer.KindNames()))
	define(format[string]{
		name:   "value",
		read:   readValue,
		schema: "anyOf: [{type: string}, {type: number}, {type: array, items: {type: string}}]",
	})
	define(format[string]{
		name:   "decimal",
		read:   readDecimal,
		write:  writeDecimal,
		schema: "anyOf: [{type: number}, {type: string}]",
	})
	define(format[uint32]{name: "partID", read: readPartID, write: writeInteger[uint32], schema: "minimum: 0"})
	define(format[int]{
		name:   "require",
		read:   readRequire,
		write:  writeRequire,
		schema: "anyOf: [{type: string, enum: [any, all]}, {type: integer, minimum: 1}]",
	})

	normalization := enumFormat[answer.Normalization](answer.NormalizationNames())
	normalization.schema += "\n$def: Normalization\ndescription: " + strconv.Quote(
		"What a comparison of text ignores. `letters`: all but letters. `alnum`: all but letters and digits.\n"+
			"`loose`, the default: case, spacing, sentence punctuation and accents. `case`: case, and space at the ends.\n"+
			"`trim`, the default for a flag: space at the ends. `exact`: nothing.",
	)
	define(normalization)
}

// readAnswer reads a string, or an object with the fields of its kind.
func readAnswer(in inputValue, a *answer.Answer) {
	if in.kind == textNode {
		a.Value = in.text
		return
	}
	if in.isByLanguage() && !in.has("kind") && !in.has("value") {
		readTextAnswer(in, in.path, a)
		return
	}

	if in.kind != objectNode {
		in.problem("is %v; it must be a quoted string or an object with a value", in.kind)
		return
	}
	if kind := in.child("kind"); kind != nil {
		i := slices.Index(answer.KindNames(), kind.text)
		if i < 0 {
			in.problems.add(kind.line, in.path, "has the unknown kind %s; the kinds are %s",
				display.Quote(kind.text), strings.Join(answer.KindNames(), ", "))
			return
		}
		a.Kind = answer.Kind(i)
	}

	in.variant(a, a.Kind.String())
	a.Explicit = in.has("normalize")
	a.NoTypos = in.has("typos") && a.Typos == 0
}

// defaultMatching gives the hunt's normalization to the text answers that set none.
func (d *Document) defaultMatching(answers []answer.Answer) {
	for i := range answers {
		a := &answers[i]
		if a.Kind == answer.Text && !a.Explicit {
			a.Normalize = d.Normalize.DefaultFor(a.Value)
		}

		// Only a forgiving hunt has typos to turn off. Elsewhere zero is the default, and is not stored.
		a.NoTypos = a.NoTypos && d.Forgiving
	}
}

// writeAnswer writes the shortest form from which readAnswer returns the same answer.
func writeAnswer(w *writer, from *answer.Answer) node {
	a := *from
	var keep []string
	if a.NoTypos {
		keep = append(keep, "typos")
	}
	if a.Kind == answer.Text && (a.Explicit || a.Normalize != w.normalize.DefaultFor(a.Value)) {
		return w.object(&a, append(keep, "normalize")...)
	}

	a.Normalize = 0 // inherited
	out := w.object(&a, keep...)
	switch {
	case len(out.keys) == 0, slices.Equal(out.keys, []string{"value"}):
		return textOf(a.Value)
	case a.Kind == answer.Number:
		out.set("value", writeDecimal(w, &a.Value))
	case a.Multiple:
		ids := node{kind: listNode}
		for id := range strings.SplitSeq(a.Value, ",") {
			ids.elems = append(ids.elems, textOf(id))
		}
		out.set("value", ids)
	}
	return out
}

// readValue reads the value of an answer, whose type depends on the kind.
func readValue(in inputValue, to *string) {
	switch a := in.parent.(*answer.Answer); {
	case a.Kind == answer.Text && in.kind == objectNode:
		readTextAnswer(in, strings.TrimSuffix(in.path, ".value"), a)
	case a.Kind == answer.Number:
		readDecimal(in, to)
	case a.Kind == answer.Choice && in.kind == listNode:
		ids := make([]string, len(in.elems))
		for i := range ids {
			readString(in.element(i), &ids[i])
		}
		*to = strings.Join(ids, ",")
		a.Multiple = true
	default:
		readString(in, to)
	}
}

// readDecimal reads the text of a number, which may be quoted, so that no digit is lost.
func readDecimal(in inputValue, to *string) {
	if in.kind == textNode || in.expect(numberNode) {
		*to = in.text
	}
}

// writeDecimal writes a number as it was given, quoted if JSON has no such literal (.5) or a client
// that reads it as a float would lose digits.
func writeDecimal(_ *writer, number *string) node {
	const floatDigits = 15
	if json.Valid([]byte(*number)) && len(*number) <= floatDigits && !strings.ContainsAny(*number, "eE") {
		return numberOf(*number)
	}
	return textOf(*number)
}

func readPartID(in inputValue, to *uint32) {
	id, err := strconv.ParseUint(in.text, 10, 32)
	if err != nil {
		in.problem("is set by the server; leave it out")
	}
	*to = uint32(id)
}

func readRequire(in inputValue, to *int) {
	switch count, err := strconv.Atoi(in.text); {
	case in.text == "all":
		*to = RequireAll
	case in.text == "any" || count == 1:
	case err != nil || count < 1:
		in.problem("must be any, all or a number of answers")
	default:
		*to = count
	}
}

func writeRequire(w *writer, n *int) node {
	if *n == RequireAll {
		return textOf("all")
	}
	return writeInteger(w, n)
}

// checkAnswers checks a clue's answers, nudges and choices against each other. Each step bounds the cost
// of the next.
func (v *validator) checkAnswers(path string, c *Clue) {
	if len(c.Answers) > maxAnswers || len(c.Nudges) > maxAnswers || len(c.Choices) > maxChoices {
		return // reported for the field
	}

	guessable := v.doc.Guessable(c)
	if len(c.Choices) > 0 && !guessable.Has(answer.Choice) {
		v.problem(under(path, "choices"), "need a multiple-choice answer that marks the right one")
	}
	if len(c.Marks) > 0 && guessable.Key() == nil {
		v.problem(under(path, "marks"), "apply only to a clue whose answer is a text or a number; remove them")
	}

	answers := under(path, "answers")
	nudges := under(path, "nudges")
	if !v.countRegexClasses(answers, c) {
		return
	}

	for i := range c.Answers {
		v.checkAnswer(at(answers, i), &c.Answers[i], guessable)
	}
	for i := range c.Nudges {
		v.checkAnswer(at(nudges, i), &c.Nudges[i], guessable)
		v.checkNudge(at(nudges, i), &c.Nudges[i], guessable)
	}
	v.checkParts(path, c)

	if v.failed(answers) || v.failed(nudges) || v.failed(under(path, "require")) {
		return // a matcher needs valid answers
	}
	if v.countRegexSize(path, c) && !v.stored {
		v.checkShadowed(path, c, *guessable)
	}
}

// checkAnswer checks one answer or nudge of c, and its translations.
func (v *validator) checkAnswer(path string, a *answer.Answer, c *answer.Guessable) {
	value := under(path, "value")
	if problem := input.LineProblem(a.Value, 0, MaxAnswerChars, input.PastedControls); problem.Text != "" {
		v.problem(value, "%s", problem)
	} else if !v.stored && a.Value != "" && answer.Blank(a.Value) {
		v.problem(value, "is blank, and a blank guess is invalid")
	} else if len(a.Tolerance) > MaxAnswerChars {
		v.problem(under(path, "tolerance"), "has more than %d characters", MaxAnswerChars)
	} else {
		a.Check(c, v.problems.reporter(path))
	}

	for _, translation := range a.Translated() {
		v.checkAnswer(path, &translation, c)
	}
	if a.Kind == answer.Code && a.Value != "" && !v.stored {
		v.checkUniqueCode(path, "value", a.Value)
	}
}

// checkUniqueCode checks the code in a field of the answer or station at path.
func (v *validator) checkUniqueCode(path, field, code string) {
	normalized := answer.CodeKey(code)
	if first, twice := v.codes[normalized]; twice {
		v.problem(under(path, field), "is the same code as %s; codes ignore case, punctuation, O for 0, and I or L "+
			"for 1. To use one code for several clues, make it a shared station", v.doc.InWords(first))
		return
	}
	v.codes[normalized] = path
}

// reporter returns a function that adds problems at path or below it.
func (p *Problems) reporter(path string) answer.Report {
	return func(field, format string, args ...any) {
		if field == "" {
			p.add(0, path, format, args...)
		} else {
			p.add(0, under(path, field), format, args...)
		}
	}
}

// checkNudge rejects the kinds and fields that only an answer may have.
func (v *validator) checkNudge(path string, a *answer.Answer, c *answer.Guessable) {
	switch {
	case a.Kind.Judged() || a.Kind == answer.Staff:
		v.problem(under(path, "kind"), "a nudge cannot be an answer that staff judge")
	case (a.Kind == answer.Geo || a.Kind == answer.Choice) && !c.Has(a.Kind):
		v.problem(under(path, "kind"), "this kind of nudge needs an answer of the same kind")
	case a.Kind == answer.Continue:
		v.problem(under(path, "kind"), "a nudge cannot be a step to continue")
	case a.Kind == answer.PerTeam:
		v.problem(under(path, "kind"), "a nudge cannot differ by team")
	case a.Typos != 0:
		v.problem(under(path, "typos"), "a nudge must match without typos")
	case a.Station != "":
		v.problem(under(path, "station"), "a nudge cannot name a station")
	case a.Part != "" || a.PartID != 0:
		v.problem(under(path, "part"), "a nudge belongs to no part")
	}
}

// checkParts checks a clue that needs several answers.
func (v *validator) checkParts(path string, c *Clue) {
	parts, needed := c.parts()
	switch {
	case needed > len(parts):
		v.problem(under(path, "require"), "is %d, but the answers form only %d parts", needed, len(parts))
	case len(parts) > rules.MaxParts:
		v.problem(under(path, "require"), "applies to %d parts; at most %d are allowed", len(parts), rules.MaxParts)
	}

	for i, a := range c.Answers {
		switch where := at(under(path, "answers"), i); {
		case needed > 0 && a.Kind == answer.Staff:
			v.problem(where, "an adjustment solves the whole clue, so a staff answer cannot be one of its parts")
		case needed > 0 && a.Kind.Judged() && !a.ReviewAfter:
			v.problem(where,
				"a judge's decision solves the whole clue, so a photo that is one of its parts must count at once")
		}
	}
}

// countRegexClasses adds the clue's character classes to the hunt's total, and reports whether that is within its
// limit. A large class is expensive to parse, so this precedes every check that parses a regular expression.
func (v *validator) countRegexClasses(path string, c *Clue) bool {
	if v.classTotal > maxHuntClasses {
		return false // reported for an earlier clue
	}
	for _, a := range slices.Concat(c.Answers, c.Nudges) {
		v.classTotal += a.RegexClasses()
	}
	if v.classTotal > maxHuntClasses {
		v.problem(path, "the hunt's regular expressions have too many Unicode classes and ranges; use simpler ones")
		return false
	}
	return true
}

// countRegexSize adds the clue's regular expressions to the hunt's total, and reports whether both the clue and the
// hunt are within their limits.
func (v *validator) countRegexSize(path string, c *Clue) bool {
	size := 0
	for _, a := range slices.Concat(c.Answers, c.Nudges) {
		if v.regexTotal > MaxHuntRegex {
			return false // reported for an earlier clue
		}
		n := a.RegexSize()
		size += n
		v.regexTotal += n
		if size > MaxClueRegex || v.regexTotal > MaxHuntRegex {
			v.problem(under(path, "answers"), "the regular expressions are too large: with repetitions expanded, "+
				"a clue may have about %d characters of them, and a hunt %d", MaxClueRegex, MaxHuntRegex)
			return false
		}
	}
	return true
}

// checkShadowed reports nudges and parts that no guess can reach, because an earlier answer accepts it.
func (v *validator) checkShadowed(path string, c *Clue, guessable answer.Guessable) {
	parts, _ := c.parts()
	if len(c.Nudges) == 0 && parts == nil {
		return
	}

	guessable.Nudges, guessable.Marks = nil, nil
	accepts := answer.NewMatcher(&guessable)
	for i, nudge := range c.Nudges {
		if v.ctx.Err() != nil {
			return
		}
		if shadows(accepts, &nudge) {
			v.problem(at(under(path, "nudges"), i), "%s is accepted as an answer, so it cannot be a nudge",
				display.Quote(nudge.Value))
		}
	}

	for _, part := range parts {
		for _, i := range part.Answers {
			if v.ctx.Err() != nil {
				return
			}
			guess, hasExample := c.Answers[i].Example()
			result := accepts.Match(guess)
			if hasExample && result.Match == game.Correct && !slices.Contains(part.Answers, result.Index) {
				v.problem(at(under(path, "answers"), i), "a guess of it counts as answer %d, which is another part; "+
					"make them differ, or give both the same part", result.Index+1)
			}
		}
	}
}
