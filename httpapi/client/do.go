package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"cairn/cluster/delay"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// reply is a response that has been read.
type reply struct {
	status int
	header http.Header
	body   []byte // nil if it was passed to a download or a stream
}

// encode returns v as JSON, unless that would alter it. By default, encoding/json replaces bytes that are not UTF-8.
func encode(v any) ([]byte, error) {
	raw, err := jsonv2.Marshal(v, json.DefaultOptionsV1(), jsontext.AllowInvalidUTF8(false))
	if err == nil {
		return raw, nil
	}

	// That error has no type of its own, so the default tells whether UTF-8 was the only fault.
	if _, err := json.Marshal(v); err != nil {
		return nil, fmt.Errorf("client: encode the request: %w", err)
	}
	return nil, fsm.Errorf(fsm.Invalid, "the request contains a string that is not UTF-8; nothing was sent")
}

// do sends k, and sends it again if it needs a confirmation that c.Confirming gives.
func (c *Client) do(ctx context.Context, k call) (reply, error) {
	r, err := c.doWithRetries(ctx, k)
	if c.Confirming == nil || ResultsChangeOf(err) == nil {
		return r, err
	}

	var rejection rest.Problem
	_ = json.Unmarshal(r.body, &rejection) // err was decoded from the same body
	if err := c.Confirming(&rejection); errors.Is(err, ErrKeyWasWrong) {
		Revoke()(&k)
	} else if err != nil {
		return r, err
	}
	Confirm()(&k)
	return c.doWithRetries(ctx, k)
}

// doWithRetries sends k, retrying until it gets a definite response or cannot retry.
func (c *Client) doWithRetries(ctx context.Context, k call) (reply, error) {
	if err := checkPath(k.path); err != nil {
		return reply{}, err
	}
	if guess, ok := k.body.(rest.NewSubmission); ok && !utf8.ValidString(guess.Answer) {
		return reply{}, fsm.Errorf(fsm.Invalid, "the answer is not UTF-8; nothing was sent")
	}
	if k.body != nil {
		raw, err := encode(k.body)
		if err != nil {
			return reply{}, err
		}
		k.raw = raw
	}

	// The node recognizes the repetition of an edit by its version.
	k.idempotent = k.idempotent || (k.revokes && k.ifMatch != "" && k.ifMatch != "*")

	// A node that works on a large hunt is as silent as a node that is cut off. The second is far more common, so a
	// request that can be repeated elsewhere waits for all steps only after an attempt has run out of time.
	k.patient = k.takesSteps() && (!k.idempotent || len(c.Addrs) == 1)

	retry := c.newRetrier(&k)
	for {
		at, began := c.preferred.Load(), time.Now()
		r, err := c.once(ctx, c.addr(at), k)
		if err == nil {
			return r, nil
		}
		k.patient = k.patient || (k.takesSteps() && time.Since(began) >= c.attemptTimeout(&k))
		if err := retry.wait(ctx, at, err, retryable(err, k.idempotent)); err != nil {
			return r, err
		}
	}
}

// retrier applies the client's retry policy to one call or batch.
type retrier struct {
	client *Client
	call   *call
	lost   bool // an attempt had an unknown outcome

	since    time.Time // of the last progress, which resets the fields below
	failures int
	skipped  int   // unreachable nodes, which do not count while others remain
	nodeErr  error // the last retryable error from a node that responded
}

func (c *Client) newRetrier(k *call) *retrier {
	return &retrier{client: c, call: k, since: time.Now()}
}

// reset records progress.
func (r *retrier) reset() {
	*r = retrier{client: r.client, call: r.call, lost: r.lost, since: time.Now()}
}

// wait is called after an attempt failed with err on the node with the index at. If the request should be
// retried, it selects the next node and returns nil after the backoff. Otherwise it returns the error to report.
func (r *retrier) wait(ctx context.Context, at uint32, err error, mayRetry bool) error {
	c := r.client
	if fsm.ReasonOf(err) == fsm.ReasonInProgress && c.Attempts != 1 {
		r.reset()
	}
	r.failures++
	switch {
	case fsm.KindOf(err) == fsm.OutcomeUnknown:
		r.lost = true
	case !errors.Is(err, ErrUnreachable):
		r.nodeErr = err
	case r.failures < len(c.Addrs):
		r.skipped++
	}

	final := err
	if r.nodeErr != nil && errors.Is(err, ErrUnreachable) {
		final = r.nodeErr // more informative than another node being down
	}
	final = r.call.finalError(final, r.lost)

	exhausted := c.GiveUp == 0 && r.failures-r.skipped >= cmp.Or(c.Attempts, DefaultAttempts)
	switch {
	case !mayRetry, ctx.Err() != nil, exhausted:
		return final
	case c.GiveUp != 0 && time.Since(r.since) > c.GiveUp:
		return fmt.Errorf("%w (%v; the last reason: %w)", ErrStalled, c.GiveUp, final)
	}

	// Concurrent calls often fail on the same node. If each advanced the index, they would skip healthy nodes.
	if fsm.ReasonOf(err) != fsm.ReasonInProgress { // another node would begin its share of the work anew
		c.preferred.CompareAndSwap(at, at+1)
	}
	if c.Retrying != nil {
		c.Retrying(err)
	}
	if !c.backoff(ctx, r.failures, err) {
		return final
	}
	return nil
}

