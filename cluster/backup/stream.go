package backup

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/fsm/wire"
)

// A stream carries one request and its response. Each is a sequence of parts, and a part is any
// number of data frames followed by an end frame. A frame is a type byte, the payload's length as a
// big-endian uint32, and the payload. An empty data frame is a keepalive. An error frame holds an
// fsm.Error in the tagged encoding, and ends the response.
const (
	frameData  = 'D'
	frameEnd   = 'Z'
	frameError = 'E'

	frameHeader = 5
	bufferSize  = 64 << 10
	// maxMessage bounds a part that holds one tagged value, in bytes.
	maxMessage = 1 << 20
)

const (
	keepaliveInterval = time.Second
	// idleTimeout is the silence after which a sender is considered to have failed.
	idleTimeout = 10 * time.Second
)

// A pace is what a sender requires of its receiver: it must accept minRate bytes per second, and may fall behind that
// by maxStall. This bounds how long a slow receiver holds frozen state and delays other backups.
type pace struct {
	minRate  int64
	maxStall time.Duration
}

var (
	steadyPace = pace{minRate: 128 << 10, maxStall: time.Minute}
	// An upload to an object store reads nothing while it sends a part of 32 MiB. It detects a stall by itself, and
	// partTimeout ends it before this pace does, so that the error has the real cause.
	storePace = pace{minRate: 16 << 10, maxStall: partTimeout + time.Minute}
)

var (
	errBroken  = fsm.Errorf(fsm.Unavailable, "the stream from the leader broke")
	errStalled = errors.New("the receiver has disconnected or is too slow")
)

// streamRequest holds the request for the kind of its stream.
type streamRequest struct {
	Archive   archiveRequest   `cbor:"1,keyasint,omitempty"`
	Partition partitionRequest `cbor:"2,keyasint,omitempty"`
	// ToStore means that the archive goes to an object store, and selects storePace.
	ToStore bool `cbor:"3,keyasint,omitempty"`
}

func (r streamRequest) pace() pace {
	if r.ToStore {
		return storePace
	}
	return steadyPace
}

// ServeStream responds to a stream whose kind is rpc.IDBackup or rpc.IDBackupPartition.
func (s *Service) ServeStream(kind rpc.ID, group uint32, conn net.Conn) {
	ctx, cancel := context.WithCancel(s.ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })

	var req streamRequest
	if newReceiver(conn).receive(&req) != nil {
		return
	}

	// The caller sends nothing more, so this read returns when it disconnects, which cancels the work.
	running.Go(func() {
		defer cancel()
		_ = conn.SetReadDeadline(time.Time{}) // on error, so does Read
		_, _ = conn.Read(make([]byte, 1))
	})
	out := newSender(conn, req.pace())
	running.Go(func() { out.keepAlive(ctx) })

	var err error
	if kind == rpc.IDBackup {
		err = s.serveArchive(ctx, out, req.Archive, req.ToStore)
	} else {
		err = s.servePartition(ctx, out, group, req.Partition)
	}
	if err != nil && ctx.Err() == nil {
		out.sendError(err)
	}
}

// openStream sends a request to a group's leader and decodes the first part of the response into
// header. The stream is closed when ctx ends.
func (s *Service) openStream(
	ctx context.Context, kind rpc.ID, group uint32, req streamRequest, header any,
) (in *receiver, _ error) {
	try := func(ctx context.Context, conn net.Conn) (err error) {
		in = newReceiver(conn)
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		if err = newSender(conn, steadyPace).send(req); err != nil {
			err = errBroken
		} else {
			err = in.receive(header)
		}
		if err != nil {
			in.close()
		}
		return err
	}

	search, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()
	err := s.conf.Router.Route(search, group, rpc.Call{
		Local: func(ctx context.Context) error {
			near, far := net.Pipe()
			go s.ServeStream(kind, group, far)
			return try(ctx, near)
		},
		Remote: func(ctx context.Context, to fsm.NodeID) error {
			dial, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
			defer cancel()
			conn, err := s.conf.Link.Stream(dial, to, uint8(kind), group)
			if err != nil {
				return err
			}
			return try(ctx, conn)
		},
	})
	if err != nil {
		return nil, rpc.ReadError(err)
	}

	// The stream outlives the search for a leader, so it is tied to ctx and not to the search's timeout.
	in.detach = context.AfterFunc(ctx, func() { in.conn.Close() })
	return in, nil
}

// mutex may be held during I/O. Waiting for a sync.Mutex would stop the virtual clock of simulations.
type mutex chan struct{}

func newMutex() mutex   { return make(mutex, 1) }
func (m mutex) Lock()   { m <- struct{}{} }
func (m mutex) Unlock() { <-m }

// sender writes frames. It is safe for concurrent use.
type sender struct {
	mu  mutex
	out *bufio.Writer // its errors are sticky
}

func newSender(conn net.Conn, p pace) *sender {
	return &sender{mu: newMutex(), out: bufio.NewWriterSize(&pacedConn{conn, p, p.maxStall}, bufferSize)}
}

