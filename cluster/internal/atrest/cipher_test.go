package atrest

import (
	"bytes"
	"encoding/hex"
	"errors"
	"testing"
)

// TestFormat pins the format, in which backups keep their hunts.
func TestFormat(t *testing.T) {
	const want = "02f0937e3476feac921a1cf1b8188dffa2e210df1dad9ba4fcf7f0"
	if got := hex.EncodeToString(New([32]byte{1}).Seal("document", []byte("lighthouse"))); got != want {
		t.Errorf("sealed as %s, want %s", got, want)
	}
}

func TestNoncesDiffer(t *testing.T) {
	a, b := New([32]byte{1}), New([32]byte{2})
	seen := map[string]bool{}
	for i, sealed := range [][]byte{
		a.Seal("p", []byte("xy")), a.Seal("p", []byte("xz")), a.Seal("q", []byte("xy")), a.Seal("px", []byte("y")),
		b.Seal("p", []byte("xy")),
	} {
		nonce := string(sealed[1:17])
		if seen[nonce] {
			t.Errorf("value %d repeats a nonce", i)
		}
		seen[nonce] = true
	}
}

func FuzzOpen(f *testing.F) {
	f.Add("document", []byte("lighthouse"))
	f.Add("", []byte{version})
	c, other := New([32]byte{1}), New([32]byte{2})
	f.Fuzz(func(t *testing.T, purpose string, data []byte) {
		sealed := c.Seal(purpose, data)
		if got, err := c.Open(purpose, sealed); err != nil || !bytes.Equal(got, data) {
			t.Fatalf("opened as %q, %v", got, err)
		}
		rejects := func(what string, c *Cipher, purpose string, sealed []byte) {
			if _, err := c.Open(purpose, sealed); !errors.Is(err, ErrOpen) {
				t.Fatalf("%s: %v, want ErrOpen", what, err)
			}
		}
		rejects("another key", other, purpose, sealed)
		rejects("another purpose", c, purpose+"x", sealed)
		rejects("arbitrary bytes", other, purpose, data)
		for i := range min(len(sealed), 64) {
			rejects("a truncation", c, purpose, sealed[:i])
			sealed[i] ^= 1
			rejects("a flipped bit", c, purpose, sealed)
			sealed[i] ^= 1
		}
	})
}
