package traces

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/trace"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	resource "go.opentelemetry.io/proto/otlp/resource/v1"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
)

// encode converts the spans of one provider to OTLP. TracesData has the same wire format as the
// collector's ExportTraceServiceRequest.
func encode(spans []trace.ReadOnlySpan) *otlp.TracesData {
	if len(spans) == 0 {
		return &otlp.TracesData{}
	}
	scope := &otlp.ScopeSpans{Scope: &common.InstrumentationScope{Name: spans[0].InstrumentationScope().Name}}
	for _, s := range spans {
		scope.Spans = append(scope.Spans, encodeSpan(s))
	}
	return &otlp.TracesData{ResourceSpans: []*otlp.ResourceSpans{{
		Resource:   &resource.Resource{Attributes: encodeAttributes(spans[0].Resource().Attributes())},
		ScopeSpans: []*otlp.ScopeSpans{scope},
	}}}
}

func encodeSpan(s trace.ReadOnlySpan) *otlp.Span {
	spanContext := s.SpanContext()
	traceID := spanContext.TraceID()
	spanID := spanContext.SpanID()
	out := &otlp.Span{
		TraceId:           traceID[:],
		SpanId:            spanID[:],
		Name:              s.Name(),
		Flags:             uint32(spanContext.TraceFlags()),
		Kind:              otlp.Span_SpanKind(s.SpanKind()), // the enum values match
		StartTimeUnixNano: uint64(s.StartTime().UnixNano()),
		EndTimeUnixNano:   uint64(s.EndTime().UnixNano()),
		Attributes:        encodeAttributes(s.Attributes()),
		Status:            &otlp.Status{Message: s.Status().Description},
	}

	if parent := s.Parent(); parent.HasSpanID() {
		parentID := parent.SpanID()
		out.ParentSpanId = parentID[:]
	}
	if s.Status().Code == codes.Error {
		out.Status.Code = otlp.Status_STATUS_CODE_ERROR
	}

	for _, e := range s.Events() {
		out.Events = append(out.Events, &otlp.Span_Event{
			TimeUnixNano: uint64(e.Time.UnixNano()),
			Name:         e.Name,
			Attributes:   encodeAttributes(e.Attributes),
		})
	}
	return out
}

// encodeAttributes encodes int64 values natively and all others as strings.
func encodeAttributes(attrs []attribute.KeyValue) []*common.KeyValue {
	out := make([]*common.KeyValue, 0, len(attrs))
	for _, a := range attrs {
		v := &common.AnyValue{}
		if a.Value.Type() == attribute.INT64 {
			v.Value = &common.AnyValue_IntValue{IntValue: a.Value.AsInt64()}
		} else {
			v.Value = &common.AnyValue_StringValue{StringValue: a.Value.String()}
		}
		out = append(out, &common.KeyValue{Key: string(a.Key), Value: v})
	}
	return out
}
