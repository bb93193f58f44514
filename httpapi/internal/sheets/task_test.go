package sheets

import (
	"fmt"
	"strings"
	"testing"
	"unsafe"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
)

// The console numbers its clues, so a title does not tell the organizer where to hide a sheet.
func TestBeginningOfTask(t *testing.T) {
	for prompt, want := range map[string]string{
		"Look in\\\nthe **shoe**\n\n![a shoe](media:abc)": "Look in the shoe",
		`2\*3 steps`:                   "2*3 steps",
		strings.Repeat("ä", maxTask+1): strings.Repeat("ä", maxTask) + "…",
	} {
		if got := beginning(prompt); got != want {
			t.Errorf("beginning(%q) = %q, want %q", prompt, got, want)
		}
	}
}

func TestPromptIsReadOnceForAllCodes(t *testing.T) {
	const codes = 200
	clue := document.Clue{Prompt: "Behind the *old* gate"}
	for i := range codes {
		clue.Answers = append(clue.Answers, answer.Answer{Kind: answer.Code, Value: fmt.Sprint("code", i)})
	}

	sheets := stations(&document.Document{Clues: []document.Clue{clue}})
	if len(sheets) != codes || unsafe.StringData(sheets[0].Task) != unsafe.StringData(sheets[codes-1].Task) {
		t.Errorf("%d sheets do not share one task", len(sheets))
	}
}
