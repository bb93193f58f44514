package engine

import (
	"context"
	"sync"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// Tasks runs goroutines that must end with their node. It is safe for concurrent use.
type Tasks struct {
	node context.Context

	mu      sync.Mutex
	waiting bool // Wait has been called, so running must not grow
	running sync.WaitGroup
}

// NewTasks returns the tasks of a node, whose context ends when it stops.
func NewTasks(node context.Context) *Tasks { return &Tasks{node: node} }

// Go runs a task in a new goroutine, whose context ends with ctx or with the node.
func (t *Tasks) Go(ctx context.Context, task func(context.Context)) {
	run := func() {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(t.node, cancel)()
		task(ctx)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting {
		// A request can arrive after the node has stopped, and may wait for this task. It therefore
		// still runs, and is canceled at once.
		go run()
		return
	}
	t.running.Go(run)
}

// RunTask calls a task of Engine.Go with an account of its own, because it outlives the request that has started it.
func RunTask(ctx context.Context, e Engine, hunt fsm.HuntID, task func(context.Context)) {
	if hunt == "" {
		task(admission.WithAccount(ctx, nil))
		return
	}

	holder := admission.Holder{Tenant: e.Metadata().State().Tenant(hunt), Hunt: hunt}
	e.Turns().RunInBackground(ctx, holder, new(NewWatch(e.Metadata(), hunt, "")), task)
}

// Wait blocks until the tasks have returned. The node's context must have ended.
func (t *Tasks) Wait() {
	t.mu.Lock()
	t.waiting = true
	t.mu.Unlock()
	t.running.Wait()
}
