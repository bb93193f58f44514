package tracing

import (
	"context"
	"testing"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"cairn/fsm"
)

// TestAcrossNodes checks that a remote span is a child of the calling span, in the same trace.
func TestAcrossNodes(t *testing.T) {
	here, there := tracetest.NewSpanRecorder(), tracetest.NewSpanRecorder()
	ctx, request := trace.NewTracerProvider(trace.WithSpanProcessor(here)).Tracer(Scope).Start(t.Context(), "request")
	ctx, call := Start(ctx, "call")
	far, serve := RefOf(ctx).Resume(t.Context(), trace.NewTracerProvider(trace.WithSpanProcessor(there)), "serve")
	Committed(far, 7, 3)
	End(serve, nil)
	End(call, fsm.Errorf(fsm.NotFound, "there is no team owls"))
	request.End()
	client, server := here.Ended()[0], there.Ended()[0]
	if client.Status().Code != codes.Error || client.Status().Description != fsm.NotFound.String() ||
		client.Parent().SpanID() != request.SpanContext().SpanID() {
		t.Errorf("client span: %+v, parent %v", client.Status(), client.Parent().SpanID())
	}
	if server.SpanContext().TraceID() != request.SpanContext().TraceID() ||
		server.Parent().SpanID() != call.SpanContext().SpanID() {
		t.Errorf("server span %v has parent %v", server.SpanContext(), server.Parent())
	}
	e := server.Events()
	if len(e) != 1 || e[0].Attributes[0].Value.AsInt64() != 7 || e[0].Attributes[1].Value.AsInt64() != 3 {
		t.Errorf("events %v", e)
	}
}

// TestNotSampled checks that a request that is not sampled allocates nothing.
func TestNotSampled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if n := testing.AllocsPerRun(100, func() {
		ctx, s := Start(ctx, "call")
		Committed(ctx, 1, 1)
		if RefOf(ctx) != nil {
			t.Error("RefOf is not nil")
		}
		_, there := (*SpanRef)(nil).Resume(ctx, nil, "serve")
		End(there, nil)
		End(s, nil)
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
