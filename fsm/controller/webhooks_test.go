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

// raiseLevel brings the cluster to the level at which deliveries are stored.
func (o ownersTest) raiseLevel() {
	member := table.Member{ID: "n0", Name: "name-n0", Address: "a:1", Level: catalog.DeliveriesLevel}
	o.must(&AddMember{Now: 1, Token: "join", Member: member})
	o.must(&table.SetFeatureLevel{Level: catalog.DeliveriesLevel})
}

func (o ownersTest) createRun(of *catalog.Hunt, id fsm.HuntID) *catalog.Hunt {
	run := o.create(of.Owner, id)
	run.RunOf, run.RunKey = of.Incarnation, string(id)
	return o.must(run).Hunt
}

// awake returns the deliveries of the pending webhooks, after checking that a snapshot has the same state.
func (o ownersTest) awake() (list []string) {
	st := reopen(o.T, o.m).State()
	if err := catalog.Check(o.m.State().Catalog); err != nil {
		o.Fatal(err)
	}
	for w := range st.PendingWebhooks() {
		for d := range st.AwakeDeliveries(&w) {
			list = append(list, fmt.Sprint(d.Webhook, " ", d.Hunt))
		}
	}
	return list
}

func webhookOf(h *catalog.Hunt, id string) *catalog.AddWebhook {
	return &catalog.AddWebhook{Webhook: catalog.Webhook{ID: id, Hunt: h.Incarnation, Creator: h.Owner}}
}

func wake(h *catalog.Hunt) *catalog.WakeWebhooks {
	return &catalog.WakeWebhooks{Hunts: []catalog.Wake{{Hunt: h.Incarnation, Mark: 1}}}
}

func TestWebhooksOfClosedHuntsCountTowardNoLimit(t *testing.T) {
	for owner, limit := range map[string]int{"": catalog.MaxWebhooks * 11 / 10, "ada": catalog.MaxOwnerWebhooks} {
		o := newOwnersTest(t)
		o.must(&catalog.SetDefaultQuota{Quota: catalog.Quota{Webhooks: catalog.On}})
		var hunts []*catalog.Hunt
		for i := range limit + 1 {
			hunts = append(hunts, o.must(o.create(owner, fsm.HuntID(fmt.Sprint("h", i)))).Hunt)
		}
		for _, h := range hunts[:limit] {
			o.must(webhookOf(h, string(h.ID)))
		}

		// An older node would reject it, so closing makes room only at the new level.
		o.must(&catalog.SetHuntState{Now: 1, Hunt: hunts[0].ID, State: "closed"})
		o.rejects(fsm.TooLarge, webhookOf(hunts[limit], "next"))
		o.raiseLevel()
		o.must(webhookOf(hunts[limit], "next"))
		o.rejects(fsm.TooLarge, webhookOf(hunts[limit], "beyond"))
		o.must(webhookOf(hunts[0], "closed"))

		// A webhook for all runs counts while any run is not closed.
		series := webhookOf(hunts[0], "series")
		series.Webhook.Series = hunts[0].ID
		o.must(series)
		o.must(&catalog.RemoveWebhook{ID: "next"})
		run := o.createRun(hunts[0], "run")
		o.rejects(fsm.TooLarge, webhookOf(hunts[limit], "next"))
		o.must(&catalog.SetHuntState{Now: 1, Hunt: run.ID, State: "closed"})
		o.must(webhookOf(hunts[limit], "next"))

		o.must(&catalog.SetHuntState{Now: 1, Hunt: hunts[0].ID, State: "open"}) // beyond the limit
		o.awake()
	}
}

