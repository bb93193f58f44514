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
	"net/http"
	"slices"
	"strings"
	"time"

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
	// internalRetries limits the retries of a line after an internal or unrecognized error. Another
	// leader may succeed, but the line itself may be the cause.
	internalRetries = 5
)

// SubmitBatch submits lines, in as many requests as they need, and calls result once for each with its
// index. A rejected line has Error set. Each team's lines are judged and reported in order; those of
// different teams are not.
//
// A line without a definite result, because a node failed or the hunt is paused, is sent again with its
// key while its team's later lines wait; resent counts these. Attempts and GiveUp apply from the
// last result. If Attempts is 1, any error of a line is its result.
//
// The error is nil if every line has a result. Otherwise the others may have been applied, and it is safe
// to repeat the call. An error from result ends the call.
func (c *Client) SubmitBatch(
	ctx context.Context, hunt fsm.HuntID, lines []rest.BatchLine, result func(int, rest.BatchResult) error,
) (resent int, err error) {
	b := batch[rest.BatchResult]{client: c, result: result, last: map[fsm.TeamID]*batchLine{}}
	b.check = func(i int, r rest.BatchResult) (*rest.Problem, error) {
		switch key := lines[i].Key; {
		case r.LineKey == key:
		case r.Error == nil || !strings.HasPrefix(key, r.LineKey): // an error may have only a part of the key
			return nil, errMismatch
		case r.LineKey == "" && r.Error.Code != fsm.TooLarge.String(): // the node stops, or the request was cut off
			return &rest.Problem{Code: fsm.OutcomeUnknown.String(), Detail: r.Error.Detail}, nil
		}
		return r.Error, nil
	}

	for i, l := range lines {
		if err := b.add(i, l.Team, l); err != nil {
			return 0, err
		}
	}
	err = b.run(ctx, rest.ImportSubmissions.URL(rest.HuntPath{Hunt: hunt}))
	return b.resent, err
}

// CreateTeams is SubmitBatch for teams. Each needs an ID, which makes its retry safe. For an existing
// team, the result holds its current token.
func (c *Client) CreateTeams(
	ctx context.Context, hunt fsm.HuntID, teams []rest.NewTeam, result func(int, rest.TeamLine) error,
) error {
	b := batch[rest.TeamLine]{client: c, result: result, last: map[fsm.TeamID]*batchLine{}}
	b.check = func(i int, l rest.TeamLine) (*rest.Problem, error) {
		if l.Team != nil && l.Team.ID != teams[i].ID {
			return nil, errMismatch
		}
		return l.Error, nil
	}
	for i, t := range teams {
		t.Position = cmp.Or(t.Position, uint32(i+1)) // the server would count from 1 in each request
		if err := b.add(i, t.ID, t); err != nil {
			return err
		}
	}
	return b.run(ctx, rest.ImportTeams.URL(rest.HuntPath{Hunt: hunt}))
}

var errMismatch = errors.New("client: the node returned a result for a line that was not sent, or out of order")

// batch sends lines until each has a result of type R. A line becomes ready only when the previous one
// of its team has a result, so a line that is sent again is never overtaken.
type batch[R any] struct {
	client *Client
	check  func(int, R) (*rest.Problem, error) // returns a result's problem, or errMismatch
	result func(int, R) error

	ready  []*batchLine
	last   map[fsm.TeamID]*batchLine
	resent int
}

type batchLine struct {
	index   int
	text    []byte
	retries int
	next    *batchLine // of the same team
}

func (b *batch[R]) add(index int, team fsm.TeamID, value any) error {
	if team == "" {
		return fsm.Errorf(fsm.Invalid, "line %d has no team ID; nothing was sent", index+1)
	}
	text, err := encode(value)
	if err != nil {
		return fmt.Errorf("line %d: %w", index+1, err)
	}
	l := &batchLine{index: index, text: append(text, '\n')}
	if previous := b.last[team]; previous != nil && b.client.Attempts != 1 {
		previous.next = l
	} else {
		b.ready = append(b.ready, l)
	}
	b.last[team] = l
	return nil
}

