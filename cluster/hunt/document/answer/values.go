package answer

import (
	"slices"
	"strconv"
	"strings"
)

// Some values have several notations: "2.50" is "2.5", "9:30 pm" is "21:30", and "World War II" is "World War 2". A
// text with such a value is read twice, as it was written and in a canonical notation. An answer with `typos: 0`, such
// as the version "3.10", is compared only as it was written.

// canonical returns tokens in the canonical notation, or nil if they have it already. groupMark is the thousands
// separator with which they were read.
func (r *textReader) canonical(tokens []token, groupMark byte) (rewritten []token) {
	if !r.forgiving || r.normalize != Loose { // the other normalizations drop points and colons
		return nil
	}

	for i := 0; i < len(tokens); {
		t := tokens[i]
		value, used := timeOfDay(tokens[i:])
		switch {
		case value != "":
		case t.kind == digitsToken:
			value = r.shortDecimal(&t, groupMark)
		case i > 0 && t.gap == spaceGap && isWholeWord(&tokens[i-1]):
			value = romanValue(t.text)
		}

		if differs := value != t.text || used > 1; value != "" && differs {
			if rewritten == nil {
				rewritten = append(r.buffers.newTokens(len(tokens)), tokens[:i]...)
			}
			t = token{text: value, meaning: value, kind: digitsToken, gap: t.gap}
		}
		if rewritten != nil {
			rewritten = append(rewritten, t)
		}
		i += max(used, 1)
	}
	return rewritten
}

// shortDecimal returns a decimal without its trailing zeros, or "" if it has none.
func (r *textReader) shortDecimal(t *token, groupMark byte) string {
	whole, fraction, _ := strings.Cut(t.meaning, ".")
	if !strings.HasSuffix(fraction, "0") || !onlyDigits(fraction) || !onlyDigits(strings.TrimPrefix(whole, "-")) {
		return ""
	}

	// In an English hunt with a German translation, "1,000" is also read as a decimal. It must not pass for 1.
	// Notation.marksOf has already ruled that reading out.
	inFirstLanguage := len(r.vocabulary) > 0 && groupMark == r.vocabulary[0].groupMark
	if !inFirstLanguage && !r.notation.isNatural() && ambiguousNumber.MatchString(t.text) {
		return ""
	}
	return strings.TrimSuffix(strings.TrimRight(t.meaning, "0"), ".")
}

// afterTime are the words that make a time of day even of "9" or "9.30".
var afterTime = strings.Fields("am pm uhr oclock")

// timeOfDay returns the time with which some tokens begin, such as "9:05" or "21:05:30", and counts its tokens. It
// returns "" and 0 if there is none.
func timeOfDay(tokens []token) (clock string, used int) {
	if !tokens[0].isCardinal() {
		return "", 0
	}

	clock, used = tokens[0].meaning, 1
	suffix := ""
	switch {
	case len(tokens) > 1 && slices.Contains(afterTime, tokens[1].text):
		suffix, used = tokens[1].text, 2
	case len(tokens) > 2 && len(tokens[1].text) == 1 && slices.Contains(afterTime, tokens[1].text+tokens[2].text):
		suffix, used = tokens[1].text+tokens[2].text, 3 // "p.m."
	case len(tokens) > 2 && tokens[1].text == "h" && tokens[2].kind == digitsToken:
		clock, used = clock+":"+tokens[2].text, 3 // "9h30"
	case !strings.Contains(clock, ":"):
		return "", 0
	}
	if !strings.Contains(clock, ":") {
		clock = strings.Replace(clock, ".", ":", 1) + ":00"
	}

	hours, rest, _ := strings.Cut(clock, ":")
	minutes, seconds, hasSeconds := strings.Cut(rest, ":")
	isBelow60 := func(part string) bool { return len(part) == 2 && onlyDigits(part) && part < "60" }
	if len(hours) > 2 || !onlyDigits(hours) || !isBelow60(minutes) || (hasSeconds && !isBelow60(seconds)) {
		return "", 0
	}

	hour, _ := strconv.Atoi(hours)
	switch {
	case hour > 24:
		return "", 0
	case suffix == "am" && hour == 12:
		hour = 0
	case suffix == "pm" && hour < 12:
		hour += 12
	}
	return strconv.Itoa(hour) + ":" + strings.TrimSuffix(rest, ":00"), used
}

var romanOnes = []string{"", "i", "ii", "iii", "iv", "v", "vi", "vii", "viii", "ix"}

// romanValue returns the digits of a Roman numeral below 30, or "". An X by itself is more often a letter, as in
// "Malcolm X".
func romanValue(word string) string {
	rest := strings.TrimLeft(word, "x")
	tens, ones := len(word)-len(rest), slices.Index(romanOnes, rest)
	if ones < 0 || tens > 2 || word == "x" {
		return ""
	}
	return strconv.Itoa(10*tens + ones)
}
