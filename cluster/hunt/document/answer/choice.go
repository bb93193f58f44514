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

// Alias is the name under which teams know a choice.
type Alias struct{ Alias, ID string }

// Selection returns the distinct ids of a comma-separated list, sorted.
func Selection(list string) []string {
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

// choiceMatcher requires exactly the listed choices, in any order.
type choiceMatcher struct {
	entries[[]string]
	choices  []string
	aliases  []Alias
	multiple bool
}

func newChoiceMatcher(c *Guessable) matcher {
	return &choiceMatcher{choices: c.Choices, aliases: c.Aliases, multiple: c.Multiple()}
}

func (m *choiceMatcher) add(index int, a *Answer) { m.append(index, Selection(a.Value)) }

func (m *choiceMatcher) match(g Guess) (int, uint64, error) {
	ids := Selection(g.Text)
	onlyAliases := g.NeedsAliases && len(m.aliases) > 0
	for i, id := range ids {
		if j := slices.IndexFunc(m.aliases, func(a Alias) bool { return a.Alias == id }); j >= 0 {
			ids[i] = m.aliases[j].ID
		} else if !slices.Contains(m.choices, id) || onlyAliases {
			return noMatch, 0, message.Errorf("the clue has no choice %s; send the id of one of its choices", quote(id))
		}
	}

	slices.Sort(ids)
	ids = slices.Compact(ids)
	if len(ids) > 1 && !m.multiple {
		return noMatch, 0, errors.New("select only one choice")
	}

	return m.first(func(want []string) bool { return slices.Equal(want, ids) }), digestf("choice %v", ids), nil
}

// parsesWithIDs reports whether a guess would be a selection without Guess.NeedsAliases.
func (m *choiceMatcher) parsesWithIDs(g Guess) bool {
	g.NeedsAliases = false
	_, _, err := m.match(g)
	return err == nil
}
