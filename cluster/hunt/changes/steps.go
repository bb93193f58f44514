package changes

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
)

// Request is what a change needs of its request.
type Request struct {
	Key     string        // idempotency key
	Timeout time.Duration // of each step
}

// maxStep limits a step that visits all teams, and that gets Request.Timeout for each page of them.
const maxStep = time.Hour

// keyOf returns the idempotency key of a part. A team's keys must differ, and several parts may change the same team.
func (r Request) keyOf(part string) string {
	sum := sha256.Sum256([]byte(r.Key + "\n" + part))
	return hex.EncodeToString(sum[:16])
}

// steps runs the steps of a change that has been checked, until one fails.
type steps struct {
	Request
	begun bool // something may have been changed
	err   error
}

// step runs a step whose rejection changes nothing. The end of ctx does not interrupt it.
func (s *steps) step(ctx context.Context, apply func(context.Context) error) {
	if s.err != nil {
		return
	}
	ctx, cancel := engine.WithStepTimeout(context.WithoutCancel(ctx), s.Timeout, maxStep)
	defer cancel()

	s.err = apply(ctx)
	if s.err != nil && s.begun {
		s.err = incomplete(s.err)
	}
	s.begun = true
}

// several is step for several commands, of which some may be applied although another is rejected.
func (s *steps) several(ctx context.Context, apply func(context.Context) error) {
	s.begun = true
	s.step(ctx, apply)
}

// incomplete keeps a client from concluding that nothing has happened. The checks cannot foresee every rejection: the
// storage budget may run out, or a colleague may delete a team meanwhile.
func incomplete(err error) error {
	cause, ok := errors.AsType[*fsm.Error](err)
	if !ok || call.Unconfirmed(err) || cause.Kind.Public().Info().Transient {
		return fsm.Errorf(fsm.OutcomeUnknown,
			"the change may be incomplete: %v; repeat the request with the same Idempotency-Key", err)
	}
	return fsm.Errorf(cause.Kind, "the change has stopped halfway: %s", cause.Message())
}
