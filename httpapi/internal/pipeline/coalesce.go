package pipeline

import (
	"io"
	"sync"

	"cairn/cluster/admission"
)

// maxCoalesced is the most bytes that a coalescer holds back. They need no reservation.
const maxCoalesced = admission.SmallBytes

var coalesceBuffers = sync.Pool{New: func() any { return new([maxCoalesced]byte) }}

// coalescer combines the writes from begin until flush into as few as possible. A write to a socket costs more than
// encoding a usual message, and the WebSocket library makes one for each frame. Most sockets are idle, so the buffer is
// borrowed only for that time.
//
// Only one goroutine at a time may be between begin and end, or in flush. Others may write control frames meanwhile,
// each in one piece.
//
// The client decides how long a write takes, so the sender's turn is given back if the buffer overflows. That applies
// to a control frame too, because the sender then waits for it inside the library.
type coalescer struct {
	w io.Writer

	// The lock is held during writes too. What is held back may be the rest of a frame, which nothing may overtake.
	lock chan struct{}   // capacity 1
	held []byte          // nil except between begin and flush
	work *admission.Work // the sender's; nil except between begin and end
}

func newCoalescer(w io.Writer) *coalescer { return &coalescer{w: w, lock: make(chan struct{}, 1)} }

// acquire takes a semaphore, and gives the turn of work back if it has to wait. work may be nil.
func acquire(semaphore chan<- struct{}, work *admission.Work) {
	select {
	case semaphore <- struct{}{}:
	default:
		defer work.Pause().Resume()
		semaphore <- struct{}{}
	}
}

func (c *coalescer) begin(work *admission.Work) {
	acquire(c.lock, work)
	defer func() { <-c.lock }()
	c.work = work
	if c.held == nil {
		c.held = coalesceBuffers.Get().(*[maxCoalesced]byte)[:0]
	}
}

func (c *coalescer) Write(p []byte) (int, error) {
	c.lock <- struct{}{}
	defer func() { <-c.lock }()
	if len(c.held)+len(p) <= cap(c.held) {
		c.held = append(c.held, p...)
		return len(p), nil
	}

	defer c.work.Pause().Resume()
	if err := c.writeHeld(); err != nil {
		return 0, err
	}
	return c.w.Write(p)
}

func (c *coalescer) end() {
	c.lock <- struct{}{}
	defer func() { <-c.lock }()
	c.work = nil
}

// flush waits for the client, so its caller must not hold a turn.
func (c *coalescer) flush() error {
	c.lock <- struct{}{}
	defer func() { <-c.lock }()
	if c.held == nil {
		return nil
	}

	err := c.writeHeld()
	coalesceBuffers.Put((*[maxCoalesced]byte)(c.held[:maxCoalesced]))
	c.held = nil
	return err
}

// writeHeld requires the lock.
func (c *coalescer) writeHeld() (err error) {
	if len(c.held) > 0 {
		_, err = c.w.Write(c.held)
		c.held = c.held[:0]
	}
	return err
}
