package organizer

import (
	"strings"
	"testing"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
)

func TestFinishedUploadSaysThatTheServerIsWorking(t *testing.T) {
	var shown strings.Builder
	progress, done := uploadProgress(&command.App{Status: term.NewStatusLine(&term.Screen{Out: &shown, TTY: true})})
	defer done()

	progress(1<<20, 4<<20)
	progress(4<<20, 4<<20) // too soon for an ordinary update
	if got := shown.String(); !strings.Contains(got, "25 %") || !strings.HasSuffix(got, "the server is working") {
		t.Errorf("the terminal got %q", got)
	}
}
