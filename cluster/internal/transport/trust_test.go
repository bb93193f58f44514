package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cairn/fsm"
)

// firstFrame connects to a node with conf and returns the type of its first frame.
func firstFrame(t *testing.T, r *rig, node fsm.NodeID, conf *tls.Config) (frameType, error) {
	t.Helper()
	raw := must(r.net.dial(context.Background(), string(node)))
	defer raw.Close()
	raw.SetDeadline(time.Now().Add(10 * time.Second))
	tc := tls.Client(raw, conf)
	if err := tc.Handshake(); err != nil {
		return 0, err
	}
	h, err := readHeader(tc, MaxBody)
	return h.typ, err
}

// caller returns a TLS configuration that presents a certificate and does not verify the server.
func caller(cert, key []byte) *tls.Config {
	conf := baseTLS(protoNode)
	conf.InsecureSkipVerify = true
	if cert != nil {
		conf.Certificates = []tls.Certificate{{
			Certificate: [][]byte{must(parseCert(cert)).Raw},
			PrivateKey:  must(parseKey(key)),
		}}
	}
	return conf
}

// TestListenerRejects checks that only nodes of this cluster get a ready frame or reach a handler.
func TestListenerRejects(t *testing.T) {
	r := newRig(t, newTCPNet())
	var reached, rejected atomic.Int64
	r.start("b", func(c *setup) {
		c.Handle = func(context.Context, fsm.NodeID, uint8, uint32, []byte) ([]byte, error) {
			reached.Add(1)
			return nil, nil
		}
		c.Events.Rejected = func(string, error) { rejected.Add(1) }
	})
	good := r.creds("a")
	key := must(parseKey(good.Key))
	foreign := newRig(t, newTCPNet()).creds("a")

	bad := map[string]*tls.Config{
		"no certificate":     caller(nil, nil),
		"wrong CA":           caller(foreign.Cert, foreign.Key),
		"TLS 1.2":            caller(good.Cert, good.Key),
		"no ALPN":            caller(good.Cert, good.Key),
		"another ALPN":       caller(good.Cert, good.Key),
		"signed by a member": caller(signedByMember(r), good.Key),
	}
	bad["TLS 1.2"].MinVersion, bad["TLS 1.2"].MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	bad["no ALPN"].NextProtos = nil
	bad["another ALPN"].NextProtos = []string{"h2"}
	for name, change := range forgeries {
		bad[name] = caller(forge(r.ca, key.Public(), change), good.Key)
	}
	for name, conf := range bad {
		t.Run(name, func(t *testing.T) {
			before := rejected.Load()
			if typ, err := firstFrame(t, r, "b", conf); err == nil {
				t.Errorf("accepted with a first frame of type %d", typ)
			}
			eventually(t, "a Rejected event", func() bool { return rejected.Load() > before })
		})
	}
	if typ, err := firstFrame(t, r, "b", caller(good.Cert, good.Key)); typ != typeReady || err != nil {
		t.Errorf("positive control: type %d, %v", typ, err)
	}
	if n := reached.Load(); n != 0 {
		t.Errorf("%d requests reached the handler", n)
	}
}

// TestListenerIsProbed checks that a port probe, as from a load balancer, can be distinguished
// from an aborted handshake.
func TestListenerIsProbed(t *testing.T) {
	r := newRig(t, newTCPNet())
	rejected := make(chan error, 1)
	r.start("b", func(c *setup) { c.Events.Rejected = func(_ string, err error) { rejected <- err } })
	for _, sent := range []string{"", "\x16\x03\x01"} {
		raw := must(r.net.dial(t.Context(), "b"))
		if _, err := raw.Write([]byte(sent)); err != nil {
			t.Fatal(err)
		}
		raw.Close()
		if err := <-rejected; errors.Is(err, io.EOF) != (sent == "") {
			t.Errorf("after %q: %v", sent, err)
		}
	}
}

// signedByMember returns a certificate for "a" signed with a member's key.
func signedByMember(r *rig) []byte {
	c := r.creds("a")
	key := must(parseKey(c.Key))
	member := &Authority{cluster: testCluster, cert: must(parseCert(c.Cert)), key: key}
	return forge(member, key.Public(), func(*x509.Certificate) {})
}

