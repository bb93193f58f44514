package pipeline

import (
	"bytes"
	"sync"
	"testing"
	"testing/synctest"
)

// slowStart is a connection whose first write takes effect only once proceed is closed.
type slowStart struct {
	proceed chan struct{}

	mu      sync.Mutex
	started bool
	written bytes.Buffer
}

func (w *slowStart) Write(p []byte) (int, error) {
	w.mu.Lock()
	isFirst := !w.started
	w.started = true
	w.mu.Unlock()
	if isFirst {
		<-w.proceed
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	return w.written.Write(p)
}

// What is held back may be the rest of a frame, which a pong must not interrupt.
func TestCoalescerKeepsTheOrderOfWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := &slowStart{proceed: make(chan struct{})}
		c := newCoalescer(conn)
		c.begin(nil)
		c.Write([]byte("rest of a frame, "))
		c.end()
		go c.flush()
		synctest.Wait()
		go c.Write([]byte("pong"))
		synctest.Wait()

		close(conn.proceed)
		synctest.Wait()
		if got := conn.written.String(); got != "rest of a frame, pong" {
			t.Errorf("wrote %q", got)
		}
	})
}
