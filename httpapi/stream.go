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
	// streamIdle is how long a stream may be silent, and how long a client may
	// take to read an answer: beyond it the stream is cut off.
	streamIdle = 60 * time.Second
	// flushBytes is how much of the answer gathers before it is sent even though
	// more is at hand.
	flushBytes = 32 << 10
	// headerDelay is how long the response to a buffered batch is not flushed, unless it
	// is complete or has flushBytes. A proxy built on Go's net/http reads the request body
	// once more after it has forwarded the last byte, and aborts the response if that has
	// begun in the meantime.
	headerDelay = 500 * time.Millisecond
	// bufferedShare is how many bytes of its body any batch may buffer. A larger
	// one needs a permit of gates.batches, or is Overloaded.
	bufferedShare = 1 << 20
)

// task is one line of a stream.
type task interface {
	// chain names the team whose earlier lines must be done before this one is
	// run; run is false for a line that failed already.
	chain() (team fsm.TeamID, run bool)
	// run does it; its deadline is ctx's.
	run(ctx context.Context)
	// fail has it end with err, instead of run.
	fail(err error)
	// append writes the line's answer, without a newline.
	append(b []byte) []byte
}

// parser makes the task of a line, which it must not keep. If err is set there
// is no line to parse, and the task has failed with it.
type parser func(number int, line []byte, err error) task

// stream answers a body of lines, which receive may have buffered first:
//
//	read ──queue (Window, in order)──────────────> write
//	  └──> one worker per team at work ──done──────┘
//
// read makes a task of each line, puts it into the queue, and gives it to a
// worker, or behind the last line of its team if a worker is at that. write
// takes the tasks from the queue and answers each when it is done. So answers
// come in the order of the lines, one team's lines run in their order, and at
// most Window lines are held: when the oldest is not done, reading stops.
//
// A line that is too long, or that parse makes a failed task of, is answered
// with its error; the rest goes on. A body that breaks off is answered, if there
// is still somebody to be told, with a last line that says so; the part of a
// line before the break is not run.
func (a *api) stream(c *call, parse parser) error {
	rc := http.NewResponseController(c.w)
	// net/http ends a request's context when its body breaks off. The lines that
	// came whole are judged all the same: each has its deadline, and write stops
	// the work when the client does not take the answers. Lines wait for their turn:
	// while they do no more are read, and so the client waits.
	ctx, cancel := context.WithCancel(context.WithoutCancel(c.r.Context()))
	s := &stream{
		ctx: ctx, stop: cancel, stopping: a.Stopping, rc: rc, timeout: c.budget, parse: parse, allowed: a.stillValid(c.token),
		queue: make(chan *slot, a.Window), ready: make(chan *slot), last: map[fsm.TeamID]*slot{},
		answered: make(chan struct{}, 1),
	}
	// Wake a read that waits for a client, once nobody waits for its result. On
	// the way out this is called off first: a deadline that comes after the
	// handler has returned would hit the connection's next request.
	// One that waits while the server stops is woken too.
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
		// A deadline that passed, of the stream or behind its end, would have ended the context of
		// every later request on the connection.
		c.w.Header()["Connection"] = []string{"close"}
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
	s.received.Store(err == io.EOF && !s.dismissed.Load())
	return io.MultiReader(&buf, failedReader{err}), release, nil
}

var errBatchTooLarge = fsm.Errorf(fsm.TooLarge,
	"a batch through a proxy can have at most %d bytes; no line was applied: split it, or use \"cairn replay\" or \"cairn team import\"", MaxBatch)

// streamed reports whether a batch is answered while its body is read. The headers need not be
// trusted: a client that forges one only has its own request buffered.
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
	stopping context.Context // the server's
	rc       *http.ResponseController
	timeout  time.Duration // of a line
	parse    parser
	allowed  func(context.Context) error // says of each line whether the stream's token is still good
	// dismissed is set once it is not: then no more is read.
	dismissed atomic.Bool
	// received is set once the whole body is in memory.
	received atomic.Bool

	queue   chan *slot // in the order of the lines; closed at the end of the body
	ready   chan *slot // to a worker that is idle; closed likewise
	workers sync.WaitGroup

	answered chan struct{} // see await

	mu      sync.Mutex
	last    map[fsm.TeamID]*slot // of teams at work: the last line read
	awaited *slot                // by write; nil: it does not wait
	times   context.Context      // see within
	renew   time.Time            // when times is too old for lines that begin
}

