package decode

import (
	"iter"
	"strings"
	"unicode"
)

// Mask returns a text of the same length, in which underscores replace whatever stands in brackets or quotation marks.
// A sign that remains may separate two values, whereas the bar in "S(3|4)" is content.
func Mask(text string) string {
	ends := map[int]int{} // the offset of each closing sign, by that of its opening sign
	var open []int
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '(' || c == '[' || c == '{':
			open = append(open, i)
		case (c == ')' || c == ']' || c == '}') && len(open) > 0:
			ends[open[len(open)-1]], open = i, open[:len(open)-1]
		case c == '"' && len(open) == 0 && (i == 0 || !unicode.IsDigit(rune(text[i-1]))): // 5" is five inches
			ends[i] = i + 1 + strings.IndexByte(text[i+1:], '"')
			i = ends[i]
		}
	}

	masked := []byte(text)
	for i := 0; i < len(masked); i++ {
		for end := ends[i]; i+1 < end; i++ {
			masked[i+1] = '_'
		}
	}
	return string(masked)
}

// Split yields the trimmed parts of a text between the separators that Mask leaves.
func Split(text, separator string) iter.Seq[string] {
	return func(yield func(string) bool) {
		masked := text
		if strings.Contains(text, separator) {
			masked = Mask(text)
		}

		from := 0
		for part := range strings.SplitSeq(masked, separator) {
			if !yield(strings.TrimSpace(text[from : from+len(part)])) {
				return
			}
			from += len(part) + len(separator)
		}
	}
}