func TestListenerRejectsPlaintext(t *testing.T) {
	r := newRig(t, newTCPNet())
	r.start("b", nil)
	raw := must(r.net.dial(context.Background(), "b"))
	defer raw.Close()
	raw.SetDeadline(time.Now().Add(10 * time.Second))
	raw.Write(appendFrame(nil, header{typ: typeRequest, id: 1}, []byte("let me in")))
	resp, err := io.ReadAll(raw)
	if ne, ok := errors.AsType[net.Error](err); ok && ne.Timeout() {
		t.Fatal("the connection stays open")
	}
	if len(resp) > 0 && resp[0] != 21 { // a TLS alert record
		t.Errorf("got the response %q", resp)
	}
}

// TestJoinProtocolReachesNoHandler checks that a client without a certificate cannot make calls or
// open streams by negotiating the join protocol.
func TestJoinProtocolReachesNoHandler(t *testing.T) {
	r := newRig(t, newTCPNet())
	var reached atomic.Bool
	r.start("b", func(c *setup) {
		c.Handle = func(context.Context, fsm.NodeID, uint8, uint32, []byte) ([]byte, error) {
			reached.Store(true)
			return nil, nil
		}
		c.HandleStream = func(fsm.NodeID, uint8, uint32, net.Conn) { reached.Store(true) }
	})
	join := wireVersions.names(protoJoin)[0]
	node := wireVersions.names(protoNode)[0]
	for _, both := range [][]string{{join}, {join, node}, {node, join}} {
		for _, typ := range []frameType{typeRequest, typeStream, typePing} {
			conf := caller(nil, nil)
			conf.NextProtos = both
			raw := must(r.net.dial(context.Background(), "b"))
			raw.SetDeadline(time.Now().Add(10 * time.Second))
			tc := tls.Client(raw, conf)
			if tc.Handshake() == nil {
				tc.Write(appendFrame(nil, header{typ: typ}, nil))
				if h, err := readHeader(tc, MaxBody); err == nil && h.typ != typeError {
					t.Errorf("%v, frame %d: got a frame of type %d", both, typ, h.typ)
				}
			}
			raw.Close()
		}
	}
	if reached.Load() {
		t.Error("a handler was reached without a certificate")
	}
}

// impostor listens at a node's address with another certificate, or without TLS if it has no
// configuration, and records what it receives after the handshake.
type impostor struct {
	wg  sync.WaitGroup
	mu  sync.Mutex
	got []byte
}

func startImpostor(t *testing.T, r *rig, node fsm.NodeID, conf *tls.Config) *impostor {
	ln := r.net.listen(node)
	i := &impostor{}
	i.wg.Go(func() {
		for {
			raw, err := ln.Accept()
			if err != nil {
				return
			}
			i.wg.Go(func() { i.serve(raw, conf) })
		}
	})
	t.Cleanup(func() { ln.Close(); i.wg.Wait() })
	return i
}

func (i *impostor) serve(raw net.Conn, conf *tls.Config) {
	defer raw.Close()
	raw.SetDeadline(time.Now().Add(10 * time.Second))
	var c net.Conn = raw
	if conf == nil {
		raw.Write([]byte("220 ready\r\n"))
	} else {
		tc := tls.Server(raw, conf)
		if tc.Handshake() != nil {
			return
		}
		tc.Write(appendFrame(nil, header{typ: typeReady}, nil))
		c = tc
	}
	b, _ := io.ReadAll(c)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.got = append(i.got, b...)
}

// received returns the data from the connections that have ended.
func (i *impostor) received() []byte {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.got
}

// TestDialerRejects checks that a call is sent only to the intended node.
func TestDialerRejects(t *testing.T) {
	good := newRig(t, newTCPNet())
	asB := func(cert, key []byte) *tls.Config {
		conf := caller(cert, key)
		conf.ClientAuth = tls.RequestClientCert
		return conf
	}
	foreign, other := newRig(t, newTCPNet()).creds("b"), good.creds("c")
	b := good.creds("b")
	key := must(parseKey(b.Key))
	bad := map[string]*tls.Config{
		"wrong CA":     asB(foreign.Cert, foreign.Key),
		"another node": asB(other.Cert, other.Key),
		"TLS 1.2":      asB(b.Cert, b.Key),
		"no ALPN":      asB(b.Cert, b.Key),
		"join ALPN":    asB(b.Cert, b.Key),
	}
	bad["TLS 1.2"].MinVersion, bad["TLS 1.2"].MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	bad["no ALPN"].NextProtos = nil
	bad["join ALPN"].NextProtos = wireVersions.names(protoJoin)
	for name, change := range forgeries {
		bad[name] = asB(forge(good.ca, key.Public(), func(c *x509.Certificate) {
			c.URIs[0] = nodeURI(testCluster, "b")
			change(c)
		}), b.Key)
	}
	for name, conf := range bad {
		t.Run(name, func(t *testing.T) {
			r := &rig{tb: t, ca: good.ca, net: newTCPNet()}
			i := startImpostor(t, r, "b", conf)
			a := r.start("a", nil)
			_, err := a.Call(within(t, 10*time.Second), "b", 1, 1, []byte("secret"))
			if !errors.Is(err, ErrUnsent) {
				t.Errorf("got %v, want ErrUnsent", err)
			}
			if got := i.received(); len(got) > 0 {
				t.Errorf("the impostor was sent %q", got)
			}
		})
	}
	t.Run("itself", func(t *testing.T) {
		r := &rig{tb: t, ca: good.ca, net: newTCPNet()}
		startImpostor(t, r, "b", asB(b.Cert, b.Key))
		a := r.start("a", nil)
		_, err := a.Call(within(t, time.Second), "b", 1, 1, []byte("secret"))
		if !errors.Is(err, ErrLost) {
			t.Errorf("positive control: got %v, want ErrLost", err)
		}
	})
}

