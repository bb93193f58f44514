package transport

import (
	"net"
	"testing"
	"testing/synctest"
)

// TestUnauthenticatedCannotLockOut checks that a member can connect however many idle
// unauthenticated connections are open.
func TestUnauthenticatedCannotLockOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		b := r.start("b", nil)
		var raws []net.Conn
		for range maxUnauthenticated {
			raws = append(raws, must(r.net.dial(t.Context(), "b")))
		}
		synctest.Wait()
		if err := ping(t, r.start("a", nil), "b"); err != nil {
			t.Errorf("a member with %d idle unauthenticated connections open: %v", maxUnauthenticated, err)
		}
		for range 10 * maxUnauthenticated {
			raws = append(raws, must(r.net.dial(t.Context(), "b")))
		}
		synctest.Wait()
		if n := openConns(b); n > maxUnauthenticated+1 {
			t.Errorf("%d connections open", n)
		}
		for _, c := range raws {
			c.Close()
		}
	})
}
