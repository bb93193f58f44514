package pipeline

import (
	"strings"
	"testing"

	"cairn/fsm/partition"
)

func TestParseKey(t *testing.T) {
	for header, want := range map[string]string{
		"":                                  "",
		"abc":                               "abc",
		`"abc"`:                             "abc",
		`"a \"b\" \\c"`:                     `a "b" \c`,
		`a"b`:                               `a"b`,
		strings.Repeat("k", 64):             strings.Repeat("k", 64),
		`"` + strings.Repeat("k", 64) + `"`: strings.Repeat("k", 64),
	} {
		if got, err := parseKey(header); got != want || err != nil {
			t.Errorf("%s: got %q, %v", header, got, err)
		}
	}
	for _, header := range []string{`"`, `""`, `"abc`, `"abc"d`, `"a\b"`, `"a\`, "ä", "a\tb", strings.Repeat("k", 65)} {
		if got, err := parseKey(header); err == nil {
			t.Errorf("%s: taken as %q", header, got)
		}
	}
}

func FuzzParseKey(f *testing.F) {
	f.Add(`"a\"b"`)
	f.Fuzz(func(t *testing.T, header string) {
		key, err := parseKey(header)
		if err == nil && (len(key) > partition.MaxKey || !printable(key) || (key == "" && header != "")) {
			t.Errorf("%q: taken as %q", header, key)
		}
		// Every key can be sent quoted.
		if err == nil && key != "" {
			quoted := `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(key) + `"`
			if again, err := parseKey(quoted); again != key || err != nil {
				t.Errorf("%q quoted came back as %q, %v", key, again, err)
			}
		}
	})
}
