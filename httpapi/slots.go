package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
)

const (
	// maxOperatorRequests bounds the admin requests in progress. They have their own pool,
	// so that an operator can reach a node that is full.
	maxOperatorRequests = 64
	// maxBatches bounds the buffered batches larger than bufferedShare. Each holds up to
	// MaxBatch bytes.
	maxBatches = 8
	// A transfer of media holds an open file and about 100 KiB, for as long as the client needs.
	maxPhotoUploads = 1024
	maxFileUploads  = 16
	maxDownloads    = 4096
	// maxArchives bounds the exports and imports of archives. An import holds a temporary file.
	maxArchives = 4

	// smallBody is the size from which a response counts as large.
	smallBody = 16 << 10
	// maxResponses and maxResponseBytes bound the large responses being written.
	maxResponses     = 1024
	maxResponseBytes = 256 << 20
	// maxAnonymousBytes replaces maxResponseBytes for anonymous reads.
	maxAnonymousBytes = maxResponseBytes / 2
	// anonymousDivisor is the ratio of Config.MaxRequests to the bound on anonymous requests.
	anonymousDivisor = 4
)

// pool is a counting semaphore for one kind of request.
type pool struct {
	held     chan struct{}
	wait     time.Duration // for a free slot
	message  string        // of a rejection
	rejected func(reason string)
}

func (p *pool) tryAcquire() bool {
	select {
	case p.held <- struct{}{}:
		return true
	default:
		return false
	}
}

// acquire takes a slot, or returns Overloaded after p.wait or when ctx ends.
func (p *pool) acquire(ctx context.Context) error {
	if p.tryAcquire() {
		return nil
	}
	select {
	case p.held <- struct{}{}:
		return nil
	case <-time.After(p.wait):
	case <-ctx.Done():
	}
	p.rejected(admission.ReasonQueueFull)
	return admission.Reject(p.message)
}

func (p *pool) release() { <-p.held }

// slots bounds the memory that HTTP requests occupy. These are plain bounds; load is
// controlled by the admission scheduler. The pools are separate so that anonymous
// clients, slow readers and imports cannot exhaust the slots of players.
type slots struct {
	requests, anonymous, operators, streams, uploads, batches, responses *pool
	photos, files, downloads, anonymousDownloads                         *pool // transfers of media
	archives                                                             *pool
	imports                                                              *pool

	responseBytes atomic.Int64 // of the large responses being written
}

func newSlots(cfg Config) *slots {
	newPool := func(kind string, size int, wait time.Duration) *pool {
		return &pool{
			held: make(chan struct{}, size), wait: wait, rejected: cfg.Rejected,
			message: fmt.Sprintf("this node already has %d %s in progress; retry later or on another node", size, kind),
		}
	}
	// The large pools are full only when the node is overloaded, and reject at once. The
	// small pools fill in normal use. A stream waits longest, like the lines that it carries.
	return &slots{
		requests:  newPool("requests", cfg.MaxRequests, 0),
		anonymous: newPool("anonymous requests", max(1, cfg.MaxRequests/anonymousDivisor), 0),
		responses: newPool("large responses", maxResponses, 0),
		operators: newPool("admin requests", maxOperatorRequests, admission.MaxWait),
		uploads:   newPool("hunt uploads", cfg.MaxUploads, admission.MaxWait),
		batches:   newPool("large batches", maxBatches, admission.MaxWait),
		imports:   newPool("imports", maxImports, admission.MaxWait),
		streams:   newPool("streams", cfg.MaxStreams, DefaultTimeout),

		photos:             newPool("photo uploads", maxPhotoUploads, admission.MaxWait),
		files:              newPool("file uploads", maxFileUploads, admission.MaxWait),
		archives:           newPool("exports and imports of archives", maxArchives, admission.MaxWait),
		downloads:          newPool("downloads", maxDownloads, admission.MaxWait),
		anonymousDownloads: newPool("anonymous downloads", maxDownloads/anonymousDivisor, admission.MaxWait),
	}
}

// poolOf returns the pool for the authenticated requests of a route.
func (s *slots) poolOf(rt *route) *pool {
	switch _, document := rt.in.(huntDocument); {
	case document:
		return s.uploads
	case rt.stream:
		return s.streams
	case rt.access == admin:
		return s.operators
	}
	return s.requests
}

// acquireSlot releases the request's slot, if it has one, and takes a slot of p.
func (c *call) acquireSlot(ctx context.Context, p *pool) error {
	c.releaseSlot()
	if err := p.acquire(ctx); err != nil {
		return err
	}
	c.pool = p
	return nil
}

func (c *call) releaseSlot() {
	if c.pool != nil {
		c.pool.release()
		c.pool = nil
	}
}

// reserveResponse accounts for a response of size bytes. A large response moves its
// request to the responses pool, so that a slow reader does not hold a request slot. If
// that pool is full, the request keeps its slot.
//
// It returns Overloaded for a read that exceeds the byte budget, and for an anonymous read
// that finds the pool full. The response to a write is never withheld.
func (c *call) reserveResponse(size int) error {
	s := c.slots
	if size < smallBody || c.pool != s.requests && c.pool != s.anonymous {
		return nil
	}
	anonymousRead := c.pool == s.anonymous && c.isRead()
	budget := int64(maxResponseBytes)
	if anonymousRead {
		budget = maxAnonymousBytes
	}
	c.reservedBytes = int64(size)
	if s.responseBytes.Add(c.reservedBytes) > budget && c.isRead() {
		s.responses.rejected(admission.ReasonQueueFull)
		return admission.Reject(fmt.Sprintf("this node is already sending %d MiB of responses; retry later or on another node", budget>>20))
	}
	if anonymousRead {
		return c.acquireSlot(c.r.Context(), s.responses)
	}
	if s.responses.tryAcquire() {
		c.releaseSlot()
		c.pool = s.responses
	}
	return nil
}

func (c *call) isRead() bool { return c.r.Method == http.MethodGet || c.r.Method == http.MethodHead }

// withoutSlot releases the request's slot while read waits for the body, so that a slow
// sender does not hold one. An upload keeps its slot, which accounts for its memory. The
// error is that of read, or Overloaded.
func (c *call) withoutSlot(read func() error) error {
	p := c.pool
	if p == nil || p == c.slots.uploads || c.r.ContentLength == 0 {
		return read()
	}
	c.releaseSlot()
	if err := read(); err != nil {
		return err
	}
	return c.acquireSlot(c.ctx, p)
}
