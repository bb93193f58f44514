package importer

import (
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/roster"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/internal/authoring/workbook"
)

// testFormats are the formats of the styles from firstFormat on.
var testFormats = []string{
	"$0.00", "0.00", "0%", "0.0 %", "#,##0", "?/?", "# ?/?", `0" h"`, `0" hours"`, `"Team "0`, "mmmm", "mmmm d, yyyy",
	"h:mm", "h:mm AM/PM", "mm:ss", "[h]:mm", "[h]:mm:ss", "[m]", "[mm]:ss",
}

// The styles 1 to 4 are a date, a percentage, four digits, and two decimals.
const boldStyle, struckStyle, firstFormat = 5, 6, 7

// workbookOf returns an .xlsx file whose last sheet has the rows, and the merged ranges.
func workbookOf(t testing.TB, sharedStrings, rows string, merged ...string) []byte {
	var ranges strings.Builder
	for _, ref := range merged {
		fmt.Fprintf(&ranges, `<mergeCell ref="%s"/>`, ref)
	}
	sheet := "<sheetData>" + rows + "</sheetData><mergeCells>" + ranges.String() + "</mergeCells>"
	return zipOf(t, workbookParts(sharedStrings, sheet)...)
}

func workbookParts(sharedStrings, sheet string) []txtar.File {
	var codes, styles string
	for i, code := range testFormats {
		codes += fmt.Sprintf(`<numFmt numFmtId="%d" formatCode="%s"/>`, 200+i, html.EscapeString(code))
		styles += fmt.Sprintf(`<xf numFmtId="%d"/>`, 200+i)
	}

	const (
		main      = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
		packaging = `xmlns="http://schemas.openxmlformats.org/package/2006/relationships"`
		relation  = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	)
	return txtar.Parse([]byte(`
-- _rels/.rels --
<Relationships ` + packaging + `>
<Relationship Id="a" Type="` + relation + `/officeDocument" Target="xl/workbook.xml"/>
</Relationships>
-- xl/workbook.xml --
<workbook ` + main + ` xmlns:r="` + relation + `"><sheets>
<sheet name="Old" state="hidden" r:id="old"/><sheet name="Cover" r:id="cover"/>
<sheet name="A quiz with a longer name than Excel allows" r:id="quiz"/>
</sheets></workbook>
-- xl/_rels/workbook.xml.rels --
<Relationships ` + packaging + `>
<Relationship Id="old" Type="` + relation + `/worksheet" Target="worksheets/old.xml"/>
<Relationship Id="cover" Type="` + relation + `/worksheet" Target="worksheets/cover.xml"/>
<Relationship Id="quiz" Type="` + relation + `/worksheet" Target="/xl/worksheets/quiz.xml"/>
</Relationships>
-- xl/styles.xml --
<styleSheet ` + main + `><numFmts><numFmt numFmtId="164" formatCode="0000"/>` + codes + `</numFmts>
<fonts><font/><font><b/></font><font><strike/></font></fonts>
<cellXfs><xf/><xf numFmtId="14"/><xf numFmtId="9"/><xf numFmtId="164"/><xf numFmtId="2"/>
<xf fontId="1"/><xf fontId="2"/>` + styles + `</cellXfs></styleSheet>
-- xl/worksheets/cover.xml --
<worksheet ` + main + `><sheetData><row><c t="str"><v>Welcome</v></c></row></sheetData></worksheet>
-- xl/sharedStrings.xml --
<sst ` + main + `>` + sharedStrings + `</sst>
-- xl/worksheets/quiz.xml --
<worksheet ` + main + `>` + sheet + `</worksheet>
`)).Files
}

// sheetRows returns the XML of a table with bars between its cells. "2.5 as $0.00" is a number in one of testFormats,
// "!x" is bold and "~x" is struck out. A row that begins with "hidden " is hidden.
func sheetRows(table string) (rows string) {
	for line := range strings.SplitSeq(table, "\n") {
		line, hidden := strings.CutPrefix(line, "hidden ")
		rows += fmt.Sprintf(`<row hidden="%t">`, hidden)
		for text := range strings.SplitSeq(line, "|") {
			switch value, format, isNumber := strings.Cut(text, " as "); {
			case text == "":
				rows += "<c/>"
			case isNumber:
				rows += fmt.Sprintf(`<c s="%d"><v>%s</v></c>`, firstFormat+slices.Index(testFormats, format), value)
			case strings.HasPrefix(text, "<r>"):
				rows += `<c t="inlineStr"><is>` + text + `</is></c>`
			default:
				style := map[byte]int{'!': boldStyle, '~': struckStyle}[text[0]]
				rows += fmt.Sprintf(`<c s="%d" t="inlineStr"><is><t>%s</t></is></c>`, style, strings.Trim(text, "!~"))
			}
		}
		rows += "</row>"
	}
	return rows
}

