package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/live"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

var eventRoutes = []route{
	bindWriter(rest.StreamEvents, streamEvents),
}

const (
	// keepAliveInterval is the time between comments, which keep proxies from closing a quiet
	// stream and let clients detect a dead one.
	keepAliveInterval = 15 * time.Second
	// A client reconnects after minRetry plus up to retryJitter, so that the streams of a failed
	// node do not all arrive at once.
	minRetry, retryJitter = 500 * time.Millisecond, 2 * time.Second
)

// streamEvents serves a stream in the format of the HTML standard's "Server-sent events". An error
// before the response begins has its usual status. Afterwards the stream just ends, and the
// client learns the reason when it reconnects.
func streamEvents(c *call, p rest.EventsParams, _ rest.None) error {
	a := c.api // the stream must not retain the call
	release, err := a.events.admit(c)
	if err != nil {
		return err
	}

	// A browser that reconnects sends the header along with the original, older parameter.
	stream, err := c.game.Live.Open(c.Ctx, c.session, cmp.Or(c.R.Header.Get("Last-Event-ID"), p.LastEventID))
	if err != nil {
		release()
		return err
	}
	c.releaseHunt()
	if err := c.StreamReservation()(stream.Size()); err != nil {
		stream.Close()
		release()
		return err
	}

	h := c.W.Header()
	h["Content-Type"] = eventStreamType
	h["Cache-Control"] = noTransform
	h["X-Accel-Buffering"] = noBuffering
	if c.R.Method == http.MethodHead {
		stream.Close()
		release()
		c.W.WriteHeader(http.StatusOK)
		return nil
	}

	// The function below may run after this handler has returned. It uses copies, so that the call can be freed.
	w := &eventWriter{stream: stream, checkToken: c.tokenCheck()}
	request := c.ID
	displaced := c.Displaced()
	c.ServeEventBody(func(ctx context.Context, conn pipeline.EventConn) {
		defer release()
		defer stream.Close()
		w.conn = conn
		err := w.run(ctx)
		a.events.ended(ctx, request, displaced(), err)
	})
	return nil
}

var (
	eventStreamType = []string{"text/event-stream"}
	noTransform     = []string{"no-store, no-transform"} // compression by a proxy would buffer events
	noBuffering     = []string{"no"}                     // for nginx
)

// eventWriter implements live.Sink.
type eventWriter struct {
	conn       pipeline.EventConn
	stream     *live.Stream
	checkToken func(context.Context) error
	pending    *bytes.Buffer // nil if there is nothing to flush, so that an idle stream holds none
	err        error         // of the first failed write
}

var eventBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// flushAt bounds the bytes that a stream buffers, apart from its last event.
const flushAt = 16 << 10

// run sends events until the stream must end, and returns why.
func (w *eventWriter) run(ctx context.Context) error {
	keepAlive := time.NewTicker(keepAliveInterval)
	defer keepAlive.Stop()
	w.keepAlive()
	w.write(fmt.Appendf(nil, "retry: %d\n\n", (minRetry + rand.N(retryJitter)).Milliseconds()))

	for {
		if err := w.poll(ctx); err != nil {
			return err
		}

		_ = admission.Reserve(ctx, 0) // what the poll has read is sent; releasing cannot fail
		work := admission.Pause(ctx)
		select {
		case <-w.stream.Ready():
		case <-keepAlive.C:
			w.keepAlive()
		case <-ctx.Done():
		}
		work.Resume()
		if err := ctx.Err(); err != nil {
			return err
		}
	}
}

func (w *eventWriter) poll(ctx context.Context) error {
	if err := w.checkToken(ctx); err != nil {
		return err
	}
	err := w.stream.Poll(ctx, w)
	if w.err != nil {
		return w.err
	}
	return err
}

var comment = []byte(":\n\n")

// keepAlive sends a comment and renews the write deadline. A client that stops reading blocks a
// write, and is therefore dropped within pipeline.WriteTimeout. A deadline per write would be more precise,
// but costs a message to the connection's goroutine in HTTP/2.
func (w *eventWriter) keepAlive() {
	if w.err == nil {
		w.err = w.conn.SetWriteDeadline(time.Now().Add(pipeline.WriteTimeout))
	}
	w.write(comment)
}

func (w *eventWriter) write(b []byte) {
	if w.pending == nil {
		w.pending = eventBuffers.Get().(*bytes.Buffer)
	}
	w.pending.Write(b)
	if w.pending.Len() >= flushAt {
		w.Flush()
	}
}

func (w *eventWriter) Flush() {
	if w.pending == nil {
		return
	}
	if w.err == nil {
		_, w.err = w.conn.Write(w.pending.Bytes())
	}
	w.pending.Reset()
	eventBuffers.Put(w.pending)
	w.pending = nil
}

// send writes an event with the stream's position as its id. JSON contains no line break.
func (w *eventWriter) send(kind string, data any) {
	b := fmt.Appendf(make([]byte, 0, 320), "event: %s\nid: %s\ndata: ", kind, w.stream.Position())
	w.write(append(appendJSON(b, data), "\n\n"...))
}

func (w *eventWriter) Reset()                   { w.send(rest.EventReset, rest.ResetEvent{}) }
func (w *eventWriter) Team(e *view.Entry)       { w.send(rest.EventTeam, show.EventOf(e)) }
func (w *eventWriter) Notice(n *notices.Notice) { w.send(rest.EventNotice, restNotice(n)) }

func (w *eventWriter) ResetStaff(inbox bool) {
	types := []string{rest.EventSubmission, rest.EventProgress}
	if inbox {
		types = append(types, rest.EventInbox)
	}
	w.send(rest.EventReset, rest.ResetEvent{Types: types})
}

func (w *eventWriter) Inbox(team fsm.TeamID) { w.send(rest.EventInbox, rest.InboxEvent{Team: team}) }

func (w *eventWriter) Progress(p live.Progress) { w.send(rest.EventProgress, rest.ProgressEvent(p)) }

func (w *eventWriter) Hunt(version uint64, state string, frozen bool) {
	w.send(rest.EventHunt, rest.HuntEvent{Version: version, State: state, Frozen: frozen})
}

func (w *eventWriter) Submission(team fsm.TeamID, e *view.Entry) {
	w.send(rest.EventSubmission, rest.SubmissionEvent{Team: team, Event: show.EventOf(e)})
}

func (w *eventWriter) Outdated(since fsm.Time) {
	w.send(rest.EventOutdated, rest.OutdatedEvent{Since: since})
}

// Leaderboard writes bytes that all streams share. They have no id, so the client keeps the last one.
func (w *eventWriter) Leaderboard(page *standings.LeaderboardPage) {
	b := encodedBoardOf(page.Board)
	b.eventOnce.Do(func() { // the body ends with a line break
		b.mu.Lock()
		defer b.mu.Unlock()
		b.event = fmt.Appendf(nil, "event: %s\ndata: %s\n", rest.EventLeaderboard, b.encode(page, listing{}))
	})
	w.write(b.event)
}
