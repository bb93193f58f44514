package lint

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"cairn/cluster/hunt/document"
)

var update = flag.Bool("update", false, "rewrite the golden file in testdata/hunts")

const hunts = "../../../../testdata/hunts/"

func mustParse(t testing.TB, source string) *document.Document {
	t.Helper()
	d, err := document.ParseYAML([]byte(source))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func readFile(t testing.TB, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TestDoubtfulHunt compares the warnings about a valid hunt with a golden file.
func TestDoubtfulHunt(t *testing.T) {
	var got bytes.Buffer
	for _, w := range Warnings(t.Context(), mustParse(t, readFile(t, hunts+"doubtful.yaml"))) {
		fmt.Fprintln(&got, w)
	}

	const golden = hunts + "doubtful.warnings"
	if *update {
		if err := os.WriteFile(golden, got.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want := readFile(t, golden); got.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &got, want)
	}
}

func TestWarningsEndWithTheContext(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()

	d := mustParse(t, `{id: h, clues: [{id: a, answers: [x], prompt: "[map](map.pdf)"}]}`)
	if len(Warnings(t.Context(), d)) != 1 || len(Warnings(ended, d)) != 0 {
		t.Error("only a live context should find the relative link")
	}
}

func FuzzWarnings(f *testing.F) {
	paths, _ := filepath.Glob(hunts + "*.[jy]*") // JSON is YAML
	for _, path := range paths {
		f.Add(readFile(f, path))
	}

	f.Fuzz(func(t *testing.T, source string) {
		d, err := document.ParseYAML([]byte(source))
		if err != nil {
			return
		}
		if got := Warnings(t.Context(), d); len(got) > maxWarnings {
			t.Errorf("got %d warnings", len(got))
		}
	})
}
