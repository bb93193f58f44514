package doctest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Reference is a generated document in docs/reference.
type Reference struct{ text strings.Builder }

// Paragraph appends a paragraph or a heading.
func (r *Reference) Paragraph(format string, args ...any) {
	fmt.Fprintf(&r.text, "\n"+format+"\n", args...)
}

// Table starts a table.
func (r *Reference) Table(columns ...string) {
	r.text.WriteString("\n")
	r.Row(columns...)
	r.text.WriteString(strings.Repeat("|---", len(columns)) + "|\n")
}

var cellEscaper = strings.NewReplacer("|", `\|`, "\n", " ")

// Row appends a row to the current table.
func (r *Reference) Row(cells ...string) {
	for _, cell := range cells {
		r.text.WriteString("| " + cellEscaper.Replace(cell) + " ")
	}
	r.text.WriteString("|\n")
}

// Check fails the test if the file docs/reference/name differs from r. With update, it writes the
// file instead.
func (r *Reference) Check(t testing.TB, name string, update bool) {
	t.Helper()
	path := filepath.Join(Root, "docs", "reference", name)
	want := "<!-- Generated from the code by \"make docs\". Do not edit. -->\n" + r.text.String()
	if update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("docs/reference/%s is out of date; run \"make docs\"", name)
	}
}

// Spans formats words as a list of code spans.
func Spans(words ...string) string {
	if len(words) == 0 {
		return ""
	}
	return "`" + strings.Join(words, "`, `") + "`"
}
