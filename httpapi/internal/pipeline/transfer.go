package pipeline

import (
	"errors"
	"io"
	"net/http"
	"time"

	"cairn/cluster/admission"
	"cairn/fsm"
)

// A transfer has no fixed deadline. It fails if it makes no progress for TransferIdle, or if it
// falls that far behind minTransferRate.
const (
	TransferIdle    = 45 * time.Second
	minTransferRate = 2 << 10 // bytes per second
	// storeTimeout is how long a connection waits for its upload to become durable. That covers the largest file at
	// 1.2 Mbit/s to an object store. A slower transfer goes on, and a retry finds the file.
	storeTimeout = time.Hour
)

// Upload returns the body of a request that is a file. Its pace is measured from the first Read.
func (c *Call) Upload() io.Reader { return &uploadBody{call: c} }

// Download returns the writer of a response that is a file. It lets other downloads go first between writes, so
// these should be small, as with io.Copy.
func (c *Call) Download() http.ResponseWriter {
	_ = c.Account().Reserve(0) // what was built to authorize the download is garbage now; releasing cannot fail
	return &downloadWriter{c.W, c, newPace(c)}
}

// Paced makes the reads of a file wait for rounds, too. It is for a response that reads more than it sends.
func (c *Call) Paced(file io.ReadSeeker) io.ReadSeeker { return pacedReader{file, c} }

// awaitRound blocks until a download or an upload may process its next n bytes. The error is Overloaded.
//
// A download to a fast client never blocks, so a thousand of them would fill the runtime's run queues, and each step
// of a guess would wait behind them all. The pacer lets one round of pieces continue after each pass over the
// readable sockets, which takes microseconds on an idle node. The pool fills the rounds fairly. Nothing is held while
// the bytes are read or sent, so a slow client delays only itself.
func (c *Call) awaitRound(n int) error {
	if c.leases.piece >= n {
		c.leases.piece -= n
		return nil
	}

	conn := connOf(c.R)
	if conn == nil || conn.paced == nil {
		return nil
	}

	defer c.pause().Resume()
	lease, err := c.Pools.rounds.Acquire(c.R.Context(), admission.Claim{Holder: c.Holder})
	if err != nil {
		return err
	}
	defer lease.Release()
	conn.paced.downloads.wait()
	c.leases.piece = pieceBytes - n
	return nil
}

// Extend moves the connection's deadlines to d from now.
func (c *Call) Extend(d time.Duration) { newPace(c).extend(d) }

// pace moves a connection's deadlines as a transfer progresses.
type pace struct {
	control *http.ResponseController
	began   time.Time
	bytes   int64
}

func newPace(c *Call) *pace {
	return &pace{control: http.NewResponseController(c.W), began: time.Now()}
}

// advance sets the deadline for the bytes after the next n.
func (p *pace) advance(n int) {
	p.bytes += int64(n)
	ahead := time.Duration(p.bytes/minTransferRate)*time.Second - time.Since(p.began)
	p.extend(TransferIdle + min(ahead, 0))
}

// extend sets both deadlines, because either ends the request. Writing gets longer, so that the
// failure of a read can be reported. If the connection has no deadlines, there is nothing to extend.
func (p *pace) extend(by time.Duration) {
	_ = p.control.SetReadDeadline(time.Now().Add(by))
	_ = p.control.SetWriteDeadline(time.Now().Add(by + 5*time.Second))
}

// uploadBody is the body of an upload. It ends with io.EOF only if the request's token is still valid.
type uploadBody struct {
	call    *Call
	pace    *pace
	authErr error // of a check; every later Read repeats it
}

func (b *uploadBody) Read(p []byte) (int, error) {
	if b.authErr != nil {
		return 0, b.authErr
	}
	if !b.call.W.unread {
		return 0, io.EOF
	}

	if b.pace == nil {
		b.pace = newPace(b.call)
	}
	b.pace.advance(0)
	work := b.call.pause()
	n, err := b.call.R.Body.Read(p)
	b.pace.bytes += int64(n)
	if err == nil { // hashing and cleaning the uploads of fast clients would otherwise delay every request
		err = b.call.awaitRound(n)
	}
	work.Resume()
	if stop := work.Check(b.call.R.Context()); stop != nil {
		b.authErr = stop
		return 0, stop
	}

	if errors.Is(err, io.EOF) {
		// An upload can take minutes. If its token was revoked meanwhile, an error in place of io.EOF keeps
		// the caller from storing the file.
		b.call.W.unread = false
		b.pace.extend(storeTimeout)
		b.authErr = b.call.handler.Reauthenticate()
		if b.authErr != nil {
			return 0, b.authErr
		}
	} else if err != nil {
		err = fsm.Errorf(fsm.Unavailable, "the upload was interrupted or too slow, and nothing was stored; try again")
	}
	return n, err
}

type downloadWriter struct {
	http.ResponseWriter
	call *Call
	pace *pace
}

func (w *downloadWriter) Write(p []byte) (int, error) {
	defer w.call.pause().Resume() // one pause covers both waits
	if err := w.call.awaitRound(len(p)); err != nil {
		return 0, err
	}
	w.pace.advance(len(p))
	return w.ResponseWriter.Write(p)
}

type pacedReader struct {
	io.ReadSeeker
	call *Call
}

func (r pacedReader) Read(p []byte) (int, error) {
	if err := r.call.awaitRound(len(p)); err != nil {
		return 0, err
	}
	return r.ReadSeeker.Read(p)
}
