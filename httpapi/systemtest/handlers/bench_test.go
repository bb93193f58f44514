package handlers

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/httpapi"
)

// inner lets a test embed a Cluster, which has a method of that name.
type inner = httpapi.Cluster

// skipReplication makes the engine respond to every submission immediately and keep
// nothing, which leaves the cost of the API and the service.
func (s *server) skipReplication() {
	s.cluster.Intercept = func(cmd *partition.Command) *partition.Result {
		body := game.EncodeResult(&view.Submission{
			Number: 1, Key: cmd.Key, Verdict: view.VerdictIncorrect, Clue: "gate",
			At:      fsm.Time(1_700_000_000_000_000),
			Version: 3, Attempts: 1, Limit: 5, Ranked: true,
		})
		return &partition.Result{Body: body}
	}
}

// discard is a ResponseWriter that costs nothing.
type discard struct{ h http.Header }

func (d discard) Header() http.Header         { return d.h }
func (d discard) Write(b []byte) (int, error) { return len(b), nil }
func (d discard) WriteHeader(int)             {}

// submitter returns a function that passes one POST of a submission to the handler, without net/http.
func submitter(t testing.TB) func() {
	s := newServer(t)
	red, _ := s.withMaze(t)
	s.skipReplication()
	body := []byte(`{"clue":"gate","answer":"an answer of usual length"}`)
	r := httptest.NewRequest("POST", "/v1/hunts/maze/teams/red/submissions", nil)
	r.Header.Set("Authorization", "Bearer "+red)
	r.Header.Set("Idempotency-Key", "0123456789abcdef")
	r.ContentLength = int64(len(body))
	reader := bytes.NewReader(body)
	r.Body = io.NopCloser(reader)
	w := discard{http.Header{}}
	return func() {
		reader.Reset(body)
		clear(w.h)
		s.ServeHTTP(w, r)
	}
}

func BenchmarkSubmit(b *testing.B) {
	submit := submitter(b)
	b.ReportAllocs()
	for b.Loop() {
		submit()
	}
}

// BenchmarkBatch measures one line of submissions:batch over a loopback connection, including the
// client.
func BenchmarkBatch(b *testing.B) {
	s := newServer(b)
	s.withMaze(b)
	s.skipReplication()
	url := listen(b, s)
	b.ReportAllocs()
	n := 0
	b.ResetTimer()
	for sent := 0; sent < b.N; sent += 1000 {
		lines := &endless{n: min(b.N-sent, 1000), bad: -1}
		post(b, url, "/v1/hunts/maze/submissions:batch", lines, func([]byte) { n++ })
	}
	if n != b.N {
		b.Fatalf("%d answers to %d lines", n, b.N)
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "lines/s")
}
