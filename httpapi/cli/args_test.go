package cli

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/rest"
)

// TestDashArgument: an answer may begin with a dash wherever the flags are, and a mistyped
// flag is never submitted as an answer.
func TestDashArgument(t *testing.T) {
	addr := nodeWithHunt(t)
	mustRun(t, addr, "team", "add", "maze", "red")
	history := func() []rest.Submission {
		var h rest.Submissions
		body := mustRun(t, addr, "api", "listTeamSubmissions", "-f", "hunt=maze", "-f", "team=red")
		if err := json.Unmarshal([]byte(body), &h); err != nil {
			t.Fatal(err)
		}
		return h.Submissions
	}
	answers := 0
	for _, tt := range []struct{ line, answer string }{ // "_" stands for a space
		{"submit maze gate -40 --team red", "-40"},
		{"submit --team red maze gate -4", "-4"},
		{"-o json submit maze --team=red gate -1.5e3 --player -x", "-1.5e3"},
		{"submit maze gate --.-_-.-. --team red -o json", "--.- -.-."},
		{"submit maze gate -hood --team red -ojson", "-hood"},
		{"submit maze gate -x=1 --team red", "-x=1"},
		{"submit maze gate -ojson plain --team red", "plain"},
		{"submit maze gate --team red -- --help2", "--help2"},
	} {
		args := strings.Fields(tt.line)
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "_", " ")
		}
		mustRun(t, addr, args...)
		answers++
		if history()[0].Answer != tt.answer {
			t.Errorf("cairn %s submitted %q", tt.line, history()[0].Answer)
		}
	}
	for line, want := range map[string]int{
		"submit maze gate -h":                   command.ExitOK,
		"submit maze gate --verbose --team red": command.ExitUsage,
		"submit maze gate -ojson --team red":    command.ExitUsage,
		"submit maze gate x -v --team red":      command.ExitUsage,
		"submit maze gate -v x --team red":      command.ExitUsage,
		"submit maze gate -1 -2 --team red":     command.ExitUsage,
		"submit maze -1 gate --team red":        command.ExitUsage,
		"submit maze gate -40 --team":           command.ExitUsage,
	} {
		if code, _, errs := runCairn(t, addr, strings.Fields(line)...); code != want || len(history()) != answers {
			t.Fatalf("cairn %s: exit %d, want %d and no submission\n%s", line, code, want, errs)
		}
	}
	t.Chdir(t.TempDir())
	for command, text := range map[string]string{"team import": "team,name\na,A", "replay": `{"key":"k","team":"red","clue":"door","answer":"x"}`} {
		if err := os.WriteFile("-file", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		mustRun(t, addr, strings.Fields(command+" maze -file -o json")...)
	}
}
