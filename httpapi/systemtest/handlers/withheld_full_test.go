//go:build full

package handlers

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

// TestRejectedUpload checks that a slow upload that is rejected gets its response, and that the
// connection can be reused.
func TestRejectedUpload(t *testing.T) {
	url := listen(t, newServer(t))
	for range 10 {
		conn, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(30 * time.Second))
		r := bufio.NewReader(conn)
		if first := slowUpload(t, conn, r); first && slowUpload(t, conn, r) {
			return
		}
	}
	t.Error("every run was inconclusive because the machine stalled")
}

// slowUpload sends a request that will be rejected, in pieces. It returns false if a piece was so
// late that the server may have stopped waiting, which makes the run inconclusive.
func slowUpload(t *testing.T, conn net.Conn, r *bufio.Reader) bool {
	t.Helper()
	fmt.Fprint(conn,
		"POST /v1/hunts HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer cairn_a_none\r\nContent-Length: 40000\r\n\r\n")
	steady := true
	for range 10 {
		began := time.Now()
		time.Sleep(100 * time.Millisecond)
		fmt.Fprint(conn, strings.Repeat("x", 4000))
		steady = steady && time.Since(began) < 250*time.Millisecond
	}
	resp, err := http.ReadResponse(r, nil)
	if !steady {
		return false
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, resp.Body); err != nil ||
		resp.StatusCode != http.StatusUnauthorized || resp.Close {
		t.Errorf("%s, closes %t, %v", resp.Status, resp.Close, err)
	}
	return true
}
