package importer

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/roster"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

func readRosterText(text string, o roster.Options) (*rest.TeamImport, error) {
	if o.Now.IsZero() {
		o.Now = time.Date(2030, 5, 1, 8, 0, 0, 0, time.UTC)
	}
	return roster.Read(context.Background(), strings.NewReader(text), int64(len(text)), o)
}

func mustReadRoster(t *testing.T, text string, o roster.Options) *rest.TeamImport {
	t.Helper()
	r, err := readRosterText(text, o)
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return r
}

// entrants lists the teams as "name/division". A team that is unsure has a question mark, and one with a problem is
// only an exclamation mark.
func entrants(r *rest.TeamImport) string {
	var list []string
	for _, t := range r.Rows {
		text := strings.TrimSuffix(t.Team.Name+"/"+t.Team.Division, "/")
		if t.Unsure != "" {
			text += "?"
		}
		if t.Problem != "" {
			text = "!"
		}
		list = append(list, text)
	}
	return strings.Join(list, " | ")
}

func encode(t *testing.T, e encoding.Encoding, text string) string {
	encoded, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestRosterColumns(t *testing.T) {
	const parts = "given_name family_name"
	for _, tt := range []struct{ list, meanings, teams string }{
		// A name on each line.
		{"Owls\r\n\r\nSalt, Pepper\n", "name", "Owls | Salt, Pepper"},
		{"Team 1\nTeam 2", "name", "Team 1 | Team 2"},
		{"Group A\nOwls", "name", "Group A | Owls"},
		{"Our teams:\n1. Owls\n2) Foxes", "name", "Owls | Foxes"},
		{"Name\nStone, Ada\nReed,Bo", "name", "Stone, Ada | Reed,Bo"},
		{"\"A\" Team\n\"Unclosed\n<3", "name", `"A" Team | "Unclosed | <3`},
		{"Class 5b\nAda\nBo", "name", "Class 5b? | Ada | Bo"},
		{"Anna\nBo\nanna", "name", "Anna | Bo | anna?"},
		{"Ada\nBYE\nBye Bye Birdies\nVacant 2\nn/a", "name", "Ada | BYE? | Bye Bye Birdies | Vacant 2? | n/a?"},

		// Names in parts.
		{"First name;Surnmae\nAda;Stone", "given_name ignore?", "Ada"},
		{
			"First name\tLast name\tClass\nAda\tStone\tW21\nAda\tReed\tW21",
			parts + " division", "Ada Stone/W21 | Ada Reed/W21",
		},
		{"Name;Vorname;Verein;AK\nStein;Ada;OLV;W21", "family_name given_name ignore division", "Ada Stein/W21"},
		{"NOM;Prénom;Classe\nROUX;Léa;6A", "family_name given_name division", "Léa ROUX/6A"},
		{"Nombre,Apellido 1,Apellido 2\nAna,Gil,Paz", parts + " family_name", "Ana Gil Paz"},
		{"Student Name,Class Level,Preferred Email\nAda,Senior,a@example.org", "name division ignore", "Ada/Senior"},
		{"Cognome,Nome\nRossi,Ugo", "family_name given_name", "Ugo Rossi"},
		{"Name,Surname\nAda Stone,Stone", "name ignore", "Ada Stone"},
		{"Student's first name,studentLastName\nAda,Stone", parts, "Ada Stone"},
		{"名,姓,組\n花子,山田,1組", parts + " division", "山田 花子/1組"},
		{"الرقم,اسم الطالب,الصف\n1,ليلى حسن,الخامس", "ignore name division", "ليلى حسن/الخامس"},

		// Teams and their members.
		{"Team,Name\nOwls,Ada\nOwls,Bo\nFoxes,Cy", "member_of? ignore", "Owls | Foxes"},
		{"Owls\tAda\nFoxes\tBo", "ignore? ignore?", ""},
		{"Timestamp,What is your team's name?,Captain name\n1/2/2030,Owls,Ada", "ignore name ignore", "Owls"},
		{"Class\tMembers\tTeam\n5a\tAda, Bo\tOwls", "division ignore name", "Owls/5a"},
		{"Nom de l'équipe;Joueur 1;Joueur 2\nHiboux;Léa;Max", "name ignore ignore", "Hiboux"},
		{"Name,Group\nAda,Red\nBo,Red", "name division?", "Ada/Red | Bo/Red"},

		// Start lists.
		{"Course,Name,Category\n5 km,Ada,W21", "ignore? name division?", "Ada/W21"},
		{
			"Spring race;;\nBib;Name;Club\nW21\n1;Ada;OLV\nM21\nBib;Name;Club\n2;Bo;OLV", "ignore name ignore",
			"Ada/W21 | Bo/M21",
		},
		{"Name,Start\nAda,101\nBo,102", "name ignore?", "Ada | Bo"},
		{"ID,Name\nS-1,Ada\nS-2,Bo", "ignore name", "Ada | Bo"},
		{"ID,Name\n7,Ada\n9,Bo", "id name", "Ada | Bo"},

		// Single quotes enclose cells only if the file shows that.
		{"Name,Class\n'Salt, Pepper',5a\n'O''Neil',5b", "name division", "Salt, Pepper/5a | O'Neil/5b"},
		{"'Name','Class'\n'Owls','5a'", "name division", "Owls/5a"},
		{"Name,Class\n'Owls',5a\n'Tis Us,Sixes'", "name division", "'Owls'/5a | 'Tis Us/Sixes'"},

		// What Excel saves as CSV in Western countries.
		{encode(t, charmap.Windows1252, "Müller\nO’Neil\nGrößle"), "name", "Müller | O’Neil | Größle"},
	} {
		r := mustReadRoster(t, tt.list, roster.Options{})
		if got := meanings(&Result{Columns: r.Columns}); got != tt.meanings || entrants(r) != tt.teams {
			t.Errorf("%q:\ngot  %s: %s\nwant %s: %s", tt.list, got, entrants(r), tt.meanings, tt.teams)
		}
	}
}

func TestChosenRosterColumns(t *testing.T) {
	for _, tt := range []struct{ list, columns, header, teams string }{
		{"Team,Name\nOwls,Ada\nOwls,Bo", "B=name", "", "Ada | Bo"},
		{"Team,Name\nOwls,Ada\nOwls,Bo", "A=member_of", "", "Owls"},
		{"Who,Age\nAnna,7\nAnna,8", "A=name", "", "Anna | Anna?"},
		{"Bib,Name,Team\n1,Ada,North\n2,Bo,North", "B=name", "", "Ada | Bo"},
		{"W21\n1;Ada;7\n2;Bo;9\nM21\n3;Cy;8\n4;Di;6", "B=name", "0", "Ada/W21 | Bo/W21 | Cy/M21 | Di/M21"},
		{
			"Student,Quiz\nPoints Possible,9\nAda,7\n\"Student, Test\",0", "A=name", "",
			"Points Possible? | Ada | Student, Test?",
		},
		{"role,givenName\nstudent,Ada\nteacher,Bo\nstudent,Cy", "", "", "Ada | Bo? | Cy"},
		{"teams\t1\n1\tteam001\n2\tteam002", "A=name", "", "1? | 2?"},
		{"Team,Name\nowls,Ada\nbats,Bo", "A=name", "", "owls | bats"},
		{"Stone\tAda\nReed\tBo", "A=family_name,B=given_name", "", "Ada Stone | Bo Reed"},
		{"Owls\tJuniors\nFoxes\tSeniors", "A=name,B=division", "0", "Owls/Juniors | Foxes/Seniors"},
		{"Ada Stone, 41\nBo Reed, 9.5\nCy Moor, ", "A=name", "0", "Ada Stone | Bo Reed | Cy Moor"},
		{"Ada, ada@example.org\nBo, bo@example.org", "A=name", "0", "Ada | Bo"},
		{"Crew\nOwls", "", "0", "Crew | Owls"},
		{"Joukkue\nOwls", "", "1", "Owls"},
	} {
		choices, err := schema.WrittenChoices{Columns: tt.columns, HeaderRow: tt.header}.Parse(schema.RosterMeanings)
		if err != nil {
			t.Fatal(err)
		}
		r := mustReadRoster(t, tt.list, roster.Options{Choices: choices})
		if entrants(r) != tt.teams {
			t.Errorf("%q with %s: got %s, want %s", tt.list, tt.columns, entrants(r), tt.teams)
		}
	}
}

// TestOwnFormat has the files that "cairn team import" of version 1.1.0 accepted, which must give the same teams.
func TestOwnFormat(t *testing.T) {
	const owls = `a=The "Wise" Owls`
	utf16 := func(order unicode.Endianness, text string) string {
		return encode(t, unicode.UTF16(order, unicode.IgnoreBOM), text)
	}

	for text, want := range map[string]string{
		"team\tname\na\tA\nb\tB\n":                         "a=A b=B",
		"name\tteam\nA\ta":                                 "a=A",
		"\ufeffteam\tname\r\n\r\na\tA\r\n":                 "a=A",
		"team\tname\na\t" + `"The ""Wise"" Owls"`:          owls,
		"Team,Name\r\n" + `a,"The ""Wise"" Owls"`:          owls,
		`"TEAM";"NAME"` + "\n" + `"a";"The ""Wise"" Owls"`: owls,
		"team,name\n" + `a,The "Wise" Owls`:                owls,
		"\ufeffsep=|\r\nteam|name\r\na|The \"Wise\" Owls":  owls,

		utf16(unicode.LittleEndian, "\ufeffTeam\tName\r\na\t🧭é\r\n"): "a=🧭é",
		utf16(unicode.BigEndian, "\ufeffteam,name\na,🧭é"):            "a=🧭é",

		"team\tname\tnote\na\t\"A\"\t5\" nail":         `a="A"`,
		"team,name\na,Name;Name":                       "a=Name;Name",
		"team,name\ra,A\r":                             "a=A",
		"team;name\na;A, B\n":                          "a=A, B",
		",,\n team , name ,\na ,A,\n,,\n":              "a=A",
		"team,name,Division\na,A,open\nb,B,\nc,C":      "a=A/open b=B c=C",
		"team,name,class,start\n1,A,5a,9:00\n2,A,5b":   "1=A 2=A",
		"team\tname\na\t\"A\" team\nb\t\"\nc\t'c'":     `a="A" team b=" c='c'`,
		"team,name\na,'-'\nteam,name\nb,1. Owls:":      "a='-' team=name b=1. Owls:",
		"team,name,token\na,'=1,x\nb,''+2,y":           "a==1 b='+2",
		"team\tname\na\t   spaced   out   ":            "a=   spaced   out   ",
		"team,name\na,\u202eA":                         "a=A",
		"team;name;categories\na;A;vet, open  mixed\n": "a=A[vet open mixed]",
		"team\tname\n":                                 "",
	} {
		r := mustReadRoster(t, text, roster.Options{})

		var got []string
		for _, row := range r.Rows {
			described := strings.TrimSuffix(string(row.Team.ID)+"="+row.Team.Name+"/"+row.Team.Division, "/")
			if row.Team.Categories != nil {
				described += "[" + strings.Join(row.Team.Categories, " ") + "]"
			}
			got = append(got, described+row.Problem+row.Unsure)
		}
		if strings.Join(got, " ") != want || strings.Contains(meanings(&Result{Columns: r.Columns}), "?") {
			t.Errorf("%q: got %q with %+v, want %s", text, got, r.Columns, want)
		}
	}
}

func TestRosterProblems(t *testing.T) {
	// The mistake is in line 6, behind a declared delimiter, a cell of two lines and an empty line.
	const start = "sep=,\nteam,name,division,categories,starts_at,time_limit,note\na,A,,,,,\"x\ny\"\n\n"
	const end = "\ny,Y\nz,Z"
	for line, want := range map[string]string{
		"B,B":                            `"B" cannot be an id`,
		",B":                             `"" cannot be an id`,
		"a,B":                            "Line 3 has the same id",
		"b":                              "the name is empty",
		"b,\u202e ":                      "no visible character",
		"b,B\x07":                        "cannot be a name",
		"b," + strings.Repeat("é", 201):  "201 characters",
		"b,B,\u202e":                     "no visible character",
		"b,B," + strings.Repeat("d", 65): "division is too long",
		"b,B,,Veterans":                  "categories",
		"b,B,,,25:00":                    "is not a time",
		"b,B,,,,soon":                    "is not a duration",
		"b,B,,,,45:00":                   "minutes or in hours",
		"b,B,,,,,,x":                     "more cells than the header",
	} {
		r := mustReadRoster(t, start+line+end, roster.Options{})
		bad := r.Rows[1]
		if entrants(r) != "A | ! | Y | Z" || bad.Line != 6 || !strings.Contains(bad.Problem, want) {
			t.Errorf("%q: got %s, with %q in line %d; want %q", line, entrants(r), bad.Problem, bad.Line, want)
		}
	}

	for text, want := range map[string]string{
		" \n\t\n":                    "empty",
		"team,name\na,\"A\nb,B":      "line 2 has a quotation mark",
		"\x89PNG\x00":                "no list of teams",
		"<?xml ?><CourseData/>":      "neither an entry list",
		decode.CompoundFileSignature: "without a password",
		string(zipOf(t)):             "save it as CSV",
		strings.Repeat("a\n", 99):    "more than 50 cells",
	} {
		_, err := readRosterText(text, roster.Options{MaxCells: 50})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: got %v, want %q", text, err, want)
		}
	}
}

