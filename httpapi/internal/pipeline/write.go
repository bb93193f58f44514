package pipeline

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"sync"

	"cairn/httpapi/rest"
)

const jsonType = "application/json"

// Write responds with v as JSON. The error is that of ReserveResponse, or of the connection.
func (c *Call) Write(status int, v any) error {
	if s, ok := v.(*rest.Submission); ok {
		return c.writeSubmission(status, s)
	}
	return c.write(status, v, false)
}

// writeSubmission sends the same bytes as write, without reflection. This is the most frequent response, and it is
// never so large that it must be measured first.
func (c *Call) writeSubmission(status int, s *rest.Submission) error {
	var scratch [512]byte // holds most submissions
	var body bytes.Buffer
	json.HTMLEscape(&body, append(rest.AppendSubmission(scratch[:0], s), '\n'))
	return c.WriteBody(status, body.Bytes())
}

// WriteCompressed is Write for a client that accepts gzip.
func (c *Call) WriteCompressed(status int, v any) error { return c.write(status, v, true) }

func (c *Call) write(status int, v any, compress bool) error {
	if f := measure(v); f.bytes > maxWhole {
		return c.Stream(jsonType, status, f.whileStreamed(), compress, func(out io.Writer) error {
			if err := streamJSON(out, v); err != nil {
				return err
			}
			_, err := io.WriteString(out, "\n")
			return err
		})
	}

	body, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode the response: %w", err)
	}
	body = append(body, '\n')

	if compress && len(body) >= MinGzip {
		c.W.Header().Set("Content-Encoding", "gzip")
		body = Gzip(body)
	}
	return c.WriteBody(status, body)
}

// Stream responds with what write generates, which holds size bytes meanwhile. The response has no Content-Length.
func (c *Call) Stream(contentType string, status, size int, compress bool, write func(io.Writer) error) error {
	if compress {
		size += gzipWriterSize
	}
	if err := c.ReserveResponse(size); err != nil {
		return err
	}

	c.W.Header().Set("Content-Type", contentType)
	var out io.Writer = c.W
	finish := func() error { return nil }
	if compress {
		c.W.Header().Set("Content-Encoding", "gzip")
		compressor := gzipWriters.Get().(*gzip.Writer)
		defer gzipWriters.Put(compressor)
		compressor.Reset(c.W)
		out = compressor
		finish = compressor.Close
	}

	c.W.WriteHeader(status)
	if err := write(out); err != nil {
		return err
	}
	return finish()
}

// WriteBody responds with encoded JSON.
func (c *Call) WriteBody(status int, body []byte) error { return c.WriteAs(jsonType, status, body) }

// WriteAs responds with a body of any type.
func (c *Call) WriteAs(contentType string, status int, body []byte) error {
	if err := c.ReserveResponse(cap(body)); err != nil {
		c.W.Header().Del("Content-Encoding") // the problem that follows has none
		return err
	}
	h := c.W.Header()
	h.Set("Content-Type", contentType)
	if len(body) > 1<<10 { // net/http adds it to a smaller one
		h.Set("Content-Length", strconv.Itoa(len(body)))
	}

	// Nothing is left to compute. The end of the response must not wait for another turn.
	c.endTurn()
	c.W.WriteHeader(status)
	_, err := c.W.Write(body)
	return err
}

// ReserveResponse reserves the bytes that the request holds until its client has read the response. It returns
// Overloaded for a read that exceeds the caller's share.
func (c *Call) ReserveResponse(size int) error {
	err := c.Account().Reserve(size)
	if err == nil || c.IsRead() {
		return err
	}
	// A write has been applied, so an error would be untrue. Its response is sent without a reservation,
	// but only to a client that takes it at once.
	c.W.interrupt()
	return nil
}

const (
	// MinGzip is the size of the smallest body that is compressed: a smaller one fits into a packet.
	MinGzip = 1 << 10
	// gzipWriterSize is the memory of a gzip.Writer in bytes.
	gzipWriterSize = 1280 << 10
)

var gzipWriters = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	return w
}}

// Gzip returns a compressed copy of a body.
func Gzip(body []byte) []byte {
	var out bytes.Buffer
	w := gzipWriters.Get().(*gzip.Writer)
	defer gzipWriters.Put(w)
	w.Reset(&out)
	_, _ = w.Write(body) // writing to a Buffer cannot fail
	_ = w.Close()
	return out.Bytes()
}