func sheetOf(t testing.TB, table string, merged ...string) string {
	return string(workbookOf(t, "", sheetRows(table), merged...))
}

// textCells returns cells that do not state their positions.
func textCells(texts ...string) (cells string) {
	for _, text := range texts {
		cells += `<c t="inlineStr"><is><t>` + text + `</t></is></c>`
	}
	return cells
}

// kahootWorkbook has the layout of Kahoot's template. A German Excel has stored the key 1,3 as a number.
func kahootWorkbook(t testing.TB) []byte {
	return workbookOf(t, "", `<row r="2"><c r="A2"/>`+textCells("Quiz template")+`</row><row r="8"><c r="A8"/>`+
		textCells("Question - max 120 characters", "Answer 1 - max 75 characters", "Answer 2 - max 75 characters",
			"Answer 3 - max 75 characters", "Time limit (sec) – 5, 10, or 20 secs", "Correct answer(s) - choose one")+
		`</row><row>`+textCells("1", "2*3*4", "24", "234", "XXIV")+`<c r="G9"><v>1.3000000000000001</v></c></row>`+
		`<row><c><v>2</v></c></row>`)
}

func TestKahootTemplate(t *testing.T) {
	inFolder := zipOf(t, txtar.File{Name: "quiz/quiz.xlsx", Data: kahootWorkbook(t)})
	for _, file := range [][]byte{kahootWorkbook(t), inFolder} {
		r := mustRead(t, string(file))
		clues := r.Document.Clues
		if r.Format != "xlsx" || len(clues) != 1 || clues[0].Title != "" || clues[0].Prompt != `2\*3\*4` ||
			accepted(r) != "[24] [XXIV]" || !strings.Contains(report(r), "Old; Cover: the sheet was not imported") {
			t.Errorf("got\n%s\n%s", r.Document.YAML(), report(r))
		}
	}
}

func TestEmptyWorkbookNamesNoImportedSheet(t *testing.T) {
	isCover := func(f txtar.File) bool { return f.Name == "xl/worksheets/cover.xml" }
	text := string(zipOf(t, slices.DeleteFunc(workbookParts("", "<sheetData/>"), isCover)...))

	_, err := read([]byte(text), Options{})
	if !strings.HasSuffix(fmt.Sprint(err), "has nothing that can become a clue") {
		t.Errorf("got the error %v", err)
	}
}

func TestCellValues(t *testing.T) {
	const shared = `<si><r><t>東</t></r><r><t>京</t></r><rPh><t>トウキョウ</t></rPh></si><si><t>a_x005F_x0041_</t></si>`
	for cell, want := range map[string]string{
		`<c t="s"><v>0</v></c>`:                 "東京",
		`<c t="s"><v>1</v></c>`:                 "a_x0041_",
		`<c><v>1.1000000000000001</v></c>`:      "1.1",
		`<c s="1"><v>45413</v></c>`:             "5/1/2024 2024-05-01",
		`<c s="2"><v>0.07</v></c>`:              "7%",
		`<c s="3"><v>42</v></c>`:                "0042",
		`<c s="4"><v>47.376912</v></c>`:         "47.38 47.376912",
		`<c t="b"><v>1</v></c>`:                 "[True]",
		`<c><f>6*7</f><v>42</v></c>`:            "42",
		`<c t="e"><f>1/0</f><v>#DIV/0!</v></c>`: "",
	} {
		rows := "<row>" + textCells("Title", "Answer") + "</row><row>" + textCells("a") + cell + "</row>"
		if r := mustRead(t, string(workbookOf(t, shared, rows))); accepted(r) != want {
			t.Errorf("%s: got %q, want %q", cell, accepted(r), want)
		}
	}
}

func TestSheetWithTooManyColumns(t *testing.T) {
	rows := "<row>" + textCells("Title", "Answer") + `</row><row><c r="XFD2" t="str"><v>far away</v></c></row>`
	if _, err := read(workbookOf(t, "", rows), Options{}); fsm.KindOf(err) != fsm.TooLarge {
		t.Errorf("got %v, want TooLarge", err)
	}
}