func (s *sender) frame(typ byte, payload []byte, flush bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out.Write(binary.BigEndian.AppendUint32([]byte{typ}, uint32(len(payload))))
	_, err := s.out.Write(payload)
	if flush {
		err = s.out.Flush()
	}
	return err
}

// Write appends to the current part.
func (s *sender) Write(p []byte) (n int, _ error) {
	for ; n < len(p); n = min(n+bufferSize, len(p)) {
		if err := s.frame(frameData, p[n:min(n+bufferSize, len(p))], false); err != nil {
			return n, err
		}
	}
	return n, nil
}

// sendWith sends what write writes as one part.
func (s *sender) sendWith(write func(io.Writer) error) error {
	if err := write(s); err != nil {
		return err
	}
	return s.frame(frameEnd, nil, true)
}

func (s *sender) send(v any) error {
	return s.sendWith(func(w io.Writer) error {
		_, err := w.Write(wire.Marshal(v))
		return err
	})
}

func (s *sender) sendError(err error) {
	e := *fsm.AsError(err)
	whole := message.Of(err) // with the context that wraps e
	e.Msg, e.Spans = whole.Text, whole.Spans
	_ = s.frame(frameError, wire.Marshal(&e), true) // on error, the receiver finds the stream broken
}

func (s *sender) keepAlive(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(keepaliveInterval):
			_ = s.frame(frameData, nil, true) // the next write reports the error
		}
	}
}

// pacedConn enforces a pace.
type pacedConn struct {
	conn      net.Conn
	pace      pace
	allowance time.Duration // for which writes may still block
}

func (c *pacedConn) Write(p []byte) (int, error) {
	began := time.Now()
	_ = c.conn.SetWriteDeadline(began.Add(c.allowance)) // on error, so does Write
	n, err := c.conn.Write(p)
	if err != nil {
		return n, fmt.Errorf("%w: %v", errStalled, err)
	}
	earned := time.Duration(n) * time.Second / time.Duration(c.pace.minRate)
	c.allowance = min(c.pace.maxStall, c.allowance-time.Since(began)+earned)
	return n, nil
}

// receiver reads frames. It is not safe for concurrent use.
type receiver struct {
	conn   net.Conn
	detach func() bool // from the context that closes conn; may be nil
	in     *bufio.Reader
	left   int   // bytes of the current data frame
	err    error // io.EOF at the end of a part
}

func newReceiver(conn net.Conn) *receiver {
	return &receiver{conn: conn, in: bufio.NewReaderSize(idleConn{conn}, bufferSize)}
}

func (r *receiver) close() {
	if r.detach != nil {
		r.detach()
	}
	r.conn.Close()
}

// receiveWith passes the next part to read. If the stream fails, that is the error.
func (r *receiver) receiveWith(read func(io.Reader) error) error {
	err := read(r)
	switch r.err {
	case io.EOF:
		r.err = nil
		return err
	case nil:
		if err != nil {
			return err
		}
		return errors.New("a part of the stream was not read to its end")
	}
	return r.err
}

func (r *receiver) receive(v any) error {
	return r.receiveWith(func(part io.Reader) error {
		raw, err := io.ReadAll(io.LimitReader(part, maxMessage))
		if err != nil {
			return err
		}
		return wire.Unmarshal(raw, v)
	})
}

// Read reads from the current part. Its error is io.EOF at the end of the part, the sender's error,
// or errBroken.
func (r *receiver) Read(p []byte) (int, error) {
	for r.left == 0 && r.err == nil {
		r.err = r.nextFrame()
	}
	if r.err != nil {
		return 0, r.err
	}
	n, err := r.in.Read(p[:min(len(p), r.left)])
	r.left -= n
	if err != nil {
		r.err = broken(err)
	}
	return n, r.err
}

func (r *receiver) nextFrame() error {
	var header [frameHeader]byte
	if _, err := io.ReadFull(r.in, header[:]); err != nil {
		return broken(err)
	}

	typ := header[0]
	length := binary.BigEndian.Uint32(header[1:])
	switch {
	case typ == frameData && length <= bufferSize:
		r.left = int(length)
		return nil
	case typ == frameEnd && length == 0:
		return io.EOF
	case typ == frameError && length <= maxMessage:
		payload := make([]byte, length)
		if _, err := io.ReadFull(r.in, payload); err != nil {
			return broken(err)
		}
		var e fsm.Error
		if err := wire.Unmarshal(payload, &e); err != nil {
			return broken(err)
		}
		return &e
	}
	return broken(errors.New("malformed frame"))
}

// broken does not wrap its cause, so that a closed connection never matches io.EOF.
func broken(cause error) error { return fmt.Errorf("%w: %v", errBroken, cause) }

// idleConn enforces idleTimeout.
type idleConn struct{ conn net.Conn }

func (c idleConn) Read(p []byte) (int, error) {
	_ = c.conn.SetReadDeadline(time.Now().Add(idleTimeout)) // on error, so does Read
	return c.conn.Read(p)
}
