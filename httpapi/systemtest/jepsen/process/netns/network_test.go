//go:build full && linux

package netns

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// soon is the timeout for an expected packet, and quietFor the wait for one that must not arrive.
const (
	soon     = 10 * time.Second
	quietFor = 300 * time.Millisecond
)

func TestMain(m *testing.M) {
	if code, ran, err := BeRoot(); ran {
		os.Exit(code)
	} else if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	goleak.VerifyTestMain(m)
}

// newNetwork skips the test if namespaces are unavailable.
func newNetwork(t *testing.T, hosts int) *Network {
	t.Helper()
	w, err := New(hosts, 1)
	if err != nil {
		t.Skipf("SKIPPED: no network namespaces: %v", err)
	}
	t.Cleanup(w.Close)
	return w
}

// echo starts an echo server on a host and returns its address.
func echo(t *testing.T, h *Host) string {
	t.Helper()
	listening := make(chan net.Listener)
	go func() {
		runtime.LockOSThread()
		if err := h.Enter(); err != nil {
			t.Error(err)
		}
		l, err := net.Listen("tcp", h.Addr.String()+":0")
		if err != nil {
			t.Error(err)
		}
		listening <- l
	}()
	l := <-listening
	if l == nil {
		t.FailNow()
	}
	var all sync.WaitGroup
	all.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(t.Context(), func() { conn.Close() })
			all.Go(func() {
				defer conn.Close()
				io.Copy(conn, conn)
			})
		}
	})
	t.Cleanup(func() {
		l.Close()
		all.Wait()
	})
	return l.Addr().String()
}

// dial connects from a host.
func dial(t *testing.T, h *Host, address string) net.Conn {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), soon)
	defer cancel()
	conn, err := h.Dial(ctx, "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// roundTrip sends text and waits for its echo.
func roundTrip(conn net.Conn, text string, within time.Duration) error {
	conn.SetDeadline(time.Now().Add(within))
	if _, err := io.WriteString(conn, text); err != nil {
		return err
	}
	_, err := io.ReadFull(conn, make([]byte, len(text)))
	return err
}

func TestNetwork(t *testing.T) {
	w := newNetwork(t, 3)
	address := echo(t, w.Host(1))
	conn := dial(t, w.Host(0), address)
	if err := roundTrip(conn, "hello", soon); err != nil {
		t.Fatal(err)
	}
	large := make([]byte, 1<<20)
	if err := roundTrip(conn, string(large), soon); err != nil {
		t.Fatalf("a large message: %v", err)
	}
	if c := w.Counts(0, 1); c.Passed == 0 || c.Dropped != 0 {
		t.Errorf("counts %+v", c)
	}
	if c := w.Counts(0, 2); c != (Counts{}) {
		t.Errorf("counts of an unused link: %+v", c)
	}
}

// TestDrop blocks each direction in turn, and checks that data sent meanwhile arrives after
// healing.
func TestDrop(t *testing.T) {
	w := newNetwork(t, 2)
	address := echo(t, w.Host(1))
	for _, route := range [][2]int{{0, 1}, {1, 0}} {
		conn := dial(t, w.Host(0), address)
		w.Set(route[0], route[1], Link{Drop: true})
		before := w.Counts(route[0], route[1])
		if err := roundTrip(conn, "lost", quietFor); err == nil {
			t.Errorf("%v: got a response", route)
		}
		if w.Counts(route[0], route[1]).Dropped == before.Dropped {
			t.Errorf("%v: nothing was dropped", route)
		}
		w.Set(route[0], route[1], Link{})
		conn.SetDeadline(time.Now().Add(soon))
		if _, err := io.ReadFull(conn, make([]byte, 4)); err != nil {
			t.Errorf("%v: no response after healing: %v", route, err)
		}
	}
}

func TestDelayAndLoss(t *testing.T) {
	w := newNetwork(t, 2)
	conn := dial(t, w.Host(0), echo(t, w.Host(1)))
	const delay = 60 * time.Millisecond
	w.Set(0, 1, Link{Delay: delay, Jitter: delay / 3})
	begin := time.Now()
	if err := roundTrip(conn, "later", soon); err != nil || time.Since(begin) < delay*2/3 {
		t.Errorf("after %v: %v", time.Since(begin), err)
	}
	w.Set(0, 1, Link{Loss: 0.2, Duplicate: 0.2})
	for range 30 {
		if err := roundTrip(conn, "now and then", soon); err != nil {
			t.Fatal(err)
		}
	}
	if c := w.Counts(0, 1); c.Delayed == 0 || c.Dropped == 0 || c.Doubled == 0 {
		t.Errorf("counts %+v", c)
	}
}
