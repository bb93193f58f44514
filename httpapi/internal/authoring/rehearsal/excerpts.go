package rehearsal

import (
	"slices"
	"strings"
	"unicode"

	"cairn/cluster/hunt/lazyregexp"
)

// excerpts are the parts of a text that a team might copy into the field for its answer.
//
// Many tasks contain their answer for a good reason: "Is it red or blue?", a list of options, or a long passage to
// search. So the less an excerpt stands out, the less it takes to leave it out.
type excerpts struct {
	labeled []string   // what follows a word such as "Answer:"
	setOff  []string   // whole sentences, and what is in brackets or after a colon or a dash
	prose   [][]string // the words of each of those, in a short text
}

// maxProseWords is the length of a text beyond which finding a word in it is a task of its own.
const maxProseWords = 60

var (
	// answerLabel captures the rest of a paragraph that announces an answer, in English, German, Spanish or French.
	answerLabel = lazyregexp.New(`(?im)(?:^a|\b(?:answers?|answer key|solutions?|antwort(?:en)?|lösung(?:en)?|` +
		`respuestas?|soluci(?:ón|ones)|réponses?))(?:\s*[:=]|\s(?:is|ist|lautet|es|est)\b:?)\s*(.+(?:\n.+)*)`)
	// secondOption matches what shows that an "A:" does not stand for "Answer:".
	secondOption = lazyregexp.New(`(?i)\sb\s*:`)
	// markup matches the targets of links and images, and the marks of emphasis, none of which a team sees.
	markup = lazyregexp.New("\\]\\([^)\n]*\\)|[*`~]")
	// listMarker matches a bullet, or a number or a letter as in "1." and "b)".
	listMarker = lazyregexp.New(`(?m)^[\t ]*(?:[-+•]|\d{1,3}[.)])\s|(?:^|\s)\(?[a-hA-H1-9]\)\s`)
	// itemEnd separates the items of an answer key.
	itemEnd = lazyregexp.New(`[\n;]|[,.!?](?:\s|$)|\)\s`)
	// sentenceEnd separates the parts of a text that stand by themselves. A colon needs a space, unlike that of 10:30.
	sentenceEnd = lazyregexp.New(`[\n()\[\]?¿？。：|]|[.!:](?:\s|$)|\s(?:[-–—]|[-=]>|→)\s`)
	// alternatives matches a sentence that offers a choice, with a word for "or" or as a list with commas.
	alternatives = lazyregexp.New(`(?i)\s(?:or|oder|o|u|ou|oppure|/)\s|,.*,`)
)

// excerptsOf returns the excerpts of a title or of a text in Markdown. It takes linear time.
func excerptsOf(text string) (e excerpts) {
	e.labeled = labeledExcerpts(text)
	hasBullets := strings.Count("\n"+text, "\n* ") > 1
	text = markup.ReplaceAllString(text, " ")
	if hasBullets || listsOptions(text) {
		return e
	}

	// A single marker is the number of the question, as in "3. What is 1 + 2?".
	text = listMarker.ReplaceAllString(text, "\n")
	e.setOff = appendTrimmed(nil, sentenceEnd.Split(text, -1)...)
	if len(strings.Fields(text)) > maxProseWords {
		return e
	}
	for _, sentence := range e.setOff {
		if !alternatives.MatchString(sentence) {
			e.prose = append(e.prose, strings.Fields(sentence))
		}
	}
	return e
}

// labeledExcerpts returns what a text announces as an answer, and the items of an answer key.
func labeledExcerpts(text string) (list []string) {
	for _, match := range answerLabel.FindAllStringSubmatch(markup.ReplaceAllString(text, " "), -1) {
		paragraph := match[1]
		if secondOption.MatchString(paragraph) { // "A: oak" and "B: plum" are options
			continue
		}
		firstLine, _, _ := strings.Cut(paragraph, "\n")
		list = appendTrimmed(list, firstLine)

		// "Answer: yes, no or maybe" says what kind of answer is wanted.
		if !alternatives.MatchString(firstLine) {
			list = appendTrimmed(list, itemEnd.Split(listMarker.ReplaceAllString(paragraph, "\n"), -1)...)
		}
	}
	return slices.Compact(list)
}

// listsOptions reports whether a text has a list, a table, or several lines of a few words each.
func listsOptions(text string) bool {
	const fewWords = 3
	shortLines := 0
	for line := range strings.Lines(text) {
		if words := len(strings.Fields(line)); (words > 0 && words <= fewWords) || strings.HasPrefix(line, "|") {
			shortLines++
		}
	}
	return shortLines > 2 || len(listMarker.FindAllStringIndex(text, 2)) > 1
}

// appendTrimmed appends the texts that are not empty without the punctuation around them.
func appendTrimmed(list []string, texts ...string) []string {
	for _, text := range texts {
		if text = trimPunctuation(text); text != "" {
			list = append(list, text)
		}
	}
	return list
}

// trimPunctuation keeps a minus, and the braces of a flag.
func trimPunctuation(text string) string {
	return strings.TrimFunc(text, func(r rune) bool {
		return unicode.IsSpace(r) || (unicode.IsPunct(r) && !strings.ContainsRune("-{}", r))
	})
}
