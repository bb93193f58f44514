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

func BenchmarkMAC(b *testing.B) {
	key, message := [32]byte{1}, []byte("the payload of a token")
	b.Run("new", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			mac(key, message)
		}
	})
	b.Run("pooled", func(b *testing.B) {
		var pool macPool
		b.ReportAllocs()
		for b.Loop() {
			pool.sum(key, message)
		}
	})
}
