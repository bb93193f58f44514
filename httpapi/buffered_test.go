package httpapi_test

import (
	"context"
	"io"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"cairn/fsm/game"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// postBatch serves a batch of the given Content-Length (-1: chunked) with one more header, if named.
func postBatch(s *server, w *httptest.ResponseRecorder, body io.Reader, length int, header string) {
	r := httptest.NewRequest("POST", "/v1/hunts/maze/submissions:batch", body)
	r.ContentLength = int64(length)
	r.Header.Set("Authorization", "Bearer "+apitest.Organizer)
	if header != "" {
		r.Header.Set(header, "192.0.2.1")
	}
	s.ServeHTTP(w, r)
}

// TestBatchBuffered checks that behind a possible proxy, nothing is applied or sent before the
// body ends.
func TestBatchBuffered(t *testing.T) {
	line := batchLine("k", "red", "gate", "x")
	for header, length := range map[string]int{"": 2 * len(line), "X-Forwarded-For": -1, "Forwarded": -1, "Via": -1} {
		synctest.Test(t, func(t *testing.T) {
			s := newServer(t)
			s.withMaze(t)
			body, lines := io.Pipe()
			w := httptest.NewRecorder()
			go postBatch(s, w, body, length, header)
			io.WriteString(lines, line)
			synctest.Wait()
			if w.Flushed || s.cluster.Calls("Submit") > 0 {
				t.Errorf("header %q, length %d: the batch began before its body ended", header, length)
			}
			io.WriteString(lines, line)
			lines.Close()
			synctest.Wait()
			if strings.Count(w.Body.String(), `"verdict"`) != 2 {
				t.Errorf("header %q, length %d: got %s", header, length, w.Body)
			}
		})
	}
}

// TestBatchLimit: a forwarded batch beyond MaxBatch is rejected whole; a direct one is streamed.
func TestBatchLimit(t *testing.T) {
	line := batchLine("k", "red", "gate", "x")
	full := line + strings.Repeat(strings.Repeat(" ", 1023)+"\n", rest.MaxBatch/1024)[len(line):]
	for _, tt := range []struct {
		body           string
		length         int
		header         string
		status, judged int
	}{
		{full, -1, "Via", 200, 1},
		{full + "\n", -1, "Via", 413, 0},
		{full + "\n", len(full) + 1, "Via", 413, 0},
		{full + "\n", len(full) + 1, "", 200, 1},
	} {
		s := newServer(t)
		s.withMaze(t)
		w := httptest.NewRecorder()
		postBatch(s, w, strings.NewReader(tt.body), tt.length, tt.header)
		if w.Code != tt.status || s.cluster.Calls("Submit") != tt.judged {
			t.Errorf("%d bytes, length %d, header %q: %d %s", len(tt.body), tt.length, tt.header, w.Code, w.Body)
		}
	}
}

// TestBatchMemory: only a few large batches are buffered at a time, and small ones are served meanwhile.
func TestBatchMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.withMaze(t)
		release := make(chan struct{})
		s.cluster.Before = func(context.Context, *game.Submit) error { <-release; return nil }
		large := batchLine("k", "red", "gate", "x") + strings.Repeat("\n", 1<<20)
		status := func(body string) int {
			w := httptest.NewRecorder()
			postBatch(s, w, strings.NewReader(body), len(body), "")
			return w.Code
		}
		var held sync.WaitGroup
		for range 8 {
			held.Go(func() { status(large) })
		}
		synctest.Wait()
		if status(large) != 503 || status("\n") != 200 {
			t.Error("beside 8 large batches, want a ninth rejected and a small one served")
		}
		close(release)
		held.Wait()
		if status(large) != 200 {
			t.Error("the permits were not released")
		}
	})
}

// TestBatchWithoutController: a finite batch does not wait for the controller, which would add
// a round trip to each request of a replay.
func TestBatchWithoutController(t *testing.T) {
	s := newServer(t)
	s.withMaze(t)
	before := s.cluster.Calls("ReadIndex")
	s.must(t, nil, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, batchLine("k", "red", "gate", "x"))
	if n := s.cluster.Calls("ReadIndex") - before; n > 0 {
		t.Errorf("the controller was asked %d times", n)
	}
}
