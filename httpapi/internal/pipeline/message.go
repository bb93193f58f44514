package pipeline

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// MessageRoute is an operation that a client can also call with a message on a socket.
type MessageRoute struct {
	*rest.Operation
	observe func(status int, took time.Duration)
}

// MessageRoute returns the route for the messages of an operation that writes. They share the metrics of its requests.
func (p *Pipeline) MessageRoute(op *rest.Operation) *MessageRoute {
	return &MessageRoute{op, p.requestObserver(&Route{Operation: op})}
}

// Decode reads the body of a message into v, as strictly as that of a request.
func (rt *MessageRoute) Decode(body []byte, v any) error {
	if int64(len(body)) > rt.MaxBody {
		return TooLarge(rt.MaxBody)
	}
	return DecodeStrict(body, v)
}

// Serve calls handle for a message with an idempotency key, and returns the problem if that fails. The message has the
// rate limit, turns, deadline, trace, metrics and log of a request. It needs no lease, because the socket holds
// one and serves one message at a time.
func (s *Socket) Serve(rt *MessageRoute, handle func(context.Context) error) (failure *rest.Problem) {
	began := time.Now()
	account := new(admission.Account)
	account.Work.SetCaller(s.work)
	account.Memory.Bind(s.pipeline.pools.responses, s.holder, s.work, s.displace)
	defer account.Memory.Close()

	ctx, cancel := context.WithTimeout(admission.WithAccount(context.Background(), account), DefaultTimeout)
	defer cancel()
	ctx, span := s.pipeline.tracer.startMessage(admission.WithWaited(ctx, s.client.waited()), rt.Operation)
	log := func() *slog.Logger {
		return withTrace(s.pipeline.cfg.Logger.With("request", s.request, "method", rt.Method, "route", rt.Path), span)
	}

	err := s.Charge()
	if err == nil {
		err = s.inTurn(ctx, &account.Work, handle)
	}

	status := http.StatusOK
	if err != nil {
		failure = problemOf(err, log)
		adviseSameKey(failure, fsm.KindOf(err))
		status = failure.Status
	}

	took := time.Since(began)
	rt.observe(status, took)
	endSpan(span, rt.Operation, status, s.request)
	s.pipeline.slow.observe(log, rt.Operation, status, took)
	if s.pipeline.cfg.Logger.Enabled(ctx, slog.LevelDebug) {
		log().Debug("message", "status", status, "took", took, "role", s.principal.Role)
	}
	return failure
}

// inTurn calls handle in a turn of the socket's party.
func (s *Socket) inTurn(ctx context.Context, work *admission.Work, handle func(context.Context) error) error {
	if err := work.Begin(ctx, s.pipeline.turnsOf(s.party), s.party, nil); err != nil {
		return err
	}
	defer work.Pause()
	return handle(ctx)
}

// Charge is Call.Charge for a message. Serve calls it, so it is needed only for other messages. It returns nil or
// RateLimited.
func (s *Socket) Charge() error {
	limits := s.pipeline.limits.Load()
	policy, key := limits.ofToken(s.principal)
	if policy == nil {
		return nil
	}
	return limits.enforce(policy, policy.limiter.Take(key))
}
