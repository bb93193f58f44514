package controller

import (
	"crypto/sha256"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

// smallFile is for a command whose document does not matter to the test.
var smallFile = catalog.FileSize{Stored: 8, Inflated: 8}

// TestLifeOfDocument follows the document of an owner's hunt through an edit to its end.
func TestLifeOfDocument(t *testing.T) {
	o := newOwnersTest(t)
	o.must(&catalog.CreateHunt{Now: 1, Hunt: "h", Hash: o.document, File: smallFile, State: "open", Owner: "ada"})
	wantUse := func(stored, inflated int) {
		t.Helper()
		for _, m := range []*Machine{o.m, reopen(t, o.m)} {
			if use := m.State().OwnerUse("ada"); use.DocumentBytes != stored || use.InflatedBytes != inflated {
				t.Errorf("the owner uses %+v, want %d and %d bytes", use, stored, inflated)
			}
		}
	}

	wantUse(8, 8)

	edit := &catalog.PutHunt{Now: 2, Hunt: "h", IfVersion: 1, Hash: sha256.Sum256([]byte("edited"))}
	o.rejects(fsm.Unavailable, edit)
	edit.File.Stored = catalog.MaxDocument + 1
	o.rejects(fsm.TooLarge, edit)
	edit.File = catalog.FileSize{Stored: 6, Inflated: 600}
	file, payer := o.m.State().NewFile(edit)
	if file != (catalog.File{Hash: edit.Hash, Size: 6}) || payer != catalog.OwnerTenant("ada") {
		t.Errorf("the edit needs the file %v of %q", file, payer)
	}
	o.must(edit)
	wantUse(6, 600)

	// The first file may have been collected, so no command can refer to it without storing it again.
	o.rejects(fsm.Unavailable, &catalog.PutHunt{Now: 3, Hunt: "h", IfVersion: 2, Hash: o.document})

	o.must(&catalog.DeleteHunt{Now: 3, Hunt: "h"})
	wantUse(0, 0)
	if o.m.State().Referenced(edit.Hash) {
		t.Error("the catalog refers to the file of a deleted hunt")
	}
}
