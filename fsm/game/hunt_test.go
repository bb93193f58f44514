package game

import (
	"bufio"
	"compress/gzip"
	"encoding/csv"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestRealHunt imports a real hunt into one machine, and compares the verdicts and ranks with the
// published results.
func TestRealHunt(t *testing.T) {
	const dir = "../../testdata/events/gph2022"
	var doc struct {
		ID     fsm.HuntID `json:"id"`
		Starts fsm.Time   `json:"starts_at"`
		Ends   fsm.Time   `json:"ends_at"`
		Finish fsm.ClueID `json:"finish_clue"`
		Clues  []struct {
			ID     fsm.ClueID `json:"id"`
			Points int64      `json:"points"`
		} `json:"clues"`
	}
	readJSON(t, filepath.Join(dir, "hunt.json"), &doc)
	compiled := &rules.Hunt{
		Starts: doc.Starts, Ends: doc.Ends, Unranked: true, Finish: doc.Finish,
		Ranking: []rules.Criterion{rules.ByFinish, rules.BySolves, rules.ByLastSolve},
	}
	for _, c := range doc.Clues {
		compiled.Clues = append(compiled.Clues, rules.Clue{ID: c.ID, Points: c.Points})
	}
	m := newMachine()
	applyOne(t, m, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
	applyOne(t, m, partition.InstallHunt(doc.ID, 1, 1, fsm.Layout{}, compiled.Encode()))
	for _, row := range readTSV(t, filepath.Join(dir, "teams.tsv")) {
		applyOne(t, m, &CreateTeam{
			Envelope: partition.Envelope{Hunt: doc.ID, Incarnation: 1, Team: fsm.TeamID(row[0]), Key: "import"},
			Name:     row[1],
		})
	}
	replayHunt(t, m, doc.ID, filepath.Join(dir, "submissions.ndjson.gz"))

	st := m.Stats(doc.ID, 1)
	if st.Teams != 919 || st.Submissions != [view.Verdicts]int{
		view.VerdictCorrect: 9_963, view.VerdictIncorrect: 31_686,
	} {
		t.Errorf("%d teams, submissions %v", st.Teams, st.Submissions)
	}
	page := m.Board(doc.ID, 1, "", nil, 1_000)
	want := readTSV(t, filepath.Join(dir, "expected_ranks.tsv"))
	if len(page.Rows) != len(want) || len(want) != 682 {
		t.Fatalf("%d rows, want %d", len(page.Rows), len(want))
	}
	for i, row := range page.Rows {
		rank := m.Better(doc.ID, 1, row.Place) + 1
		if strconv.Itoa(rank) != want[i][0] || string(row.Team) != want[i][1] ||
			strconv.Itoa(int(row.Solves)) != want[i][2] {
			t.Errorf("row %d is %d %s with %d, want %v", i, rank, row.Team, row.Solves, want[i])
		}
	}
	if err := m.Check(); err != nil {
		t.Error(err)
	}
}

// replayHunt imports the submissions in the file's order, in full batches.
func replayHunt(t *testing.T, m *machine, hunt fsm.HuntID, path string) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	var b batch
	for lines := bufio.NewScanner(z); lines.Scan(); {
		var s struct {
			Key, Answer string
			Team        fsm.TeamID
			Clue        fsm.ClueID
			At          fsm.Time
		}
		if err := json.Unmarshal(lines.Bytes(), &s); err != nil {
			t.Fatal(err)
		}
		c := &Submit{
			Envelope: partition.Envelope{Hunt: hunt, Incarnation: 1, Version: 1, Team: s.Team, Key: s.Key},
			Clue:     s.Clue, Answer: s.Answer, Digest: digest(s.Answer), At: s.At,
		}
		if strings.EqualFold(s.Answer, "solution of "+string(s.Clue)) {
			c.Match = Correct
		}
		if !b.Add(epoch, c) {
			apply(t, m, &b)
			b.Reset()
			b.Add(epoch, c)
		}
	}
	apply(t, m, &b)
}

func readJSON(t *testing.T, path string, v any) {
	t.Helper()
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, v)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// readTSV returns the rows after the header.
func readTSV(t *testing.T, path string) [][]string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r := csv.NewReader(f)
	r.Comma, r.LazyQuotes = '\t', true
	rows, err := r.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return rows[1:]
}
