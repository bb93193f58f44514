// Package traces exports the spans of sampled requests to an OpenTelemetry collector, using OTLP
// over HTTP with protobuf.
//
// OpenTelemetry's own exporter is not used because it depends on gRPC, which makes the binary a
// third larger.
package traces

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
	"go.opentelemetry.io/otel/sdk/trace"
	api "go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/proto"

	"cairn/cluster/delay"
)

const (
	// path is the default URL path of a collector's trace endpoint.
	path = "/v1/traces"
	// sendTimeout limits one export, and stopTimeout the final flush.
	sendTimeout = 10 * time.Second
	stopTimeout = 2 * time.Second
	// sendAttempts limits the requests of one export. The delay between them doubles from minRetry.
	sendAttempts = 3
	minRetry     = 500 * time.Millisecond
	// maxResponse is the number of bytes read from a collector's response.
	maxResponse = 4 << 10
)

// retryable lists the statuses after which the OTLP specification asks for another attempt.
var retryable = []int{
	http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout,
}

// Config configures sampling and export.
type Config struct {
	// Collector is the http or https address of an OpenTelemetry collector.
	Collector string
	// Headers are added to each export, for example for authentication. The format is
	// "name=value,name=value" with URL-escaped values.
	Headers string
	// Share is the sampling ratio, from 0 to 1. A request with a parent span follows the parent's
	// sampling decision instead.
	Share float64
}

// Validate returns an error if c is invalid.
func (c Config) Validate() error {
	if !(c.Share >= 0 && c.Share <= 1) { // also rejects NaN
		return errors.New("the trace sampling ratio must be from 0 to 1")
	}
	if c.Collector == "" {
		return nil
	}
	_, err := newSender(c, nil)
	return err
}

// Start returns a node's tracer provider and a function that flushes and stops it. Requests never
// wait for the collector: spans are dropped if an export fails or more than 2,048 are queued. The
// start and end of an outage are logged.
func Start(conf Config, node, version string, log *slog.Logger) (p api.TracerProvider, stop func(), err error) {
	s, err := newSender(conf, log)
	if err != nil {
		return nil, nil, err
	}

	provider := trace.NewTracerProvider(
		trace.WithSampler(trace.ParentBased(trace.TraceIDRatioBased(conf.Share))),
		trace.WithBatcher(s, trace.WithExportTimeout(sendTimeout)),
		trace.WithResource(resource.NewSchemaless(
			attribute.String("service.name", "cairn"),
			attribute.String("service.instance.id", node),
			attribute.String("service.version", version),
		)),
	)

	stop = func() {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			log.Warn("failed to flush traces", "err", err)
		}
	}
	return provider, stop, nil
}

// sender implements trace.SpanExporter.
type sender struct {
	url     string
	headers http.Header
	client  http.Client
	log     *slog.Logger
	failing atomic.Bool
}

// newSender omits its input from errors, because addresses and headers may contain secrets.
func newSender(conf Config, log *slog.Logger) (*sender, error) {
	u, err := url.Parse(conf.Collector)
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return nil, errors.New("invalid collector address; use a URL such as http://localhost:4318")
	}
	if strings.Trim(u.Path, "/") == "" {
		u.Path = path
	}

	s := &sender{
		url:     u.String(),
		headers: http.Header{"Content-Type": {"application/x-protobuf"}},
		log:     log,
		// A redirect could leak the headers to another host and drop the POST body.
		client: http.Client{
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}

	for _, pair := range strings.Split(conf.Headers, ",") {
		if strings.TrimSpace(pair) == "" {
			continue
		}
		name, value, ok := strings.Cut(pair, "=")
		value, err := url.PathUnescape(strings.TrimSpace(value))
		if !ok || err != nil {
			return nil, errors.New("invalid collector headers; use name=value pairs separated by commas")
		}
		s.headers.Set(strings.TrimSpace(name), value)
	}
	return s, nil
}

// ExportSpans sends finished spans.
func (s *sender) ExportSpans(ctx context.Context, spans []trace.ReadOnlySpan) error {
	err := s.send(ctx, spans)

	// Exports repeat every few seconds, so only the start and the end of an outage are logged.
	if failing := err != nil; s.failing.Swap(failing) != failing {
		if failing {
			s.log.Warn("trace export is failing; spans are dropped", "err", err)
		} else {
			s.log.Info("trace export recovered")
		}
	}
	return nil // already logged
}

func (s *sender) send(ctx context.Context, spans []trace.ReadOnlySpan) error {
	body, err := proto.Marshal(encode(spans))
	if err != nil {
		return err
	}
	return delay.Retry(ctx, resend, func() error { return s.post(ctx, body) })
}

// resend repeats an export that the collector has rejected for the moment, no sooner than the collector asks.
var resend = delay.Policy{
	If: func(err error) bool {
		r, ok := errors.AsType[rejection](err)
		return ok && slices.Contains(retryable, r.status)
	},
	Attempts: sendAttempts,
	Pause: func(attempt int, err error) time.Duration {
		r, _ := errors.AsType[rejection](err)
		return max(r.retryAfter, delay.Exponential(minRetry, sendTimeout, attempt))
	},
}

// rejection is a collector's response other than a success.
type rejection struct {
	status     int
	detail     []byte
	retryAfter time.Duration
}

func (r rejection) Error() string { return fmt.Sprintf("status %d: %q", r.status, r.detail) }

func (s *sender) post(ctx context.Context, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header = s.headers.Clone()

	resp, err := s.client.Do(req)
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err // the address may hold a secret
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	detail, _ := io.ReadAll(io.LimitReader(resp.Body, maxResponse)) // for the error message and connection reuse
	if resp.StatusCode/100 != 2 {
		seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After")) // without a number, the backoff applies
		return rejection{resp.StatusCode, detail, time.Duration(seconds) * time.Second}
	}
	return nil
}

// Shutdown closes the connections to the collector.
func (s *sender) Shutdown(context.Context) error {
	s.client.CloseIdleConnections()
	return nil
}
