package controller

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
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
		Cluster: "c", Now: 1, Member: table.Member{ID: "n1", Name: "n1", Address: "n1:7400"}, Partitions: partitions,
		Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1},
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

func (h *homes) create(creator string) *catalog.Hunt {
	return h.createWith(catalog.CreateHunt{Now: 1, Creator: creator})
}

// createWith adds an id and a document to the command, and applies it.
func (h *homes) createWith(c catalog.CreateHunt) *catalog.Hunt {
	h.n++
	doc := []byte("document")
	hash := sha256.Sum256(doc)
	c.File = smallFile
	c.Hunt = fsm.HuntID(fmt.Sprint("h", h.n))
	c.Hash = hash
	c.State = "open"
	return h.must(&c).Hunt
}

// place creates a hunt with a choice that was made from the current state, and returns its partition.
func (h *homes) place(creator string, now fsm.Time, choice ...fsm.PartitionID) (*catalog.Hunt, fsm.PartitionID) {
	created := h.createWith(catalog.CreateHunt{
		Now: now, Creator: creator, Homes: choice, HomesAt: h.m.State().NextHunt(),
	})
	return created, h.m.State().PartitionOf(created.Layout.Home)
}

func TestHomeIsTheProposersChoice(t *testing.T) {
	h := newHomes(t, 6)
	for range 3 {
		if _, p := h.place("", 1, 99, 4, 2); p != 4 {
			t.Errorf("the hunt is in partition %d, want the first one that exists", p)
		}
	}
	if _, p := h.place("", 1, 99); p != 0 {
		t.Errorf("without a partition that exists, the hunt is in %d", p)
	}
}

// TestBurstDoesNotHerd applies commands whose proposers have all seen the same state.
func TestBurstDoesNotHerd(t *testing.T) {
	h := newHomes(t, 6)
	c := catalog.CreateHunt{Now: 1, Homes: []fsm.PartitionID{5, 1, 2, 3}, HomesAt: h.m.State().NextHunt()}
	counts := make([]int, 6)
	for i := range 28 {
		c.Creator = fmt.Sprint("token/", i)
		counts[h.m.State().PartitionOf(h.createWith(c).Layout.Home)]++
	}
	if !slices.Equal(counts, []int{0, 7, 7, 7, 0, 7}) {
		t.Errorf("hunts by partition: %v", counts)
	}
}

// TestOrganizerCannotPileUp is TestOrganizerCannotAim for a target that is always the proposer's first choice.
func TestOrganizerCannotPileUp(t *testing.T) {
	h := newHomes(t, 9)
	hits := 0
	for range 200 {
		if created, p := h.place("token/a", 1, 0, 1, 2, 3, 4); p == 0 {
			hits++
		} else {
			h.must(&catalog.DeleteHunt{Now: 1, Hunt: created.ID})
		}
	}
	if hits != 1 {
		t.Errorf("%d of the organizer's hunts are in one partition", hits)
	}
}

func TestUpcoming(t *testing.T) {
	const day = fsm.Time(24 * time.Hour / time.Microsecond)
	const now = 10 * day
	h := newHomes(t, 4)
	h.place("", now-day-1, 0) // still open, but old
	closed, _ := h.place("", now, 1)
	h.must(&catalog.SetHuntState{Now: now, Hunt: closed.ID, State: "closed"})
	for range 3 {
		h.place("token/a", now, 2)
		h.place("", now-day, 3)
	}

	// Of these, which were all created long ago, only the second starts soon.
	for _, starts := range []fsm.Time{now - 2*day, now + day, now + day + 1} {
		listing := catalog.Listing{Title: []byte("t"), Starts: starts}
		h.createWith(catalog.CreateHunt{Now: 1, Homes: []fsm.PartitionID{1}, Listing: listing})
	}

	if got := h.m.State().Upcoming(now); !slices.Equal(got, []int{0, 1, 1, 3}) {
		t.Errorf("upcoming by partition: %v", got)
	}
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
	var misses []*catalog.Hunt
	for range 200 {
		if hits+len(misses) == catalog.MaxCreatedHunts {
			h.must(&catalog.DeleteHunt{Now: 1, Hunt: misses[0].ID})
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
	wantKind(t, apply(t, h.m, &catalog.SpreadHunt{Hunt: ref.Incarnation, Layout: otherHome}), fsm.Invalid)
	h.must(&catalog.SpreadHunt{Hunt: ref.Incarnation, Layout: layout})
	if h.must(&catalog.SpreadHunt{Hunt: ref.Incarnation, Layout: layout.Pin(1)}).Changed {
		t.Error("a hunt has spread twice")
	}
	if spread, _ := h.m.State().Hunt(ref.ID); spread.Version != small.Version {
		t.Errorf("the version has changed to %d", spread.Version)
	}
	h.must(&catalog.DeleteHunt{Now: 1, Hunt: ref.ID}) // its teams must still be found
	st := h.m.State()
	if st.SlotOf(ref, "old") != layout.Home || st.SlotOf(ref, "new") != fsm.SlotOf(ref.ID, "new") {
		t.Errorf("layout: %+v", st.Layout(ref))
	}
}
