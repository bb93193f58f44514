package httpapi

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"cairn/fsm"
)

const (
	// streamIdle is how long a client may take to send the next bytes of a stream, or to read a
	// result, before it is disconnected.
	streamIdle = 60 * time.Second
	// flushBytes is how many bytes of results are buffered while more are ready.
	flushBytes = 32 << 10
	// headerDelay is how long the response to a buffered batch is not flushed, unless it
	// is complete or has flushBytes. A proxy built on Go's net/http reads the request body
	// once more after it has forwarded the last byte, and aborts the response if that has
	// begun in the meantime.
	headerDelay = 500 * time.Millisecond
	// bufferedShare is how many bytes of its body any batch may buffer. A larger one needs a
	// permit of slots.batches, or is Overloaded.
	bufferedShare = 1 << 20
)

// task is one line of a stream.
type task interface {
	// chain returns the team whose earlier lines must finish first. run is false for a line that
	// has already failed.
	chain() (team fsm.TeamID, run bool)
	// run executes the line.
	run(ctx context.Context)
	// fail is called instead of run, and sets the line's error.
	fail(err error)
	// append appends the line's result, without a newline.
	append(b []byte) []byte
}

// parser returns the task for a line, which it must not retain. If err is set there is no line,
// and the task fails with err.
type parser func(number int, line []byte, err error) task

// stream processes a body of lines, which receive may have buffered first:
//
//	read ──queue (Window, in order)──────────────> write
//	  └──> one worker per active team ──done───────┘
//
// read parses each line, queues its task, and either hands it to a worker or links it behind its
// team's running line. write sends the results in queue order. So results are in the order of the
// lines, a team's lines run sequentially, and at most Window lines are held: reading stops while
// the oldest is unfinished.
//
// A line that is invalid or too long gets an error as its result, and the stream continues. A
// truncated body ends the response with an error line, and its partial last line is not run.
func (a *api) stream(c *call, parse parser) error {
	rc := http.NewResponseController(c.w)
	// net/http cancels the request's context when the body is truncated, but the complete lines
	// must still run. Each has its own deadline, and write cancels them if the client stops
	// reading.
	ctx, cancel := context.WithCancel(context.WithoutCancel(c.r.Context()))
	s := &stream{
		ctx: ctx, stop: cancel, stopping: a.Stopping, rc: rc, timeout: c.budget, parse: parse, allowed: a.stillValid(c.token),
		queue: make(chan *slot, a.Window), ready: make(chan *slot), last: map[fsm.TeamID]*slot{},
		finished: make(chan struct{}, 1),
	}
	// Interrupt a blocked read when the stream is canceled or the server stops. The callbacks are
	// unregistered first on return, because a deadline that is set after the handler has returned
	// would affect the connection's next request.
	wake := func() { s.setReadDeadline(time.Now()) }
	stop, stopToo := context.AfterFunc(ctx, wake), context.AfterFunc(a.Stopping, wake)
	defer s.workers.Wait()
	defer cancel()
	defer stopToo()
	defer stop()
	body, release, err := s.receive(c)
	defer release()
	if err != nil {
		return err
	}
	c.w.Header()["Content-Type"] = []string{"application/x-ndjson"}
	if !s.received.Load() {
		// An expired read deadline would cancel every later request on the connection.
		c.closeConnection()
	}
	c.w.WriteHeader(http.StatusOK)
	s.workers.Go(func() { s.read(body) })
	return s.write(c.w)
}

// receive returns the body of a batch, and a function that releases its memory permit.
//
// Over HTTP/1.1 most reverse proxies stop forwarding a request once its response begins, and
// some still report success. So a body is buffered before the response begins if a proxy
// forwarded it, or if it has a Content-Length of at most MaxBatch: nginx adds no header by
// default, but sends a length. Any other body is streamed.
//
// The errors are TooLarge, for a forwarded body beyond MaxBatch, and Overloaded; no line was
// run. A read error is returned by the body, after the bytes that did arrive.
func (s *stream) receive(c *call) (body io.Reader, release func(), err error) {
	release = func() {}
	if streamed(c.r) {
		return c.r.Body, release, nil
	}
	if c.r.ContentLength > MaxBatch {
		return nil, release, errBatchTooLarge
	}
	var buf bytes.Buffer
	in := &deadlineReader{s, c.r.Body, time.Now()}
	if _, err = io.CopyN(&buf, in, bufferedShare+1); err == nil {
		if err := c.slots.batches.acquire(s.ctx); err != nil {
			return nil, release, err
		}
		release = c.slots.batches.release
		if _, err = io.CopyN(&buf, in, MaxBatch-bufferedShare); err == nil {
			return nil, release, errBatchTooLarge
		}
	}
	s.received.Store(err == io.EOF && !s.revoked.Load())
	return io.MultiReader(&buf, failedReader{err}), release, nil
}

