package document

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// CleanName returns the name of a team, division or player as it is stored: without
// Unicode's bidirectional controls, which would reorder the text displayed after it.
// Right-to-left scripts need none of them. The error is Invalid if the result fails
// CheckName or has no visible character.
func CleanName(name string) (string, error) {
	clean := name
	if utf8.ValidString(name) { // Map would replace the invalid bytes
		clean = strings.Map(func(r rune) rune {
			if unicode.Is(unicode.Bidi_Control, r) {
				return -1
			}
			if unicode.In(r, unicode.Zl, unicode.Zp) { // a name is one line
				return ' '
			}
			return r
		}, name)
	}
	if name != "" && !strings.ContainsFunc(clean, visible) {
		return "", invalid("the name", "has no visible character")
	}
	return clean, CheckName(clean)
}

// visible reports whether r is displayed as something by itself. Unassigned code points
// are: they may be emoji of a later Unicode version.
func visible(r rune) bool {
	const brailleBlank, nullNotehead = '\u2800', '\U0001D159' // symbols that fonts leave empty
	return r != brailleBlank && r != nullNotehead &&
		!unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Mn, unicode.Other_Default_Ignorable_Code_Point)
}
