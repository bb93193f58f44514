package answer

import (
	"errors"
	"slices"
	"strings"

	"cairn/fsm/message"
)

// Multiple reports whether teams may select several choices.
func (c *Guessable) Multiple() bool {
	return slices.ContainsFunc(c.Answers, func(a Answer) bool { return a.Multiple })
}

// selection returns the distinct ids of a comma-separated list, sorted.
func selection(list string) []string {
	ids := strings.Split(strings.ToLower(list), ",")
	for i := range ids {
		ids[i] = strings.TrimSpace(ids[i])
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func checkChoice(a *Answer, c *Guessable, report Report) {
	if a.Value == "" {
		report("value", "is missing; mark the right choice")
		return
	}

	ids := []string{a.Value}
	if a.Multiple {
		ids = strings.Split(a.Value, ",")
	}
	for _, id := range ids {
		if !slices.Contains(c.Choices, id) {
			report("value", "the clue has no choice %s; add it to the choices", quote(id))
		}
	}
}

func warnChoice(_ *Answer, c *Guessable, report Report) {
	if !c.Limited {
		report("", "a team can try every choice; allow one attempt, and let teams continue after a wrong answer")
	}
}

// choiceMatcher requires exactly the listed choices, in any order.
type choiceMatcher struct {
	entries[[]string]
	choices  []string
	multiple bool
}

func newChoiceMatcher(c *Guessable) matcher {
	return &choiceMatcher{choices: c.Choices, multiple: c.Multiple()}
}

func (m *choiceMatcher) add(index int, a *Answer) { m.append(index, selection(a.Value)) }

func (m *choiceMatcher) match(g Guess) (int, uint64, error) {
	ids := selection(g.Text)
	for _, id := range ids {
		if !slices.Contains(m.choices, id) {
			return noMatch, 0, message.Errorf("the clue has no choice %s; send the id of one of its choices", quote(id))
		}
	}
	if len(ids) > 1 && !m.multiple {
		return noMatch, 0, errors.New("select only one choice")
	}

	return m.first(func(want []string) bool { return slices.Equal(want, ids) }), digestf("choice %v", ids), nil
}
