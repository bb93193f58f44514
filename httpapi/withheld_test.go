package httpapi_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cairn/httpapi"
	"cairn/httpapi/apitest"
	"cairn/httpapi/rest"
)

// TestWithheldBody: whoever announces a body that nobody wants, and does not send it, is
// answered soon all the same: each such request would else keep a place and a connection for
// as long as a body may take.
func TestWithheldBody(t *testing.T) {
	url := listen(t, newServer(t))
	for _, request := range []string{"GET /openapi.json", "POST /v1/hunts/none/state"} {
		conn, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(10 * time.Second)) // it is half a second, and was a minute
		fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: x\r\nCairn-Timeout: 60s\r\nContent-Length: 1\r\n\r\n", request)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Errorf("%s: %v", request, err)
			continue
		}
		if _, err := io.Copy(io.Discard, resp.Body); err != nil {
			t.Errorf("%s: %v", request, err)
		}
	}
}

// TestRefusedUpload: who sends slowly what is refused gets the answer, and can use the connection
// again.
func TestRefusedUpload(t *testing.T) {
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
	t.Error("this machine stands still all the time: nothing was tested")
}

// slowUpload sends what is refused, piece by piece. False: a piece came so late that the server may
// have lost its patience, which shows nothing.
func slowUpload(t *testing.T, conn net.Conn, r *bufio.Reader) bool {
	t.Helper()
	fmt.Fprint(conn, "POST /v1/hunts HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer cairn_a_none\r\nContent-Length: 40000\r\n\r\n")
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
	if _, err := io.Copy(io.Discard, resp.Body); err != nil || resp.StatusCode != http.StatusUnauthorized || resp.Close {
		t.Errorf("%s, closes %t, %v", resp.Status, resp.Close, err)
	}
	return true
}

// TestStrangersHaveTheirPlaces: who has no token cannot take the places of those who play.
func TestStrangersHaveTheirPlaces(t *testing.T) {
	s := newServer(t, func(c *httpapi.Config) { c.MaxRequests = 2 })
	red, _ := s.withMaze(t)
	inside, release := make(chan struct{}), make(chan struct{})
	var first atomic.Bool
	s.cluster.Fault = func(method string) error {
		if method == "Scatter" && first.CompareAndSwap(false, true) {
			inside <- struct{}{}
			<-release
		}
		return nil
	}
	done := make(chan answer)
	go func() { done <- s.do(t, "GET", "/v1/hunts/maze/leaderboard?consistency=stale", "", "") }()
	select {
	case <-inside:
	case a := <-done:
		t.Fatalf("the stranger was not served: %d %s", a.status, a.body)
	}
	if a := s.do(t, "GET", "/v1/hunts/maze/leaderboard?consistency=stale", "", ""); a.status != 503 || a.code(t) != "overloaded" {
		t.Errorf("another stranger: %d %s", a.status, a.body)
	}
	for range 2 {
		if a := s.do(t, "GET", "/v1/hunts/maze/teams/red", red, ""); a.status != 200 {
			t.Errorf("a team beside a stranger: %d %s", a.status, a.body)
		}
	}
	close(release)
	if a := <-done; a.status != 200 {
		t.Errorf("the stranger: %d %s", a.status, a.body)
	}
}

// TestBatchTokenRevoked: an open stream does nothing more once its token is revoked.
func TestBatchTokenRevoked(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	url := listen(t, s)
	var token rest.TokenCreated
	s.must(t, &token, "POST", "/v1/tokens", apitest.Admin, `{"role":"organizer"}`)
	r, w := io.Pipe()
	resp, end := open(t, url+"/v1/hunts/maze/submissions:batch", token.Secret, r)
	defer end()
	answers := bufio.NewScanner(resp.Body)
	for i, want := range []string{"", "unauthenticated"} {
		fmt.Fprintln(w, batchLine(fmt.Sprint("k", i), "red", "gate", "x"))
		var got rest.BatchResult
		if !answers.Scan() || json.Unmarshal(answers.Bytes(), &got) != nil {
			t.Fatalf("line %d: %q %v", i, answers.Bytes(), answers.Err())
		}
		if code := ""; got.Error != nil {
			code = got.Error.Code
			if code != want {
				t.Errorf("line %d: %s", i, code)
			}
		} else if want != "" {
			t.Errorf("line %d is judged: %s", i, answers.Bytes())
		}
		if i == 0 {
			s.must(t, nil, "DELETE", "/v1/tokens/"+token.ID, apitest.Admin, "")
		}
	}
	w.Close()
}
