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

	"cairn/fsm/partition"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// TestWithheldBody checks that a rejected request gets its response promptly if its announced body
// never arrives. Otherwise it would hold a slot until the read timeout.
func TestWithheldBody(t *testing.T) {
	url := listen(t, newServer(t))
	for _, request := range []string{"GET /openapi.json", "POST /v1/hunts/none/state"} {
		conn, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(10 * time.Second)) // generous: the response takes half a second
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

// TestBatchTokenRevoked: a batch does nothing more once its token is revoked.
func TestBatchTokenRevoked(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	var token rest.TokenCreated
	s.must(t, &token, "POST", "/v1/tokens", apitest.Admin, `{"role":"organizer"}`)
	s.cluster.OnProposeAll = func([]*partition.Command) {
		s.must(t, nil, "DELETE", "/v1/tokens/"+token.ID, apitest.Admin, "")
	}
	got := s.must(t, nil, "POST", "/v1/hunts/maze/submissions:batch", token.Secret,
		batchLine("k1", "red", "gate", "x")+batchLine("k2", "red", "gate", "y"))
	first, second, _ := strings.Cut(got.body, "\n")
	if !strings.Contains(first, `"verdict"`) || !strings.Contains(second, `"unauthenticated"`) {
		t.Errorf("got %s", got.body)
	}
}