func TestDeclaredDivisionsAndCategories(t *testing.T) {
	hunt := roster.Hunt{
		Divisions: []roster.Declared{{ID: "u12", Title: "Under 12"}},
		Categories: []roster.Declared{
			{ID: "vet", Title: "Old, but fast"},
			{ID: "mixed"},
			{ID: "fam", Title: "Big family"},
		},
		NeedsDivision: true,
	}
	for list, want := range map[string]string{
		"Name\tDivision\nAda\tunder 12\nBo\tU12\nCy\tAdults\nDi": "Ada/u12 | Bo/u12 | ! | !",
		"Name,Class,Course\nAda,5a,Under 12":                     "Ada/u12",
		"Team\tGroup\nOwls\tUnder 12":                            "Owls/u12",
	} {
		if got := entrants(mustReadRoster(t, list, roster.Options{Hunt: hunt})); got != want {
			t.Errorf("%q: got %s, want %s", list, got, want)
		}
	}

	hunt.NeedsDivision = false
	for cell, want := range map[string]string{
		"old, but fast": "vet", "Big family; mixed": "fam mixed", "vet mixed": "vet mixed", "vet, young": "",
	} {
		row := mustReadRoster(t, "Name\tCategories\nOwls\t"+cell, roster.Options{Hunt: hunt}).Rows[0]
		if got := strings.Join(row.Team.Categories, " "); got != want || (row.Problem != "") != (want == "") {
			t.Errorf("%s: got %q and %q, want %q", cell, got, row.Problem, want)
		}
	}
}

