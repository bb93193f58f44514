package backup

import (
	"bytes"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// bufferConn is a connection that delivers fixed bytes, and records what is written.
type bufferConn struct {
	net.Conn
	buf *bytes.Buffer
}

func (r bufferConn) Read(p []byte) (int, error)     { return r.buf.Read(p) }
func (r bufferConn) Write(p []byte) (int, error)    { return r.buf.Write(p) }
func (bufferConn) SetReadDeadline(time.Time) error  { return nil }
func (bufferConn) SetWriteDeadline(time.Time) error { return nil }

func receivePart(in *receiver) (content []byte, err error) {
	err = in.receiveWith(func(r io.Reader) (err error) {
		content, err = io.ReadAll(r)
		return err
	})
	return content, err
}

// response returns the frames of one part, a keepalive and an error.
func response(content []byte) []byte {
	var buf bytes.Buffer
	out := newSender(bufferConn{buf: &buf}, steadyPace)
	_ = out.sendWith(func(w io.Writer) error { _, err := w.Write(content); return err })
	_ = out.frame(frameData, nil, false)
	out.sendError(fsm.NotLeaderError("n1"))
	return buf.Bytes()
}

func FuzzStream(f *testing.F) {
	f.Add([]byte("content"), 9)
	f.Add(response([]byte("content")), 0)
	f.Add(make([]byte, bufferSize+1), bufferSize+frameHeader)
	f.Fuzz(func(t *testing.T, content []byte, cut int) {
		for in := newReceiver(bufferConn{buf: bytes.NewBuffer(content)}); ; { // arbitrary input ends in an error
			if _, err := receivePart(in); err != nil {
				break
			}
		}
		frames := response(content)
		cut = min(max(cut, 0), len(frames)-1)
		for _, length := range []int{len(frames), cut} {
			in := newReceiver(bufferConn{buf: bytes.NewBuffer(frames[:length])})
			got, err := receivePart(in)
			if err == nil {
				if !bytes.Equal(got, content) {
					t.Fatalf("%d of %d bytes yield a part of %d bytes, not %d",
						length, len(frames), len(got), len(content))
				}
				_, err = receivePart(in)
			}
			whole := length == len(frames)
			if (whole && fsm.AsError(err).Leader != "n1") || (!whole && !errors.Is(err, errBroken)) {
				t.Fatalf("%d of %d bytes end with %v", length, len(frames), err)
			}
		}
	})
}

func TestSlowReceiver(t *testing.T) {
	minRate := steadyPace.minRate
	for rate, want := range map[int64]error{minRate / 2: errStalled, 2 * minRate: nil} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			defer near.Close()
			go func() {
				for {
					time.Sleep(time.Second)
					if _, err := io.CopyN(io.Discard, far, rate); err != nil {
						return
					}
				}
			}()
			if _, err := newSender(near, steadyPace).Write(make([]byte, 200*minRate)); !errors.Is(err, want) {
				t.Errorf("at %d bytes per second: %v", rate, err)
			}
			near.Close()
			time.Sleep(time.Second)
		})
	}
}

// TestUploadPausesBetweenParts reads as an upload to an object store does, over a link that is barely fast enough.
func TestUploadPausesBetweenParts(t *testing.T) {
	const part = 32 << 20
	for toStore, want := range map[bool]error{false: errStalled, true: nil} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			go func() {
				for err := error(nil); err == nil; _, err = io.CopyN(io.Discard, far, part) {
					time.Sleep(partTimeout - time.Second)
				}
			}()

			out := newSender(near, streamRequest{ToStore: toStore}.pace())
			if _, err := out.Write(make([]byte, 2*part+bufferSize)); !errors.Is(err, want) {
				t.Errorf("to a store: %v; %v", toStore, err)
			}
			near.Close()
			time.Sleep(partTimeout)
		})
	}
}

func TestThrottle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var total int64
		w := &throttle{total: &total}
		for range 2 { // the pause must not allow a burst
			began := time.Now()
			for range maxRate / bufferSize {
				w.Write(make([]byte, bufferSize))
			}
			if took := time.Since(began); took != time.Second-maxBurst {
				t.Errorf("the bytes of one second took %v", took)
			}
			time.Sleep(time.Minute)
		}
		if total != 2*maxRate {
			t.Errorf("counted %d bytes", total)
		}
	})
}
