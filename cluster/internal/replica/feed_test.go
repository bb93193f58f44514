package replica

import (
	"bytes"
	"testing"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func TestFeed(t *testing.T) {
	var f feed
	slots := fsm.Range{Last: 99}
	var seq uint32
	add := func(n int) {
		for range n {
			seq++
			f.add([]partition.Change{{Hunt: fsm.HuntRef{ID: "h", Incarnation: 1}, Team: "t", Seq: seq}})
		}
	}
	add(3)
	first, _ := f.read(slots, feedCursor{})
	if !first.Gap {
		t.Error("no gap in the first batch")
	}
	_, changed := f.read(slots, first.End)
	add(minFeedSize)
	<-changed
	full, _ := f.read(slots, first.End)
	if full.Gap || len(full.Changes) != minFeedSize || full.Changes[0].Seq != 4 ||
		full.Changes[minFeedSize-1].Seq != seq {
		t.Errorf("a full ring has gap %v and %d changes", full.Gap, len(full.Changes))
	}
	add(1)
	if b, _ := f.read(slots, first.End); !b.Gap || b.Changes != nil {
		t.Error("no gap after the ring has wrapped")
	}
	b, _ := f.read(slots, full.End)
	if len(b.Changes) != 1 || b.Changes[0].Seq != seq {
		t.Errorf("after the ring has wrapped: %+v", b)
	}
	_, changed = f.read(slots, b.End)
	f.reset()
	<-changed
	if b, _ := f.read(slots, first.End); !b.Gap {
		t.Error("no gap after a snapshot was restored")
	}
}

// TestFeedOfLargePartition reads a backlog of one change per slot, in bounded batches.
func TestFeedOfLargePartition(t *testing.T) {
	var f feed
	slots := fsm.Range{Last: fsm.Slots - 1}
	b, _ := f.read(slots, feedCursor{})
	for seq := range uint32(fsm.Slots) {
		f.add([]partition.Change{{Seq: seq}})
	}
	for seq := uint32(0); seq < fsm.Slots; seq += maxFeedBatch {
		if b, _ = f.read(slots, b.End); b.Gap || len(b.Changes) != maxFeedBatch || b.Changes[0].Seq != seq {
			t.Fatalf("at change %d: gap %v and %d changes", seq, b.Gap, len(b.Changes))
		}
	}
}

func FuzzFeedBatch(f *testing.F) {
	seed := wire.Marshal(feedBatch{
		fsm.Range{Last: 5},
		feedCursor{7, 9},
		false,
		[]partition.Change{{Hunt: fsm.HuntRef{ID: "h", Incarnation: 2}, Team: "t", Seq: 3, Tags: 1}},
	})
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		b, err := changesMethod.DecodeResponse(data)
		if err != nil {
			return
		}
		encoded := wire.Marshal(b)
		if again, err := changesMethod.DecodeResponse(encoded); err != nil ||
			!bytes.Equal(wire.Marshal(again), encoded) {
			t.Errorf("%+v became %+v: %v", b, again, err)
		}
	})
}
