package pipeline

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/access"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

const (
	// The buffers of a socket hold a usual message. Most sockets are idle, so they are smaller than net/http's.
	socketReadBuffer, socketWriteBuffer = 512, 1536
	// minDeflate is the size of the smallest message that is compressed. Compressing the clues of a usual
	// hunt would delay its start by more than it saves.
	minDeflate = 16 << 10
	// closeTimeout is how long a client has to respond to a close frame.
	closeTimeout = time.Second
)

var errNoUpgrade = problem.Invalid("Upgrade",
	"this route needs a WebSocket handshake over HTTP/1.1; a proxy must pass the headers Upgrade and Connection")

// Socket is a WebSocket (RFC 6455) with the principal and the address of the request that opened it. Send is
// safe for concurrent use; the other methods are for the handler of Receive.
type Socket struct {
	ws     *websocket.Conn
	conn   net.Conn
	frames *frameMeter

	pipeline  *Pipeline
	route     *Route
	principal *access.Principal
	client    *clientConn
	remote    string
	forwarded []string

	account  *admission.Account
	holder   admission.Holder
	displace func()
}

// frameMeter charges a socket for bytes that are not part of its messages. The library consumes pings, pongs and empty
// fragments by itself, and a client could otherwise occupy a core with them.
type frameMeter struct {
	net.Conn
	account *admission.Account
	unpaid  atomic.Int64 // bytes that have been read, and not charged yet
}

const (
	// paidPerMessage is the size of a usual message, for which its own charge pays.
	paidPerMessage = 256
	// frameByteWork assumes the shortest frames, of six bytes.
	frameByteWork admission.Work = time.Microsecond
)

func (m *frameMeter) Read(p []byte) (int, error) {
	// Up to MaxMessage bytes may belong to one message that is still arriving, and that is charged when it is handled.
	if m.unpaid.Load() > rest.MaxMessage {
		if m.account.Quota().Debt() > max(writeCredit, m.account.Credit()) {
			return 0, errors.New("the client sends too many frames")
		}
		m.account.Spend(frameByteWork * admission.Work(m.unpaid.Swap(0)))
	}

	n, err := m.Conn.Read(p)
	m.unpaid.Add(int64(n))
	return n, err
}

func (m *frameMeter) countMessage() { m.unpaid.Store(max(m.unpaid.Load()-paidPerMessage, 0)) }

// upgrader gives websocket.Accept a connection with small buffers, and keeps it from writing errors.
type upgrader struct {
	*Response
	conn   net.Conn
	frames *frameMeter
}

func (u *upgrader) WriteHeader(status int) {
	if status == http.StatusSwitchingProtocols {
		u.Response.WriteHeader(status)
	}
}

func (*upgrader) Write(b []byte) (int, error) { return len(b), nil }

func (u *upgrader) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, old, err := http.NewResponseController(u.Response).Hijack()
	if err != nil {
		return nil, nil, err
	}
	u.conn = conn
	u.frames.Conn = conn

	// The response is sent first, so net/http may have read the start of a message. Neither Peek can fail.
	early, _ := old.Peek(old.Reader.Buffered())
	r := bufio.NewReaderSize(bytes.NewReader(early), max(socketReadBuffer, len(early)))
	_, _ = r.Peek(len(early)) // websocket.Accept continues with the connection after what is buffered
	return u.frames, bufio.NewReadWriter(r, bufio.NewWriterSize(conn, socketWriteBuffer)), nil
}

// ServeSocket completes a WebSocket handshake, and calls run once, after the handler has returned. The socket
// keeps the request's leases until run returns, and is then closed. The caller must have checked the origin.
func (c *Call) ServeSocket(run func(context.Context, *Socket)) error {
	u := &upgrader{Response: c.W, frames: &frameMeter{account: c.Account()}}
	ws, err := websocket.Accept(u, c.R, &websocket.AcceptOptions{
		InsecureSkipVerify:   true, // it concerns only the origin, which the caller has checked
		CompressionMode:      websocket.CompressionNoContextTakeover,
		CompressionThreshold: minDeflate,
	})
	if err != nil {
		c.W.Header().Del("Connection")
		c.W.Header().Del("Upgrade")
		return errNoUpgrade
	}
	ws.SetReadLimit(rest.MaxMessage)

	// The socket outlives the request, so it gets copies of what it needs, and not the Call.
	s := &Socket{
		ws:        ws,
		conn:      u.conn,
		frames:    u.frames,
		pipeline:  c.pipeline,
		route:     c.Route,
		principal: c.Principal,
		client:    connOf(c.R),
		remote:    c.R.RemoteAddr,
		forwarded: c.R.Header["X-Forwarded-For"],
		account:   c.Account(),
		holder:    c.Holder,
		displace:  c.displace,
	}

	c.opened = time.Now()
	c.detach(s.conn, func() {
		run(admission.WithAccount(context.Background(), s.account), s)

		// Close waits up to 5 s for the client's close frame, which is too long to hold the socket's resources.
		abort := time.AfterFunc(closeTimeout, func() { closeAbruptly(s.conn) })
		defer abort.Stop()
		_ = ws.Close(websocket.StatusNormalClosure, "") // the connection is closed in any case
	})
	return nil
}