func TestIOFLists(t *testing.T) {
	const ada = `<Person><Name><Family>Stone</Family><Given>Ada</Given></Name></Person>`
	const class = `<Class><Name>W21</Name></Class>`
	const start = `<Start><StartTime>2030-05-01T10:02:00+02:00</StartTime></Start>`

	starts := mustReadRoster(t, `<StartList><ClassStart>`+class+`<PersonStart>`+ada+start+`</PersonStart>`+
		`<PersonStart>`+start+`</PersonStart>`+ // a vacant start
		`<TeamStart><Name>Owls</Name><TeamMemberStart>`+ada+start+`</TeamMemberStart></TeamStart>`+
		`</ClassStart></StartList>`, roster.Options{})
	if entrants(starts) != "Ada Stone/W21 | Owls/W21" || starts.Format != "iof" {
		t.Fatalf("got %s from %s", entrants(starts), starts.Format)
	}
	for _, row := range starts.Rows {
		if row.Team.StartsAt == nil || !row.Team.StartsAt.Std().Equal(time.Date(2030, 5, 1, 8, 2, 0, 0, time.UTC)) {
			t.Errorf("%s starts at %v", row.Team.Name, row.Team.StartsAt)
		}
	}

	entries := mustReadRoster(t, `<EntryList><PersonEntry>`+ada+class+`</PersonEntry></EntryList>`, roster.Options{})
	if entrants(entries) != "Ada Stone/W21" {
		t.Errorf("got %s", entrants(entries))
	}
}

