package rest

import (
	"encoding/json"
	"strconv"
	"unicode/utf8"

	"cairn/fsm"
)

// AppendVerdictMessage is AppendSubmission for the ServerMessage that has only a result, with this key and s.
func AppendVerdictMessage(b []byte, key string, s *Submission) []byte {
	b = appendField(b, `{"result":{"key":`, key)
	b = AppendSubmission(append(b, `,"submission":`...), s)
	return append(b, "}}"...)
}

// AppendSubmission appends s as JSON, exactly as encoding/json would without HTML escaping. It is for the
// results of guesses, where reflection would add about 5 % to the cost of a line of a batch.
func AppendSubmission(b []byte, s *Submission) []byte {
	b = appendField(b, `{"submission":`, s.Submission)
	b = appendField(b, `,"key":`, s.Key)
	b = appendField(b, `,"verdict":`, s.Verdict)
	b = appendOptional(b, `,"clue":`, string(s.Clue))
	b = append(b, `,"at":`...)
	b = appendTime(b, s.At)
	b = append(b, `,"hunt_version":`...)
	b = strconv.AppendUint(b, s.HuntVersion, 10)

	b = append(b, `,"points":`...)
	b = strconv.AppendInt(b, s.Points, 10)
	b = append(b, `,"score":`...)
	b = strconv.AppendInt(b, s.Score, 10)
	b = append(b, `,"solves":`...)
	b = strconv.AppendUint(b, uint64(s.Solves), 10)
	b = append(b, `,"attempts":`...)
	b = strconv.AppendUint(b, uint64(s.Attempts), 10)
	if s.AttemptsLeft != nil {
		b = append(b, `,"attempts_left":`...)
		b = strconv.AppendUint(b, uint64(*s.AttemptsLeft), 10)
	}
	if s.NextAttemptAt != nil {
		b = append(b, `,"next_attempt_at":`...)
		b = appendTime(b, *s.NextAttemptAt)
	}

	b = appendOptional(b, `,"reply":`, s.Reply)
	b = append(b, `,"unlocked":[`...)
	for i, id := range s.Unlocked {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendString(b, string(id))
	}
	b = append(b, `],"ranked":`...)
	b = strconv.AppendBool(b, s.Ranked)
	b = append(b, `,"replayed":`...)
	b = strconv.AppendBool(b, s.Replayed)

	b = appendOptional(b, `,"answer":`, s.Answer)
	b = appendOptional(b, `,"player":`, s.Player)
	if s.ClaimedAt != nil {
		b = appendTime(append(b, `,"claimed_at":`...), *s.ClaimedAt)
	}
	if s.InGrace {
		b = append(b, `,"in_grace":true`...)
	}
	if s.Typo {
		b = append(b, `,"typo":true`...)
	}
	if s.ExtraWords {
		b = append(b, `,"extra_words":true`...)
	}
	if s.DistanceM != 0 {
		b = appendValue(b, `,"distance_m":`, s.DistanceM)
	}
	if s.Parts != nil {
		b = appendValue(b, `,"parts":`, *s.Parts)
	}
	if s.Position != nil {
		b = appendValue(b, `,"position":`, *s.Position)
	}
	b = appendOptional(b, `,"media":`, s.Media)
	if s.PlayedAt != nil {
		b = appendTime(append(b, `,"played_at":`...), *s.PlayedAt)
	}
	if len(s.Prizes) > 0 {
		b = appendValue(b, `,"prizes":`, s.Prizes)
	}
	b = appendOptional(b, `,"answer_text":`, s.AnswerText)
	b = appendOptional(b, `,"receipt":`, s.Receipt)
	return append(b, '}')
}

func appendField(b []byte, name, value string) []byte {
	return appendString(append(b, name...), value)
}

func appendOptional(b []byte, name, value string) []byte {
	if value == "" {
		return b
	}
	return appendField(b, name, value)
}

// appendValue appends a field that few submissions have. A value that JSON cannot
// express, such as NaN, becomes null.
func appendValue(b []byte, name string, value any) []byte {
	encoded, err := json.Marshal(value)
	if err != nil {
		encoded = []byte("null")
	}
	return append(append(b, name...), encoded...)
}

func appendTime(b []byte, t fsm.Time) []byte { return append(t.Append(append(b, '"')), '"') }

// appendString appends s as a JSON string. Bytes that are not UTF-8 become
// U+FFFD; U+2028 and U+2029 are escaped, as encoding/json does.
func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	start := 0 // of the run of bytes that need no escape, and are still to be appended
	for i := 0; i < len(s); {
		c := s[i]
		if c >= utf8.RuneSelf {
			r, n := utf8.DecodeRuneInString(s[i:])
			switch {
			case r == utf8.RuneError && n == 1:
				b = append(append(b, s[start:i]...), `\ufffd`...)
				start = i + n
			case r == '\u2028' || r == '\u2029':
				b = append(append(b, s[start:i]...), `\u202`...)
				b = append(b, "0123456789abcdef"[r&0xf])
				start = i + n
			}
			i += n
			continue
		}

		if c >= 0x20 && c != '"' && c != '\\' {
			i++
			continue
		}
		b = appendEscape(append(b, s[start:i]...), c)
		i++
		start = i
	}
	return append(append(b, s[start:]...), '"')
}

func appendEscape(b []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(b, '\\', c)
	case '\b':
		return append(b, '\\', 'b')
	case '\f':
		return append(b, '\\', 'f')
	case '\n':
		return append(b, '\\', 'n')
	case '\r':
		return append(b, '\\', 'r')
	case '\t':
		return append(b, '\\', 't')
	}
	const hex = "0123456789abcdef"
	return append(b, '\\', 'u', '0', '0', hex[c>>4], hex[c&0xf])
}
