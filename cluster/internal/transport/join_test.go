package transport

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

var joinKey, joinPublic, _ = NewKey()

// joinTo joins over the rig's network.
func joinTo(t *testing.T, r *rig, fp string, req []byte) ([]byte, error) {
	return Join(within(t, 30*time.Second), r.net.dial, "b", fp, joinKey, req)
}

func TestJoin(t *testing.T) {
	r := newRig(t, newTCPNet())
	r.start("b", func(c *setup) {
		c.Join = func(_ context.Context, _ string, _ *ecdsa.PublicKey, req []byte) ([]byte, error) {
			switch string(req) {
			case "used":
				return nil, fsm.Errorf(fsm.Unauthenticated, "the token has been used")
			case "huge":
				return make([]byte, MaxJoinResponse+1), nil
			}
			return append([]byte("welcome "), req...), nil
		}
	})
	fp := r.ca.Fingerprint()
	largest := bytes.Repeat([]byte("x"), MaxJoinRequest)
	for _, req := range [][]byte{nil, []byte("me"), largest} {
		if got, err := joinTo(t, r, fp, req); err != nil || string(got) != "welcome "+string(req) {
			t.Errorf("%d bytes: got %.20q, %v", len(req), got, err)
		}
	}
	for req, want := range map[string]fsm.Kind{
		"used": fsm.Unauthenticated, "huge": fsm.TooLarge, string(largest) + "x": fsm.TooLarge,
	} {
		if _, err := joinTo(t, r, fp, []byte(req)); fsm.KindOf(err) != want || errors.Is(err, ErrLost) {
			t.Errorf("%.20q: got %v, want %v", req, err, want)
		}
	}
}

// TestJoinProvesPossession checks that the handler sees a public key only if the client signed the
// handshake with its private key. Member certificates are public.
func TestJoinProvesPossession(t *testing.T) {
	r := newRig(t, newTCPNet())
	var seen atomic.Pointer[ecdsa.PublicKey]
	r.start("b", func(c *setup) {
		c.Join = func(_ context.Context, _ string, pub *ecdsa.PublicKey, _ []byte) ([]byte, error) {
			seen.Store(pub)
			return nil, nil
		}
	})
	member := must(parseCert(r.creds("a").Cert))
	for name, certs := range map[string][]tls.Certificate{
		"no certificate":         nil,
		"a member's certificate": {{Certificate: [][]byte{member.Raw}, PrivateKey: must(parseKey(joinKey))}},
	} {
		ctx := within(t, 30*time.Second)
		tc, err := dialTLS(ctx, r.net.dial, "b", joinTLS(r.ca.Fingerprint(), certs...))
		if err == nil {
			_, err = roundTrip(ctx, tc, header{typ: typeRequest}, nil)
		}
		if err == nil || seen.Load() != nil {
			t.Fatalf("%s: the handler was called (error %v)", name, err)
		}
	}
	if _, err := joinTo(t, r, r.ca.Fingerprint(), nil); err != nil || !joinPublic.Equal(seen.Load()) {
		t.Errorf("with its own key: error %v, and the handler saw %v", err, seen.Load())
	}
}

