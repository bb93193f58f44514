package transport

import (
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
)

const (
	// handshakeTimeout bounds the time from dialing or accepting to the ready frame.
	handshakeTimeout = 5 * time.Second
	// acceptRetry is the delay after a failed Accept.
	acceptRetry = 100 * time.Millisecond
)

// Handler serves one request in its own goroutine, so requests on one connection are concurrent
// and unordered. ctx is done at the caller's deadline, when the caller cancels, or when the
// connection or the Link closes. body is valid only until the handler returns, and the result is
// not retained after it is written. An error is sent as the *fsm.Error in its chain.
type Handler func(ctx context.Context, from fsm.NodeID, kind uint8, group uint32, body []byte) ([]byte, error)

// StreamHandler serves an inbound stream in its own goroutine. The stream is closed when the
// handler returns, or by Close or Drop. A read returns io.EOF only if the peer closed the stream
// cleanly; a truncated stream yields another error.
type StreamHandler func(from fsm.NodeID, kind uint8, group uint32, c net.Conn)

// JoinHandler serves one join request of at most 16 KiB with a response of at most 1 MiB. The
// client has proved only that it holds the private key of pub, an ECDSA P-256 key. ctx is done
// after ten seconds.
type JoinHandler func(ctx context.Context, remote string, pub *ecdsa.PublicKey, req []byte) ([]byte, error)

// Dialer opens a connection to addr. ctx bounds the dial.
type Dialer func(ctx context.Context, addr string) (net.Conn, error)

// Config configures a Link.
type Config struct {
	// Credentials authenticate this node.
	Credentials Credentials
	// Listener accepts connections from other nodes. The Link closes it.
	Listener net.Listener
	// Resolve returns a node's address. It is called for every dial and must not block.
	Resolve func(fsm.NodeID) (addr string, ok bool)
	// Dial opens connections. Nil means DialTCP.
	Dial Dialer
	// Member reports whether connections to and from a node are allowed. It is called for every
	// new connection and must not block. Nil allows every certificate of the cluster. Call Drop
	// when the result for a node becomes false.
	Member func(fsm.NodeID) bool
	// OwnsID binds node ids to keys, so that the CA's key does not suffice to impersonate a node.
	// Nil accepts any id in a valid certificate.
	OwnsID Ownership
	// Exchanger resolves rejections of certificates. It requires OwnsID. Nil disables it.
	Exchanger Exchanger
	// Now is the clock by which peers' certificates expire. Nil means time.Now.
	Now func() time.Time
	// ProbeKinds are the kinds of liveness probes. They may exceed the limit on calls in flight,
	// so that they get through a saturated connection.
	ProbeKinds []uint8
	// Patience returns the time by which the keepalives wait longer; see clock.Patience. Nil means none.
	Patience func() time.Duration
	// Events receives connection events.
	Events EventListener
}

