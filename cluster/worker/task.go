// Package worker converts what users supply in a process of its own, which the node can kill.
//
// A goroutine cannot be stopped from outside, and its memory cannot be limited. One mistake in a parser would therefore
// let a small file take a whole node. So the node starts its own program again for each conversion:
//
//	Task.Run ── wait for a slot ── start the program with Flag ──> Main ── the task's function
//	    ^                                                                         │
//	    └────────── output, and then the result or the error ─────────────────────┘
//
// DESIGN.md describes the limits, and how each operating system enforces them.
package worker

import (
	"context"
	"io"
)

// Task is a conversion from In to Out. Both are encoded as CBOR, so only their exported fields reach the other process.
type Task[In, Out any] struct{ task *task }

// task is a Task without its types, which the compiler would copy all code for.
type task struct {
	name      string
	newInput  func() any
	newResult func() any
	convert   func(context.Context, any, Streams) (any, error)
}

// tasks holds all tasks by name. It does not change after the program's initialization.
var tasks = map[string]*task{}

// Define declares a task. It must initialize a package-level variable, so that a worker has the same tasks as its node.
// convert must not modify its input or use any state of the node, and may be called repeatedly for one Run.
func Define[In, Out any](name string, convert func(context.Context, *In, Streams) (*Out, error)) Task[In, Out] {
	if tasks[name] != nil {
		panic("worker: two tasks have the name " + name)
	}
	tasks[name] = &task{
		name:      name,
		newInput:  func() any { return new(In) },
		newResult: func() any { return new(Out) },
		convert:   func(ctx context.Context, in any, s Streams) (any, error) { return convert(ctx, in.(*In), s) },
	}
	return Task[In, Out]{tasks[name]}
}

// Streams are the data of a task that may be too large for a worker's memory.
type Streams struct {
	File   *io.SectionReader // the content of Options.File
	Output io.Writer         // leads to Options.Output
}

// Output is an empty File or Buffer. Both have a limit, and neither waits for a client.
type Output interface {
	io.Writer
	// Reset discards what has been written, for a task that starts again.
	Reset() error
}

// Options are the optional arguments of Task.Run.
type Options struct {
	// File is an upload that the task reads.
	File *File
	// Output receives what the task writes. Its error ends the task.
	Output Output
	// Small lets the node try the task itself, which saves starting a process. The task must have no Streams, and
	// must stop when its context ends. See RequireProcess.
	Small bool
}

// Run runs the task until ctx ends, or for DefaultTimeout if ctx has no deadline. The account of ctx holds the
// memory of the result. A worker is killed once the admission.Checker of that account fails.
//
// Besides those of the task and of the Checker, the errors are:
//   - Overloaded if no worker was started;
//   - ErrTimeout if ctx has ended;
//   - TooLarge if the worker has exceeded its memory, or the result MaxResult;
//   - Internal if the worker has crashed.
func (t Task[In, Out]) Run(ctx context.Context, p *Pool, in *In, o Options) (*Out, error) {
	out, err := p.run(ctx, t.task, in, o)
	if err != nil {
		return nil, err
	}
	return out.(*Out), nil
}

type attemptKey struct{}

// RequireProcess is for a task that finds its input not to be small after all. If the node is trying the task itself,
// it ends ctx, and the task starts again in a worker. Otherwise it does nothing.
func RequireProcess(ctx context.Context) {
	if cancel, inNode := ctx.Value(attemptKey{}).(context.CancelFunc); inNode {
		cancel()
	}
}
