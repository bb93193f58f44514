package client

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"cairn/httpapi/rest"
)

// Request is a request for [Client.Send].
type Request struct {
	// Params are the path and query parameters by name. Those that the operation does not declare are not sent.
	Params map[string]string
	// Header replaces the client's own headers of the same names, including the generated Idempotency-Key.
	Header http.Header
	// Body is sent unchanged. File replaces it in an operation that takes a file.
	Body []byte
	File *io.SectionReader
}

// Response is a response that [Client.Send] has not decoded.
type Response struct {
	Status int
	Header http.Header
	Body   io.Reader // valid only during the call that receives the response
}

// Send sends a request to an operation that is chosen at run time, with the failover, retries and errors of [Call].
// It calls receive at most once, with the response to the last attempt, even if that has an error status.
//
// A file, an event stream or the results of a batch are passed to receive while they arrive, so a failure
// after their start is not retried. For a batch, it wraps ErrLost. Send cannot open a WebSocket.
func (c *Client) Send(ctx context.Context, op *rest.Operation, req Request, receive func(Response) error) error {
	k := newCallAt(op, req.url(op))
	k.key = cmp.Or(req.Header.Get(rest.KeyHeader), k.key)
	k.raw = req.Body
	k.file = req.File
	k.longPoll = op == rest.AwaitChanges.Operation
	k.header = http.Header{}
	if op.Batch {
		k.header.Set("Content-Type", "application/x-ndjson")
	}
	maps.Copy(k.header, req.Header)

	var streamed bool
	var streamErr error
	if op.Media != "" || op.Batch {
		k.stream = func(resp *http.Response) {
			streamed = true
			streamErr = receive(Response{Status: resp.StatusCode, Header: resp.Header, Body: resp.Body})
			if streamErr != nil && op.Batch { // the lines without a result may have been applied
				streamErr = lost(resp.Request.URL.Host, streamErr)
			}
		}
	}

	r, err := c.do(ctx, k)
	if streamed {
		return streamErr
	}
	if err != nil && r.status < http.StatusBadRequest {
		return err // there was no response, or it was incomplete
	}
	return cmp.Or(err, receive(Response{Status: r.status, Header: r.header, Body: bytes.NewReader(r.body)}))
}

// url returns the escaped path and query.
func (r Request) url(op *rest.Operation) string {
	path := op.Path
	query := url.Values{}
	for _, p := range op.AllParams() {
		value, given := r.Params[p.Name]
		if p.InPath {
			path = strings.Replace(path, "{"+p.Name+"}", url.PathEscape(value), 1)
		} else if given {
			query.Set(p.Name, value)
		}
	}

	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}
