package replica

import (
	"reflect"
	"testing"

	"cairn/fsm"
	"cairn/fsm/partition"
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
	if !first.gap {
		t.Error("no gap in the first batch")
	}
	_, changed := f.read(slots, first.end)
	add(minFeedSize)
	<-changed
	full, _ := f.read(slots, first.end)
	if full.gap || len(full.changes) != minFeedSize || full.changes[0].Seq != 4 ||
		full.changes[minFeedSize-1].Seq != seq {
		t.Errorf("a full ring has gap %v and %d changes", full.gap, len(full.changes))
	}
	add(1)
	if b, _ := f.read(slots, first.end); !b.gap || b.changes != nil {
		t.Error("no gap after the ring has wrapped")
	}
	b, _ := f.read(slots, full.end)
	if len(b.changes) != 1 || b.changes[0].Seq != seq {
		t.Errorf("after the ring has wrapped: %+v", b)
	}
	_, changed = f.read(slots, b.end)
	f.reset()
	<-changed
	if b, _ := f.read(slots, first.end); !b.gap {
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
		if b, _ = f.read(slots, b.end); b.gap || len(b.changes) != maxFeedBatch || b.changes[0].Seq != seq {
			t.Fatalf("at change %d: gap %v and %d changes", seq, b.gap, len(b.changes))
		}
	}
}

func FuzzFeedBatch(f *testing.F) {
	codec := changesMethod.Response
	seed, _ := codec.Encode(feedBatch{
		fsm.Range{Last: 5},
		feedCursor{7, 9},
		false,
		[]partition.Change{{Hunt: fsm.HuntRef{ID: "h", Incarnation: 2}, Team: "t", Seq: 3, Tags: 1}},
	})
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		b, err := codec.Decode(data)
		if err != nil {
			return
		}
		encoded, _ := codec.Encode(b)
		if again, err := codec.Decode(encoded); err != nil || !reflect.DeepEqual(b, again) {
			t.Errorf("%+v comes back as %+v: %v", b, again, err)
		}
	})
}
