package document

import (
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/message"
)

// MaxAnswerText limits the text that a node normalizes whenever it compiles a hunt, in the units of answerText. The
// size of the file does not bound that: one character may decompose into 18, and 256 answers may share a code.
const MaxAnswerText = 1 << 20

// asciiPerUnit is how many bytes of a text in ASCII count as one, because such a text needs no Unicode tables.
const asciiPerUnit = 16

// checkAnswerText applies MaxAnswerText.
func (d *Document) checkAnswerText() error {
	if d.answerText() <= d.withMargin(MaxAnswerText) {
		return nil
	}
	return Problems{{
		Path:   "clues",
		Detail: message.Plain("the answers and codes have too much text; use fewer or shorter ones"),
	}}.err()
}

// answerText returns the sum of normalizedSize over the answers and nudges in each language. The code of a station
// counts for each use.
func (d *Document) answerText() (size int) {
	codes := make(map[string]int, len(d.Stations))
	for _, s := range d.Stations {
		codes[s.ID] = normalizedSize(s.Code)
	}

	for i := range d.Clues {
		c := &d.Clues[i]
		for _, station := range c.Stations() {
			size += codes[station]
		}
		for _, mark := range c.Marks {
			size += normalizedSize(mark.Answer, mark.InsteadOf)
		}
		for _, list := range [][]answer.Answer{c.Answers, c.Nudges} {
			for _, a := range list {
				size += normalizedSize(a.Value) + normalizedSize(a.Translations...)
				size += (1 + len(a.Translations)) * normalizedSize(a.Ignore...)
			}
		}
	}
	return size
}

// normalizedSize returns the bytes of texts in the form NFKD, but see asciiPerUnit.
func normalizedSize(texts ...string) (size int) {
	for _, text := range texts {
		if utf8.RuneCountInString(text) == len(text) {
			size += len(text) / asciiPerUnit
			continue
		}
		for i, c := range text {
			size += max(utf8.RuneLen(c), len(norm.NFKD.PropertiesString(text[i:]).Decomposition()))
		}
	}
	return size
}
