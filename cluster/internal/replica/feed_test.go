package replica

import (
	"bytes"
	"context"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func change(hunt fsm.Incarnation, team fsm.TeamID, tags partition.Tags) partition.Change {
	return partition.Change{Hunt: fsm.HuntRef{ID: "h", Incarnation: hunt}, Team: team, Tags: tags}
}

func subscribe(t *testing.T, f *feed, only partition.Tags, topics ...interest) uint64 {
	id := f.open(only)
	if err := f.update(interestRequest{Session: id, Add: topics}); err != nil {
		t.Fatal(err)
	}
	return id
}

func TestFeedFollowsInterest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f feed
		all := []partition.Change{change(1, "a", 1), change(1, "b", 2), change(2, "a", 2)}
		ofHome := []partition.Change{{Hunt: all[0].Hunt, Notices: true}, {Hunt: all[0].Hunt, Edited: true}}
		removed := subscribe(t, &f, 0, interest{Hunt: 1, Team: "a"}, interest{Hunt: 2, Team: "a"})
		_ = f.update(interestRequest{Session: removed, Remove: []interest{{Hunt: 1, Team: "a"}}})
		want := map[uint64][]partition.Change{
			subscribe(t, &f, 0, interest{Hunt: 1, Team: "a"}):                    all[:1],
			subscribe(t, &f, 0, interest{Hunt: 1}, interest{Hunt: 1, Team: "b"}): all[:2],
			subscribe(t, &f, 2, interest{Hunt: 1}):                               all[1:2],
			subscribe(t, &f, 0, interest{Hunt: 3}):                               nil,
			subscribe(t, &f, 0, interest{Hunt: 1, Home: true}):                   ofHome,
			removed: all[2:],
		}
		f.add(all)
		f.add(ofHome)
		for id, changes := range want {
			if got, err := f.poll(t.Context(), id); err != nil || !reflect.DeepEqual(got, changes) {
				t.Errorf("got %v, %v; want %v", got, err, changes)
			}
		}
	})
}

// TestFeedEndsSessions checks that a session that may have missed a change fails, and leaves nothing behind.
func TestFeedEndsSessions(t *testing.T) {
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	for name, end := range map[string]func(*feed, uint64){
		"reset": func(f *feed, _ uint64) { f.reset() },
		"overflow": func(f *feed, _ uint64) {
			f.add(slices.Repeat([]partition.Change{change(1, "a", 0)}, maxBacklog+1))
		},
		"no poll":  func(*feed, uint64) { time.Sleep(sessionTimeout + time.Second) },
		"canceled": func(f *feed, id uint64) { _, _ = f.poll(canceled, id) },
	} {
		synctest.Test(t, func(t *testing.T) {
			var f feed
			id := subscribe(t, &f, 0, interest{Hunt: 1, Team: "a"})
			end(&f, id)
			if _, err := f.poll(t.Context(), id); err == nil || len(f.sessions)+len(f.topics) > 0 {
				t.Errorf("%s: %v, with %d sessions and %d topics", name, err, len(f.sessions), len(f.topics))
			}
		})
	}
}

func TestFeedBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f feed
		id := subscribe(t, &f, 0, interest{})
		for seq := range uint32(maxBacklog) {
			f.add([]partition.Change{{Seq: seq}})
		}
		for seq := uint32(0); seq < maxBacklog; seq += maxFeedBatch {
			if batch, err := f.poll(t.Context(), id); err != nil || len(batch) != maxFeedBatch || batch[0].Seq != seq {
				t.Fatalf("at change %d: %d changes, %v", seq, len(batch), err)
			}
		}
	})
}

// A leader builds deltas only for the subscribers that use them, and a subscriber that lags gets changes without them.
func TestFeedBoundsDeltas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f feed
		standings := subscribe(t, &f, 1, interest{Hunt: 1})
		phones := subscribe(t, &f, 0, interest{Hunt: 1, Team: "a"})
		if !f.WantDelta(1, "a") || f.WantDelta(1, "b") || f.WantDelta(2, "a") {
			t.Error("only the team with a stream needs deltas")
		}

		const fitting = maxDeltaBytes / partition.MaxDelta
		large := change(1, "a", 1)
		large.Delta = make([]byte, partition.MaxDelta)
		for range 2 { // a poll makes room again
			f.add(slices.Repeat([]partition.Change{large}, 2*fitting))
			for id, want := range map[uint64]int{standings: 0, phones: fitting} {
				changes, err := f.poll(t.Context(), id)
				withDelta := slices.IndexFunc(changes, func(c partition.Change) bool { return c.Delta == nil })
				if err != nil || len(changes) != 2*fitting || withDelta != want {
					t.Errorf("%d changes, the first %d with a delta: %v", len(changes), withDelta, err)
				}
			}
		}
	})
}

func FuzzPollResponse(f *testing.F) {
	f.Add(wire.Marshal(pollResponse{[]partition.Change{change(2, "t", 1)}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		b, err := pollMethod.DecodeResponse(data)
		if err != nil {
			return
		}
		encoded := wire.Marshal(b)
		if again, err := pollMethod.DecodeResponse(encoded); err != nil || !bytes.Equal(wire.Marshal(again), encoded) {
			t.Errorf("%+v became %+v: %v", b, again, err)
		}
	})
}