func TestTeamsTypeWhatTheSheetShows(t *testing.T) {
	const squared = `<r><t>10</t></r><r><rPr><vertAlign val="superscript"/></rPr><t>2</t></r>`
	const corrected = `<r><rPr><strike/></rPr><t>Bonn</t></r><r><t> Berlin</t></r>`

	for _, tt := range []struct {
		cell, right, wrong string
		marked             bool
	}{
		{cell: "2.5 as $0.00", right: "$2.50|2.5", wrong: "250"},
		{cell: "3.14159265358979 as 0.00", right: "3.14", wrong: "3"},
		{cell: "0.666666666666667 as 0%", right: "67%", wrong: "66%"},
		{cell: "0.5 as 0.0 %", right: "50.0 %|50%", wrong: "5%"},
		{cell: "8849 as #,##0", right: "8,849|8849", wrong: "849"},
		{cell: "0.5 as # ?/?", right: "1/2|0.5", wrong: "12"},
		{cell: "1.75 as ?/?", right: "7/4|1.75", wrong: "3/4"},
		{cell: "0.395833333333333 as h:mm", right: "9:30|09:30", wrong: "9"},
		{cell: "1.25 as [h]:mm", right: "30:00", wrong: "6:00"},
		{cell: "25404 as mmmm", right: "July", wrong: "25404", marked: true},
		{cell: "25404 as mmmm d, yyyy", right: "July 20, 1969|1969-07-20", wrong: "1969", marked: true},
		{cell: squared, right: "10²|10^2", wrong: "102"},
		{cell: corrected, right: "Berlin", wrong: "Bonn", marked: true},
	} {
		c := mustRead(t, sheetOf(t, "Question|Answer\nWhich?|"+tt.cell)).Document.Clues[0]

		matcher := answer.NewMatcher(&answer.Guessable{Answers: c.Answers})
		for guess := range strings.SplitSeq(tt.right+"|"+tt.wrong, "|") {
			if solves := matcher.Match(answer.Guess{Text: guess}).Match == game.Correct; solves == (guess == tt.wrong) {
				t.Errorf("%s: %q solves it: %t", tt.cell, guess, solves)
			}
		}
		if (c.Review != "") != tt.marked {
			t.Errorf("%s: got the review %q", tt.cell, c.Review)
		}
	}
}

func TestFormattedQuizzes(t *testing.T) {
	// Each row is written as its answers, its options and its points, with a question mark if it is marked.
	for name, tt := range map[string]struct{ table, merged, want, note string }{
		"options as shown": {
			table: "Question|A|B|Answer\nq|0.5 as ?/?|1.75 as ?/?|B", want: "[7/4] [1/2 7/4] 10",
		},
		"an answer in another format than its option": {
			table: "Question|A|B|Answer\nq|0.5 as ?/?|1.75 as ?/?|0.5 as 0.00", want: "[1/2] [1/2 7/4] 10",
		},
		"a value is no further option": {
			table: "Question|Correct|Wrong 1\nq|2.5 as $0.00|3 as $0.00", want: "[$2.50] [$2.50 $3.00] 10",
		},
		"numbers": {
			table: "Question|Answer|Kind|Points\nq|1500 as #,##0|number|1000 as #,##0\nr|3.1415 as 0.00|number",
			want:  "[1500] [] 1000?, [3.14 3.1415] [] 10",
		},
		"merged points": {
			table: "Question|Answer|Points\nq|x|20\nr|y\ns|z|99\nt|w", merged: "C2:C4",
			want: "[x] [] 20, [y] [] 20, [z] [] 20, [w] [] 10",
		},
		"merged to the end of a template": {
			table: "Nr|Question|Answer|Points\n1|q|x|20\n2|r|y\n3", merged: "D2:XFD1048576",
			want: "[x] [] 20, [y] [] 20",
		},
		"a range of one cell": {table: "Question|Answer\nq|x", merged: "A2", want: "[x] [] 10"},
		"a merged title and header": {
			table:  "Our quiz\n\nQuestion|Options||Answer\n|A|B\nq|x|y|B",
			merged: "A1:D2 A3:A4 B3:C3 D3:D4", want: "[y] [x y] 10",
		},
		"a merged task": {
			table: "Question|Answer\nq|x\n|y\nr|z", merged: "A2:A3",
			want: "[x] [] 10?, [y] [] 10?, [z] [] 10", note: "row 2; row 3: shares a merged task",
		},
		"hidden": {
			table: "Question|Answer\nhidden q|x\nr|y", want: "[x] [] 10?, [y] [] 10", note: "row 2: This row is hidden",
		},
		"struck out": {
			table: "Question|Answer|Level\n~q|x\nr|y|~Ada", want: "[x] [] 10?, [y] [] 10", note: "struck out",
		},
		"bold options": {
			table: "!Question|!A|!B|!C|!D\nq|w|!x|y|z\nr|w|x|y|z\ns|!w|!x",
			want:  "[x] [w x y z] 10?, [] [w x y z] 10?, [] [w x] 10?", note: "row 2: the bold option",
		},
		"bold among numbered answers": {
			table: "Question|Answer 1|Answer 2|Answer 3\nq|x|!y|z\nr|x|y|!z", want: "[y] [x y z] 10?, [z] [x y z] 10?",
		},
		"a key outweighs bold": {table: "Question|A|B|Answer\nq|!x|y|B", want: "[y] [x y] 10"},
		"no key at all":        {table: "Question|A|B\nq|x|y", want: "[] [x y] 10?"},
	} {
		for _, o := range []Options{{}, {Making: build.Quiz}} {
			r, err := read([]byte(sheetOf(t, tt.table, strings.Fields(tt.merged)...)), o)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}

			var rows []string
			for _, row := range r.Rows {
				text := fmt.Sprint(row.Answers, row.Options, *row.Points)
				if row.Review != "" {
					text += "?"
				}
				rows = append(rows, text)
			}
			if got := strings.Join(rows, ", "); got != tt.want || !strings.Contains(report(r), tt.note) {
				t.Errorf("%s:\ngot  %s\nwant %s\n%s", name, got, tt.want, report(r))
			}
			checkResult(t, r)
		}
	}
}

