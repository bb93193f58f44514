package pipeline

import (
	"context"
	"net/http"
	"runtime"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/worker"
)

const (
	// maxAuthorizing bounds the requests whose token is being checked.
	maxAuthorizing = admission.MaxLimit + admission.MaxQueued
	// MaxTransfers bounds the imports, exports, copies and printouts in progress. A transfer that waits for its client
	// holds only a buffer and a temporary file, and reserves the rest. MaxTenantTransfers bounds those of one tenant
	// whose response has not begun. Uploads of more than SmallUpload bytes count separately: they can take long, but
	// need a limit, because their temporary files could fill the disk.
	MaxTransfers       = 256
	MaxTenantTransfers = 4
	SmallUpload        = 1 << 20

	// transferBytes is what a download or a team's upload holds, for as long as its client needs. An organizer's
	// upload holds fileBytes, because it is searched for secrets.
	transferBytes = 128 << 10
	fileBytes     = 1 << 20
	// BatchBytes is what a running batch holds besides its body.
	BatchBytes = 3 << 20
	// streamBytes is the state that one lease of Pools.Events covers. A stream with more takes several.
	streamBytes = 64 << 10
)

// Pools bounds what HTTP requests occupy, and shares it fairly; see admission.Pool. A request has a
// lease of authorizing until its caller is known, then one of requests until it ends, and one of each
// other pool whose resource it uses.
type Pools struct {
	authorizing *admission.Pool // requests whose token is being checked
	requests    *admission.Pool // authorized requests
	Events      *admission.Pool // event streams, sockets and long polls
	buffers     *admission.Pool // inputs and results of conversions, in bytes; see admission.Hold
	streams     *admission.Pool // batches that have arrived
	batches     *admission.Pool // the bodies of batches, in bytes
	Photos      *admission.Pool // uploads by teams
	Files       *admission.Pool // uploads by organizers
	Downloads   *admission.Pool // of media and of the files of a clue's page
	transfers   *admission.Pool // see Call.BeginTransfer
	responses   *admission.Pool // large responses and messages, in bytes
	rounds      *admission.Pool // see Call.awaitRound

	tenantTransfers, tenantUploads *admission.TenantLimit

	unitBytes map[*admission.Pool]int // the most memory that a request holds for one unit
}

func newPools(cfg Config) *Pools {
	const KiB = 1 << 10
	unitBytes := map[*admission.Pool]int{}
	pool := func(name string, size, bytes int, wait time.Duration) *admission.Pool {
		p := admission.NewPool(admission.PoolConfig{Name: name, Size: size, Wait: wait, Rejected: cfg.Rejected})
		unitBytes[p] = bytes
		return p
	}

	// A transfer also holds an open file. A node with more memory has no more of those, so these pools only shrink.
	memory := admission.Memory(cfg.Memory)
	transfers := func(name string, total, each int) *admission.Pool {
		return pool(name, min(memory.Scale(total), total)/each, each, admission.MaxWait)
	}

	// The large pools are full only when the node is overloaded, and reject at once. The
	// small pools fill in normal use. A batch waits as long as the lines that it carries.
	return &Pools{
		authorizing: pool("new requests", maxAuthorizing, 32*KiB, 0),
		requests:    pool("requests", cfg.MaxRequests, 32*KiB+admission.SmallBytes, 0),
		Events:      pool("event streams", cfg.MaxEventStreams, streamBytes, 0),
		responses:   pool("large responses", memory.Scale(admission.ResponseBytes), 1, 0),
		buffers:     pool("large drafts and files", int(worker.SizesFor(cfg.Memory).Buffers), 1, 0),
		streams:     pool("streams", cfg.MaxStreams, BatchBytes, DefaultTimeout),
		batches:     pool("large batches", memory.Scale(admission.BatchBodyBytes), 1, 0),
		Photos:      transfers("photo uploads", admission.PhotoUploadBytes, transferBytes),
		Files:       transfers("file uploads", admission.FileUploadBytes, fileBytes),
		Downloads:   transfers("downloads", admission.DownloadBytes, transferBytes),
		transfers:   pool("imports and exports", MaxTransfers, transferBytes, admission.MaxWait),
		tenantTransfers: admission.NewTenantLimit(admission.PoolConfig{
			Name: "imports and exports", Size: MaxTenantTransfers, Wait: MaxTimeout, Rejected: cfg.Rejected,
		}),
		tenantUploads: admission.NewTenantLimit(admission.PoolConfig{
			Name: "large uploads", Size: MaxTenantTransfers, Wait: MaxTimeout, Rejected: cfg.Rejected,
		}),
		// Without Rejected, because a wait also ends whenever a client cancels a download.
		rounds: admission.NewPool(admission.PoolConfig{
			Name: "downloads", Size: piecesPerCPU * runtime.GOMAXPROCS(0), Wait: TransferIdle,
		}),
		unitBytes: unitBytes,
	}
}