// finalError returns the error to report for a call. If an earlier attempt had an unknown outcome,
// a last attempt that was not applied still leaves it unknown. The message includes the
// idempotency key, with which a retry learns the outcome.
func (k *call) finalError(err error, lost bool) error {
	if !lost || k.method == http.MethodGet {
		return err
	}

	kind := fsm.KindOf(err)
	rejected := kind != fsm.OutcomeUnknown && kind != fsm.Internal && !retryable(err, false)
	if rejected {
		return err
	}

	if kind != fsm.OutcomeUnknown {
		err = fsm.Errorf(fsm.OutcomeUnknown, "a response was lost, and the retry failed: %v", err)
	}
	if k.key != "" {
		err = fmt.Errorf("%w (its key is %s: a retry with this key is applied at most once)", err, k.key)
	}
	return err
}

func (c *Client) addr(i uint32) string { return c.Addrs[int(i)%len(c.Addrs)] }

// retryable reports whether a request that failed with err may be retried.
func retryable(err error, idempotent bool) bool {
	kind := fsm.KindOf(err)
	return kind.Info().Transient || (idempotent && kind == fsm.OutcomeUnknown)
}

// backoff waits before attempt n+1. There is no delay if the last node was unreachable and others
// remain untried. Otherwise it is exponential with jitter, plus the delay that the cluster
// suggested. backoff returns false if ctx would end first.
func (c *Client) backoff(ctx context.Context, n int, err error) bool {
	if errors.Is(err, ErrUnreachable) && n < len(c.Addrs) {
		return ctx.Err() == nil
	}
	d := delay.Exponential(minBackoff, maxBackoff, n-1)
	if e, ok := errors.AsType[*fsm.Error](err); ok && e.After > 0 {
		d += e.After
	}
	if end, ok := ctx.Deadline(); ok && time.Until(end) < d {
		return false
	}
	return delay.Sleep(ctx, d)
}

// once sends k to one node.
func (c *Client) once(ctx context.Context, addr string, k call) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, c.attemptTimeout(&k))
	defer cancel()

	var body io.Reader
	if k.raw != nil {
		body = bytes.NewReader(k.raw)
	} else if k.file != nil {
		body = io.NewSectionReader(k.file, 0, k.file.Size()) // each attempt reads from the start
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

	r := reply{status: resp.StatusCode, header: resp.Header}
	if k.download != nil && resp.StatusCode < 300 {
		return r, k.download.receive(addr, resp)
	}
	if k.stream != nil && resp.StatusCode < 300 {
		k.stream(resp)
		return r, nil
	}

	data, err := io.ReadAll(io.LimitReader(resp.Body, maxBody+1))
	r.body = data
	switch {
	case err != nil:
		return r, sent.classify(addr, k.method, fmt.Errorf("read the response: %w", err))
	case len(data) > maxBody:
		return r, fmt.Errorf("client: the response from %s exceeds %d bytes", addr, maxBody)
	case resp.StatusCode == http.StatusBadRequest && k.isRejectedByOldNode(data):
		return r, errOldNode()
	case resp.StatusCode >= 400:
		return r, problemError(resp, data)
	case k.out == nil:
		return r, nil
	}
	if err := json.Unmarshal(data, k.out); err != nil {
		return r, fmt.Errorf("client: %s %s: invalid response from %s: %w", k.method, k.path, addr, err)
	}
	return r, nil
}

// redirected returns an error if a request was redirected but not delivered unchanged: statuses
// 301 to 303 turn a write into a GET, and some redirects are not followed.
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
	return fsm.Errorf(fsm.Invalid, "%s redirects to %s://%s, so the request was not applied: %s",
		addr, to.Scheme, to.Host, advice)
}

// connected records whether a request got a connection, after which its bytes
// may have been sent.
type connected struct{ got bool }

