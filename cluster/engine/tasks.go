package engine

import (
	"context"
	"math"
	"sync"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// maxTenantJobs limits the tasks of Delegate that one tenant runs at once. Its further tasks wait.
const maxTenantJobs = 16

// Tasks runs goroutines that must end with their node. It is safe for concurrent use.
type Tasks struct {
	node    context.Context
	pending sync.Map // the jobs of Delegate
	jobs    *admission.TenantLimit

	mu      sync.Mutex
	waiting bool // Wait has been called, so running must not grow
	running sync.WaitGroup
}

// NewTasks returns the tasks of a node, whose context ends when it stops.
func NewTasks(node context.Context) *Tasks {
	jobs := admission.PoolConfig{Name: "jobs", Size: maxTenantJobs, Wait: math.MaxInt64}
	return &Tasks{node: node, jobs: admission.NewTenantLimit(jobs)}
}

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

// Delegate implements Engine.Delegate for e.
func (t *Tasks) Delegate(ctx context.Context, e Engine, hunt fsm.HuntID, job any, task func(context.Context)) {
	if _, pending := t.pending.LoadOrStore(job, true); pending {
		return
	}
	e.Go(ctx, hunt, func(ctx context.Context) {
		defer t.pending.Delete(job)
		if release, err := t.jobs.Acquire(ctx, admission.HolderOf(ctx)); err == nil {
			defer release()
			task(ctx)
		}
	})
}

// RunTask calls a task of Engine.Go with an account of its own, because it outlives the request that has started it.
func RunTask(ctx context.Context, e Engine, hunt fsm.HuntID, task func(context.Context)) {
	if hunt == "" {
		task(admission.ForAllTenants(ctx, "a task of no hunt"))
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