var errBatchTooLarge = fsm.Errorf(fsm.TooLarge,
	"a batch through a proxy can have at most %d bytes; no line was applied: split it, or use \"cairn replay\" or \"cairn team import\"", MaxBatch)

// streamed reports whether results are sent while the body is still being read. The headers need
// not be trusted: a client that forges one only has its own request buffered.
func streamed(r *http.Request) bool {
	forwarded := r.Header["X-Forwarded-For"] != nil || r.Header["Forwarded"] != nil || r.Header["Via"] != nil
	return !forwarded && (r.ContentLength < 0 || r.ContentLength > MaxBatch)
}

// failedReader returns its error from every Read.
type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

type stream struct {
	ctx      context.Context
	stop     context.CancelFunc
	stopping context.Context // ends when the server stops
	rc       *http.ResponseController
	timeout  time.Duration // of a line
	parse    parser
	allowed  func(context.Context) error // checks the stream's token before each line
	// revoked is set once the token is invalid, and stops the reading.
	revoked atomic.Bool
	// received is set once the whole body is in memory.
	received atomic.Bool

	queue   chan *slot // in the order of the lines; closed at the end of the body
	ready   chan *slot // hands a slot to an idle worker; closed likewise
	workers sync.WaitGroup

	finished chan struct{} // wakes await

	mu      sync.Mutex
	last    map[fsm.TeamID]*slot // the last line read of each active team
	awaited *slot                // the slot that write is waiting for, or nil
	shared  context.Context      // see lineContext
	renew   time.Time            // when shared becomes too old for new lines
}

// slot is a line in progress. The stream's mu guards done and next.
type slot struct {
	task task
	team fsm.TeamID
	done bool
	next *slot // of the same team
}

// read runs until the end of the body.
func (s *stream) read(body io.Reader) {
	defer close(s.queue)
	defer close(s.ready)
	r := bufio.NewReaderSize(&deadlineReader{s, body, time.Now()}, MaxLine+2) // including CRLF
	for n := 1; !s.revoked.Load(); n++ {
		line, err := r.ReadSlice('\n')
		tooLong := errors.Is(err, bufio.ErrBufferFull)
		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = r.ReadSlice('\n')
		}
		if err != nil && err != io.EOF {
			s.put(s.parse(n, nil, streamError(err, n)))
			return
		}
		line = bytes.TrimSpace(line)
		switch {
		case tooLong || len(line) > MaxLine:
			s.put(s.parse(n, nil, fsm.Errorf(fsm.TooLarge, "line %d is longer than %d bytes", n, MaxLine)))
		case len(line) > 0:
			s.put(s.parse(n, line, nil))
		}
		if err == io.EOF || s.ctx.Err() != nil {
			return
		}
	}
}

// errStopping ends a stream that outlives its server.
var errStopping = errors.New("this node is stopping")

func streamError(err error, line int) error {
	switch {
	case errors.Is(err, errStopping):
		return fsm.Errorf(fsm.Unavailable, "%v: line %d was not applied; send it and the following lines to another node", err, line)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fsm.Errorf(fsm.Unavailable, "no data arrived for %v: line %d was not applied; send it and the following lines in another request", streamIdle, line)
	}
	return invalid("", fmt.Sprintf("the stream was truncated in line %d, which was not applied: %v", line, bodyError(err, 0)))
}

// put queues a task and schedules it.
func (s *stream) put(t task) {
	team, run := t.chain()
	sl := &slot{task: t, team: team, done: !run}
	s.queue <- sl // blocks while the window is full
	if !run {
		return
	}
	s.mu.Lock()
	before := s.last[team]
	s.last[team] = sl
	if before != nil {
		before.next = sl
	}
	s.mu.Unlock()
	if before != nil {
		return
	}
	select {
	case s.ready <- sl:
	default:
		s.workers.Go(func() { s.work(sl) })
	}
}

