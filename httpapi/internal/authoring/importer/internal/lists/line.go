package lists

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// role is what the notation at the start of a line makes it.
type role int

const (
	plainLine    role = iota
	namedLine         // "Question 3:" or "Q:"
	numberedLine      // "3."
	bulletLine        // "-"
	optionLine        // "b)"
	labeledLine       // "Answer:" or "Hint:"
	headingLine       // "# Sports" or "Round 2"
	keyLine           // "Answers"
)

// hidingPlace is the meaning of a label such as "Hiding place:".
const hidingPlace schema.Meaning = "hiding_place"

// listLine is a line that is not blank. Options and labels that share a line are split into several.
type listLine struct {
	number     int   // in the source, from 1
	joined     []int // the numbers of other lines that are part of it, such as the rest of a wrapped option
	role       role
	whole      string         // with its notation
	text       string         // without it
	ordinal    int            // of an item or an option, from 1
	meaning    schema.Meaning // of a label
	right      bool           // it is marked as the right option
	afterBlank bool
}

var (
	namedStart = pattern(`^#?`, itemWord, `\.? ?(?:(?:#|n[°º] ?)?([\d٠-٩０-９]{1,3})問?(?:\s*[.:：)–—-]+|\s|$)|`,
		`(?:`, countingWord, `)? ?[:：])\s*|^(?:[FP]:|Q[.)]|#Q) `)
	numberedStart = lazyregexp.New(`^[(#]?(\d{1,3})(?:\\?\.?[)）]\s*|\\?(?:[.:-]|\.-)(?:\s+|$)|\t|[．、])|` +
		`^(\d{1,3})(?:\.-?| ?[–-] ?)([\pL¿"“])`)
	bulletStart = lazyregexp.New(`^(?:[-*+–—]\s+(?:\[[ xX]\])?|\[[ xX*]?\]|[•●◦▪·☐□❏]|_{2,})\s*`)
	optionStart = lazyregexp.New(`^(?:[-•] |\* )?(?:\[[ xX]\] )?[*✓✔✅]? ?` +
		`[(\[]?([a-hA-H])(?:\.?[)\]）]\s*|(?:[.:]| -)\s+)`)
	markedStart = lazyregexp.New(`^(?:[-*] )?\[[xX*]\]|^\*\S|^[✓✔✅]`)
	markedEnd   = pattern(`\s*(?:[*✓✔✅]\x{fe0f}?|[(–-] ?(?:correct[ae]?|correct answer|richtig)\)?)$`)
	bold        = lazyregexp.New(`\B\*\*(\S(?:.*?\S)?)\*\*`) // but not in 2**3 + 3**2
	inBrackets  = lazyregexp.New(`^[(（]([^()]+)[)）]$`)
	ruler       = lazyregexp.New(`^(?:[-=_*~#—] ?){3,}$`)

	keyHeading  = pattern(`^(?:[\pL\d]+ ){0,3}(?:`, answersLabel, `|^key)\s*(?:[:：]\s*(.*))?$`)
	labelInLine = pattern(`[.?!？。)"”…]()\s*[(\[–—-]?\s*(?:`, build.AnswerLabel, `|`, hintLabel, `)\s?[:：]|`,
		`[\pL\d]()(?:\s{2,}| \()`, build.AnswerLabel, `\s?:|\?() A: `)
	innerOption = lazyregexp.New(`(?:^|\s)\*?\(?([a-hA-H])(?:\.?\)|\.\s)`)

	// shortAnswerLabel matches "A:", unless that has turned out to be the first of several options.
	shortAnswerLabel = lazyregexp.New(`^(?:[AR]\d* ?[.:]\s|[AR]\d*:|a: |ج[\d٠-٩]*:|->|=>|[→=])\s*`)

	labels = []struct {
		meaning schema.Meaning
		start   *lazyregexp.Regexp
	}{
		{schema.Answer, label(build.AnswerLabel + `(?: ?\d+)?`)},
		{schema.Hint, label(hintLabel)},
		{schema.Solution, label(explanationLabel)},
		{hidingPlace, label(hidingLabel)},
		{schema.Position, label(positionLabel)},
		{schema.Points, label(build.PointsWord)},
	}
)

// label returns the pattern for a word with a colon or a dash at the start of a line.
func label(word string) *lazyregexp.Regexp {
	return pattern(`^`, decoration, word, `(?:\.?\s*[:：=]-?|\s?[–—-]\s|\. |は| is: )\s*`)
}

