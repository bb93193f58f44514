package pipeline

import (
	"context"
	"net/http"
	"runtime"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/httpapi/rest"
)

const (
	// maxAuthorizing bounds the requests whose token is being checked.
	maxAuthorizing = admission.MaxLimit + admission.MaxQueued
	// maxBatches bounds the batches larger than bufferedShare. Each holds up to
	// rest.MaxBatch bytes.
	maxBatches = 8
	// A transfer of media holds an open file and about 100 KiB, for as long as the client needs.
	maxPhotoUploads = 1024
	maxFileUploads  = 16
	maxDownloads    = 4096
	// maxArchives bounds the exports of results, and the exports and imports of archives. An import holds a
	// temporary file.
	maxArchives = 4
	// maxImports bounds the imports in progress. Each holds its file, attachments and response in memory.
	maxImports = 2

	// smallBody is the size from which a response counts as large.
	smallBody = 16 << 10
	// maxResponseBytes bounds the large responses being written.
	maxResponseBytes = 256 << 20
)

// Pools bounds what HTTP requests occupy, and shares it fairly; see admission.Pool. A request has a
// lease of authorizing until its caller is known, then one of requests until it ends, and one of each
// other pool whose resource it uses.
type Pools struct {
	authorizing, requests    *admission.Pool
	Events                   *admission.Pool
	documents, encoding      *admission.Pool // of hunts
	streams, batches         *admission.Pool
	Photos, Files, Downloads *admission.Pool
	Archives, Imports        *admission.Pool
	responses                *admission.Pool // in bytes
	turns                    *admission.Pool // see Call.awaitTurn
}

func newPools(cfg Config) *Pools {
	pool := func(name string, size int, wait time.Duration) *admission.Pool {
		return admission.NewPool(admission.PoolConfig{Name: name, Size: size, Wait: wait, Rejected: cfg.Rejected})
	}
	// The large pools are full only when the node is overloaded, and reject at once. The
	// small pools fill in normal use. A batch waits as long as the lines that it carries.
	return &Pools{
		authorizing: pool("new requests", maxAuthorizing, 0),
		requests:    pool("requests", cfg.MaxRequests, 0),
		Events:      pool("event streams", cfg.MaxEventStreams, 0),
		responses:   pool("large responses", maxResponseBytes, 0),
		documents:   pool("hunt uploads", cfg.MaxUploads, admission.MaxWait),
		encoding:    pool("reads of large hunts", 1, MaxTimeout),
		streams:     pool("streams", cfg.MaxStreams, DefaultTimeout),
		batches:     pool("large batches", maxBatches, admission.MaxWait),
		Photos:      pool("photo uploads", maxPhotoUploads, admission.MaxWait),
		Files:       pool("file uploads", maxFileUploads, admission.MaxWait),
		Downloads:   pool("downloads", maxDownloads, admission.MaxWait),
		Archives:    pool("exports and imports of archives", maxArchives, admission.MaxWait),
		Imports:     pool("imports", maxImports, admission.MaxWait),
		// Without Rejected, because a wait also ends whenever a client cancels a download.
		turns: admission.NewPool(admission.PoolConfig{
			Name: "downloads", Size: turnsPerCPU * runtime.GOMAXPROCS(0), Wait: TransferIdle,
		}),
	}
}

// leases is what one request holds. It is separate from Call, which an event stream outlives.
type leases struct {
	// Only the request's goroutine uses these.
	request *admission.Lease // of pools.requests
	others  []*admission.Lease
	turn    int // bytes that are left of a download's turn

	mu        sync.Mutex
	displaced bool
	abort     func()      // ends the request; nil once it has ended
	conn      *clientConn // nil unless it is pinned
}

// displace ends the request, because another one has taken one of its leases.
func (l *leases) displace() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.displaced = true
	l.unpin()
	if l.abort != nil {
		l.abort()
	}
}

// onDisplace replaces the function that ends the request, and calls it if that is already due.
func (l *leases) onDisplace(abort func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.abort = abort
	if l.displaced {
		abort()
	}
}

func (l *leases) wasDisplaced() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.displaced
}

// pin protects the request's connection from the connection limit. conn may be nil.
func (l *leases) pin(conn *clientConn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if conn != nil && !l.displaced {
		l.conn = conn
		conn.addPins(1)
	}
}

// unpin requires l.mu.
func (l *leases) unpin() {
	if l.conn != nil {
		l.conn.addPins(-1)
		l.conn = nil
	}
}

func (l *leases) release() {
	l.mu.Lock()
	l.abort = nil
	l.unpin()
	l.mu.Unlock()
	l.request.Release()
	for _, lease := range l.others {
		lease.Release()
	}
}

func errDisplaced() error {
	return admission.Reject("this node is full and ended the request for a client with a smaller share; " +
		"retry later or on another node")
}

// hold takes a lease until the request ends, or returns Overloaded.
func (c *Call) hold(ctx context.Context, p *admission.Pool, units int) error {
	lease, err := p.Acquire(ctx, admission.Claim{Holder: c.Holder, Units: units, Displace: c.displace})
	if err != nil {
		return err
	}
	c.leases.others = append(c.leases.others, lease)
	return nil
}

// Acquire takes a lease until the request ends, or returns Overloaded. It may outlast c.Ctx, so a
// displacement also cancels the context of c.R.
func (c *Call) Acquire(p *admission.Pool) error {
	ctx, cancel := context.WithCancel(c.R.Context()) // net/http cancels the parent when the handler returns
	c.R = c.R.WithContext(ctx)
	abort := c.leases.abort
	c.leases.onDisplace(func() {
		abort()
		cancel()
	})
	return c.hold(c.Ctx, p, 1)
}

// admit takes the leases that the route of an authorized request needs.
func (c *Call) admit() error {
	// Anonymous clients at one address cannot be told apart, so their oldest request yields.
	claim := admission.Claim{Holder: c.Holder, Displace: c.displace, Replace: c.Principal == nil}
	lease, err := c.Pools.requests.Acquire(c.Ctx, claim)
	if err != nil {
		return err
	}
	c.leases.request = lease
	c.leases.pin(connOf(c.R))
	if c.Route.MaxBody == rest.MaxHuntBody {
		return c.Acquire(c.Pools.documents)
	}
	if c.Route.Batch {
		return c.Acquire(c.Pools.streams)
	}
	return nil
}

// ReserveResponse accounts for a response of size bytes. It returns Overloaded for a read that
// exceeds the caller's share. The response to a write is never withheld.
func (c *Call) ReserveResponse(size int) error {
	if size < smallBody {
		return nil
	}
	err := c.hold(c.Ctx, c.Pools.responses, size)
	if !c.IsRead() {
		return nil
	}
	return err
}

// IsRead reports whether the method is GET or HEAD.
func (c *Call) IsRead() bool { return c.R.Method == http.MethodGet || c.R.Method == http.MethodHead }
