package controller

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

// ownersTest is a machine with the owners ada and bo, each with a token of that id, and one document.
type ownersTest struct {
	*testing.T
	m        *Machine
	document [32]byte
}

func newOwnersTest(t *testing.T) ownersTest {
	o := ownersTest{t, bootstrapped(t), sha256.Sum256([]byte("document"))}
	o.must(&catalog.PutChunk{Hash: o.document, Total: len("document"), Data: []byte("document")})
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
	return &catalog.CreateHunt{Now: 1, Hunt: id + "-x", RequestedID: id, Owner: owner, Hash: o.document, State: "open"}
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
	data := make([]byte, catalog.MaxChunk)
	o.document = sha256.Sum256(data)
	o.must(&catalog.PutChunk{Hash: o.document, Total: len(data), Data: data})
	for i := range catalog.MinBudget / catalog.MaxChunk {
		o.must(o.create("ada", fsm.HuntID(fmt.Sprint("h", i))))
	}
	o.rejects(fsm.BudgetExceeded, o.create("ada", "last"))

	// The notices get what the documents leave, which is less than the budget of one hunt's.
	h, _ := o.m.State().Hunt("h0-x")
	notice := func(key string) *catalog.AddNotice {
		return &catalog.AddNotice{
			Hunt:   fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation},
			Notice: fsm.Notice{At: 1, Key: key, Body: make([]byte, 15<<10)},
		}
	}
	o.must(notice("first"))
	o.rejects(fsm.BudgetExceeded, notice("second"))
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

func TestOwnersEvictOnlyTheirOwnUploads(t *testing.T) {
	o := newOwnersTest(t)
	upload := func(owner string, n int) [32]byte {
		data := fmt.Append(nil, owner, n)
		o.must(&catalog.PutChunk{Hash: sha256.Sum256(data), Total: len(data), Data: data, Owner: owner})
		return sha256.Sum256(data)
	}
	h := o.must(o.create("ada", "a")).Hunt
	for i := range catalog.MaxUploads {
		upload(fmt.Sprint("former", i), 0)
	}

	kept := [][32]byte{upload("bo", 0), upload("bo", 1), upload("", 0)}
	for i := range 2 * catalog.MaxUploads {
		upload("ada", -1-i)
		h = o.must(&catalog.PutHunt{Now: 1, Hunt: h.ID, IfVersion: h.Version, Hash: upload("ada", i)}).Hunt
	}
	for i, hash := range kept {
		if _, stored := o.m.State().InlineDocument(hash); !stored {
			t.Errorf("upload %d was evicted", i)
		}
	}
}

func TestDeletionErasesEveryVersionOfTheDocument(t *testing.T) {
	o := newOwnersTest(t)
	upload := func(owner, text string) [32]byte {
		data := []byte(text)
		o.must(&catalog.PutChunk{Hash: sha256.Sum256(data), Total: len(data), Data: data, Owner: owner})
		return sha256.Sum256(data)
	}

	// The last release keeps the document, and its log must have the same result.
	o.must(o.create("ada", "other"))
	create := o.create("ada", "early")
	create.Hash = upload("ada", "deleted before the upgrade")
	o.must(&catalog.DeleteHunt{Now: 1, Hunt: o.must(create).Hunt.ID})
	if o.m.State().DocumentSize(create.Hash) == 0 {
		t.Error("a document is erased below the feature level")
	}

	member := o.m.State().Members()[0]
	member.Level = 3
	o.must(&AddMember{Now: 1, Member: member})
	o.must(&table.SetFeatureLevel{Level: 3})
	create = o.create("ada", "a")
	create.Hash = upload("ada", "first version")
	h := o.must(create).Hunt
	o.must(&catalog.PutHunt{Now: 1, Hunt: h.ID, IfVersion: 1, Hash: upload("ada", "second version")})
	o.rejects(fsm.PreconditionFailed, &catalog.PutHunt{
		Now: 1, Hunt: h.ID, IfVersion: 1, Hash: upload("ada", "rejected edit"),
	})
	upload("bo", "another owner's upload")
	o.must(&catalog.DeleteHunt{Now: 1, Hunt: h.ID})

	var left []string
	for content := range o.m.State().Contents() {
		left = append(left, string(content.Bytes()))
	}
	slices.Sort(left)
	if want := []string{"another owner's upload", "document"}; !slices.Equal(left, want) {
		t.Errorf("the state holds %q, want %q", left, want)
	}
	if use := o.m.State().OwnerUse("ada"); use.DocumentBytes != len("document") {
		t.Errorf("an erased document still counts toward the quota: %+v", use)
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
		{o.create("", "unknown"), true},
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
