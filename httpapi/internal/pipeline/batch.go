package pipeline

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

const (
	// batchIdle is how long a client may take to send the next bytes of a batch, or to read a
	// result, before it is disconnected.
	batchIdle = 60 * time.Second
	// flushBytes is how many bytes of results are buffered while more are ready.
	flushBytes = 32 << 10
	// headerDelay is how long the response to a batch is held back, unless it is complete or has
	// flushBytes. A proxy built on Go's net/http reads the request body once more after it has
	// forwarded the last byte, and aborts the response if that has begun in the meantime.
	headerDelay = 500 * time.Millisecond
	// bufferGrowth is the factor by which the buffer of a body grows when it is full.
	bufferGrowth = 8
)

// Lines executes the lines of a batch. In is a line as it was sent, and T a line together with its result.
type Lines[In, T any] interface {
	// Prepare returns a line, and the team whose earlier lines must finish first. If the team is empty,
	// the line has failed already. If err is set, in is incomplete and the line must fail with err.
	// The next line overwrites *in.
	Prepare(number int, in *In, err error) (line T, team fsm.TeamID)
	// Run executes at least the first of some lines of different teams, and returns their number.
	Run(ctx context.Context, lines []T) (done int)
	// Fail is called instead of Run, and sets the lines' error.
	Fail(lines []T, err error)
	// Append appends a line's result as JSON, without a newline.
	Append(b []byte, line T) []byte
}

// ServeBatch receives a body of lines, and then responds with one result for each, in order. A team's
// lines run sequentially. begin is called before the first line, and its error rejects the batch. allowed checks the
// request's token again, before each round of lines.
//
// The response begins only after the request has ended, because most reverse proxies stop forwarding a
// request once its response begins. If the error is TooLarge or Overloaded, no line has run.
//
// A line that is invalid or too long gets an error as its result, and the batch continues. A truncated
// body ends the response with an error line, and its partial last line is not run.
func ServeBatch[In, T any](c *Call, lines Lines[In, T], begin, allowed func(context.Context) error) error {
	// net/http cancels the request's context when the body is truncated, but the complete lines must
	// still run. Each round has its own deadline, and none starts once a write has failed.
	ctx := context.WithoutCancel(c.R.Context())

	// While the client sends the body, the batch holds only the memory for what has arrived.
	var buffer admission.Reservation
	c.bind(&buffer, c.Pools.batches)
	defer buffer.Close()
	body, err := c.receiveBatch(&buffer, allowed)
	if err != nil {
		return err
	}
	if err := c.beginBatch(ctx, begin); err != nil {
		return err
	}

	c.W.Header().Set("Content-Type", "application/x-ndjson")
	c.W.WriteHeader(http.StatusOK)

	w := &window[In, T]{lines: lines, size: c.pipeline.cfg.Window, last: map[fsm.TeamID]*slot[T]{}}
	run := func(round []T) int {
		ctx, cancel := context.WithTimeout(ctx, c.Timeout)
		defer cancel()

		err := allowed(ctx)
		if err == nil {
			return lines.Run(ctx, round)
		}

		// A revoked token ends the batch. Any other failure of the check may pass, and fails only this round.
		if fsm.KindOf(err) == fsm.Unauthenticated {
			body.stop(nil)
		}
		lines.Fail(round, err)
		return len(round)
	}

	var out bytes.Buffer
	began := time.Now()
	for {
		if c.pipeline.cfg.Stopping.Err() != nil && body.more() {
			body.stop(ErrStopping)
		}

		w.fill(body)
		w.runRound(run)
		w.write(&out)
		if len(w.slots) == 0 && !body.more() {
			return c.sendResults(&out)
		}

		// Results are sent as they become ready, so that the client can tell progress from a dead node.
		if out.Len() >= flushBytes || time.Since(began) >= headerDelay {
			if err := c.sendResults(&out); err != nil {
				return err
			}
		}
	}
}

// beginBatch waits until a batch that has arrived may run.
func (c *Call) beginBatch(ctx context.Context, begin func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	c.cancelOnDisplace(cancel)

	if err := c.hold(ctx, c.Pools.streams, 1); err != nil {
		return err
	}
	return begin(ctx)
}

func (c *Call) sendResults(out *bytes.Buffer) error {
	// HTTP/2 enforces the deadline during the next round too. Setting it fails only without a connection.
	_ = c.W.SetWriteDeadline(time.Now().Add(batchIdle))
	if _, err := out.WriteTo(c.W); err != nil {
		return err
	}
	return http.NewResponseController(c.W).Flush()
}

// ErrStopping ends a batch or an event stream that outlives its server.
var ErrStopping = errors.New("this node is stopping")

