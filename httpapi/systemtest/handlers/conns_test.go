package handlers

import (
	"net"
	"net/http"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cairn/httpapi"
	"cairn/httpapi/internal/pipeline"
)

// TestEventStreamsAreCounted checks that a connection counts towards the limit from the time that
// an event stream hijacks it until the stream ends.
func TestEventStreamsAreCounted(t *testing.T) {
	conns := pipeline.NewConns(prometheus.NewRegistry(), 3)
	closed := make(chan struct{})
	api := newServer(t, func(c *httpapi.Config) {
		c.HijackedClosed = func(conn net.Conn) { conns.Closed(conn); close(closed) }
	})
	api.withMaze(t)
	s := pipeline.Server("", api.Handler)
	conns.Bound(s)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go s.Serve(l)
	defer s.Close()

	resp, err := http.Get("http://" + l.Addr().String() + "/v1/hunts/maze/events")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := resp.Body.Read(make([]byte, 1)); err != nil || conns.Open() != 1 {
		t.Errorf("%d connections are counted while the stream is open (%v)", conns.Open(), err)
	}
	resp.Body.Close()
	<-closed
	if conns.Open() != 0 {
		t.Errorf("%d connections are counted after the stream has ended", conns.Open())
	}
}
