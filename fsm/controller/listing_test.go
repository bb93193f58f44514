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
	apply(t, m, &catalog.PutChunk{Hash: hash, Total: len(data), Data: data})
	public, private := catalog.Listing{Public: true, Title: []byte("x")}, catalog.Listing{Title: []byte("y")}
	for _, c := range []*catalog.CreateHunt{{Hunt: "b", Listing: public}, {Hunt: "c", Listing: private}, {Hunt: "a"}} {
		c.Now, c.Hash, c.State = 2, hash, "open"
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
		got := fmt.Sprint(ids(s.HuntsWithoutListing()), ids(s.PossiblyPublicHunts()), ids(s.RecentHunts()))
		if got != lists {
			t.Errorf("%s: unlisted, possibly public and recent are %s, want %s", when, got, lists)
		}
	}
	want("at first", "[a] [a b] [a c b]")

	apply(t, m, &catalog.SetListings{
		Hunts: []catalog.HuntListing{
			{Hunt: 3, Hash: [32]byte{1}, Listing: private},
			{Hunt: 1, Hash: hash, Listing: private},
			{Hunt: 9, Hash: hash, Listing: private},
		},
	})
	want("after listings of another document, a listed hunt and a missing one", "[a] [a b] [a c b]")
	wantKind(t, apply(t, m, &catalog.SetListings{
		Hunts: []catalog.HuntListing{
			{Hunt: 3, Hash: hash, Listing: private}, {Hunt: 3, Hash: hash, Listing: catalog.Listing{}},
		},
	}), fsm.Invalid)
	want("after a rejection", "[a] [a b] [a c b]")
	apply(t, m, &catalog.SetListings{Hunts: []catalog.HuntListing{{Hunt: 3, Hash: hash, Listing: private}}})
	want("once all are listed", "[] [b] [a c b]")

	apply(t, m, &catalog.PutHunt{Now: 3, Hunt: "c", IfVersion: 1, Hash: hash})
	apply(t, m, &catalog.SetHuntState{Now: 4, Hunt: "b", State: "paused"})
	apply(t, m, &catalog.SetHuntState{Now: 5, Hunt: "a", State: "closed"})
	want("after an edit without a listing", "[c] [b c] [b c]")

	if older := slices.Collect(m.State().HuntsBefore(3)); len(older) != 2 || older[0].ID != "c" {
		t.Errorf("the hunts before the third: %+v", older)
	}
}
