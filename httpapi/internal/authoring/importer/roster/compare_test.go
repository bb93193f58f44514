package roster

import (
	"encoding/json"
	"strings"
	"testing"

	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

func TestCompare(t *testing.T) {
	teams := []rest.NewTeam{
		{ID: "m21-cy-moor", Name: "Cy Moor", Division: "M21", TimeLimit: "1h0m0s"},
		{ID: "m21-team-a", Name: "Team A", Division: "M21"},
		{ID: "w21-ada-stone", Name: "Ada Stone", Division: "W35"}, // was moved
	}

	for rows, want := range map[string]string{
		"Cy Moor,M21,60,":                  `m21-cy-moor = m21-cy-moor null`,
		"Cy Moor,M21,90m,":                 `m21-cy-moor = m21-cy-moor {"time_limit":"90m"}`,
		"Cy Moor,M35,,":                    `m35-cy-moor ? m21-cy-moor {"division":"M35"}`,
		"Cy Moore,M21,,":                   `m21-cy-moore ? m21-cy-moor {"name":"Cy Moore"}`,
		"Moor Cy,M21,,":                    `m21-moor-cy ? m21-cy-moor {"name":"Moor Cy"}`,
		"Cy Moor,,,":                       `cy-moor ? m21-cy-moor null`,
		"Cy Moor,M35,,\nCy Moor,M21,,":     `m35-cy-moor, m21-cy-moor = m21-cy-moor null`,
		"Team B,M21,,":                     `m21-team-b`,
		"Ada Stone,W35,,":                  `w21-ada-stone = w21-ada-stone null`,
		"Ada Stone,W21,,\nAda Stone,W35,,": `w21-ada-stone.2, w21-ada-stone = w21-ada-stone null`,
		"Cy Moor,M35,,m21-cy-moor":         `m21-cy-moor = m21-cy-moor {"division":"M35"}`,
		"Cy Moor,M21,,other":               `other`,
	} {
		in := strings.NewReader("Name,Class,Limit,Id\n" + rows)
		options := Options{Choices: schema.Choices{Columns: map[string]schema.Meaning{"D": schema.ID}}}
		list, err := Read(t.Context(), in, in.Size(), options)
		if err != nil {
			t.Fatal(err)
		}

		Compare(list, "h", teams)

		var got []string
		for _, row := range list.Rows {
			line := string(row.Team.ID)
			if e := row.Existing; e != nil {
				update, _ := json.Marshal(e.Update)
				line += map[bool]string{true: " = ", false: " ? "}[e.Certain] + string(e.Team.ID) + " " + string(update)
			}
			got = append(got, line)
		}
		if got := strings.Join(got, ", "); got != want {
			t.Errorf("%q: got %s, want %s", rows, got, want)
		}
	}
}

func TestCompareNamesakes(t *testing.T) {
	teams := []rest.NewTeam{
		{ID: "a", Name: "Ada", Division: "5a", TimeLimit: "45m0s"},
		{ID: "b", Name: "Ada", Division: "5a", TimeLimit: "30m0s"},
	}

	// "=" is certain, "?" is a question, and "+" is a change.
	for rows, want := range map[string]string{
		"Ada,5a,30\nAda,5a,45":            "=b =a",
		"Ada,5a,50\nAda,5a,45":            "=b+ =a",
		"Ada,5a,50\nAda,5a,60":            "?a+ ?b+",
		"Ada,5a,50":                       "?a+",
		"Ada,5b,30\nAda,5b,45":            "?b+ ?a+",
		"Ada,5a,60\nAda,5a,30\nAda,5a,45": "new =b =a",
	} {
		list := readFile(t, []byte("Name,Class,Limit\n"+rows), Options{})

		Compare(list, "h", teams)

		var got []string
		for _, row := range list.Rows {
			text := "new"
			if e := row.Existing; e != nil {
				text = map[bool]string{true: "=", false: "?"}[e.Certain] + string(e.Team.ID)
				text += map[bool]string{true: "+"}[e.Update != nil]
			}
			got = append(got, text)
		}
		if got := strings.Join(got, " "); got != want {
			t.Errorf("%q: got %s, want %s", rows, got, want)
		}
	}
}
