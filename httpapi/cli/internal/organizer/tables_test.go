package organizer

import (
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

// TestBoardFits checks that the time of day is still visible in 80 columns.
func TestBoardFits(t *testing.T) {
	at := fsm.TimeOf(time.Date(2026, 5, 2, 18, 4, 46, 0, time.UTC))
	var b strings.Builder
	table := BoardTable([]rest.Row{
		{
			Rank: 1, Team: "team-001", Name: "North by Northwest", Score: 3_550, Solves: 16, LastSolve: &at,
			FinishedAt: &at,
		},
	})
	if err := table.Write(&b, 80, func(s string) string { return s }); err != nil {
		t.Fatal(err)
	}
	_, row, _ := strings.Cut(b.String(), "\n")
	if strings.Count(row, "18:04:46Z") != 2 || term.Width(strings.TrimSpace(row)) > 80 {
		t.Errorf("on 80 columns:\n%s", b.String())
	}
}

func TestSubmissionsShowCorrections(t *testing.T) {
	for want, guess := range map[string]rest.Submission{
		"revoked":  {Verdict: "correct", Revoked: true},
		"accepted": {Verdict: "incorrect", Accepted: true},
	} {
		var b strings.Builder
		table := feedTable([]rest.HuntSubmission{{Submission: guess}})
		if err := table.Write(&b, 80, func(s string) string { return s }); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(b.String(), want) || strings.Contains(b.String(), "correct") {
			t.Errorf("want %s:\n%s", want, b.String())
		}
	}
}

// TestSubmissionsFit checks that each answer takes one line of 80 columns, so that an answer with
// newlines cannot forge rows.
func TestSubmissionsFit(t *testing.T) {
	at := fsm.TimeOf(time.Date(2026, 5, 2, 18, 4, 46, 0, time.UTC))
	var b strings.Builder
	guess := rest.HuntSubmission{Team: "red"}
	guess.At = at
	guess.Clue = "gate"
	guess.Verdict = "correct"
	guess.Answer = "iron\nthe bridge of stone, beyond the old mill and its pond"
	table := feedTable([]rest.HuntSubmission{guess})
	if err := table.Write(&b, 80, func(s string) string { return s }); err != nil {
		t.Fatal(err)
	}
	_, row, _ := strings.Cut(b.String(), "\n")
	if strings.Count(row, "\n") != 1 || !strings.Contains(row, "18:04:46Z") || term.Width(strings.TrimSpace(row)) > 80 {
		t.Errorf("on 80 columns:\n%s", b.String())
	}
}
