package handlers

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/certs/certstest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/site"
)

// tlsServer serves HTTPS over pipes, so that it runs in virtual time.
type tlsServer struct {
	*server
	web      *http.Server
	conns    *pipeline.Conns
	incoming chan net.Conn
	closed   context.Context
	close    context.CancelFunc
}

func newTLSServer(t *testing.T, maxConns int, edit ...func(*httpapi.Config)) *tlsServer {
	cert, err := tls.X509KeyPair(certstest.New(t, 24*time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	s := &tlsServer{
		server: newServer(t, edit...), conns: pipeline.NewConns(prometheus.NewRegistry(), maxConns),
		incoming: make(chan net.Conn),
	}
	s.closed, s.close = context.WithCancel(t.Context())
	s.withMaze(t)
	web := pipeline.Server("", s.server)
	s.web = web
	s.conns.Bound(web)
	go web.Serve(pipeline.ListenTLS(s, func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &cert, nil },
		site.RedirectToHTTPS(site.Config{}, "8443")))
	t.Cleanup(func() { web.Close(); time.Sleep(time.Minute) })
	return s
}

func (s *tlsServer) Accept() (net.Conn, error) {
	select {
	case c := <-s.incoming:
		return c, nil
	case <-s.closed.Done():
		return nil, net.ErrClosed
	}
}

func (s *tlsServer) Close() error   { s.close(); return nil }
func (s *tlsServer) Addr() net.Addr { return &net.TCPAddr{} }

func (s *tlsServer) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	s.incoming <- far
	return near, nil
}

// client returns a function that sends requests over one HTTP/2 connection, and follows no redirects.
func (s *tlsServer) client(t *testing.T) func(method, url, token string, body io.Reader) *http.Response {
	tr := &http.Transport{
		DialContext: s.dial, ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	}
	return func(method, url, token string, body io.Reader) *http.Response {
		t.Helper()
		req, _ := http.NewRequest(method, url, body)
		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		if strings.Contains(url, "proxied") {
			req.Header.Set("Via", "2 proxy")
		}
		resp, err := tr.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { resp.Body.Close() })
		if (resp.ProtoMajor == 2) != strings.HasPrefix(url, "https:") {
			t.Fatalf("%s is served with %s", url, resp.Proto)
		}
		return resp
	}
}

const batchURL = "https://localhost/v1/hunts/maze/submissions:batch"

// TestHTTP2Batch keeps a batch open for much longer than the server's timeouts, with other
// requests on its connection.
func TestHTTP2Batch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTLSServer(t, 10)
		send := s.client(t)
		body, lines := io.Pipe()
		response := make(chan *http.Response)
		go func() { response <- send("POST", batchURL, apitest.Organizer, body) }()
		for _, key := range []string{"a", "b", "c"} {
			time.Sleep(50 * time.Second)
			io.WriteString(lines, batchLine(key, "red", "gate", key))
			rejected, _ := io.Pipe()
			if resp := send("POST", batchURL, "", rejected); resp.StatusCode != 401 || s.conns.Open() != 1 {
				t.Fatalf("%s, with %d connections", resp.Status, s.conns.Open())
			}
		}
		lines.Close()
		out, err := io.ReadAll((<-response).Body)
		if strings.Count(string(out), "incorrect") != 3 || err != nil {
			t.Errorf("%s %v", out, err)
		}
	})
}

// TestHTTP2Events keeps an event stream idle for much longer than the server's timeouts. In
// HTTP/2, an expired write deadline resets a stream even while nothing is written.
func TestHTTP2Events(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTLSServer(t, 10)
		lines := bufio.NewScanner(
			s.client(t)("GET", "https://localhost/v1/hunts/maze/events", apitest.Organizer, nil).Body,
		)
		for _, text := range []string{"first notice", "second notice"} {
			time.Sleep(2 * max(s.web.WriteTimeout, s.web.ReadTimeout, s.web.IdleTimeout))
			s.must(t, nil, "POST", "/v1/hunts/maze/notices", apitest.Organizer, `{"text":"`+text+`"}`)
			for !strings.Contains(lines.Text(), text) {
				if !lines.Scan() {
					t.Fatalf("the stream ended before the %s: %v", text, lines.Err())
				}
			}
		}
	})
}

// An idle connection is closed sooner with HTTP/2 than with HTTP/1.1, which proxies reuse.
func TestIdleConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTLSServer(t, 10)
		io.Copy(io.Discard, s.client(t)("GET", "https://localhost/livez", "", nil).Body)
		http1 := &http.Client{
			Transport: &http.Transport{DialContext: s.dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
		}
		resp, err := http1.Get("https://localhost/livez")
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, resp.Body)
		resp.Body.Close()

		began := time.Now()
		for _, step := range []struct{ seconds, open int }{{14, 2}, {17, 1}, {59, 1}, {61, 0}} {
			time.Sleep(time.Duration(step.seconds)*time.Second - time.Since(began))
			if open := s.conns.Open(); open != step.open {
				t.Errorf("%d connections after %d s, want %d", open, step.seconds, step.open)
			}
		}
	})
}

func TestHTTP2SlowBufferedBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		body, lines := io.Pipe()
		go func() {
			defer lines.Close()
			for _, key := range []string{"a", "b", "c"} {
				time.Sleep(20 * time.Second)
				io.WriteString(lines, batchLine(key, "red", "gate", key))
			}
		}()
		out, err := io.ReadAll(newTLSServer(t, 10).client(t)("POST", batchURL+"#proxied", apitest.Organizer, body).Body)
		if strings.Count(string(out), "incorrect") != 3 || err != nil {
			t.Errorf("%s %v", out, err)
		}
	})
}

func TestConnectionLimitWithTLS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTLSServer(t, 2)
		body, lines := io.Pipe()
		defer lines.Close()
		response := make(chan *http.Response)
		go func() { response <- s.client(t)("POST", batchURL, apitest.Organizer, body) }()
		synctest.Wait()
		for range 5 { // each displaces its idle predecessor
			io.Copy(io.Discard, s.client(t)("GET", "https://localhost/livez", "", nil).Body)
			synctest.Wait()
			if s.conns.Open() != 2 {
				t.Fatalf("%d connections", s.conns.Open())
			}
		}
		io.WriteString(lines, batchLine("k", "red", "gate", "x"))
		lines.Close()
		busy := bufio.NewScanner((<-response).Body)
		if !busy.Scan() {
			t.Errorf("the busy connection was closed: %v", busy.Err())
		}
		silent, _ := s.dial(t.Context(), "", "")
		if _, err := silent.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("a silent connection ends with %v", err)
		}
	})
}

func TestPlainHTTPOnTheTLSPort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newTLSServer(t, 10)
		send := s.client(t)
		resp := send("GET", "http://hunt.example:8443/h/maze?a=b", "", nil)
		io.Copy(io.Discard, resp.Body)
		if resp.StatusCode != 307 || resp.Header.Get("Location") != "https://hunt.example:8443/h/maze?a=b" {
			t.Errorf("%s to %s", resp.Status, resp.Header.Get("Location"))
		}
		for method, token := range map[string]string{"GET": apitest.Admin, "POST": ""} {
			resp := send(method, "http://[::1]/v1/hunts", token, nil)
			body, _ := io.ReadAll(resp.Body)
			if resp.StatusCode != 400 || !strings.Contains(string(body), "use https://[::1]:8443") {
				t.Errorf("%s: %s %s", method, resp.Status, body)
			}
		}
		synctest.Wait()
		if s.conns.Open() != 0 {
			t.Errorf("%d connections remain", s.conns.Open())
		}
	})
}
