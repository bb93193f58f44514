package controller

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

// ownersTest is a machine with the owners ada and bo, each with a token of that id, and one document.
type ownersTest struct {
	*testing.T
	m        *Machine
	document [32]byte
	file     catalog.FileSize
}

func newOwnersTest(t *testing.T) ownersTest {
	o := ownersTest{t, bootstrapped(t), sha256.Sum256([]byte("document")), smallFile}
	for _, id := range []string{"ada", "bo"} {
		k := catalog.Token{ID: id, Role: catalog.RoleCreator, Owner: id, Name: id, Hash: sha256.Sum256([]byte(id))}
		o.must(&catalog.CreateToken{Now: 1, Token: k, NewOwner: true})
	}
	return o
}

func (o ownersTest) must(c Command) Result {
	o.Helper()
	res := apply(o.T, o.m, c)
	if res.Err != nil {
		o.Fatalf("%T: %v", c, res.Err)
	}
	return res
}

func (o ownersTest) rejects(kind fsm.Kind, c Command) {
	o.Helper()
	if res := apply(o.T, o.m, c); res.Err == nil || res.Err.Kind != kind {
		o.Errorf("%T: got %v, want %v", c, res.Err, kind)
	}
}

func (o ownersTest) create(owner string, id fsm.HuntID) *catalog.CreateHunt {
	return &catalog.CreateHunt{
		Now: 1, Hunt: id + "-x", RequestedID: id, Owner: owner, Hash: o.document, File: o.file, State: "open",
	}
}

func judgeOf(hunt fsm.HuntID, id, creator string) *catalog.CreateToken {
	k := catalog.Token{ID: id, Role: "judge", Hunt: hunt, Creator: creator, Hash: sha256.Sum256([]byte(id))}
	return &catalog.CreateToken{Now: 1, Token: k}
}

func TestOwnersUseOnlyTheirQuota(t *testing.T) {
	o := newOwnersTest(t)
	before := o.m.State().Uses()
	o.must(&catalog.SetDefaultQuota{Quota: catalog.Quota{Hunts: 1, Tokens: 2}})

	h := o.must(o.create("ada", "a")).Hunt
	o.must(judgeOf(h.ID, "j1", "ada"))
	o.rejects(fsm.BudgetExceeded, o.create("ada", "b"))
	o.rejects(fsm.TooLarge, judgeOf(h.ID, "j2", "ada"))
	if after := o.m.State().Uses(); !slices.Equal(after, before) {
		t.Errorf("the shared use went from %+v to %+v", before, after)
	}
	o.must(o.create("bo", "b"))

	// Deletions that the partitions have not confirmed are limited too.
	o.must(&catalog.DeleteHunt{Now: 1, Hunt: h.ID})
	o.rejects(fsm.Overloaded, o.create("ada", "c"))
	o.must(&catalog.ForgetDeleted{Incarnation: h.Incarnation})
	o.must(o.create("ada", "c"))

	want := catalog.OwnerUse{Hunts: 1, Tokens: 1, DocumentBytes: len("document"), InflatedBytes: len("document")}
	if got := reopen(t, o.m).State().OwnerUse("ada"); got != want {
		t.Errorf("after a restore the use is %+v, want %+v", got, want)
	}
}

func TestDocumentsOfAnOwnerAreLimited(t *testing.T) {
	o := newOwnersTest(t)
	o.must(&catalog.UpdateOwner{Now: 1, ID: "ada", Quota: catalog.Quota{StateBytes: catalog.MinBudget}})
	o.file.Inflated = catalog.MinBudget / 4
	for i := range 4 {
		o.must(o.create("ada", fsm.HuntID(fmt.Sprint("h", i))))
	}
	o.rejects(fsm.BudgetExceeded, o.create("ada", "last"))
}