// sourceLines returns all lines of a text, as an editor counts them.
func sourceLines(text string) []string {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\u00a0", " ", "\u200b", "").Replace(text)
	return strings.Split(strings.TrimSuffix(text, "\n"), "\n")
}

// splitLines returns the lines of a list with their roles. The error is TooLarge.
func splitLines(source []string) (lines []listLine, _ error) {
	afterBlank := true
	for i, written := range source {
		if utf8.RuneCountInString(written) > MaxListLine {
			return nil, fsm.Errorf(fsm.TooLarge,
				"line %d has more than %d characters; put each clue on a line of its own", i+1, MaxListLine)
		}
		if written = strings.TrimSpace(written); written == "" || ruler.MatchString(written) {
			afterBlank = true
			continue
		}

		parts := splitLine(bold.ReplaceAllString(written, "$1"))
		for _, part := range parts {
			l := parseLine(part)
			l.number, l.afterBlank, afterBlank = i+1, afterBlank, l.role == headingLine
			l.right = l.right || (len(parts) == 1 && strings.HasSuffix(written, "**"))
			lines = append(lines, l)
		}
		if len(lines) > MaxListLines {
			return nil, errManyLines
		}
	}

	findShortLabels(lines)
	findBareKeys(lines)
	return lines, nil
}

// splitLine separates the options and the labels in a line such as "Sky? a) red b) blue. Answer: b".
func splitLine(text string) (parts []string) {
	if keyHeading.MatchString(text) {
		return []string{text}
	}

	var labeled []string
	if m := labelInLine.FindStringSubmatchIndex(text); m != nil && !hasOptionsAfter(text, m[1]) {
		at := max(m[2], m[4], m[6])
		text, labeled = text[:at], []string{text[at:]}
	}

	// The letters must follow each other, and begin with "a" unless the line begins with an option.
	var starts []int
	next := 1
	for _, m := range innerOption.FindAllStringSubmatchIndex(text, 2*schema.MaxLetterOptions) {
		if n := schema.OrdinalOf(strings.ToLower(text[m[2]:m[3]])); n == next || m[0] == 0 {
			starts, next = append(starts, m[0]), n+1
		}
	}
	from := 0
	for _, start := range starts {
		if len(starts) > 1 && start > 0 {
			parts, from = append(parts, strings.TrimRight(text[from:start], ",; ")), start
		}
	}
	return slices.Concat(parts, []string{text[from:]}, labeled)
}

// hasOptionsAfter reports whether a line goes on as in "A: red B: blue", so that "A:" is no label.
func hasOptionsAfter(text string, at int) bool { return strings.Contains(text[at:], " B: ") }

// parseLine returns what a line is, as far as its own text shows that.
func parseLine(text string) listLine {
	text = strings.TrimSpace(text)
	l := listLine{whole: text, text: text, right: markedStart.MatchString(text)}
	if rest := strings.TrimLeft(text, "#"); strings.HasPrefix(rest, " ") {
		text = strings.TrimSpace(rest)
		l.role, l.text = headingLine, text
	}

	if m := namedStart.FindStringSubmatch(text); m != nil {
		l.role, l.text, l.ordinal = namedLine, text[len(m[0]):], decode.Digits(m[1])
		return l
	}
	for _, label := range labels {
		if start := label.start.FindString(text); start != "" {
			l.role, l.meaning, l.text = labeledLine, label.meaning, text[len(start):]
			if strings.ContainsAny(start, "([（【") {
				l.text = strings.TrimRight(l.text, ")]）】")
			}
			return l
		}
	}

	if m := numberedStart.FindStringSubmatch(text); m != nil {
		l.role, l.text, l.ordinal = numberedLine, m[3]+text[len(m[0]):], decode.Digits(m[1]+m[2])
	} else if m := optionStart.FindStringSubmatch(text); m != nil {
		l.role, l.text, l.ordinal = optionLine, text[len(m[0]):], schema.OrdinalOf(strings.ToLower(m[1]))
	} else if start := bulletStart.FindString(text); start != "" {
		l.role, l.text = bulletLine, text[len(start):]
	} else if m := keyHeading.FindStringSubmatch(text); m != nil {
		l.role, l.text = keyLine, m[1]
	} else if m := inBrackets.FindStringSubmatch(text); m != nil && !isRemark(m[1]) {
		l.role, l.meaning, l.text = labeledLine, schema.Answer, m[1]
	} else if _, isPlace := build.FindPlace(text); isPlace && build.Link.FindString(text) == text {
		l.role, l.meaning = labeledLine, schema.Position
	} else if decode.IsQuestion(text) && l.role == headingLine {
		l.role = plainLine
	} else if !decode.IsQuestion(text) && (roundHeading.MatchString(text) || pointsHeading.MatchString(text)) {
		l.role = headingLine
	}
	return l
}

