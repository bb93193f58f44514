//go:build full

package handlers

import (
	"fmt"
	"strings"
	"testing"
)

func TestSmallDocumentCannotMakeAHugePack(t *testing.T) {
	h := newPackedHunt(t, "")
	var clues []string
	for i := range 300 {
		clues = append(clues, fmt.Sprintf(`{"id": "c%d", "round": "r", "answers": ["oak"]}`, i))
	}
	h.organize("PUT", "", fmt.Sprintf(
		`{"id": "wood", "offline": "sealed", "rounds": [{"id": "r", "description": %q}], "clues": [%s]}`,
		strings.Repeat("a", 60_000), strings.Join(clues, ","),
	))
	h.expect(413, "GET", "/pack", "")
}
