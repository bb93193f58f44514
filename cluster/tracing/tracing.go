// Package tracing records OpenTelemetry spans for sampled requests, on the receiving node and on
// the partition's leader. For a request that is not sampled, each span costs one context lookup.
package tracing

import (
	"context"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"cairn/fsm"
)

// Scope is the OpenTelemetry instrumentation scope.
const Scope = "cairn"

// Start starts a child span if the request is sampled. The caller must always call End.
func Start(ctx context.Context, name string) (context.Context, trace.Span) {
	parent := trace.SpanFromContext(ctx)
	if !parent.IsRecording() {
		return ctx, noop.Span{}
	}
	return parent.TracerProvider().Tracer(Scope).Start(ctx, name)
}

// End ends a span and, if err is not nil, records its kind. It omits the message, which may name a
// team.
func End(s trace.Span, err error) {
	if err != nil && s.IsRecording() {
		s.SetStatus(codes.Error, fsm.KindOf(err).String())
	}
	s.End()
}

// Committed adds an event with the index and batch size of the entry that held the request.
func Committed(ctx context.Context, index uint64, commands int) {
	if s := trace.SpanFromContext(ctx); s.IsRecording() {
		s.AddEvent("committed", trace.WithAttributes(
			attribute.Int64("cairn.index", int64(index)), attribute.Int("cairn.commands", commands),
		))
	}
}

// SpanRef propagates a sampled request's span to another node.
type SpanRef struct {
	Trace trace.TraceID `cbor:"1,keyasint,omitzero"`
	Span  trace.SpanID  `cbor:"2,keyasint,omitzero"` // parent of the remote span
}

// RefOf returns a reference to the current span, or nil if the request is not sampled.
func RefOf(ctx context.Context) *SpanRef {
	s := trace.SpanFromContext(ctx)
	if !s.IsRecording() {
		return nil
	}
	return &SpanRef{s.SpanContext().TraceID(), s.SpanContext().SpanID()}
}

// Resume starts a span whose parent is the remote span m. If m is nil, the span is a no-op. The
// caller must always call End.
func (m *SpanRef) Resume(ctx context.Context, p trace.TracerProvider, name string) (context.Context, trace.Span) {
	if m == nil {
		return ctx, noop.Span{}
	}

	parent := trace.NewSpanContext(trace.SpanContextConfig{
		TraceID:    m.Trace,
		SpanID:     m.Span,
		TraceFlags: trace.FlagsSampled,
		Remote:     true,
	})
	ctx = trace.ContextWithRemoteSpanContext(ctx, parent)
	return p.Tracer(Scope).Start(ctx, name, trace.WithSpanKind(trace.SpanKindServer))
}
