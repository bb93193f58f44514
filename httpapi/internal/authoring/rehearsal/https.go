package rehearsal

import (
	"fmt"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/fsm/message"
	"cairn/httpapi/rest"
)

// WithoutHTTPS returns the further findings for a server that players reach over plain HTTP, which only the caller
// knows. Every clue that cannot be solved there has a finding, so that the console can list and repair them all.
func WithoutHTTPS(doc *document.Document) (found []rest.Finding) {
	if doc.Occasion == document.Walk {
		return []rest.Finding{newFinding(NeedsHTTPS, "", "occasion", lint.WalkNeedsAddress)}
	}

	for i := range doc.Clues {
		c := &doc.Clues[i]
		field := c.NeedsPosition()
		if field == "" {
			continue
		}

		advice := "Use a printed code instead, or play at an address with HTTPS."
		if field == "location" {
			advice = "Accept answers from anywhere, or play at an address with HTTPS."
		}
		text := message.New("“%s” needs the phone's location, which phones do not allow because this address has "+
			"no HTTPS. %s", doc.ClueTitle(c), advice)
		found = append(found, newFinding(NeedsHTTPS, c.ID, fmt.Sprintf("clues[%d].%s", i, field), text))
	}

	if doc.Offline != "" {
		text := message.Plain("Without a signal, teams can play only while the page stays open, " +
			"because this address has no HTTPS. Keep the hunt within reach of the network, " +
			"or play at an address with HTTPS.")
		found = append(found, newFinding(NeedsHTTPS, "", "offline", text))
	}
	return found
}
