package roster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

func TestRosterNamesAreDistinct(t *testing.T) {
	for meaning, names := range rosterNames {
		for name := range strings.FieldsSeq(names) {
			if got := parseRosterHeader(name).Meaning; got != meaning {
				t.Errorf("%s is listed as %s of a team, but read as %q", name, meaning, got)
			}
		}
	}
}

// TestDerivedTeamIDs has ids that the console of version 1.1.0 derived.
func TestDerivedTeamIDs(t *testing.T) {
	for _, tt := range []struct{ name, division, want string }{
		{"Night Owls", "", "night-owls"},
		{"Team 1", "5a", "5a-team-1"},
		{"Owls!", "", "owls-o21q0ebd"},
		{"Öwl’s Nest", "", "owls-nest-7mimxhoc"},
		{"灯台 🦉", "", "team-930b25lh"},
	} {
		if got := deriveTeamID(tt.name, tt.division); string(got) != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestParseLimit(t *testing.T) {
	for text, want := range map[string]string{
		"90": "90m", "1,5": "1.5m", "45 min": "45m", "1h 30m": "1h30m", "48h": "48h",
		"1:30": "1h30m0s", "60:00": "60m00s", "24:00:00": "24h00m0s",
		"1,5 h": "1.5h", "1h30": "1h30m", "90 Minuten": "90m", "2 Std.": "2h", "45:00 min": "45m00s",
		"1.000": "", "10,000": "", "1 30": "", "3 days": "",
		"0": "", "-5": "", "45:00": "unclear", "24:00": "unclear", "60:00:00": "unclear",
	} {
		got, unclear := parseLimit(text, "")
		if unclear {
			got = "unclear"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

// marked returns the lines of the rows that are unsure.
func marked(list *rest.TeamImport) (lines []int) {
	for _, row := range list.Rows {
		if row.Unsure != "" {
			lines = append(lines, row.Line)
		}
	}
	return lines
}

func TestMembersCompleteTheirTeam(t *testing.T) {
	for _, tt := range []struct {
		rows, want string
		marked     []int
	}{
		{"Owls,Ada,5a,\nOwls,Ben,,\nFoxes,Cy,,\nfoxes,Di,5A,30", "Owls/5a | Foxes/5a//30m0s", nil},
		{"Owls,Ada,5a,30\nFoxes,Cy,5b,\nOwls,Ben,,0:30", "Owls/5a//30m0s | Foxes/5b", nil},
		{"Owls,Ada,5a,\nOwls,Ben,5b,\nOwls,Cy,5a,45\nOwls,Di,,", "Owls/5a//45m0s | Owls/5b", []int{3}},
		{"Owls,Ada,5a,30\nOwls,Ben,5a,45", "Owls/5a//30m0s | !", nil},
		{"Owls,Ada,5a,30\nOwls,Ben,,soon", "Owls/5a//30m0s | !", nil},
		{"Owls,Ada,5a,\nFoxes,Cy,,", "Owls/5a | !", nil},
	} {
		list := readFile(t, []byte("Team,Name,Class,Limit\n"+tt.rows), Options{
			Choices: schema.Choices{Columns: map[string]schema.Meaning{"A": schema.MemberOf}},
			Hunt:    Hunt{NeedsDivision: true},
		})
		if got := describeRows(list); got != tt.want || !slices.Equal(marked(list), tt.marked) {
			t.Errorf("%q: got %s with marks in %v, want %s", tt.rows, got, marked(list), tt.want)
		}
	}
}

func TestDivisionsHaveOneSpelling(t *testing.T) {
	const file = "Name,Class\nAda,5a\nBen,5A\nCy,5 a\nDi,kids\nEd,A+\nFay,A"
	for registered, want := range map[string]string{
		"":      "Ada/5a | Ben/5a | Cy/5a | Di/kids | Ed/A+ | Fay/A",
		"Kids":  "Ada/5a | Ben/5a | Cy/5a | Di/Kids | Ed/A+ | Fay/A",
		"5A 5a": "Ada/5a | Ben/5A | Cy/5A | Di/kids | Ed/A+ | Fay/A", // a stored hunt keeps its two divisions
	} {
		var o Options
		for division := range strings.FieldsSeq(registered) {
			o.Teams = append(o.Teams, rest.NewTeam{Division: division})
		}
		if got := describeRows(readFile(t, []byte(file), o)); got != want {
			t.Errorf("with %q: got %s, want %s", registered, got, want)
		}
	}
}

func TestAsksOnlyAboutNeededColumns(t *testing.T) {
	for file, asks := range map[string]bool{
		"Name,Class,Remarks\nAda,5a,late":            false,
		"Name,Kurs\nAda,5a":                          true,
		"Name,Start,Datum\nAda,10:30,3.5.2030":       true,
		"Name,Class,Limit in hours\nAda,5a,6":        true,
		"Name,Class\nStone, Ada,5a\nBo,5b\nCy,5a":    true,
		"Name,Class,Wave\nAda,5a,10:30\nBo,5a,10:45": true,
	} {
		if list := readFile(t, []byte(file), Options{}); schema.Asks(list.Table) != asks {
			t.Errorf("%q asks %v", file, list.Table.Ask)
		}
	}
}

func TestStartAtClockChangeIsMarked(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	const file = "Name,Start\nAda,2030-03-31 02:30\nBo,2030-03-31 03:30\nCy,2030-10-27 02:30\nDi,2030-10-27 02:30+01:00"
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, berlin)

	list := readFile(t, []byte(file), Options{Now: now, Hunt: Hunt{StartsAt: fsm.TimeOf(now)}})

	if got := marked(list); !slices.Equal(got, []int{2, 4}) {
		t.Errorf("the lines %v are marked", got)
	}
}
