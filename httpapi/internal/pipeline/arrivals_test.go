package pipeline

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/cluster/admission"
	"cairn/httpapi/internal/certs/certstest"
	"cairn/httpapi/rest"
)

// arrivalServer serves a pipeline over pipes. One step of an arriving client begins for each call of pass.
type arrivalServer struct {
	t        *testing.T
	paced    *pacedConn
	passes   chan struct{}
	incoming chan net.Conn
	useTLS   bool
}

// withArrivals runs a test in virtual time, with one CPU.
func withArrivals(t *testing.T, useTLS bool, test func(*arrivalServer)) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		s := &arrivalServer{t: t, passes: make(chan struct{}), incoming: make(chan net.Conn), useTLS: useTLS}
		steps := &pacer{poller: manualPoller{passes: s.passes}, perCPU: arrivalsPerCPU}
		s.paced = &pacedConn{arrivals: newArrivals(steps)}

		var l net.Listener = s
		if useTLS {
			cert, err := tls.X509KeyPair(certstest.New(t, time.Hour))
			if err != nil {
				t.Fatal(err)
			}
			l = ListenTLS(s, func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &cert, nil }, nil)
		}

		p := New(Config{Logger: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry(), MaxRequests: 100})
		serve := p.serve(&Route{
			Operation: &rest.Operation{Method: http.MethodGet},
			Begin:     func(c *Call) Handler { return arrivalHandler{c} },
		})
		web := Server("", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, nil) }))
		web.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
		NewConns(prometheus.NewRegistry(), 100).Bound(web)
		go web.Serve(l)

		t.Cleanup(func() { // after the clients have closed their pipes, on which the server would block
			close(s.passes)
			time.Sleep(time.Minute)
			web.Close()
		})
		test(s)
	})
}

// arrivalHandler responds at once, except that /state is first paced as a stream is.
type arrivalHandler struct{ *Call }

func (arrivalHandler) Authorize() error            { return nil }
func (arrivalHandler) Reauthenticate() error       { return nil }
func (arrivalHandler) Check(context.Context) error { return nil }
func (arrivalHandler) Failed(error)                {}

func (h arrivalHandler) Handle() error {
	if h.R.URL.Path == "/state" {
		h.StreamReservation()
		admission.Pace(h.Ctx)
	}
	h.W.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *arrivalServer) Accept() (net.Conn, error) {
	if conn, open := <-s.incoming; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (s *arrivalServer) Close() error   { close(s.incoming); return nil }
func (s *arrivalServer) Addr() net.Addr { return &net.TCPAddr{} }

func (s *arrivalServer) pass(n int) {
	for range n {
		s.passes <- struct{}{}
		synctest.Wait()
	}
}

// pacedPipe is the server's end of a pipe, with an address.
type pacedPipe struct {
	net.Conn
	paced *pacedConn
	from  byte
}

func (c pacedPipe) NetConn() net.Conn { return c.paced }

func (c pacedPipe) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, c.from}), 1))
}

// arrivingClient is one connection.
type arrivingClient struct {
	net.Conn
	pipe   net.Conn
	served atomic.Int32 // its successful requests
}

func (s *arrivalServer) dial(from byte, serverName string) *arrivingClient {
	near, far := net.Pipe()
	s.t.Cleanup(func() { near.Close() })
	s.incoming <- pacedPipe{far, s.paced, from}
	c := &arrivingClient{Conn: near, pipe: near}
	if s.useTLS {
		c.Conn = tls.Client(near, &tls.Config{ServerName: serverName, InsecureSkipVerify: true})
	}
	return c
}

// get sends a request, and returns once it is served or waits.
func (c *arrivingClient) get(path, header string) *arrivingClient {
	go func() {
		fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: hunt.example\r\n%s\r\n", path, header)
		if resp, err := http.ReadResponse(bufio.NewReader(c), nil); err == nil {
			_, _ = io.Copy(io.Discard, resp.Body)
			if resp.StatusCode == http.StatusNoContent {
				c.served.Add(1)
			}
		}
	}()
	synctest.Wait()
	return c
}

// arrive opens a socket as a browser does, for each address.
func (s *arrivalServer) arrive(from ...byte) (clients []*arrivingClient) {
	for _, address := range from {
		clients = append(clients, s.dial(address, "hunt.example").get("/", "Upgrade: websocket\r\n"))
	}
	return clients
}

func (s *arrivalServer) expect(what string, want int, clients ...*arrivingClient) {
	s.t.Helper()
	served := 0
	for _, c := range clients {
		served += int(c.served.Load())
	}
	if served != want {
		s.t.Errorf("%s: %d requests were served, want %d", what, served, want)
	}
}

func TestArrivalsWaitBehindRequests(t *testing.T) {
	for name, useTLS := range map[string]bool{"with TLS": true, "behind a proxy": false} {
		t.Run(name, func(t *testing.T) {
			withArrivals(t, useTLS, func(s *arrivalServer) {
				player := s.arrive(1)[0]
				s.pass(1)
				s.expect("a socket takes one turn", 1, player)

				flood := s.arrive(2, 2, 2, 2, 2, 2, 2, 2, 2, 2)
				gone := s.arrive(3, 4, 5)
				phone := s.arrive(6)
				s.expect("a connected client does not wait", 2, player.get("/", ""))
				s.expect("before a pass", 0, flood...)

				// The wait exceeds the timeouts for a handshake and for reading a request.
				for _, c := range gone {
					c.pipe.Close()
				}
				time.Sleep(arrivalWait - time.Second)
				s.pass(3)
				s.expect("the address of the flood", 2, flood...)
				s.expect("another address, behind clients that have left", 1, phone...)

				player.get("/state", "")
				s.expect("a state before a pass", 2, player)
				s.pass(3)
				s.expect("a state during a flood", 3, player)

				// Only the one that is in the next round outlasts the limit.
				time.Sleep(2 * time.Second)
				late := s.arrive(7)
				s.pass(2)
				s.expect("after the others have waited for too long", 1, late...)
			})
		})
	}
}

func TestProbeOvertakesHandshakes(t *testing.T) {
	withArrivals(t, true, func(s *arrivalServer) {
		s.arrive(1, 2, 3, 4, 5, 6, 7, 8)
		probe := s.dial(9, "").get("/readyz", "")
		s.pass(3)
		s.expect("the probe", 1, probe)
	})
}

// stalledConn never reads.
type stalledConn struct {
	net.Conn
	ctx context.Context
}

func (c stalledConn) Read([]byte) (int, error) {
	<-c.ctx.Done()
	return 0, io.EOF
}

func TestStalledHandshakeHoldsNoTurn(t *testing.T) {
	withArrivals(t, true, func(s *arrivalServer) {
		s.dial(1, "") // it sends nothing
		pipe := s.dial(1, "").pipe
		go tls.Client(stalledConn{pipe, s.t.Context()}, &tls.Config{ServerName: "hunt.example"}).Handshake()
		synctest.Wait()

		phone := s.arrive(1)
		s.pass(2)
		s.expect("the phone", 1, phone...)

		time.Sleep(readHeaderTimeout + time.Second)
		if _, err := pipe.Read(make([]byte, 1)); err != io.EOF {
			s.t.Errorf("the stalled connection ends with %v", err)
		}
	})
}
