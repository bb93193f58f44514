//go:build full

package simulation

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestMemNetReadAfterClose checks that clearing the deadline does not make a closed end block again.
func TestMemNetReadAfterClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemNet()
		defer m.close()
		m.silence("a", true)
		near, _ := m.pipe("a", "b")
		near.Write([]byte("held, so that the pipe stays open"))
		near.Close()
		near.SetReadDeadline(time.Time{})
		if _, err := near.Read(make([]byte, 1)); err == nil {
			t.Error("read from a closed connection")
		}
	})
}
