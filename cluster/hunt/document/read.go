package document

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
)

// reader decodes a tree into a document. It checks field names and types only. Validate checks the
// values, independently of the source format.
type reader struct{ problems Problems }

// field reads one value.
type field func(n *node, path string)

func (r *reader) problem(n *node, path, format string, args ...any) {
	r.problems.add(n.line, path, format, args...)
}

// explains reports whether a decoding problem exists at, above or below path. If so, a validation
// problem at path is most likely a consequence of it.
func (r *reader) explains(path string) bool {
	return slices.ContainsFunc(r.problems, func(p Problem) bool {
		return within(p.Path, path) || within(path, p.Path)
	})
}

// within reports whether the path inner equals outer or is nested in it. The empty root path
// contains no other path, so that an unknown top-level field does not suppress other problems.
func within(inner, outer string) bool {
	rest, ok := strings.CutPrefix(inner, outer)
	return ok && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

func (r *reader) document(n *node) *Document {
	d := newDocument()
	d.explicitRanking = n.child("ranking") != nil
	r.object(n, "", map[string]field{
		"id":                text(r, &d.ID),
		"title":             text(r, &d.Title),
		"description":       text(r, &d.Description),
		"public":            r.boolean(&d.Public),
		"privacy":           r.privacy(&d.Privacy),
		"registration":      r.choice(&d.OpenRegistration, "closed", "open"),
		"registration_code": r.registrationCode(&d.RegistrationCode),
		"max_teams":         r.maxTeams(&d.MaxTeams),
		"state":             text(r, &d.State),
		"starts_at":         r.time(&d.StartsAt),
		"ends_at":           r.time(&d.EndsAt),
		"after_end":         r.choice(&d.UnrankedAfterEnd, "reject", "unranked"),
		"freeze_at":         r.time(&d.FreezeAt),
		"reveal":            r.choice(&d.RevealAtEnd, "manual", "at_end"),
		"ranking":           texts(r, &d.Ranking),
		"finish_clue":       text(r, &d.FinishClue),
		"clock":             r.clock(&d.Clock),
		"normalize":         r.normalization(&d.Normalize),
		"attempts":          r.attempts(&d.Attempts),
		"map":               r.background(&d.Map),
		"rounds":            list(r, &d.Rounds, r.round),
		"clues":             list(r, &d.Clues, r.clue),
	})
	for i := range d.Clues {
		d.applyDefaults(d.Clues[i].Answers)
		d.applyDefaults(d.Clues[i].Nudges)
		d.Clues[i].defaultLocation()
	}
	return d
}

func (d *Document) applyDefaults(answers []answer.Answer) {
	for i := range answers {
		if a := &answers[i]; a.Kind == answer.Text && !a.Explicit {
			a.Normalize = d.Normalize.DefaultFor(a.Value)
		}
	}
}

func (r *reader) round(to *Round, n *node, path string) {
	r.object(n, path, map[string]field{
		"id":          text(r, &to.ID),
		"title":       text(r, &to.Title),
		"description": text(r, &to.Description),
		"unlock":      r.unlock(&to.Unlock),
		"order":       r.choice(&to.Spread, "fixed", "spread"),
		"open":        r.positive(&to.Open, rules.MaxStops, "leave out open and order to open all clues at once"),
	})
	if n.child("order") != nil && n.child("open") == nil {
		to.Open = 1
	}
}

func (r *reader) clue(to *Clue, n *node, path string) {
	r.object(n, path, map[string]field{
		"id":        text(r, &to.ID),
		"round":     text(r, &to.Round),
		"title":     text(r, &to.Title),
		"prompt":    text(r, &to.Prompt),
		"solution":  text(r, &to.Solution),
		"points":    integer(r, &to.Points),
		"answers":   list(r, &to.Answers, r.answer),
		"nudges":    list(r, &to.Nudges, r.answer),
		"unlock":    r.unlock(&to.Unlock),
		"files":     list(r, &to.Files, r.file),
		"hints":     list(r, &to.Hints, r.hint),
		"attempts":  r.attempts(&to.Attempts),
		"closes_at": r.time(&to.ClosesAt),
		"skip":      r.skip(&to.Skip),
		"require":   r.require(&to.Require),
		"choices":   list(r, &to.Choices, r.option),
		"location":  r.location(&to.Location),
		"tags":      texts(r, &to.Tags),
		"meta":      r.meta(&to.Meta),

		"scoring":      r.scoring(&to.Scoring),
		"first_solves": r.amounts(&to.FirstSolves),
	})
	if s := to.Scoring; s != nil && len(s.Values) > 0 && n.child("points") == nil {
		to.Points = s.Values[0]
	}
}

func (r *reader) hint(to *Hint, n *node, path string) {
	r.object(n, path, map[string]field{
		"id":      text(r, &to.ID),
		"text":    text(r, &to.Text),
		"cost":    integer(r, &to.Cost),
		"penalty": r.duration(&to.Penalty, 0),
		"after":   r.duration(&to.After, 0),
	})
}

// unlock reads a condition. The fields present determine its operator.
func (r *reader) unlock(to *Condition) field {
	return func(n *node, path string) { r.condition(to, n, path) }
}

func (r *reader) condition(to *Condition, n *node, path string) {
	if n.kind == textNode {
		*to = Condition{Op: rules.Solved, Clue: fsm.ClueID(n.text)}
		return
	}
	if n.kind != objectNode {
		r.problem(n, path, "is %v; it must be a clue's id or a condition", n.kind)
		return
	}
	ops := map[string]rules.CondOp{
		"solved": rules.Solved, "all": rules.All, "any": rules.Any,
		"at_least of": rules.AtLeast, "at_least round": rules.AtLeast, "at_least": rules.MinSolves,
		"score": rules.MinScore,
		"after": rules.SinceStart, "after since": rules.SinceSolve, "after since_unlock": rules.SinceUnlock,
		"at": rules.AtTime,
	}
	op, ok := ops[strings.Join(slices.Sorted(slices.Values(n.keys)), " ")]
	if !ok {
		r.problem(n, path, `must be a clue's id or one of {"solved":CLUE}, {"all":[…]}, {"any":[…]}, `+
			`{"at_least":k,"of":[…]}, {"at_least":k,"round":ROUND}, {"at_least":k}, {"score":N}, {"at":TIME}, `+
			`{"after":DURATION}, {"after":DURATION,"since":CLUE}, {"after":DURATION,"since_unlock":CLUE}`)
		return
	}
	to.Op = op
	of := list(r, &to.Of, r.condition)
	r.object(n, path, map[string]field{
		"solved": text(r, &to.Clue), "all": of, "any": of,
		"at_least": integer(r, &to.K), "of": of, "round": text(r, &to.Round), "score": integer(r, &to.K),
		"after": r.duration(&to.Delay, time.Millisecond), "since": text(r, &to.Clue), "since_unlock": text(r, &to.Clue),
		"at": r.time(&to.At),
	})
}

// object reads an object with the known fields.
func (r *reader) object(n *node, path string, known map[string]field) {
	if n.kind != objectNode {
		r.wrongType(n, path, objectNode)
		return
	}
	for i, key := range n.keys {
		value := &n.elems[i]
		read, ok := known[key]
		switch {
		case !ok:
			r.problem(value, path, "unknown field %s; known fields: %s",
				quote(key), strings.Join(slices.Sorted(maps.Keys(known)), ", "))
		case slices.Contains(n.keys[:i], key):
			r.problem(value, under(path, key), "is given twice")
		default:
			read(value, under(path, key))
		}
	}
}

// list reads a list by calling element for each item. An invalid item keeps its index, so that the
// paths of the others remain correct.
func list[T any](r *reader, to *[]T, element func(*T, *node, string)) field {
	return func(n *node, path string) {
		if n.kind != listNode {
			r.wrongType(n, path, listNode)
			return
		}
		*to = make([]T, len(n.elems))
		for i := range n.elems {
			element(&(*to)[i], &n.elems[i], at(path, i))
		}
	}
}

func text[T ~string](r *reader, to *T) field {
	return func(n *node, path string) {
		if n.kind != textNode {
			r.wrongType(n, path, textNode)
			return
		}
		*to = T(n.text)
	}
}

func integer[T ~int | ~int64](r *reader, to *T) field {
	return func(n *node, path string) {
		if n.kind != numberNode {
			r.wrongType(n, path, numberNode)
			return
		}
		v, err := strconv.ParseInt(n.text, 10, 64)
		if err != nil || strconv.FormatInt(v, 10) != n.text { // YAML has 010 and 0x10
			r.problem(n, path, "is %s; it must be a whole number in plain digits", quote(n.text))
			return
		}
		*to = T(v)
	}
}

func (r *reader) boolean(to *bool) field {
	return func(n *node, path string) {
		if n.kind != boolNode {
			r.wrongType(n, path, boolNode)
			return
		}
		*to = n.boolean
	}
}

// choice reads one of two words as a bool.
func (r *reader) choice(to *bool, no, yes string) field {
	return func(n *node, path string) {
		if n.text != no && n.text != yes || n.kind != textNode {
			r.problem(n, path, "must be %q or %q", no, yes)
			return
		}
		*to = n.text == yes
	}
}

func (r *reader) time(to *fsm.Time) field {
	return func(n *node, path string) {
		if n.kind != textNode {
			r.wrongType(n, path, textNode)
		} else if err := to.UnmarshalText([]byte(n.text)); err != nil {
			r.problem(n, path,
				"is not a time in RFC 3339; write seconds and your offset from UTC, as in 2026-05-01T18:00:00+02:00")
		} else if *to <= 0 {
			r.problem(n, path, "is before 1970")
		}
	}
}

func (r *reader) normalization(to *answer.Normalization) field {
	return func(n *node, path string) {
		names := answer.NormalizationNames()
		i := slices.Index(names, n.text)
		if i < 0 || n.kind != textNode {
			r.problem(n, path, "must be one of %s", strings.Join(names, ", "))
			return
		}
		*to = answer.Normalization(i)
	}
}

func (r *reader) wrongType(n *node, path string, want nodeKind) {
	switch {
	case n.kind == nullNode:
		r.problem(n, path, "has no value; give one or leave it out")
	case want == textNode && n.text != "":
		r.problem(n, path, "is %v; it must be a string: put it in quotes", n.kind)
	default:
		r.problem(n, path, "is %v; it must be %v", n.kind, want)
	}
}

// quote quotes user input, truncated for use in a message.
func quote(s string) string {
	const shown = 64
	if len(s) > shown {
		s = strings.ToValidUTF8(s[:shown], "") + "…"
	}
	return fmt.Sprintf("%q", s)
}
