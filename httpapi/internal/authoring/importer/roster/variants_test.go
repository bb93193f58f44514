package roster

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// TestSavedDifferently saves a random roster in several ways. Each must give the roster's teams without a question, and
// must find each team again without a change once the first is registered.
func TestSavedDifferently(t *testing.T) {
	for seed := range uint64(100) {
		g := newRosterGenerator(seed)
		var registered []rest.NewTeam // in the order of the rows

		for variant := range 4 {
			file, shown := g.save(t)
			byID := slices.SortedFunc(slices.Values(registered), func(a, b rest.NewTeam) int {
				return cmp.Compare(a.ID, b.ID)
			})
			list := readFile(t, file, Options{Teams: byID, MonthFirst: g.monthFirst})
			got, want := describeRows(list), describeTeams(g.teams)
			if !strings.EqualFold(got, want) || schema.Asks(list.Table) {
				t.Fatalf("seed %d, variant %d:\n%s\ngot  %s\nwant %s\nasks %v",
					seed, variant, shown, got, want, list.Table.Ask)
			}
			for _, c := range list.Columns {
				isNamed := func(n rest.ImportNote) bool { return strings.Contains(n.Detail, c.Header) }
				if c.Meaning == schema.Ignore && !slices.ContainsFunc(list.Notes, isNamed) {
					t.Fatalf("seed %d: no note names the column %s", seed, c.Header)
				}
			}

			Compare(list, "h", byID)
			HideIDs(list, "h", byID, seed%2 == 0)
			for i, row := range list.Rows {
				if variant == 0 {
					registered = append(registered, row.Team)
					continue
				}
				if e := row.Existing; e == nil || !e.Certain || e.Update != nil || e.Team.ID != registered[i].ID {
					t.Fatalf("seed %d, variant %d:\n%s\nline %d is %+v, and was %+v",
						seed, variant, shown, row.Line, e, registered[i])
				}
			}
		}
	}
}

func readFile(t *testing.T, file []byte, o Options) *rest.TeamImport {
	t.Helper()
	if o.Now.IsZero() {
		o.Now = time.Date(2030, 5, 1, 8, 0, 0, 0, time.UTC)
	}
	list, err := Read(t.Context(), bytes.NewReader(file), int64(len(file)), o)
	if err != nil {
		t.Fatalf("%q: %v", file, err)
	}
	return list
}

func describeTeams(teams []rest.NewTeam) string {
	var texts []string
	for _, t := range teams {
		text := strings.Join([]string{t.Name, t.Division, startOf(&t), limitOf(&t)}, "/")
		texts = append(texts, strings.TrimRight(text, "/"))
	}
	return strings.Join(texts, " | ")
}

// describeRows shows a row with a problem as an exclamation mark.
func describeRows(list *rest.TeamImport) string {
	var teams []rest.NewTeam
	for _, row := range list.Rows {
		if teams = append(teams, row.Team); row.Problem != "" {
			teams[len(teams)-1] = rest.NewTeam{Name: "!"}
		}
	}
	return describeTeams(teams)
}

// rosterGenerator has a roster, and saves it as people and their programs do.
type rosterGenerator struct {
	*rand.Rand
	teams      []rest.NewTeam
	monthFirst bool
}

func pick[T any](g *rosterGenerator, values ...T) T { return values[g.IntN(len(values))] }

func newRosterGenerator(seed uint64) *rosterGenerator {
	g := &rosterGenerator{Rand: rand.New(rand.NewPCG(seed, 0))}
	g.monthFirst = pick(g, true, false)
	classes, starts, limits := pick(g, true, true, false), pick(g, true, false), pick(g, true, false)
	for range 2 + g.IntN(7) {
		given, family := pick(g, "Ada", "Ada", "Émile", "Cy"), pick(g, "Stone", "Stone", "O'Neil", "Weiß, Jr.")
		team := rest.NewTeam{Name: given + " " + family}
		if classes {
			team.Division = pick(g, "5a", "5a", "10b", "W21")
		}
		if starts {
			start := time.Date(2030, 5, pick(g, 3, 23), 9+g.IntN(8), 5*g.IntN(12), 0, 0, time.UTC)
			team.StartsAt = new(fsm.TimeOf(start))
		}
		if limits {
			team.TimeLimit = pick(g, "30m", "45m", "90m", "120m")
		}
		g.teams = append(g.teams, team)
	}
	return g
}

// savedColumn is a column of a saved roster. A cell is a text, unless a workbook stores it as a number or a time.
type savedColumn struct {
	header string
	cell   func(*rest.NewTeam) any
}

