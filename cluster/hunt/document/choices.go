package document

import (
	"cmp"
	"encoding/hex"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/content"
	"cairn/fsm"
)

// Choice is an option of a multiple-choice clue.
type Choice struct {
	// An answer of kind choice names it. Once the hunt has teams, the server keeps each id with its text.
	ID string `field:"id,required" as:"id"`
	// What players see.
	Text string `field:"text,required" as:"label" missing:"is empty"`
	// A picture that players see in place of the text: a relative path, or the id of an upload. The text then describes
	// it to screen readers, and names the choice in guesses and results.
	Image string `field:"image" as:"image"`
	// Set by the server if the choices are shuffled. Teams get it instead of the id, which might give the answer away.
	Alias string `field:"alias" as:"id"`
	// In an edit: the text says in other words what the choice with this id said before, so teams that chose that have
	// chosen this. The server does not store the field.
	Reworded bool `field:"reworded"`
}

// Shuffles reports whether each team sees the choices of a clue in its own order.
func (d *Document) Shuffles(c *Clue) bool {
	if c.Shuffle != nil {
		return *c.Shuffle && len(c.Choices) > 0
	}
	return d.Shuffle && len(c.Choices) > 0
}

// shownChoices returns the choices with the ids that teams know. Shuffled choices are sorted by those ids, because a
// player can read an offline pack, and the document may always list the right choice first.
func (d *Document) shownChoices(c *Clue) (choices []content.Choice) {
	for _, choice := range c.Choices {
		id := cmp.Or(choice.Alias, choice.ID)
		choices = append(choices, content.Choice{ID: id, Text: choice.Text, Media: choice.Image})
	}
	if d.Shuffles(c) {
		slices.SortFunc(choices, func(a, b content.Choice) int { return cmp.Compare(a.ID, b.ID) })
	}
	return choices
}

// AllChoices returns the choices that a guess may name: those of the clue, and then its deleted choices. The list must
// not be modified.
func (c *Clue) AllChoices() []Choice {
	all := slices.Clip(c.Choices)
	for _, deleted := range c.DeletedChoices {
		all = append(all, deleted.choice())
	}
	return all
}

// ChoiceInAllLanguages returns the texts of choice i of a clue, or nil if there is no such clue or choice.
func (d *Document) ChoiceInAllLanguages(clue fsm.ClueID, i int) []string {
	n, exists := d.clueIndex()[clue]
	if !exists || i >= len(d.Clues[n].Choices) {
		return nil
	}
	path := at(under(at("clues", n), "choices"), i)
	return d.InAllLanguages(under(path, "text"), d.Clues[n].Choices[i].Text)
}

// selected returns the choices that a list of ids or aliases names, in the order of all. It returns nil if the list
// has any other element, as a typed answer does.
func selected(all []Choice, list string) (choices []Choice) {
	if len(all) == 0 {
		return nil
	}

	ids := answer.Selection(list)
	for _, choice := range all {
		_, byID := slices.BinarySearch(ids, choice.ID)
		_, aliasListed := slices.BinarySearch(ids, choice.Alias)
		byAlias := aliasListed && choice.Alias != ""
		if byID || byAlias {
			choices = append(choices, choice)
		}
	}
	if len(choices) != len(ids) {
		return nil
	}
	return choices
}

// TeamGuess returns the text with which a team selects the choices of an answer of kind choice.
func (c *Clue) TeamGuess(a *answer.Answer) string {
	var ids []string
	for _, choice := range selected(c.Choices, a.Value) {
		ids = append(ids, cmp.Or(choice.Alias, choice.ID))
	}
	return strings.Join(ids, ",")
}

// maxChoiceTexts limits the result of ChoiceTexts, in bytes. A guess of 300 bytes can select 80 kB of texts, and a
// response can have 1,000 guesses.
const maxChoiceTexts = 1 << 10

// ChoiceTexts returns the texts of the choices that a guess selects, separated by commas. An ellipsis replaces the
// choices beyond maxChoiceTexts. It returns "" for any other guess. The clue and the choices may be deleted.
func (d *Document) ChoiceTexts(clue fsm.ClueID, guess string) string {
	c := d.ClueOrDeleted(clue)
	if c == nil {
		return ""
	}

	var texts []string
	size := 0
	for _, choice := range selected(c.AllChoices(), guess) {
		if size += len(choice.Text); size > maxChoiceTexts {
			texts = append(texts, "…")
			break
		}
		texts = append(texts, choice.Text)
	}
	return strings.Join(texts, ", ")
}

// aliasDigits is the number of hex digits of an alias. Nine aliases fit into the 64 bytes that a timeline shows of a
// guess, and there are more aliases than a document can have choices.
const aliasDigits = 5

// reserveAliases keeps the aliases of the previous version, which may be nil, from being given to other choices.
func (g *generator) reserveAliases(before *Document) {
	if before == nil {
		return
	}
	for i := range before.Clues {
		for _, choice := range before.Clues[i].Choices {
			g.aliases[choice.Alias] = true
		}
	}
}

// fillAliases gives an alias to each choice of a clue that needs them, or once did: journals hold guesses as they were
// sent, so a clue keeps its aliases. earlier is the clue's previous version.
func (g *generator) fillAliases(c, earlier *Clue, needed bool) {
	old := earlier.AllChoices()
	hasAlias := func(choice Choice) bool { return choice.Alias != "" }
	if !needed && !slices.ContainsFunc(c.Choices, hasAlias) && !slices.ContainsFunc(old, hasAlias) {
		return
	}

	kept := map[string]string{}
	for _, choice := range old {
		kept[choice.ID] = choice.Alias
		g.aliases[choice.Alias] = true
	}
	all := c.AllChoices()
	isID := func(alias string) bool { return slices.ContainsFunc(all, func(c Choice) bool { return c.ID == alias }) }

	for i := range c.Choices {
		choice := &c.Choices[i]
		if alias := kept[choice.ID]; alias != "" && !isID(alias) {
			choice.Alias = alias
			continue
		}

		// An alias in the document stays, unless another choice has it too. In a clue that was copied and then edited,
		// it would mark the position at which the original has its right choice.
		for n := 0; choice.Alias == "" || g.aliases[choice.Alias] || isID(choice.Alias); n++ {
			// The letter keeps an alias from being read as a number.
			random := g.derive("alias %s %s %q %d", c.ID, choice.ID, choice.Text, n)
			choice.Alias = "x" + hex.EncodeToString(random)[:aliasDigits]
		}
		g.aliases[choice.Alias] = true
	}
}
