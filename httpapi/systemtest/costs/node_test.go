//go:build full && !race

package costs

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	service "cairn/cluster/hunt"
	"cairn/cluster/worker"
	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// node serves the API on connections in memory. The connections have no buffers, so a client that does not read blocks
// the node's first write, and synctest.Wait then returns. A node must be used in a synctest bubble.
type node struct {
	t       *testing.T
	cluster *apitest.Cluster
	api     *httpapi.Handler
	conns   chan net.Conn
	keys    int // counts the idempotency keys
}

// TestMain lets this program be the workers of its nodes, so that conversions stay out of the measured heap.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == worker.Flag {
		os.Exit(worker.Main(os.Args[2:]))
	}

	// By default, half of the time goes into collections. No measurement depends on how often they run.
	debug.SetGCPercent(400)
	m.Run()
}

func newNode(t *testing.T, limits pipeline.Limits) *node {
	n := &node{t: t, cluster: apitest.NewWith(service.Config{WorkerProcesses: true}), conns: make(chan net.Conn)}
	n.api = httpapi.New(httpapi.Config{Cluster: n.cluster, Limits: limits})

	server := pipeline.Server("", n.api)
	go server.Serve(listener(n.conns))
	t.Cleanup(func() {
		server.Close()
		time.Sleep(time.Hour) // for what the caches and subscriptions have scheduled
	})
	return n
}

type listener chan net.Conn

func (l listener) Accept() (net.Conn, error) {
	if conn, open := <-l; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l listener) Close() error {
	close(l)
	return nil
}

func (listener) Addr() net.Addr { return new(net.TCPAddr) }

// request is a call of the API.
type request struct {
	method, url, token, body string
}

func (n *node) build(r request) *http.Request {
	n.keys++
	out := httptest.NewRequest(r.method, r.url, strings.NewReader(r.body))
	out.Header.Set(rest.KeyHeader, fmt.Sprint(n.keys)) // short, so that a journal has room for many records
	if strings.HasSuffix(out.URL.Path, "/teams") {
		out.Header.Set(rest.KeyHeader, fmt.Sprintf("%032d", n.keys))
	}
	out.Header.Set(rest.SessionKeyHeader, strings.Repeat("k", 32))
	out.Header.Set("If-Match", "*")
	out.Header.Set("Accept-Encoding", "gzip")
	if r.token != "" {
		out.Header.Set("Authorization", "Bearer "+r.token)
	}
	if strings.HasSuffix(out.URL.Path, "/socket") {
		out.Header.Set("Connection", "Upgrade")
		out.Header.Set("Upgrade", "websocket")
		out.Header.Set("Sec-WebSocket-Version", "13")
		out.Header.Set("Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA==")
		out.Header.Set("Sec-WebSocket-Extensions", "permessage-deflate")
	}
	return out
}

// do serves a request without a connection.
func (n *node) do(r request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	built := n.build(r)
	built.Header.Del("Accept-Encoding")
	n.api.ServeHTTP(w, built)
	return w
}

// must serves a request that has to succeed, and returns its body.
func (n *node) must(method, url, token, body string) []byte {
	n.t.Helper()
	w := n.do(request{method, url, token, body})
	if w.Code >= http.StatusMultipleChoices {
		n.t.Fatalf("%s %s: %d %.500s", method, url, w.Code, w.Body)
	}
	return w.Body.Bytes()
}

// field returns the value of the first JSON field with the given name, at any depth. The value must be a string.
func (n *node) field(body []byte, name string) (value string) {
	n.t.Helper()
	_, after, found := bytes.Cut(body, []byte(`"`+name+`":`))
	if !found || json.NewDecoder(bytes.NewReader(after)).Decode(&value) != nil {
		n.t.Fatalf("there is no %s in %.500s", name, body)
	}
	return value
}

// client is a request on a connection of its own.
type client struct {
	conn     net.Conn
	status   atomic.Int64 // 0 until the response has begun
	received atomic.Int64 // bytes of the body
	problem  atomic.Value // the body of an error
}

// open sends a request. Unless reads is set, the client takes only the header of the response.
func (n *node) open(r request, reads bool) *client {
	near, far := net.Pipe()
	n.conns <- far
	c := &client{conn: near}

	built := n.build(r)
	built.RequestURI = ""
	go built.Write(near) // it fails if the server responds first, or the test closes the connection
	go func() {
		in := bufio.NewReaderSize(near, 512)
		response, err := http.ReadResponse(in, built)
		if err != nil {
			return
		}
		c.status.Store(int64(response.StatusCode))
		if response.StatusCode >= http.StatusBadRequest {
			problem, _ := io.ReadAll(response.Body) // it only explains a failure
			c.problem.Store(string(problem))
		}
		if reads {
			_, _ = io.Copy(c, in) // it ends when the test closes the connection
		}
	}()
	return c
}

func (c *client) Write(p []byte) (int, error) {
	c.received.Add(int64(len(p)))
	return len(p), nil
}

// openAll sends a request several times at once, and returns when each request is complete or blocked.
func (n *node) openAll(r request, count int, reads bool) (clients []*client) {
	for range count {
		clients = append(clients, n.open(r, reads))
	}
	synctest.Wait()

	// A strong read waits for the next computation of its hunt's standings.
	ctx, cancel := context.WithTimeout(n.t.Context(), 3*time.Second)
	defer cancel()
	for _, c := range clients {
		for c.status.Load() == 0 && ctx.Err() == nil {
			time.Sleep(time.Second / 4)
			synctest.Wait()
		}
	}
	return clients
}

func closeAll(clients []*client) {
	for _, c := range clients {
		c.conn.Close()
	}
	synctest.Wait()
}
