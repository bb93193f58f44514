package traces

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// TestCollector checks the spans and resource attributes that a collector receives.
func TestCollector(t *testing.T) {
	got := make(chan *otlp.TracesData, 1)
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		data := new(otlp.TracesData)
		if err := proto.Unmarshal(body, data); err != nil || r.URL.Path != "/v1/traces" ||
			r.Header.Get("Content-Type") != "application/x-protobuf" || r.Header.Get("Api-Key") != "a=b, c" {
			t.Errorf("%v: %s %v", err, r.URL, r.Header)
		}
		got <- data
	}))
	defer collector.Close()
	conf := Config{Collector: collector.URL, Headers: "api-key=a%3Db%2C%20c, other=1", Share: 1}
	p, stop, err := Start(conf, "n1", "v1", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ctx, parent := p.Tracer("cairn").Start(t.Context(), "request", trace.WithSpanKind(trace.SpanKindServer))
	_, child := p.Tracer("cairn").Start(ctx, "ask")
	child.SetAttributes(attribute.Int("partition", 3), attribute.String("node", "n2"))
	child.AddEvent("committed")
	child.SetStatus(codes.Error, "lost")
	child.End()
	parent.End()
	stop()
	data := <-got
	r := data.ResourceSpans[0]
	if text := r.Resource.String(); !strings.Contains(text, `"n1"`) || !strings.Contains(text, `"v1"`) || !strings.Contains(text, `"cairn"`) {
		t.Errorf("resource %s", text)
	}
	spans := r.ScopeSpans[0].Spans
	if len(spans) != 2 {
		t.Fatalf("%d spans", len(spans))
	}
	ask, request := spans[0], spans[1]
	if request.Kind != otlp.Span_SPAN_KIND_SERVER || ask.Kind != otlp.Span_SPAN_KIND_INTERNAL ||
		len(request.ParentSpanId) != 0 ||
		!bytes.Equal(ask.ParentSpanId, request.SpanId) || !bytes.Equal(ask.TraceId, request.TraceId) ||
		ask.StartTimeUnixNano < request.StartTimeUnixNano {
		t.Errorf("request %v\nask %v", request, ask)
	}
	if ask.Status.Code != otlp.Status_STATUS_CODE_ERROR || ask.Status.Message != "lost" ||
		ask.Events[0].Name != "committed" ||
		ask.Attributes[0].Value.GetIntValue() != 3 || ask.Attributes[1].Value.GetStringValue() != "n2" {
		t.Errorf("ask %v", ask)
	}
}

// TestCollectorRejects checks that an outage is logged once when it starts and once when it ends.
func TestCollectorRejects(t *testing.T) {
	var reject atomic.Bool
	collector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if reject.Load() {
			http.Error(w, "no more room", http.StatusServiceUnavailable)
		}
	}))
	defer collector.Close()
	var log bytes.Buffer
	s, err := newSender(Config{Collector: collector.URL + "/own/path"}, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(s.url, "/own/path") {
		t.Errorf("sends to %s", s.url)
	}
	for _, rejects := range []bool{false, true, true, false, false} {
		reject.Store(rejects)
		if err := s.ExportSpans(t.Context(), nil); err != nil {
			t.Error(err)
		}
	}
	text := log.String()
	if strings.Count(text, "\n") != 2 || !strings.Contains(text, "no more room") ||
		!strings.Contains(text, "recovered") {
		t.Errorf("logged %s", text)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.send(ctx, nil); !errors.Is(err, context.Canceled) || strings.Contains(err.Error(), collector.URL) {
		t.Errorf("after the end: %v", err)
	}
}

// TestRedirect checks that a redirect is not followed and counts as a failure.
func TestRedirect(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the redirect was followed")
	}))
	defer other.Close()
	collector := httptest.NewServer(http.RedirectHandler(other.URL, http.StatusFound))
	defer collector.Close()
	s, err := newSender(Config{Collector: collector.URL, Headers: "api-key=secret"}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.send(t.Context(), nil); err == nil {
		t.Error("a redirect counts as taken")
	}
}

// throttling responds with a status to its first request, as in "OTLP/HTTP Throttling" of the OTLP specification.
type throttling struct{ status, requests int }

func (c *throttling) RoundTrip(*http.Request) (*http.Response, error) {
	if c.requests++; c.requests > 1 {
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	}
	return &http.Response{StatusCode: c.status, Header: http.Header{"Retry-After": {"3"}}, Body: http.NoBody}, nil
}

func TestThrottledExportIsRepeated(t *testing.T) {
	for status, wait := range map[int]time.Duration{429: 3 * time.Second, 503: 3 * time.Second, 400: 0, 500: 0} {
		synctest.Test(t, func(t *testing.T) {
			s, _ := newSender(Config{Collector: "http://collector"}, nil)
			s.client.Transport = &throttling{status: status}
			began := time.Now()
			if err := s.send(t.Context(), nil); (err == nil) != (wait > 0) || time.Since(began) != wait {
				t.Errorf("%d: after %v: %v", status, time.Since(began), err)
			}
		})
	}
}

func TestConfig(t *testing.T) {
	for _, c := range []Config{
		{Collector: "localhost:4318"},
		{Collector: "grpc://localhost:4317"},
		{Collector: "http://"},
		{Collector: "http://a b"},
		{Collector: "http://localhost", Headers: "secret"},
		{Collector: "http://localhost", Headers: "secret=%zz"},
	} {
		_, _, err := Start(c, "", "", nil)
		if err == nil || c.Validate() == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%+v: %v", c, err)
		}
	}
	for share, good := range map[float64]bool{0: true, 1: true, -0.1: false, 1.1: false, math.NaN(): false} {
		if err := (Config{Share: share}).Validate(); (err == nil) != good {
			t.Errorf("a share of %v: %v", share, err)
		}
	}
}
