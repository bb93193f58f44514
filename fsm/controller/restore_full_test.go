//go:build full

package controller

import (
	"bytes"
	"testing"
)

// TestRestoreRejectsCorruption flips every bit of a snapshot and truncates it at every byte.
// Anything that still restores must re-encode to the same bytes.
func TestRestoreRejectsCorruption(t *testing.T) {
	whole := snapshotOf(t, goldenState(t))
	for n := range whole {
		if _, err := Restore(bytes.NewReader(whole[:n])); err == nil {
			t.Fatalf("restored from the first %d of %d bytes", n, len(whole))
		}
		for bit := range 8 {
			flipped := bytes.Clone(whole)
			flipped[n] ^= 1 << bit
			m, err := Restore(bytes.NewReader(flipped))
			if err == nil && !bytes.Equal(snapshotOf(t, m.State()), flipped) {
				t.Fatalf("bit %d of byte %d restores to another snapshot", bit, n)
			}
		}
	}
	if _, err := Restore(bytes.NewReader(append(whole, 0))); err == nil {
		t.Fatal("restored with a byte left over")
	}
}