// WithDefaults returns c with defaults for its optional fields.
func (c Config) WithDefaults() Config {
	if c.Dial == nil {
		c.Dial = DialTCP
	}
	if c.Member == nil {
		c.Member = func(fsm.NodeID) bool { return true }
	}
	if c.OwnsID == nil {
		c.OwnsID = ownsAny
		c.Exchanger = nil // an exchange authenticates a peer by OwnsID alone
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Patience == nil {
		c.Patience = func() time.Duration { return 0 }
	}

	c.Events = c.Events.withDefaults()
	return c
}

// Handlers receive what other nodes send to a Link. They are passed to Serve, because they usually need the Link.
type Handlers struct {
	// Handle serves calls. Nil rejects them.
	Handle Handler
	// HandleStream serves streams. Nil closes them.
	HandleStream StreamHandler
	// Join serves join requests. Nil rejects them.
	Join JoinHandler
	// Secret serves the nodes that prove the shared secret. The zero value rejects them.
	Secret SecretServer
	// Reject returns the error for a peer that connected and is not a Member. The peer sees
	// Forbidden as ErrNotMember and NotFound as ErrUnlisted. It must not block or return nil. A
	// nil Reject always returns Forbidden.
	Reject func(fsm.NodeID) error
	// Closed, if set, is called when a connection to or from a node has ended. It must not block.
	Closed func(fsm.NodeID)
}

func (h Handlers) withDefaults() *Handlers {
	if h.Reject == nil {
		h.Reject = func(fsm.NodeID) error { return errNotMember }
	}

	if h.Handle == nil {
		h.Handle = func(context.Context, fsm.NodeID, uint8, uint32, []byte) ([]byte, error) {
			return nil, fsm.Errorf(fsm.Unavailable, "this node does not serve calls yet")
		}
	}
	if h.HandleStream == nil {
		h.HandleStream = func(fsm.NodeID, uint8, uint32, net.Conn) {}
	}
	if h.Join == nil {
		h.Join = func(context.Context, string, *ecdsa.PublicKey, []byte) ([]byte, error) {
			return nil, fsm.Errorf(fsm.Unavailable,
				"this node does not accept join requests yet: try again, or use another address")
		}
	}
	if h.Closed == nil {
		h.Closed = func(fsm.NodeID) {}
	}
	return &h
}

// Validate checks the required fields and the credentials.
func (c Config) Validate() error {
	if c.Listener == nil || c.Resolve == nil {
		return fsm.Errorf(fsm.Invalid, "a link needs a Listener and Resolve")
	}
	return c.Credentials.Validate()
}

// resolveTimeout is how long DialTCP waits for DNS before it falls back to the last known address.
// Otherwise an unresponsive first name server would use up the timeout of every dial.
const resolveTimeout = 1500 * time.Millisecond

// lastResolved caches the IP address that each address last resolved to. A stale entry is safe,
// because the peer is authenticated.
var lastResolved sync.Map // string to string

// DialTCP is the default Dialer.
func DialTCP(ctx context.Context, addr string) (net.Conn, error) {
	if last, known := lastResolved.Load(addr); known && !resolves(ctx, addr) {
		addr = last.(string)
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	lastResolved.Store(addr, conn.RemoteAddr().String())
	return conn, nil
}

// resolves reports whether DNS responds for addr within resolveTimeout. An error such as "no such host" counts as a
// response. An IP address needs no lookup, and yields true.
func resolves(ctx context.Context, addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil || net.ParseIP(host) != nil {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	_, err = net.DefaultResolver.LookupHost(ctx, host)
	return err == nil || ctx.Err() == nil
}

// Link is a node's endpoint for communication with all other nodes. It is safe for concurrent use.
type Link struct {
	conf  Config
	id    atomic.Pointer[identity]
	conns *registry
	joins *joinLimiter

	handlers atomic.Pointer[Handlers] // the defaults until Serve

	ctx    context.Context // parent of all handler and dial contexts; canceled by Close
	cancel context.CancelFunc
	wg     sync.WaitGroup // every goroutine of the Link
	sent   traffic

	mu     sync.Mutex
	peers  map[fsm.NodeID]*peer
	closed bool
}

// Sent returns the number of frames and bytes queued for other nodes so far, excluding streams and
// TLS overhead.
func (l *Link) Sent() (frames, bytes uint64) { return l.sent.frames.Load(), l.sent.bytes.Load() }

// Keepalives returns the part of Sent that is pings and their responses.
func (l *Link) Keepalives() (frames, bytes uint64) {
	frames = l.sent.keepalives.Load()
	return frames, frames * headerSize
}

// Writes returns the number of writes that carried the frames of Sent.
func (l *Link) Writes() uint64 { return l.sent.writes.Load() }

// New returns a Link that owns conf.Listener. Calls can be made immediately, but connections are
// accepted only in Serve.
func New(conf Config) (*Link, error) {
	conf = conf.WithDefaults()
	if err := conf.Validate(); err != nil {
		return nil, err
	}
	l := &Link{conf: conf, conns: newRegistry(), joins: newJoinLimiter(time.Now()), peers: map[fsm.NodeID]*peer{}}
	if err := l.SetCredentials(conf.Credentials); err != nil {
		return nil, err
	}
	l.handlers.Store(Handlers{}.withDefaults())
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l, nil
}

// SetCredentials replaces the credentials for new connections. Open connections are not affected. A node calls it when
// it renews its certificate or the cluster's keys are rotated. Invalid credentials yield an error, and change nothing.
func (l *Link) SetCredentials(c Credentials) error {
	id, err := c.identity()
	if err != nil {
		return err
	}
	id.now = l.conf.Now
	id.owns = l.conf.OwnsID
	l.id.Store(id)
	return nil
}

// Serve accepts connections until Close, and then returns nil. Accept errors, such as too many
// open files, are reported and retried. It returns an error only if the listener is closed by
// other code.
func (l *Link) Serve(h Handlers) error {
	l.handlers.Store(h.withDefaults())
	if !l.enter() {
		return nil
	}
	defer l.wg.Done()

	for {
		raw, err := l.conf.Listener.Accept()
		switch {
		case err == nil:
			l.wg.Go(func() { l.accept(raw) })
		case l.isClosed():
			return nil
		case errors.Is(err, net.ErrClosed):
			return err
		default:
			l.conf.Events.AcceptFailed(err)
			delay.Sleep(l.ctx, acceptRetry)
		}
	}
}

// Close closes the listener and all connections and streams, cancels all handlers, and waits for
// every goroutine of the Link. Calls in flight return ErrLost or ErrUnsent. It must not be called
// from a handler.
func (l *Link) Close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	l.conf.Listener.Close()
	// Close the connections first, so that a handler's cancellation error cannot reach the caller
	// as a response.
	l.conns.close()
	l.cancel()
	l.wg.Wait()
}

func (l *Link) isClosed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.closed
}

// Drop closes every connection and stream to and from a node. Call it after Config.Member has started to reject the
// node. A connection that is being opened at that moment is then either closed by Drop or rejected by Member.
func (l *Link) Drop(node fsm.NodeID) {
	l.conns.closeNode(node)
}

// enter adds the caller to the Link's wait group and returns true, after which the caller must call wg.Done. It returns
// false if the Link is closed. A goroutine that is already counted may add further goroutines to the group directly.
func (l *Link) enter() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	l.wg.Add(1)
	return true
}

