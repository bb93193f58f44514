package engine

import (
	"context"
	"sync"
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

// Go implements Engine.Go.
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

// Wait blocks until the tasks have returned. The node's context must have ended.
func (t *Tasks) Wait() {
	t.mu.Lock()
	t.waiting = true
	t.mu.Unlock()
	t.running.Wait()
}
