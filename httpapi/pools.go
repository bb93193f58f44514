package httpapi

import (
	"context"
	"net/http"
	"sync"
	"time"

	"cairn/cluster/admission"
)

const (
	// maxAuthorizing bounds the requests whose token is being checked.
	maxAuthorizing = admission.MaxLimit + admission.MaxQueued
	// maxBatches bounds the buffered batches larger than bufferedShare. Each holds up to
	// rest.MaxBatch bytes.
	maxBatches = 8
	// A transfer of media holds an open file and about 100 KiB, for as long as the client needs.
	maxPhotoUploads = 1024
	maxFileUploads  = 16
	maxDownloads    = 4096
	// maxArchives bounds the exports and imports of archives. An import holds a temporary file.
	maxArchives = 4

	// smallBody is the size from which a response counts as large.
	smallBody = 16 << 10
	// maxResponseBytes bounds the large responses being written.
	maxResponseBytes = 256 << 20
)

// pools bounds what HTTP requests occupy, and shares it fairly; see admission.Pool. A request has a
// lease of authorizing until its caller is known, then one of requests until it ends, and one of each
// other pool whose resource it uses.
type pools struct {
	authorizing, requests    *admission.Pool
	events                   *admission.Pool
	documents, encoding      *admission.Pool // of hunts
	streams, batches         *admission.Pool
	photos, files, downloads *admission.Pool
	archives, imports        *admission.Pool
	responses                *admission.Pool // in bytes
}

func newPools(cfg Config) *pools {
	pool := func(name string, size int, wait time.Duration) *admission.Pool {
		return admission.NewPool(admission.PoolConfig{Name: name, Size: size, Wait: wait, Rejected: cfg.Rejected})
	}
	// The large pools are full only when the node is overloaded, and reject at once. The
	// small pools fill in normal use. A stream waits as long as the lines that it carries.
	return &pools{
		authorizing: pool("new requests", maxAuthorizing, 0),
		requests:    pool("requests", cfg.MaxRequests, 0),
		events:      pool("event streams", cfg.MaxEventStreams, 0),
		responses:   pool("large responses", maxResponseBytes, 0),
		documents:   pool("hunt uploads", cfg.MaxUploads, admission.MaxWait),
		encoding:    pool("reads of large hunts", 1, MaxTimeout),
		streams:     pool("streams", cfg.MaxStreams, DefaultTimeout),
		batches:     pool("large batches", maxBatches, admission.MaxWait),
		photos:      pool("photo uploads", maxPhotoUploads, admission.MaxWait),
		files:       pool("file uploads", maxFileUploads, admission.MaxWait),
		downloads:   pool("downloads", maxDownloads, admission.MaxWait),
		archives:    pool("exports and imports of archives", maxArchives, admission.MaxWait),
		imports:     pool("imports", maxImports, admission.MaxWait),
	}
}

// leases is what one request holds. It is separate from call, which an event stream outlives.
type leases struct {
	// Only the request's goroutine uses these.
	request *admission.Lease // of pools.requests
	others  []*admission.Lease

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
func (c *call) hold(ctx context.Context, p *admission.Pool, units int) error {
	lease, err := p.Acquire(ctx, admission.Claim{Holder: c.holder, Units: units, Displace: c.displace})
	if err != nil {
		return err
	}
	c.leases.others = append(c.leases.others, lease)
	return nil
}

// acquire is hold for one unit of a pool of long requests. Those may outlast c.ctx, so a
// displacement also cancels the context of c.r.
func (c *call) acquire(p *admission.Pool) error {
	ctx, cancel := context.WithCancel(c.r.Context()) // net/http cancels the parent when the handler returns
	c.r = c.r.WithContext(ctx)
	abort := c.leases.abort
	c.leases.onDisplace(func() {
		abort()
		cancel()
	})
	return c.hold(c.ctx, p, 1)
}

// admit takes the leases that the route of an authorized request needs.
func (c *call) admit() error {
	// Anonymous clients at one address cannot be told apart, so their oldest request yields.
	claim := admission.Claim{Holder: c.holder, Displace: c.displace, Replace: c.principal == nil}
	lease, err := c.pools.requests.Acquire(c.ctx, claim)
	if err != nil {
		return err
	}
	c.leases.request = lease
	c.leases.pin(connOf(c.r))
	if c.route.TakesDocument() {
		return c.acquire(c.pools.documents)
	}
	if c.route.Batch {
		return c.acquire(c.pools.streams)
	}
	return nil
}

// reserveResponse accounts for a response of size bytes. It returns Overloaded for a read that
// exceeds the caller's share. The response to a write is never withheld.
func (c *call) reserveResponse(size int) error {
	if size < smallBody {
		return nil
	}
	err := c.hold(c.ctx, c.pools.responses, size)
	if !c.isRead() {
		return nil
	}
	return err
}

func (c *call) isRead() bool { return c.r.Method == http.MethodGet || c.r.Method == http.MethodHead }
