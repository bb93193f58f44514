package httpapi

import (
	"context"
	"io"
	"time"

	"cairn/cluster/engine"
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

// whileAllowed returns a context whose workers are killed once the request's hunt is deleted, or its caller has lost
// access, as by a suspension.
func (c *call) whileAllowed(ctx context.Context) context.Context {
	meta := c.game.Metadata()
	ref := c.session.Ref()
	before, hasHunt := meta.State().Hunt(ref.ID)
	checkAccess := c.accessCheck()

	return worker.WithCheck(ctx, func(ctx context.Context) error {
		h, exists := meta.State().Hunt(ref.ID)
		trashedSince := exists && h.InTrash() && !before.InTrash()
		deleted := !exists || h.Incarnation != before.Incarnation || trashedSince
		if hasHunt && deleted {
			return fsm.Errorf(fsm.NotFound, "hunt %s was deleted during the request", ref.ID)
		}

		// This is not the request's goroutine, so a panic here would stop the node.
		return engine.Contain(c.api.Logger, ref.ID, func() error { return checkAccess(ctx) })
	})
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
	return context.WithTimeout(c.whileAllowed(c.R.Context()), timeout)
}
