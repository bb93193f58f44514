package rest

import (
	"bytes"
	"encoding/json"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
)

// reflected is what encoding/json makes of v without HTML escaping.
func reflected(t *rapid.T, v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		t.Fatal(err)
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// nasty draws strings that need escapes, or are not UTF-8.
var nasty = rapid.OneOf(
	rapid.String(),
	rapid.StringOf(rapid.SampledFrom([]rune("\x00\x1f\b\f\n\r\t\"\\/<>&\u2028\u2029\ufffd aé😀"))),
	rapid.Map(rapid.SliceOf(rapid.Byte()), func(b []byte) string { return string(b) }),
)

func optional[T any](t *rapid.T, g *rapid.Generator[T], name string) *T {
	if rapid.Bool().Draw(t, "has "+name) {
		v := g.Draw(t, name)
		return &v
	}
	return nil
}

var times = rapid.Map(rapid.Int64Range(-62167219200_000000, 253402300799_999999),
	func(n int64) fsm.Time { return fsm.Time(n) })

var positions = rapid.Map(rapid.Float64Range(-90, 90), func(f float64) Position {
	return Position{Lat: f, Lon: 2 * f, AccuracyM: f + 90}
})

func TestAppendSubmission(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := Submission{
			Submission: nasty.Draw(t, "submission"), Key: nasty.Draw(t, "key"), Verdict: nasty.Draw(t, "verdict"),
			Clue: fsm.ClueID(nasty.Draw(t, "clue")), At: times.Draw(t, "at"),
			HuntVersion: rapid.Uint64().Draw(t, "version"),
			Points:      rapid.Int64().Draw(t, "points"), Score: rapid.Int64().Draw(t, "score"),
			Solves: rapid.Uint32().Draw(t, "solves"), Attempts: rapid.Uint32().Draw(t, "attempts"),
			AttemptsLeft: optional(t, rapid.Uint32(), "left"), NextAttemptAt: optional(t, times, "next"),
			Reply: nasty.Draw(t, "reply"), Unlocked: []fsm.ClueID{},
			Ranked: rapid.Bool().Draw(t, "ranked"), Replayed: rapid.Bool().Draw(t, "replayed"),
			Answer: nasty.Draw(t, "answer"), Player: nasty.Draw(t, "player"),
			ClaimedAt: optional(t, times, "claimed"), InGrace: rapid.Bool().Draw(t, "in grace"),
			PlayedAt:  optional(t, times, "played"),
			DistanceM: rapid.Float64Range(0, 2e7).Draw(t, "distance"), Parts: optional(t, rapid.Make[Parts](), "parts"),
			Position: optional(t, positions, "position"), Media: nasty.Draw(t, "media"),
		}
		for _, u := range rapid.SliceOfN(nasty, 0, 3).Draw(t, "unlocked") {
			s.Unlocked = append(s.Unlocked, fsm.ClueID(u))
		}
		if got, want := AppendSubmission(nil, &s), reflected(t, &s); !bytes.Equal(got, want) {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}

		message := ServerMessage{Result: &SubmitResult{Key: s.Key, Submission: &s}}
		if got, want := AppendVerdictMessage(nil, s.Key, &s), reflected(t, &message); !bytes.Equal(got, want) {
			t.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	})
}
