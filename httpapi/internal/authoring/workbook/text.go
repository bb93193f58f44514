package workbook

import (
	"cmp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/xuri/excelize/v2"

	"cairn/cluster/hunt/lazyregexp"
)

func plainText(text string) Cell { return Cell{Shown: text, Value: text} }

// richText joins the differently formatted runs of a text. A run without a font has that of its cell.
func richText(runs []excelize.RichTextRun, cellFont excelize.Font) Cell {
	var whole, kept strings.Builder
	cell := Cell{Bold: true}
	for _, run := range runs {
		font := cmp.Or(run.Font, &cellFont)
		text := unescape(run.Text)

		// Letting a whole cell sit higher or lower does not change its meaning.
		if len(runs) > 1 {
			var uncertain bool
			text, uncertain = shift(text, font.VertAlign)
			cell.Uncertain = cell.Uncertain || uncertain
		}

		whole.WriteString(text)
		switch {
		case strings.TrimSpace(text) == "":
		case font.Strike:
			cell.Struck = true
			continue
		case !font.Bold:
			cell.Bold = false
		}
		kept.WriteString(text)
	}

	cell.Shown = kept.String()
	if strings.TrimSpace(cell.Shown) == "" {
		cell.Shown, cell.Bold = whole.String(), false
	}
	cell.Value = cell.Shown
	return cell
}

// shiftable are the characters that have the raised and lowered forms below, in the same order.
const (
	shiftable = "0123456789+-() −"
	raised    = "⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁽⁾ ⁻"
	lowered   = "₀₁₂₃₄₅₆₇₈₉₊₋₍₎ ₋"
)

// raisedByCustom matches what means the same on the baseline: the endings of 1st and XIXe, and signs such as ®.
var raisedByCustom = lazyregexp.New(`^(?:st|nd|rd|th|e|er|re|ère|ème|[^\pL\d]*)[\s.,]*$`)

// shift writes a raised or lowered run as plain text, so that ten squared is 10² and not 102. An exponent for which
// there are no such characters becomes ^x or ^(n+1), which is uncertain.
func shift(text, alignment string) (shifted string, uncertain bool) {
	var forms []rune
	switch alignment {
	case "superscript":
		forms = []rune(raised)
	case "subscript":
		forms = []rune(lowered)
	default:
		return text, false
	}

	switch {
	case strings.Trim(text, shiftable) == "":
		// Only the last character of shiftable has several bytes, so an offset in it is also an index of forms.
		return strings.Map(func(c rune) rune { return forms[strings.IndexRune(shiftable, c)] }, text), false
	case alignment == "subscript", raisedByCustom.MatchString(text):
		return text, false
	case utf8.RuneCountInString(strings.TrimSpace(text)) == 1:
		return "^" + text, true
	}
	return "^(" + text + ")", true
}

// escapedCharacter matches how a character that XML cannot hold is stored, such as the carriage return _x000D_.
var escapedCharacter = lazyregexp.New(`_x[0-9A-Fa-f]{4}_`)

// unescape restores those characters, which excelize does neither in runs nor in the results of formulas.
func unescape(s string) string {
	return escapedCharacter.ReplaceAllStringFunc(s, func(match string) string {
		c, _ := strconv.ParseUint(match[2:6], 16, 16)
		return string(rune(c))
	})
}