// classify wraps a transport error. Only a write that had a connection may have been applied.
func (s *connected) classify(addr, method string, err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err // drop the method and URL from the message
	}
	if !s.got || method == http.MethodGet || method == http.MethodHead {
		return unreachable(addr, err)
	}
	return lost(addr, err)
}

// request builds one attempt of k. If sending it fails, the second result classifies the error.
func (c *Client) request(ctx context.Context, addr string, k call, body io.Reader) (*http.Request, *connected, error) {
	sent := &connected{}
	// GotConn runs on the goroutine that calls Do, so a plain bool is safe.
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { sent.got = true },
	})
	req, err := http.NewRequestWithContext(ctx, k.method, addr+k.path, body)
	if err != nil {
		return nil, nil, fmt.Errorf("client: %w", err)
	}

	for name, value := range map[string]string{"token": c.Token, "Idempotency-Key": k.key, "If-Match": k.ifMatch} {
		if strings.ContainsFunc(value, unicode.IsControl) { // net/http would report this as a transport error
			return nil, nil, fsm.Errorf(fsm.Invalid,
				"the %s contains a control character, such as a newline; nothing was sent", name)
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
	k.setTransferHeaders(req)
	maps.Copy(h, k.header)
	k.excludeOldNodes(h)
	return req, sent, nil
}

// cdnStatus is the first of the status codes (520 to 530) that CDNs such as Cloudflare use for
// failures to reach the origin.
const cdnStatus = 520

// problemError converts an error response into an *fsm.Error. A body that is not problem+json
// comes from a proxy, or is that of a HEAD request.
func problemError(resp *http.Response, body []byte) error {
	seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After")) // 0 if there is none
	after := time.Duration(max(seconds, 0)) * time.Second

	var p rest.Problem
	if json.Unmarshal(body, &p) != nil || p.Code == "" {
		return statusError(resp, after)
	}

	e := ProblemError(&p)
	e.After = cmp.Or(e.After, after)
	if p.Results != nil {
		return &show.ResultsChangeError{Err: e, Change: p.Results}
	}
	return e
}

// statusError classifies an error response by its status alone. after is the delay from Retry-After.
func statusError(resp *http.Response, after time.Duration) error {
	kind := fsm.Internal
	switch s := resp.StatusCode; {
	case s == http.StatusUnauthorized && resp.Request.Method == http.MethodHead: // which has no body
		kind = fsm.Unauthenticated
	case s == http.StatusTooManyRequests:
		kind = fsm.RateLimited
	case s == http.StatusRequestEntityTooLarge:
		return fsm.Errorf(fsm.TooLarge,
			"a proxy at %s rejected the request as too large: raise its body limit (nginx: client_max_body_size)",
			resp.Request.URL.Host)
	case s == http.StatusServiceUnavailable,
		(s == http.StatusBadGateway || s >= cdnStatus) && resp.Request.Method == http.MethodGet:
		kind = fsm.Unavailable
	case s == http.StatusBadGateway, s == http.StatusGatewayTimeout, s >= cdnStatus:
		// The proxy may have forwarded the request before it lost the node.
		kind = fsm.OutcomeUnknown
	}

	e := fsm.Errorf(kind, "unexpected response %s from %s", resp.Status, resp.Request.URL.Host)
	e.After = after
	return e
}

// ProblemError converts the problem in a response or batch line into an *fsm.Error.
func ProblemError(p *rest.Problem) *fsm.Error {
	e := &fsm.Error{
		Kind:   fsm.KindByCode(p.Code),
		Reason: fsm.Reason(p.Reason),
		Msg:    p.Detail,
		After:  time.Duration(p.RetryAfterMS) * time.Millisecond,
	}
	if e.Msg == "" {
		e.Msg = p.Title
	}
	if at := cmp.Or(p.AvailableAt, p.NextAttemptAt); at != nil {
		e.At = *at
	}
	return e
}

// tokenSecret matches the secret of a token, which users can mistake for its id.
var tokenSecret = regexp.MustCompile(`^cairn_[a-z]_.{20}`)

// checkPath rejects the values of path parameters that would do harm before the server could reject them.
func checkPath(url string) error {
	path, _, _ := strings.Cut(url, "?")
	for segment := range strings.SplitSeq(path, "/") {
		switch {
		case segment == "." || segment == "..":
			// A proxy may resolve it, and so turn the deletion of a team into that of its hunt.
			return fsm.Errorf(fsm.Invalid, "%q is not an id; nothing was sent", segment)
		case tokenSecret.MatchString(segment):
			// Proxies log URLs.
			return fsm.Errorf(fsm.Invalid, "this is a token's secret, and its id is needed; nothing was sent")
		}
	}
	return nil
}
