package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/tmaxmax/go-sse"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

const (
	// maxSilence is how long an event stream may send nothing. A node sends a comment every 15 s.
	maxSilence = 35 * time.Second
	// maxEvent limits an event, in bytes.
	maxEvent = 1 << 20
)

// FromStart is the event id that precedes a team's whole timeline and all notices.
const FromStart = "0"

// ServerEvent is an event of a hunt's stream.
type ServerEvent struct {
	Type string          `json:"event"` // rest.EventHunt, and so on
	ID   string          `json:"id"`    // resumes the stream after this event
	Data json.RawMessage `json:"data"`
}

// StreamEvents passes a hunt's events to handle, starting after the event with the given id, or at the
// present if it is empty. When a stream ends, it resumes on the next node, so that each
// team event and notice is handled once. It returns when ctx ends, when handle fails, when the
// cluster rejects the request, or after Attempts consecutive connections without an event.
func (c *Client) StreamEvents(
	ctx context.Context, hunt fsm.HuntID, after string, handle func(ServerEvent) error,
) error {
	for failures := 1; ; failures++ {
		var stopped error
		at := c.preferred.Load()
		err := c.streamEvents(ctx, c.addr(at), hunt, after, func(e ServerEvent) bool {
			after = e.ID
			failures = 0
			stopped = handle(e)
			return stopped == nil
		})

		if stopped != nil {
			return stopped
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		attempts := max(cmp.Or(c.Attempts, DefaultAttempts), len(c.Addrs))
		if failures >= attempts || !retryable(err, true) {
			return err
		}

		c.preferred.CompareAndSwap(at, at+1)
		if c.Retrying != nil {
			c.Retrying(err)
		}
		if !c.backoff(ctx, max(failures, 1), err) {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return err
		}
	}
}

// streamEvents reads one connection to its end, which is always an error.
func (c *Client) streamEvents(
	ctx context.Context, addr string, hunt fsm.HuntID, after string, yield func(ServerEvent) bool,
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watchdog := time.AfterFunc(c.timeout()+grace, cancel)
	defer watchdog.Stop()

	k := newCall(rest.StreamEvents.Operation, rest.EventsParams{Hunt: hunt, LastEventID: after}, nil)
	req, sent, err := c.request(ctx, addr, k, nil)
	if err != nil {
		return err
	}
	resp, err := c.http().Do(req)
	if err != nil {
		return sent.classify(addr, k.method, err)
	}
	defer resp.Body.Close()

	if err := redirected(addr, k.method, resp); err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(io.LimitReader(resp.Body, maxEvent)) // the status suffices
		return problemError(resp, body)
	}

	// However the stream ends, it counts as an unreachable node, so that the caller resumes on the next one.
	return unreachable(addr, readEvents(watchedReader{resp.Body, watchdog}, after, yield))
}

// watchedReader runs a timer of maxSilence during each read.
type watchedReader struct {
	io.Reader
	watchdog *time.Timer
}

func (r watchedReader) Read(b []byte) (int, error) {
	r.watchdog.Reset(maxSilence)
	defer r.watchdog.Stop()
	return r.Reader.Read(b)
}

var errStreamEnded = errors.New("the event stream ended")

// readEvents yields the events of a stream that was resumed after the given id. An event without an id, such as a
// leaderboard, has the previous id. A truncated event is discarded.
func readEvents(r io.Reader, after string, yield func(ServerEvent) bool) error {
	for e, err := range sse.Read(r, &sse.ReadConfig{MaxEventSize: maxEvent}) {
		if err != nil {
			return err
		}
		if e.Data == "" { // unlike a browser, the library also yields a block that only sets the id
			continue
		}
		if !yield(ServerEvent{Type: e.Type, ID: cmp.Or(e.LastEventID, after), Data: json.RawMessage(e.Data)}) {
			break
		}
	}
	return errStreamEnded
}
