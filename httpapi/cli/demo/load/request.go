package load

import (
	"bytes"
	"errors"
	"net/http"
	"strconv"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// key makes a submission unique by run, client and request number. The numbers are separated by
// letters because answer normalization drops punctuation, so 1-23 and 12-3 would be equal.
type key struct {
	run     string
	worker  int
	request int
}

func (k key) append(b []byte) []byte {
	b = append(b, k.run...)
	b = append(b, "-w"...)
	b = strconv.AppendInt(b, int64(k.worker), 10)
	b = append(b, "-k"...)
	return strconv.AppendInt(b, int64(k.request), 10)
}

// appendAnswer appends what follows `{"clue":"`, up to the closing brace.
func appendAnswer(b []byte, clue fsm.ClueID, k key) []byte {
	b = append(b, clue...)
	b = append(b, `","answer":"guess `...)
	b = k.append(b)
	return append(b, '"')
}

// overloaded identifies an overload rejection in a response body.
var overloaded = []byte(`"code":"overloaded"`)

// incorrect identifies the expected verdict in a response body.
var incorrect = []byte(`"verdict":"incorrect"`)

var errOtherVerdict = errors.New("another verdict")

// statusError is an unexpected HTTP status.
type statusError int

func (e statusError) Error() string { return "status " + strconv.Itoa(int(e)) }

// undecided reports whether a request failed in the network or in the cluster, so that a retry may succeed.
func undecided(err error) bool {
	if status, ok := errors.AsType[statusError](err); ok {
		return status >= http.StatusInternalServerError
	}
	_, isRejection := asRejection(err)
	return err != nil && !isRejection && !errors.Is(err, errOtherVerdict)
}

// rejection is an overload or rate-limit error. Its value is the Retry-After delay.
type rejection time.Duration

func (rejection) Error() string { return "rejected" }

// parseRejection reads retry_after_ms from a response body.
func parseRejection(response []byte) error {
	_, after, _ := bytes.Cut(response, []byte(`"retry_after_ms":`))
	end := bytes.IndexFunc(after, func(r rune) bool { return r < '0' || r > '9' })
	ms, _ := strconv.Atoi(string(after[:max(end, 0)])) // zero if there is none
	return rejection(time.Duration(ms) * time.Millisecond)
}

// asRejection returns the Retry-After delay and true if err is a rejection.
func asRejection(err error) (time.Duration, bool) {
	after, ok := err.(rejection) //nolint:errorlint // it is never wrapped
	return time.Duration(after), ok
}

// submit sends one wrong answer and checks its response.
func (c *conn) submit(clue fsm.ClueID, to huntTeam, k key) error {
	c.formatSubmission(clue, to, k)
	status, response, err := c.do(c.req)

	switch {
	case err != nil:
		return err
	case status == http.StatusTooManyRequests,
		status == http.StatusServiceUnavailable && bytes.Contains(response, overloaded):
		return parseRejection(response)
	case status != http.StatusOK:
		return statusError(status)
	case !bytes.Contains(response, incorrect):
		return errOtherVerdict
	}
	return nil
}

// formatSubmission writes the request to c.req. It reuses the buffers, so it rarely allocates.
func (c *conn) formatSubmission(clue fsm.ClueID, to huntTeam, k key) {
	c.body = append(c.body[:0], `{"clue":"`...)
	c.body = appendAnswer(c.body, clue, k)
	c.body = append(c.body, '}')

	req := append(c.req[:0], "POST /v1/hunts/"...)
	req = append(req, to.hunt...)
	req = append(req, "/teams/"...)
	req = append(req, to.team.ID...)
	req = append(req, "/submissions HTTP/1.1"...)

	req = append(req, "\r\nHost: "...)
	req = append(req, c.addr...)
	req = append(req, "\r\nAuthorization: Bearer "...)
	req = append(req, to.team.Token...)
	if c.cookie != "" {
		req = append(req, "\r\nCookie: "+rest.NodeCookie+"="...)
		req = append(req, c.cookie...)
	}
	req = append(req, "\r\nIdempotency-Key: "...)
	req = k.append(req)
	req = append(req, "\r\nContent-Length: "...)
	req = strconv.AppendInt(req, int64(len(c.body)), 10)
	req = append(req, "\r\n\r\n"...)

	c.req = append(req, c.body...)
}