var errBatchTooLarge = fsm.Errorf(fsm.TooLarge,
	`a batch can have at most %d bytes; no line was applied: split it, or use "cairn replay" or "cairn team import"`,
	rest.MaxBatch)

// receiveBatch reads the whole body. A failure to read is not its error, but the last line of the result.
func (c *Call) receiveBatch(buffer *admission.Reservation, allowed func(context.Context) error) (*batchBody, error) {
	defer c.pause().Resume()
	if c.R.ContentLength > rest.MaxBatch {
		return nil, errBatchTooLarge
	}

	// A shutdown must not wait for a slow client. An expired deadline interrupts the read that is in progress.
	stop := context.AfterFunc(c.pipeline.cfg.Stopping, func() { _ = c.W.SetReadDeadline(time.Now()) })
	defer stop()

	// The buffer grows with what has arrived, because announcing a large body costs a client nothing. It has room for
	// one byte more than is expected, so that the last read finds either the end or an excess.
	in := &batchReader{c: c, allowed: allowed, checked: time.Now()}
	var data []byte
	var err error
	for err == nil && len(data) <= rest.MaxBatch {
		if len(data) == cap(data) {
			size := min(max(bufferGrowth*len(data), admission.SmallBytes), rest.MaxBatch)
			if announced := int(c.R.ContentLength); announced >= len(data) {
				size = min(size, announced)
			}
			if size > admission.SmallBytes {
				if err := buffer.Set(size); err != nil {
					return nil, err
				}
			}
			data = append(make([]byte, 0, size+1), data...)
		}

		var n int
		n, err = in.Read(data[len(data):cap(data)])
		data = data[:len(data)+n]
	}

	switch {
	case len(data) > rest.MaxBatch:
		return nil, errBatchTooLarge
	case c.leases.wasDisplaced():
		return nil, errDisplaced()
	case fsm.KindOf(err) == fsm.Unauthenticated:
		return nil, err
	case errors.Is(err, io.EOF):
		c.W.unread = false
		return &batchBody{data: data}, nil
	}

	// The body was truncated. Its complete lines still run.
	c.closeConnection()
	return &batchBody{data: data, err: err}, nil
}

// batchReader allows batchIdle for each read of a body, for as long as the token is valid.
type batchReader struct {
	c       *Call
	allowed func(context.Context) error
	checked time.Time // when the token was last checked
}

func (r *batchReader) Read(b []byte) (int, error) {
	c := r.c
	if time.Since(r.checked) > batchIdle/2 {
		r.checked = time.Now()
		ctx, cancel := context.WithTimeout(c.R.Context(), c.Timeout)
		defer cancel()
		if err := r.allowed(ctx); err != nil && fsm.KindOf(err) == fsm.Unauthenticated {
			return 0, err
		}
	}
	c.Extend(batchIdle)
	if c.pipeline.cfg.Stopping.Err() != nil { // Extend may have replaced the deadline that interrupts the read
		return 0, ErrStopping
	}
	return c.R.Body.Read(b)
}

// batchBody is the part of a batch that has not entered the window.
type batchBody struct {
	data   []byte
	err    error // why the body ended early, until that has been reported
	number int   // of the line that next returned last, counted from 1
}

func (b *batchBody) more() bool { return len(b.data) > 0 || b.err != nil }

// stop discards the remaining lines. Unless err is nil, the first of them fails with it.
func (b *batchBody) stop(err error) {
	b.data = nil
	b.err = err
}

// next returns the next line, which may be blank, or its error.
func (b *batchBody) next() ([]byte, error) {
	b.number++
	text, after, complete := bytes.Cut(b.data, []byte("\n"))
	b.data = after

	// In a truncated body, the text after the last newline is only the start of a line.
	if err := b.err; !complete && err != nil {
		b.err = nil
		return nil, truncationError(err, b.number)
	}

	text = bytes.TrimSpace(text)
	if len(text) > rest.MaxLine {
		return nil, fsm.Errorf(fsm.TooLarge, "line %d is longer than %d bytes", b.number, rest.MaxLine)
	}
	return text, nil
}

func truncationError(err error, line int) error {
	switch {
	case errors.Is(err, ErrStopping):
		return fsm.Errorf(fsm.Unavailable,
			"%v: line %d was not applied; send it and the following lines to another node", err, line)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fsm.Errorf(fsm.Unavailable,
			"no data arrived for %v: line %d was not applied; send it and the following lines in another request",
			batchIdle, line)
	}
	return problem.Invalid("", "the stream was truncated in line %d, which was not applied: %v",
		line, bodyError(err, 0))
}
