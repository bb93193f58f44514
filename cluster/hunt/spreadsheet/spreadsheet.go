// Package spreadsheet has the rules for every file of delimited text that Cairn writes for a spreadsheet.
package spreadsheet

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/language"
	"golang.org/x/text/message"
)

// A spreadsheet can start a formula at the start of a cell. If it expects another delimiter than the file has, it does
// not notice the quotes, and cells also start after that delimiter and after line breaks
// (https://owasp.org/www-community/attacks/CSV_Injection).
const (
	cellStart    = `(^|[,;\n\r])`
	formulaStart = `('*[\t"\pZ\p{Cf}]*[-=+@＝＋－＠])`
)

var (
	formula        = regexp.MustCompile(cellStart + formulaStart)
	escapedFormula = regexp.MustCompile(cellStart + `'` + formulaStart)
)

// Escape inserts an apostrophe wherever a spreadsheet could start a formula in a cell of a file with the given
// delimiter. Apostrophes that are already there get another one, so that Unescape restores the text.
func Escape(text string, delimiter rune) string {
	// A table can have millions of cells, and ContainsAny is slow for a set that is not ASCII.
	mayHaveWideSign := strings.Contains(text, "\xEF") // the first byte of each
	if !strings.ContainsAny(text, "-=+@") && !mayHaveWideSign {
		return text
	}

	// Ids, codes, times and links have hyphens, but begin with a letter or a digit, and can only be one cell.
	first, _ := utf8.DecodeRuneInString(text)
	if (unicode.IsLetter(first) || unicode.IsDigit(first)) && !strings.ContainsAny(text, ",;\n\r") {
		return text
	}

	var out strings.Builder
	done := 0
	for _, match := range formula.FindAllStringSubmatchIndex(text, -1) {
		at := match[3]
		// A spreadsheet that splits at the file's own commas notices the quotes, so "1, -2" is one cell.
		if isQuoted := delimiter == ',' && text[match[2]:at] == ","; isQuoted && text[at] != '\'' {
			continue
		}
		out.WriteString(text[done:at])
		out.WriteByte('\'')
		done = at
	}
	return out.String() + text[done:]
}

// Unescape undoes Escape, also if the file was saved with another delimiter in between.
func Unescape(cell string) string { return escapedFormula.ReplaceAllString(cell, "$1$2") }

// Delimiter returns the character at which Excel splits a CSV file for the users of a language, such as de or es-MX.
// That is the list separator of Windows: a semicolon where numbers have a decimal comma, and also in Switzerland and
// Liechtenstein. For the zero Tag it is the comma of RFC 4180.
func Delimiter(lang language.Tag) rune {
	region, _ := lang.Region()
	isSwiss := region.String() == "CH" || region.String() == "LI"
	if isSwiss || strings.Contains(message.NewPrinter(lang).Sprint(0.5), ",") {
		return ';'
	}
	return ','
}
