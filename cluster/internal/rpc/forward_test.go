package rpc

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"cairn/cluster/tracing"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// TestMalformedResults checks that commands are not reported as failed when their results cannot be decoded.
func TestMalformedResults(t *testing.T) {
	f := Forwarder[uint64]{read: (*wire.Reader).Uvarint}
	if err := f.decodeResults([]byte{0x80}, []*request[uint64]{{commands: 1}}); fsm.KindOf(err) != fsm.OutcomeUnknown {
		t.Errorf("got %s (%v), want OutcomeUnknown", fsm.KindOf(err), err)
	}
}

// TestNextBatch checks that batches preserve order, share a timeout class and respect the size limit.
func TestNextBatch(t *testing.T) {
	now := time.Now()
	var q queue[int]
	add := func(timeout time.Duration, size int) *request[int] {
		req := &request[int]{arrived: now, deadline: now.Add(timeout), body: make([]byte, size)}
		q.waiting = append(q.waiting, req)
		return req
	}
	a, b, short := add(10*time.Second, 1), add(9*time.Second, 2), add(400*time.Millisecond, 4)
	abandoned, unlimited, large := add(10*time.Second, 8), add(0, 16), add(10*time.Second, maxBatchBytes)
	abandoned.abandoned, unlimited.deadline = true, time.Time{}
	for i, want := range [][]*request[int]{{a, b, unlimited}, {short}, {large}, nil} {
		got, size := q.nextBatch()
		sum := 0
		for _, req := range got {
			sum += len(req.body)
		}
		if !slices.Equal(got, want) || size != sum {
			t.Errorf("batch %d has %d commands of %d bytes, want %d of %d", i+1, len(got), size, len(want), sum)
		}
	}
}

// TestBatchCountsCommands checks that MaxBatch limits commands, not requests.
func TestBatchCountsCommands(t *testing.T) {
	a, b, c := &request[int]{commands: MaxBatch - 1}, &request[int]{commands: 2}, &request[int]{commands: 1}
	q := queue[int]{waiting: []*request[int]{a, b, c}, commands: MaxBatch + 2}
	if got, _ := q.nextBatch(); !slices.Equal(got, []*request[int]{a, c}) || q.commands != 2 {
		t.Errorf("the batch has %d requests, and %d commands remain", len(got), q.commands)
	}
}

func TestBatchDeadline(t *testing.T) {
	soon, late := time.Now().Add(AttemptTimeout/2), time.Now().Add(AttemptTimeout)
	for _, tt := range []struct {
		deadlines []time.Time
		want      time.Time
	}{
		{[]time.Time{soon}, soon.Add(deadlineGrace)},
		{[]time.Time{late, soon}, late.Add(deadlineGrace)},
		{[]time.Time{soon, {}}, time.Time{}},
		{[]time.Time{soon, late.Add(time.Hour)}, time.Time{}},
	} {
		var batch []*request[int]
		for _, d := range tt.deadlines {
			batch = append(batch, &request[int]{deadline: d})
		}
		ctx, cancel := batchContext(t.Context(), batch)
		if got, _ := ctx.Deadline(); !got.Equal(tt.want) {
			t.Errorf("deadlines %v: got %v, want %v", tt.deadlines, got, tt.want)
		}
		cancel()
	}
}

// FuzzDecodeBatch checks that a batch and its trace contexts survive the encoding.
func FuzzDecodeBatch(f *testing.F) {
	span := &tracing.SpanRef{Trace: [16]byte{1}, Span: [8]byte{2}}
	seed := encodeBatch([]*request[int]{{body: []byte("a")}, {body: []byte("b"), span: span}}, 0, true)
	want := []Forwarded{{Body: []byte("a"), Separate: true}, {Body: []byte("b"), Span: span, Separate: true}}
	if got, err := DecodeBatch(seed); err != nil || !reflect.DeepEqual(got, want) {
		f.Fatalf("got %v, %v", got, err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, body []byte) {
		batch, err := DecodeBatch(body)
		if err != nil {
			return
		}
		var requests []*request[int]
		for _, req := range batch {
			requests = append(requests, &request[int]{body: req.Body, span: req.Span})
		}
		separate := len(batch) > 0 && batch[0].Separate
		again, err := DecodeBatch(encodeBatch(requests, 0, separate))
		if err != nil || !reflect.DeepEqual(again, batch) {
			t.Errorf("%v became %v: %v", batch, again, err)
		}
	})
}