func (g *rosterGenerator) columns(workbook bool) []savedColumn {
	anyCase := func(s string) string { return pick(g, s, strings.ToLower(s), strings.ToUpper(s)) }
	namePart := func(i int) func(*rest.NewTeam) any {
		return func(t *rest.NewTeam) any { return strings.SplitN(t.Name, " ", 2)[i] }
	}
	columns := pick(g,
		[]savedColumn{{pick(g, "Name", "Team name", "Nombre"), func(t *rest.NewTeam) any { return t.Name }}},
		[]savedColumn{{pick(g, "First name", "Vorname"), namePart(0)}, {pick(g, "Surname", "Nachname"), namePart(1)}},
	)

	if g.teams[0].Division != "" {
		columns = append(columns, savedColumn{pick(g, "Class", "Klasse", "Division"), func(t *rest.NewTeam) any {
			return anyCase(t.Division) + pick(g, "", " ")
		}})
	}
	if g.teams[0].StartsAt != nil {
		slashes := map[bool]string{true: "1/2/2006 3:04 PM", false: "02/01/2006 15:04"}[g.monthFirst]
		layout := pick(g, "2006-01-02 15:04", time.DateTime, time.RFC3339,
			"2.1.2006 15.04 Uhr", "02.01.06 15:04", slashes)
		typed := workbook && pick(g, true, false)
		columns = append(columns, savedColumn{pick(g, "Start", "Start time", "Départ"), func(t *rest.NewTeam) any {
			if typed {
				return t.StartsAt.Std().UTC()
			}
			return t.StartsAt.Std().UTC().Format(layout)
		}})
	}
	if g.teams[0].TimeLimit != "" {
		header := pick(g, "Limit", "Time limit (min)", "Zeitlimit", "Limit (hours)")
		columns = append(columns, savedColumn{header, func(t *rest.NewTeam) any {
			d, _ := time.ParseDuration(t.TimeLimit)
			n := map[bool]float64{true: d.Hours(), false: d.Minutes()}[header == "Limit (hours)"]
			inHours := strings.Replace(fmt.Sprint(d.Hours(), " h"), ".", pick(g, ".", ","), 1)
			clock := fmt.Sprintf("%d:%02d:00", d/time.Hour, d/time.Minute%60)
			inMinutes := fmt.Sprint(d.Minutes(), pick(g, "m", " min", " Minuten"))
			return pick[any](g, n, fmt.Sprintf("%.2f", n), inMinutes, inHours, clock)
		}})
	}
	for _, header := range []string{"Remarks", "Email", "Paid"} {
		if g.IntN(4) == 0 {
			cell := func(*rest.NewTeam) any { return pick(g, "", "yes", "late; call", "a@b.example") }
			columns = append(columns, savedColumn{header, cell})
		}
	}

	for i := range columns {
		columns[i].header = anyCase(columns[i].header)
	}
	g.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })
	return columns
}

// save returns a file with the roster, and its content for a message.
func (g *rosterGenerator) save(t *testing.T) (file []byte, shown string) {
	workbook := g.IntN(5) == 0
	columns := g.columns(workbook)
	width := pick(g, 1, len(columns)) // of a title or an empty row
	line := func(text string) []any { return append([]any{text}, slices.Repeat([]any{""}, width-1)...) }

	var rows [][]any
	if g.IntN(3) == 0 {
		rows = append(rows, line(pick(g, "Class list", "Teilnehmerliste 2030", "Participants")))
	}
	for i := -1; i < len(g.teams); i++ {
		if g.IntN(6) == 0 {
			rows = append(rows, line(""))
		}
		var row []any
		for _, c := range columns {
			if i < 0 {
				row = append(row, c.header)
			} else {
				row = append(row, c.cell(&g.teams[i]))
			}
		}
		rows = append(rows, row)
	}

	var out bytes.Buffer
	if workbook {
		book := excelize.NewFile()
		for i, row := range rows {
			if err := book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row); err != nil {
				t.Fatal(err)
			}
		}
		if err := book.Write(&out); err != nil {
			t.Fatal(err)
		}
		return out.Bytes(), fmt.Sprintf("workbook %q", rows)
	}

	out.WriteString(pick(g, "", "\ufeff"))
	w := csv.NewWriter(&out)
	w.Comma, w.UseCRLF = pick(g, ',', ';', '\t'), pick(g, true, false)
	for _, row := range rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, fmt.Sprint(cell))
		}
		_ = w.Write(cells) // a Buffer does not fail
	}
	w.Flush()
	return out.Bytes(), out.String()
}