// TestJoinAuthenticatesServer checks that the token is not sent to a server that fails to prove
// membership, even one that presents the right CA's public certificate.
func TestJoinAuthenticatesServer(t *testing.T) {
	good := newRig(t, newTCPNet())
	foreign := newRig(t, newTCPNet())
	b, theirs := good.creds("b"), foreign.creds("b")
	key := must(parseKey(b.Key))
	server := func(cert, key []byte, chain ...[]byte) *tls.Config {
		conf := baseTLS(protoJoin)
		c := tls.Certificate{PrivateKey: must(parseKey(key))}
		for _, p := range append([][]byte{cert}, chain...) {
			c.Certificate = append(c.Certificate, must(parseCert(p)).Raw)
		}
		conf.Certificates = []tls.Certificate{c}
		return conf
	}
	bad := map[string]*tls.Config{
		"not TLS":                 nil,
		"another cluster":         server(theirs.Cert, theirs.Key, theirs.CA),
		"the right CA shown":      server(theirs.Cert, theirs.Key, b.CA),
		"both CAs shown":          server(theirs.Cert, theirs.Key, theirs.CA, b.CA),
		"no CA shown":             server(b.Cert, b.Key),
		"the CA itself as a node": server(b.CA, good.ca.Key(), b.CA),
		"TLS 1.2":                 server(b.Cert, b.Key, b.CA),
		"no ALPN":                 server(b.Cert, b.Key, b.CA),
		"the node protocol":       server(b.Cert, b.Key, b.CA),
	}
	bad["TLS 1.2"].MinVersion, bad["TLS 1.2"].MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	bad["no ALPN"].NextProtos = nil
	bad["the node protocol"].NextProtos = wireVersions.names(protoNode)
	for name, change := range forgeries {
		bad[name] = server(forge(good.ca, key.Public(), change), b.Key, b.CA)
	}
	token := must(NewJoinToken("t1", good.ca.Fingerprint()))
	for name, conf := range bad {
		t.Run(name, func(t *testing.T) {
			r := &rig{tb: t, ca: good.ca, net: newTCPNet()}
			i := startImpostor(t, r, "b", conf)
			_, err := joinTo(t, r, good.ca.Fingerprint(), []byte(token))
			if !errors.Is(err, ErrUnsent) {
				t.Errorf("got %v, want ErrUnsent", err)
			}
			if got := i.received(); bytes.Contains(got, []byte(token)) {
				t.Error("the token was sent")
			}
		})
	}
	r := &rig{tb: t, ca: good.ca, net: newTCPNet()}
	i := startImpostor(t, r, "b", server(forge(good.ca, key.Public(), func(*x509.Certificate) {}), b.Key, b.CA))
	_, err := Join(within(t, time.Second), r.net.dial, "b", good.ca.Fingerprint(), joinKey, []byte(token))
	if !errors.Is(err, ErrLost) {
		t.Errorf("positive control: got %v, want ErrLost", err)
	}
	eventually(t, "the genuine server has the token", func() bool {
		return bytes.Contains(i.received(), []byte(token))
	})
}

// TestJoinForeignIsForbidden checks that a node of another cluster yields a permanent error.
func TestJoinForeignIsForbidden(t *testing.T) {
	r := newRig(t, newTCPNet())
	rejected := make(chan error, 8)
	r.start("b", func(c *setup) { c.Events.Rejected = func(_ string, err error) { rejected <- err } })
	_, err := joinTo(t, r, newRig(t, newTCPNet()).ca.Fingerprint(), nil)
	if fsm.KindOf(err) != fsm.Forbidden || !errors.Is(err, ErrUnsent) {
		t.Errorf("got %v, want Forbidden and ErrUnsent", err)
	}
	if _, err := Identify(within(t, time.Second), r.net.dial, "b", "other", ownsAny); fsm.KindOf(err) != fsm.Forbidden {
		t.Errorf("a node of another cluster: got %v, want Forbidden", err)
	}
	if id, err := Identify(within(t, time.Second), r.net.dial, "b", testCluster, ownsAny); err != nil || id != "b" {
		t.Errorf("a node of the same cluster: %q, %v", id, err)
	}
	// the last connection was a probe, which must be reported as io.EOF so that it is not logged
	for err = range rejected {
		if errors.Is(err, io.EOF) {
			break
		}
	}
	if _, err := Join(within(t, time.Second), r.net.dial, "nowhere", r.ca.Fingerprint(), joinKey, nil); !errors.Is(err,
		ErrUnsent) || fsm.KindOf(err) != fsm.Unavailable {
		t.Errorf("no listener: got %v, want Unavailable and ErrUnsent", err)
	}
}

// TestJoinAtHTTP checks the error for a join sent to the HTTP port by mistake.
func TestJoinAtHTTP(t *testing.T) {
	s := httptest.NewServer(http.NotFoundHandler())
	defer s.Close()
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
	_, err := Join(within(t, 10*time.Second), dial, s.Listener.Addr().String(),
		newRig(t, newTCPNet()).ca.Fingerprint(), joinKey, nil)
	if !errors.Is(err, ErrUnsent) || !strings.Contains(err.Error(), "--cluster") {
		t.Errorf("got %v, want a hint about --cluster", err)
	}
}

