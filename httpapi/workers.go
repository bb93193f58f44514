package httpapi

import (
	"context"
	"io"
	"time"

	"cairn/cluster/hunt/input"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
)

// These errors of tasks name the invalid fields of a request.
func init() {
	worker.RegisterError(new(input.FieldError))
	worker.RegisterError(new(problem.InvalidError))
}

// accessCheck returns the function with which long work checks that its caller still has access.
func (c *call) accessCheck() func(context.Context) error {
	if c.Principal.Token == "" { // a key token expires within minutes, which must not end an export
		return func(context.Context) error { return nil }
	}

	check := c.tokenCheck()
	return func(ctx context.Context) error {
		// An election in the controller says nothing about the caller, and does not end the work.
		err := check(ctx)
		if kind := fsm.KindOf(err); err != nil && (kind == fsm.Unauthenticated || kind == fsm.Forbidden) {
			return err
		}
		return nil
	}
}

// receive stores an upload of at most limit bytes in a temporary file, which the caller must close. No worker is
// occupied while the client sends it.
func (c *call) receive(body io.Reader, limit int64, tooLarge error) (*worker.File, error) {
	if c.R.ContentLength > limit {
		return nil, tooLarge
	}
	if err := c.BeginTransfer(); err != nil {
		return nil, err
	}
	if h := c.session.Hunt(); h != nil { // after an edit, only this request keeps that version in memory
		if err := c.Account().Reserve(h.Memory()); err != nil {
			return nil, err
		}
	}

	file, err := c.game.Workers.NewFile(c.Ctx, limit, tooLarge)
	if err != nil {
		return nil, err
	}
	if _, err := io.Copy(file, body); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// afterUpload returns the context for converting a file. The request's timeout starts again, because the upload may
// have taken all of it.
func (c *call) afterUpload(timeout time.Duration) (context.Context, context.CancelFunc) {
	c.Extend(timeout + pipeline.TransferIdle)
	return context.WithTimeout(c.R.Context(), timeout)
}
