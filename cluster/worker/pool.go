package worker

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/store"
)

const (
	// DefaultTimeout bounds a task whose context has no deadline, and the wait for a worker.
	DefaultTimeout = 60 * time.Second

	// minWorkers leaves a worker for the other tenants, because one tenant may use half of them.
	minWorkers = 2
	// A node gets further workers once each can have ampleMemory. All three are in bytes.
	minMemory   = 96 << 20
	ampleMemory = 512 << 20
	maxMemory   = 1 << 30

	// maxAttempts bounds the small tasks that the node tries itself at once. Further tasks wait. One tenant may have
	// half of them.
	maxAttempts = 4
	// attemptTimeout is the time after which such a task starts again in a worker. Rehearsing a quiz of 200 questions
	// takes a fraction of it, so that an editor's work is not done twice on a slow machine.
	attemptTimeout = time.Second

	// longJob is the time after which a job may have to give up its worker; see Pool.displaceLongJob.
	longJob = 2 * time.Second

	// checkInterval is the time between two checks of a task that is waiting or running.
	checkInterval = 500 * time.Millisecond
)

// Sizes divides the quarter of a node's memory that conversions may take.
type Sizes struct {
	Workers int
	Memory  int64 // bytes of each worker
	Buffers int64 // bytes of inputs and results in the node; see admission.Hold
}

// SizesFor returns the sizes for a node with that many bytes of memory. Zero means unknown, and counts as 2 GiB.
func SizesFor(memory int64) Sizes {
	quarter := cmp.Or(memory, admission.BaseMemory) / 4
	buffers := quarter / 6
	shared := quarter - buffers

	workers := max(min(int(shared/ampleMemory), runtime.GOMAXPROCS(0)), minWorkers)
	return Sizes{
		Workers: workers,
		Memory:  min(max(shared/int64(workers), minMemory), maxMemory),
		Buffers: buffers,
	}
}

// Config configures a Pool. The zero value is valid.
type Config struct {
	// Processes runs tasks in worker processes. The program must then call Main if its first argument is Flag. Without
	// it, tasks run in this process, where nothing stops or measures them. That is for simulations.
	Processes bool
	// Memory is that of the node; see SizesFor.
	Memory int64
	// Logger receives the workers that were ended at a limit. Nil discards them.
	Logger *slog.Logger
	// Rejected is called for each task that gets no worker. It may be nil.
	Rejected func(reason string)
}

// runner executes jobs.
type runner interface {
	// run returns the encoded response and the CPU time that the job took. Once it has returned, the job uses no more
	// memory or CPU time.
	run(ctx context.Context, j job) (response []byte, cpu time.Duration, _ error)
}

// job is one run of a task.
type job struct {
	Options
	task  *task
	input any
}

// Pool shares a node's workers among its tenants. It keeps no idle processes, and is safe for concurrent use.
type Pool struct {
	runner runner
	log    *slog.Logger

	tenants        *admission.TenantLimit // of workers
	workers        *admission.Pool
	tenantAttempts *admission.TenantLimit
	attempts       *admission.Pool // small tasks in the node
	disk           *admission.Pool // the MiB of all Files

	free func(dir string) (uint64, error) // returns the free bytes of a disk; tests replace it

	mu      sync.Mutex
	running []*runningJob // oldest first
}

// runningJob is a job that has a worker.
type runningJob struct {
	began time.Time
	end   context.CancelCauseFunc
}

// NewPool returns the pool of a node.
func NewPool(conf Config) *Pool {
	sizes := SizesFor(conf.Memory)
	limit := func(name string, size int, wait time.Duration) admission.PoolConfig {
		return admission.PoolConfig{Name: name, Size: size, Wait: wait, Rejected: conf.Rejected}
	}

	p := &Pool{
		runner:         inProcess{},
		log:            cmp.Or(conf.Logger, slog.New(slog.DiscardHandler)),
		tenants:        admission.NewTenantLimit(limit("conversions", sizes.Workers/2, DefaultTimeout)),
		workers:        admission.NewPool(limit("conversions", sizes.Workers, DefaultTimeout)),
		tenantAttempts: admission.NewTenantLimit(limit("checks of drafts", maxAttempts/2, DefaultTimeout)),
		attempts:       admission.NewPool(limit("checks of drafts", maxAttempts, DefaultTimeout)),
		disk:           admission.NewPool(limit("temporary files", MaxDisk>>20, 0)),
		free:           store.FreeIn,
	}
	if conf.Processes {
		p.runner = &processes{program: findProgram(), memory: sizes.Memory}
	}
	return p
}

func (p *Pool) run(ctx context.Context, t *task, in any, o Options) (any, error) {
	if o.Small {
		if out, err := p.attempt(ctx, t, in); !errors.Is(err, errNotSmall) {
			return out, err
		}
	}

	ctx, work := admission.PauseWithin(ctx)
	defer work.Resume()
	ctx, stop := supervise(ctx)
	defer stop()
	leave, err := p.tenants.Acquire(ctx, admission.HolderOf(ctx))
	if err != nil {
		return nil, cmp.Or(checkError(ctx), err)
	}
	defer leave()

	for restarted := false; ; restarted = true {
		out, err := p.runInWorker(ctx, job{Options: o, task: t, input: in}, restarted)
		if !errors.Is(err, errDisplaced) {
			return out, err
		}
		if o.Output != nil {
			if err := o.Output.Reset(); err != nil {
				return nil, err
			}
		}
	}
}

