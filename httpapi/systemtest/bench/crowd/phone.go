package crowd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-json-experiment/json"

	"cairn/cluster/delay"
	"cairn/httpapi/rest"
)

// These values and the methods of phone follow the named files in httpapi/web/src/data.
const (
	requestTimeout = 15 * time.Second // api.ts

	minBackoff, maxBackoff = 500 * time.Millisecond, 15 * time.Second // task.ts

	connectTimeout, silenceTimeout, pollTimeout = 8 * time.Second, 35 * time.Second, time.Minute // sync.ts
	firstFailure, reconnectAttempts             = 2, 3
	reconnectTime, socketWait                   = 20 * time.Second, 4 * time.Second

	historySpacing, historyInterval = 5 * time.Second, time.Minute // standings.ts
	historyRows, watchedRows        = 10, 25
)

const userAgent = "Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) " +
	"Chrome/156.0.0.0 Mobile Safari/537.36"

type phone struct {
	crowd   *Crowd
	team    *team
	name    string
	url     string // of its node
	page    *http.Transport
	cookie  string
	outbox  sync.Mutex // held while a guess is being sent
	watches atomic.Bool

	socket          atomic.Pointer[socket]    // nil unless it has delivered a message
	liveAt, cluesAt atomic.Pointer[time.Time] // since when it has had this socket, and any clue
	topChanged      chan struct{}             // the rows of the leaderboard's graph have changed

	liveUntil    atomic.Pointer[time.Time] // when its last socket ended
	reconnecting atomic.Bool               // guesses wait for the next socket
	hurry        chan struct{}             // ends the backoff of a reconnection

	// Only follow uses these.
	version string
	lastSeq uint32   // of the timeline
	top     []string // the teams of the graph
}

func (c *Crowd) newPhone(t *team) *phone {
	p := &phone{
		crowd: c, team: t, name: fmt.Sprint("Player ", len(t.phones)), url: c.urls[len(c.phones)%len(c.urls)],
		page: c.pageTransport(), topChanged: make(chan struct{}, 1), hurry: make(chan struct{}),
	}
	c.phones = append(c.phones, p)
	t.phones = append(t.phones, p)
	return p
}

func (p *phone) huntPath() string { return "/v1/hunts/" + string(p.team.hunt) }
func (p *phone) teamPath() string { return p.huntPath() + "/teams/" + string(p.team.id) }

// connectedSince reports whether the phone has had its present socket since before t.
func (p *phone) connectedSince(t time.Time) bool {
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
	return limit/2 + mathrand.N(limit/2)
}

// count adds an error to the phase, and returns it. One that is not a rejection counts as the given kind.
func (p *phone) count(err error, kind string) error {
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

// header returns the headers that a browser sends with every request.
func (p *phone) header() http.Header {
	return http.Header{
		"Cookie": {p.cookie}, "User-Agent": {userAgent}, "Accept-Language": {"en-US,en;q=0.9"},
		"Accept-Encoding": {"gzip"}, "Cache-Control": {"no-cache"}, "Pragma": {"no-cache"},
	}
}

// request is a request of the page. It is a POST if it has a body.
type request struct {
	path, body, key string
	timeout         time.Duration              // 0 means requestTimeout
	read            func(*http.Response) error // gets a successful response; nil discards it
}

func (p *phone) call(r request) error { return p.count(p.roundTrip(r), "no response") }

func (p *phone) roundTrip(r request) error {
	ctx, cancel := context.WithTimeout(p.crowd.ctx, max(r.timeout, requestTimeout))
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url+r.path, strings.NewReader(r.body))
	if err != nil {
		return err
	}
	req.Header = p.header()
	req.Header.Set("Sec-Fetch-Site", "same-origin")
	if r.body != "" {
		req.Method = http.MethodPost
		req.Header.Set("Content-Type", "application/json")
	}
	if r.key != "" {
		req.Header.Set(rest.KeyHeader, r.key)
	}
	if r.read != nil {
		req.Header.Del("Accept-Encoding") // the transport then sends it, and decompresses the response
	}

	p.crowd.phase.Load().Requests.Add(1)
	resp, err := p.page.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	if resp.StatusCode != http.StatusOK {
		return rejection(resp)
	}
	if r.read != nil {
		err = r.read(resp)
	}
	_, readErr := io.Copy(io.Discard, resp.Body)
	return errors.Join(err, readErr)
}

