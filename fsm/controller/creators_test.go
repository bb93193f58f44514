package controller

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/feature"
)

func newTestAtLevel(t *testing.T, level feature.Level) ownersTest {
	o := ownersTest{t, New(), sha256.Sum256([]byte("document")), smallFile}
	bootstrap := randomBootstrap(1)
	bootstrap.Member.Level = level
	o.must(bootstrap)
	return o
}

// byOrganizer returns a command with which an organizer's token creates a hunt, or a run if runOf is not 0.
func (o ownersTest) byOrganizer(id string, runOf fsm.Incarnation) *catalog.CreateHunt {
	return &catalog.CreateHunt{
		Now: 1, Hunt: fsm.HuntID(id), Creator: "token/org", Hash: o.document, File: o.file, State: "open",
		RunOf: runOf, RunKey: id,
	}
}

func (o ownersTest) overLimit(reason fsm.Reason, c Command) {
	o.Helper()
	if err := apply(o.T, o.m, c).Err; err == nil || err.Kind != fsm.BudgetExceeded || err.Reason != reason {
		o.Errorf("got %v, want the reason %s", err, reason)
	}
}

func TestOrganizersClosedHuntsAndRunsLeaveRoom(t *testing.T) {
	o := newTestAtLevel(t, 7)
	first := o.must(o.byOrganizer("h0", 0)).Hunt
	for i := 1; i < catalog.MaxCreatedHunts; i++ {
		o.must(o.byOrganizer(fmt.Sprint("h", i), 0))
	}
	o.overLimit(fsm.ReasonTokenHunts, o.byOrganizer("more", 0))

	for i := range 2 * catalog.MaxCreatedHunts {
		run := o.must(o.byOrganizer(fmt.Sprint("run", i), first.Incarnation)).Hunt
		if run.Budget != catalog.DefaultBudget {
			t.Errorf("run %d has a budget of %d bytes", i, run.Budget)
		}
	}
	o.must(&catalog.SetHuntState{Now: 2, Hunt: "h1", State: "closed"})
	o.must(o.byOrganizer("more", 0))
}

func TestOrganizersHuntsShareOneStorageBudget(t *testing.T) {
	o := newTestAtLevel(t, 7)
	fill := func(h *catalog.Hunt, bytes int64) {
		o.must(&catalog.RecordStorage{
			Hunts: []catalog.HuntStorage{{Hunt: h.Incarnation, Storage: catalog.NewStorage(bytes, 0, 0)}},
		})
		o.must(&catalog.SetHuntState{Now: 2, Hunt: h.ID, State: "closed"})
	}
	first := o.must(o.byOrganizer("first", 0)).Hunt
	fill(first, catalog.CreatedBytes-10<<20)

	// The documents take a part of the last 10 MiB.
	run := o.must(o.byOrganizer("run", first.Incarnation)).Hunt
	if run.Budget != 9<<20 {
		t.Errorf("the run has a budget of %d bytes", run.Budget)
	}
	fill(run, 10<<20)
	o.overLimit(fsm.ReasonTokenStorage, o.byOrganizer("next", first.Incarnation))

	o.must(&catalog.DeleteHunt{Now: 3, Hunt: run.ID})
	o.must(o.byOrganizer("next", first.Incarnation))
}

// A node of version 2.1 must apply every command in the same way until the upgrade is finalized.
func TestOrganizersLimitBeforeFinalizing(t *testing.T) {
	o := newTestAtLevel(t, 6)
	first := o.must(o.byOrganizer("first", 0)).Hunt
	for i := 1; i < catalog.MaxCreatedHunts; i++ {
		run := o.must(o.byOrganizer(fmt.Sprint("run", i), first.Incarnation)).Hunt
		o.must(&catalog.SetHuntState{Now: 2, Hunt: run.ID, State: "closed"})
	}
	o.overLimit(fsm.ReasonTokenHunts, o.byOrganizer("more", first.Incarnation))

	measured := catalog.HuntStorage{Hunt: first.Incarnation, Storage: catalog.NewStorage(1<<20, 0, 0)}
	if o.must(&catalog.RecordStorage{Hunts: []catalog.HuntStorage{measured}}).Changed {
		t.Error("the storage of an organizer's hunt was recorded")
	}
}
