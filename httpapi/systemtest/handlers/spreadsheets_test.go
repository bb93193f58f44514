package handlers

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"
)

const sheetsHunt = `"state":"open","starts_at":"@0s","time_zone":"Etc/GMT-2",
	"prizes":[{"id":"mug","clue":"a","codes":["007","-A1"]}],
	"clues":[{"id":"a","title":"=A","points":10,"answers":["x"]}]`

// addNamed registers a team whose id differs from its name.
func (h *timedHunt) addNamed(id, name, fields string) {
	h.t.Helper()
	h.add(id + fields)
	h.organize("PATCH", "/teams/"+id, `{"name":"`+name+`"}`)
}

// workbook downloads a workbook, and returns its rows with the cells as they are shown. A text is in quotation marks.
func (h *timedHunt) workbook(path string) (lines []string) {
	h.t.Helper()
	book, err := excelize.OpenReader(strings.NewReader(h.organize("GET", path, "").body))
	if err != nil {
		h.t.Fatal(err)
	}
	rows, err := book.GetRows("Sheet1")
	if err != nil {
		h.t.Fatal(err)
	}

	for y, cells := range rows {
		for x := range cells {
			name, _ := excelize.CoordinatesToCellName(x+1, y+1)
			if kind, _ := book.GetCellType("Sheet1", name); kind == excelize.CellTypeInlineString {
				cells[x] = `"` + cells[x] + `"`
			}
		}
		lines = append(lines, strings.Join(cells, "|"))
	}
	return lines
}

// column returns a column of a CSV file that has no quotes, without its header.
func (h *timedHunt) column(path, delimiter string, index int) string {
	h.t.Helper()
	var cells []string
	for line := range strings.Lines(h.organize("GET", path, "").body) {
		cells = append(cells, strings.Split(line, delimiter)[index])
	}
	return strings.Join(cells[1:], "|")
}

func TestWorkbooksHaveTypedCells(t *testing.T) {
	withTimedHunt(t, sheetsHunt, func(t *testing.T, h *timedHunt) {
		h.addNamed("owls", "=1+1", "")
		h.addNamed("foxes", "Owls;=1+1;", "")
		h.at("90s").solve("a", "owls")
		h.at("26h").solve("a", "foxes")
		first := timeAt("90s").Std().Add(2 * time.Hour).UTC().Format(time.DateTime)

		for path, want := range map[string][]string{
			"/results?type=xlsx":               {`1|"owls"|"=1+1"||10|1|||` + first + `|||0:01:30`, "|26:00:00"},
			"/results?type=xlsx&format=report": {`"=1+1"|100|10|10|||"owls"|10|"first"`, `|"=A"|"=A (outcome)"`},
			"/results?type=xlsx&format=clues":  {"|" + first + "\n"},

			"/prizes/mug/winners:export?type=xlsx": {`1|"owls"|"=1+1"|` + first + `|"007"`, `"Owls;=1+1;"`, `"-A1"`},
		} {
			got := strings.Join(h.workbook(path), "\n")
			if slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(got, text) }) {
				t.Errorf("%s:\n%s\nwant %q", path, got, want)
			}
		}

		h.wantText(h.try("GET", "/prizes/mug/winners:export", ""), "1,owls,'=1+1,"+first+",007,,\r\n", ",Owls;'=1+1;,")
		h.wantText(h.try("GET", "/prizes/mug/winners:export?lang=fr&bom=true", ""), "\ufeffnumber;team;", ";'-A1;")
		h.try("GET", "/prizes/cup/winners:export", "").is(t, 404, "an unknown prize")
		for _, query := range []string{"type=pdf", "type=xlsx&format=iof", "lang=12345"} {
			h.try("GET", "/results?"+query, "").is(t, 400, query)
		}
	})
}

func TestFilesFollowTheConsole(t *testing.T) {
	withTimedHunt(t, sheetsHunt+`,"languages":["en","de"]`, func(t *testing.T, h *timedHunt) {
		h.addNamed("a", "Fay", `,"division":"5a"`)
		h.addNamed("b", "Émile", `,"division":"5a"`)
		h.addNamed("c", "Dev", `,"division":"5a"`)
		h.addNamed("d", "Bo 10", `,"division":"10a"`)
		h.addNamed("e", "Bo 2", `,"division":"10a"`)
		h.addNamed("f", "Secret", `,"division":"7","kind":"test"`)
		h.at("1m").solve("a", "d")
		h.at("2m").solve("a", "b")
		h.adjust("a", `"kind":"points","value":-5`)
		h.organize("PATCH", "/teams/f", `{"status":"disqualified"}`)

		for _, tt := range []struct {
			query, delimiter string
			column           int
			want             string
		}{
			{"format=report&lang=de", ";", 0, "Dev|Émile|Fay|Bo 2|Bo 10"},
			{"format=report&lang=en&division=5a", ",", 0, "Dev|Émile|Fay"},
			{"format=report", ",", 0, "Bo 10|Bo 2|Dev|Fay|Émile"},
			{"lang=es&division=5a", ";", 2, "Émile|Dev|Fay"},
			{"lang=es&division=5a", ";", 0, "1||"},
			{"division=5a", ",", 2, "Émile|Dev|Fay"},
		} {
			if got := h.column("/results?"+tt.query, tt.delimiter, tt.column); got != tt.want {
				t.Errorf("%s: got %s, want %s", tt.query, got, tt.want)
			}
		}

		h.wantText(h.try("GET", "/texts?lang=de", ""), "key;en;de")
		h.wantText(h.try("GET", "/texts", "", "Accept-Language", "de"), "key,en,de")
		if list := h.organize("GET", "/results?format=iof", "").body; strings.Contains(list, "Secret") {
			t.Errorf("the result list names a test team:\n%s", list)
		}
	})
}
