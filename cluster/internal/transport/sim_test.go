package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// These tests run in virtual time over net.Pipe, so they can assert exact timeouts. Blocking while
// holding a mutex, or leaking a goroutine from Close, fails them.

// TestBlackhole checks that a call over a link that drops everything fails with ErrLost at the
// keepalive timeout, and that the next call succeeds after recovery.
func TestBlackhole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newMemNet()
		r := newRig(t, n)
		r.start("b", nil)
		var cause error
		a := r.start("a", func(c *setup) { c.Events.Disconnected = func(_ fsm.NodeID, err error) { cause = err } })
		if err := ping(t, a, "b"); err != nil {
			t.Fatal(err)
		}
		n.blackhole.Store(true)
		start := time.Now()
		err := ping(t, a, "b")
		took := time.Since(start)
		if !errors.Is(err, ErrLost) || took > (callerIdleTicks+1)*keepaliveTick ||
			took < (callerIdleTicks-1)*keepaliveTick {
			t.Errorf("after %v: %v, want ErrLost after about %v", took, err, callerIdleTicks*keepaliveTick)
		}
		if !errors.Is(cause, errKeepalive) {
			t.Errorf("Disconnected for %v", cause)
		}
		n.blackhole.Store(false)
		if err := ping(t, a, "b"); err != nil {
			t.Errorf("healed: %v", err)
		}
	})
}

// TestIdle checks that an idle connection stays open for a day, and that both sides detect a dead
// peer without a call.
func TestIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newMemNet()
		r := newRig(t, n)
		b := r.start("b", nil)
		var lost atomic.Int64
		a := r.start("a", func(c *setup) {
			c.Events.Disconnected = func(fsm.NodeID, error) { lost.Add(1) }
		})
		for range 24 {
			if err := ping(t, a, "b"); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Hour)
		}
		if openConns(a) != 1 || lost.Load() != 0 {
			t.Errorf("%d connections, %d lost, want one that stays", openConns(a), lost.Load())
		}
		n.blackhole.Store(true)
		time.Sleep((serverIdleTicks + 1) * keepaliveTick)
		synctest.Wait()
		if lost.Load() != 1 || openConns(a) != 0 || openConns(b) != 0 {
			t.Errorf("lost %d, open %d and %d: a dead connection is kept", lost.Load(), openConns(a), openConns(b))
		}
	})
}

// TestPatientKeepalive checks that a node without spare CPU pings less, and waits longer for a peer that is silent.
func TestPatientKeepalive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const patience = 3 * time.Second
		n := newMemNet()
		r := newRig(t, n)
		r.start("b", nil)
		a := r.start("a", func(c *setup) { c.Patience = func() time.Duration { return patience } })
		if err := ping(t, a, "b"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if pings, _ := a.Keepalives(); pings > 60/sparePingAfter || openConns(a) != 1 {
			t.Errorf("%d pings in a minute, and %d connections", pings, openConns(a))
		}

		n.blackhole.Store(true)
		start := time.Now()
		err := ping(t, a, "b")
		if extra := time.Since(start) - patience; !errors.Is(err, ErrLost) ||
			extra < (callerIdleTicks-pingAfter)*keepaliveTick || extra > (callerIdleTicks+1)*keepaliveTick {
			t.Errorf("after the patience and %v: %v", extra, err)
		}
	})
}

// TestLongCall checks that a call without a deadline never times out on a live connection.
func TestLongCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		r.start("b", func(c *setup) {
			c.Handle = func(ctx context.Context, _ fsm.NodeID, _ uint8, _ uint32, _ []byte) ([]byte, error) {
				if _, ok := ctx.Deadline(); ok {
					t.Error("the handler has a deadline")
				}
				time.Sleep(time.Hour)
				return []byte("done"), nil
			}
		})
		if b, err := r.start("a", nil).Call(context.Background(), "b", 1, 1, nil); err != nil || string(b) != "done" {
			t.Errorf("got %q, %v", b, err)
		}
	})
}

// TestDeadlinePropagates checks that the handler's context ends at the caller's deadline without a
// cancel frame.
func TestDeadlinePropagates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newMemNet()
		r := newRig(t, n)
		took := make(chan time.Duration, 1)
		r.start("b", func(c *setup) {
			c.Handle = func(ctx context.Context, _ fsm.NodeID, _ uint8, _ uint32, _ []byte) ([]byte, error) {
				start := time.Now()
				n.blackhole.Store(true) // drops the cancel frame
				<-ctx.Done()
				took <- time.Since(start)
				return nil, ctx.Err()
			}
		})
		a := r.start("a", nil)
		ctx, cancel := context.WithTimeout(context.Background(), 1500*time.Millisecond)
		defer cancel()
		_, err := a.Call(ctx, "b", 1, 1, nil)
		if !errors.Is(err, ErrLost) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
		if got := <-took; got != 1500*time.Millisecond {
			t.Errorf("the handler had %v, want 1.5 s", got)
		}
	})
}

