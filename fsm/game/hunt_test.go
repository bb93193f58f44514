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
	m := realHunt(t, func(*rules.Hunt) {})
	applyAll(t, m, realSubmissions(t))

	st := m.Stats(realHuntID, 1)
	if st.Teams != 919 || st.Submissions != [view.Verdicts]int{
		view.VerdictCorrect: 9_963, view.VerdictIncorrect: 31_686,
	} {
		t.Errorf("%d teams, submissions %v", st.Teams, st.Submissions)
	}
	page := m.Board(realHuntID, 1, "", nil, 1_000)
	want := readTSV(t, filepath.Join(realHuntDir, "expected_ranks.tsv"))
	if len(page.Rows) != len(want) || len(want) != 682 {
		t.Fatalf("%d rows, want %d", len(page.Rows), len(want))
	}
	for i, row := range page.Rows {
		rank := m.Better(realHuntID, 1, row.Place) + 1
		if strconv.Itoa(rank) != want[i][0] || string(row.Team) != want[i][1] ||
			strconv.Itoa(int(row.Solves)) != want[i][2] {
			t.Errorf("row %d is %d %s with %d, want %v", i, rank, row.Team, row.Solves, want[i])
		}
	}
	if err := m.Check(); err != nil {
		t.Error(err)
	}
}

const (
	realHuntDir = "../../testdata/events/gph2022"
	realHuntID  = "gph-2022"
)

// realHunt returns a machine with the teams of the real hunt, and its rules after an edit.
func realHunt(t testing.TB, edit func(*rules.Hunt)) *machine {
	var doc struct {
		Starts fsm.Time   `json:"starts_at"`
		Ends   fsm.Time   `json:"ends_at"`
		Finish fsm.ClueID `json:"finish_clue"`
		Clues  []struct {
			ID     fsm.ClueID `json:"id"`
			Points int64      `json:"points"`
		} `json:"clues"`
	}
	readJSON(t, filepath.Join(realHuntDir, "hunt.json"), &doc)
	compiled := &rules.Hunt{
		HuntSettings: rules.HuntSettings{
			StartsAt:         doc.Starts,
			EndsAt:           doc.Ends,
			UnrankedAfterEnd: true,
			FinishClue:       doc.Finish,
		},
		Ranking: []rules.Criterion{rules.ByFinish, rules.BySolves, rules.ByLastSolve},
	}
	for _, c := range doc.Clues {
		compiled.Clues = append(compiled.Clues, rules.Clue{
			ID:           c.ID,
			ClueSettings: rules.ClueSettings{Points: c.Points},
		})
	}
	edit(compiled)
	m := newMachine()
	applyOne(t, m, partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
	applyOne(t, m, partition.InstallHunt(realHuntID, 1, 1, fsm.Layout{}, compiled.Encode()))
	for _, row := range readTSV(t, filepath.Join(realHuntDir, "teams.tsv")) {
		applyOne(t, m, &CreateTeam{
			Envelope: partition.Envelope{Hunt: realHuntID, Incarnation: 1, Team: fsm.TeamID(row[0]), Key: "import"},
			Name:     row[1],
		})
	}
	return m
}

// realSubmissions returns the entries that import the submissions in the file's order, in full batches.
func realSubmissions(t testing.TB) (entries [][]byte) {
	t.Helper()
	f, err := os.Open(filepath.Join(realHuntDir, "submissions.ndjson.gz"))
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
			Envelope: partition.Envelope{Hunt: realHuntID, Incarnation: 1, Version: 1, Team: s.Team, Key: s.Key},
			Clue:     s.Clue, Answer: s.Answer, Digest: digest(s.Answer), At: s.At,
		}
		if strings.EqualFold(s.Answer, "solution of "+string(s.Clue)) {
			c.Match = Correct
		}
		if !b.Add(epoch, c) {
			entries = append(entries, b.Bytes())
			b = batch{}
			b.Add(epoch, c)
		}
	}
	return append(entries, b.Bytes())
}

func readJSON(t testing.TB, path string, v any) {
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
func readTSV(t testing.TB, path string) [][]string {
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
