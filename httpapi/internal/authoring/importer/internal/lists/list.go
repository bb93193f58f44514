package lists

import (
	"slices"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/rest"
)

// Each line of a list is matched against many patterns, which makes a list far more costly than a table of its size.
// These limits leave room for 300 questions with four options and an answer each.
const (
	maxList      = 64 << 10 // bytes
	MaxListLines = 2_000    // that are not blank; options and answers that share a line count as one each
	MaxListLine  = 4_000    // characters
)

const (
	// maxShortWords is the length of a heading, or of an answer that has no label.
	maxShortWords = 6
	// maxParagraphLines is the mean length above which paragraphs are groups of items, and no verses.
	maxParagraphLines = 8
	// maxVerseWords is the length above which a line is prose.
	maxVerseWords = 18
	// minWrappedLine is the number of bytes from which a line may have been wrapped by an editor.
	minWrappedLine = 55
)

var errManyLines = fsm.Errorf(fsm.TooLarge, "the list has more than %d lines; split it", MaxListLines)

// giftAnswers matches the answers of a question in Moodle's GIFT, such as "{=Jupiter ~Mars}" and "{T}", or its title.
var giftAnswers = lazyregexp.New(`(?m)^::.+::|^\$CATEGORY:|\{\s*(?:\d:\w+:)?[=~][^{}]*\}|` +
	`(?:^|[\s.?])\{(?:T|F|TRUE|FALSE|#\d[^{}]*)\}`)

// IsGIFT reports whether a text is in Moodle's GIFT. As a list, its tasks would show their answers.
func IsGIFT(text string) bool { return giftAnswers.MatchString(text[:min(len(text), maxList)]) }

// ErrGIFT rejects a text for which IsGIFT holds.
var ErrGIFT = decode.Invalid("the text is in Moodle's GIFT format, which cannot be imported; " +
	"export the questions in the Aiken format instead")

// Convert converts a list in plain text. A list that fits no layout is converted too, so that the organizer sees how
// it was read, and all of its rows are marked. The error is TooLarge.
func Convert(b *build.Builder, text string) error {
	if len(text) > maxList {
		return fsm.Errorf(fsm.TooLarge, "the list is longer than %d KiB; split it", maxList>>10)
	}
	b.SourceLines = sourceLines(text)
	b.Lines = slices.Repeat([]rest.ImportLine{{Role: build.NoRole}}, len(b.SourceLines))
	lines, err := splitLines(b.SourceLines)
	if err != nil {
		return err
	}
	skip := b.Options.Choices.Skip
	lines = slices.DeleteFunc(lines, func(l listLine) bool { return slices.Contains(skip, l.number) })

	if len(lines) == 0 {
		return nil
	}

	// In "Take a photo: the cake (no flash)", nothing is an answer.
	making := b.Options.Making
	asksForPhoto := func(l listLine) bool { return build.PhotoWords.MatchString(l.text) && !decode.IsQuestion(l.text) }
	if making == "" && most(lines, asksForPhoto) {
		making = build.Photos
	}

	items, above := gatherItems(cutTitle(b, lines), making)
	if len(items) > MaxListLines { // the entries of a key can share a line
		return errManyLines
	}
	for _, it := range items {
		it.settleOptions()
		it.cutPointsAndPlace(making)
	}
	if making != build.Photos {
		items = applyKeys(items)
		findAnswers(items, making)
	}
	if len(items) == 0 {
		return nil
	}

	setIntroduction(b, above, items[0], making)
	if understood := checkItems(items, making); !understood && making == build.Photos {
		b.Notes.Add(decode.WholeSource,
			`most of the text was not understood; write each mission on one line, as in "1. The first dance"`)
	} else if !understood {
		b.Notes.Add(decode.WholeSource, `most of the text was not understood; write each clue as in `+
			`"1. Which planet is red? a) Venus b) Mars (Answer: b)", where the options and the answer are optional, `+
			`or use a table`)
	}

	// "Under the bed" is no answer to type, but the place of the next sheet.
	hidingPlaces := making != build.Quiz && most(items, func(it *listItem) bool {
		return placePhrase.MatchString(it.answer)
	})
	for _, it := range items {
		it.hidden = it.hidden || hidingPlaces
		it.completeRow()
	}
	return addRows(b, items, lines)
}

