package transport

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	"cairn/fsm"
)

// outcome is one row of the table of outcomes in DESIGN.md.
type outcome struct {
	name string
	want error // ErrUnsent or ErrLost
	// call sets up the situation and makes the call. b's handler signals started and never
	// responds.
	call func(t *testing.T, a, b *Link, started <-chan struct{}) error
}

var outcomes = []outcome{
	{"no address is known", ErrUnsent, func(t *testing.T, a, _ *Link, _ <-chan struct{}) error {
		return ping(t, a, "unknown")
	}},
	{"connection refused", ErrUnsent, func(t *testing.T, a, b *Link, _ <-chan struct{}) error {
		b.Close()
		err := ping(t, a, "b")
		if !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("the cause is lost: %v", err)
		}
		return err
	}},
	{"during the backoff after a failed dial", ErrUnsent, func(t *testing.T, a, b *Link, _ <-chan struct{}) error {
		b.Close()
		ping(t, a, "b")
		start := time.Now()
		err := ping(t, a, "b")
		if took := time.Since(start); took > time.Second {
			t.Errorf("took %v, want at once", took)
		}
		return err
	}},
	{"the context had ended", ErrUnsent, func(_ *testing.T, a, _ *Link, _ <-chan struct{}) error {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_, err := a.Call(ctx, "b", 1, 1, nil)
		return err
	}},
	{"the context had ended, connected", ErrUnsent, func(t *testing.T, a, _ *Link, _ <-chan struct{}) error {
		connect(t, a)
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_, err := a.Call(ctx, "b", 1, 1, nil)
		return err
	}},
	{"this link was closed before", ErrUnsent, func(t *testing.T, a, _ *Link, _ <-chan struct{}) error {
		a.Close()
		return ping(t, a, "b")
	}},
	{"this link is closed meanwhile", ErrLost, func(t *testing.T, a, _ *Link, started <-chan struct{}) error {
		go func() { <-started; a.Close() }()
		return ping(t, a, "b")
	}},
	{
		"the node stopped and the connection is known to be closed",
		ErrUnsent, func(t *testing.T, a, b *Link, _ <-chan struct{}) error {
			connect(t, a)
			b.Close()
			eventually(t, "the connection is closed", func() bool { return a.peers["b"].live() == nil })
			return ping(t, a, "b")
		},
	},
	{
		"the node stops while it handles the call",
		ErrLost, func(t *testing.T, a, b *Link, started <-chan struct{}) error {
			go func() { <-started; b.Close() }()
			return ping(t, a, "b")
		},
	},
	{
		"the connection is cut while it handles the call",
		ErrLost, func(t *testing.T, a, b *Link, started <-chan struct{}) error {
			go func() { <-started; b.Drop("a") }()
			return ping(t, a, "b")
		},
	},
	{"the deadline passes while it handles the call", ErrLost, func(t *testing.T, a, _ *Link, _ <-chan struct{}) error {
		connect(t, a)
		ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
		defer cancel()
		_, err := a.Call(ctx, "b", 1, 1, nil)
		return err
	}},
}

func ping(t *testing.T, l *Link, node fsm.NodeID) error {
	_, err := l.Call(within(t, 30*time.Second), node, 1, 1, nil)
	return err
}

// connect makes a call of kind 2, to which b responds.
func connect(t *testing.T, a *Link) {
	t.Helper()
	if _, err := a.Call(within(t, 10*time.Second), "b", 2, 1, nil); err != nil {
		t.Fatal(err)
	}
}

// live returns the open connection, if any.
func (p *peer) live() *callConn {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.conn
}

func TestOutcomes(t *testing.T) {
	for _, tt := range outcomes {
		t.Run(tt.name, func(t *testing.T) {
			r := newRig(t, newTCPNet())
			started, release := make(chan struct{}, 1), make(chan struct{})
			b := r.start("b", func(c *setup) {
				c.Handle = func(ctx context.Context, _ fsm.NodeID, kind uint8, _ uint32, _ []byte) ([]byte, error) {
					if kind == 1 {
						started <- struct{}{}
						<-release // never responds during the test
					}
					return nil, ctx.Err()
				}
			})
			a := r.start("a", func(c *setup) {
				c.Resolve = func(n fsm.NodeID) (string, bool) { return string(n), n != "unknown" }
			})
			t.Cleanup(func() { close(release) })
			err := tt.call(t, a, b, started)
			other := ErrLost
			if tt.want == ErrLost {
				other = ErrUnsent
			}
			if !errors.Is(err, tt.want) || errors.Is(err, other) {
				t.Errorf("got %v, want %v", err, tt.want)
			}
			if k, want := fsm.KindOf(err), fsm.KindOf(tt.want); k != want {
				t.Errorf("kind %v, want %v", k, want)
			}
		})
	}
}

// TestHandshakeIsUnsent checks that any failure before the ready frame yields ErrUnsent.
func TestHandshakeIsUnsent(t *testing.T) {
	r := newRig(t, newTCPNet())
	conf := must(r.creds("b").identity()).serverTLS(protoNode)
	for name, serve := range map[string]func(net.Conn){
		"at once":             func(net.Conn) {},
		"after the handshake": func(c net.Conn) { must(serverHandshake(c, conf)) },
		"with garbage":        func(c net.Conn) { must(serverHandshake(c, conf)).Write(make([]byte, headerSize)) },
		"with half of ready": func(c net.Conn) {
			must(serverHandshake(c, conf)).Write(appendFrame(nil, header{typ: typeReady}, nil)[:10])
		},
		"with a response": func(c net.Conn) {
			must(serverHandshake(c, conf)).Write(appendFrame(nil, header{typ: typeResponse, id: 1}, nil))
		},
	} {
		t.Run(name, func(t *testing.T) {
			ln := r.net.listen("b")
			done := make(chan struct{})
			go func() {
				defer close(done)
				raw := must(ln.Accept())
				serve(raw)
				raw.Close()
			}()
			a := r.start("a", nil)
			if err := ping(t, a, "b"); !errors.Is(err, ErrUnsent) {
				t.Errorf("got %v, want ErrUnsent", err)
			}
			ln.Close()
			<-done
		})
	}
}
