package pipeline

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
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
	// Most sockets are idle, so their buffers are small. One holds a usual message of a client, and the other a control
	// frame; see coalescer.
	socketReadBuffer, socketWriteBuffer = 512, 128
	// usualMessage is the size in bytes that most messages with a guess stay within.
	usualMessage = 200
	// minDeflate is the size of the smallest message that is compressed. Compressing the clues of a usual
	// hunt would delay its start by more than it saves.
	minDeflate = 16 << 10
	// closeTimeout is how long a client has to respond to a close frame.
	closeTimeout = time.Second
	// pingInterval is the least time between pings. Some proxies, such as lighttpd, close a socket whose client has
	// sent nothing for 60 s, and a ping makes the client send a pong. A socket sends a message at least every 15 s,
	// so the next ping follows within 35 s.
	pingInterval = 20 * time.Second
	// pongSize is the size of a client's response to pingFrame, which has a mask.
	pongSize = 6
)

// pingFrame is a ping without a payload (RFC 6455, section 5.5.2). The library's own Ping blocks until the pong
// arrives, which nothing here needs.
var pingFrame = []byte{0x89, 0}

var errNoUpgrade = problem.Invalid("Upgrade",
	"this route needs a WebSocket handshake over HTTP/1.1; a proxy must pass the headers Upgrade and Connection")

// Socket is a WebSocket (RFC 6455) with the principal of the request that opened it, which must have one. It is safe
// for concurrent use, except that only one goroutine may call Receive.
type Socket struct {
	ws      *websocket.Conn
	conn    net.Conn
	frames  *frameMeter
	out     *coalescer
	sending chan struct{} // capacity 1; held during Queue and Flush
	pinged  time.Time     // when the last ping was sent, or the socket opened; guarded by sending

	pipeline  *Pipeline
	request   string // the id of the handshake
	principal *access.Principal
	client    *clientConn

	holder   admission.Holder
	party    admission.Party
	work     *admission.Work
	displace func()
}

// frameMeter charges a socket for bytes that are not part of its messages. The library consumes pings, pongs and empty
// fragments by itself, and a client could otherwise occupy a core with them.
type frameMeter struct {
	net.Conn
	charge func() error // Socket.Charge
	unpaid atomic.Int64 // bytes that have been read, and not charged yet
}

// paidPerMessage is the size of a usual message. So many other bytes count as one more request.
const paidPerMessage = 256

func (m *frameMeter) Read(p []byte) (int, error) {
	// Up to MaxMessage bytes may belong to one message that is still arriving, and that is charged when it is handled.
	for m.unpaid.Load() > rest.MaxMessage {
		if m.charge() != nil {
			return 0, errors.New("the client sends too many frames")
		}
		m.unpaid.Add(-paidPerMessage)
	}

	n, err := m.Conn.Read(p)
	m.unpaid.Add(int64(n))
	return n, err
}

// countMessage pays for a message and its frames, because the message is charged as a request.
func (m *frameMeter) countMessage(size int) {
	m.unpaid.Store(max(m.unpaid.Load()-int64(size)-paidPerMessage, 0))
}

// expectPong pays for the response to one ping. Further pongs are charged like any other frame.
func (m *frameMeter) expectPong() { m.unpaid.Add(-pongSize) }

// upgrader gives websocket.Accept a connection with small buffers, and keeps it from writing errors.
type upgrader struct {
	*Response
	conn   net.Conn
	frames *frameMeter
	out    *coalescer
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
	u.out = newCoalescer(conn)

	// The response is sent first, so net/http may have read the start of a message. Neither Peek can fail.
	early, _ := old.Peek(old.Reader.Buffered())
	r := bufio.NewReaderSize(bytes.NewReader(early), max(socketReadBuffer, len(early)))
	_, _ = r.Peek(len(early)) // websocket.Accept continues with the connection after what is buffered
	return u.frames, bufio.NewReadWriter(r, bufio.NewWriterSize(u.out, socketWriteBuffer)), nil
}

// ServeSocket completes a WebSocket handshake, and calls run once, after the handler has returned. The socket
// keeps the request's leases until run returns, and is then disconnected. The caller must have checked the origin.
//
// run has no turn. It takes those of the account of its context for what it sends.
func (c *Call) ServeSocket(run func(context.Context, *Socket)) error {
	u := &upgrader{Response: c.W, frames: new(frameMeter)}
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
		out:       u.out,
		sending:   make(chan struct{}, 1),
		pinged:    time.Now(),
		pipeline:  c.pipeline,
		request:   c.ID,
		principal: c.Principal,
		client:    connOf(c.R),
		holder:    c.Holder,
		party:     c.Party,
		work:      &c.Account().Work,
		displace:  c.displace,
	}
	s.frames.charge = s.Charge

	c.opened = time.Now()
	ctx := admission.WithAccount(context.Background(), c.Account())
	c.detach(s.conn, func() { run(ctx, s) })
	return nil
}

