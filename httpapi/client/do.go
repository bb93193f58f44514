package client

import (
	"bytes"
	"context"
	secret "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// call is one request, before a node is chosen for it.
type call struct {
	method  string
	path    string // escaped
	query   url.Values
	key     string // Idempotency-Key
	ifMatch string
	body    any    // encoded as JSON, or
	raw     []byte // sent as it is
	leader  string // whom to try first, if not empty
	safe    bool   // doing it twice is doing it once
	out     any    // pointer to what the answer is decoded into; nil to drop it
}

// reply is what a caller may want beside the body.
type reply struct {
	status int
	header http.Header
}

func orNewKey(key string) string {
	if key == "" {
		return secret.Text() // it may open a team: nobody is to guess it
	}
	return key
}

// replaced reports whether a text in some JSON was not UTF-8: encoding/json writes this escape in
// the place of such bytes, and of nothing else.
func replaced(raw []byte) bool {
	for rest := raw; ; {
		at := bytes.Index(rest, []byte(`\ufffd`))
		if at < 0 {
			return false
		}
		escapes := at - len(bytes.TrimRight(rest[:at], `\`))
		if escapes%2 == 0 { // else somebody wrote it
			return true
		}
		rest = rest[at+1:]
	}
}

// do sends k until it has a definite answer, or may not be sent again.
func (c *Client) do(ctx context.Context, k call) (reply, error) {
	if k.body != nil {
		raw, err := json.Marshal(k.body)
		if err != nil {
			return reply{}, fmt.Errorf("client: encode the request: %w", err)
		}
		if replaced(raw) {
			return reply{}, fsm.Errorf(fsm.Invalid, "a text of the request is not UTF-8; nothing was sent")
		}
		k.raw = raw
	}
	attempts := c.Attempts
	if attempts <= 0 {
		attempts = DefaultAttempts
	}
	lost := false  // an answer: what was asked may have been done
	var said error // what a node that answered gave as its reason
	end := func(err error) error {
		if said != nil && errors.Is(err, ErrUnreachable) {
			err = said // it tells more than that another node is down
		}
		return k.unsure(err, lost)
	}
	for n := 1; ; n++ {
		at := c.preferred.Load()
		addr := c.addr(at)
		direct := n == 1 && k.leader != ""
		if direct {
			addr = k.leader
		}
		r, err := c.once(ctx, addr, k)
		lost = lost || fsm.KindOf(err) == fsm.OutcomeUnknown
		if repeatable(err, false) && !errors.Is(err, ErrUnreachable) {
			said = err
		}
		if errors.Is(err, ErrUnreachable) && n < len(c.Addrs) {
			attempts++ // nobody was asked, and others are left who may answer
		}
		if err == nil || n >= attempts || ctx.Err() != nil || !repeatable(err, k.safe) {
			return r, end(err)
		}
		if direct {
			c.routes.forget()
		} else {
			c.preferred.CompareAndSwap(at, at+1)
		}
		if c.Retrying != nil {
			c.Retrying(err)
		}
		if !c.pause(ctx, n, err) {
			return r, end(err)
		}
	}
}

// unsure is the error with which a call ends. That the last try did nothing says nothing of
// one whose answer was lost. Whoever asks again under the same key learns what came of it.
func (k *call) unsure(err error, lost bool) error {
	kind := fsm.KindOf(err)
	if err == nil || !lost || k.method == http.MethodGet || kind != fsm.OutcomeUnknown && kind != fsm.Internal && !repeatable(err, false) {
		return err
	}
	if kind != fsm.OutcomeUnknown {
		err = fsm.Errorf(fsm.OutcomeUnknown, "an answer was lost, and then: %v", err)
	}
	if k.key != "" {
		err = fmt.Errorf("%w (its key is %s: the same again with that key counts once)", err, k.key)
	}
	return err
}

func (c *Client) addr(i uint32) string { return c.Addrs[int(i)%len(c.Addrs)] }

// repeatable: nothing was done, or nothing is done twice.
func repeatable(err error, safe bool) bool {
	switch fsm.KindOf(err) {
	case fsm.Unavailable, fsm.Overloaded, fsm.RateLimited:
		return true
	case fsm.OutcomeUnknown:
		return safe
	}
	return false
}

// pause waits before attempt n+1: not at all while there are nodes that were
// not tried and the last one was unreachable, else a jittered and growing time,
// and never less than the cluster asked for. It reports false if ctx ends first.
func (c *Client) pause(ctx context.Context, n int, err error) bool {
	if errors.Is(err, ErrUnreachable) && n < len(c.Addrs) {
		return ctx.Err() == nil
	}
	d := min(firstPause<<min(n-1, 16), maxPause)
	d = d/2 + rand.N(d/2)
	if e, ok := errors.AsType[*fsm.Error](err); ok && e.After > 0 {
		d += e.After
	}
	if end, ok := ctx.Deadline(); ok && time.Until(end) < d {
		return false
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// once sends k to one node.
func (c *Client) once(ctx context.Context, addr string, k call) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeoutOf(&k)+grace)
	defer cancel()
	var body io.Reader
	if k.raw != nil {
		body = bytes.NewReader(k.raw)
	}
	req, sent, err := c.request(ctx, addr, k, body)
	if err != nil {
		return reply{}, err
	}
	resp, err := c.http().Do(req)
	if err != nil {
		return reply{}, sent.classify(addr, k.method, err)
	}
	defer resp.Body.Close()
	if err := redirected(addr, k.method, resp); err != nil {
		return reply{}, err
	}
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxBody+1))
	r := reply{resp.StatusCode, resp.Header}
	switch {
	case err != nil:
		return r, sent.classify(addr, k.method, fmt.Errorf("read the answer: %w", err))
	case len(data) > maxBody:
		return r, fmt.Errorf("client: the answer of %s is larger than %d bytes", addr, maxBody)
	case resp.StatusCode >= 400:
		return r, problemError(resp, data)
	case k.out == nil:
		return r, nil
	}
	if err := json.Unmarshal(data, k.out); err != nil {
		return r, fmt.Errorf("client: %s %s answered by %s with something else: %w", k.method, k.path, addr, err)
	}
	return r, nil
}

// redirected says whether a request was sent elsewhere and did not arrive there as it was:
// a 301 to 303 makes a GET of a write, and a stream cannot be sent again.
func redirected(addr, method string, resp *http.Response) error {
	to := resp.Request.URL
	if resp.Request.Method == method {
		var err error
		if to, err = resp.Location(); err != nil || resp.StatusCode/100 != 3 {
			return nil
		}
	}
	advice := "use that address"
	if to.Scheme != "https" && strings.HasPrefix(addr, "https:") {
		advice = "the token would be sent there in the clear"
	}
	return fsm.Errorf(fsm.Invalid, "%s redirects to %s://%s, and nothing was done: %s", addr, to.Scheme, to.Host, advice)
}

// connected records whether a request got a connection, after which its bytes
// may have been sent.
type connected struct{ got bool }

func (s *connected) classify(addr, method string, err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err // its text repeats method and URL
	}
	if !s.got || method == http.MethodGet {
		return unreachable(addr, err)
	}
	return lost(addr, err)
}

func (c *Client) request(ctx context.Context, addr string, k call, body io.Reader) (*http.Request, *connected, error) {
	sent := &connected{}
	// GotConn runs on the goroutine that waits in Do, so a plain bool will do.
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { sent.got = true },
	})
	u := addr + k.path
	if len(k.query) > 0 {
		u += "?" + k.query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, k.method, u, body)
	if err != nil {
		return nil, nil, fmt.Errorf("client: %w", err)
	}
	for name, value := range map[string]string{"token": c.Token, "Idempotency-Key": k.key, "If-Match": k.ifMatch} {
		if strings.ContainsFunc(value, unicode.IsControl) { // net/http would say so as if nobody could be reached
			return nil, nil, fsm.Errorf(fsm.Invalid, "the %s has a control character, perhaps the end of a line; nothing was sent", name)
		}
	}
	h := req.Header
	if c.Token != "" {
		h.Set("Authorization", "Bearer "+c.Token)
	}
	if k.key != "" {
		h.Set("Idempotency-Key", k.key)
	}
	if k.ifMatch != "" {
		h.Set("If-Match", k.ifMatch)
	}
	if d := c.timeoutOf(&k); c.Timeout > 0 || d > DefaultTimeout {
		h.Set("Cairn-Timeout", d.String())
	}
	if body != nil {
		h.Set("Content-Type", "application/json")
	}
	return req, sent, nil
}

// cdnStatus is the first of the codes with which Cloudflare, and others like it, say what went
// wrong between them and the node: 520 to 530.
const cdnStatus = 520

// problemError makes the *fsm.Error of an answer that is not a success. A body
// that is no problem+json comes from something between us and the node.
func problemError(resp *http.Response, body []byte) error {
	var p rest.Problem
	if json.Unmarshal(body, &p) != nil || p.Code == "" {
		kind := fsm.Internal
		switch s := resp.StatusCode; {
		case s == http.StatusTooManyRequests:
			kind = fsm.RateLimited
		case s == http.StatusRequestEntityTooLarge:
			return fsm.Errorf(fsm.TooLarge, "a proxy at %s rejected the request as too large: raise its body limit (nginx: client_max_body_size)", resp.Request.URL.Host)
		case s == http.StatusServiceUnavailable, (s == http.StatusBadGateway || s >= cdnStatus) && resp.Request.Method == http.MethodGet:
			kind = fsm.Unavailable
		case s == http.StatusBadGateway, s == http.StatusGatewayTimeout, s >= cdnStatus: // it may have been passed on
			kind = fsm.OutcomeUnknown
		}
		return fsm.Errorf(kind, "unexpected answer %s from %s", resp.Status, resp.Request.URL.Host)
	}
	e := ProblemError(&p)
	if s, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && e.After == 0 {
		e.After = time.Duration(s) * time.Second
	}
	return e
}

// ProblemError turns a problem, of an answer or of a batch's line, back into
// the error it was made from.
func ProblemError(p *rest.Problem) *fsm.Error {
	e := &fsm.Error{Kind: fsm.KindByCode(p.Code), Msg: p.Detail, After: time.Duration(p.RetryAfterMS) * time.Millisecond}
	if e.Msg == "" {
		e.Msg = p.Title
	}
	return e
}

func (c *Client) checks(ctx context.Context, path string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout()+grace)
	defer cancel()
	addr := c.addr(c.preferred.Load())
	req, sent, err := c.request(ctx, addr, call{
		method: http.MethodGet, path: path, query: url.Values{"verbose": {""}},
	}, nil)
	if err != nil {
		return "", err
	}
	resp, err := c.http().Do(req)
	if err != nil {
		return "", sent.classify(addr, http.MethodGet, err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxBody))
	if err != nil {
		return "", sent.classify(addr, http.MethodGet, err)
	}
	if resp.StatusCode != http.StatusOK {
		return string(text), fsm.Errorf(fsm.Unavailable, "%s: %s is failing", addr, path)
	}
	return string(text), nil
}
