package organizer

import (
	"testing"

	"cairn/httpapi/rest"
)

func TestListIsReadAgainOnlyForAnotherSpelling(t *testing.T) {
	teams := []rest.NewTeam{{Division: "M21"}, {Division: "Open"}, {Division: "OPEN"}, {}}
	for division, want := range map[string]bool{"M21": false, "m21": true, "OPEN": false, "W21": false, "": false} {
		rows := []rest.TeamImportRow{{Team: rest.NewTeam{Division: "Open"}}, {Team: rest.NewTeam{Division: division}}}
		if got := respellsDivision(rows, teams); got != want {
			t.Errorf("%q: got %t, want %t", division, got, want)
		}
	}
}