// work runs a slot and its successors, then further slots from read. There are never more workers
// than slots in the window.
func (s *stream) work(sl *slot) {
	for ok := true; ok; sl, ok = <-s.ready {
		for sl != nil {
			ctx := s.lineContext()
			if err := s.allowed(ctx); err != nil {
				if fsm.KindOf(err) == fsm.Unauthenticated {
					s.revoked.Store(true)
				}
				sl.task.fail(err)
			} else {
				sl.task.run(ctx)
			}
			sl = s.advance(sl)
		}
	}
}

// Lines that start within 1/sharing of the timeout share one context, because a context per line
// would cost more than processing the line.
const sharing = 16

// lineContext returns the context for a line that starts now. It ends up to 1/sharing of the
// timeout early.
func (s *stream) lineContext() context.Context {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.shared == nil || now.After(s.renew) {
		ctx, cancel := context.WithTimeout(s.ctx, s.timeout)
		context.AfterFunc(ctx, cancel) // other lines may still be using it
		s.shared, s.renew = ctx, now.Add(s.timeout/sharing)
	}
	return s.shared
}

// advance marks a line as done and returns its team's next line, if any.
func (s *stream) advance(sl *slot) *slot {
	s.mu.Lock()
	defer s.mu.Unlock()
	sl.done = true
	if s.awaited == sl {
		s.awaited = nil
		s.finished <- struct{}{}
	}
	if sl.next == nil {
		delete(s.last, sl.team)
	}
	return sl.next
}

// await blocks until a line is done. It calls idle before blocking.
func (s *stream) await(sl *slot, idle func()) {
	s.mu.Lock()
	done := sl.done
	if !done {
		s.awaited = sl
	}
	s.mu.Unlock()
	if !done {
		idle()
		<-s.finished
	}
}

// write sends the results in order, and flushes before it blocks. If the client is gone, it
// cancels the work and drains the queue.
func (s *stream) write(w io.Writer) (err error) {
	var buf []byte
	send := func() {
		if err == nil {
			if err = s.send(w, buf); err != nil {
				s.stop()
			}
		}
		buf = buf[:0]
	}
	begin := time.Now()
	idle := func() {
		if !s.received.Load() || time.Since(begin) >= headerDelay {
			send()
		}
	}
	idle() // sends the header
	for {
		var sl *slot
		var ok bool
		select {
		case sl, ok = <-s.queue:
		default:
			idle()
			sl, ok = <-s.queue
		}
		if !ok {
			send()
			return err
		}
		s.await(sl, idle)
		if buf = append(sl.task.append(buf), '\n'); len(buf) >= flushBytes {
			send()
		}
	}
}

func (s *stream) send(w io.Writer, b []byte) error {
	if err := s.rc.SetWriteDeadline(time.Now().Add(streamIdle)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return err
	}
	if _, err := w.Write(b); err != nil {
		return err
	}
	s.renewRead() // the client may have been waiting for this result
	return s.rc.Flush()
}

// renewRead extends the deadlines by streamIdle, unless the stream is ending.
func (s *stream) renewRead() {
	s.setReadDeadline(time.Now().Add(streamIdle))
	_ = s.rc.SetWriteDeadline(time.Now().Add(streamIdle)) // HTTP/2 enforces it while the handler reads, too
	if s.ctx.Err() != nil || s.stopping.Err() != nil {    // the line above may have overwritten the deadline that interrupts the reader
		s.setReadDeadline(time.Now())
	}
}

// deadlineReader allows streamIdle for each read.
type deadlineReader struct {
	s       *stream
	body    io.Reader
	checked time.Time // when the token was last checked; a client may send bytes but no valid line
}

func (r *deadlineReader) Read(b []byte) (int, error) {
	if now := time.Now(); now.Sub(r.checked) > streamIdle/2 {
		if r.checked = now; fsm.KindOf(r.s.allowed(r.s.lineContext())) == fsm.Unauthenticated {
			r.s.revoked.Store(true)
			return 0, io.EOF
		}
	}
	r.s.renewRead()
	if err := r.s.ctx.Err(); err != nil {
		return 0, err
	}
	if r.s.stopping.Err() != nil {
		return 0, errStopping
	}
	n, err := r.body.Read(b)
	if errors.Is(err, os.ErrDeadlineExceeded) && r.s.stopping.Err() != nil {
		err = errStopping
	}
	return n, err
}

// setReadDeadline does nothing once the body is received, so that the connection can be reused.
func (s *stream) setReadDeadline(t time.Time) {
	if !s.received.Load() {
		_ = s.rc.SetReadDeadline(t) // fails only without a connection, in tests
	}
}
