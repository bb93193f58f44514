//go:build full

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// rogaineData is the directory of a real score event.
const rogaineData = "../../../testdata/events/rogaine2020"

// TestRealRogaine replays an event with staggered starts, several time limits and a late penalty through the
// command line. Scores and places by division must equal those of the event's timing program.
func TestRealRogaine(t *testing.T) {
	parallel(t)
	const hunt, teams, punches, lateTeams = "rogaine-2020", 150, 4748, 31
	expected, err := os.ReadFile(filepath.Join(rogaineData, "expected_ranks.tsv"))
	want := strings.Split(strings.TrimSpace(string(expected)), "\n")[1:] // division, rank, team, score
	if err != nil || len(want) != teams {
		t.Fatalf("%d expected ranks, %v: this is not the whole data", len(want), err)
	}
	c := start(t, 1, smallHunts)
	c.mustCLI("hunt", "create", "-f", filepath.Join(rogaineData, "hunt.json"))
	c.mustCLI("team", "import", hunt, filepath.Join(rogaineData, "teams.tsv"))
	if sum := c.replay(hunt, filepath.Join(rogaineData, "submissions.ndjson.gz")); sum.Lines != punches {
		t.Fatalf("replay says %+v, want %d lines", sum, punches)
	}

	var divisions, got []string
	for _, line := range want {
		divisions = append(divisions, strings.Fields(line)[0])
	}
	late := 0
	for _, division := range slices.Compact(divisions) {
		var board rest.Leaderboard
		err := json.Unmarshal([]byte(c.mustCLI("leaderboard", hunt, "--division", division, "--strong", "-o", "json")),
			&board)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range board.Leaderboard {
			got = append(got, fmt.Sprintf("%s\t%d\t%s\t%d", row.Division, row.Rank, row.Team, row.Score))
			if checkTimeline(c, hunt, &row) > 0 {
				late++
			}
		}
	}
	for _, line := range want {
		if !slices.Contains(got, line) {
			t.Errorf("the leaderboards lack %q", line)
		}
	}
	if len(got) != teams || late != lateTeams {
		t.Errorf("%d teams are listed and %d were late, want %d and %d", len(got), late, teams, lateTeams)
	}
}

// checkTimeline checks that a team's timeline adds up to its score, and returns its late penalty.
func checkTimeline(c *cluster, hunt fsm.HuntID, row *rest.Row) (late int64) {
	c.t.Helper()
	timeline, err := client.Call(c.t.Context(), c.admin(), rest.GetTimeline,
		rest.TeamPage{Hunt: hunt, Team: row.Team, PageSize: 1000}, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	var score int64
	for _, e := range timeline.Events {
		score, late = score+e.Points, late+e.LatePoints
	}
	if score != row.Score {
		c.t.Errorf("the timeline of %s adds up to %d, but its score is %d", row.Team, score, row.Score)
	}
	return late
}