// reserved returns the bytes that all leases stand for.
func (p *Pools) reserved() (bytes int) {
	for pool, unit := range p.unitBytes {
		bytes += pool.Held() * unit
	}
	return bytes
}

// leases is what one request holds. It is separate from Call, which an event stream outlives.
type leases struct {
	// Only the request's goroutine uses these.
	request     admission.Lease // of Pools.authorizing at first, and then of Pools.requests
	others      []*admission.Lease
	endTransfer func() // releases the lease of the tenant's transfers or uploads, once; or nil
	piece       int    // bytes that a transfer may process before it waits for the next round

	account admission.Account
	state   admission.Reservation // further units of Pools.Events; see Call.StreamReservation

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

	if l.endTransfer != nil {
		l.endTransfer()
	}
	l.account.Memory.Close()
	l.account.Buffers.Close()
	l.state.Close()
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
	c.cancelOnDisplace(cancel)
	return c.hold(c.Ctx, p, 1)
}

// BeginTransfer is Acquire for an import, an export, a copy or a printout. Beyond MaxTenantTransfers, it waits until
// c.Ctx ends.
func (c *Call) BeginTransfer() error {
	if c.leases.endTransfer != nil { // a read may be handled twice
		return nil
	}

	limit := c.Pools.tenantTransfers
	if size := c.R.ContentLength; size < 0 || size > SmallUpload {
		limit = c.Pools.tenantUploads
	}
	release, err := limit.Acquire(c.Ctx, c.Holder)
	if err != nil {
		return err
	}
	c.leases.endTransfer = sync.OnceFunc(release)
	return c.Acquire(c.Pools.transfers)
}

// cancelOnDisplace makes a displacement of the request cancel one more context.
func (c *Call) cancelOnDisplace(cancel context.CancelFunc) {
	abort := c.leases.abort
	c.leases.onDisplace(func() {
		abort()
		cancel()
	})
}

// admit takes the leases that the route of an authorized request needs, and its first turn.
func (c *Call) admit() error {
	// Anonymous clients at one address cannot be told apart. If no other holder has a larger share, the new
	// request replaces their oldest, so that one of them cannot lock out the others.
	claim := admission.Claim{Holder: c.Holder, Displace: c.displace, Replace: c.Principal == nil}
	if err := c.Pools.requests.AcquireInto(c.Ctx, &c.leases.request, claim); err != nil {
		return err
	}
	c.leases.pin(connOf(c.R))
	c.bind(&c.Account().Memory, c.Pools.responses)
	c.bind(&c.Account().Buffers, c.Pools.buffers)

	// The lease of the request bounds the queue for turns, and a displacement ends the wait.
	err := c.Account().Work.Begin(c.Ctx, c.pipeline.turnsOf(c.Party), c.Party, c.handler)
	c.computing = err == nil
	return err
}

// bind makes a reservation count against the request's share of a pool.
func (c *Call) bind(r *admission.Reservation, pool *admission.Pool) {
	r.Bind(pool, c.Holder, &c.Account().Work, c.displace)
}

// turnsOf returns the turns that a party takes, or nil.
func (p *Pipeline) turnsOf(party admission.Party) *admission.Turns {
	if party.Kind == "" {
		return nil
	}
	return p.cfg.Turns
}

// endTurn gives the request's turn back for good. It may be called repeatedly.
func (c *Call) endTurn() {
	if c.computing {
		c.computing = false
		c.Account().Work.Pause()
	}
}

// pause gives the request's turn back while it waits for its client.
func (c *Call) pause() *admission.Work { return c.Account().Work.Pause() }

// StreamReservation returns the function with which a stream declares the bytes that it holds between two
// messages. Its error is Overloaded. It does not retain the request. From now on, admission.Pace makes the stream
// wait behind requests.
func (c *Call) StreamReservation() func(bytes int) error {
	if conn := connOf(c.R); conn != nil && conn.paced != nil {
		c.Account().SetPacer(conn.paced.arrivals)
	}

	state := &c.leases.state
	c.bind(state, c.Pools.Events)
	return func(bytes int) error { return state.Set(bytes / streamBytes) } // the stream has a first unit already
}

// IsRead reports whether the method is GET or HEAD.
func (c *Call) IsRead() bool { return c.R.Method == http.MethodGet || c.R.Method == http.MethodHead }
