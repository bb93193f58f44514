package pairing

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/worker"
	"cairn/fsm"
)

// KeepChoiceIDs gives each choice of d the id that it has or once had in before, the document being replaced, and gives
// a new choice an id that its clue has never had. It reports whether it has changed an id.
//
// Guesses name choices by id: in journals, in archives, and on phones that still have an earlier version. But in most
// files the ids are only positions. If "a: Bergen, b: Oslo" becomes "a: Oslo, b: Bergen", a team that sent b must still
// have chosen Oslo, so the result is "b: Oslo, a: Bergen".
//
// It must be called after KeepClueIDs, and before d is shared between goroutines. It returns Unavailable if ctx ends
// first.
func KeepChoiceIDs(ctx context.Context, d, before *document.Document) (changed bool, _ error) {
	for i := range d.Clues {
		if ctx.Err() != nil {
			return false, worker.ErrTimeout
		}
		c := &d.Clues[i]
		if earlier := before.ClueOrDeleted(c.ID); earlier != nil {
			changed = keepChoiceIDs(d, before, c, earlier, nil) || changed
		}
	}
	return changed, nil
}

// keepChoiceIDs is KeepChoiceIDs for the clue c of d, which is the clue earlier of before. isReworded may be nil.
func keepChoiceIDs(d, before *document.Document, c, earlier *document.Clue, isReworded IsReworded) (changed bool) {
	if slices.EqualFunc(c.Choices, earlier.Choices, isUnchanged) {
		return false
	}
	choices, former := comparedChoices(d, c)[:len(c.Choices)], comparedChoices(before, earlier)
	ids := pairChoices(choices, former)

	// Only a right choice is worth a question: a team that chose a wrong one has no points either way.
	for i, choice := range choices {
		if isReworded == nil || !choice.right || ids[choice.ID] != "" {
			continue
		}
		if old := replacedBy(i, former, ids); old != nil && isReworded(earlier.ID, choice.Choice, old.Choice) {
			ids[choice.ID] = old.ID
			c.Choices[i].Reworded = true
		}
	}

	nameNewChoices(ids, c, earlier)
	return renameChoices(c, ids)
}

// IsReworded decides whether a choice of a clue is an earlier choice in other words, as "United States" is "USA".
type IsReworded func(clue fsm.ClueID, choice, earlier document.Choice) bool

// replacedBy returns the unpaired choice that a new right choice at a position has most likely replaced, or nil.
func replacedBy(position int, former []*comparedChoice, ids map[string]string) *comparedChoice {
	paired := slices.Collect(maps.Values(ids))
	var right, inPlace, first *comparedChoice
	for i, old := range former {
		if old.deleted || slices.Contains(paired, old.ID) {
			continue
		}
		first = cmp.Or(first, old)
		if i == position {
			inPlace = old
		}
		if old.right && (right == nil || i == position) {
			right = old
		}
	}
	return cmp.Or(right, inPlace, first)
}

func isUnchanged(c, old document.Choice) bool {
	return c.ID == old.ID && c.Text == old.Text && c.Image == old.Image
}

// comparedChoice is a choice with the parts by which it is recognized.
type comparedChoice struct {
	document.Choice
	texts   []string // in all languages
	words   []string // without case and punctuation
	numbers []string
	right   bool
	deleted bool
}

var number = lazyregexp.New(`[-−<>]?\pN+`)

// comparedChoices returns the choices of a clue, followed by its deleted choices.
func comparedChoices(d *document.Document, c *document.Clue) (out []*comparedChoice) {
	answers := c.AnswerTexts()
	for i, choice := range c.AllChoices() {
		compared := &comparedChoice{
			Choice:  choice,
			texts:   d.ChoiceInAllLanguages(c.ID, i),
			numbers: number.FindAllString(choice.Text, -1),
			right:   slices.Contains(answers, strings.ToLower(choice.Text)),
			deleted: i >= len(c.Choices),
		}
		for word := range strings.FieldsSeq(choice.Text) {
			compared.words = append(compared.words, cmp.Or(answer.Alnum.Apply(word), word))
		}
		out = append(out, compared)
	}
	return out
}