// TestBackoff checks that redials back off exponentially, that calls in between fail immediately,
// and that a recovered node is reached within backoffMax.
func TestBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newMemNet()
		r := newRig(t, n)
		var dials []time.Time
		a := r.start("a", func(c *setup) {
			c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				dials = append(dials, time.Now())
				return n.dial(ctx, addr)
			}
		})
		for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Millisecond) {
			start := time.Now()
			err := ping(t, a, "b")
			if !errors.Is(err, ErrUnsent) || !errors.Is(err, errUnreachable) || time.Since(start) != 0 {
				t.Fatalf("after %v: %v", time.Since(start), err)
			}
		}
		for i := 1; i < len(dials); i++ {
			full := min(backoffMin<<min(i-1, 10), backoffMax)
			if gap := dials[i].Sub(dials[i-1]); gap < full/2 || gap > full+time.Millisecond {
				t.Errorf("pause %d was %v, want %v to %v", i, gap, full/2, full)
			}
		}
		if len(dials) < 60 {
			t.Errorf("%d dials in a minute", len(dials))
		}
		r.start("b", nil)
		time.Sleep(backoffMax)
		if err := ping(t, a, "b"); err != nil {
			t.Errorf("after recovery: %v", err)
		}
	})
}

// TestCrashLoop checks that a node that accepts and then closes is not dialed in a tight loop.
func TestCrashLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		var accepted int
		rawServer(t, r, "b", func(tc *tls.Conn) { accepted++; tc.NetConn().Close() })
		a := r.start("a", nil)
		for end := time.Now().Add(10 * time.Second); time.Now().Before(end); time.Sleep(time.Millisecond) {
			ping(t, a, "b")
		}
		if accepted < 5 || accepted > 30 {
			t.Errorf("connected %d times in 10 s", accepted)
		}
	})
}

// rawServer listens as node, authenticates each connection, sends ready and calls serve.
func rawServer(t *testing.T, r *rig, node fsm.NodeID, serve func(*tls.Conn)) {
	ln := r.net.listen(node)
	conf := must(r.creds(node).identity()).serverTLS(protoNode)
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			raw, err := ln.Accept()
			if err != nil {
				return
			}
			wg.Go(func() {
				defer raw.Close()
				if tc, err := serverHandshake(raw, conf); err == nil {
					tc.Write(appendFrame(nil, header{typ: typeReady}, nil))
					serve(tc)
				}
			})
		}
	})
	t.Cleanup(func() { ln.Close(); wg.Wait() })
}

// TestStalledNode checks calls to a node that stops reading. A caller returns at its deadline.
// When the connection times out, requests being written get ErrLost and queued ones ErrUnsent.
func TestStalledNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		stop := make(chan struct{})
		rawServer(t, r, "b", func(*tls.Conn) { <-stop }) // reads nothing
		a := r.start("a", nil)
		t.Cleanup(func() { close(stop) })
		type result struct {
			err  error
			took time.Duration
		}
		ask := func(limit time.Duration, size int) <-chan result {
			out := make(chan result, 1)
			go func() {
				start := time.Now()
				_, err := a.Call(within(t, limit), "b", 1, 1, make([]byte, size))
				out <- result{err, time.Since(start)}
			}()
			synctest.Wait()
			return out
		}
		written, behind, short := ask(time.Minute, 100), ask(time.Minute, 100), ask(time.Second, 100)
		ask(time.Minute, MaxBody-1000)
		ask(time.Minute, MaxBody-1000)
		waiting := ask(time.Minute, MaxBody) // blocks on the full outbox
		if got := <-short; !errors.Is(got.err, ErrLost) || got.took != time.Second {
			t.Errorf("a caller with a second: %v after %v", got.err, got.took)
		}
		if got := <-written; !errors.Is(got.err, ErrLost) || got.took > (callerIdleTicks+1)*keepaliveTick {
			t.Errorf("being written: %v after %v, want ErrLost", got.err, got.took)
		}
		if got := <-behind; !errors.Is(got.err, ErrUnsent) {
			t.Errorf("queued: %v, want ErrUnsent", got.err)
		}
		if got := <-waiting; !errors.Is(got.err, ErrUnsent) || got.took > (callerIdleTicks+1)*keepaliveTick {
			t.Errorf("waiting for room: %v after %v, want ErrUnsent", got.err, got.took)
		}
	})
}