// Call sends a request to a node and returns the response, which the caller owns. Concurrent calls
// share one connection and are unordered. body is not retained, and kind and group are passed to
// the remote handler, whose context ends with ctx. Without a response, the error wraps ErrUnsent
// or ErrLost.
//
// Requests and responses are limited to MaxBody (TooLarge), and calls in flight to one node to
// maxCalls (Overloaded).
func (l *Link) Call(ctx context.Context, node fsm.NodeID, kind uint8, group uint32, body []byte) ([]byte, error) {
	if len(body) > MaxBody {
		return nil, fsm.Errorf(fsm.TooLarge, "a request between nodes of %d bytes is over the limit of %d",
			len(body), MaxBody)
	}

	p, err := l.peer(node)
	if err != nil {
		return nil, unsent(err)
	}
	c, err := p.connect(ctx)
	if err != nil {
		return nil, unsent(err)
	}

	limit := maxCalls
	if slices.Contains(l.conf.ProbeKinds, kind) {
		limit += spareCalls
	}
	return c.call(ctx, kind, group, body, limit)
}

// CallAt is like Call for group 0, but uses a new connection to addr and limits the response to
// MaxJoinResponse bytes. The peer must have node's certificate but need not be a Member, so that a
// stale member list can be refreshed.
func (l *Link) CallAt(ctx context.Context, node fsm.NodeID, addr string, kind uint8, body []byte) ([]byte, error) {
	tc, err := l.dialReady(ctx, addr, l.id.Load().clientTLS(protoNode, node))
	if err != nil {
		if err = l.repairCredentials(ctx, node, addr, err); err == nil {
			tc, err = l.dialReady(ctx, addr, l.id.Load().clientTLS(protoNode, node))
		}
	}
	if err != nil {
		return nil, err
	}
	return roundTrip(ctx, tc, header{typ: typeRequest, kind: kind}, body)
}

// dialReady opens a connection for a single request, and waits until the peer has accepted this node with a ready
// frame. The caller must close the connection, which Drop and Close do not know. The errors wrap ErrUnsent.
func (l *Link) dialReady(ctx context.Context, addr string, conf *tls.Config) (*tls.Conn, error) {
	tc, err := dialTLS(ctx, l.conf.Dial, addr, conf)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { tc.NetConn().Close() })()
	if err := awaitReady(tc); err != nil {
		tc.NetConn().Close()
		return nil, unsent(preferCtxErr(ctx, err))
	}
	return tc, nil
}

// peer returns the dialing state of a node, and creates it if necessary. It returns errNoAddress for a new node whose
// address is unknown, so the number of states is bounded by the number of past and present members.
func (l *Link) peer(node fsm.NodeID) (*peer, error) {
	if p, err := l.known(node); p != nil || err != nil {
		return p, err
	}
	if _, ok := l.conf.Resolve(node); !ok { // a callback, so called without the lock
		return nil, errNoAddress
	}

	// Another call may have created the state meanwhile.
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.peers[node]
	if p == nil {
		p = &peer{link: l, node: node}
		l.peers[node] = p
	}
	return p, nil
}

// known returns the dialing state of a node, or nil if the node has not been called yet. It returns errClosed if the
// Link is closed.
func (l *Link) known(node fsm.NodeID) (*peer, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, errClosed
	}
	return l.peers[node], nil
}