// cutTitle makes the first line the hunt's title if it is one, and returns the other lines.
func cutTitle(b *build.Builder, lines []listLine) []listLine {
	if len(lines) < 3 {
		return lines
	}

	l, next := lines[0], lines[1]
	hasRounds := strings.HasPrefix(l.whole, "##") && slices.ContainsFunc(lines[1:], func(other listLine) bool {
		return other.role == headingLine && strings.Index(other.whole, " ") == strings.Index(l.whole, " ")
	})
	isHeading := l.role == headingLine && l.whole != l.text && !hasRounds && !roundHeading.MatchString(l.text)
	standsApart := slices.Contains([]role{namedLine, numberedLine, bulletLine, headingLine}, next.role) ||
		(next.role == plainLine && (titleWords.MatchString(l.text) || (next.afterBlank && next.asks())))
	for i := 2; i < len(lines) && next.ordinal == 1 && !next.afterBlank; i++ { // it may name the first round
		standsApart = standsApart && !lines[i-1].namesGroup(lines[i])
	}
	hasAnswer := separatorStyles[0].MatchString(l.text)
	if !isHeading && (l.role != plainLine || !l.isShort() || !standsApart || hasAnswer) {
		return lines
	}

	b.Doc.Title = strings.TrimRight(l.text, ":： ")
	build.AddRole(&b.Lines[l.number-1], build.HeadingRole, 0)
	return lines[1:]
}

// setIntroduction makes the lines above the first item the hunt's introduction.
func setIntroduction(b *build.Builder, lines []listLine, first *listItem, making string) {
	var texts []string
	for _, l := range lines {
		texts = append(texts, l.whole)
		build.AddRole(&b.Lines[l.number-1], build.IntroRole, 0)

		// The introduction may have swallowed an item.
		isOfItem := l.role == labeledLine || l.role == optionLine || (l.asks() && making == build.Quiz)
		first.doubt(isOfItem || first.first.ordinal > 1 || len(lines) > maxParagraphLines, document.ReviewUnclear)
	}
	b.Intro = strings.Join(texts, "\n")
}

// lineUse says that a part of a row was taken from a line of the source.
type lineUse struct {
	number int
	role   string // see rest.ImportLine
}

// use records that a part of the item's row was taken from some lines.
func (it *listItem) use(role string, lines ...listLine) {
	for _, l := range lines {
		for _, number := range slices.Concat([]int{l.number}, l.joined) {
			if number > 0 {
				it.uses = append(it.uses, lineUse{number, role})
			}
		}
	}
}

// addRows adds the row of each item, and says what each line was read as.
func addRows(b *build.Builder, items []*listItem, lines []listLine) error {
	used := map[int]bool{}
	for _, it := range items {
		for _, use := range it.uses {
			used[use.number] = true
		}
	}

	// Words that are in no row may be a lost item, or the lost part of the item above them.
	for _, l := range lines {
		line := &b.Lines[l.number-1]
		switch {
		case used[l.number], line.Role != build.NoRole:
		case l.role == keyLine && l.text == "":
			build.AddRole(line, build.HeadingRole, 0)
		case len(decode.Words(l.text)) > 0:
			above := countIf(items, func(it *listItem) bool { return it.first.number < l.number })
			items[max(above-1, 0)].doubt(true, document.ReviewUnclear)
		}
	}

	for _, it := range items {
		before := len(b.Clues)
		if err := b.AddListRow(it.row, it.key); err != nil {
			return err
		}
		if len(b.Clues) == before { // the item is empty, or the hunt is full
			continue
		}

		for _, use := range it.uses {
			// With the option Kind, a choice may have lost its options.
			if use.role != build.OptionRole || (b.Options.Kind != "text" && b.Options.Kind != "number") {
				build.AddRole(&b.Lines[use.number-1], use.role, len(b.Clues))
			}
		}
	}
	return nil
}
