package importer

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"pgregory.net/rapid"

	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/authoring/merge"
)

// A generated table is a list of columns. The first value of a column is its name, and the others are strings or ints.
type generatedTable [][]any

var answerWords = []string{
	"cow", "Zürich", "café", "Salt and pepper", "O’Neil", "red panda", "Oslo", "violin", "Jupiter", "tulip", "maple",
}

// drawTable generates a quiz in one of its layouts, or a table of challenges.
func drawTable(t *rapid.T) (table generatedTable) {
	rows := rapid.IntRange(1, 6).Draw(t, "rows")
	add := func(name string, cell func(row int) any) {
		column := []any{name}
		for row := range rows {
			column = append(column, cell(row))
		}
		table = append(table, column)
	}
	oneOf := func(values ...string) string { return rapid.SampledFrom(values).Draw(t, "value") }

	var words [][]string // of each row
	for range rows {
		words = append(words, rapid.Permutation(answerWords).Draw(t, "words"))
	}
	add(oneOf("Question", "Description", "Frage"), func(row int) any {
		return fmt.Sprintf(oneOf("What is number %d?", "In Rome, who was no. %d?", `Who said "%d"; and où?`), row+11)
	})
	add(oneOf("Points", "Value"), func(int) any { return rapid.SampledFrom([]int{1, 50, 1000, 2500}).Draw(t, "n") })
	if rapid.Bool().Draw(t, "has rounds") {
		add("Category", func(int) any { return oneOf("Web", "Música") })
	}
	if rapid.Bool().Draw(t, "has hints") {
		add("Hint", func(int) any { return oneOf("", "Look up, then left.") })
	}

	switch layout := oneOf("typed", "letter", "text", "wrong options", "challenges"); layout {
	case "typed":
		add(oneOf("Answer", "Correct answer", "Lösung"), func(row int) any { return words[row][0] })
	case "letter", "text":
		prefix := oneOf("Option ", "Answer ", "")
		for i, letter := range "ABC" {
			add(prefix+string(letter), func(row int) any { return words[row][i] })
		}
		add("Correct answer", func(row int) any {
			right := rapid.IntRange(0, 2).Draw(t, "key")
			return map[string]string{"letter": "ABC"[right : right+1], "text": words[row][right]}[layout]
		})
	case "wrong options":
		for i, name := range []string{"Correct answer", "Incorrect answer 1", "Incorrect answer 2"} {
			add(name, func(row int) any { return words[row][i] })
		}
	default:
		add("Name", func(row int) any { return fmt.Sprint("Level ", row+21) })
		add(oneOf("Flag", "Flags"), func(int) any { return oneOf("flag{a,b}", "Tulip_Garden", "CTF{é;1}") })
		add("State", func(int) any { return oneOf("visible", "hidden") })
	}
	return table
}

// drawVariant returns the rows of a table as another person would type them.
func drawVariant(t *rapid.T, table generatedTable, spellsNumbers bool) (rows [][]any) {
	if rapid.Bool().Draw(t, "has an extra column") {
		name := rapid.SampledFrom([]string{"Remarks", "Author", "Last changed"}).Draw(t, "extra")
		value := rapid.SampledFrom([]any{"ask Kim", "03.05.2030", "2030-05-03", 7}).Draw(t, "extra value")
		table = append(slices.Clone(table), append([]any{name}, slices.Repeat([]any{value}, len(table[0])-1)...))
	}
	rows = rowsOfTable(rapid.Permutation(table).Draw(t, "order"))

	respell := rapid.SampledFrom([]func(string) string{
		strings.Clone, strings.ToUpper, strings.ToLower, strings.NewReplacer(" ", "_").Replace,
	}).Draw(t, "case")
	for i, name := range rows[0] {
		rows[0][i] = respell(name.(string))
	}

	thousands := rapid.SampledFrom([]string{"", ",", ".", " "}).Draw(t, "thousands")
	for _, row := range rows {
		for i, cell := range row {
			if n, ok := cell.(int); ok && n >= 1000 && spellsNumbers {
				row[i] = fmt.Sprintf("%d%s%03d", n/1000, thousands, n%1000)
			}
		}
	}

	blank := slices.Repeat([]any{""}, len(rows[0]))
	for range rapid.IntRange(0, 2).Draw(t, "empty rows") {
		rows = slices.Insert(rows, rapid.IntRange(0, len(rows)).Draw(t, "empty row"), blank)
	}
	if rapid.Bool().Draw(t, "has a title") {
		rows = slices.Insert(rows, 0, append([]any{"Summer party, class 5a"}, blank[1:]...))
	}
	return rows
}

