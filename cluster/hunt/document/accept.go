package document

import (
	"context"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game"
)

// Accept returns a copy of a stored document in which a clue also accepts a text, or nil if the
// clue accepts it already. The new answer ignores what the clue ignores among wrong guesses, so it
// matches all duplicates of the text. Nudges that it makes unreachable are removed. For a clue with choices, the text
// is a guess that selects some of them.
//
// The error is NotFound if there is no such clue, and Invalid if the clue cannot take the answer.
func Accept(ctx context.Context, stored []byte, clue fsm.ClueID, text string) (*Document, error) {
	d, err := ParseStored(stored)
	if err != nil {
		return nil, err
	}
	c := d.Clue(clue)
	if c == nil {
		return nil, fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", clue)
	}

	present := &d.matchableClue(c).Guessable
	switch r := answer.NewMatcher(present).Match(answer.Guess{Text: text}); {
	case r.Match == game.Correct:
		return nil, nil
	case r.Marked: // a further answer would not prevail over the mark
		matchCase := present.MarkOf()(text).MatchCase
		return Mark(ctx, stored, clue, answer.Mark{Answer: text, Right: true, MatchCase: matchCase})
	}
	chosen := selected(c.Choices, text)
	allowedSeveral := len(chosen) > 1 && present.Multiple()
	isSelection := len(chosen) == 1 || allowedSeveral
	if present.Has(answer.Choice) && !isSelection {
		return nil, fsm.Errorf(fsm.Invalid,
			"clue %s has choices; edit the hunt to mark another one as right, then rejudge", clue)
	}
	if c.Require != 0 {
		return nil, fsm.Errorf(fsm.Invalid,
			"clue %s needs several answers; edit the hunt to add this one to the right part, then rejudge", clue)
	}

	added := answer.Answer{Kind: answer.Text, Value: text, Normalize: d.Normalize.DefaultFor(text)}
	if d.Guessable(c).Has(answer.Text) {
		added.Normalize = answer.DigestNormalization(c.Answers)
	}
	if present.Has(answer.Choice) {
		// The text may have the aliases that teams see, but an answer names choices by their ids.
		var ids []string
		for _, choice := range chosen {
			ids = append(ids, choice.ID)
		}
		added = answer.Answer{Kind: answer.Choice, Value: strings.Join(ids, ","), Multiple: present.Multiple()}
	}
	c.Answers = append(c.Answers, added)

	// Answers are tried before nudges, so a nudge that the new answer matches would be invalid. Translations are
	// stored by path, and removing a nudge changes the paths of the later ones. The nudges are therefore removed
	// from the tree, in which each one holds its own translations.
	accepts := answer.NewMatcher(&answer.Guessable{
		Answers: []answer.Answer{added}, Choices: present.Choices, Notation: present.Notation,
	})
	root := d.tree(writer{})
	nudges := root.child("clues").elems[d.index[clue]].child("nudges")
	for i, nudge := range slices.Backward(c.Nudges) {
		if shadows(accepts, &nudge) {
			nudges.elems = slices.Delete(nudges.elems, i, i+1)
		}
	}
	return d.DefaultsInForce().ParseEdit(ctx, writeJSON(root, nil), stored)
}

// Mark returns a copy of a stored document in which one typed answer of a clue is right or wrong, or nil if nothing
// changes. No other spelling is affected. The clue keeps a mark only while its answers would judge otherwise, so the
// opposite mark restores the earlier document.
//
// The error is NotFound if there is no such clue, and Invalid if the clue cannot take the mark.
func Mark(ctx context.Context, stored []byte, clue fsm.ClueID, mark answer.Mark) (*Document, error) {
	d, err := ParseStored(stored)
	if err != nil {
		return nil, err
	}
	c := d.Clue(clue)
	if c == nil {
		return nil, fsm.Errorf(fsm.NotFound, "the hunt has no clue %.64q", clue)
	}

	parts, _ := c.parts()
	switch {
	case d.Guessable(c).Key() == nil:
		return nil, fsm.Errorf(fsm.Invalid, "the answer of clue %s is no text or number", clue)
	case mark.Solution && (!mark.Right || parts != nil):
		return nil, fsm.Errorf(fsm.Invalid, "only an answer that solves its clue can be the solution")
	}

	before := slices.Clone(c.Marks)
	guessable := d.Guessable(c)
	anyCase, sameCase := guessable.MarkForm(false), guessable.MarkForm(true)
	c.Marks = slices.DeleteFunc(c.Marks, func(m answer.Mark) bool {
		if m.MatchCase {
			return sameCase(m.Answer) == sameCase(mark.Answer)
		}
		return !mark.MatchCase && anyCase(m.Answer) == anyCase(mark.Answer) // else m still applies to other guesses
	})
	for i := range c.Marks {
		c.Marks[i].Solution = c.Marks[i].Solution && !mark.Solution
	}

	holds := func() bool {
		r := answer.NewMatcher(&d.matchableClue(c).Guessable).Match(answer.Guess{Text: mark.Answer})
		return (r.Match == game.Correct) == mark.Right
	}
	if mark.Solution || !holds() {
		c.Marks = append(c.Marks, mark)
		slices.SortStableFunc(c.Marks, func(a, b answer.Mark) int { return strings.Compare(a.Answer, b.Answer) })
	}

	switch {
	case !holds():
		return nil, fsm.Errorf(fsm.Invalid,
			"clue %s needs several answers; say which of them this one stands for", clue)
	case slices.Equal(before, c.Marks):
		return nil, nil
	}
	return d.DefaultsInForce().ParseEdit(ctx, d.JSON(), stored)
}

// DropStaleMarks removes the marks that make a text wrong which this edit has added to the key. They were decided
// against the earlier key, and would prevail over its correction. before is the document being replaced, or nil.
func (d *Document) DropStaleMarks(before *Document) {
	for i := range d.Clues {
		c := &d.Clues[i]
		if before == nil || len(c.Marks) == 0 || before.Clue(c.ID) == nil {
			continue
		}

		earlier := before.Clue(c.ID)
		for _, matchCase := range []bool{false, true} {
			form := d.Guessable(c).MarkForm(matchCase)
			added := map[string]bool{}
			for _, text := range slices.Concat(d.Guessable(c).Key(), d.Guessable(c).ShownKey()) {
				added[form(text)] = true
			}
			for _, text := range slices.Concat(before.Guessable(earlier).Key(), before.Guessable(earlier).ShownKey()) {
				delete(added, form(text))
			}
			c.Marks = slices.DeleteFunc(c.Marks, func(m answer.Mark) bool {
				contradictsKey := m.MatchCase == matchCase && !m.Right && added[form(m.Answer)]
				return contradictsKey && slices.Contains(earlier.Marks, m)
			})
		}
	}
}

// shadows reports whether the answers of m accept the guess that a nudge is meant for, so that it never applies.
func shadows(m *answer.Matcher, nudge *answer.Answer) bool {
	isRange := nudge.Tolerance != "" || nudge.Center != nil // it may surround an answer
	guess, hasExample := nudge.Example()
	result := m.Match(guess)
	return hasExample && !isRange && result.Match == game.Correct && !result.Lenient
}
