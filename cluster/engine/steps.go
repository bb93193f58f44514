package engine

import (
	"context"
	"errors"
	"sync"
	"time"
)

// WithStepTimeout is context.WithTimeout for work that grows with a hunt, such as a scan of all its teams. No fixed
// time suits both ten teams and a million, so each call of StepDone restarts the timeout. Work that is stuck therefore
// ends as soon as any other request would, and work that advances ends after total.
//
// Unlike that of other contexts, the Deadline moves: it is the end of the current step.
func WithStepTimeout(parent context.Context, timeout, total time.Duration) (context.Context, context.CancelFunc) {
	whole, cancelWhole := context.WithTimeout(parent, total)
	ended, end := context.WithCancelCause(whole)

	c := &stepContext{Context: whole, ended: ended, timeout: timeout, deadline: time.Now().Add(timeout)}
	c.timer = time.AfterFunc(timeout, func() { end(context.DeadlineExceeded) })

	// Contexts that derive from a standard context need no goroutine each.
	ctx, cancel := context.WithCancel(c)
	return ctx, func() {
		cancel()
		c.timer.Stop()
		cancelWhole()
	}
}

// StepDone reports that a loop has finished with some teams for good, which gives the next ones the whole timeout of
// WithStepTimeout. A retry is no step. StepDone does nothing in any other context.
func StepDone(ctx context.Context) {
	c, ok := ctx.Value(stepKey{}).(*stepContext)
	if !ok || c.Err() != nil {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.deadline = time.Now().Add(c.timeout)
	c.timer.Reset(c.timeout)
	c.stepped = true
}

// Advances reports whether the work of a context has done a step, and has not ended.
func Advances(ctx context.Context) bool {
	c, ok := ctx.Value(stepKey{}).(*stepContext)
	if !ok || c.Err() != nil {
		return false
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stepped
}

// CountSteps is for the implementations of Engine.Scatter. A caller that queries a partition again after a success
// is scanning it, so the result calls StepDone then.
func CountSteps(ctx context.Context, read ReadFunc) ReadFunc {
	scanning := false
	return func(query []byte) ([]byte, Staleness, error) {
		if scanning {
			StepDone(ctx)
		}
		resp, age, err := read(query)
		scanning = err == nil
		return resp, age, err
	}
}

type stepKey struct{}

// stepContext does not embed ended, because the contexts that derive from it would then report a timeout as Canceled.
// The scheduler would take that for a client that has left.
type stepContext struct {
	context.Context
	ended   context.Context
	timeout time.Duration
	timer   *time.Timer

	mu       sync.Mutex
	deadline time.Time
	stepped  bool
}

func (c *stepContext) Deadline() (time.Time, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if end, _ := c.Context.Deadline(); end.Before(c.deadline) {
		return end, true
	}
	return c.deadline, true
}

func (c *stepContext) Done() <-chan struct{} { return c.ended.Done() }

// AfterFunc is called by package context.
func (c *stepContext) AfterFunc(f func()) (stop func() bool) { return context.AfterFunc(c.ended, f) }

func (c *stepContext) Err() error {
	err := c.ended.Err()
	if err != nil && errors.Is(context.Cause(c.ended), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}

func (c *stepContext) Value(key any) any {
	if key == (stepKey{}) {
		return c
	}
	return c.Context.Value(key)
}
