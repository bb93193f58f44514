package document

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
)

// Limits of a clue's answers. The size of a regular expression is the number of instructions of
// its program: about one per character, with repetitions such as x{100} expanded.
const (
	MaxParts     = rules.MaxParts
	MaxChoices   = 100
	MaxClueRegex = 5_000   // size of a clue's regular expressions; bounds the time to match a guess
	MaxHuntRegex = 200_000 // size of a hunt's regular expressions; bounds their memory

	maxHuntClasses = 1_000 // the sum of answer.RegexClasses in a hunt; bounds the time to compile it
)

// RequireAll is the Require of a clue that needs all of its parts.
const RequireAll = -1

// Choice is an option of a multiple-choice clue.
type Choice struct{ ID, Text string }

// Guessable returns the part of a clue that defines which guesses it takes.
func (d *Document) Guessable(c *Clue) *answer.Clue {
	out := &answer.Clue{
		ID: string(c.ID), Hunt: string(d.ID), Answers: c.Answers, Nudges: c.Nudges, Limited: d.attemptLimit(c) > 0,
	}
	for _, choice := range c.Choices {
		out.Choices = append(out.Choices, choice.ID)
	}
	return out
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

// answer reads a string, or an object with the fields of its kind.
func (r *reader) answer(to *answer.Answer, n *node, path string) {
	if n.kind == textNode {
		to.Value = n.text
		return
	}
	if n.kind != objectNode {
		r.problem(n, path, "is %v; it must be a quoted string or an object with a value", n.kind)
		return
	}
	if kind := n.child("kind"); kind != nil {
		i := slices.Index(answer.KindNames(), kind.text)
		if i < 0 {
			r.problem(kind, path, "has the unknown kind %s; the kinds are %s",
				quote(kind.text), strings.Join(answer.KindNames(), ", "))
			return
		}
		to.Kind = answer.Kind(i)
	}
	known := map[string]field{
		"kind": func(*node, string) {}, "reply": text(r, &to.Reply), "part": text(r, &to.Part),
		"part_id": r.partID(&to.PartID),
	}
	for _, name := range to.Kind.Fields() {
		known[name] = r.answerField(to, name)
	}
	r.object(n, path, known)
	r.requirePair(n, path)
	to.Explicit = n.child("normalize") != nil
}

// answerField returns the reader of a field that some kinds have.
func (r *reader) answerField(to *answer.Answer, name string) field {
	switch name {
	case "normalize":
		return r.normalization(&to.Normalize)
	case "ignore_case":
		return r.boolean(&to.IgnoreCase)
	case "tolerance":
		return r.decimal(&to.Tolerance)
	case "lat":
		return r.latitude(&to.Center)
	case "lon":
		return r.longitude(&to.Center)
	case "radius_m":
		return r.meters(&to.RadiusM)
	case "polygon":
		return r.polygon(&to.Polygon)
	case "max_accuracy_m":
		return r.meters(&to.MaxAccuracyM)
	case "review":
		return r.choice(&to.ReviewAfter, "before", "after")
	}
	switch to.Kind {
	case answer.Number:
		return r.decimal(&to.Value)
	case answer.Choice:
		return r.selection(to)
	default:
		return text(r, &to.Value)
	}
}

// decimal reads the text of a number, which may be quoted, so that no digit is lost.
func (r *reader) decimal(to *string) field {
	return func(n *node, path string) {
		if n.kind != numberNode && n.kind != textNode {
			r.wrongType(n, path, numberNode)
			return
		}
		*to = n.text
	}
}

// selection reads the id of a choice or a list of ids.
func (r *reader) selection(to *answer.Answer) field {
	return func(n *node, path string) {
		to.Multiple = n.kind == listNode
		if !to.Multiple {
			text(r, &to.Value)(n, path)
			return
		}
		var ids []string
		texts(r, &ids)(n, path)
		to.Value = strings.Join(ids, ",")
	}
}

func texts(r *reader, to *[]string) field {
	return list(r, to, func(to *string, n *node, path string) { text(r, to)(n, path) })
}

func (r *reader) partID(to *uint32) field {
	return func(n *node, path string) {
		id, err := strconv.ParseUint(n.text, 10, 32)
		*to = uint32(id)
		if err != nil {
			r.problem(n, path, "is set by the server; leave it out")
		}
	}
}

func (r *reader) require(to *int) field {
	return func(n *node, path string) {
		switch count, err := strconv.Atoi(n.text); {
		case n.text == "all":
			*to = RequireAll
		case n.text == "any" || count == 1:
		case err != nil || count < 1:
			r.problem(n, path, "must be any, all or a number of answers")
		default:
			*to = count
		}
	}
}

func (r *reader) option(to *Choice, n *node, path string) {
	r.object(n, path, map[string]field{"id": text(r, &to.ID), "text": text(r, &to.Text)})
}

func (w *writer) answer(a *answer.Answer) {
	explicit := a.Kind == answer.Text && (a.Explicit || a.Normalize != w.normalize.DefaultFor(a.Value))
	if a.Kind == answer.Text && !explicit && a.Reply == "" && a.Part == "" && a.PartID == 0 {
		w.quote(a.Value)
		return
	}
	w.object(func() {
		w.text("kind", a.Kind.String(), answer.Text.String())
		switch {
		case a.Kind == answer.Number:
			w.decimal("value", a.Value)
		case a.Multiple:
			w.texts("value", strings.Split(a.Value, ","))
		default:
			w.text("value", a.Value, "")
		}
		if explicit {
			w.text("normalize", a.Normalize.String(), "")
		}
		if a.IgnoreCase {
			w.raw("ignore_case", "true")
		}
		w.decimal("tolerance", a.Tolerance)
		w.point(a.Center)
		w.meters("radius_m", a.RadiusM)
		w.polygon(a.Polygon)
		w.meters("max_accuracy_m", a.MaxAccuracyM)
		if a.ReviewAfter {
			w.text("review", "after", "")
		}
		w.text("reply", a.Reply, "")
		w.text("part", a.Part, "")
		w.number("part_id", int64(a.PartID))
	})
}

// decimal writes a number as it was given, quoted if JSON has no such literal (.5) or a client
// that reads it as a float would lose digits.
func (w *writer) decimal(name, number string) {
	const floatDigits = 15
	if json.Valid([]byte(number)) && len(number) <= floatDigits && !strings.ContainsAny(number, "eE") {
		w.raw(name, number)
	} else {
		w.text(name, number, "")
	}
}

func (w *writer) texts(name string, list []string) {
	elements(w, name, list, func(s *string) { w.quote(*s) })
}

func (w *writer) require(n int) {
	if n == RequireAll {
		w.text("require", "all", "")
	} else {
		w.number("require", int64(n))
	}
}

func (w *writer) option(c *Choice) {
	w.object(func() {
		w.text("id", c.ID, "")
		w.text("text", c.Text, "")
	})
}

// answers checks a clue's answers, nudges and choices.
func (v *validator) answers(path string, c *Clue) {
	answers := under(path, "answers")
	nudges := under(path, "nudges")
	if len(c.Answers) == 0 {
		v.problem(answers, "is empty: the clue could never be solved")
	}
	if !v.counted(answers, len(c.Answers), MaxAnswers) || !v.counted(nudges, len(c.Nudges), MaxAnswers) ||
		!v.choices(path, c) {
		return
	}
	if !v.regexClasses(answers, c) {
		return
	}
	before := len(v.problems)
	guessable := v.doc.Guessable(c)
	for i := range c.Answers {
		v.answer(at(answers, i), &c.Answers[i], guessable)
	}
	for i := range c.Nudges {
		v.answer(at(nudges, i), &c.Nudges[i], guessable)
		v.nudge(at(nudges, i), &c.Nudges[i], guessable)
	}
	v.require(path, c)
	if len(v.problems) > before || len(v.problems) == maxProblems || !v.regexSize(path, c) || v.accepted {
		return // a matcher needs valid answers
	}
	v.shadowed(path, c, *guessable)
}

func (v *validator) answer(path string, a *answer.Answer, c *answer.Clue) {
	value := under(path, "value")
	if problem := lineProblem(a.Value, 0, MaxAnswerChars, pasted); problem != "" {
		v.problem(value, "%s", problem)
	} else if !v.accepted && a.Value != "" && answer.Blank(a.Value) {
		v.problem(value, "is blank, and a blank guess is invalid")
	} else if len(a.Tolerance) > MaxAnswerChars {
		v.problem(under(path, "tolerance"), "has more than %d characters", MaxAnswerChars)
	} else {
		a.Check(c, v.problems.reporter(path))
	}
	if len(a.Reply) > rules.MaxReply || !utf8.ValidString(a.Reply) {
		v.problem(under(path, "reply"), "has %d bytes; at most %d bytes of UTF-8 are allowed",
			len(a.Reply), rules.MaxReply)
	}
	v.name(under(path, "part"), a.Part)
	if a.Kind == answer.Code && a.Value != "" && !v.accepted {
		key := answer.CodeKey(a.Value)
		if first, twice := v.codes[key]; twice {
			v.problem(value,
				"is the same code as %s; a code must identify one clue, and codes ignore case, punctuation, O for "+
					"0, and I or L for 1", first)
		} else {
			v.codes[key] = path
		}
	}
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

func (v *validator) nudge(path string, a *answer.Answer, c *answer.Clue) {
	switch {
	case a.Kind == answer.Photo || a.Kind == answer.Staff:
		v.problem(under(path, "kind"), "a nudge cannot be of kind %v", a.Kind)
	case (a.Kind == answer.Geo || a.Kind == answer.Choice) && !c.Has(a.Kind):
		v.problem(under(path, "kind"), "a nudge of kind %v needs an answer of that kind", a.Kind)
	case a.Part != "" || a.PartID != 0:
		v.problem(under(path, "part"), "a nudge belongs to no part")
	}
}

// choices returns false if there are too many to continue.
func (v *validator) choices(path string, c *Clue) bool {
	path = under(path, "choices")
	if !v.counted(path, len(c.Choices), MaxChoices) {
		return false
	}
	seen := map[string]string{}
	for i, choice := range c.Choices {
		v.id(at(path, i), choice.ID, seen)
		if problem := lineProblem(choice.Text, 1, MaxAnswerChars, pasted); problem != "" {
			v.problem(under(at(path, i), "text"), "%s", problem)
		}
	}
	if len(c.Choices) > 0 && !slices.ContainsFunc(c.Answers, func(a answer.Answer) bool {
		return a.Kind == answer.Choice
	}) {
		v.problem(path, "need an answer such as {kind: choice, value: ID}")
	}
	return true
}

func (v *validator) require(path string, c *Clue) {
	parts, needed := c.parts()
	switch {
	case needed > len(parts):
		v.problem(under(path, "require"), "is %d, but the answers form only %d parts", needed, len(parts))
	case len(parts) > MaxParts:
		v.problem(under(path, "require"), "applies to %d parts; at most %d are allowed", len(parts), MaxParts)
	}
	for i, a := range c.Answers {
		switch where := at(under(path, "answers"), i); {
		case needed > 0 && a.Kind == answer.Staff:
			v.problem(where, "an adjustment solves the whole clue, so a staff answer cannot be one of its parts")
		case needed > 0 && a.Kind == answer.Photo && !a.ReviewAfter:
			v.problem(where,
				"a judge's decision solves the whole clue, so a photo that is one of its parts needs review: after")
		}
	}
}

// regexClasses reports whether the regular expressions so far may be parsed.
func (v *validator) regexClasses(path string, c *Clue) bool {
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

// regexSize reports whether the regular expressions so far are within their limits.
func (v *validator) regexSize(path string, c *Clue) bool {
	size := 0
	for _, a := range slices.Concat(c.Answers, c.Nudges) {
		if v.regexTotal > MaxHuntRegex {
			return false // reported for an earlier clue
		}
		n := a.RegexSize()
		size = size + n
		v.regexTotal = v.regexTotal + n
		if size > MaxClueRegex || v.regexTotal > MaxHuntRegex {
			v.problem(under(path, "answers"), "the regular expressions are too large: with repetitions expanded, "+
				"a clue may have about %d characters of them, and a hunt %d", MaxClueRegex, MaxHuntRegex)
			return false
		}
	}
	return true
}

// shadowed reports nudges and parts that no guess can reach, because an earlier answer accepts it.
func (v *validator) shadowed(path string, c *Clue, guessable answer.Clue) {
	parts, _ := c.parts()
	if len(c.Nudges) == 0 && parts == nil {
		return
	}
	guessable.Nudges = nil
	accepts := answer.NewMatcher(&guessable)
	for i, nudge := range c.Nudges {
		if v.ctx.Err() != nil {
			return
		}
		if shadows(accepts, &nudge) {
			v.problem(at(under(path, "nudges"), i), "%s is accepted as an answer, so the nudge would never be given",
				quote(nudge.Value))
		}
	}
	for _, part := range parts {
		for _, i := range part.Answers {
			if v.ctx.Err() != nil {
				return
			}
			g, ok := c.Answers[i].Example()
			if r := accepts.Match(g); ok && r.Match == game.Correct && !slices.Contains(part.Answers, r.Index) {
				v.problem(at(under(path, "answers"), i), "a guess of it counts as answers[%d], which is another part; "+
					"make them differ, or give both the same part", r.Index)
			}
		}
	}
}

// warnAnswers reports likely mistakes in a clue's answers.
func (d *Document) warnAnswers(ctx context.Context, w *Problems, path string, c *Clue) {
	guessable := d.Guessable(c)
	guessable.Nudges = nil
	var accepts *answer.Matcher // built on demand: few clues need it
	for i := range c.Answers {
		if ctx.Err() != nil {
			return
		}
		a := &c.Answers[i]
		where := at(under(path, "answers"), i)
		a.Warn(guessable, w.reporter(where))
		if a.Kind == answer.Code && a.Value != "" && d.needsClue(c, a.Value) {
			w.add(0, where, "is short and attempts are restricted, so outside its clue it works only as %s; "+
				"print its sheet again if that shows another code", quote(answer.QualifyCode(string(c.ID), a.Value)))
		}
		if a.Part != "" && c.Require == 0 {
			w.add(0, under(where, "part"), "has no effect, because any answer solves the clue; set require: all")
		}
		other := a.OtherSpelling()
		if other != "" && accepts == nil {
			accepts = answer.NewMatcher(guessable)
		}
		if other != "" && accepts.Match(answer.Guess{Text: other}).Match != game.Correct {
			w.add(0, where, "%s does not accept %s; list that too if teams may write it", quote(a.Value), quote(other))
		}
	}
}
