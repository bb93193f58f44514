package load

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/play"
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

// wanted is a substring of the expected response to each kind of request.
var wanted = [kinds][]byte{
	Submit:    []byte(`"verdict":"incorrect"`),
	Clues:     []byte(`"clues":`),
	Board:     []byte(`"leaderboard":`),
	TeamState: []byte(`"score":`),
}

// rejection is an overload or rate-limit error. Its value is the Retry-After delay.
type rejection time.Duration

func (rejection) Error() string { return "rejected" }

// parseRejection reads retry_after_ms from a response body.
func parseRejection(response []byte) error {
	_, rest, _ := bytes.Cut(response, []byte(`"retry_after_ms":`))
	end := bytes.IndexFunc(rest, func(r rune) bool { return r < '0' || r > '9' })
	ms, _ := strconv.Atoi(string(rest[:max(end, 0)])) // zero if there is none
	return rejection(time.Duration(ms) * time.Millisecond)
}

// asRejection returns the Retry-After delay and true if err is a rejection.
func asRejection(err error) (time.Duration, bool) {
	after, ok := err.(rejection) //nolint:errorlint // it is never wrapped
	return time.Duration(after), ok
}

// request sends one request and checks its response.
func (c *conn) request(p *Plan, op Op, hunt fsm.HuntID, team *play.Team, k key) error {
	if op == Submit {
		c.submission(p.Clue, hunt, team, k)
	} else {
		c.read(op, hunt, team)
	}
	status, response, err := c.do(c.req)
	switch {
	case err != nil:
		return err
	case status == http.StatusTooManyRequests,
		status == http.StatusServiceUnavailable && bytes.Contains(response, overloaded):
		return parseRejection(response)
	case status != http.StatusOK:
		return fmt.Errorf("status %d", status)
	case !bytes.Contains(response, wanted[op]):
		return errOther[op]
	}
	return nil
}

var errOther = [kinds]error{
	Submit: errors.New("another verdict"), Clues: errors.New("no clues"), Board: errors.New("no board"),
	TeamState: errors.New("no team"),
}

// submission formats a submission in c.req.
func (c *conn) submission(clue fsm.ClueID, hunt fsm.HuntID, team *play.Team, k key) {
	c.body = append(appendAnswer(append(c.body[:0], `{"clue":"`...), clue, k), '}')
	c.post(hunt, team, k)
}

// post formats the submission of c.body in c.req.
func (c *conn) post(hunt fsm.HuntID, team *play.Team, k key) {
	c.head("POST /v1/hunts/", hunt, team, "/submissions")
	c.req = append(c.req, "\r\nIdempotency-Key: "...)
	c.req = k.append(c.req)
	c.req = append(c.req, "\r\nContent-Length: "...)
	c.req = strconv.AppendInt(c.req, int64(len(c.body)), 10)
	c.req = append(c.req, "\r\n\r\n"...)
	c.req = append(c.req, c.body...)
}

// read formats a read request in c.req.
func (c *conn) read(op Op, hunt fsm.HuntID, team *play.Team) {
	switch op {
	case Board:
		c.head("GET /v1/hunts/", hunt, nil, "/leaderboard")
	case Clues:
		c.head("GET /v1/hunts/", hunt, team, "/clues")
	default:
		c.head("GET /v1/hunts/", hunt, team, "")
	}
	c.req = append(c.req, "\r\n\r\n"...)
}

// head formats the start of a request, authenticated as team unless that is nil.
func (c *conn) head(begin string, hunt fsm.HuntID, team *play.Team, end string) {
	req := append(c.req[:0], begin...)
	req = append(req, hunt...)
	if team != nil {
		req = append(req, "/teams/"...)
		req = append(req, team.ID...)
	}
	req = append(req, end...)
	req = append(req, " HTTP/1.1\r\nHost: "...)
	req = append(req, c.addr...)
	if team != nil {
		req = append(req, "\r\nAuthorization: Bearer "...)
		req = append(req, team.Token...)
	}
	c.req = req
}
