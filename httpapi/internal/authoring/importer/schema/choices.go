package schema

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/rest"
)

// Choices are the organizer's answers to what a table leaves open. The zero value answers nothing.
type Choices struct {
	// Columns has meanings by the letters of their columns. Any entry also confirms the other columns: those with a
	// known header keep their meaning, and the rest are left out.
	Columns map[string]Meaning
	// Sheet is the name of a workbook's sheet.
	Sheet string
	// HeaderRow is the number of the row that names the columns, or NoHeader. If it is 0, known names are looked for.
	HeaderRow int
	// Separator divides the answers or the options in one cell. It may be NoSeparator.
	Separator string
	// Skip has the numbers of the rows that are left out.
	Skip []int
}

const (
	// NoHeader means that the first row is a clue or a team already.
	NoHeader = -1
	// NoSeparator means that a cell is one answer, whatever it contains.
	NoSeparator = "none"
	// Separator is the meaning under which a row carries Choices.Separator. No column has it.
	Separator Meaning = "separator"

	// maxSkipped limits Choices.Skip, which is searched for every row.
	maxSkipped = 1000
)

// WrittenChoices are Choices as flags and parameters have them.
type WrittenChoices struct {
	Columns   string // such as "C=answer,D=wrong_option"
	Sheet     string
	HeaderRow string // "0" for no header
	Separator string
	Skip      string // such as "2,17"
}

// validSeparator matches up to three signs. A letter or a stray byte would divide words, and each row carries a copy.
var validSeparator = lazyregexp.New(`^[^\pL\pM\pN\x{fffd}]{0,3}$`)

// Parse returns the choices for a table whose columns can have the given meanings. The error is Invalid.
func (w WrittenChoices) Parse(meanings []Meaning) (c Choices, err error) {
	c = Choices{Sheet: w.Sheet, Separator: w.Separator}
	if c.Columns, err = parseColumns(w.Columns, meanings); err != nil {
		return c, err
	}

	if w.Separator != NoSeparator && !validSeparator.MatchString(w.Separator) {
		return c, decode.Invalid("the separator must be up to three signs, such as ; or //, or the word none")
	}

	if w.HeaderRow != "" {
		row, err := parseRowNumber(w.HeaderRow)
		if err != nil {
			return c, err
		}
		c.HeaderRow = cmp.Or(row, NoHeader)
	}

	for text := range strings.FieldsSeq(strings.ReplaceAll(w.Skip, ",", " ")) {
		row, err := parseRowNumber(text)
		if err != nil {
			return c, err
		}
		if c.Skip = append(c.Skip, row); len(c.Skip) > maxSkipped {
			return c, decode.Invalid("at most %d rows can be left out; remove them from the file", maxSkipped)
		}
	}
	return c, nil
}

func parseRowNumber(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		return 0, decode.Invalid("%s is not the number of a row", decode.Quote(text))
	}
	return n, nil
}

func parseColumns(list string, meanings []Meaning) (map[string]Meaning, error) {
	columns := map[string]Meaning{}
	for entry := range strings.FieldsFuncSeq(list, func(c rune) bool { return c == ',' || c == ' ' }) {
		letter, meaning, _ := strings.Cut(entry, "=")
		letter = strings.ToUpper(letter)
		if i := ColumnIndex(letter); i < 0 || i >= MaxColumns || !slices.Contains(meanings, meaning) {
			return nil, decode.Invalid(
				"%s is not a column's letter with a meaning, as in C=ignore; the meanings are %s",
				decode.Quote(entry), strings.Join(meanings, ", "),
			)
		}
		columns[letter] = meaning
	}
	return columns, nil
}

// The values of rest.ImportTable.Ask, which are the names of the parameters that answer them.
const (
	AskColumns    = "columns"
	AskHeaderRow  = "header_row"
	AskFirstStart = "first_start"
)

// Asks reports whether a table has open questions, which make the result of its import provisional. table may be nil.
func Asks(table *rest.ImportTable) bool { return table != nil && len(table.Ask) > 0 }
