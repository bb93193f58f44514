package sheets

import (
	"strings"
	"testing"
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
