package httpapi

import (
	"unicode/utf8"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// The high-volume bodies are mostly flat objects of strings. flat decodes their common form without
// reflection, and leaves everything else (escapes, other types, unknown or repeated fields,
// errors) to decodeStrict. It never rejects a body: it decodes it exactly as decodeStrict would,
// or not at all.

// flat decodes a JSON object whose values are strings without escapes, storing the value of
// names[i] in into[i]. For any other input, or if one of the first required names is missing, it
// returns false and may have stored some values.
func flat(b []byte, required int, names []string, into []*string) bool {
	i := skipSpace(b, 0)
	if i >= len(b) || b[i] != '{' {
		return false
	}
	seen := 0 // a bit for each name
	for {
		name, next := plainString(b, skipSpace(b, i+1))
		i = skipSpace(b, next)
		if next < 0 || i >= len(b) || b[i] != ':' {
			return false
		}
		value, next := plainString(b, skipSpace(b, i+1))
		if next < 0 {
			return false
		}
		f := indexOf(names, name)
		if f < 0 || seen&(1<<f) != 0 {
			return false
		}
		seen |= 1 << f
		*into[f] = string(value)
		i = skipSpace(b, next)
		if i >= len(b) {
			return false
		}
		switch b[i] {
		case ',':
			continue
		case '}':
			all := 1<<required - 1
			return skipSpace(b, i+1) == len(b) && seen&all == all
		}
		return false
	}
}

func indexOf(names []string, name []byte) int {
	for i, n := range names {
		if n == string(name) {
			return i
		}
	}
	return -1
}

func skipSpace(b []byte, i int) int {
	if i < 0 {
		return len(b)
	}
	for i < len(b) && (b[i] == ' ' || b[i] == '\t' || b[i] == '\n' || b[i] == '\r') {
		i++
	}
	return i
}

// plainString returns the contents of the string at b[i:] and the index after it. The index is -1
// if there is no string, or it has escapes, control characters or invalid UTF-8.
func plainString(b []byte, i int) (value []byte, next int) {
	if i >= len(b) || b[i] != '"' {
		return nil, -1
	}
	i++
	start := i
	ascii := true
	for ; i < len(b); i++ {
		switch c := b[i]; {
		case c == '"':
			value = b[start:i]
			if !ascii && !utf8.Valid(value) {
				return nil, -1
			}
			return value, i + 1
		case c == '\\' || c < 0x20:
			return nil, -1
		case c >= utf8.RuneSelf:
			ascii = false
		}
	}
	return nil, -1
}

var (
	submissionFields = []string{"clue", "answer", "player", "claimed_at"}
	batchFields      = []string{"key", "team", "clue", "answer", "at"}
	teamFields       = []string{"name", "id", "kind", "division"}
)

// absent is a string that flat never stores.
const absent = "\x00"

// flatTime parses an optional time that flat has read, and reports whether it is valid.
func flatTime(text string, into **fsm.Time) bool {
	if text == absent {
		return true
	}
	*into = new(fsm.Time)
	return (*into).UnmarshalText([]byte(text)) == nil
}

// decodeSubmission reads the body of a submission.
func decodeSubmission(b []byte) (in rest.NewSubmission, err error) {
	claimedAt := absent
	into := [...]*string{(*string)(&in.Clue), &in.Answer, &in.Player, &claimedAt}
	if flat(b, 0, submissionFields, into[:]) && flatTime(claimedAt, &in.ClaimedAt) {
		return in, nil
	}
	return decodeSlowly[rest.NewSubmission](b)
}

// decodeBatchLine reads a line of submissions:batch.
func decodeBatchLine(b []byte) (in rest.BatchLine, err error) {
	at := absent
	into := [...]*string{&in.Key, (*string)(&in.Team), (*string)(&in.Clue), &in.Answer, &at}
	if flat(b, 2, batchFields, into[:]) && flatTime(at, &in.At) {
		return in, nil
	}
	return decodeSlowly[rest.BatchLine](b)
}

// decodeTeamLine reads a line of teams:batch.
func decodeTeamLine(b []byte) (in rest.NewTeam, err error) {
	into := [...]*string{&in.Name, (*string)(&in.ID), &in.Kind, &in.Division}
	if flat(b, 1, teamFields, into[:]) {
		return in, nil
	}
	return decodeSlowly[rest.NewTeam](b)
}

// decodeSlowly has a variable of its own, because reflection would move the caller's to the heap.
func decodeSlowly[T any](b []byte) (T, error) {
	var in T
	err := decodeStrict(b, &in)
	return in, err
}