func TestPositionsAndTimeLimitsAreValues(t *testing.T) {
	r := mustRead(t, sheetOf(t,
		"Question|Answer|Lat|Lon|Time limit\nq|x|47.376912 as 0.00|8.541694 as 0.00|0.00104166666667 as mm:ss"))

	decay := r.Document.Clues[0].TimeDecay
	if !strings.Contains(string(r.Document.JSON()), "47.376912") || decay == nil || decay.Over != 90*time.Second {
		t.Errorf("got\n%s\n%s", r.Document.YAML(), report(r))
	}
}

// The column's format of a date applies only to its empty cells.
func TestHiddenColumn(t *testing.T) {
	r := mustRead(t, string(zipOf(t, workbookParts("", `<cols><col min="2" max="2" hidden="1" style="1"/></cols>`+
		"<sheetData>"+sheetRows("Question|Answer")+"<row>"+textCells("q")+"<c><v>7</v></c></row></sheetData>")...)))

	if meanings(r) != "prompt answer?" || accepted(r) != "7" || r.Rows[0].Review != document.ReviewGuessedAnswer {
		t.Errorf("got %s: %+v", meanings(r), r.Rows)
	}
}

func TestFormattedRosters(t *testing.T) {
	for _, tt := range []struct{ table, merged, want string }{
		{"Class|Team name\n5a|Owls\n|Foxes\n5b|Bats", "A2:A3", "Owls/5a | Foxes/5a | Bats/5b"},
		{"Team name|Shirt\nOwls|red\n|blue\nBats|red", "A2:A3", "Owls | Bats"},
		{"Team name|Contact\n|Phone|Mail\nOwls|1|a@example.org", "A1:A2 B1:C1", "Owls"},
		{"Team name\nhidden Owls\n~Foxes\nBats\n7 as \"Team \"0", "", "Owls? | Foxes? | Bats | Team 7"},
	} {
		r := mustReadRoster(t, sheetOf(t, tt.table, strings.Fields(tt.merged)...), roster.Options{})
		if got := entrants(r); got != tt.want {
			t.Errorf("%q: got %s, want %s", tt.table, got, tt.want)
		}
	}
}