// slot is a line on its way. Guarded by the stream's mu: done and next.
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
	r := bufio.NewReaderSize(&deadlineReader{s, body, time.Now()}, MaxLine+2) // with its line end
	for n := 1; !s.dismissed.Load(); n++ {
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
		return fsm.Errorf(fsm.Unavailable, "%v: line %d was not done; send it and what follows to another node", err, line)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fsm.Errorf(fsm.Unavailable, "nothing came for %v: line %d was not done; send it and what follows in another request", streamIdle, line)
	}
	return invalid("", fmt.Sprintf("the stream broke off in line %d; this line was not done: %v", line, bodyError(err, 0)))
}

// put queues a task and sees to it that it is run.
func (s *stream) put(t task) {
	team, run := t.chain()
	sl := &slot{task: t, team: team, done: !run}
	s.queue <- sl // waits while the window is full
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

// work runs a slot and those behind it, then what read has ready. There are
// never more workers than slots in the window.
func (s *stream) work(sl *slot) {
	for ok := true; ok; sl, ok = <-s.ready {
		for sl != nil {
			ctx := s.within()
			if err := s.allowed(ctx); err != nil {
				if fsm.KindOf(err) == fsm.Unauthenticated {
					s.dismissed.Store(true) // no more is read, and its place is free
				}
				sl.task.fail(err)
			} else {
				sl.task.run(ctx)
			}
			sl = s.advance(sl)
		}
	}
}

// sharing is the part of a line's time that lines share a context for: one of its own
// would cost each more than its judging does.
const sharing = 16

// within returns a context that ends when a line's time is over that begins now, or up to
// a sixteenth of it sooner.
func (s *stream) within() context.Context {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.times == nil || now.After(s.renew) {
		ctx, cancel := context.WithTimeout(s.ctx, s.timeout)
		context.AfterFunc(ctx, cancel) // others may still use it
		s.times, s.renew = ctx, now.Add(s.timeout/sharing)
	}
	return s.times
}

// advance notes that a line is done, and returns the next one of its team, if one is
// waiting.
func (s *stream) advance(sl *slot) *slot {
	s.mu.Lock()
	defer s.mu.Unlock()
	sl.done = true
	if s.awaited == sl {
		s.awaited = nil
		s.answered <- struct{}{}
	}
	if sl.next == nil {
		delete(s.last, sl.team)
	}
	return sl.next
}

// await waits until a line is done. It calls idle first, if it has to wait.
func (s *stream) await(sl *slot, idle func()) {
	s.mu.Lock()
	done := sl.done
	if !done {
		s.awaited = sl
	}
	s.mu.Unlock()
	if !done {
		idle()
		<-s.answered
	}
}

// write answers the slots in their order. What is ready is sent before it waits
// for more. When the client is gone it stops the work and empties the queue.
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
	idle() // the header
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
	s.renewRead() // the client may have waited for this
	return s.rc.Flush()
}

// renewRead gives the client another streamIdle to send something, unless nobody waits for
// it any more.
func (s *stream) renewRead() {
	s.setReadDeadline(time.Now().Add(streamIdle))
	if s.ctx.Err() != nil || s.stopping.Err() != nil { // the deadline that wakes the reader was moved on
		s.setReadDeadline(time.Now())
	}
}

// deadlineReader gives the client streamIdle for each read, and from each answer on.
type deadlineReader struct {
	s       *stream
	body    io.Reader
	checked time.Time // the token: not every line is run, and lines need not end
}

func (r *deadlineReader) Read(b []byte) (int, error) {
	if now := time.Now(); now.Sub(r.checked) > streamIdle/2 {
		if r.checked = now; fsm.KindOf(r.s.allowed(r.s.within())) == fsm.Unauthenticated {
			r.s.dismissed.Store(true)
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
