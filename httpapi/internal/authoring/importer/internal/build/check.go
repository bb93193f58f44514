package build

import (
	"cmp"
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/game"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// This file checks the result of an import against its source, whatever the format. It asks the matcher that will judge
// the teams, so it also finds what a reader or a repair has done to a key. A clue is marked unless:
//
//  1. Each answer as it is written solves the clue, and no fragment of one does.
//  2. The options differ, and the right ones are those that the key names, in its only plausible reading.
//  3. The clue is what its task asks for, and no notation is left in its texts (review.go).
//  4. Each value was read as what it says. A reader reports any other value with Clue.Lost.
//
// What no reader has used is named in a note.

// source is what a clue's source says, as it is written there.
type source struct {
	node            *decode.Node
	task            string
	answers         []string // to type or to scan
	mayHaveFraction bool     // an amount such as "1.500" was read as thousands

	options    []string // of a choice; a blank one keeps the place of its label
	isNumbered bool     // see FieldSet.Numbered
	keyReading          // has only the right options if the source says plainly which they are
}

// keyForm is how a key names an option.
type keyForm int

const (
	asLetter keyForm = iota
	asNumber
	asText
)

// labelForm returns the form of the key, if it is read as a label.
func (s *source) labelForm() keyForm {
	if decode.HasDigit(s.key[:min(len(s.key), 1)]) {
		return asNumber
	}
	return asLetter
}

// habits is what all clues show about the way in which their source is written.
type habits struct {
	keys          [asText + 1]int // counts the keys that can be read in only one form
	provesNumbers bool            // a key can only be the number of an option, although the options are numbers too
	isGarbled     bool            // see decode.Reader.Garbled
	hasFewPoints  bool
	lacksOptions  bool // many answers are letters, whose options must be somewhere
}

func (b *Builder) habits() (h habits) {
	h.isGarbled = b.Garbled
	letters := 0
	for _, c := range b.Clues {
		switch s := &c.source; {
		case s.byLabel != nil && s.byText == nil:
			h.keys[s.labelForm()]++
			h.provesNumbers = h.provesNumbers ||
				(s.labelForm() == asNumber && slices.ContainsFunc(s.options, decode.IsNumber))
		case s.byLabel == nil && s.byText != nil:
			h.keys[asText]++
		case c.isAnsweredByLetter():
			letters++
		}
		h.hasFewPoints = h.hasFewPoints || c.hasFewPoints()
	}
	h.lacksOptions = letters > 1 && 10*letters >= len(b.Clues)
	return h
}

// check marks the clues of a valid document that do not say what their source says.
func (b *Builder) check(doc *document.Document) error {
	h := b.habits()
	for i, c := range b.Clues {
		if err := b.Ctx.Err(); err != nil {
			return err
		}
		b.Notes.Unread(c.source.node, decode.WholeSource)

		final := &doc.Clues[i]
		reason := final.Review
		if c.row != nil && reason != "" && storedReviews[c.row.Review] == reason {
			reason = c.row.Review
		}
		if reason == "" {
			reason = cmp.Or(c.suspicion(h), c.source.mismatch(doc, final, h))
		}

		// Confirming a row does not make it possible to answer.
		switch {
		case c.lacksKey():
			reason = reviewNoKey
		case offersNoChoice(final):
			reason = reviewBadOptions
		case c.row != nil && c.row.Checked:
			reason = ""
		}

		final.Review = cmp.Or(storedReviews[reason], reason)
		if c.row != nil {
			c.row.Review = reason
		}
	}
	return nil
}

// mismatch returns the reason to review a clue that judges guesses otherwise than its source says, or "".
func (s *source) mismatch(doc *document.Document, c *document.Clue, h habits) string {
	if len(s.answers)+len(s.right) == 0 {
		return ""
	}
	matcher := answer.NewMatcher(doc.Guessable(c))
	if !s.answersSolve(matcher) || !s.optionsSolve(c, matcher) || !s.keyIsPlain(h) {
		return document.ReviewGuessedAnswer
	}

	// A key such as "b, a, c" is an order, and no selection.
	var labels []int
	for _, word := range decode.Words(s.key) {
		if n := schema.OrdinalOf(word); n > 0 && slices.Equal(s.right, s.byLabel) {
			labels = append(labels, n)
		}
	}
	needsEveryOption := len(s.right) == len(c.Choices) && c.Answers[0].Multiple
	isOrder := len(s.right) > 1 && (needsEveryOption || !slices.IsSorted(labels))

	texts := map[string]bool{}
	for _, choice := range c.Choices {
		texts[choice.Text] = true
	}
	if isOrder || len(texts) < len(c.Choices) {
		return document.ReviewUnclear
	}
	return ""
}

// fragmentSigns matches the signs at which a reader might cut an answer.
var fragmentSigns = lazyregexp.New(`[|;,/、\n]`)

// maxFragments limits the fragments of one answer that are tried.
const maxFragments = 8

// answersSolve reports whether each answer as it is written solves the clue, and no fragment of one does.
func (s *source) answersSolve(matcher *answer.Matcher) bool {
	for _, written := range s.answers {
		result := matcher.Match(answer.Guess{Text: decode.Truncate(written, document.MaxAnswerChars)})
		if result.Match != game.Correct {
			return false
		}

		// A cell or a line may have been cut within an answer, as "S(3,4)" is in a CSV file without quotes.
		hasOpenBracket := strings.ContainsAny(written, "([{") != strings.ContainsAny(written, ")]}")
		if hasOpenBracket && len(decode.Words(written)) > 0 {
			return false
		}

		for _, fragment := range fragmentSigns.Split(written, maxFragments) {
			// The fragment may be another answer, as "Paris" is beside "Paris, France".
			part := matcher.Match(answer.Guess{Text: fragment})
			isAll := strings.TrimSpace(fragment) == strings.Trim(written, "|;,/、\n ")
			if !isAll && part.Match == game.Correct && part.Index == result.Index {
				return false
			}
		}
	}
	return true
}

// optionsSolve reports whether the right options of the source solve the clue, and the others do not.
func (s *source) optionsSolve(c *document.Clue, matcher *answer.Matcher) bool {
	solves := func(ids string) bool { return matcher.Match(answer.Guess{Text: ids}).Match == game.Correct }
	var ids []string
	for _, choice := range c.Choices {
		isRight := slices.ContainsFunc(s.right, func(i int) bool { return decode.OneLine(s.options[i]) == choice.Text })
		if isRight {
			ids = append(ids, choice.ID)
		}
		if !c.Answers[0].Multiple && solves(choice.ID) != isRight {
			return false
		}
	}
	return len(ids) >= len(s.right) && (!c.Answers[0].Multiple || solves(strings.Join(ids, ",")))
}

// keyIsPlain reports whether the key names the right options, and could not as well name others.
func (s *source) keyIsPlain(h habits) bool {
	if s.key == "" {
		return true
	}
	form, all := s.labelForm(), h.keys[asLetter]+h.keys[asNumber]+h.keys[asText]
	isLabel, isText := slices.Equal(s.right, s.byLabel), slices.Equal(s.right, s.byText)

	switch {
	case isText: // 2 is an option's text, unless other keys are numbers of options
		return isLabel || s.byLabel == nil || (h.keys[form] == 0 && (all > 0 || len(s.byLabel) > 1))
	case !isLabel:
		return false
	case labeledKey.MatchString(s.key): // in "B) Rome", the text must confirm the letter
		return strings.HasPrefix(labeledKey.ReplaceAllString(s.key, "$2"), s.options[s.right[0]])
	case form == asNumber: // among other keys, 2 may be an answer that the options lack
		// People who number options that are words may still write the answer itself where that is a number.
		neverText := h.keys[asText] == 0 && (s.isNumbered || h.provesNumbers)
		return 2*h.keys[asNumber] > all && (s.byText == nil || neverText)
	}

	// The key C may mean vitamin C, or the option that begins with "C)".
	return !slices.ContainsFunc(s.options, func(option string) bool {
		m := labeledKey.FindStringSubmatch(option)
		return option == s.key || (m != nil && strings.EqualFold(m[1], s.key) && option != s.options[s.right[0]])
	})
}

// offersNoChoice reports whether a clue has only one option, or a wrong option with the text of a right one.
func offersNoChoice(c *document.Clue) bool {
	verdicts := map[string]bool{}
	for _, choice := range c.Choices {
		if earlier, seen := verdicts[choice.Text]; seen && earlier != isRightChoice(c, choice) {
			return true
		}
		verdicts[choice.Text] = isRightChoice(c, choice)
	}
	return len(verdicts) == 1
}

func isRightChoice(c *document.Clue, choice document.Choice) bool {
	return slices.ContainsFunc(c.Answers, func(a answer.Answer) bool {
		return a.Kind == answer.Choice && slices.Contains(strings.Split(a.Value, ","), choice.ID)
	})
}
