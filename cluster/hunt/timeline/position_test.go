package timeline

import (
	"encoding/base64"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

func TestAdvanceKeepsTheOtherSlots(t *testing.T) {
	c := Start(view.Cursor{At: 1}, 2)
	c = c.Advance(fsm.Range{First: 100, Last: 100}, view.Cursor{At: 2})
	c = c.Advance(fsm.Range{First: 30_000, Last: 40_000}, view.Cursor{At: 3})

	for slot, want := range map[fsm.Slot]fsm.Time{
		0: 1, 99: 1, 100: 2, 101: 1, 29_999: 1, 30_000: 3, 40_000: 3, 40_001: 1, fsm.Slots - 1: 1,
	} {
		if got := c.At(slot).At; got != want {
			t.Errorf("slot %d continues from %d, want %d", slot, got, want)
		}
	}
}

// TestTokenOfLargestCluster gives each of 1,024 partitions another time. Common proxies allow a URL of 8 KiB, and a
// node 16 KiB of headers.
func TestTokenOfLargestCluster(t *testing.T) {
	for span, limit := range map[time.Duration]int{time.Hour: 8_100, 10 * 365 * 24 * time.Hour: 12_000} {
		rng := rand.New(rand.NewPCG(1, 1))
		p := Position{cursors: Start(view.Cursor{Rewind: 1}, 1_024), origin: origin{7, 8}, scores: 9, outdated: true}
		for i := range p.cursors {
			p.cursors[i].After.At = fsm.Time(1<<51 + rng.Int64N(span.Microseconds()))
		}
		partlyRead := &p.cursors[500].After
		partlyRead.Team, partlyRead.Seq = fsm.TeamID(strings.Repeat("t", fsm.MaxID)), 60_000
		partlyRead.Window = view.Window{Until: partlyRead.At + 1, Epoch: 2, Kept: 3}

		encoded := p.Encode()

		if n := base64.RawURLEncoding.EncodedLen(len(encoded)); n > limit {
			t.Errorf("with times over %v, the token has %d characters", span, n)
		}
		if got, ok := DecodePosition(encoded); !ok || !reflect.DeepEqual(got, p) {
			t.Errorf("with times over %v, the position changes when it is decoded", span)
		}
	}
}

func FuzzDecodePosition(f *testing.F) {
	cursors := Start(view.Cursor{At: 5}, 3)
	cursors[1].After = view.Cursor{At: 3, Team: "red", Seq: 2, Window: view.Window{Until: 9}}
	f.Add(Position{cursors: cursors}.Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		p, ok := DecodePosition(data)
		if !ok {
			return
		}
		covered := 0
		for _, r := range p.cursors {
			covered += r.Slots.Width()
		}
		again, ok := DecodePosition(p.Encode())
		moved := func(r view.RangeCursor) bool { return again.cursors.At(r.Slots.Last) != r.After }
		if covered != fsm.Slots || !ok || slices.ContainsFunc(p.cursors, moved) {
			t.Errorf("%x decodes to %v, and then to %v", data, p.cursors, again.cursors)
		}
	})
}
