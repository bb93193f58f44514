package rehearsal

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
)

// TestExamplesHaveNoFindings validates and rehearses the templates, and every hunt in the guides.
func TestExamplesHaveNoFindings(t *testing.T) {
	templates, _ := filepath.Glob(repository + "docs/examples/*/hunt.yaml")
	guides, _ := filepath.Glob(repository + "docs/*/*.md")

	var hunts []string
	for _, name := range templates {
		hunts = append(hunts, readFile(t, name))
	}
	for _, name := range guides {
		for _, block := range strings.Split(readFile(t, name), "```yaml\n")[1:] {
			if block, _, _ = strings.Cut(block, "```"); strings.Contains(block, "\nclues:") {
				hunts = append(hunts, block)
			}
		}
	}
	if len(templates) == 0 || len(hunts) == len(templates) {
		t.Fatalf("found %d templates among %d hunts", len(templates), len(hunts))
	}

	for _, source := range hunts {
		doc := parse(t, source)
		err := doc.ResolveMedia(func(name string, _ document.Use) (string, error) {
			return fmt.Sprintf("%x", sha256.Sum256([]byte(name))), nil
		})
		if err != nil {
			t.Fatal(err)
		}

		for _, finding := range lint.Warnings(t.Context(), doc) {
			t.Errorf("validating %s: %s", doc.ID, finding)
		}
		for _, finding := range rehearseFully(t, source, nil).Findings {
			t.Errorf("rehearsing %s: %s: %s", doc.ID, finding.Path, finding.Text)
		}
	}
}
