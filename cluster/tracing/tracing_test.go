package tracing

import (
	"context"
	"slices"
	"testing"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"cairn/fsm"
)

// TestAcrossNodes: what another node does for a request belongs to the part that asked
// for it, and both belong to one trace.
func TestAcrossNodes(t *testing.T) {
	here, there := tracetest.NewSpanRecorder(), tracetest.NewSpanRecorder()
	ctx, request := trace.NewTracerProvider(trace.WithSpanProcessor(here)).Tracer(Scope).Start(t.Context(), "request")
	ctx, ask := Start(ctx, "ask")
	marks, err := ReadRefs(AppendRefs(nil, []*SpanRef{nil, RefOf(ctx), nil}), 3)
	if err != nil || marks[0] != nil || marks[2] != nil {
		t.Fatalf("marks %v: %v", marks, err)
	}
	far, judge := marks[1].Resume(t.Context(), trace.NewTracerProvider(trace.WithSpanProcessor(there)), "judge")
	Committed(far, 7, 3)
	End(judge, nil)
	End(ask, fsm.Errorf(fsm.NotFound, "there is no team owls"))
	request.End()
	asked, judged := here.Ended()[0], there.Ended()[0]
	if asked.Status().Code != codes.Error || asked.Status().Description != fsm.NotFound.String() || asked.Parent().SpanID() != request.SpanContext().SpanID() {
		t.Errorf("asked: %+v, parent %v", asked.Status(), asked.Parent().SpanID())
	}
	if judged.SpanContext().TraceID() != request.SpanContext().TraceID() || judged.Parent().SpanID() != ask.SpanContext().SpanID() {
		t.Errorf("judged in %v for %v", judged.SpanContext(), judged.Parent())
	}
	if e := judged.Events(); len(e) != 1 || e[0].Attributes[0].Value.AsInt64() != 7 || e[0].Attributes[1].Value.AsInt64() != 3 {
		t.Errorf("events %v", e)
	}
}

// TestNotFollowed: a request that nobody follows costs no memory.
func TestNotFollowed(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if n := testing.AllocsPerRun(100, func() {
		ctx, s := Start(ctx, "ask")
		Committed(ctx, 1, 1)
		if RefOf(ctx) != nil {
			t.Error("it has a mark")
		}
		_, there := (*SpanRef)(nil).Resume(ctx, nil, "judge")
		End(there, nil)
		End(s, nil)
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func FuzzReadMarks(f *testing.F) {
	f.Add(AppendRefs(nil, []*SpanRef{{Span: [8]byte{1}}, nil, {Trace: [16]byte{2}}}))
	f.Add(make([]byte, 2*RefSize)) // the same command twice
	f.Fuzz(func(t *testing.T, b []byte) {
		marks, err := ReadRefs(b, 3)
		if err != nil {
			return
		}
		again, err := ReadRefs(AppendRefs(nil, marks), 3)
		if err != nil || !slices.EqualFunc(marks, again, func(a, b *SpanRef) bool { return a == b || a != nil && b != nil && *a == *b }) {
			t.Errorf("%v became %v: %v", marks, again, err)
		}
	})
}
