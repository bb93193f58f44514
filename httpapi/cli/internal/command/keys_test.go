package command

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func TestQuestionAboutAKey(t *testing.T) {
	for typed, want := range map[string]string{
		"wrong\n": "revoke", "W\n": "revoke", "changed\n": "keep", "y\n": "cancel", "c\n": "cancel", "": "cancel",
	} {
		a := &App{
			Stdin: strings.NewReader(typed), Stdout: io.Discard, Stderr: io.Discard,
			Getenv: func(string) string { return "" }, Interactive: true,
		}
		question := &rest.Problem{Results: &rest.ResultsChange{Rejudge: &rest.Rejudged{}}}
		err := a.confirmResults(&cobra.Command{}, question)

		got := "keep"
		if errors.Is(err, client.ErrKeyWasWrong) {
			got = "revoke"
		} else if err != nil && fsm.ReasonOf(err) == fsm.ReasonChangesResults {
			got = "cancel"
		}
		if got != want {
			t.Errorf("%q: got %s (%v), want %s", typed, got, err, want)
		}
	}
}