// Send writes v as a message in JSON. It returns Overloaded if the node has no memory for it, and fails if the
// client has not taken it within WriteTimeout.
func (s *Socket) Send(v any) error {
	if f := measure(v, s.account); f.bytes > maxWhole {
		return s.send(f.whileStreamed(), func() error { return s.stream(v) })
	}

	message, err := json.Marshal(v)
	if err != nil {
		return err
	}
	s.account.Spend(encodeWork * admission.Work(len(message)))
	return s.SendEncoded(message)
}

// SendEncoded is Send for a short message that is encoded already.
func (s *Socket) SendEncoded(message []byte) error {
	size := 0
	if len(message) >= minDeflate {
		size = 2 * cap(message) // with its compressed copy; the compressor is free again before the write blocks
		s.account.Spend(compressWork * admission.Work(len(message)))
	}
	return s.send(size, func() error { return s.ws.Write(context.Background(), websocket.MessageText, message) })
}

// send calls write with a reservation of size bytes.
func (s *Socket) send(size int, write func() error) error {
	if err := s.conn.SetWriteDeadline(time.Now().Add(WriteTimeout)); err != nil {
		return err
	}
	if size == 0 {
		return write()
	}

	var message admission.Reservation
	message.Bind(s.pipeline.pools.responses, s.holder, s.displace)
	defer message.Close()
	if err := message.Set(size); err != nil {
		return err
	}
	return write()
}

// stream writes a large message in fragments (RFC 6455, section 5.4).
func (s *Socket) stream(v any) error {
	w, err := s.ws.Writer(context.Background(), websocket.MessageText)
	if err != nil {
		return err
	}

	// A compressor takes a megabyte, and would be held for as long as the client does not read. The size of the
	// first fragment decides whether there is one, so that is empty.
	if _, err := w.Write(nil); err != nil {
		return err
	}

	if err := streamJSON(chargedWriter{w, s.account, sendWork}, v, s.account); err != nil {
		closeAbruptly(s.conn) // no other message can follow an unfinished one
		_ = w.Close()         // it only unlocks the socket now
		return err
	}
	return w.Close()
}

// Receive starts a goroutine that passes one message at a time to handle, and then the first error to ended.
func (s *Socket) Receive(handle func([]byte) error, ended func(error)) {
	go func() {
		err := errors.New("the handler of a message has panicked")
		defer func() {
			if v := recover(); v != nil {
				s.pipeline.cfg.Logger.Error("panic in a socket", "error", v, "stack", string(debug.Stack()))
			}
			ended(err)
		}()
		err = s.receive(handle)
	}()
}

func (s *Socket) receive(handle func([]byte) error) error {
	for {
		_, message, err := s.ws.Read(context.Background())
		if err != nil {
			return err
		}
		s.frames.countMessage()
		if err := handle(message); err != nil {
			return err
		}
	}
}

// Charge charges a message like a request of the socket's principal. It returns nil or RateLimited.
func (s *Socket) Charge() error {
	// The rules are those of Call.Charge, so the message poses as a write whose response is discarded.
	c := &Call{
		W:         &Response{ResponseWriter: &recorder{header: http.Header{}}},
		R:         &http.Request{Method: http.MethodPost},
		Route:     s.route,
		Principal: s.principal,
		limits:    s.pipeline.limits.Load(),
		leases:    new(leases),
	}
	return c.Charge(nil)
}

// Post serves a POST request from the socket's address with a handler of this pipeline, and returns the response.
func (s *Socket) Post(h http.Handler, path string, header http.Header, body []byte) (status int, response []byte) {
	header["X-Forwarded-For"] = s.forwarded
	r := &http.Request{
		Method:        http.MethodPost,
		URL:           &url.URL{Path: path},
		Header:        header,
		RemoteAddr:    s.remote,
		Body:          io.NopCloser(bytes.NewReader(body)),
		ContentLength: int64(len(body)),
	}

	w := &recorder{header: make(http.Header, 8)}
	h.ServeHTTP(w, r.WithContext(context.WithValue(context.Background(), connKey{}, s.client)))
	return w.status, w.body
}

// recorder is the http.ResponseWriter of a message.
type recorder struct {
	header http.Header
	status int
	body   []byte
}

func (r *recorder) Header() http.Header    { return r.header }
func (r *recorder) WriteHeader(status int) { r.status = status }

func (r *recorder) Write(b []byte) (int, error) {
	r.body = append(r.body, b...)
	return len(b), nil
}
