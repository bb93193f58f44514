package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"sync"
	"time"

	"cairn/cluster/backup"
	"cairn/cluster/delay"
	"cairn/store"
	format "cairn/store/backup"
	"cairn/store/blob/s3"
)

const (
	// outageLimit is how long one read is retried without progress. It then fails with os.ErrDeadlineExceeded.
	outageLimit = 15 * time.Minute
	// The pause between two attempts doubles within these bounds.
	minOutagePause = 500 * time.Millisecond
	maxOutagePause = 10 * time.Second
	// outageReportInterval is the least time between two messages that the store is unavailable.
	outageReportInterval = 30 * time.Second
)

// Outages lets the reads of one command wait for a destination that is unavailable. It is safe for concurrent use.
type Outages struct {
	// Report prints a message for the user.
	Report func(format string, args ...any)

	mu         sync.Mutex
	reached    bool      // the destination has responded, so its address is right
	reportedAt time.Time // of the last message that it is unavailable
	reported   bool      // no message of its return has followed
	lastRead   string    // the name that was last read in full

	unreadable sync.Map // the error of each name that counts as damaged
}

// retryingDestination retries Get, List and Open, and the reads of what it has opened.
type retryingDestination struct {
	destination
	*Outages
}

// mayPass reports whether an error can be that of an outage. The caller holds mu.
func (d retryingDestination) mayPass(err error) bool {
	// A disk or a share that has gone leaves a directory that is missing, unreadable or empty.
	if dir, ok := d.destination.(backup.Directory); ok {
		entries, _ := store.ReadDir(string(dir))
		return d.reached && len(entries) == 0
	}

	// If the very first request gets no response, a typing error is more likely than an outage.
	failure := s3.Classify(err)
	d.reached = d.reached || failure == s3.Unavailable
	return d.reached && failure != s3.Rejected
}

// observe records and reports the outcome of an attempt, and returns whether to repeat it.
func (d retryingDestination) observe(err error) (again bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil {
		if d.reported {
			d.Report("%s responds again; continuing.", d.URL())
		}
		d.reached, d.reported = true, false
		return false
	}

	again = d.mayPass(err)
	if again && time.Since(d.reportedAt) >= outageReportInterval {
		d.Report("%s is unavailable; waiting up to %.0f minutes for it: %v", d.URL(), outageLimit.Minutes(), err)
		d.reportedAt, d.reported = time.Now(), true
	}
	return again
}

var errOutage = fmt.Errorf("the store was unavailable for %.0f minutes (%w)",
	outageLimit.Minutes(), os.ErrDeadlineExceeded)

// retry repeats an attempt for as long as an outage may be the cause of its error.
func (d retryingDestination) retry(ctx context.Context, attempt func() error) error {
	outage := false
	policy := delay.Policy{
		If:    func(error) bool { return outage },
		For:   outageLimit,
		Pause: func(n int, _ error) time.Duration { return delay.Exponential(minOutagePause, maxOutagePause, n) },
	}
	err := delay.Retry(ctx, policy, func() error {
		err := attempt()
		outage = ctx.Err() == nil && d.observe(err)
		return err
	})

	if ctx.Err() == nil && outage {
		return fmt.Errorf("%w: %v", errOutage, err) // not wrapped, because it may claim that a name is missing
	}
	return cmp.Or(ctx.Err(), err)
}

// Get returns format.ErrCorrupt for an object that has failed for all of outageLimit, if another object was readable
// after each of those failures. Some stores report their own damage with the status of an outage, and one lost photo
// must not prevent a restore forever.
func (d retryingDestination) Get(ctx context.Context, name string, to io.Writer) error {
	if err, ok := d.unreadable.Load(name); ok {
		return err.(error)
	}

	out := &resumingWriter{to: to}
	failsAlone := true
	var failure error
	err := d.retry(ctx, func() error {
		if failure != nil {
			failsAlone = failsAlone && d.readsOtherThan(ctx, name)
		}
		out.skip = out.written
		if failure = d.destination.Get(ctx, name, out); out.err != nil {
			return nil // not the store's failure
		}
		return failure
	})

	switch {
	case out.err != nil:
		return out.err
	case err == nil:
		d.mu.Lock()
		defer d.mu.Unlock()
		d.lastRead = name
	case errors.Is(err, errOutage) && failsAlone:
		err = fmt.Errorf("%w: the store cannot read this object, but reads others: %v", format.ErrCorrupt, failure)
		d.unreadable.Store(name, err)
	}
	return err
}