func TestHuntsShareTheirOwnersStorage(t *testing.T) {
	o := newOwnersTest(t)
	record := func(h *catalog.Hunt, stateMiB, fileMiB int64) catalog.Hunt {
		o.must(&catalog.RecordStorage{
			Hunts: []catalog.HuntStorage{
				{Hunt: h.Incarnation, Storage: catalog.NewStorage(stateMiB<<20, fileMiB<<20, 100<<20)},
			},
		})
		recorded, _ := o.m.State().Hunt(h.ID)
		return recorded
	}

	// Each hunt is filled, until the 64 MiB of the quota are used.
	var hunts []*catalog.Hunt
	usedMiB := []int64{14, 14, 14, 14, 8, 0}
	for i, wantMiB := range []int64{16, 16, 16, 16, 8, 1} {
		h := o.must(o.create("ada", fsm.HuntID(fmt.Sprint("h", i)))).Hunt
		hunts = append(hunts, h)
		if got := record(h, usedMiB[i], 50); got.Budget != wantMiB<<20 || got.Version != 1 {
			t.Errorf("hunt %d has the budget %d in version %d, want %d MiB", i, got.Budget, got.Version, wantMiB)
		}
	}
	last := record(hunts[5], 0, 50)
	if files, photos := reopen(t, o.m).State().FileLimits(&last); files != 174<<20 || photos != 224<<20 {
		t.Errorf("with 900 MiB used, a hunt may have %d MiB of files and %d of photos", files>>20, photos>>20)
	}
	if h := o.must(o.create("bo", "b")).Hunt; h.Budget != 16<<20 {
		t.Errorf("another owner's hunt has the budget %d", h.Budget)
	}

	// A budget that an admin sets is outside of the quota.
	o.must(&catalog.SetBudget{Hunt: fsm.HuntRef{ID: hunts[0].ID, Incarnation: hunts[0].Incarnation}, Bytes: 1 << 30})
	if first, last := record(hunts[0], 500, 0), record(hunts[5], 0, 0); first.Budget != 1<<30 ||
		last.Budget != 14<<20 || last.Version != 2 {
		t.Errorf("the budgets are %d, and %d in version %d", first.Budget, last.Budget, last.Version)
	}
}

func TestWebhooksOfOwnersLeaveTheAdminsLimit(t *testing.T) {
	o := newOwnersTest(t)
	o.must(&catalog.SetDefaultQuota{Quota: catalog.Quota{Webhooks: catalog.On}})
	h := o.must(o.create("ada", "a")).Hunt
	o.must(&catalog.AddWebhook{Webhook: catalog.Webhook{ID: "w", Hunt: h.Incarnation, Creator: "ada"}})
	for _, use := range o.m.State().Uses() {
		if (use.What == "webhooks" && use.Used != 0) || (use.What == "webhooks of owners" && use.Used != 1) {
			t.Errorf("%+v", use)
		}
	}
}

func TestPublicVersion(t *testing.T) {
	o := newOwnersTest(t)
	create := func(owner string, id fsm.HuntID, public bool) *catalog.CreateHunt {
		c := o.create(owner, id)
		c.Listing = catalog.Listing{Public: public, Title: []byte("title")}
		return c
	}
	for i, step := range []struct {
		cmd     Command
		changes bool
	}{
		{create("", "private", false), false},
		{create("ada", "unlisted", true), false},
		{create("", "public", true), true},
		{&catalog.SetHuntState{Now: 1, Hunt: "public-x", State: "closed"}, false},
		{&catalog.SetHuntState{Now: 1, Hunt: "public-x", State: "draft"}, true},
		{&catalog.UpdateOwner{Now: 1, ID: "ada", Quota: catalog.Quota{Listed: catalog.On}}, true},
		{&catalog.DeleteHunt{Now: 1, Hunt: "unlisted-x"}, true},
	} {
		before := o.m.State().PublicVersion()
		if o.must(step.cmd); (o.m.State().PublicVersion() != before) != step.changes {
			t.Errorf("step %d: want a change of the version: %t", i, step.changes)
		}
	}
}

func TestConcurrentAttemptsCreateOneHunt(t *testing.T) {
	o := newOwnersTest(t)
	o.must(o.create("ada", "a"))
	second := o.create("ada", "a")
	second.Hunt = "a-y"
	o.rejects(fsm.Conflict, second)

	second.Owner = "bo"
	o.must(second)
}

func TestNothingOutlastsATransfer(t *testing.T) {
	o := newOwnersTest(t)
	o.must(&catalog.SetDefaultQuota{Quota: catalog.Quota{Webhooks: catalog.On}})
	h := o.must(o.create("ada", "a")).Hunt
	webhook := &catalog.AddWebhook{Webhook: catalog.Webhook{ID: "w", Hunt: h.Incarnation, Creator: "ada"}}
	o.must(webhook)
	o.must(judgeOf(h.ID, "j", "ada"))

	o.must(&catalog.TransferHunt{Hunt: fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}, Owner: "bo"})
	if _, exists := o.m.State().Token("j"); exists || len(o.m.State().Webhooks()) > 0 {
		t.Error("the previous owner's judge or webhook remains")
	}

	// These requests were authorized before the transfer.
	o.rejects(fsm.Unauthenticated, webhook)
	o.rejects(fsm.Unauthenticated, judgeOf(h.ID, "j", "ada"))
	run := o.create("ada", "a-2")
	run.RunOf = h.Incarnation
	run.RunKey = "k"
	o.rejects(fsm.Conflict, run)
}
