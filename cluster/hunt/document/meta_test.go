package document

import (
	"strings"
	"testing"
)

func TestStoredMetaIsNotParsed(t *testing.T) {
	digits := "[" + strings.Repeat("1, ", 1900) + "1]"
	for _, meta := range []string{digits, `"<\u00e9\u2028>"`, `""`, `1e3`, `false`, `{"meta": [null, {}]}`} {
		posted, stored, err := Prepare([]byte(`{"id":"h","clues":[{"id":"a","answers":["a"],"meta":`+meta+`}]}`), nil)
		if err != nil {
			t.Fatal(err)
		}

		read, err := ParseStored(stored)
		if err != nil || read.Clues[0].Meta != posted.Clues[0].Meta {
			t.Errorf("%.20s has changed: %v", meta, err)
		}
		if allocs := testing.AllocsPerRun(1, func() { ParseStored(stored) }); allocs > 1900 {
			t.Errorf("%.20s: %v allocations", meta, allocs)
		}
	}
}
