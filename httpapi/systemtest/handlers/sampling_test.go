package handlers

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
)

// sampledParent is a traceparent header with the sampled flag.
const sampledParent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

// TestSampledRequests checks that a span has the route and the status but no secret or
// client-chosen value, and that client-requested sampling is rate limited.
func TestSampledRequests(t *testing.T) {
	followed := tracetest.NewSpanRecorder()
	s := newServer(t, func(c *httpapi.Config) {
		never := trace.ParentBased(trace.NeverSample())
		c.Tracer = trace.NewTracerProvider(trace.WithSpanProcessor(followed), trace.WithSampler(never))
	})
	red, _ := s.withMaze(t)
	s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/submissions", red, `{"clue":"gate","answer":"friend"}`, "Idempotency-Key", "mykey", "Traceparent", sampledParent)
	s.do(t, "GET", "/livez", "", "", "Traceparent", sampledParent)
	s.do(t, "GHOST", "/v1/hunts", "", "", "Traceparent", sampledParent)
	s.cluster.Fault = func(string) error { panic("the sky fell") }
	s.do(t, "GET", "/v1/hunts", apitest.Admin, "", "Traceparent", sampledParent)
	s.cluster.Fault = nil
	var names []string
	for _, span := range followed.Ended() {
		names = append(names, span.Name())
		for _, word := range []string{red, "friend", "mykey", "GHOST", "sky"} {
			if text := fmt.Sprint(span.Name(), span.Attributes(), span.Status()); strings.Contains(text, word) {
				t.Errorf("%q is in %s", word, text)
			}
		}
	}
	got, want := strings.Join(names, ", "), "POST /v1/hunts/{hunt}/teams/{team}/submissions, other other, GET /v1/hunts"
	if got != want {
		t.Fatalf("followed: %s; want %s", got, want)
	}
	if last := followed.Ended()[2]; last.Status().Code != codes.Error {
		t.Errorf("a panic has status %v", last.Status())
	}
	begin := time.Now()
	const many = 2000
	for range many {
		s.do(t, "GET", "/v1/nowhere", "", "", "Traceparent", sampledParent)
	}
	if most := int(100 * (5 + time.Since(begin).Seconds() + 1)); len(followed.Ended()) > most {
		t.Errorf("%d of %d were followed, want %d at most", len(followed.Ended()), many, most)
	}
}

// TestSampledStream checks that the log lines of a stream carry the trace id of this node's span.
func TestSampledStream(t *testing.T) {
	followed := tracetest.NewSpanRecorder()
	var out bytes.Buffer
	s := newServer(t, func(c *httpapi.Config) {
		c.Tracer = trace.NewTracerProvider(trace.WithSpanProcessor(followed))
		c.Logger = slog.New(slog.NewTextHandler(&out, nil))
	})
	s.withMaze(t)
	s.cluster.Fault = func(string) error { return errors.New("the disk is full") }
	s.do(t, "POST", "/v1/hunts/maze/submissions:batch", apitest.Organizer, `{"key":"k","team":"red","clue":"gate","answer":"friend"}`)
	if len(followed.Ended()) == 0 {
		t.Fatal("nothing was followed")
	}
	id := followed.Ended()[len(followed.Ended())-1].SpanContext().TraceID()
	if !strings.Contains(out.String(), "trace="+id.String()) {
		t.Errorf("the log does not name trace %s:\n%s", id, &out)
	}
}
