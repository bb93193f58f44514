//go:build full

package jepsen

import (
	"context"
	"net"
	"net/http"
	"testing"
	"time"
)

// TestOutcomesOfBrokenConnections checks the classification of connection failures. A submission that may have been
// sent has an unknown outcome.
func TestOutcomesOfBrokenConnections(t *testing.T) {
	silent := listen(t, func(net.Conn) {})
	broken := listen(t, func(c net.Conn) {
		c.Read(make([]byte, 1<<16))
		c.Close()
	})
	confused := listen(t, func(c net.Conn) {
		c.Read(make([]byte, 1<<16))
		c.Write([]byte("HTTP/1.1 200 OK\r\nContent-Length: 4\r\nConnection: close\r\n\r\noops"))
		c.Close()
	})
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	closed.Close()

	r := &Client{
		Target:  Target{URLs: []string{"http://" + closed.Addr().String(), silent, broken, confused}},
		HTTP:    &http.Client{Transport: &http.Transport{DisableKeepAlives: true}},
		Timeout: time.Second,
	}
	for node, want := range []struct {
		what         string
		submit, read Outcome
	}{
		{"connection refused", NotApplied, NotApplied},
		{"no response", Unknown, NotApplied},
		{"the connection breaks", Unknown, NotApplied},
		{"no JSON", Unknown, Unknown},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)

		_, err := r.Submit(ctx, node, "team", "free", "answer", "key")
		if got, code := OutcomeOf(err); got != want.submit {
			t.Errorf("%s: a submission is %s (%s, %v), want %s", want.what, got, code, err, want.submit)
		}
		_, err = r.Team(ctx, node, "team")
		if got, code := OutcomeOf(err); got != want.read {
			t.Errorf("%s: a read is %s (%s, %v), want %s", want.what, got, code, err, want.read)
		}
		cancel()
	}
}

// listen serves each connection and returns the base URL.
func listen(t *testing.T, serve func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(t.Context(), func() { conn.Close() })
			serve(conn)
		}
	}()
	return "http://" + l.Addr().String()
}
