package organizer

import (
	"encoding/binary"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

func utf16Text(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestParseTeams(t *testing.T) {
	team := func(id, name string) rest.NewTeam { return rest.NewTeam{ID: fsm.TeamID(id), Name: name} }
	owls := []rest.NewTeam{team("a", `The "Wise" Owls`)}
	for _, tt := range []struct {
		name, text string
		want       []rest.NewTeam
		problem    string // of the first problem; empty: none
	}{
		{"two teams", "team\tname\na\tA\nb\tB\n", []rest.NewTeam{team("a", "A"), team("b", "B")}, ""},
		{"the columns the other way round", "name\tteam\nA\ta", []rest.NewTeam{team("a", "A")}, ""},
		{"mark, CRLF and empty lines", "\ufeffteam\tname\r\n\r\na\tA\r\n", []rest.NewTeam{team("a", "A")}, ""},
		{"quoted tabs", "team\tname\na\t" + `"The ""Wise"" Owls"`, owls, ""},
		{"commas", "Team,Name\r\n" + `a,"The ""Wise"" Owls"`, owls, ""},
		{"semicolons, all quoted", `"TEAM";"NAME"` + "\n" + `"a";"The ""Wise"" Owls"`, owls, ""},
		{"bare quotes", "team,name\n" + `a,The "Wise" Owls`, owls, ""},
		{"sep line", "\ufeffsep=|\r\nteam|name\r\n" + `a|The "Wise" Owls`, owls, ""},
		{
			"UTF-16LE", utf16Text(binary.LittleEndian, "\ufeffTeam\tName\r\na\t🧭é\r\n"),
			[]rest.NewTeam{team("a", "🧭é")},
			"",
		},
		{"UTF-16BE", utf16Text(binary.BigEndian, "\ufeffteam,name\na,🧭é"), []rest.NewTeam{team("a", "🧭é")}, ""},
		{"UTF-16 without a mark", utf16Text(binary.BigEndian, "team;name\na;é"), []rest.NewTeam{team("a", "é")}, ""},
		{"CR line ends", "team,name\ra,A\r", []rest.NewTeam{team("a", "A")}, ""},
		{"comma in a name", "team;name\na;A, B\n", []rest.NewTeam{team("a", "A, B")}, ""},
		{"padding", ",,\n team , name ,\na ,A,\n,,\n", []rest.NewTeam{team("a", "A")}, ""},
		{
			"divisions", "team,name,Division\na,A,open\nb,B,\nc,C",
			[]rest.NewTeam{{ID: "a", Name: "A", Division: "open"}, team("b", "B"), team("c", "C")},
			"",
		},
		{"unquoted tabs", "team\tname\na\t\"A\" team\nb\t\"\nc\t'c'", []rest.NewTeam{team("a", `"A" team`), team("b", `"`), team("c", "'c'")}, ""},
		{"an apostrophe of the name", "team,name\na,'-'", []rest.NewTeam{team("a", "'-'")}, ""},
		{"line numbers behind a cell of two lines", "sep=,\nteam,name,note\na,A,\"x\ny\"\n\nB,B", nil, `line 6: "B" cannot`},
		{"unclosed quote", "team,name\na,\"A\nb,B", nil, "line 2: extraneous or missing"},
		{"invisible name", "team,name\na,\u202e ", nil, "line 2: team a: invalid name: the name has no visible"},
		{"invisible division", "team,name,division\na,A,\u202e", nil, "line 2: team a: invalid division"},
		{
			"long division", "team,name,division\na,A," + strings.Repeat("d", 65), nil,
			"line 2: team a: the division has",
		},
		{
			"blanks are part of a name", "team\tname\na\t   spaced   out   ",
			[]rest.NewTeam{team("a", "   spaced   out   ")},
			"",
		},
		{
			"formulas, markup, scripts", "team\tname\na\t=CMD()\nb\t<b>\nc\t🧭🗺️\nd\t⠞⠗⠁⠊⠇",
			[]rest.NewTeam{team("a", "=CMD()"), team("b", "<b>"), team("c", "🧭🗺️"), team("d", "⠞⠗⠁⠊⠇")},
			"",
		},
		{"only a header", "team\tname\n", nil, ""},
		{"nothing", "", nil, "line 1: the header line is missing"},
		{"no header", "a\tA\n", nil, "line 1: the header line must name"},
		{"one column", "team\n", nil, "line 1: the header line must name"},
		{"repeated column", "team\tname\tname\n", nil, `line 1: column "name" is repeated`},
		{"too many columns", "team\tname\na\tA\tx\n", nil, "line 2: 3 columns where the header has 2"},
		{"too few columns", "team\tname\na\n", nil, "line 2: 1 column where the header has 2"},
		{"bad id", "team\tname\nA\tA\n", nil, `line 2: "A" cannot be a team's id`},
		{"no id", "team\tname\n\tA\n", nil, `line 2: "" cannot be a team's id`},
		{"no name", "team\tname\na\t\n", nil, "line 2: team a: "},
		{"long name", "team\tname\na\t" + strings.Repeat("é", 201) + "\n", nil, "line 2: team a: "},
		{
			"longest name", "team\tname\na\t" + strings.Repeat("é", 200) + "\n",
			[]rest.NewTeam{team("a", strings.Repeat("é", 200))},
			"",
		},
		{"control character", "team\tname\na\tA\x07\n", nil, "line 2: team a: "},
		{
			"categories", "team;name;categories\na;A;vet, open  mixed\n",
			[]rest.NewTeam{{ID: "a", Name: "A", Categories: []string{"vet", "open", "mixed"}}},
			"",
		},
		{"a category's title", "team,name,categories\na,A,Veterans\n", nil, "line 2: team a: the categories must be"},
		{"twice", "team\tname\na\tA\nb\tB\na\tC\n", nil, "line 4: team a is on line 2 already"},
		{"not UTF-8", "team\tname\na\t\xff\n", nil, "line 2: not UTF-8"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			file := parseTeams([]byte(tt.text))
			got, problems := file.teams, file.problems
			switch {
			case tt.problem != "":
				if len(problems) == 0 || !strings.HasPrefix(problems[0], tt.problem) {
					t.Errorf("problems %q, want %q", problems, tt.problem)
				}
			case len(problems) > 0 || !reflect.DeepEqual(got, tt.want):
				t.Errorf("got %+v, %q; want %+v", got, problems, tt.want)
			}
		})
	}
}

// FuzzParseTeams checks that accepted teams are valid and survive a round trip.
func FuzzParseTeams(f *testing.F) {
	f.Add([]byte("team\tname\na\tA\nb\t\"B\"\n"))
	f.Add([]byte("\ufeffname\tteam\r\n   x \ta\r\n"))
	f.Add([]byte("team;name;division\na;'=1;''+2\nb;\" @\"\"x\";-,\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		file := parseTeams(data)
		if len(file.problems) > 0 {
			return
		}
		var again strings.Builder
		writeRow(&again, "team", "name", "token", "status", "division", "join_code", "join_link")
		for _, team := range file.teams {
			if !fsm.ValidID(string(team.ID)) || input.CheckName(team.Name) != nil || !utf8.ValidString(team.Name) {
				t.Fatalf("accepted %+v", team)
			}
			writeRow(&again, teamRow(team, rest.TeamLine{}, 5, func(string) string { return "" })...)
		}
		back := parseTeams([]byte(again.String()))
		if len(back.problems)+len(back.warnings) > 0 || !reflect.DeepEqual(back.teams, file.teams) {
			t.Fatalf("%+v came back as %+v", file.teams, back)
		}
	})
}