func TestRosterOfSeveralRaces(t *testing.T) {
	const (
		first  = `<Start raceNumber="1"><StartTime>2030-07-30T10:00:00+02:00</StartTime></Start>`
		second = `<Start raceNumber="2"><StartTime>2030-07-31T11:00:00+02:00</StartTime></Start>`
		ada    = `<Person><Name><Given>Ada</Given></Name></Person>`
		bob    = `<Person><Name><Given>Bob</Given></Name></Person>`

		startList = `<StartList><ClassStart><PersonStart>` + ada + first + second + `</PersonStart>` +
			`<PersonStart>` + bob + first + `</PersonStart><TeamStart><Name>Owls</Name>` +
			`<TeamMemberStart>` + first + `</TeamMemberStart><TeamMemberStart>` + second + `</TeamMemberStart>` +
			`</TeamStart></ClassStart></StartList>`
		entryList = `<EntryList><Event>` +
			`<Race><RaceNumber>1</RaceNumber><StartTime><Date>2030-07-30</Date></StartTime></Race>` +
			`<Race><RaceNumber>2</RaceNumber><StartTime><Date>2030-07-31</Date></StartTime></Race></Event>` +
			`<PersonEntry>` + ada + `</PersonEntry><PersonEntry>` + bob + `<RaceNumber>1</RaceNumber></PersonEntry>` +
			`<TeamEntry><Name>Owls</Name><Race>2</Race></TeamEntry></EntryList>`
		table = "Name,Start\nAda,2030-07-31 10:00\nBob,2030-07-30 10:00\nOwls,2030-08-01 10:00"
	)
	july := func(day, hour int) fsm.Time { return fsm.TimeOf(time.Date(2030, 7, day, hour, 0, 0, 0, time.UTC)) }

	for _, tt := range []struct {
		list     string
		hunt     roster.Hunt
		want     string
		adaStart fsm.Time
	}{
		{startList, roster.Hunt{StartsAt: july(30, 7)}, "Ada | Bob | Owls", july(30, 8)},
		{startList, roster.Hunt{StartsAt: july(31, 7)}, "Ada | Bob? | Owls", july(31, 9)},
		{startList, roster.Hunt{StartsAt: july(30, 22)}, "Ada | Bob? | Owls", july(31, 9)}, // midnight at the races
		{startList, roster.Hunt{}, "Ada? | Bob? | Owls?", july(30, 8)},
		{entryList, roster.Hunt{StartsAt: july(31, 7)}, "Ada | Bob? | Owls", 0},
		{entryList, roster.Hunt{}, "Ada | Bob? | Owls?", 0},
		{table, roster.Hunt{StartsAt: july(31, 7), EndsAt: july(31, 18)}, "Ada | Bob? | Owls?", july(31, 10)},
	} {
		r := mustReadRoster(t, tt.list, roster.Options{Hunt: tt.hunt})
		start := *cmp.Or(r.Rows[0].Team.StartsAt, new(fsm.Time))
		if got := entrants(r); got != tt.want || start != tt.adaStart {
			t.Errorf("%.12s, %+v: got %s, and Ada starts at %v", tt.list, tt.hunt, got, start.Std())
		}
	}
}

