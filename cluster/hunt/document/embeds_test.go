package document

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestTranslationsKeepUploads(t *testing.T) {
	file, err := os.ReadFile("testdata/translated-uploads.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, letter := range []string{"A", "B", "C"} {
		id := strings.Repeat(strings.ToLower(letter), 64)
		file = bytes.ReplaceAll(file, []byte("media:"+letter), []byte("media:"+id))
	}
	var cases []map[string]string
	if err := json.Unmarshal(file, &cases); err != nil {
		t.Fatal(err)
	}

	for _, tt := range cases {
		d, err := ParseYAML(fmt.Appendf(nil,
			"{id: h, languages: [en, de], clues: [{id: a, answers: [x], prompt: {en: %q, de: %q}}]}",
			tt["original"], tt["translation"]))
		if err != nil {
			t.Fatal(err)
		}
		stored := d.JSON()

		german := d.In("de")
		if got := german.Clue("a").Prompt; got != tt["shown"] {
			t.Errorf("%s: got %q, want %q", tt["name"], got, tt["shown"])
		}
		if !bytes.Equal(german.JSON(), stored) {
			t.Errorf("%s: the document has changed to %s", tt["name"], german.JSON())
		}
	}
}
