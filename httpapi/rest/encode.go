package rest

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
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

// appendString appends s as a JSON string. Ids, keys and most answers need no escape, and are copied as they are.
func appendString(b []byte, s string) []byte {
	if !strings.ContainsFunc(s, mayNeedEscape) {
		return append(append(append(b, '"'), s...), '"')
	}

	var quoted bytes.Buffer
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(s) // a string always encodes
	return append(b, bytes.TrimSuffix(quoted.Bytes(), []byte("\n"))...)
}

// mayNeedEscape reports whether encoding/json may escape a character. RuneError also stands for invalid UTF-8.
func mayNeedEscape(r rune) bool {
	return r < ' ' || r == '"' || r == '\\' || r == '\u2028' || r == '\u2029' || r == utf8.RuneError
}
