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
	"cairn/httpapi/rest"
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
	// lease of pools.batches, or is Overloaded.
	bufferedShare = 1 << 20
)

// lineHandler processes the lines of a stream. T is a line together with its result.
type lineHandler[T any] interface {
	// parse decodes text, which it must not retain, and returns the team whose earlier lines must
	// finish first. If the team is empty, the line has failed already. If err is set there is no
	// text, and the line fails with err. Only parse runs concurrently with the other methods.
	parse(number int, text []byte, err error) (line T, team fsm.TeamID)
	// run executes at least the first of some lines of different teams, and returns their number.
	run(ctx context.Context, lines []T) (done int)
	// fail is called instead of run, and sets the lines' error.
	fail(lines []T, err error)
	// append appends a line's result, without a newline.
	append(b []byte, line T) []byte
}

// serveStream processes a body of lines, which receive may have buffered first. One goroutine
// parses them, and the handler's own executes them in rounds; see window. So results are in the
// order of the lines, a team's lines run sequentially, and memory is bounded by Config.Window.
//
// A line that is invalid or too long gets an error as its result, and the stream continues. A
// truncated body ends the response with an error line, and its partial last line is not run.
func serveStream[T any](a *api, c *call, h lineHandler[T]) error {
	rc := http.NewResponseController(c.w)
	// net/http cancels the request's context when the body is truncated, but the complete lines
	// must still run. Each round has its own deadline, and none starts once a write has failed.
	ctx, cancel := context.WithCancel(context.WithoutCancel(c.r.Context()))
	s := &stream{
		ctx: ctx, stop: cancel, stopping: a.Stopping, rc: rc, timeout: c.budget, allowed: a.stillValid(c.token),
	}
	// Interrupt a blocked read when the stream is canceled or the server stops. The callbacks are
	// unregistered first on return, because a deadline that is set after the handler has returned
	// would affect the connection's next request.
	wake := func() { s.setReadDeadline(time.Now()) }
	stop := context.AfterFunc(ctx, wake)
	stopToo := context.AfterFunc(a.Stopping, wake)
	var reader sync.WaitGroup
	defer reader.Wait()
	defer cancel()
	defer stopToo()
	defer stop()
	body, err := s.receive(c)
	if err != nil {
		return err
	}
	c.w.Header()["Content-Type"] = []string{"application/x-ndjson"}
	if !s.received.Load() {
		// An expired read deadline would cancel every later request on the connection.
		c.closeConnection()
	}
	c.w.WriteHeader(http.StatusOK)
	w := newWindow(s, h, a.Window)
	reader.Go(func() { w.read(body) })
	return w.process(&resultWriter{s: s, w: c.w, began: time.Now(), buf: make([]byte, 0, flushBytes+1<<10)})
}

// receive returns the body of a batch.
//
// Over HTTP/1.1 most reverse proxies stop forwarding a request once its response begins, and
// some still report success. So a body is buffered before the response begins if a proxy
// forwarded it, or if it has a Content-Length of at most rest.MaxBatch: nginx adds no header by
// default, but sends a length. Any other body is streamed.
//
// The errors are TooLarge, for a forwarded body beyond rest.MaxBatch, and Overloaded; no line was
// run. A read error is returned by the body, after the bytes that did arrive.
func (s *stream) receive(c *call) (body io.Reader, err error) {
	if streamed(c.r) {
		return c.r.Body, nil
	}
	if c.r.ContentLength > rest.MaxBatch {
		return nil, errBatchTooLarge
	}
	var buf bytes.Buffer
	buf.Grow(int(min(c.r.ContentLength, bufferedShare)) + bytes.MinRead)
	in := &deadlineReader{s, c.r.Body, time.Now()}
	if _, err = io.CopyN(&buf, in, bufferedShare+1); err == nil {
		if err := c.hold(s.ctx, c.pools.batches, 1); err != nil {
			return nil, err
		}
		if _, err = io.CopyN(&buf, in, rest.MaxBatch-bufferedShare); err == nil {
			return nil, errBatchTooLarge
		}
	}
	if c.leases.wasDisplaced() {
		return nil, errDisplaced()
	}
	s.received.Store(err == io.EOF && !s.revoked.Load())
	return io.MultiReader(&buf, failedReader{err}), nil
}