// TestSlowReader checks that the server closes the connection of a caller that reads no responses.
func TestSlowReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		const size = 1 << 20
		var served atomic.Int64
		b := r.start("b", func(c *setup) {
			c.Handle = func(context.Context, fsm.NodeID, uint8, uint32, []byte) ([]byte, error) {
				served.Add(1)
				return make([]byte, size), nil
			}
		})
		id := must(r.creds("a").identity())
		raw := must(r.net.dial(t.Context(), "b"))
		defer raw.Close()
		tc := tls.Client(raw, id.clientTLS(protoNode, "b"))
		if err := tc.Handshake(); err != nil {
			t.Fatal(err)
		}
		if err := awaitReady(tc); err != nil {
			t.Fatal(err)
		}
		for i := range uint64(100) {
			if _, err := tc.Write(appendFrame(nil, header{typ: typeRequest, id: i}, nil)); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		if served.Load() != 100 {
			t.Fatalf("%d served: unread responses blocked the reading of requests", served.Load())
		}
		start := time.Now()
		time.Sleep(writeTimeout)
		synctest.Wait()
		if n := openConns(b); n != 0 {
			t.Errorf("%d connections open %v after the peer stopped reading", n, time.Since(start))
		}
	})
}

// TestExpiredResponses checks that a response blocked by a slow reader is dropped at its deadline.
func TestExpiredResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		b := r.start("b", func(c *setup) {
			c.Handle = func(context.Context, fsm.NodeID, uint8, uint32, []byte) ([]byte, error) {
				return make([]byte, 1<<20), nil
			}
		})
		tc := member(t, r)
		const timeout = writeTimeout / 4
		for id := range uint64(100) {
			tc.Write(appendFrame(nil, header{typ: typeRequest, id: id, deadline: deadlineIn(timeout)}, nil))
		}
		time.Sleep(2 * timeout)
		go io.Copy(io.Discard, tc)
		synctest.Wait()
		if _, bytes := b.Sent(); bytes > 2*maxPending {
			t.Errorf("%d MiB were sent after their deadlines", bytes>>20)
		}
	})
}

// TestHandshakeTimeout checks that incomplete handshakes end after handshakeTimeout, and that at
// most maxUnauthenticated are open.
func TestHandshakeTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		var rejected atomic.Int64
		b := r.start("b", func(c *setup) { c.Events.Rejected = func(string, error) { rejected.Add(1) } })
		start := time.Now()
		var raws []net.Conn
		for range maxUnauthenticated {
			raws = append(raws, must(r.net.dial(t.Context(), "b")))
			synctest.Wait() // fixes the order of acceptance
		}
		if n := openConns(b); n != maxUnauthenticated || rejected.Load() != 0 {
			t.Errorf("%d open, %d rejected", n, rejected.Load())
		}
		extra := must(r.net.dial(t.Context(), "b"))
		if _, err := raws[0].Read(make([]byte, 1)); err == nil || time.Since(start) != 0 {
			t.Errorf("the oldest connection was not evicted immediately: %v after %v", err, time.Since(start))
		}
		raws[1].Write([]byte{22, 3, 1}) // half of a record's header
		time.Sleep(handshakeTimeout)
		synctest.Wait()
		if n := openConns(b); n != 0 {
			t.Errorf("%d open after %v", n, time.Since(start))
		}
		for _, c := range append(raws, extra) {
			c.Close()
		}
		if err := ping(t, r.start("a", nil), "b"); err != nil {
			t.Errorf("a node afterwards: %v", err)
		}
	})
}

// TestDialTimeout checks that a call to a node that accepts but never responds fails at
// handshakeTimeout or its own earlier deadline.
func TestDialTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		ln := r.net.listen("b")
		go func() {
			for {
				raw, err := ln.Accept()
				if err != nil {
					return
				}
				defer raw.Close()
			}
		}()
		t.Cleanup(func() { ln.Close() })
		a := r.start("a", nil)
		for limit, want := range map[time.Duration]time.Duration{
			time.Second: time.Second, time.Minute: handshakeTimeout,
		} {
			time.Sleep(2 * handshakeTimeout) // let the previous attempt end
			start := time.Now()
			_, err := a.Call(within(t, limit), "b", 1, 1, nil)
			took := time.Since(start)
			if !errors.Is(err, ErrUnsent) || !errors.Is(err, context.DeadlineExceeded) || took != want {
				t.Errorf("limit %v: %v after %v, want ErrUnsent after %v", limit, err, took, want)
			}
		}
	})
}