func TestFormattedTimeLimits(t *testing.T) {
	for cell, want := range map[string]string{
		"0.0625 as [h]:mm":   "1h30m0s",
		"1 as [h]:mm":        "24h0m0s",
		"1.25 as [h]:mm":     "30h0m0s",
		"1 as [h]:mm:ss":     "24h0m0s",
		"0.0625 as [m]":      "1h30m0s",
		"0.03125 as [mm]:ss": "45m0s",
		"0.03125 as mm:ss":   "45m0s",
		"0.0625 as h:mm":     "01h30m0s",
		`2 as 0" h"`:         "2h",
		"2m":                 "2m",

		// These are unsure.
		"1.25 as [h]:mm:ss":         "30h0m0s?",
		"1.25 as h:mm":              "30h0m0s?",
		"0.00104166666667 as mm:ss": "1m30s?",
		`12 as 0" hours"`:           "12h",
		`12 as "Team "0`:            "12m?",
		"0.0625":                    "0.0625m?",
	} {
		file := sheetOf(t, "Team name|Start|Time limit\nOwls|0.625 as h:mm AM/PM|"+cell)
		row := mustReadRoster(t, file, roster.Options{Now: time.Date(2030, 5, 1, 8, 0, 0, 0, time.UTC)}).Rows[0]

		got := row.Team.TimeLimit
		if row.Unsure != "" {
			got += "?"
		}
		if got != want || row.Team.StartsAt == nil || row.Team.StartsAt.Std().UTC().Hour() != 15 {
			t.Errorf("%s: got %+v, want %s", cell, row, want)
		}
	}
}

// TestHostileWorkbooks checks small files that stand for large tables.
func TestHostileWorkbooks(t *testing.T) {
	long := fmt.Sprintf("<si><t>%s</t></si>", strings.Repeat("x", 100_000))
	const longCell = `<row><c t="s"><v>0</v></c></row>`
	var farRight strings.Builder
	for i := range 4000 {
		fmt.Fprintf(&farRight, `<row><c r="IV%d"><v>1</v></c></row>`, i+1)
	}

	for name, file := range map[string][]byte{
		"one text in many cells": workbookOf(t, long, strings.Repeat(longCell, 400)),
		"one text merged down":   workbookOf(t, long, longCell+strings.Repeat(sheetRows("|x"), 400), "A1:A401"),
		"cells far to the right": workbookOf(t, "", farRight.String()),
		"a cell far down":        workbookOf(t, "", `<row r="1000002"><c><v>1</v></c></row>`),
		"many merged ranges":     workbookOf(t, "", "", slices.Repeat([]string{"A1:A2"}, workbook.MaxMerged+1)...),
	} {
		if _, err := read(file, Options{}); fsm.KindOf(err) != fsm.TooLarge {
			t.Errorf("%s: got %v, want TooLarge", name, err)
		}
	}
}

func TestDamagedWorkbooks(t *testing.T) {
	quiz := sheetRows("Question|Answer\nq|x")
	for name, file := range map[string][]byte{
		"a missing part":    zipOf(t, workbookParts("", "<sheetData>"+quiz+"</sheetData>")[1:]...),
		"a missing text":    workbookOf(t, "", quiz+`<row><c t="s"><v>2</v></c></row>`),
		"an unclosed row":   workbookOf(t, "", quiz+"<row>"),
		"rows out of order": workbookOf(t, "", quiz+`<row r="1"/>`),
	} {
		_, err := read(file, Options{})
		if fsm.KindOf(err) != fsm.Invalid || !strings.Contains(err.Error(), "damaged") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// FuzzWorkbook mutates the parts of a workbook, which FuzzRead cannot do through the archive's checksums.
func FuzzWorkbook(f *testing.F) {
	f.Add(`<si><t>Option 1</t></si>`, `<row><c t="s"><v>0</v></c>`+textCells("Option 2", "Answer")+
		`</row><row r="3"><c s="1"><v>1.5</v></c><c r="B3" s="3"><v>7</v></c><c><v>2</v></c></row>`)
	f.Fuzz(func(t *testing.T, shared, rows string) { fuzzOne(t, workbookOf(t, shared, rows)) })
}

func TestChosenSheet(t *testing.T) {
	file := sheetOf(t, "Who won?|Ada|!Bob\nWho lost?|!Dee|Eve")
	asked := mustRead(t, file).Table
	written := schema.WrittenChoices{Columns: "A=prompt,B=option,C=option", HeaderRow: "0", Sheet: asked.Sheet}

	if r := mustReadWith(t, file, choose(t, written)); accepted(r) != "[Bob] [Dee]" || r.Rows[0].Review == "" {
		t.Errorf("the bold options: got %s", rowsOf(r))
	}
	if r, err := read([]byte(file), choose(t, schema.WrittenChoices{Sheet: "Cover"})); err != nil ||
		r.Table.Sheet != "Cover" {
		t.Errorf("another sheet of %q: got %+v, %v", asked.Sheets, r, err)
	}
	if _, err := read([]byte(file), choose(t, schema.WrittenChoices{Sheet: "None"})); err == nil {
		t.Error("a sheet that does not exist was read")
	}
}
