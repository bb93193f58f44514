package message

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

type id string

// describe writes a message as its key, followed by its arguments in brackets.
func describe(m Message) string {
	key, args := m.Split()
	for _, arg := range args {
		key += "[" + describe(arg) + "]"
	}
	return key
}

func TestNew(t *testing.T) {
	round := New("round %s has", id("park"))
	for _, tt := range []struct {
		format string
		args   []any
		want   string
	}{
		{"is empty", nil, "is empty"},
		{"is 100%%", nil, "is 100%%"},
		{"%d%% of %.3q", []any{5, "abcdef"}, `%s%% of %s[5]["abc"]`},
		{"%+.1f m in %v", []any{1.25, time.Minute}, "%s m in %s[+1.2][1m0s]"},
		{"is %d, but %s only %d", []any{3, round, 2}, "is %s, but %s only %s[3][round %s has[park]][2]"},
		{
			"%d, %d, %d, %s and %v",
			[]any{uint8(1), int64(-2), time.Second, time.Second, nil},
			"%s, %s, %s, %s and %s[1][-2][1000000000][1s][<nil>]",
		},
		{"%s%s.", []any{"", "a"}, "%s%s.[][a]"},
		{"long: %s", []any{strings.Repeat("a", 300)}, "long: %s[" + strings.Repeat("a", 300) + "]"},
		{"%v", []any{round}, "round %s has[park]"},
		{"file: %v", []any{Errorf("has %d bytes", 7)}, "file: %s[has %s bytes[7]]"},
		{"file: %v", []any{io.EOF}, "file: %s[EOF]"},
		{"file %s", []any{Verbatim("photo")}, "file %s[%s[photo]]"},

		// A message that has been quoted is a plain argument.
		{"%q!", []any{round}, `%s!["round park has"]`},

		// These have fmt's text, but no arguments.
		{"%[2]s %[1]s", []any{"a", "b"}, "b a"},
		{"%*d", []any{3, 7}, "  7"},
		{"%s and %s", []any{"a"}, "a and %%!s(MISSING)"},
		{"%s", []any{"a", "b"}, "a%%!(EXTRA string=b)"},
		{"%s %", []any{"a"}, "a %%!(NOVERB)"},
	} {
		m := New(tt.format, tt.args...)
		if want := fmt.Sprintf(tt.format, tt.args...); m.Text != want {
			t.Errorf("%q: got the text %q, want %q", tt.format, m.Text, want)
		}
		if got := describe(m); got != tt.want {
			t.Errorf("%q: got %s, want %s", tt.format, got, tt.want)
		}
	}
}

func TestJoin(t *testing.T) {
	m := Join("%s or %s", []Message{Plain("a"), Plain("b"), Plain("c")})
	if got := describe(m); m.Text != "a or b or c" || got != "%s or %s[%s or %s[a][b]][c]" {
		t.Errorf("got %q, as %s", m, got)
	}
}

func TestErrorfWraps(t *testing.T) {
	err := Errorf("file %q: %w", "a", Errorf("line %d: %w", 3, io.EOF))
	if !errors.Is(err, io.EOF) || err.Error() != `file "a": line 3: EOF` {
		t.Errorf("got %v", err)
	}
	if got := describe(Of(err)); got != `file %s: %s["a"][line %s: %s[3][EOF]]` {
		t.Errorf("got %s", got)
	}
}

// TestNewAllocatesLikeSprintf protects the path of a rejected guess.
func TestNewAllocatesLikeSprintf(t *testing.T) {
	args := []any{id("harbor"), 3}
	const format = "clue %s has had %d attempts"
	got := testing.AllocsPerRun(100, func() { sink = New(format, args...).Text })
	want := testing.AllocsPerRun(100, func() { sink = fmt.Sprintf(format, args...) })
	if got > want {
		t.Errorf("New allocates %v times, and Sprintf %v times", got, want)
	}
}

var sink string

// FuzzSplit checks that the key and the arguments spell the text, whatever spans a peer has sent.
func FuzzSplit(f *testing.F) {
	m := New("is %d%%, but %s only %d", 3, New("round %s has", "park"), 2)
	f.Add(m.Text, string(m.Spans))
	f.Add(m.Text[:5], string(m.Spans))
	f.Add("%999999d", "\x00\x01\x00")
	f.Add("a", "\x00\x01\x01")
	f.Add("a", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x00\x00")
	f.Fuzz(func(t *testing.T, text, spans string) {
		key, args := Message{Text: text, Spans: Spans(spans)}.Split()
		var values []any
		for _, arg := range args {
			values = append(values, arg.Text)
		}
		if got := fmt.Sprintf(key, values...); got != text {
			t.Errorf("the key %q with %q is %q", key, values, got)
		}
	})
}

func BenchmarkNew(b *testing.B) {
	const format = "all %d attempts on clue %s are spent"
	args := []any{3, id("harbor")}
	b.Run("New", func(b *testing.B) {
		for b.Loop() {
			sink = New(format, args...).Text
		}
	})
	b.Run("Sprintf", func(b *testing.B) {
		for b.Loop() {
			sink = fmt.Sprintf(format, args...)
		}
	})
}