// sameChoice has the signs that a choice is an earlier choice, the most reliable first.
var sameChoice = []func(c, old *comparedChoice) bool{
	func(c, old *comparedChoice) bool { return c.Text == old.Text && c.Image == old.Image },
	func(c, old *comparedChoice) bool { return c.Image != "" && c.Image == old.Image },
	func(c, old *comparedChoice) bool { return c.Text == old.Text },
	func(c, old *comparedChoice) bool { return slices.Contains(c.texts, old.Text) }, // a new default language
	func(c, old *comparedChoice) bool { return slices.Contains(old.texts, c.Text) },
	func(c, old *comparedChoice) bool { return c.Reworded && c.ID == old.ID },
	(*comparedChoice).hasSameLetters,
	(*comparedChoice).corrects,
}

// pairChoices returns the earlier id of each choice that it recognizes, by the choice's own id.
func pairChoices(choices, earlier []*comparedChoice) map[string]string {
	ids := map[string]string{}
	taken := map[string]bool{}
	for _, same := range sameChoice {
		// If several choices are equally alike, such as two with the same text, their ids decide.
		for _, sameID := range []bool{true, false} {
			for _, c := range choices {
				for _, old := range earlier {
					if (c.ID == old.ID) == sameID && ids[c.ID] == "" && !taken[old.ID] && same(c, old) {
						ids[c.ID] = old.ID
						taken[old.ID] = true
					}
				}
			}
		}
	}
	return ids
}

func (c *comparedChoice) hasSameLetters(old *comparedChoice) bool {
	return slices.Equal(c.numbers, old.numbers) && strings.Join(c.words, "") == strings.Join(old.words, "")
}

// corrects reports whether c is old with typos corrected, or with words added or removed. It compares words, because
// "North America" and "South America" have most of their letters in common.
func (c *comparedChoice) corrects(old *comparedChoice) bool {
	if old.deleted || !slices.Equal(c.numbers, old.numbers) {
		return false
	}

	// A choice that also becomes right or wrong is more likely another choice, as "Iraq" for "Iran" or "New York" for
	// "York", and a rejudge would pay for a wrong pair.
	if c.right != old.right {
		return slices.EqualFunc(c.words, old.words, func(a, b string) bool { return withinOneTypo(a, b, 5) })
	}

	fewer, more := c.words, old.words
	if len(fewer) > len(more) {
		fewer, more = more, fewer
	}
	for _, word := range more {
		if len(fewer) > 0 && isRespelled(word, fewer[0]) {
			fewer = fewer[1:]
		}
	}
	return len(fewer) == 0
}

// isRespelled allows a long word several typos, as in "Missisipi".
func isRespelled(a, b string) bool {
	isLong := min(len(a), len(b)) >= 8
	return withinOneTypo(a, b, 4) || (isLong && dice(bigrams(a), bigrams(b)) >= minCorrection)
}

// withinOneTypo reports whether two words are equal but for two swapped neighbors or, if the longer word has
// minLetters, for one letter.
func withinOneTypo(first, second string, minLetters int) bool {
	a, b := []rune(first), []rune(second)
	letters := max(len(a), len(b))
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}

	swapped := len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0] && letters > 2
	oneLetter := max(len(a), len(b)) == 1 && letters >= minLetters
	return first == second || swapped || oneLetter
}

// nameNewChoices adds an id for each choice that ids lacks: its own or, if a guess may name that already, one like b2.
func nameNewChoices(ids map[string]string, c, earlier *document.Clue) {
	used := map[string]bool{}
	for _, old := range earlier.AllChoices() {
		used[old.ID] = true
		used[old.Alias] = true
	}
	for _, choice := range c.Choices {
		if ids[choice.ID] == "" && !used[choice.ID] {
			ids[choice.ID] = choice.ID
			used[choice.ID] = true
		}
	}

	for _, choice := range c.Choices {
		for n := 2; ids[choice.ID] == ""; n++ {
			suffix := strconv.Itoa(n)
			if id := choice.ID[:min(len(choice.ID), fsm.MaxID-len(suffix))] + suffix; !used[id] {
				ids[choice.ID] = id
				used[id] = true
			}
		}
	}
}

// renameChoices replaces the ids of a clue's choices, also in its answers and nudges.
func renameChoices(c *document.Clue, ids map[string]string) (changed bool) {
	for i := range c.Choices {
		choice := &c.Choices[i]
		changed = changed || ids[choice.ID] != choice.ID
		choice.ID = ids[choice.ID]
	}

	for _, list := range [][]answer.Answer{c.Answers, c.Nudges} {
		for i, a := range list {
			if a.Kind == answer.Choice {
				selected := strings.Split(a.Value, ",")
				for j, id := range selected {
					selected[j] = cmp.Or(ids[id], id)
				}
				list[i].Value = strings.Join(selected, ",")
			}
		}
	}
	return changed
}
