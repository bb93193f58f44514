package engine

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// A panic in the application must stop only the work that has caused it. Every goroutine that runs the application
// therefore either begins in Contain, or belongs to a Group, which passes a panic on to the goroutine that waits.

// ErrPanicked is the error of work that has ended with a panic.
var ErrPanicked = fsm.Errorf(fsm.Internal, `the request has met a bug; search the logs of all nodes for "panic"`)

// Contain returns the error of f. If the application panics in f, it logs that and returns ErrPanicked. hunt is for
// the log, and may be empty.
//
// A panic inside the engine or the store continues, even if f has called them: all hunts share their state and locks.
func Contain(log *slog.Logger, hunt fsm.HuntID, f func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			p := applicationPanic(cause)
			log.Error("panic in the game service", "hunt", hunt, "err", p.cause, "stack", p.stack)
			err = ErrPanicked
		}
	}()
	return f()
}

// Completes is Contain for a function without an error. It reports whether f has returned.
func Completes(log *slog.Logger, hunt fsm.HuntID, f func()) bool {
	return Contain(log, hunt, func() error {
		f()
		return nil
	}) == nil
}

// Group is an errgroup.Group in which a panic counts as an error until Wait, which then panics. Each task takes
// a turn of its own for the work that has started it. The zero value is ready.
type Group struct {
	own         errgroup.Group
	withContext *errgroup.Group // if it is set, it replaces own
	panicked    atomic.Pointer[caughtPanic]
}

// NewGroup returns a group, and a context that ends at its first error or with Wait.
func NewGroup(ctx context.Context) (*Group, context.Context) {
	tasks, ctx := errgroup.WithContext(ctx)
	return &Group{withContext: tasks}, ctx
}

func (g *Group) tasks() *errgroup.Group { return cmp.Or(g.withContext, &g.own) }

// SetLimit makes Go block while n tasks are running.
func (g *Group) SetLimit(n int) { g.tasks().SetLimit(n) }

// Go runs a task in a new goroutine, as a part of the work of ctx.
func (g *Group) Go(ctx context.Context, task func() error) {
	work := admission.WorkOf(ctx)
	run := func() (err error) {
		defer work.Resume().Pause()
		defer func() {
			if cause := recover(); cause != nil {
				g.panicked.CompareAndSwap(nil, applicationPanic(cause))
				err = ErrPanicked
			}
		}()
		return task()
	}

	if !g.tasks().TryGo(run) { // it is at its limit
		defer work.Pause().Resume()
		g.tasks().Go(run)
	}
}

// Wait blocks until all tasks have ended, and returns the first error.
func (g *Group) Wait(ctx context.Context) error {
	defer admission.Pause(ctx).Resume()
	err := g.tasks().Wait()
	if p := g.panicked.Load(); p != nil {
		panic(p)
	}
	return err
}

// caughtPanic carries a panic with its original stack to another goroutine.
type caughtPanic struct {
	cause any
	stack string
}

func (p *caughtPanic) String() string { return fmt.Sprintf("%v\n%s", p.cause, p.stack) }

// applicationPanic describes the panic that its caller has just recovered, or continues a panic of the engine.
func applicationPanic(cause any) *caughtPanic {
	if p, ok := cause.(*caughtPanic); ok {
		return p
	}

	origin := panicOrigin()
	for _, prefix := range []string{"cairn/cluster.", "cairn/cluster/internal/", "cairn/store"} {
		if strings.HasPrefix(origin, prefix) {
			panic(cause)
		}
	}
	return &caughtPanic{cause, string(debug.Stack())}
}

// panicOrigin returns the name of Cairn's innermost function at the time of the current panic.
func panicOrigin() (function string) {
	var callers [128]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()

		// Deferred calls run on top of the panicking stack, and may panic again. The first panic is the deepest.
		if frame.Function == "runtime.gopanic" {
			function = ""
		} else if function == "" && strings.HasPrefix(frame.Function, "cairn/") {
			function = frame.Function
		}
	}
	return function
}