func (d retryingDestination) readsOtherThan(ctx context.Context, name string) bool {
	d.mu.Lock()
	other := d.lastRead
	d.mu.Unlock()
	return other != "" && other != name && d.destination.Get(ctx, other, io.Discard) == nil
}

// resumingWriter drops the bytes that an earlier attempt has passed on.
type resumingWriter struct {
	to            io.Writer
	written, skip int
	err           error // of to
}

func (w *resumingWriter) Write(p []byte) (n int, _ error) {
	skipped := min(w.skip, len(p))
	w.skip -= skipped
	n, w.err = w.to.Write(p[skipped:])
	w.written += n
	return skipped + n, w.err
}

// List begins again after an outage, because stores differ in their order, and yields each name once.
func (d retryingDestination) List(ctx context.Context, prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		var names []string
		err := d.retry(ctx, func() error {
			names = nil
			for name, err := range d.destination.List(ctx, prefix) {
				if err != nil {
					return err
				}
				names = append(names, name)
			}
			return nil
		})
		if err != nil {
			yield("", err)
			return
		}

		for _, name := range names {
			if !yield(name, nil) {
				return
			}
		}
	}
}

func (d retryingDestination) Open(ctx context.Context, name string) (io.ReadSeekCloser, error) {
	r := &resumingReader{ctx: ctx, from: d, name: name}
	var size int64
	err := d.retry(ctx, func() (err error) {
		r.Close()
		if err = r.open(); err == nil {
			size, err = r.content.Seek(0, io.SeekEnd)
			r.offset = size
		}
		return err
	})
	if err != nil {
		r.Close()
		return nil, err
	}
	return struct {
		io.ReadSeeker
		io.Closer
	}{io.NewSectionReader(r, 0, size), r}, nil
}

// resumingReader opens an archive again at the byte at which a read has failed. If the archive was replaced meanwhile,
// its checksums fail. It is not safe for concurrent use.
type resumingReader struct {
	ctx  context.Context
	from retryingDestination
	name string

	content io.ReadSeekCloser // nil after a failure
	offset  int64             // of content
}

func (r *resumingReader) open() error {
	content, err := r.from.destination.Open(r.ctx, r.name)
	if err == nil {
		r.content, r.offset = content, 0
	}
	return err
}

// ReadAt must not be asked for bytes beyond the end.
func (r *resumingReader) ReadAt(p []byte, offset int64) (n int, err error) {
	err = r.from.retry(r.ctx, func() error {
		read, err := r.readOnce(p[n:], offset+int64(n))
		n += read
		if err != nil {
			r.Close()
		}

		// The archive was there with these bytes. So the connection has broken, or a proxy responds for the store.
		if errors.Is(err, io.EOF) || errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("continue at byte %d: %v", offset+int64(n), err)
		}
		return err
	})
	return n, err
}

func (r *resumingReader) readOnce(p []byte, offset int64) (int, error) {
	if r.content == nil {
		if err := r.open(); err != nil {
			return 0, err
		}
	}
	if offset != r.offset {
		if _, err := r.content.Seek(offset, io.SeekStart); err != nil {
			return 0, err
		}
	}

	n, err := io.ReadFull(r.content, p)
	r.offset = offset + int64(n)
	return n, err
}

func (r *resumingReader) Close() (err error) {
	if r.content != nil {
		err = r.content.Close()
		r.content = nil
	}
	return err
}