func TestRosterWorkbook(t *testing.T) {
	rows := "<row>" + textCells("Team name",
		"Born") + `</row><row r="4">` + textCells("Owls") + `<c s="1"><v>9</v></c></row>`
	r := mustReadRoster(t, string(workbookOf(t, "", rows)), roster.Options{})

	notes := report(&Result{Notes: r.Notes})
	if entrants(r) != "Owls" || r.Rows[0].Line != 4 || !strings.Contains(notes, "not imported: Born") ||
		strings.Contains(notes, "holds a date") {
		t.Errorf("got %+v\n%s", r.Rows, notes)
	}
}

func TestStarts(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	// The hunt starts at 23:30 on the night in which the clocks go forward.
	hunt := roster.Hunt{StartsAt: fsm.Time(time.Date(2026, 3, 28, 23, 30, 0, 0, berlin).UnixMicro())}

	for _, tt := range []struct {
		start, now string // now is in UTC
		monthFirst bool
		want       string // in UTC; empty for a problem
	}{
		{start: "2031-01-02T10:00:00+02:00", want: "2031-01-02 08:00"},
		{start: "2031-01-02 1:00 pm", want: "2031-01-02 12:00"},
		{start: "27.12.2026 14.10 Uhr", want: "2026-12-27 13:10"},
		{start: "3. 4. 2026 14h10", want: "2026-04-03 12:10"},
		{start: "2026/04/03 14:10", want: "2026-04-03 12:10"},
		{start: "03-04-2026 14:10", want: "2026-04-03 12:10"},
		{start: "3/4/26 2:10 PM", monthFirst: true, want: "2026-03-04 13:10"},
		{start: "3.4.2026, 14:10", monthFirst: true, want: "2026-04-03 12:10"},
		{start: "3/4/2026 14:10\nBo\t3/25/2026 9:00", want: "2026-03-04 13:10"},
		{start: "2031-02-30 10:00"},
		{start: "13:00 pm"},

		{start: "12:10 AM", want: "2026-03-28 23:10"},
		{start: "03:10", want: "2026-03-29 01:10"},
		{start: "23:10", want: "2026-03-28 22:10"},
		{start: "23:40", now: "2026-03-28 23:05", want: "2026-03-28 22:40"},
		{start: "15:00", now: "2026-04-02 08:00", want: "2026-04-02 13:00"},
	} {
		const layout = "2006-01-02 15:04"
		now, _ := time.Parse(layout, cmp.Or(tt.now, "2026-03-20 12:00"))
		options := roster.Options{Hunt: hunt, Now: now.In(berlin), MonthFirst: tt.monthFirst}
		row := mustReadRoster(t, "Name\tStart\nAda\t"+tt.start, options).Rows[0]

		got := ""
		if row.Team.StartsAt != nil {
			got = row.Team.StartsAt.Std().UTC().Format(layout)
		}
		if got != tt.want || (row.Problem != "") != (tt.want == "") {
			t.Errorf("%q: got %q and %q, want %q", tt.start, got, row.Problem, tt.want)
		}
	}
}

