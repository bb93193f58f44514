package controller

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"cairn/fsm"
)

// homes creates hunts in a cluster with a number of partitions.
type homes struct {
	t *testing.T
	m *Machine
	n int
}

func newHomes(t *testing.T, partitions int) *homes {
	h := &homes{t: t, m: New()}
	h.must(&Bootstrap{
		Cluster: "c", Now: 1, Member: Member{ID: "n1", Name: "n1", Address: "n1:7400"}, Partitions: partitions,
		Settings: Settings{NodeTimeout: 1, ReassignAfter: 1},
	})
	return h
}

func (h *homes) must(c Command) Result {
	res := apply(h.t, h.m, c)
	if res.Err != nil {
		h.t.Fatal(res.Err)
	}
	return res
}

func (h *homes) create(creator string) *Hunt {
	h.n++
	doc := []byte("document")
	hash := sha256.Sum256(doc)
	h.must(&PutChunk{Hash: hash, Total: len(doc), Data: doc})
	return h.must(&CreateHunt{
		Now: 1, Hunt: fsm.HuntID(fmt.Sprint("h", h.n)), Hash: hash, State: "open", Creator: creator,
	}).Hunt
}

// TestHomesAreBalanced checks the partitions that exist, and those that later splits will make.
func TestHomesAreBalanced(t *testing.T) {
	for _, partitions := range []int{1, 9} {
		h := newHomes(t, partitions)
		ninths := fsm.SplitSlots(9)
		counts := make([]int, 9)
		for range 90 {
			home := h.create("").Layout.Home
			counts[slices.IndexFunc(ninths, func(r fsm.Range) bool { return r.Contains(home) })]++
		}
		if slices.Min(counts) < 9 || slices.Max(counts) > 11 {
			t.Errorf("%d partitions: hunts in each ninth of the slots: %v", partitions, counts)
		}
	}
}

// TestOrganizerCannotAim lets an organizer keep the hunts in one partition, and delete others whenever it has too many.
func TestOrganizerCannotAim(t *testing.T) {
	h := newHomes(t, 9)
	var hits int
	var misses []*Hunt
	for range 200 {
		if hits+len(misses) == MaxCreatedHunts {
			h.must(&DeleteHunt{Now: 1, Hunt: misses[0].ID})
			misses = misses[1:]
		}
		if created := h.create("token/a"); h.m.State().PartitionOf(created.Layout.Home) == 0 {
			hits++
		} else {
			misses = append(misses, created)
		}
	}
	if hits > 2 {
		t.Errorf("%d of the organizer's hunts are in one partition", hits)
	}
}

func TestSpreadHunt(t *testing.T) {
	h := newHomes(t, 3)
	small := h.create("")
	ref := fsm.HuntRef{ID: small.ID, Incarnation: small.Incarnation}
	layout := fsm.Layout{Home: small.Layout.Home}.Pin(fsm.SlotOf(ref.ID, "old"))
	otherHome := fsm.Layout{Home: layout.Home + 1}
	wantKind(t, apply(t, h.m, &SpreadHunt{Hunt: ref.Incarnation, Layout: otherHome}), fsm.Invalid)
	h.must(&SpreadHunt{Hunt: ref.Incarnation, Layout: layout})
	if h.must(&SpreadHunt{Hunt: ref.Incarnation, Layout: layout.Pin(1)}).Changed {
		t.Error("a hunt has spread twice")
	}
	if spread, _ := h.m.State().Hunt(ref.ID); spread.Version != small.Version {
		t.Errorf("the version has changed to %d", spread.Version)
	}
	h.must(&DeleteHunt{Now: 1, Hunt: ref.ID}) // its teams must still be found
	st := h.m.State()
	if st.SlotOf(ref, "old") != layout.Home || st.SlotOf(ref, "new") != fsm.SlotOf(ref.ID, "new") {
		t.Errorf("layout: %+v", st.Layout(ref))
	}
}