// Close performs the closing handshake, and makes Receive return.
func (s *Socket) Close() {
	// The library waits up to 5 s for the client's close frame, which is too long to hold the socket's resources.
	abort := time.AfterFunc(closeTimeout, func() { closeAbruptly(s.conn) })
	defer abort.Stop()
	_ = s.ws.Close(websocket.StatusNormalClosure, "") // the connection is closed in any case
}

// Send is Queue and Flush, for a caller without a turn and a message that takes no time to encode.
func (s *Socket) Send(message any) error {
	return cmp.Or(s.Queue(context.Background(), message), s.Flush())
}

// Queue encodes each value as a message in JSON, in the turn of ctx, and adds a ping if one is due. Small messages are
// held back until Flush, which must follow. For large ones it gives the turn back, and waits for the client.
//
// It returns Overloaded if the node has no memory for a message. It or Flush fails if the client has not taken the
// messages within WriteTimeout.
func (s *Socket) Queue(ctx context.Context, messages ...any) error {
	work := admission.WorkOf(ctx)
	acquire(s.sending, work)
	defer func() { <-s.sending }()
	now := time.Now()
	if err := s.conn.SetWriteDeadline(now.Add(WriteTimeout)); err != nil {
		return err
	}

	var err error
	s.out.begin(work)
	defer s.out.end()
	for i := 0; i < len(messages) && err == nil; i++ {
		err = s.write(messages[i])
	}

	// Any message can carry the ping, because a socket that is busy sends no empty ones. The last message is
	// complete, so the ping cannot land inside a frame.
	if err == nil && now.Sub(s.pinged) >= pingInterval {
		s.pinged = now
		s.frames.expectPong()
		_, err = s.out.Write(pingFrame)
	}
	return err
}

// Flush writes what Queue has held back, in one write. It waits for the client, so the caller must not hold a turn.
func (s *Socket) Flush() error {
	s.sending <- struct{}{}
	defer func() { <-s.sending }()
	return s.out.flush()
}

// Encoded is a message that is JSON already.
type Encoded []byte

func (s *Socket) write(v any) error {
	if message, ok := v.(Encoded); ok {
		return s.writeEncoded(message)
	}

	// As in Call.writeSubmission, a verdict needs neither reflection nor measuring.
	if m, ok := v.(*rest.ServerMessage); ok && m.Result != nil && m.Result.Submission != nil {
		var scratch [512]byte // holds most verdicts
		var message bytes.Buffer
		json.HTMLEscape(&message, rest.AppendVerdictMessage(scratch[:0], m.Result.Key, m.Result.Submission))
		return s.writeEncoded(message.Bytes())
	}

	if f := measure(v); f.bytes > maxWhole {
		return s.reserving(f.whileStreamed(), func() error { return s.stream(v) })
	}

	message, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return s.writeEncoded(message)
}

func (s *Socket) writeEncoded(message []byte) error {
	write := func() error { return s.ws.Write(context.Background(), websocket.MessageText, message) }
	if len(message) < minDeflate {
		return write()
	}
	return s.reserving(2*cap(message), write) // with its compressed copy; the compressor is free before a write blocks
}

// reserving calls write with a reservation of size bytes.
func (s *Socket) reserving(size int, write func() error) error {
	var message admission.Reservation
	message.Bind(s.pipeline.pools.responses, s.holder, s.work, s.displace)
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

	if err := streamJSON(w, v); err != nil {
		closeAbruptly(s.conn) // no other message can follow an unfinished one
		_ = w.Close()         // it only unlocks the socket now
		return err
	}
	return w.Close()
}

// Receive passes one message at a time to handle, and returns the first error.
func (s *Socket) Receive(handle func([]byte) error) error {
	for {
		_, in, err := s.ws.Reader(context.Background())
		if err != nil {
			return err
		}
		message, err := readAll(in, usualMessage)
		if err != nil {
			return err
		}

		s.frames.countMessage(len(message))
		if err := handle(message); err != nil {
			return err
		}
	}
}

// Recover returns the error of f. It logs a panic, and returns an error for it too.
func (s *Socket) Recover(f func() error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			s.pipeline.cfg.Logger.Error("panic in a socket", "error", v, "stack", string(debug.Stack()))
			err = errors.New("the socket's handler has panicked")
		}
	}()
	return f()
}
