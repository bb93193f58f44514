package pipeline

import (
	"cmp"
	"context"
	"net/http"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/time/rate"

	"cairn/cluster/tracing"
)

// traceID returns the id of the request's span or, without one, of a valid traceparent
// header. It returns "" if there is neither.
func traceID(r *http.Request) string {
	s := trace.SpanContextFromContext(r.Context())
	if !s.IsValid() {
		s = traceparent(r.Header)
	}
	if !s.IsValid() {
		return ""
	}
	return s.TraceID().String()
}

// traceparent parses the header defined by W3C Trace Context, level 1.
func traceparent(h http.Header) trace.SpanContext {
	if len(h["Traceparent"]) != 1 {
		return trace.SpanContext{}
	}
	ctx := propagation.TraceContext{}.Extract(context.Background(), propagation.HeaderCarrier(h))
	return trace.SpanContextFromContext(ctx)
}

// maxClientSampled is how many requests per second are sampled because their traceparent
// header asks for it. Any client can send that header.
const maxClientSampled = 100

// requestTracer creates the server spans of requests.
type requestTracer struct {
	provider      trace.TracerProvider // nil: tracing is disabled
	clientSampled *rate.Limiter
}

func newRequestTracer(provider trace.TracerProvider) *requestTracer {
	return &requestTracer{provider, rate.NewLimiter(maxClientSampled, maxClientSampled*int(RateWindow.Seconds()))}
}

// start begins the request's span and returns the function that ends it. Attribute names
// follow OpenTelemetry's conventions for HTTP servers. The lines of a batch get no spans,
// because there may be millions.
func (t *requestTracer) start(c *Call) (end func()) {
	if t.provider == nil || c.Route.Exempt {
		return func() {}
	}

	parent := traceparent(c.R.Header)
	if parent.IsSampled() && !t.clientSampled.Allow() {
		parent = parent.WithTraceFlags(0)
	}

	method := cmp.Or(c.Route.Method, "other") // the client's method could be any string
	ctx := trace.ContextWithRemoteSpanContext(c.R.Context(), parent)
	ctx, span := t.provider.Tracer(tracing.Scope).Start(ctx, method+" "+c.Route.Path,
		trace.WithSpanKind(trace.SpanKindServer))
	if span.IsRecording() {
		c.trace = span.SpanContext().TraceID().String()
		if !c.Route.Batch {
			c.R = c.R.WithContext(ctx)
		}
	}

	return func() {
		if span.IsRecording() {
			span.SetAttributes(
				attribute.String("http.request.method", method),
				attribute.String("http.route", c.Route.Path),
				attribute.Int("http.response.status_code", c.W.status),
				attribute.String("cairn.request", c.ID),
			)
			if c.W.status >= http.StatusInternalServerError {
				span.SetStatus(codes.Error, "")
			}
		}
		span.End()
	}
}
