package transport

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"cairn/fsm"
)

// Limits of the join protocol. They are small because the client is unauthenticated.
const (
	MaxJoinRequest  = 16 << 10 // bytes
	MaxJoinResponse = 1 << 20  // bytes
	// joinTimeout bounds one join on both sides, including the handshake.
	joinTimeout = 10 * time.Second
	// maxJoins limits concurrent join requests.
	maxJoins = 8
	// joinBurst and joinRate (per second) configure the token bucket for join requests. It
	// protects the controller, which looks up each token; a 256-bit token cannot be guessed
	// anyway.
	joinBurst = 16
	joinRate  = 4
)

// joinLimiter limits the rate and the concurrency of join requests.
type joinLimiter struct {
	mu     sync.Mutex
	busy   int
	tokens float64
	last   time.Time
}

func newJoinLimiter(now time.Time) *joinLimiter { return &joinLimiter{tokens: joinBurst, last: now} }

// acquire admits a request or returns an error with a retry delay. After a success the caller must
// call release.
func (g *joinLimiter) acquire(now time.Time) *fsm.Error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.tokens = min(joinBurst, g.tokens+joinRate*max(now.Sub(g.last), 0).Seconds())
	g.last = now

	switch {
	case g.busy >= maxJoins:
		return &fsm.Error{Kind: fsm.Overloaded, Msg: "too many concurrent join requests: try again", After: time.Second}
	case g.tokens < 1:
		return &fsm.Error{
			Kind: fsm.RateLimited, Msg: "the rate limit for join requests is exceeded: try again", After: time.Second,
		}
	}

	g.tokens--
	g.busy++
	return nil
}

func (g *joinLimiter) release() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.busy--
}

// serveJoin serves one request from an unauthenticated peer, a node that asks to join the cluster, and closes tc.
// Handlers.Join checks the node's token.
func (l *Link) serveJoin(tc *tls.Conn, remote string) {
	tc.SetDeadline(time.Now().Add(joinTimeout))
	body, err := l.handleJoin(tc, remote)

	resp := header{typ: typeResponse}
	if err == nil && len(body) > MaxJoinResponse {
		err = fsm.Errorf(fsm.TooLarge, "a join response of %d bytes is over the limit of %d",
			len(body), MaxJoinResponse)
	}
	if err != nil {
		l.conf.Events.Rejected(remote, fmt.Errorf("join: %w", err))
		resp.typ = typeError
		body = encodeError(err)
	}
	tc.Write(appendFrame(nil, resp, body)) // the client detects a failed write itself
	tc.Close()
}

// handleJoin reads a join request, checks the client's key and the limits on joins, and returns the result of
// Handlers.Join. It reads the request before it applies a limit, because closing a connection with unread data resets
// it, and the client would not see the reason.
func (l *Link) handleJoin(tc *tls.Conn, remote string) ([]byte, error) {
	req, err := readRequest(tc, MaxJoinRequest)
	if err != nil {
		return nil, err
	}

	// The key comes from the handshake and not from the request, so the client has proved that it holds it.
	var pub *ecdsa.PublicKey
	if certs := tc.ConnectionState().PeerCertificates; len(certs) > 0 {
		pub, _ = certs[0].PublicKey.(*ecdsa.PublicKey)
	}
	if pub == nil || pub.Curve != elliptic.P256() {
		return nil, fsm.Errorf(fsm.Unauthenticated,
			"a joining node must present a TLS client certificate for its ECDSA P-256 key")
	}

	if rejection := l.joins.acquire(time.Now()); rejection != nil {
		return nil, rejection
	}
	defer l.joins.release()

	ctx, cancel := context.WithTimeout(l.ctx, joinTimeout)
	defer cancel()
	return l.handlers.Load().Join(ctx, remote, pub, req)
}

// Join sends a join request to the node at addr and returns the response, within ten seconds. key is the joining node's
// private key (see [NewKey]); the handshake proves possession of it.
//
// Unless the node belongs to the cluster whose CA has the fingerprint, Join returns Forbidden without sending the
// request. Any other error is the remote handler's, or wraps ErrUnsent or ErrLost.
func Join(ctx context.Context, dial Dialer, addr, fingerprint string, key, req []byte) ([]byte, error) {
	if len(req) > MaxJoinRequest {
		return nil, fsm.Errorf(fsm.TooLarge, "a join request of %d bytes is over the limit of %d",
			len(req), MaxJoinRequest)
	}
	cert, err := selfSigned(key)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	tc, err := dialTLS(ctx, dial, addr, joinTLS(fingerprint, cert))
	if err != nil {
		return nil, err
	}
	return roundTrip(ctx, tc, header{typ: typeRequest}, req)
}

// roundTrip sends one request, reads a response of at most MaxJoinResponse bytes and closes tc.
func roundTrip(ctx context.Context, tc *tls.Conn, h header, req []byte) ([]byte, error) {
	defer tc.Close()
	defer context.AfterFunc(ctx, func() { tc.NetConn().Close() })()
	if _, err := tc.Write(appendFrame(nil, h, req)); err != nil {
		return nil, lost(preferCtxErr(ctx, err))
	}
	body, remote, err := readJoinResponse(tc)
	if err != nil {
		return nil, lost(preferCtxErr(ctx, err))
	}
	if remote != nil {
		return nil, remote
	}
	return body, nil
}

// Identify returns the id of the node at addr. The node proves only that it owns that id: the CA is not checked,
// because either side may have missed a rotation. Identify returns Forbidden if the node's certificate names another
// cluster, and ErrUnsent if the node is unreachable.
func Identify(ctx context.Context, dial Dialer, addr, cluster string, owns Ownership) (fsm.NodeID, error) {
	conf := baseTLS(protoJoin)
	conf.InsecureSkipVerify = true
	tc, err := dialTLS(ctx, dial, addr, conf)
	if err != nil {
		return "", err
	}
	defer tc.Close() // a clean close, so that the server sees no truncation
	return certifiedNode(tc.ConnectionState().PeerCertificates[0], cluster, owns)
}

// dialTLS dials addr and completes the TLS handshake. The caller must close the connection. The errors wrap ErrUnsent.
func dialTLS(ctx context.Context, dial Dialer, addr string, conf *tls.Config) (*tls.Conn, error) {
	raw, err := dial(ctx, addr)
	if err != nil {
		return nil, unsent(fmt.Errorf("dial %s: %w", addr, err))
	}
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	tc, err := connectTLS(raw, conf)
	if err != nil {
		raw.Close()
		if _, plain := errors.AsType[tls.RecordHeaderError](err); plain {
			err = errors.New("this is not a cluster port: use the node's --cluster address, not its --http address")
		}
		return nil, unsent(fmt.Errorf("connect to %s: %w", addr, preferCtxErr(ctx, err)))
	}
	return tc, nil
}

func readJoinResponse(r io.Reader) (body []byte, remote *fsm.Error, err error) {
	h, err := readHeader(r, MaxJoinResponse)
	if err != nil {
		return nil, nil, err
	}
	switch h.typ {
	case typeResponse:
		body, err = readBody(r, h)
	case typeError:
		remote, err = readRemoteError(r, h)
	default:
		err = fmt.Errorf("%w: expected a join response, got type %d", errFrame, h.typ)
	}
	return body, remote, err
}

// preferCtxErr returns ctx.Err() if ctx is done, because err is then only a result of closing the
// connection.
func preferCtxErr(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}
