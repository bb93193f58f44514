package auth

import (
	"bytes"
	"testing"
)

// TestMACPool checks that a reused state depends neither on earlier messages nor on earlier keys.
func TestMACPool(t *testing.T) {
	var pool macPool
	for i := range 200 {
		key, message := [32]byte{31: byte(i / 3 % 2)}, bytes.Repeat([]byte{byte(i)}, i)
		if got, want := pool.sum(key, message), mac(key, message); !bytes.Equal(got[:], want) {
			t.Fatalf("message %d: got %x, want %x", i, got, want)
		}
	}
}
