package pipeline

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"os"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// readBody reads the whole body, up to the route's limit.
func (c *Call) readBody() ([]byte, error) {
	limit := c.Route.MaxBody
	if enc := c.R.Header.Get("Content-Encoding"); enc != "" && enc != "identity" {
		return nil, problem.Invalid("Content-Encoding", "send the body uncompressed")
	}
	if c.R.ContentLength > limit {
		return nil, TooLarge(limit)
	}

	// A longer Cairn-Timeout does not extend the time to send a small body.
	if c.Timeout > DefaultTimeout && limit <= rest.MaxBody {
		control := http.NewResponseController(c.W)
		_ = control.SetReadDeadline(c.Began.Add(readTimeout)) // on error, the server's timeout applies
		defer func() { _ = control.SetReadDeadline(c.Began.Add(c.Timeout + readTimeout)) }()
	}

	// A slow client must not hold a turn.
	work := c.pause()
	var in io.Reader = http.MaxBytesReader(c.W, c.R.Body, limit)
	if limit == rest.MaxHuntBody {
		in = heldReader{in, c.Ctx}
	}
	body, err := readAll(in, c.R.ContentLength)
	arrivedInTime := c.Ctx.Err() == nil
	work.Resume()
	if err != nil {
		c.unreadable = true
		c.closeConnection() // net/http would otherwise reuse a connection whose read failed
		return nil, bodyError(err, limit)
	}
	c.W.unread = false

	// The caller may have left during the wait for the turn. Nothing has been applied yet.
	if c.R.Context().Err() != nil || (c.Ctx.Err() != nil && arrivedInTime) {
		return nil, admission.ErrNoTurn()
	}
	if err := work.Check(c.Ctx); err != nil {
		return nil, err
	}

	// The client decides how long the body takes, and its token may have been revoked in the meantime.
	if err := c.handler.Reauthenticate(); err != nil {
		return nil, err
	}
	return body, nil
}

// readAll is io.ReadAll for a reader that probably has at most size bytes. A negative size is unknown. io.ReadAll
// allocates at least 512 bytes, which is ten times the size of a usual guess.
func readAll(r io.Reader, size int64) ([]byte, error) {
	if size < 0 || size >= bytes.MinRead {
		return io.ReadAll(r)
	}

	// With room for one more byte, the last read finds either the end or an excess.
	data := make([]byte, 0, size+1)
	for len(data) < cap(data) {
		n, err := r.Read(data[len(data):cap(data)])
		data = data[:len(data)+n]
		if err == io.EOF { //nolint:errorlint // an error that wraps io.EOF reports a truncation
			return data, nil
		}
		if err != nil {
			return data, err
		}
	}
	return io.ReadAll(io.MultiReader(bytes.NewReader(data), r))
}

// heldReader reserves the memory of a large body as it arrives, so that a slow client occupies only what it has sent.
type heldReader struct {
	io.Reader
	ctx context.Context
}

func (r heldReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	return n, cmp.Or(admission.Hold(r.ctx, n), err)
}

// TooLarge returns the error for a body of more than limit bytes.
func TooLarge(limit int64) error {
	return fsm.Errorf(fsm.TooLarge, "the body is larger than %d bytes", limit)
}

// bodyError classifies a failure to read the body. The request was not applied.
func bodyError(err error, limit int64) error {
	if fsm.KindOf(err) == fsm.Overloaded { // see heldReader
		return err
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return TooLarge(limit)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) && limit <= rest.MaxBody {
		// Likely a poor mobile connection, so a retry may succeed.
		return &fsm.Error{
			Kind: fsm.Unavailable, Msg: "the body did not arrive in time; the request was not applied, retry it",
		}
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return problem.Invalid("", "the body did not arrive in time; the request was not applied")
	}
	return problem.Invalid("", "the body was truncated; the request was not applied")
}

// DecodeBody reads the body into v, which points to the route's type. It does nothing if the route takes
// no body, a file or a batch.
func (c *Call) DecodeBody(v any) error {
	if c.Route.In == nil || c.Route.TakesFile || c.Route.Batch {
		return nil
	}

	body, err := c.readBody()
	if err != nil {
		return err
	}

	// A hunt's document may be YAML, and has a reader of its own.
	if document, ok := v.(*rest.Document); ok {
		*document = body
		return nil
	}
	if len(body) == 0 && c.Route.OptionalBody {
		return nil
	}
	return DecodeStrict(body, v)
}
