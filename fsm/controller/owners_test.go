package controller

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"cairn/fsm"
)

// ownersTest is a machine with the owners ada and bo, each with a token of that id, and one document.
type ownersTest struct {
	*testing.T
	m        *Machine
	document [32]byte
}

func newOwnersTest(t *testing.T) ownersTest {
	o := ownersTest{t, bootstrapped(t), sha256.Sum256([]byte("document"))}
	o.must(&PutChunk{Hash: o.document, Total: len("document"), Data: []byte("document")})
	for _, id := range []string{"ada", "bo"} {
		k := Token{ID: id, Role: RoleCreator, Owner: id, Name: id, Hash: sha256.Sum256([]byte(id))}
		o.must(&CreateToken{Now: 1, Token: k, NewOwner: true})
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

func (o ownersTest) create(owner string, id fsm.HuntID) *CreateHunt {
	return &CreateHunt{Now: 1, Hunt: id + "-x", RequestedID: id, Owner: owner, Hash: o.document, State: "open"}
}

func judgeOf(hunt fsm.HuntID, id, creator string) *CreateToken {
	k := Token{ID: id, Role: "judge", Hunt: hunt, Creator: creator, Hash: sha256.Sum256([]byte(id))}
	return &CreateToken{Now: 1, Token: k}
}

func TestOwnersUseOnlyTheirQuota(t *testing.T) {
	o := newOwnersTest(t)
	before := o.m.State().sharedUse()
	o.must(&SetDefaultQuota{Quota: Quota{Hunts: 1, Tokens: 2}})

	h := o.must(o.create("ada", "a")).Hunt
	o.must(judgeOf(h.ID, "j1", "ada"))
	o.rejects(fsm.BudgetExceeded, o.create("ada", "b"))
	o.rejects(fsm.TooLarge, judgeOf(h.ID, "j2", "ada"))
	if after := o.m.State().sharedUse(); after != before {
		t.Errorf("the shared use went from %+v to %+v", before, after)
	}
	o.must(o.create("bo", "b"))

	// Deletions that the partitions have not confirmed are limited too.
	o.must(&DeleteHunt{Now: 1, Hunt: h.ID})
	o.rejects(fsm.Overloaded, o.create("ada", "c"))
	o.must(&ForgetDeleted{Incarnation: h.Incarnation})
	o.must(o.create("ada", "c"))

	if got, want := reopen(t, o.m).State().OwnerUse("ada"), (OwnerUse{1, 1, len("document"), 0, 0}); got != want {
		t.Errorf("after a restore the use is %+v, want %+v", got, want)
	}
}

func TestDocumentsOfAnOwnerAreLimited(t *testing.T) {
	o := newOwnersTest(t)
	o.must(&UpdateOwner{Now: 1, ID: "ada", Quota: Quota{StateBytes: MinBudget}})
	data := make([]byte, MaxChunk)
	o.document = sha256.Sum256(data)
	o.must(&PutChunk{Hash: o.document, Total: len(data), Data: data})
	for i := range MinBudget / MaxChunk {
		o.must(o.create("ada", fsm.HuntID(fmt.Sprint("h", i))))
	}
	o.rejects(fsm.BudgetExceeded, o.create("ada", "last"))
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
	o.must(&SetDefaultQuota{Quota: Quota{Webhooks: On}})
	h := o.must(o.create("ada", "a")).Hunt
	webhook := &AddWebhook{Webhook{ID: "w", Hunt: h.Incarnation, Creator: "ada"}}
	o.must(webhook)
	o.must(judgeOf(h.ID, "j", "ada"))

	o.must(&TransferHunt{fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}, "bo"})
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