// take removes the lines of the next request from ready.
func (b *batch[R]) take() (lines []*batchLine, body []byte) {
	for n, l := range b.ready {
		if n == maxBatchLines || (n > 0 && len(body)+len(l.text) > maxBatchBytes) {
			break
		}
		lines = append(lines, l)
		body = append(body, l.text...)
	}
	b.ready = b.ready[len(lines):]
	return lines, body
}

// run sends the ready lines to path until every line has a result, or until it cannot retry.
func (b *batch[R]) run(ctx context.Context, path string) error {
	c := b.client
	retry := c.newRetrier(&call{method: http.MethodPost})
	for len(b.ready) > 0 {
		lines, body := b.take()
		at := c.preferred.Load()
		results, failure := postLines[R](ctx, c, c.addr(at), path, body, len(lines))

		for i, r := range results {
			l := lines[i]
			problem, err := b.check(l.index, r)
			if err != nil {
				return err
			}
			if problem != nil {
				switch err := ProblemError(problem); {
				case err.Kind == fsm.Unauthenticated:
					return err // the token was revoked, so all later lines would fail too
				case definite(err), err.Kind == fsm.Internal && l.retries >= internalRetries:
				// The error is the line's result.
				case c.Attempts == 1:
					failure = lessCertain(failure, err)
				default:
					failure = lessCertain(failure, err)
					l.retries++
					b.resent++
					b.ready = append(b.ready, l) // last, so that an unavailable partition does not block the others
					continue
				}
			}

			if err := b.result(l.index, r); err != nil {
				return err
			}
			if l.next != nil {
				b.ready = append(b.ready, l.next)
			}
			retry.reset()
		}

		// If the response ended early, the remaining lines are the first of the next request.
		unanswered := lines[len(results):]
		b.ready = slices.Insert(b.ready, 0, unanswered...)
		if failure == nil || len(b.ready) == 0 {
			continue
		}
		if err := retry.wait(ctx, at, failure, !definite(failure)); err != nil {
			return err
		}
		if !errors.Is(failure, ErrUnreachable) { // otherwise they were never sent
			b.resent += len(unanswered)
		}
	}
	return nil
}

// definite reports whether an error is a final result. A paused hunt is not: a team's time is
// monotonic, so the line could not be submitted after later ones.
func definite(err error) bool {
	kind := fsm.KindOf(err)
	return !retryable(err, true) && kind != fsm.HuntPaused && kind != fsm.Internal
}

// lessCertain returns earlier if its outcome is unknown, and otherwise later.
func lessCertain(earlier, later error) error {
	if fsm.KindOf(earlier) == fsm.OutcomeUnknown {
		return earlier
	}
	return later
}

// errSilent cancels a request to a node that is hung or gone.
var errSilent = errors.New("results are outstanding and the node is silent")

// postLines posts a body of n lines to one node. With an error, it returns the results that arrived.
func postLines[R any](ctx context.Context, c *Client, addr, path string, body []byte, n int) (results []R, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	req, sent, err := c.request(ctx, addr, call{method: http.MethodPost, path: path}, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/x-ndjson")

	// A batch may take any time as a whole, so the timeout applies to the wait for each result.
	limit := 2 * c.timeout() // twice the cluster's timeout for one line
	silence := time.AfterFunc(limit, func() { cancel(errSilent) })
	defer silence.Stop()

	resp, err := c.http().Do(req)
	if err != nil {
		return nil, sent.classify(addr, http.MethodPost, err)
	}
	defer resp.Body.Close()
	if err := redirected(addr, http.MethodPost, resp); err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		body, err := io.ReadAll(io.LimitReader(resp.Body, maxLine))
		if err != nil {
			return nil, lost(addr, err)
		}
		return nil, problemError(resp, body)
	}

	scan := bufio.NewScanner(resp.Body)
	scan.Buffer(nil, maxLine)
	scan.Split(wholeLines)
	for i := range n {
		if !scan.Scan() {
			err := cmp.Or(scan.Err(), fmt.Errorf("the response ended after %d results for %d lines", i, n))
			return results, lost(addr, err)
		}
		var r R
		if err := json.Unmarshal(scan.Bytes(), &r); err != nil {
			return results, lost(addr, fmt.Errorf("a line of the response is not a result: %w", err))
		}
		results = append(results, r)
		silence.Reset(limit)
	}
	scan.Scan() // reaches the end of the body, so that the connection is reused
	return results, nil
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