var errBatchTooLarge = fsm.Errorf(fsm.TooLarge,
	"a batch through a proxy can have at most %d bytes; no line was applied: split it, or use \"cairn replay\" or "+
		"\"cairn team import\"", rest.MaxBatch)

// streamed reports whether results are sent while the body is still being read. The headers need
// not be trusted: a client that forges one only has its own request buffered.
func streamed(r *http.Request) bool {
	forwarded := r.Header["X-Forwarded-For"] != nil || r.Header["Forwarded"] != nil || r.Header["Via"] != nil
	return !forwarded && (r.ContentLength < 0 || r.ContentLength > rest.MaxBatch)
}

// failedReader returns its error from every Read.
type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

// stream holds the connection and the credentials of a batch.
type stream struct {
	ctx      context.Context
	stop     context.CancelFunc
	stopping context.Context // ends when the server stops
	rc       *http.ResponseController
	timeout  time.Duration               // of a line
	allowed  func(context.Context) error // see authorize
	// revoked is set once the token is invalid, and stops the reading.
	revoked atomic.Bool
	// received is set once the whole body is in memory.
	received atomic.Bool
}

// authorize checks the stream's token again, and stops the reading if it is no longer valid.
func (s *stream) authorize(ctx context.Context) error {
	err := s.allowed(ctx)
	if err != nil && fsm.KindOf(err) == fsm.Unauthenticated {
		s.revoked.Store(true)
	}
	return err
}

// scan calls line for each line of the body that is not blank, with its text or an error. It calls
// idle whenever it may have to wait for the client.
func (s *stream) scan(body io.Reader, line func(number int, text []byte, err error), idle func()) {
	r := bufio.NewReaderSize(&deadlineReader{s, body, time.Now()}, rest.MaxLine+2) // including CRLF
	for n := 1; !s.revoked.Load(); n++ {
		if !s.received.Load() && !hasLine(r) {
			idle()
		}
		text, err := r.ReadSlice('\n')
		tooLong := errors.Is(err, bufio.ErrBufferFull)
		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = r.ReadSlice('\n')
		}
		if err != nil && err != io.EOF {
			line(n, nil, streamError(err, n))
			return
		}
		text = bytes.TrimSpace(text)
		switch {
		case tooLong || len(text) > rest.MaxLine:
			line(n, nil, fsm.Errorf(fsm.TooLarge, "line %d is longer than %d bytes", n, rest.MaxLine))
		case len(text) > 0:
			line(n, text, nil)
		}
		if err == io.EOF || s.ctx.Err() != nil {
			return
		}
	}
}

func hasLine(r *bufio.Reader) bool {
	buffered, _ := r.Peek(r.Buffered()) // cannot fail
	return bytes.IndexByte(buffered, '\n') >= 0
}

// errStopping ends a stream that outlives its server.
var errStopping = errors.New("this node is stopping")

func streamError(err error, line int) error {
	switch {
	case errors.Is(err, errStopping):
		return fsm.Errorf(fsm.Unavailable,
			"%v: line %d was not applied; send it and the following lines to another node", err, line)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fsm.Errorf(fsm.Unavailable,
			"no data arrived for %v: line %d was not applied; send it and the following lines in another request",
			streamIdle, line)
	}
	return invalid("", fmt.Sprintf("the stream was truncated in line %d, which was not applied: %v",
		line, bodyError(err, 0)))
}

// resultWriter buffers the results of a stream.
type resultWriter struct {
	s     *stream
	w     io.Writer
	began time.Time
	buf   []byte
	err   error // of the first write that failed
}

// flush sends the buffered results. If the client is gone, it cancels the stream.
func (r *resultWriter) flush() {
	if r.err == nil {
		if r.err = r.s.send(r.w, r.buf); r.err != nil {
			r.s.stop()
		}
	}
	r.buf = r.buf[:0]
}

// idle must be called before the stream blocks.
func (r *resultWriter) idle() {
	if !r.s.received.Load() || time.Since(r.began) >= headerDelay {
		r.flush()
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
	// The line above may have overwritten the deadline that interrupts the reader.
	if s.ctx.Err() != nil || s.stopping.Err() != nil {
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
		r.checked = now
		ctx, cancel := context.WithTimeout(r.s.ctx, r.s.timeout)
		defer cancel()
		if r.s.authorize(ctx) != nil && r.s.revoked.Load() {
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
