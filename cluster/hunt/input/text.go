package input

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/message"
)

// Limits of texts, in characters.
const (
	MaxName   = 200
	MaxAnswer = 1_000
)

// PastedControls lists the control characters allowed in an answer, because answers are often pasted from
// documents and chats.
const PastedControls = "\t\n\r"

// CheckAnswer returns Invalid unless guess is 1 to 1,000 characters of valid UTF-8 and contains
// more than white space and invisible characters. Tabs and line breaks are allowed. Other control
// characters are not, because they are invisible in the history and terminals interpret them.
func CheckAnswer(guess string) error {
	if guess != "" && answer.Blank(guess) {
		return invalidText("the answer %s", message.Plain("is blank"))
	}
	return invalidText("the answer %s", LineProblem(guess, 1, MaxAnswer, PastedControls))
}

// CheckName returns Invalid unless name is 1 to 200 characters of valid UTF-8 without control
// characters. Joiners, emoji sequences and direction marks do not count as control characters.
func CheckName(name string) error {
	return invalidText("the name %s", LineProblem(name, 1, MaxName, ""))
}

func invalidText(format string, problem message.Message) error {
	if problem.Text == "" {
		return nil
	}
	return fsm.Errorf(fsm.Invalid, format, problem)
}

// LineProblem describes why s is invalid, or returns the empty message. s must have between least
// and most characters, and no control characters other than those in allowed.
func LineProblem(s string, least, most int, allowed string) message.Message {
	if !utf8.ValidString(s) {
		return message.Plain("is not valid UTF-8")
	}

	n := utf8.RuneCountInString(s)
	switch {
	case n == 0 && least > 0:
		return message.Plain("is empty")
	case n > most:
		return message.New("has %d characters; at most %d are allowed", n, most)
	}

	for _, c := range s {
		if unicode.IsControl(c) && !strings.ContainsRune(allowed, c) {
			return message.New("contains the control character %U", c)
		}
	}
	return message.Message{}
}

// StoredName returns the name of a team, division or player as it is stored: without
// Unicode's bidirectional controls, which would reorder the text displayed after it.
// Right-to-left scripts need none of them. The error is Invalid if the result fails
// CheckName or has no visible character.
func StoredName(name string) (string, error) {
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
		return "", invalidText("the name %s", message.Plain("has no visible character"))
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

// IsMediaID reports whether s is a SHA-256 in lowercase hex.
func IsMediaID(s string) bool { return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == "" }
