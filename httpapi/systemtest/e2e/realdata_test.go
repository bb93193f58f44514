package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/replay"
	"cairn/httpapi/rest"
)

// realData is the directory of the real hunt.
const realData = "../../../testdata/events/gph2022"

// Totals of the real hunt, from its published statistics.
const (
	wholeTeams     = 919
	wholeCorrect   = 9963
	wholeIncorrect = 31686
	wholeRanked    = 682
)

// recordedHunt holds a hunt's submissions and its expected results.
type recordedHunt struct {
	dir                string
	id                 fsm.HuntID
	lines              map[fsm.TeamID][]rest.BatchLine // in submission order
	teams              int
	correct, incorrect int
	board              []rest.Row // without names and scores
	checks             int        // number of calls of check
}

func (h *recordedHunt) total() int                { return h.correct + h.incorrect }
func (h *recordedHunt) file(name string) string   { return filepath.Join(h.dir, name) }
func (h *recordedHunt) path(suffix string) string { return "/v1/hunts/" + string(h.id) + suffix }

// loadRealHunt reads the real hunt.
func loadRealHunt(t *testing.T) *recordedHunt {
	t.Helper()
	h := readRecordedHunt(t, realData)
	if h.teams != wholeTeams || h.correct != wholeCorrect || h.incorrect != wholeIncorrect ||
		len(h.board) != wholeRanked {
		t.Fatalf("%s holds %d teams, %d correct and %d incorrect answers, %d ranks: this is not the whole data",
			realData, h.teams, h.correct, h.incorrect, len(h.board))
	}
	return h
}

func readRecordedHunt(t *testing.T, dir string) *recordedHunt {
	t.Helper()
	h := &recordedHunt{dir: dir, lines: map[fsm.TeamID][]rest.BatchLine{}}
	right, err := h.readDocument()
	if err == nil {
		err = h.readLines(right)
	}
	if err == nil {
		err = h.readRanks()
	}
	if err != nil {
		t.Fatalf("the real hunt's data: %v", err)
	}
	teams, err := os.ReadFile(h.file("teams.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	h.teams = strings.Count(strings.TrimSpace(string(teams)), "\n")
	return h
}

// readDocument returns the right answers by clue.
func (h *recordedHunt) readDocument() (map[fsm.ClueID]string, error) {
	raw, err := os.ReadFile(h.file("hunt.json"))
	if err != nil {
		return nil, err
	}
	var doc struct {
		ID    fsm.HuntID `json:"id"`
		Clues []struct {
			ID      fsm.ClueID `json:"id"`
			Answers []struct {
				Value string `json:"value"`
			} `json:"answers"`
		} `json:"clues"`
	}
	if err := json.Unmarshal(raw, &doc); err != nil {
		return nil, err
	}
	h.id = doc.ID
	right := map[fsm.ClueID]string{}
	for _, clue := range doc.Clues {
		right[clue.ID] = clue.Answers[0].Value
	}
	return right, nil
}

func (h *recordedHunt) readLines(right map[fsm.ClueID]string) error {
	f, err := os.Open(h.file("submissions.ndjson.gz"))
	if err != nil {
		return err
	}
	defer f.Close()
	r, err := replay.NewReader(f)
	if err != nil {
		return err
	}
	for {
		line, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		h.lines[line.Team] = append(h.lines[line.Team], line.BatchLine)
		if strings.EqualFold(line.Answer, right[line.Clue]) {
			h.correct++
		} else {
			h.incorrect++
		}
	}
}

// readRanks reads rank, team, solves, last solve and finish; the last is empty
// for a team that did not finish in time.
func (h *recordedHunt) readRanks() error {
	raw, err := os.ReadFile(h.file("expected_ranks.tsv"))
	if err != nil {
		return err
	}
	for n, line := range strings.Split(strings.TrimRight(string(raw), "\n"), "\n")[1:] {
		f := strings.Split(line, "\t")
		for len(f) < 5 {
			f = append(f, "")
		}
		rank, err1 := strconv.Atoi(f[0])
		solves, err2 := strconv.ParseUint(f[2], 10, 32)
		row := rest.Row{Rank: rank, Team: fsm.TeamID(f[1]), Solves: uint32(solves)}
		var err3, err4 error
		row.LastSolve, err3 = parseTime(f[3])
		row.FinishedAt, err4 = parseTime(f[4])
		if err := errors.Join(err1, err2, err3, err4); err != nil {
			return fmt.Errorf("rank %d: %w", n+1, err)
		}
		h.board = append(h.board, row)
	}
	return nil
}

func parseTime(s string) (*fsm.Time, error) {
	if s == "" {
		return nil, nil
	}
	t := new(fsm.Time)
	return t, t.UnmarshalText([]byte(s))
}

// sameRow compares the fields that expected_ranks.tsv contains.
func sameRow(a, b rest.Row) bool {
	return a.Rank == b.Rank && a.Team == b.Team && a.Solves == b.Solves &&
		sameTime(a.LastSolve, b.LastSolve) && sameTime(a.FinishedAt, b.FinishedAt)
}

func sameTime(a, b *fsm.Time) bool {
	return (a == nil && b == nil) || (a != nil && b != nil && *a == *b)
}

// diffBoard describes the first difference between two leaderboards, or returns "".
func diffBoard(got, want []rest.Row) string {
	for i := range min(len(got), len(want)) {
		if !sameRow(got[i], want[i]) {
			return fmt.Sprintf("row %d is %s, want %s", i+1, show(got[i]), show(want[i]))
		}
	}
	if len(got) != len(want) {
		return fmt.Sprintf("%d rows, want %d", len(got), len(want))
	}
	return ""
}

func show(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(b)
}
