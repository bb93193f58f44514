package controller

import (
	"crypto/sha256"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

var week = fsm.Time(catalog.TrashPeriod.Microseconds())

// withHunts returns a machine with one hunt in each state, which is also its id.
func withHunts(t *testing.T) *Machine {
	m := bootstrapped(t)
	for _, state := range []string{"draft", "open", "paused", "closed"} {
		doc := []byte(state)
		hash := sha256.Sum256(doc)
		if res := apply(t, m, &catalog.CreateHunt{
			Now: 10, Hunt: fsm.HuntID(state), Hash: hash, File: smallFile, State: state,
		}); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	return m
}

func trashCommand(m *Machine, id fsm.HuntID, now fsm.Time, undo bool) *catalog.TrashHunt {
	h, _ := m.State().Hunt(id)
	return &catalog.TrashHunt{
		Now: now, Hunt: fsm.HuntRef{ID: id, Incarnation: h.Incarnation}, IfVersion: h.Version, Undo: undo,
	}
}

func TestTrashKeepsTheState(t *testing.T) {
	m := withHunts(t)
	for id, pauses := range map[fsm.HuntID]fsm.Pauses{
		"draft": nil, "open": {{From: 20, Until: 30}}, "paused": {{From: 10, Until: fsm.Never}}, "closed": nil,
	} {
		trash := trashCommand(m, id, 20, false)
		h := apply(t, m, trash).Hunt
		if !h.InTrash() || h.State == "open" {
			t.Errorf("in the trash: %+v", h)
		}
		for _, c := range []Command{
			&catalog.SetHuntState{Now: 25, Hunt: id, State: "open"},
			&catalog.CreateHunt{Now: 25, Hunt: id, Hash: h.Hash, State: "open"},
		} {
			if res := apply(t, m, c); res.Err == nil || res.Err.Kind != fsm.Conflict {
				t.Errorf("%T in the trash: %+v", c, res)
			}
		}

		h = apply(t, m, trashCommand(m, id, 30, true)).Hunt
		if h.InTrash() || h.State != string(id) || !slices.Equal(h.Pauses, pauses) {
			t.Errorf("restored: %+v", h)
		}

		// Both were sent while the hunt was in the trash, and arrive late.
		for _, c := range []Command{trash, &catalog.DeleteHunt{Now: 40, Hunt: id, IfTrashed: 20}} {
			if res := apply(t, m, c); res.Err == nil || res.Err.Kind != fsm.PreconditionFailed {
				t.Errorf("a late %T: %+v", c, res)
			}
		}
	}
}

func TestTrashExpires(t *testing.T) {
	m := withHunts(t)
	apply(t, m, trashCommand(m, "open", 20, false))
	apply(t, m, trashCommand(m, "closed", 300, false))
	s := reopen(t, m).State()
	expect := func(now fsm.Time, limit int, want ...fsm.HuntID) {
		t.Helper()
		var got []fsm.HuntID
		for _, h := range s.ExpiredTrash(now, limit) {
			got = append(got, h.ID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("at %d, %v have expired, want %v", now, got, want)
		}
	}
	expect(week+19, 9)
	expect(week+20, 9, "open")
	expect(week+300, 9, "open", "closed")
	expect(week+300, 1, "open")

	// The period starts again when the cluster is restored.
	s, err := FromBackup(s, NewCluster{
		Cluster: "restored", Member: s.Members()[0], Ranges: fsm.SplitSlots(1), Origin: table.Origin{Restored: 1000},
		Skip: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	expect(week+999, 9)
	expect(week+1000, 9, "open", "closed")
}

func TestTrashUnderSlowClock(t *testing.T) {
	m := withHunts(t)
	wantExpired := func(now fsm.Time, want ...fsm.HuntID) {
		t.Helper()
		var got []fsm.HuntID
		for _, h := range m.State().ExpiredTrash(now, 9) {
			got = append(got, h.ID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("in week %d, %v have expired, want %v", now/week, got, want)
		}
	}

	// The clock falls back from week 50 to week 1.
	apply(t, m, trashCommand(m, "draft", 50*week, false))
	apply(t, m, trashCommand(m, "closed", week, false))
	apply(t, m, &catalog.RestartPeriods{Now: 2 * week})
	wantExpired(60*week, "draft")

	apply(t, m, &catalog.RestartPeriods{Now: 60 * week})
	wantExpired(61*week-1, "draft")
	wantExpired(61*week, "closed", "draft")

	// Reopening the only hunt with a recent date must not hide that the clock has fallen back again.
	apply(t, m, &catalog.SetHuntState{Now: 100 * week, Hunt: "open", State: "closed"})
	apply(t, m, &catalog.SetHuntState{Now: 70 * week, Hunt: "open", State: "open"})
	if h, _ := m.State().Hunt("open"); h.State != "open" || !m.State().ClockBehind(70*week) {
		t.Errorf("the clock does not count as behind; the hunt is %+v", h)
	}
}
