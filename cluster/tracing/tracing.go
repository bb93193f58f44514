// Package tracing follows single requests through a node and on to the leader of their
// partition, for who wants to know where the time of one went. Most requests are not
// followed, and pay one look into their context for each part.
package tracing

import (
	"context"
	"encoding/binary"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"cairn/fsm"
	"cairn/fsm/wire"
)

// Scope names the spans' origin, as OpenTelemetry asks for.
const Scope = "cairn"

// Start begins a part of a request, if the request is followed. It must be ended with
// End, in any case.
func Start(ctx context.Context, name string) (context.Context, trace.Span) {
	parent := trace.SpanFromContext(ctx)
	if !parent.IsRecording() {
		return ctx, noop.Span{}
	}
	return parent.TracerProvider().Tracer(Scope).Start(ctx, name)
}

// End ends a part of a request; err says why it did not succeed, or is nil. Only its kind
// is told: texts name teams.
func End(s trace.Span, err error) {
	if err != nil && s.IsRecording() {
		s.SetStatus(codes.Error, fsm.KindOf(err).String())
	}
	s.End()
}

// Committed notes on a request that an entry of so many commands was committed with it.
func Committed(ctx context.Context, index uint64, commands int) {
	if s := trace.SpanFromContext(ctx); s.IsRecording() {
		s.AddEvent("committed", trace.WithAttributes(
			attribute.Int64("cairn.index", int64(index)), attribute.Int("cairn.commands", commands),
		))
	}
}

// Mark is what one node tells another of a request that is followed.
type SpanRef struct {
	Trace trace.TraceID
	Span  trace.SpanID // the part that the other node's is a part of
}

// MarkOf returns the mark of a request; nil for one that is not followed.
func RefOf(ctx context.Context) *SpanRef {
	s := trace.SpanFromContext(ctx)
	if !s.IsRecording() {
		return nil
	}
	return &SpanRef{s.SpanContext().TraceID(), s.SpanContext().SpanID()}
}

// Resume begins another node's part of a request with its mark; without one, nothing.
// It must be ended with End, in any case.
func (m *SpanRef) Resume(ctx context.Context, p trace.TracerProvider, name string) (context.Context, trace.Span) {
	if m == nil {
		return ctx, noop.Span{}
	}
	parent := trace.NewSpanContext(trace.SpanContextConfig{TraceID: m.Trace, SpanID: m.Span, TraceFlags: trace.FlagsSampled, Remote: true})
	return p.Tracer(Scope).Start(trace.ContextWithRemoteSpanContext(ctx, parent), name, trace.WithSpanKind(trace.SpanKindServer))
}

// MarkSize is the length of a mark's encoding, in bytes.
const RefSize = 4 + len(trace.TraceID{}) + len(trace.SpanID{})

// AppendMarks encodes the marks of a call's commands, nil for those that have none.
func AppendRefs(b []byte, marks []*SpanRef) []byte {
	for i, m := range marks {
		if m != nil {
			b = binary.LittleEndian.AppendUint32(b, uint32(i))
			b = append(append(b, m.Trace[:]...), m.Span[:]...)
		}
	}
	return b
}

// ReadMarks decodes the marks of a call with so many commands. The error wraps
// wire.ErrMalformed.
func ReadRefs(b []byte, commands int) ([]*SpanRef, error) {
	if len(b)%RefSize != 0 {
		return nil, wire.ErrMalformed
	}
	marks := make([]*SpanRef, commands)
	for ; len(b) > 0; b = b[RefSize:] {
		i := binary.LittleEndian.Uint32(b)
		if i >= uint32(commands) || marks[i] != nil {
			return nil, wire.ErrMalformed
		}
		m := &SpanRef{}
		copy(m.Trace[:], b[4:])
		copy(m.Span[:], b[4+len(m.Trace):])
		marks[i] = m
	}
	return marks, nil
}
