package conventions

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// retiredTime matches the other names that the times of an action once had, also across a line break.
var retiredTime = regexp.MustCompile(strings.ReplaceAll(`(?i)\b(times? of (play|arrival)|times? received|`+
	`rank(s|ed)? by arrival|count(s|ed)? (at|from) (its|their) arrival)\b`, " ", `\s+`))

const retiredTimeAdvice = "%q is a retired name: write received, claimed, played or counted time; " +
	"see fsm/game/DESIGN.md"

// retiredTimes reports the retired names in the comments of the layers that know the game. In the engine, the same
// words can describe a message or a queue.
func retiredTimes(s *source) (problems []string) {
	if !within(s.name, "fsm") && !within(s.name, "cluster/hunt") && !within(s.name, "httpapi") {
		return nil
	}
	for _, comment := range s.file.Comments {
		for _, name := range retiredTime.FindAllString(comment.Text(), -1) {
			problems = append(problems, s.at(comment.Pos(), retiredTimeAdvice, name))
		}
	}
	return problems
}

// TestDocumentsNameTheTimes is retiredTimes for the documents in docs.
func TestDocumentsNameTheTimes(t *testing.T) {
	err := filepath.WalkDir(filepath.Join(repository, "docs"), func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".md" {
			return err
		}
		text, err := os.ReadFile(file)
		for _, name := range retiredTime.FindAll(text, -1) {
			t.Errorf("%s: "+retiredTimeAdvice, file, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