func rejection(resp *http.Response) error {
	p := &problem{Status: resp.StatusCode}
	_ = json.UnmarshalRead(resp.Body, p) // the status suffices
	return p
}

// join signs in, and returns once the phone has a socket (game.ts, store.ts).
func (p *phone) join() error {
	ctx, cancel := context.WithTimeout(p.crowd.ctx, waitLimit)
	defer cancel()

	// These are the requests of the player app's join screen.
	saveCookie := func(resp *http.Response) error {
		var cookies []string
		for _, cookie := range resp.Cookies() {
			cookies = append(cookies, cookie.Name+"="+cookie.Value)
			if cookie.Name == rest.NodeCookie {
				p.url = cmp.Or(p.crowd.Nodes[cookie.Value], p.url)
			}
		}
		p.cookie = strings.Join(cookies, "; ")
		return nil
	}
	join := p.huntPath() + "/join"
	for _, r := range []request{
		{path: join, body: fmt.Sprintf(`{"code":%q,"dry_run":true}`, p.team.code)},
		{path: join, body: fmt.Sprintf(`{"code":%q,"player":%q}`, p.team.code, p.name), read: saveCookie},
		{path: "/v1/whoami?hunt=" + string(p.team.hunt)},
	} {
		if err := retry(ctx, func() error { return p.call(r) }); err != nil {
			return fmt.Errorf("join team %s: %w", p.team.id, err)
		}
	}

	p.crowd.running.Go(p.follow)
	if !until(ctx, waitLimit, func() bool { return p.socket.Load() != nil }) {
		return fmt.Errorf("a phone of team %s got no socket", p.team.id)
	}
	return nil
}

// submit sends a guess until it has a verdict: on the socket or, without one, in a request (outbox.ts).
func (p *phone) submit(g *guess) {
	p.outbox.Lock()
	defer p.outbox.Unlock()
	key := rand.Text()
	body := fmt.Sprintf(`{"clue":%q,"answer":%q,"player":%q,"claimed_at":%q}`,
		clueID(g.clue), g.answer, p.name, g.due.Format(time.RFC3339))
	err := retry(p.crowd.ctx, func() error {
		p.awaitSocket()
		if s := p.socket.Load(); s != nil {
			return p.count(s.submit(p.crowd.ctx, key, body), "no response")
		}
		return p.call(request{path: p.teamPath() + "/submissions", body: body, key: key})
	})
	if err == nil {
		g.judgedAt.Store(new(time.Now()))
		g.phase.record(&g.phase.verdicts, g.due)
		if p.crowd.OnVerdict != nil {
			p.crowd.OnVerdict(time.Since(g.due))
		}
	}
}

// showLeaderboard watches the leaderboard, and reads its graph when the first rows change (standings.ts, query.ts).
func (p *phone) showLeaderboard() {
	ctx := p.crowd.ctx
	p.watches.Store(true)
	if s := p.socket.Load(); s != nil {
		s.watch(ctx)
	}

	history := request{path: fmt.Sprintf("%s/leaderboard/history?top=%d&view=public", p.huntPath(), historyRows)}
	for announced := false; ; {
		err := p.call(history)
		if !delay.Sleep(ctx, historySpacing) {
			return
		}

		wait := historyInterval
		if err != nil {
			wait = retryAfter(err) + backoff(0)
		} else if announced {
			wait = time.Millisecond // nodes cache for a second, so that read may have missed the change
		}
		select {
		case <-p.topChanged:
			announced = true
		case <-time.After(wait):
			announced = false
		case <-ctx.Done():
			return
		}

		if ended := p.liveUntil.Load(); ended != nil && !delay.Sleep(ctx, time.Until(ended.Add(reconnectTime))) {
			return
		}
	}
}
