package crowd

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// These values and the methods of Phone follow the named files in httpapi/web/src.
const (
	requestTimeout = 15 * time.Second // api.ts
	waited         = 2 * time.Second  // outbox.ts

	minBackoff, maxBackoff = 500 * time.Millisecond, 15 * time.Second // task.ts

	connectTimeout, silenceTimeout, pollTimeout = 8 * time.Second, 35 * time.Second, time.Minute // sync.ts
	firstFailure, reconnectAttempts             = 2, 3
	reconnectTime, socketWait                   = 20 * time.Second, 4 * time.Second

	moveSpread, maxMoves, maxMoveAttempts = 30 * time.Second, 2, 5 // move.ts

	historySpacing, historyInterval = 5 * time.Second, time.Minute // standings.ts
	historyRows, watchedRows        = 10, 25
)

const userAgent = "Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) " +
	"Chrome/156.0.0.0 Mobile Safari/537.36"

// Phone is one browser with the player app. Its methods repeat a request after a transient error, as the app does, and
// count every error in the crowd's phase. They need a phone that has joined a team, except for Join and Register.
type Phone struct {
	crowd   *Crowd
	team    *team
	name    string
	anyNode string // the base URL for requests that no cookie routes
	page    *http.Transport
	outbox  sync.Mutex // held while a move is being sent
	watches atomic.Bool

	jar     sync.Mutex
	cookies map[string]string

	socket          atomic.Pointer[socket]    // nil unless it has delivered a message
	liveAt, cluesAt atomic.Pointer[time.Time] // since when it has had this socket, and any clue
	topChanged      chan struct{}             // the rows of the leaderboard's graph have changed

	liveUntil    atomic.Pointer[time.Time] // when its last socket ended
	reconnecting atomic.Bool               // guesses wait for the next socket
	hurry        chan struct{}             // ends the backoff of a reconnection
	mover        mover

	mu      sync.Mutex
	state   state
	changed chan struct{} // capacity 1; the state has changed

	opened bool // it has loaded the page
}

// NewPhone returns a phone without teammates, which has yet to open the page of a hunt.
func (c *Crowd) NewPhone(hunt fsm.HuntID) *Phone { return c.newPhone(&team{hunt: hunt}) }

func (c *Crowd) newPhone(t *team) *Phone {
	p := &Phone{
		crowd:      c,
		team:       t,
		name:       fmt.Sprint("Player ", len(t.phones)),
		anyNode:    c.urls[len(c.phones)%len(c.urls)],
		page:       c.pageTransport(),
		cookies:    map[string]string{},
		topChanged: make(chan struct{}, 1),
		hurry:      make(chan struct{}),
		state:      newState(),
		changed:    make(chan struct{}, 1),
	}
	c.phones = append(c.phones, p)
	t.phones = append(t.phones, p)
	return p
}

func (p *Phone) huntPath() string { return "/v1/hunts/" + string(p.team.hunt) }
func (p *Phone) teamPath() string { return p.huntPath() + "/teams/" + string(p.team.id) }

// connectedSince reports whether the phone has had its present socket since before t.
func (p *Phone) connectedSince(t time.Time) bool {
	at := p.liveAt.Load()
	return at != nil && at.Before(t)
}

// problem is a rejection by a node.
type problem struct {
	Status       int    `json:"status"`
	Code         string `json:"code"`
	RetryAfterMS int64  `json:"retry_after_ms"`
}

func (p *problem) Error() string { return fmt.Sprint(p.Status, " ", p.Code) }

func retryAfter(err error) time.Duration {
	if p, ok := errors.AsType[*problem](err); ok {
		return time.Duration(p.RetryAfterMS) * time.Millisecond
	}
	return 0
}

func backoff(failures int) time.Duration {
	limit := min(maxBackoff, minBackoff<<min(failures, 8))
	return limit/2 + rand.N(limit/2)
}

// count adds an error to the phase, and returns it. One that is not a rejection counts as the given kind.
func (p *Phone) count(err error, kind string) error {
	if rejection, ok := errors.AsType[*problem](err); ok {
		kind = rejection.Error()
	}
	if err != nil {
		p.crowd.phase.Load().fail(kind)
	}
	return err
}

