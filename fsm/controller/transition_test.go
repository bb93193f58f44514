package controller

import (
	"crypto/sha256"
	"testing"

	"cairn/fsm"
)

// TestTransitioned checks that only entering or leaving the open state moves Hunt.Transitioned.
func TestTransitioned(t *testing.T) {
	want := []fsm.Time{10, 10, 30, 30, 30, 30, 70}
	f := randomBootstrap(1)
	m := New()
	apply(t, m, f)
	for i := range 3 {
		doc := randomDocument(i)
		apply(t, m, &PutChunk{Hash: sha256.Sum256(doc), Total: len(doc), Data: doc})
	}
	hash := func(i int) [32]byte { return sha256.Sum256(randomDocument(i)) }
	for i, c := range []Command{
		&CreateHunt{Now: 10, Hunt: "h", Hash: hash(0), State: "open"},
		&PutHunt{Now: 20, Hunt: "h", IfVersion: 1, Hash: hash(1)},
		&SetHuntState{Now: 30, Hunt: "h", State: "paused"},
		&PutHunt{Now: 40, Hunt: "h", IfVersion: 3, Hash: hash(2)},
		&SetHuntState{Now: 50, Hunt: "h", State: "closed"},
		&Resume{Now: 60, Node: f.Member.ID, Skip: 5},
		&SetHuntState{Now: 70, Hunt: "h", State: "open"},
	} {
		if res := apply(t, m, c); res.Err != nil {
			t.Fatalf("%T: %v", c, res.Err)
		}
		if h, _ := m.State().Hunt("h"); h.Transitioned != want[i] {
			t.Errorf("after %T at %d: %d, want %d", c, (i+1)*10, h.Transitioned, want[i])
		}
	}
}
