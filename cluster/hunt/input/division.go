package input

import (
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// DivisionKey returns what all spellings of a division's name share. It ignores case, spaces, invisible characters and
// the forms of Unicode, so that "5a", "5A" and "5 a" are one class. Accents and punctuation count, as in "A" and "A+".
func DivisionKey(name string) string {
	var key strings.Builder
	var last rune
	spaced := false
	for _, c := range cases.Fold().String(norm.NFKC.String(name)) {
		if unicode.IsSpace(c) || unicode.Is(unicode.Cf, c) {
			spaced = spaced || unicode.IsSpace(c)
			continue
		}
		if spaced && unicode.IsDigit(last) && unicode.IsDigit(c) { // "1 2" is not "12"
			key.WriteByte(' ')
		}
		key.WriteRune(c)
		last, spaced = c, false
	}
	return key.String()
}

// Divisions gives each division one spelling. The zero value has no divisions.
type Divisions struct {
	byName map[string]string // the spelling for each name that was seen
	byKey  map[string]string // the first spelling with each DivisionKey
}

// Add records a division that exists. If a stored hunt has two spellings of a name, they remain two divisions.
func (d *Divisions) Add(name string) {
	if d.Spell(name) != name {
		d.byName[name] = name
	}
}

// Spell returns the spelling of the division that a name refers to. If there is none, the name becomes a division.
func (d *Divisions) Spell(name string) string {
	if spelling, seen := d.byName[name]; seen || name == "" {
		return spelling
	}
	if d.byName == nil {
		d.byName, d.byKey = map[string]string{}, map[string]string{}
	}

	key := DivisionKey(name)
	if d.byKey[key] == "" {
		d.byKey[key] = name
	}
	d.byName[name] = d.byKey[key]
	return d.byKey[key]
}
