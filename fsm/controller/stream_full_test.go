//go:build full

package controller

import (
	"bytes"
	"os"
	"testing"
)

// The sizes of the random tests, which are larger with CAIRN_LONG=1.
var (
	streamLength    = shortOrLong(50_000, 1_000_000)
	modelSteps      = shortOrLong(5_000, 20_000)
	randomHistories = uint64(shortOrLong(10, 50))
)

func shortOrLong(short, long int) int {
	if os.Getenv("CAIRN_LONG") == "1" {
		return long
	}
	return short
}

// TestStreamAcrossSnapshot applies one log to two machines, restoring one from a snapshot halfway
// and again near the end.
func TestStreamAcrossSnapshot(t *testing.T) {
	a, b := New(), New()
	stream(t, 7, streamLength, func(i int, entry []byte) {
		ra, _ := a.Apply(entry)
		rb, _ := b.Apply(entry)
		if describe(ra) != describe(rb) || ra.Incarnation != rb.Incarnation {
			t.Fatalf("entry %d: %s here, %s on the restored machine", i, describe(ra), describe(rb))
		}
		if i == streamLength/2 || i == streamLength-1000 {
			b = reopen(t, b)
		}
		if i%5000 == 0 && a.State().Hash() != b.State().Hash() {
			t.Fatalf("the machines differ after entry %d", i)
		}
	})
	if !bytes.Equal(snapshotOf(t, a.State()), snapshotOf(t, b.State())) {
		t.Fatal("the machines differ at the end")
	}
	if a.State().Version() < uint64(streamLength/10) {
		t.Fatalf("only %d of %d commands changed anything: the stream tests little", a.State().Version(), streamLength)
	}
}