func TestDeliveryRestsUnlessWokenAgain(t *testing.T) {
	o := newOwnersTest(t)
	h := o.must(o.create("", "a")).Hunt
	o.must(webhookOf(h, "w"))
	o.raiseLevel()
	expect := func(when string, awake bool) {
		t.Helper()
		if got := o.awake(); (len(got) > 0) != awake {
			t.Fatalf("%s, these are awake: %q", when, got)
		}
	}
	woken := func() uint64 { return o.m.State().Delivery("w", h.Incarnation).Woken }
	save := func(woken uint64, finished bool) {
		p := catalog.HuntProgress{Hunt: h.Incarnation, Cursors: []byte("c"), Woken: woken, Finished: finished}
		o.must(&catalog.SetWebhookProgress{ID: "w", Hunts: []catalog.HuntProgress{p}})
	}

	expect("after the upgrade", true)
	save(0, false)
	expect("with a backlog from before the upgrade", true)

	beforeRead := woken()
	o.must(wake(h))
	save(beforeRead, true)
	expect("after a wake during the read", true)

	save(woken(), true)
	expect("after a read that found nothing", false)
	o.must(webhookOf(h, "new"))
	expect("after adding a webhook", false)
}

func TestWebhookOfSeriesEndsWithItsLastRun(t *testing.T) {
	o := newOwnersTest(t)
	o.raiseLevel()
	first := o.must(o.create("", "a")).Hunt
	series := webhookOf(first, "w")
	series.Webhook.Series = first.ID
	o.must(series)
	second, third, other := o.createRun(first, "b"), o.createRun(first, "c"), o.must(o.create("", "other")).Hunt

	for _, h := range []*catalog.Hunt{first, third, other} {
		o.must(wake(h))
	}
	o.must(&catalog.DeleteHunt{Now: 1, Hunt: first.ID})
	if got, want := o.awake(), []string{fmt.Sprint("w ", third.Incarnation)}; !slices.Equal(got, want) {
		t.Errorf("%q are awake, want %q", got, want)
	}

	o.must(&catalog.DeleteHunt{Now: 1, Hunt: third.ID})
	if got := o.awake(); len(got) > 0 || len(o.m.State().WebhooksOf(second)) != 1 {
		t.Errorf("%q are awake, and the last run has %v", got, o.m.State().WebhooksOf(second))
	}
	o.must(&catalog.DeleteHunt{Now: 1, Hunt: second.ID})
	if o.awake(); o.m.State().HasWebhooks() {
		t.Error("a new hunt with the id of the series would get the webhook")
	}
}

func TestOnlyTheSameOwnerTakesAWebhookOver(t *testing.T) {
	o := newOwnersTest(t)
	o.raiseLevel()
	o.must(&catalog.SetDefaultQuota{Quota: catalog.Quota{Webhooks: catalog.On}})
	h := o.must(o.create("ada", "a")).Hunt
	for _, id := range []string{"kept", "left"} {
		add := webhookOf(h, id)
		add.Webhook.Series = h.ID
		o.must(add)
	}
	o.must(wake(h))
	next := catalog.Token{ID: "ada2", Role: catalog.RoleCreator, Owner: "ada", Hash: sha256.Sum256([]byte("ada2"))}
	o.must(&catalog.CreateToken{Now: 1, Token: next})

	o.rejects(fsm.Forbidden, &catalog.TakeOverWebhook{ID: "kept", Creator: "bo"})
	o.rejects(fsm.Forbidden, &catalog.TakeOverWebhook{ID: "kept", Creator: "admin"})
	o.rejects(fsm.Unauthenticated, &catalog.TakeOverWebhook{ID: "kept", Creator: "revoked"})
	o.must(&catalog.TakeOverWebhook{ID: "kept", Creator: "ada2"})
	o.must(&catalog.RevokeToken{Now: 1, ID: "ada"})
	if got, want := o.awake(), []string{fmt.Sprint("kept ", h.Incarnation)}; !slices.Equal(got, want) {
		t.Errorf("%q remain, want %q", got, want)
	}

	o.must(&catalog.TransferHunt{Hunt: fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}, Owner: "bo"})
	if o.awake(); o.m.State().HasWebhooks() {
		t.Error("the previous owner's webhook remains")
	}
}
