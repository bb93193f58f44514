package controller

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

// TestTransitioned checks that only entering or leaving the open state moves Hunt.Transitioned.
func TestTransitioned(t *testing.T) {
	want := []fsm.Time{10, 10, 30, 30, 30, 30, 70}
	f := randomBootstrap(1)
	m := New()
	apply(t, m, f)
	hash := func(i int) [32]byte { return sha256.Sum256(randomDocument(i)) }
	for i, c := range []Command{
		&catalog.CreateHunt{Now: 10, Hunt: "h", File: smallFile, Hash: hash(0), State: "open"},
		&catalog.PutHunt{Now: 20, Hunt: "h", IfVersion: 1, File: smallFile, Hash: hash(1)},
		&catalog.SetHuntState{Now: 30, Hunt: "h", State: "paused"},
		&catalog.PutHunt{Now: 40, Hunt: "h", IfVersion: 3, File: smallFile, Hash: hash(2)},
		&catalog.SetHuntState{Now: 50, Hunt: "h", State: "closed"},
		&table.Resume{Now: 60, Node: f.Member.ID, Skip: 5},
		&catalog.SetHuntState{Now: 70, Hunt: "h", State: "open"},
	} {
		if res := apply(t, m, c); res.Err != nil {
			t.Fatalf("%T: %v", c, res.Err)
		}
		if h, _ := m.State().Hunt("h"); h.Transitioned != want[i] {
			t.Errorf("after %T at %d: %d, want %d", c, (i+1)*10, h.Transitioned, want[i])
		}
	}
}

// TestPauseLimit checks that a hunt with the most pauses survives a restore and can still be closed.
func TestPauseLimit(t *testing.T) {
	m, doc := bootstrapped(t), randomDocument(0)
	apply(t, m, &catalog.CreateHunt{Now: 1, Hunt: "h", File: smallFile, Hash: sha256.Sum256(doc), State: "open"})
	var want fsm.Pauses
	for i := range fsm.Time(fsm.MaxPauses) {
		pause := fsm.Pause{From: 1<<50 + 10*i, Until: 1<<50 + 10*i + 5}
		apply(t, m, &catalog.SetHuntState{Now: pause.From, Hunt: "h", State: "paused"})
		apply(t, m, &catalog.SetHuntState{Now: pause.Until, Hunt: "h", State: "open"})
		want = append(want, pause)
	}
	if res := apply(t, m, &catalog.SetHuntState{Now: 1 << 51, Hunt: "h", State: "paused"}); res.Err == nil ||
		res.Err.Kind != fsm.Conflict {
		t.Errorf("one pause too many: %s", describe(res))
	}
	h, _ := m.State().Hunt("h")
	ref := fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}
	for _, c := range []*catalog.EditPauses{
		{Now: 1 << 51, Hunt: ref, Pause: fsm.Pause{From: 1, Until: 2}},
		{Now: 1 << 51, Hunt: ref, Pause: fsm.Pause{From: 1<<50 + 1, Until: 1<<50 + 2}, Remove: true}, // splits one
	} {
		if res := apply(t, m, c); res.Err == nil || res.Err.Kind != fsm.Conflict {
			t.Errorf("%+v: %s", c, describe(res))
		}
	}
	if res := apply(t, m, &catalog.SetHuntState{Now: 1 << 51, Hunt: "h", State: "closed"}); res.Err != nil {
		t.Error(res.Err)
	}
	restored, err := Restore(bytes.NewReader(snapshotOf(t, m.State())))
	if err != nil {
		t.Fatal(err)
	}
	if h, _ := restored.State().Hunt("h"); !slices.Equal(h.Pauses, want) {
		t.Errorf("restored %d pauses, which differ from the %d that were made", len(h.Pauses), len(want))
	}
}

// TestEditPauses edits the past of a hunt that is paused since time 50.
func TestEditPauses(t *testing.T) {
	m := bootstrapped(t)
	doc := randomDocument(0)
	apply(t, m, &catalog.CreateHunt{Now: 1, Hunt: "h", File: smallFile, Hash: sha256.Sum256(doc), State: "open"})
	h := apply(t, m, &catalog.SetHuntState{Now: 50, Hunt: "h", State: "paused"}).Hunt
	ref := fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}
	pause := func(from, until fsm.Time) fsm.Pause { return fsm.Pause{From: from, Until: until} }
	for _, step := range []struct {
		pause   fsm.Pause
		remove  bool
		version uint64
		want    fsm.Pauses // nil if the command is Invalid
	}{
		{pause(10, 20), false, 3, fsm.Pauses{pause(10, 20), pause(50, fsm.Never)}},
		{pause(10, 20), false, 3, fsm.Pauses{pause(10, 20), pause(50, fsm.Never)}},
		{pause(40, 60), false, 4, fsm.Pauses{pause(10, 20), pause(40, fsm.Never)}},
		{pause(15, 100), true, 5, fsm.Pauses{pause(10, 15), pause(100, fsm.Never)}},
		{pause(15, 100), true, 5, fsm.Pauses{pause(10, 15), pause(100, fsm.Never)}},
		{pause(90, 101), false, 5, nil},
		{pause(90, fsm.Never), true, 5, nil},
		{pause(30, 30), false, 5, nil},
		{pause(0, 30), false, 5, nil},
	} {
		res := apply(t, m, &catalog.EditPauses{Now: 100, Hunt: ref, Pause: step.pause, Remove: step.remove})
		got, _ := m.State().Hunt("h")
		invalid := res.Err != nil && res.Err.Kind == fsm.Invalid
		if got.Version != step.version || invalid != (step.want == nil) ||
			(!invalid && !slices.Equal(got.Pauses, step.want)) {
			t.Errorf("%+v: %s, with the pauses %d", step, describe(res), got.Pauses)
		}
	}
}
