package controller

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

func TestListings(t *testing.T) {
	m := bootstrapped(t)
	data := []byte("one document for all")
	hash := sha256.Sum256(data)
	public, private := catalog.Listing{Public: true, Title: []byte("x")}, catalog.Listing{Title: []byte("y")}
	for _, c := range []*catalog.CreateHunt{{Hunt: "b", Listing: public}, {Hunt: "c", Listing: private}, {Hunt: "a"}} {
		c.Now, c.Hash, c.File, c.State = 2, hash, smallFile, "open"
		apply(t, m, c)
	}

	want := func(when, lists string) {
		t.Helper()
		ids := func(hunts iter.Seq[catalog.Hunt]) (ids []fsm.HuntID) {
			for h := range hunts {
				ids = append(ids, h.ID)
			}
			return ids
		}
		s := m.State()
		got := fmt.Sprint(ids(s.PublicHunts()), ids(s.RecentHunts()))
		if got != lists {
			t.Errorf("%s: public and recent are %s, want %s", when, got, lists)
		}
	}
	want("at first", "[b] [a c b]")

	edit := &catalog.PutHunt{Now: 3, Hunt: "c", IfVersion: 1, Hash: hash}
	edit.Listing = catalog.Listing{Public: true, Title: make([]byte, 513)}
	wantKind(t, apply(t, m, edit), fsm.Invalid)
	want("after a rejection", "[b] [a c b]")

	edit.Listing = public
	apply(t, m, edit)
	apply(t, m, &catalog.SetHuntState{Now: 4, Hunt: "b", State: "paused"})
	apply(t, m, &catalog.SetHuntState{Now: 5, Hunt: "a", State: "closed"})
	want("after an edit", "[b c] [b c]")

	if older := slices.Collect(m.State().HuntsBefore(3)); len(older) != 2 || older[0].ID != "c" {
		t.Errorf("the hunts before the third: %+v", older)
	}
}

// The editor checks this too, but an import can be committed between its check and its command.
func TestUnconfirmedHuntIsNotOpened(t *testing.T) {
	m := bootstrapped(t)
	hash := sha256.Sum256([]byte("a document"))
	marked := catalog.Listing{Unconfirmed: true}
	apply(t, m, &catalog.CreateHunt{Now: 2, Hunt: "h", Hash: hash, File: smallFile, State: "draft", Listing: marked})

	wantKind(t, apply(t, m, &catalog.SetHuntState{Now: 3, Hunt: "h", State: "open"}), fsm.Conflict)
	wantKind(t, apply(t, m, &catalog.SetHuntState{Now: 3, Hunt: "h", State: "paused"}), fsm.Conflict)

	apply(t, m, &catalog.PutHunt{Now: 4, Hunt: "h", IfVersion: 1, Hash: hash})
	apply(t, m, &catalog.SetHuntState{Now: 5, Hunt: "h", State: "open"})
	if h, _ := m.State().Hunt("h"); h.State != "open" {
		t.Errorf("the confirmed hunt is %s", h.State)
	}
}
