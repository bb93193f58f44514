//go:build full

package e2e

import (
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// ctfData is the directory of a real CTF with dynamic values.
const ctfData = "../../../testdata/events/fallctf2025"

// TestRealCTF replays a CTF. Values, scores and ranks must equal those that CTFd published. Then it
// adds bonuses and a freeze at half time, and compares the public view with a recount. Finally it deletes each clue.
func TestRealCTF(t *testing.T) {
	parallel(t)
	const id, teams, clues, solves = "fallctf-2025", 131, 74, 3745
	c := start(t, 1, smallHunts)
	c.mustCLI("hunt", "create", "-f", filepath.Join(ctfData, "hunt.json"))
	c.mustCLI("team", "import", id, filepath.Join(ctfData, "teams.tsv"))
	if sum := c.replay(id, filepath.Join(ctfData, "submissions.ndjson.gz")); sum.Lines != solves {
		t.Fatalf("replay says %+v, want %d lines", sum, solves)
	}
	board := func(flags ...string) (lines []string) {
		var b rest.Leaderboard
		err := json.Unmarshal(
			[]byte(c.mustCLI(append([]string{"leaderboard", id, "--strong", "-o", "json"}, flags...)...)), &b,
		)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range b.Leaderboard {
			lines = append(lines, fmt.Sprintf("%d\t%s\t%d", row.Rank, row.Team, row.Score))
			if !b.Frozen {
				checkTimeline(c, id, &row)
			}
		}
		return lines
	}
	published := expectedLines(t, "expected_ranks.tsv", teams)
	sameLines(t, "the whole leaderboard", board("--limit", "0"), published)
	sameLines(t, "the first page", board("--limit", "5"), published[:5])

	stats, err := client.Call(t.Context(), c.admin(), rest.GetStats,
		rest.HuntRead{Hunt: id, Consistency: rest.Strong}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var values []string
	for _, clue := range stats.Clues {
		values = append(values, fmt.Sprintf("%s\t%d\t%d", clue.ID, clue.Solved, clue.Value))
	}
	sameLines(t, "the values", slices.Sorted(slices.Values(values)),
		slices.Sorted(slices.Values(expectedLines(t, "expected_values.tsv", clues))))

	doc := withBonuses(t)
	if _, err := client.Call(t.Context(), c.admin(), rest.ReplaceHunt, rest.HuntPath{Hunt: id},
		doc.JSON(), client.IfMatch("*"), client.Confirm()); err != nil {
		t.Fatal(err)
	}
	half := (doc.StartsAt + doc.EndsAt) / 2
	c.mustCLI("api", "freezeHunt", "-f", "hunt="+id, "-f", "at="+half.String())
	sameLines(t, "the frozen leaderboard", board("--limit", "0", "--public"), recount(t, doc, half))
	c.mustCLI("api", "revealHunt", "-f", "hunt="+id)
	sameLines(t, "the revealed leaderboard", board("--limit", "20", "--public"), recount(t, doc, doc.EndsAt)[:20])

	checkDeletions(t, c.admin())
}

// checkDeletions deletes each clue in turn, which brings the previous clue back. No edit may need a confirmation, or
// change a row of the leaderboard.
func checkDeletions(t *testing.T, admin *client.Client) {
	whole := withBonuses(t)
	rows := func() string {
		params := rest.LeaderboardParams{Hunt: whole.ID, Consistency: rest.Strong, PageSize: 1000}
		board, err := client.Call(t.Context(), admin, rest.GetLeaderboard, params, nil)
		if err != nil {
			t.Fatal(err)
		}
		return show(board.Leaderboard)
	}
	want := rows()

	for i, deleted := range whole.Clues {
		edited := withBonuses(t)
		edited.Clues = slices.Delete(edited.Clues, i, i+1)
		_, err := client.Call(t.Context(), admin, rest.ReplaceHunt, rest.HuntPath{Hunt: whole.ID}, edited.JSON(),
			client.IfMatch("*"))
		if err != nil {
			t.Fatalf("deleting %s: %v", deleted.ID, err)
		}
		if got := rows(); got != want {
			t.Fatalf("the leaderboard without %s:\n got %s\nwant %s", deleted.ID, got, want)
		}
	}
}

func expectedLines(t *testing.T, name string, count int) []string {
	text, err := os.ReadFile(filepath.Join(ctfData, name))
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")[1:]
	if err != nil || len(lines) != count {
		t.Fatalf("%s has %d lines, %v: this is not the whole data", name, len(lines), err)
	}
	return lines
}

func sameLines(t *testing.T, name string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s:\n got %q\nwant %q", name, got, want)
	}
}

func withBonuses(t *testing.T) *document.Document {
	text, err := os.ReadFile(filepath.Join(ctfData, "hunt.json"))
	if err != nil {
		t.Fatal(err)
	}
	doc, err := document.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	for i := range doc.Clues {
		doc.Clues[i].FirstSolves = []int64{300, 200, 100}
	}
	return doc
}

// recount computes the leaderboard from the solves before a time. The file has them in order, and
// no two teams tie.
func recount(t *testing.T, doc *document.Document, before fsm.Time) (lines []string) {
	file, err := os.Open(filepath.Join(ctfData, "submissions.ndjson.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	solvers := map[fsm.ClueID][]rest.BatchLine{}
	for solves := json.NewDecoder(text); solves.More(); {
		var s rest.BatchLine
		if err := solves.Decode(&s); err != nil {
			t.Fatal(err)
		}
		if *s.At < before {
			solvers[s.Clue] = append(solvers[s.Clue], s)
		}
	}
	score, last := map[fsm.TeamID]int64{}, map[fsm.TeamID]fsm.Time{}
	var teams []fsm.TeamID
	for id, list := range solvers {
		clue := doc.Clue(id)
		for i, s := range list {
			if _, known := score[s.Team]; !known {
				teams = append(teams, s.Team)
			}
			points := clue.Value(len(list))
			if i < len(clue.FirstSolves) {
				points += clue.FirstSolves[i]
			}
			score[s.Team] += points
			if points > 0 {
				last[s.Team] = max(last[s.Team], *s.At)
			}
		}
	}
	slices.SortFunc(teams, func(a, b fsm.TeamID) int {
		return cmp.Or(cmp.Compare(score[b], score[a]), cmp.Compare(last[a], last[b]))
	})
	for i, team := range teams {
		lines = append(lines, fmt.Sprintf("%d\t%s\t%d", i+1, team, score[team]))
	}
	return lines
}