var errDisplaced = errors.New("the job has given up its worker")

// runInWorker waits for a worker, and runs a job once. It returns errDisplaced if the job must start again.
func (p *Pool) runInWorker(ctx context.Context, j job, restarted bool) (any, error) {
	lease, err := p.awaitWorker(ctx, restarted)
	if err != nil {
		return nil, cmp.Or(checkError(ctx), err)
	}
	defer lease.Release() // last, so that the memory of the worker that has exited covers decoding its response

	running, end := p.track(ctx)
	response, cpu, err := p.runner.run(running, j)
	end()
	if err != nil && errors.Is(context.Cause(running), errDisplaced) {
		return nil, errDisplaced
	}

	if ctx.Err() != nil {
		err = cmp.Or(checkError(ctx), error(ErrTimeout))
	}
	if err != nil {
		if !errors.Is(ctx.Err(), context.Canceled) { // an editor cancels a check whenever its user goes on typing
			holder := admission.HolderOf(ctx)
			p.log.Warn("a worker did not finish",
				"task", j.task.name, "tenant", holder.Tenant, "hunt", holder.Hunt, "cpu", cpu, "error", err)
		}
		return nil, err
	}

	if err := admission.Hold(ctx, len(response)); err != nil {
		return nil, err
	}
	return decodeResponse(j.task, response)
}

var errNotSmall = errors.New("the task needs a worker")

// attempt runs a small task in the node. It returns errNotSmall if the task must start again in a worker.
func (p *Pool) attempt(parent context.Context, t *task, in any) (any, error) {
	leave, err := p.tenantAttempts.Acquire(parent, admission.HolderOf(parent))
	if err != nil {
		return nil, err
	}
	defer leave()
	lease, err := p.attempts.Acquire(parent, admission.Claim{Holder: admission.HolderOf(parent)})
	if err != nil {
		return nil, err
	}
	defer lease.Release()

	// The task keeps its turn to the end, because its tenant would decide how long it waits for the next with one of
	// the node's few places in hand. Without an account, admission.Yield only reports the end of the context.
	ctx, cancel := context.WithTimeout(admission.WithAccount(parent, nil), attemptTimeout)
	defer cancel()
	out, err := t.convert(context.WithValue(ctx, attemptKey{}, cancel), in, Streams{})

	// A task that stops early may return an incomplete result without an error, such as too few warnings.
	switch {
	case parent.Err() != nil:
		return nil, ErrTimeout
	case ctx.Err() != nil:
		return nil, errNotSmall
	}
	return out, err
}

// awaitWorker waits for a worker. Tenants that wait get one in rotation. A job that has been restarted is known to be
// long, and displaces no other.
func (p *Pool) awaitWorker(ctx context.Context, restarted bool) (*admission.Lease, error) {
	if !restarted {
		defer every(checkInterval, p.displaceLongJob)()
	}
	return p.workers.Acquire(ctx, admission.Claim{Holder: admission.HolderOf(ctx)})
}

// displaceLongJob frees a worker for a job that waits. The size of a file does not say how long it takes, and two
// archives could otherwise keep everyone from printing for minutes.
//
// It ends the newest job that has run for longJob, which loses the least by starting again. The oldest job is never
// ended, so that long jobs finish one after another.
func (p *Pool) displaceLongJob() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := len(p.running) - 1; i > 0; i-- {
		if j := p.running[i]; time.Since(j.began) >= longJob {
			j.end(errDisplaced)
			return
		}
	}
}

// track lists a job as running until end is called, and returns its context.
func (p *Pool) track(parent context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(parent)
	j := &runningJob{began: time.Now(), end: cancel}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running = append(p.running, j)

	return ctx, func() {
		cancel(nil)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.running = slices.DeleteFunc(p.running, func(other *runningJob) bool { return other == j })
	}
}

// failedCheck is the cause of a context that its admission.Checker has ended.
type failedCheck struct{ error }

// checkError returns the error with which its admission.Checker has ended ctx, or nil.
func checkError(ctx context.Context) error {
	failed, _ := errors.AsType[failedCheck](context.Cause(ctx))
	return failed.error
}

// supervise returns a context that has a deadline, and that ends when its admission.Checker fails.
func supervise(parent context.Context) (_ context.Context, stop func()) {
	deadline, hasDeadline := parent.Deadline()
	if !hasDeadline {
		deadline = time.Now().Add(DefaultTimeout)
	}
	limited, cancel := context.WithDeadline(parent, deadline)

	ctx, fail := context.WithCancelCause(limited)
	stopChecks := every(checkInterval, func() {
		if err := admission.WorkOf(ctx).Check(ctx); err != nil {
			fail(failedCheck{err})
		}
	})
	return ctx, func() {
		cancel()
		stopChecks()
	}
}

// every calls f periodically in another goroutine. stop waits for the last call to return.
func every(interval time.Duration, f func()) (stop func()) {
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for ticks := time.Tick(interval); ; {
			select {
			case <-ticks:
				f()
			case <-stopped:
				return
			}
		}
	})
	return func() {
		close(stopped)
		running.Wait()
	}
}
