package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"math"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/auth"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/live"
	"cairn/fsm"
	"cairn/fsm/game/view"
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
// Most sockets are idle, and a goroutine's stack would be a third of their memory. So a socket has only one, which
// serves the client's messages, one at a time. Changes and keepalives are sent by goroutines that end afterwards.
type socket struct {
	api    *api
	conn   *pipeline.Socket
	stream *stateStream

	// Of the client's guesses.
	token   string
	request access.Request
	address string

	ctx       context.Context // ends with the socket, and has the account of its stream
	cancel    context.CancelCauseFunc
	keepAlive *time.Timer
	leader    leaderWatch

	using   chan struct{} // capacity 1; held by the goroutine that uses the stream
	closing atomic.Bool
	closed  chan struct{}
}

// openSocket completes the handshake. The socket runs after this handler has returned, so it must not retain the call.
func openSocket(c *call, p rest.StateParams, _ rest.None) error {
	// Browsers let any page open a WebSocket with the cookie, and read from it.
	foreign := c.cookie && c.api.site.Foreign(c.R)
	c.api.hostCheck.Observe(c.R, foreign)
	if foreign {
		return site.ErrCrossOrigin
	}

	stream, err := openState(c, p.Version)
	if err != nil {
		return err
	}
	c.checkRoute()
	s := &socket{
		api:    c.api,
		stream: stream,
		token:  c.token,
		request: access.Request{
			Who: c.Principal, Level: rest.SubmitGuess.Access, Hunt: p.Hunt, Team: p.Team, Language: c.language(),
		},
		address: c.Holder.Address,
		using:   make(chan struct{}, 1),
		closed:  make(chan struct{}),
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

// run serves the socket until it has been closed and its stream is no longer in use. It returns why it has ended.
func (s *socket) run(ctx context.Context) error {
	s.ctx, s.cancel = context.WithCancelCause(ctx)
	s.keepAlive = time.AfterFunc(math.MaxInt64, s.sendKeepAlive) // which uses the field, so it is started afterwards
	s.keepAlive.Reset(keepAliveInterval)
	defer s.keepAlive.Stop()
	s.stream.OnReady(func() { go s.sendChanges() })
	go s.sendChanges()

	s.end(s.conn.Recover(func() error { return s.conn.Receive(s.handle) }))
	<-s.closed
	s.using <- struct{}{}
	return context.Cause(s.ctx)
}

// end closes the socket, unless another goroutine does that already. The client gets the reason as a last message.
func (s *socket) end(reason error) {
	s.cancel(reason)
	if s.closing.Swap(true) {
		return
	}

	defer close(s.closed)
	if reason = context.Cause(s.ctx); fsm.KindOf(reason) != fsm.Internal { // otherwise the connection has failed
		_ = s.conn.Send(&rest.ServerMessage{Error: problem.Of(reason)}) // it is closed next in any case
	}
	s.conn.Close()
}

// useStream calls f, which may use the stream, and writes the messages that f has queued. It then releases s.using,
// which the caller must hold.
func (s *socket) useStream(f func() error) error {
	defer func() { <-s.using }()
	if s.ctx.Err() != nil {
		return context.Cause(s.ctx)
	}

	// After an error the stream may be ahead of the client, so the next goroutine must not continue with it.
	err := cmp.Or(s.conn.Recover(f), s.conn.Flush())
	if err != nil {
		s.cancel(err)
	}
	_ = admission.Reserve(s.ctx, 0) // the changes have been sent; releasing cannot fail
	return err
}

// sendChanges waits until it may use the stream, and polls that if it is ready.
func (s *socket) sendChanges() {
	select {
	case s.using <- struct{}{}:
	case <-s.ctx.Done():
		return
	}

	err := s.useStream(func() error {
		select {
		case <-s.stream.Ready():
			defer admission.WorkOf(s.ctx).Resume().Pause()
			return s.stream.poll(s.ctx, s)
		default:
			return nil
		}
	})
	if err != nil {
		s.end(err)
	}
}

func (s *socket) sendKeepAlive() {
	err := s.conn.Recover(func() error { return s.stream.checkToken(s.ctx) })
	if err == nil {
		err = s.conn.Send(&rest.ServerMessage{Leader: s.leaderAdvice()})
	}
	if err != nil {
		s.end(err)
		return
	}
	s.keepAlive.Reset(keepAliveInterval)
}

// queue queues each rest.ServerMessage, which also serves as a keepalive. It must be called within useStream.
func (s *socket) queue(ctx context.Context, messages ...any) error {
	if leader := s.leaderAdvice(); leader != "" {
		messages = append(messages, &rest.ServerMessage{Leader: leader})
	}
	if err := s.conn.Queue(ctx, messages...); err != nil {
		return err
	}
	s.keepAlive.Reset(keepAliveInterval)
	return nil
}

// State queues the changes. Unless they are shared with teammates, it queues the clues and the notices in parts, and
// everything else with the last part.
func (s *socket) State(ctx context.Context, c *live.Changes) error {
	shared := c.Message(func() []byte {
		return appendJSON(nil, &rest.ServerMessage{State: s.api.restChanges(c, c.Clues, nil)})
	})
	if shared != nil {
		return s.queue(ctx, pipeline.Encoded(shared))
	}

	clues := c.Clues
	for n := firstPart(clues); n < len(clues); n = firstPart(clues) {
		if err := s.queuePart(ctx, &rest.Changes{Clues: clues[:n]}); err != nil {
			return err
		}
		clues = clues[n:]
	}

	var notices []rest.Notice
	size := 0
	for n := range c.Notices {
		if size >= partSize {
			if err := s.queuePart(ctx, &rest.Changes{Notices: notices}); err != nil {
				return err
			}
			notices = nil
			size = 0
		}
		notices = append(notices, restNotice(n))
		size += otherFields + len(n.Text)
	}

	return s.queue(ctx, &rest.ServerMessage{State: s.api.restChanges(c, clues, notices)})
}

func (s *socket) queuePart(ctx context.Context, c *rest.Changes) error {
	c.More = true
	return s.queue(ctx, &rest.ServerMessage{State: c})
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
	return s.queue(s.ctx, &rest.ServerMessage{Leaderboard: restBoardChanges(c)})
}

func (s *socket) Outdated(since fsm.Time) error {
	return s.queue(s.ctx, &rest.ServerMessage{Outdated: &rest.OutdatedEvent{Since: since}})
}

// messageOptions read the envelope of a message leniently, because an error there closes the socket. A mistake within
// the guess must only fail that guess, so the guess is kept as it is, and later decoded as the body of a request.
var messageOptions = jsonv2.JoinOptions(json.DefaultOptionsV1(), json.ReportErrorsWithLegacySemantics(false))

// handle serves a client's message. An error closes the socket.
func (s *socket) handle(message []byte) error {
	var m rest.ClientMessage
	if err := jsonv2.Unmarshal(message, &m, messageOptions); err != nil || (m.Submit == nil) == (m.Watch == nil) {
		return problem.Invalid("", "a message must be a JSON object with either submit or watch")
	}
	if m.Submit != nil {
		return s.submit(m.Submit)
	}

	// The message is a watch.
	if err := s.conn.Charge(); err != nil {
		return err
	}
	if m.Watch.Size < 0 || m.Watch.Size > rest.MaxWatched {
		return problem.Invalid("watch.size", "must be from 0 to %d", rest.MaxWatched)
	}
	if err := input.CleanDivision(&m.Watch.Division); err != nil {
		return err
	}
	s.stream.Watch(*m.Watch)
	return nil
}

// submit serves a guess. If the guess has a delta, it sends the changes of the state in the same write as the result.
//
// A result alone does not postpone the keepalive. Otherwise rejected guesses would keep a socket from ever checking its
// token again.
func (s *socket) submit(in *rest.Submit) error {
	if err := pipeline.CheckKey("submit.key", in.Key); err != nil {
		return err
	}

	// The stream is taken first, so that the hub's report of the guess cannot overtake its result. But a guess does not
	// wait for a stream that is reading its team.
	select {
	case s.using <- struct{}{}:
	default:
		return cmp.Or(s.serveGuess(in, false), s.conn.Flush())
	}

	return s.useStream(func() error {
		s.stream.BeginGuess()
		defer s.stream.EndGuess()
		return s.serveGuess(in, true)
	})
}

// serveGuess judges a guess, and queues or sends its result. If the caller holds the stream, the changes follow.
func (s *socket) serveGuess(in *rest.Submit, holdsStream bool) (err error) {
	result := &rest.SubmitResult{Key: in.Key}
	message := &rest.ServerMessage{Result: result}
	failure := s.conn.Serve(s.api.guesses, func(ctx context.Context) error {
		response, recorded, rejected := s.judge(ctx, in)
		if rejected != nil {
			return rejected
		}

		result.Submission = response
		err = s.conn.Queue(ctx, message)

		s.stream.Publish(recorded)
		if err == nil && holdsStream {
			err = s.stream.advance(ctx, s)
		}
		return nil
	})

	if failure != nil {
		result.Problem = failure
		return s.conn.Send(message)
	}
	return err
}

// judge authorizes and decodes a guess, which the pipeline and call do for a request, and passes it to api.judge.
func (s *socket) judge(ctx context.Context, in *rest.Submit) (*rest.Submission, *view.Submission, error) {
	began := time.Now()
	session, err := s.authorize(ctx)
	if err != nil {
		if outcomeOf(err) != outcomeRejected { // see call.Failed
			s.submitted(nil, err, time.Since(began))
		}
		return nil, nil, err
	}

	guess := new(rest.NewSubmission)
	if err := s.api.guesses.Decode(in.Guess, guess); err != nil {
		return nil, nil, err
	}
	guess.Address = s.address

	response, recorded, err := s.api.judge(ctx, session, in.Key, guess, s.submitted)
	return response, recorded, session.Recheck(ctx, err)
}

// submitted counts a guess in the metrics.
func (s *socket) submitted(recorded *view.Submission, err error, took time.Duration) {
	s.api.metrics.submitted(recorded, err, false, took)
}

// authorize opens the session of a guess.
//
// A team's token stays authentic until a key is retired or its hunt is deleted. Authorize rejects it if the hunt is in
// the trash or suspended, and the partition if it is revoked. Any other token may expire, and is looked up again.
func (s *socket) authorize(ctx context.Context) (_ *access.Session, err error) {
	request := s.request
	switch {
	case request.Who.IsTeam():
		err = cmp.Or(s.stream.checkToken(ctx), s.api.game.Access.CheckTeamsHuntExists(request.Who))
	case auth.IsSession(s.token): // a session may write only with the checks of a request
		err = errNotAToken
	default:
		request.Who, err = s.api.authenticator.Authenticate(ctx, s.token)
	}
	if err != nil {
		return nil, err
	}
	return s.api.game.Access.Authorize(ctx, request)
}
