package client

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"time"
	"unicode/utf8"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

const (
	// maxBatchLines and maxBatchBytes limit one request of a batch; further lines go into the
	// next. The body fits nginx's default limit of 1 MiB.
	maxBatchLines = 1000
	maxBatchBytes = 512 << 10
	// maxLine limits one line of a batch response, in bytes.
	maxLine = 1 << 20
)

// SubmitBatch sends lines and calls result for each, in order. It uses as many
// requests as the lines need. A request is sent when it is
// full or lines has ended, so lines must not wait for a result. A failed line has result.Error
// set.
//
// It returns nil when every line has a result. Otherwise the error is one of:
//
//   - ErrUnreachable: the lines without a result were not sent.
//   - ErrLost: a response was truncated, or the node sent nothing for twice Timeout.
//     The lines without a result may have been applied; resend them with the same keys.
//   - The retryable error (such as Unavailable, Overloaded or OutcomeUnknown) of a line
//     with At, if more requests would follow. They are not sent, because a later line of
//     the same team would be applied first.
//   - The error of result or ctx, or the cluster's rejection of a whole request.
func (c *Client) SubmitBatch(
	ctx context.Context, hunt fsm.HuntID, lines iter.Seq[rest.BatchLine], result func(rest.BatchResult) error,
) error {
	var pending error
	for b := range batches(lines) {
		if pending != nil {
			return pending
		}
		for _, l := range b.lines {
			if !utf8.ValidString(l.Answer) || !utf8.ValidString(l.Key) {
				return fsm.Errorf(fsm.Invalid,
					"the answer or the key of %q is not UTF-8; the lines without a result were not sent", l.Key)
			}
		}
		err := postBatch(ctx, c, rest.ImportSubmissions.URL(rest.HuntPath{Hunt: hunt}),
			b, func(sent rest.BatchLine, r rest.BatchResult) error {
				if r.Error != nil && sent.At != nil && retryable(ProblemError(r.Error), true) {
					pending = ProblemError(r.Error)
				}
				return result(r)
			})
		if err != nil {
			return err
		}
	}
	return nil
}

// CreateTeams is SubmitBatch for teams. For an existing team, the result holds its current token.
func (c *Client) CreateTeams(
	ctx context.Context, hunt fsm.HuntID, teams iter.Seq[rest.NewTeam], result func(rest.TeamLine) error,
) error {
	for b := range batches(teams) {
		err := postBatch(ctx, c, rest.ImportTeams.URL(rest.HuntPath{Hunt: hunt}),
			b, func(sent rest.NewTeam, l rest.TeamLine) error {
				if l.Team != nil && sent.ID != "" && l.Team.ID != sent.ID {
					return fmt.Errorf("client: the result for team %s is that of team %s", sent.ID, l.Team.ID)
				}
				return result(l)
			})
		if err != nil {
			return err
		}
	}
	return nil
}

// batch is one request: its lines, and their encoding as NDJSON.
type batch[T any] struct {
	lines []T
	body  []byte
}

// batches groups lines into requests.
func batches[T any](lines iter.Seq[T]) iter.Seq[batch[T]] {
	return func(yield func(batch[T]) bool) {
		var b batch[T]
		for line := range lines {
			text, err := json.Marshal(line)
			if err != nil { // a coordinate is NaN or infinite; the server rejects this line alone
				text = []byte("null")
			}
			text = append(text, '\n')
			if n := len(b.lines); n == maxBatchLines || n > 0 && len(b.body)+len(text) > maxBatchBytes {
				if !yield(b) {
					return
				}
				b = batch[T]{} // the transport may still be reading the old body
			}
			b.lines = append(b.lines, line)
			b.body = append(b.body, text...)
		}
		if len(b.lines) > 0 {
			yield(b)
		}
	}
}

// postBatch sends one request and calls result with each line and its result. It skips unreachable
// nodes. After any other retryable error, the next call starts with another node.
func postBatch[T, R any](ctx context.Context, c *Client, path string, b batch[T], result func(T, R) error) error {
	var err error
	for range c.Addrs {
		at := c.preferred.Load()
		err = c.postLines(ctx, c.addr(at), path, b.body, len(b.lines), func(i int, text []byte) error {
			var r R
			if err := json.Unmarshal(text, &r); err != nil {
				return fmt.Errorf("client: a line of the response is not a result: %w", err)
			}
			return result(b.lines[i], r)
		})
		if retryable(err, true) {
			c.preferred.CompareAndSwap(at, at+1)
		}
		if !errors.Is(err, ErrUnreachable) {
			return err
		}
	}
	return err
}

// errSilent cancels a request to a node that is hung or gone.
var errSilent = errors.New("results are outstanding and the node is silent")

// postLines posts a body of n lines to one node and calls result for each line of the response.
func (c *Client) postLines(
	ctx context.Context, addr, path string, body []byte, n int, result func(int, []byte) error,
) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	req, sent, err := c.request(ctx, addr, call{method: http.MethodPost, path: path}, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-ndjson")
	limit := 2 * c.timeout() // twice the cluster's timeout for one line
	silence := time.AfterFunc(limit, func() { cancel(errSilent) })
	defer silence.Stop()
	resp, err := c.http().Do(req)
	if err != nil {
		return sent.classify(addr, http.MethodPost, err)
	}
	defer resp.Body.Close()
	if err := redirected(addr, http.MethodPost, resp); err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		body, err := io.ReadAll(io.LimitReader(resp.Body, maxLine))
		if err != nil {
			return lost(addr, err)
		}
		return problemError(resp, body)
	}
	scan := bufio.NewScanner(resp.Body)
	scan.Buffer(nil, maxLine)
	scan.Split(wholeLines)
	for i := range n {
		if !scan.Scan() {
			return lost(addr, cmp.Or(scan.Err(), fmt.Errorf("the response ended after %d results for %d lines", i, n)))
		}
		silence.Stop() // time in the caller does not count against the node
		if err := result(i, scan.Bytes()); err != nil {
			return err
		}
		silence.Reset(limit)
	}
	scan.Scan() // reaches the end of the body, so that the connection is reused
	return nil
}

// wholeLines is a bufio.SplitFunc that drops an unterminated last line, which is a truncated
// result.
func wholeLines(data []byte, atEOF bool) (advance int, line []byte, err error) {
	if i := bytes.IndexByte(data, '\n'); i >= 0 {
		return i + 1, data[:i], nil
	}
	if atEOF {
		return len(data), nil, nil
	}
	return 0, nil, nil
}