// isRemark reports whether a text in parentheses is no answer, as "5 letters" and "2 marks" are.
func isRemark(text string) bool {
	return remark.MatchString(text) || pointsHeading.MatchString(text)
}

// findShortLabels decides whether "A:" or "A." is an answer. It is an option if "B" is the next letter.
func findShortLabels(lines []listLine) {
	nextOption := 0
	for i, l := range slices.Backward(lines) {
		isOption := l.role == optionLine && nextOption == 2
		if start := shortAnswerLabel.FindString(l.whole); start != "" && !isOption && l.role != labeledLine {
			lines[i].role, lines[i].meaning, lines[i].text = labeledLine, schema.Answer, l.whole[len(start):]
		}
		if l.role == optionLine {
			nextOption = l.ordinal
		}
	}
}

// findBareKeys recognizes the last line of a choice as its answer, if it only repeats an option or its letter.
func findBareKeys(lines []listLine) {
	firstOption := len(lines)
	for i, l := range lines {
		if l.role == optionLine && l.ordinal == 1 && (i <= firstOption || lines[firstOption].text != l.text) {
			firstOption = i
		} else if l.asks() {
			firstOption = i + 1
		}

		n := i - firstOption
		if n < 2 || n > schema.MaxLetterOptions || l.role == labeledLine ||
			slices.ContainsFunc(lines[firstOption:i], listLine.isAnswer) {
			continue
		}
		endsItem := i+1 == len(lines) || lines[i+1].afterBlank || decode.IsQuestion(lines[i+1].text) ||
			(lines[i-1].role == optionLine && lines[i+1].role != optionLine && lines[i+1].role != labeledLine)
		repeats := slices.ContainsFunc(lines[firstOption:i], func(option listLine) bool {
			return option.whole == l.whole || option.text == l.whole
		})
		if isLetter := len(l.whole) == 1 && (schema.IsBare(l.whole) || l.whole == "0"); endsItem &&
			(repeats || isLetter) {
			lines[i].role, lines[i].meaning, lines[i].text = labeledLine, schema.Answer, l.whole
		}
	}
}

func (l listLine) isAnswer() bool { return l.meaning == schema.Answer }

// asks reports whether the line ends with a question mark.
func (l listLine) asks() bool {
	last, _ := utf8.DecodeLastRuneInString(l.text)
	return decode.IsQuestion(string(last))
}

// endsSentence reports whether the line ends with a period or a similar mark.
func (l listLine) endsSentence() bool {
	last, _ := utf8.DecodeLastRuneInString(strings.TrimRight(l.text, `"”»)`))
	return strings.ContainsRune(".!?。！？؟", last)
}

// beginsInLowerCase reports whether the first character of the line is a small letter.
func (l listLine) beginsInLowerCase() bool {
	first, _ := utf8.DecodeRuneInString(l.text)
	return unicode.IsLower(first)
}

// isShort reports whether the line could be a heading or an answer, and is no sentence.
func (l listLine) isShort() bool {
	return wordCount(l.text) <= maxShortWords && !decode.IsQuestion(l.text) &&
		strings.TrimRight(l.text, ".,;!。") == l.text
}

// WithoutMarker returns a line without its number, letter or bullet. A bare number before a tab is a cell, and stays.
func WithoutMarker(text string) string {
	l := parseLine(text)
	if first, _, _ := strings.Cut(l.whole, "\t"); l.role == namedLine || decode.Digits(first) > 0 {
		return l.whole
	}
	return l.text
}

// HasAnswerLines reports whether several of the first lines of a text begin with a label such as "ANSWER:".
func HasAnswerLines(text string) bool {
	lines := strings.Split(text[:min(len(text), 8<<10)], "\n")
	return countIf(lines, labels[0].start.MatchString) > 1
}

// wordCount counts the words of a text. Japanese has no blanks, so its bytes are counted.
func wordCount(text string) int { return max(len(strings.Fields(text)), len(text)/15) }

func countIf[T any](list []T, holds func(T) bool) (n int) {
	for _, element := range list {
		if holds(element) {
			n++
		}
	}
	return n
}

// most reports whether something holds for more than half of a list.
func most[T any](list []T, holds func(T) bool) bool { return 2*countIf(list, holds) > len(list) }