func rowsOfTable(table generatedTable) [][]any {
	rows := make([][]any, len(table[0]))
	for _, column := range table {
		for i, cell := range column {
			rows[i] = append(rows[i], cell)
		}
	}
	return rows
}

func saveAsCSV(rows [][]any, delimiter rune, crlf bool, e encoding.Encoding) []byte {
	var text bytes.Buffer
	out := csv.NewWriter(&text)
	out.Comma, out.UseCRLF = delimiter, crlf
	for _, row := range rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, fmt.Sprint(cell))
		}
		_ = out.Write(cells)
	}
	out.Flush()
	data, _ := e.NewEncoder().Bytes(text.Bytes())
	return data
}

func saveAsWorkbook(t *rapid.T, rows [][]any) []byte {
	book := excelize.NewFile()
	defer book.Close()
	for i, row := range rows {
		if err := book.SetSheetRow("Sheet1", "A"+strconv.Itoa(i+1), &row); err != nil {
			t.Fatal(err)
		}
	}
	data, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return data.Bytes()
}

var punctuatedPoints = regexp.MustCompile(`[12][.,][05]00`)

// TestSavedDifferently checks that the same table gives the same hunt however it is typed and saved, and that importing
// it into that hunt changes nothing. A failure prints the seed for -rapid.seed.
func TestSavedDifferently(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		mustImport := func(file []byte, o Options) *Result {
			o.Name = "quiz.csv"
			r, err := read(file, o)
			if err != nil || schema.Asks(r.Table) {
				t.Fatalf("%q was not imported at once: %v", file, err)
			}
			return r
		}
		table := drawTable(t)
		clean := mustImport(saveAsCSV(rowsOfTable(table), ',', false, unicode.UTF8), Options{}).Document
		want := clean.JSON()

		var file []byte
		if delimiter := rapid.SampledFrom([]rune{',', ';', '\t', 0}).Draw(t, "delimiter"); delimiter == 0 {
			file = saveAsWorkbook(t, drawVariant(t, table, false))
		} else {
			e := rapid.SampledFrom([]encoding.Encoding{
				unicode.UTF8, unicode.UTF8BOM, charmap.Windows1252, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
			}).Draw(t, "encoding")
			file = saveAsCSV(drawVariant(t, table, true), delimiter, rapid.Bool().Draw(t, "CRLF"), e)
		}
		variant := mustImport(file, Options{}).Document

		// 2,500 and 2.500 may also be two and a half points, so their row may be marked.
		isAmbiguous := punctuatedPoints.Match(bytes.ReplaceAll(file, []byte{0}, nil))
		for i, c := range variant.Clues {
			if c.Points >= 1000 && isAmbiguous && i < len(clean.Clues) {
				variant.Clues[i].Review, variant.State = clean.Clues[i].Review, clean.State
			}
		}
		if got := variant.JSON(); !bytes.Equal(got, want) {
			t.Fatalf("%q:\ngot  %s\nwant %s", file, got, want)
		}

		merged, err := mustImport(file, Options{ForMerge: true}).MergeInto(t.Context(), want, merge.Answers{})
		if err != nil || len(merged.Changes)+len(merged.Questions) > 0 {
			t.Fatalf("importing %q again: %+v, %v", file, merged, err)
		}
	})
}
