package operator

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"cairn/cluster/restore"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/client"
)

func TestRestoreAsksAboutDeletions(t *testing.T) {
	for _, tt := range []struct {
		terminal          bool
		typed, flag       string
		undoes, isRefused bool
	}{
		{terminal: true, typed: "undo\n", undoes: true},
		{terminal: true, typed: "repeat\n"},
		{terminal: true, typed: "", isRefused: true},
		{terminal: true, typed: "undo\n", flag: "--undo-deletions=false"},
		{typed: "undo\n", isRefused: true},
		{flag: "--undo-deletions", undoes: true},
	} {
		var stderr strings.Builder
		a := &command.App{
			Stdin: strings.NewReader(tt.typed), Stdout: io.Discard, Stderr: &stderr,
			Getenv: func(string) string { return "" }, Interactive: tt.terminal,
		}
		cmd := &cobra.Command{}
		choose := newBackupInput(a, cmd).askAboutDeletions()
		if err := cmd.ParseFlags(strings.Fields(tt.flag)); err != nil {
			t.Fatal(err)
		}

		undoes, err := choose([]restore.Removal{{Action: "hunt.reset", Hunt: "harbor"}})

		listed := strings.Contains(stderr.String(), "harbor")
		if undoes != tt.undoes || (err != nil) != tt.isRefused || listed != (tt.flag == "") {
			t.Errorf("%+v: got %v and %v, and printed %q", tt, undoes, err, &stderr)
		}
	}
}

func TestHuntOfAnotherClusterHasNoDeletions(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusBadRequest)
		io.WriteString(w, `{"status":400,"code":"invalid","detail":"hunt: there is no hunt, and no record of one"}`)
	}))
	defer node.Close()
	c, err := client.New([]string{node.URL}, "token")
	if err != nil {
		t.Fatal(err)
	}

	if deletions, err := teamDeletions(t.Context(), c, "harbor", time.Time{}); deletions != nil || err != nil {
		t.Errorf("got %v and %v", deletions, err)
	}
}
