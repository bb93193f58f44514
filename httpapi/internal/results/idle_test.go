package results

import (
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

func TestIdleTeamsHaveNoRank(t *testing.T) {
	team := func(id fsm.TeamID, rank int, score int64, solves uint32) standings.Result {
		row := &view.Row{Place: view.Place{Team: id}, Division: "a", Score: score, Solves: solves}
		return standings.Result{Row: row, Rank: rank, DivisionRank: rank}
	}
	teams := []standings.Result{
		team("ada", 1, 10, 1), team("bo", 2, 0, 0), team("cy", 2, 0, 0), team("di", 4, -5, 0), team("ed", 5, -7, 1),
	}

	var out strings.Builder
	if err := (Sheet{}).WriteTeams(&out, new(document.Document), teams); err != nil {
		t.Fatal(err)
	}

	want := "1,ada,,a,10,1,,,,,1,,,\r\n" +
		"2,ed,,a,-7,1,,,,,2,,,\r\n" +
		",bo,,a,0,0,,,,no_solves,,,,\r\n" +
		",cy,,a,0,0,,,,no_solves,,,,\r\n" +
		",di,,a,-5,0,,,,no_solves,,,,\r\n"
	if _, got, _ := strings.Cut(out.String(), "\r\n"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