// TestMember checks that Config.Member rejects a node before any request is sent.
func TestMember(t *testing.T) {
	r := newRig(t, newTCPNet())
	var reached atomic.Bool
	r.start("b", func(c *setup) {
		c.Member = func(n fsm.NodeID) bool { return n != "a" }
		c.Handle = func(context.Context, fsm.NodeID, uint8, uint32, []byte) ([]byte, error) {
			reached.Store(true)
			return nil, nil
		}
	})
	a := r.start("a", nil)
	_, err := a.Call(within(t, 10*time.Second), "b", 1, 1, nil)
	if !errors.Is(err, ErrUnsent) || fsm.KindOf(err) != fsm.Forbidden {
		t.Errorf("got %v of kind %v, want ErrUnsent, Forbidden", err, fsm.KindOf(err))
	}
	if _, err := r.start("c", nil).Call(within(t, 10*time.Second), "b", 1, 1, nil); err != nil {
		t.Errorf("another node: %v", err)
	}
	if !reached.Load() {
		t.Error("the handler was not reached at all")
	}
	d := r.start("d", func(c *setup) { c.Member = func(n fsm.NodeID) bool { return n != "b" } })
	if _, err := d.Call(within(t, 10*time.Second), "b", 1, 1, nil); !errors.Is(err, ErrUnsent) ||
		fsm.KindOf(err) != fsm.Forbidden {
		t.Errorf("dialing a non-member: got %v", err)
	}
}

// TestDrop checks that a removed node's calls and streams fail in both directions, and that it
// cannot reconnect.
func TestDrop(t *testing.T) {
	r := newRig(t, newTCPNet())
	var removed atomic.Bool
	arrived := make(chan struct{}, 2)
	block := func(ctx context.Context, _ fsm.NodeID, _ uint8, _ uint32, _ []byte) ([]byte, error) {
		arrived <- struct{}{}
		<-ctx.Done()
		return nil, ctx.Err()
	}
	a := r.start("a", func(c *setup) { c.Handle = block })
	b := r.start("b", func(c *setup) {
		c.Handle = block
		c.Member = func(n fsm.NodeID) bool { return n != "a" || !removed.Load() }
		c.HandleStream = func(_ fsm.NodeID, _ uint8, _ uint32, s net.Conn) { io.Copy(io.Discard, s) }
	})
	s := must(a.Stream(within(t, 10*time.Second), "b", 1, 1))
	defer s.Close()
	errs := make(chan error, 2)
	go func() { _, err := a.Call(within(t, 30*time.Second), "b", 1, 1, nil); errs <- err }()
	go func() { _, err := b.Call(within(t, 30*time.Second), "a", 1, 1, nil); errs <- err }()
	<-arrived
	<-arrived

	removed.Store(true)
	b.Drop("a")
	for range 2 {
		if err := <-errs; !errors.Is(err, ErrLost) {
			t.Errorf("got %v, want ErrLost", err)
		}
	}
	s.SetReadDeadline(time.Now().Add(10 * time.Second))
	if _, err := s.Read(make([]byte, 1)); err == nil || errors.Is(err, io.EOF) {
		t.Errorf("the stream ended with %v, want a broken connection", err)
	}
	eventually(t, "a is rejected", func() bool {
		_, err := a.Call(within(t, 10*time.Second), "b", 1, 1, nil)
		return errors.Is(err, ErrUnsent) && fsm.KindOf(err) == fsm.Forbidden
	})
}