// retry repeats an attempt until it succeeds, is rejected for good, or ctx ends.
func retry(ctx context.Context, attempt func() error) error {
	for failures := 0; ; failures++ {
		err := attempt()
		p, rejected := errors.AsType[*problem](err)
		final := rejected && p.Status < http.StatusInternalServerError && p.Status != http.StatusTooManyRequests
		if err == nil || final || !delay.Sleep(ctx, retryAfter(err)+backoff(failures)) {
			return err
		}
	}
}

// route returns the base URL for the next request or socket, and the headers that a browser sends with each.
func (p *Phone) route() (string, http.Header) {
	p.jar.Lock()
	defer p.jar.Unlock()
	var cookies []string
	for name, value := range p.cookies {
		cookies = append(cookies, name+"="+value)
	}

	return cmp.Or(p.crowd.Nodes[p.cookies[rest.NodeCookie]], p.anyNode), http.Header{
		"Cookie": {strings.Join(cookies, "; ")}, "User-Agent": {userAgent}, "Accept-Language": {"en-US,en;q=0.9"},
		"Accept-Encoding": {"gzip"}, "Cache-Control": {"no-cache"}, "Pragma": {"no-cache"},
	}
}

// saveCookies ignores their paths, because a phone plays only one hunt.
func (p *Phone) saveCookies(resp *http.Response) {
	p.jar.Lock()
	defer p.jar.Unlock()
	for _, cookie := range resp.Cookies() {
		p.cookies[cookie.Name] = cookie.Value
		if cookie.MaxAge < 0 {
			delete(p.cookies, cookie.Name)
		}
	}
}

// request is a request of the page. It is a POST if it has a body.
type request struct {
	path, body, key string
	header          http.Header   // in addition to those of every request
	contentType     string        // of the body; empty means JSON
	timeout         time.Duration // 0 means requestTimeout
	response        any           // a successful response is decoded into it, unless it is nil
	expected        []int         // the statuses of rejections that are no error for the app
}

// call makes one attempt.
func (p *Phone) call(r request) error { return p.count(p.roundTrip(r), "no response") }

// callAll sends requests one after another, and repeats each for up to waitLimit.
func (p *Phone) callAll(requests ...request) error {
	ctx, cancel := context.WithTimeout(p.crowd.ctx, waitLimit)
	defer cancel()
	for _, r := range requests {
		if err := retry(ctx, func() error { return p.call(r) }); err != nil {
			return fmt.Errorf("%s: %w", r.path, err)
		}
	}
	return nil
}

func (p *Phone) roundTrip(r request) error {
	ctx, cancel := context.WithTimeout(p.crowd.ctx, max(r.timeout, requestTimeout))
	defer cancel()

	node, header := p.route()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, node+r.path, strings.NewReader(r.body))
	if err != nil {
		return err
	}
	req.Header = header
	maps.Copy(req.Header, r.header)
	req.Header.Set("Sec-Fetch-Site", "same-origin")
	if r.body != "" {
		req.Method = http.MethodPost
		req.Header.Set("Content-Type", cmp.Or(r.contentType, "application/json"))
	}
	if r.key != "" {
		req.Header.Set(rest.KeyHeader, r.key)
	}
	if r.response != nil {
		req.Header.Del("Accept-Encoding") // the transport then sends it, and decompresses the response
	}

	p.crowd.phase.Load().Requests.Add(1)
	resp, err := p.page.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	p.saveCookies(resp)

	switch {
	case slices.Contains(r.expected, resp.StatusCode):
	case resp.StatusCode >= http.StatusMultipleChoices:
		return rejection(resp)
	case r.response != nil:
		err = json.UnmarshalRead(resp.Body, r.response)
	}
	_, readErr := io.Copy(io.Discard, resp.Body)
	return errors.Join(err, readErr)
}

func rejection(resp *http.Response) error {
	p := &problem{Status: resp.StatusCode}
	_ = json.UnmarshalRead(resp.Body, p) // the status suffices
	return p
}