// TestJoinBounded checks that an oversized request is not read and that an incomplete one times
// out.
func TestJoinBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		var reached atomic.Bool
		r.start("b", func(c *setup) {
			c.Join = func(context.Context, string, *ecdsa.PublicKey, []byte) ([]byte, error) {
				reached.Store(true)
				return nil, nil
			}
		})
		for name, send := range map[string][]byte{
			"over the limit": appendFrame(nil, header{typ: typeRequest}, make([]byte, MaxJoinRequest+1))[:headerSize],
			"a ping":         appendFrame(nil, header{typ: typePing}, nil),
			"half a header":  appendFrame(nil, header{typ: typeRequest}, nil)[:10],
			"half a body":    appendFrame(nil, header{typ: typeRequest}, make([]byte, 100))[:headerSize+50],
			"nothing":        nil,
		} {
			start := time.Now()
			raw := must(r.net.dial(t.Context(), "b"))
			tc := tls.Client(raw, joinTLS(r.ca.Fingerprint(), must(selfSigned(joinKey))))
			if err := tc.Handshake(); err != nil {
				t.Fatal(err)
			}
			if send != nil {
				tc.Write(send)
			}
			// The server must send an error or close the connection.
			h, err := readHeader(tc, MaxJoinResponse)
			if err == nil && h.typ != typeError {
				t.Errorf("%s: got a frame of type %d", name, h.typ)
			}
			if took := time.Since(start); took > joinTimeout {
				t.Errorf("%s: open for %v", name, took)
			}
			raw.Close()
		}
		if reached.Load() {
			t.Error("the handler was reached")
		}
	})
}

// TestJoinLimits checks the limit on concurrent joins, and that rejections carry a retry delay.
func TestJoinLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, newMemNet())
		var busy, most atomic.Int64
		r.start("b", func(c *setup) {
			c.Join = func(ctx context.Context, _ string, _ *ecdsa.PublicKey, _ []byte) ([]byte, error) {
				most.Store(max(most.Load(), busy.Add(1)))
				defer busy.Add(-1)
				<-time.After(500 * time.Millisecond)
				return nil, nil
			}
		})
		joinMany := func(n int) (ok, overloaded, limited int) {
			var mu sync.Mutex
			var wg sync.WaitGroup
			for range n {
				wg.Go(func() {
					_, err := joinTo(t, r, r.ca.Fingerprint(), nil)
					mu.Lock()
					defer mu.Unlock()
					e := fsm.AsError(errOr(err))
					switch {
					case err == nil:
						ok++
					case e.Kind == fsm.Overloaded && e.After > 0:
						overloaded++
					case e.Kind == fsm.RateLimited && e.After > 0:
						limited++
					default:
						t.Error(err)
					}
				})
			}
			wg.Wait()
			return ok, overloaded, limited
		}
		if ok, overloaded, _ := joinMany(20); ok != maxJoins || overloaded != 20-maxJoins {
			t.Errorf("20 at once: %d handled and %d overloaded, want %d and the rest", ok, overloaded, maxJoins)
		}
		var limited int
		for range 4 * joinBurst { // sequential, paced only by the handler
			_, _, l := joinMany(1)
			limited += l
		}
		if limited != 0 { // two per second is below the rate limit
			t.Errorf("%d rejected below the rate limit", limited)
		}
		if m := most.Load(); m != maxJoins {
			t.Errorf("%d handled at once, want %d", m, maxJoins)
		}
	})
}

func errOr(err error) error {
	if err == nil {
		return errors.New("none")
	}
	return err
}

// TestJoinLimiterRate checks the token bucket.
func TestJoinLimiterRate(t *testing.T) {
	now := time.Unix(0, 0)
	g := newJoinLimiter(now)
	let := func() (n int) {
		for g.acquire(now) == nil {
			g.release()
			n++
		}
		return n
	}
	if n := let(); n != joinBurst {
		t.Errorf("%d at once, want %d", n, joinBurst)
	}
	now = now.Add(2 * time.Second)
	if n := let(); n != 2*joinRate {
		t.Errorf("%d after two seconds, want %d", n, 2*joinRate)
	}
	now = now.Add(-time.Hour) // a backward clock step neither adds nor removes tokens
	if n := let(); n != 0 {
		t.Errorf("%d after the clock was set back", n)
	}
	now = now.Add(time.Hour)
	if n := let(); n != joinBurst {
		t.Errorf("%d after an hour, want %d", n, joinBurst)
	}
}