func TestFirstStart(t *testing.T) {
	for _, starts := range [][2]string{{"0:00:00", "1:04:00"}, {"0:02", "1:04"}, {"2:00", "64:00"}, {"0", "64"}} {
		list := "Name;Start\nAda;" + starts[0] + "\nBo;" + starts[1]
		o := roster.Options{Choices: schema.Choices{Columns: map[string]schema.Meaning{"B": schema.StartsAt}}}
		if r := mustReadRoster(t, list, o); !slices.Equal(r.Table.Ask, []string{schema.AskFirstStart}) {
			t.Errorf("%q asks for %v", starts, r.Table.Ask)
		}

		o.FirstStart = "10:00"
		r := mustReadRoster(t, list, o)
		if got := r.Rows[1].Team.StartsAt.Std().UTC().Format(time.TimeOnly); got != "11:04:00" || schema.Asks(r.Table) {
			t.Errorf("%q: the second start is at %s", starts, got)
		}
	}
}

// FuzzReadRoster checks that any file is either rejected with a reason, or gives valid teams with different ids.
func FuzzReadRoster(f *testing.F) {
	f.Add("team;name;division;token\na;'=1;''+2\nb;\" @\"\"x\";-,\n")
	f.Add("Race\nVorname\tName\tAK\tStart\tLimit\nW21\nAda\tStein\tW21\t1.5.30 9:00\t1:30\nAda\tStein\tW21")
	f.Add("1. Owls\n2. Owls\n3. 灯台")
	f.Add("Ada,Stone,5a\nBo,Reed,5a")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := readRosterText(text, roster.Options{})
		if kind := fsm.KindOf(err); err != nil && kind != fsm.Invalid && kind != fsm.TooLarge {
			t.Fatalf("%v: %v", kind, err)
		} else if err != nil {
			return
		}

		seen := map[fsm.TeamID]bool{}
		for _, row := range r.Rows {
			valid := fsm.ValidID(string(row.Team.ID)) && input.CheckName(row.Team.Name) == nil && !seen[row.Team.ID]
			if row.Problem == "" && !valid {
				t.Fatalf("accepted %+v", row)
			}
			seen[row.Team.ID] = true
		}
	})
}
