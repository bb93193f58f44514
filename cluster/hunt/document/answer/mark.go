package answer

import (
	"slices"

	"cairn/fsm/game"
	"cairn/fsm/message"
)

// Mark is an organizer's decision on one typed answer. It takes precedence over the clue's answers and nudges, and
// applies to no other spelling.
type Mark struct {
	// What teams type. Case and a final period do not matter, unless they do in one of the clue's answers.
	Answer string `field:"answer,required" as:"line"`
	// Whether it counts. Without this, the mark makes it wrong.
	Right bool `field:"right"`
	// In a clue that requires several answers: the answer that a right mark stands for. The default is the answer
	// that it resembles.
	InsteadOf string `field:"instead_of" as:"line"`
	// Whether teams read this right answer as the solution, in place of any other.
	Solution bool `field:"solution"`
	// Whether it applies only to the same capital letters, to tell Co from CO. It then precedes the other marks.
	MatchCase bool `field:"match_case" level:"7" json:",omitempty"`
}

// Key returns the texts, numbers and patterns that the clue accepts. A clue can have marks only if it has a key.
func (c *Guessable) Key() (key []string) {
	for i := range c.Answers {
		if a := &c.Answers[i]; a.isKey() && len(c.Choices) == 0 {
			key = append(key, a.Value)
		}
	}
	return key
}

// ShownKey is Key with the numbers as the hunt's first language writes them.
func (c *Guessable) ShownKey() (key []string) {
	for i := range c.Answers {
		if a := &c.Answers[i]; a.isKey() && len(c.Choices) == 0 {
			key = append(key, c.shown(a))
		}
	}
	return key
}

func (c *Guessable) shown(a *Answer) string {
	if a.Kind == Number {
		return c.Notation.Format(a.Value)
	}
	return a.Value
}

func (a *Answer) isKey() bool { return a.Kind == Text || a.Kind == Number || a.Kind == Regex }

// MarkForm returns the function that gives two guesses the same form if one mark applies to both. matchCase is
// that of the mark.
func (c *Guessable) MarkForm(matchCase bool) func(guess string) string {
	// Such an answer can tell "Fe" from "fe", and a mark must not join what the answers tell apart.
	comparesCharacters := func(a Answer) bool {
		return a.Kind == Regex || (a.Kind == Text && a.Normalize.strictness() > Loose.strictness())
	}
	if slices.ContainsFunc(c.Answers, comparesCharacters) {
		return Exact.Apply
	}
	if matchCase {
		return casedSpelling
	}
	return spelling
}

// MarkOf returns a function that finds the mark that applies to a guess, or nil. It reads each mark once, because a
// clue can have a thousand marks and as many answers.
func (c *Guessable) MarkOf() func(guess string) *Mark {
	anyCase, sameCase := c.MarkForm(false), c.MarkForm(true)
	byForm, byCase := map[string]*Mark{}, map[string]*Mark{}
	for i, mark := range slices.Backward(c.Marks) {
		if mark.MatchCase {
			byCase[sameCase(mark.Answer)] = &c.Marks[i]
		} else {
			byForm[anyCase(mark.Answer)] = &c.Marks[i]
		}
	}

	return func(guess string) *Mark {
		if len(byCase) > 0 {
			if mark := byCase[sameCase(guess)]; mark != nil {
				return mark
			}
		}
		return byForm[anyCase(guess)]
	}
}

// marks holds a clue's marks and its key by their forms.
type marks struct {
	form   func(string) string
	markOf func(string) *Mark
	key    map[string]int // the index of the first answer with the form

	casedForm func(string) string
	casedKey  map[string]bool // the cased forms that are written like the key
}

// newMarks returns nil if the clue has no key.
func newMarks(c *Guessable) *marks {
	if c.Key() == nil {
		return nil
	}

	m := &marks{
		form:      c.MarkForm(false),
		markOf:    c.MarkOf(),
		key:       map[string]int{},
		casedForm: c.MarkForm(true),
		casedKey:  map[string]bool{},
	}
	for i, a := range slices.Backward(c.Answers) {
		for _, text := range append([]string{a.Value, c.shown(&a)}, a.Translations...) {
			if a.isKey() {
				m.key[m.form(text)] = i
				m.casedKey[m.casedForm(text)] = true
				m.casedKey[m.casedForm(asOnAPhone(text))] = true
			}
		}
	}
	return m
}

// applyMark returns the result of a guess that may have a mark. r is its result by the answers, and closest the index
// of the entry that it resembles.
func (m *Matcher) applyMark(r Result, closest int, guess string) Result {
	marks := m.marks()
	if marks == nil {
		return r
	}
	mark := marks.markOf(guess)
	if mark == nil {
		return r
	}

	// A guess that is marked wrong is no duplicate of another spelling, which may be right.
	marked := Result{Match: game.Wrong, Digest: digestf("spelling %s", marks.form(guess)), Marked: true}
	if !mark.Right {
		return marked
	}

	if index, named := marks.key[marks.form(mark.InsteadOf)]; named {
		closest = index
	}
	if closest >= len(m.clue.Answers) {
		if m.clue.HasParts {
			return r // it is unknown which part the guess finds
		}
		closest = slices.IndexFunc(m.clue.Answers, func(a Answer) bool { return a.isKey() })
	}
	marked.Match = game.Correct
	marked.Index = closest
	marked.Reply = message.Plain(m.clue.Answers[closest].Reply)
	return marked
}
