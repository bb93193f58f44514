package engine_test

import (
	"context"
	"testing"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// ownedHunt is a catalog with one hunt, whose owner is ada.
type ownedHunt struct {
	t    *testing.T
	meta engine.Metadata
	ref  fsm.HuntRef
}

func newOwnedHunt(t *testing.T) *ownedHunt {
	h := &ownedHunt{t: t, meta: hunttest.NewBareEngine().Metadata()}
	creator := catalog.Token{ID: "t1", Name: "Ada", Role: catalog.RoleCreator, Owner: "ada", Hash: [32]byte{1}}
	h.propose(&catalog.CreateToken{Now: h.meta.Now(), Token: creator, NewOwner: true})
	h.create()
	return h
}

func (h *ownedHunt) propose(cmd controller.Command) {
	h.t.Helper()
	if _, err := h.meta.Propose(context.Background(), cmd); err != nil {
		h.t.Fatalf("%T: %v", cmd, err)
	}
}

func (h *ownedHunt) create() {
	h.propose(&catalog.CreateHunt{
		Now:   h.meta.Now(),
		Hunt:  "owls",
		Owner: "ada",
		State: "closed",
		Hash:  [32]byte{1},
		File:  catalog.FileSize{Stored: 100, Inflated: 100},
	})
	entry, _ := h.meta.State().Hunt("owls")
	h.ref = fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}
}

func (h *ownedHunt) trash() {
	entry, _ := h.meta.State().Hunt(h.ref.ID)
	h.propose(&catalog.TrashHunt{Now: h.meta.Now(), Hunt: h.ref, IfVersion: entry.Version})
}

func (h *ownedHunt) delete() { h.propose(&catalog.DeleteHunt{Now: h.meta.Now(), Hunt: h.ref.ID}) }

func (h *ownedHunt) suspend() {
	h.propose(&catalog.UpdateOwner{Now: h.meta.Now(), ID: "ada", Suspended: catalog.On})
}

func TestWatchReportsOnlyChanges(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*ownedHunt)
		want   fsm.Kind
	}{
		"trash":      {(*ownedHunt).trash, fsm.NotFound},
		"deletion":   {(*ownedHunt).delete, fsm.NotFound},
		"suspension": {(*ownedHunt).suspend, fsm.Unavailable},
	} {
		h := newOwnedHunt(t)
		before := engine.NewWatch(h.meta, "owls", "")
		if err := before.Check(t.Context()); err != nil {
			t.Fatalf("before the %s: %v", name, err)
		}

		tt.change(h)
		if err := before.Check(t.Context()); err == nil || fsm.KindOf(err) != tt.want {
			t.Errorf("after the %s: got %v, want %v", name, err, tt.want)
		}
		after := engine.NewWatch(h.meta, "owls", "")
		if err := after.Check(t.Context()); err != nil {
			t.Errorf("work that began after the %s: %v", name, err)
		}
	}
}

func TestWatchOfSuspension(t *testing.T) {
	h := newOwnedHunt(t)
	creator := engine.NewWatch(h.meta, "", "ada") // for example, an import
	admin := engine.NewWatch(h.meta, "owls", "")
	admin.IgnoreSuspension()

	h.suspend()
	if creator.Check(t.Context()) == nil {
		t.Error("the owner's work without a hunt goes on")
	}
	if err := admin.Check(t.Context()); err != nil {
		t.Errorf("an admin's work: %v", err)
	}
}
