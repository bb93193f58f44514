package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/live"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

// partSize is about the most bytes of clues or notices in one message. A browser reports only whole messages, so on a
// slow link a larger one would look like silence.
const partSize = 32 << 10

// otherFields is about the size of a clue or a notice without its texts, in bytes.
const otherFields = 400

// socket serves one WebSocket. It implements live.StateSink.
//
// It has two goroutines: run sends the changes of the team's state, and handle serves the client's messages, one at
// a time.
type socket struct {
	api    *api
	conn   *pipeline.Socket
	stream *stateStream

	submitPath string
	header     http.Header // of a guess's request, which proves the token again
	keepAlive  *time.Ticker
}

// openSocket completes the handshake. The socket runs after this handler has returned, so it must not retain the call.
func openSocket(c *call, p rest.StateParams, _ rest.None) error {
	// Browsers let any page open a WebSocket with the cookie, and read from it.
	if c.cookie && c.api.site.Foreign(c.R) {
		return site.ErrCrossOrigin
	}

	stream, err := openState(c, p.Version)
	if err != nil {
		return err
	}
	s := &socket{
		api:        c.api,
		stream:     stream,
		submitPath: rest.SubmitGuess.URL(rest.TeamPath{Hunt: p.Hunt, Team: p.Team}),
		header:     http.Header{"Authorization": {"Bearer " + c.token}, "Accept-Language": {c.language()}},
	}

	request := c.ID
	displaced := c.Displaced()
	err = c.ServeSocket(func(ctx context.Context, conn *pipeline.Socket) {
		defer stream.close()
		s.conn = conn
		err := s.run(ctx)
		s.api.events.ended(ctx, request, displaced(), err)
	})
	if err != nil { // the handshake failed, and the function above will not run
		stream.close()
	}
	return err
}

// run serves the socket until it must end, and returns why.
func (s *socket) run(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	s.conn.Receive(s.handle, cancel) // its error becomes the cause of ctx
	s.keepAlive = time.NewTicker(keepAliveInterval)
	defer s.keepAlive.Stop()

	var err error
	for err == nil {
		select {
		case <-s.stream.Ready():
			err = s.stream.poll(ctx, s)
			_ = admission.Reserve(ctx, 0) // the changes have been sent; releasing cannot fail
		case <-s.keepAlive.C:
			if err = s.stream.checkToken(ctx); err == nil {
				err = s.send(&rest.ServerMessage{})
			}
		case <-ctx.Done():
			err = ctx.Err()
		}
	}

	// If the reader has ended the socket, its error is the reason. The client gets the reason as a last message.
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if fsm.KindOf(err) != fsm.Internal { // otherwise the connection has failed
		_ = s.send(&rest.ServerMessage{Error: problem.Of(err)}) // it is closed next in any case
	}
	return err
}

// send sends a message, which also serves as a keepalive.
func (s *socket) send(m *rest.ServerMessage) error {
	s.keepAlive.Reset(keepAliveInterval)
	return s.conn.Send(m)
}

// State sends the clues and the notices in parts. Everything else is in the last.
func (s *socket) State(c *live.Changes) error {
	clues := c.Clues
	for n := firstPart(clues); n < len(clues); n = firstPart(clues) {
		if err := s.sendPart(&rest.Changes{Clues: clues[:n]}); err != nil {
			return err
		}
		clues = clues[n:]
	}

	var notices []rest.Notice
	size := 0
	for n := range c.Notices {
		if size >= partSize {
			if err := s.sendPart(&rest.Changes{Notices: notices}); err != nil {
				return err
			}
			notices = nil
			size = 0
		}
		notices = append(notices, restNotice(n))
		size += otherFields + len(n.Text)
	}

	return s.send(&rest.ServerMessage{State: s.api.restChanges(c, clues, notices)})
}

func (s *socket) sendPart(c *rest.Changes) error {
	c.More = true
	return s.send(&rest.ServerMessage{State: c})
}

// firstPart returns how many clues reach partSize, or else their number.
func firstPart(clues []rest.Clue) (n int) {
	for size := 0; n < len(clues) && size < partSize; n++ {
		c := &clues[n]
		size += otherFields + len(c.Directions) + len(c.Prompt) + len(c.After) + len(c.Solution) + len(c.Meta)
		for i := range c.Hints {
			size += len(c.Hints[i].Text)
		}
	}
	return n
}

func (s *socket) Board(c *live.BoardChanges) error {
	return s.send(&rest.ServerMessage{Leaderboard: restBoardChanges(c)})
}

func (s *socket) Outdated(since fsm.Time) error {
	return s.send(&rest.ServerMessage{Outdated: &rest.OutdatedEvent{Since: since}})
}

// handle serves a client's message, concurrently with run. An error closes the socket.
func (s *socket) handle(message []byte) error {
	var m rest.ClientMessage
	if err := json.Unmarshal(message, &m); err != nil || (m.Submit == nil) == (m.Watch == nil) {
		return problem.Invalid("", "a message must be a JSON object with either submit or watch")
	}
	if m.Submit != nil {
		return s.submit(m.Submit)
	}

	// The message is a watch. It does not pass through the pipeline as a guess does, so it is charged here.
	if err := s.conn.Charge(); err != nil {
		return err
	}
	if m.Watch.Size < 0 || m.Watch.Size > rest.MaxWatched {
		return problem.Invalid("watch.size", "must be from 0 to "+strconv.Itoa(rest.MaxWatched))
	}
	if err := input.CleanDivision(&m.Watch.Division); err != nil {
		return err
	}
	s.stream.Watch(*m.Watch)
	return nil
}

// submit passes a guess through the pipeline of requests, so that it has their checks, limits and metrics.
func (s *socket) submit(in *rest.Submit) error {
	if err := pipeline.CheckKey("submit.key", in.Key); err != nil {
		return err
	}

	// The header is quoted, because a bare key that begins with a quote would be read as a quoted one.
	s.header[rest.KeyHeader] = []string{strconv.Quote(in.Key)}
	status, body := s.conn.Post(s.api.submissions, s.submitPath, s.header, in.Guess)

	// The response is JSON already, so it is spliced into a rest.ServerMessage and not decoded and encoded again.
	field := `,"submission":` // of a rest.SubmitResult
	if status != http.StatusOK {
		field = `,"problem":`
	}
	out := make([]byte, 0, 256+len(body))
	out = append(out, `{"result":{"key":`...)
	out = appendJSON(out, in.Key)
	out = append(out, field...)
	out = append(out, bytes.TrimSpace(body)...)
	return s.conn.SendEncoded(append(out, "}}"...))
}
