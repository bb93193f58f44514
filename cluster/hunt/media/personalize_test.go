package media

import (
	"crypto/sha256"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"

	"cairn/cluster/hunt/document"
)

func TestPersonalize(t *testing.T) {
	replacements := []document.Replacement{
		{Placeholder: "{{signed_team}}", Value: "red"},
		{Placeholder: "{{answer}}", Value: "flag{{answer}}"},
	}
	model := strings.NewReplacer("{{signed_team}}", "red", "{{answer}}", "flag{{answer}}")
	almostBuffer := strings.Repeat("x", 4090)
	pieces := rapid.SampledFrom([]string{"{", "{{ans", "wer}}", "{{answer}}", "{{signed_team}}", almostBuffer})
	rapid.Check(t, func(t *rapid.T) {
		source := strings.Join(rapid.SliceOfN(pieces, 0, 12).Draw(t, "pieces"), "")
		want := []byte(model.Replace(source))
		p, err := Personalize(strings.NewReader(source), replacements)
		if err != nil {
			t.Fatal(err)
		}
		if p.Size != int64(len(want)) || p.Hash != sha256.Sum256(want) {
			t.Fatalf("wrong hash, or %d bytes instead of %d", p.Size, len(want))
		}
		if err := iotest.TestReader(p, want); err != nil {
			t.Fatal(err)
		}
	})
}

func TestPersonalizeReportsReadErrors(t *testing.T) {
	source := strings.NewReader("a {{answer}} {")
	failing := struct {
		io.Reader
		io.Seeker
	}{iotest.TimeoutReader(source), source}
	if _, err := Personalize(failing, []document.Replacement{{Placeholder: "{{answer}}"}}); err == nil {
		t.Error("the error was lost")
	}
}
