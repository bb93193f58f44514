package game

import (
	"bytes"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/partition"
)

func retainForAnHour(t *testing.T, m *machine, ends fsm.Time) {
	rules := tenClues()
	rules.Retain = time.Hour
	rules.Ends = ends
	applyOne(t, m, partition.InstallHunt("h", 1, 2, fsm.Layout{}, rules.Encode()))
}

func TestQuestionsDoNotPostponeExpiry(t *testing.T) {
	ends := epoch + state.Micros(time.Minute)
	asked := epoch + state.Micros(50*time.Minute)
	for ends, since := range map[fsm.Time]fsm.Time{ends: ends, 0: asked} {
		m := populated(t, 1, 0)
		retainForAnHour(t, m, ends)
		if err := applyAt(t, m, asked, &Ask{Envelope: to(benchTeam(0), "q"), Text: "Hello?"}).Err; err != nil {
			t.Fatal(err)
		}
		want := since + state.Micros(time.Hour)
		if got := m.Expiries(budgetHunt, 0).First; got != want {
			t.Errorf("with the end %v, the team expires at %v, want %v", ends, got, want)
		}
	}
}

func TestFullJournalExpires(t *testing.T) {
	const secret = "a personal question"
	m := populated(t, 1, 0)
	retainForAnHour(t, m, 0)
	team := to(benchTeam(0), "")
	applyOne(t, m, &Ask{Envelope: to(benchTeam(0), "q"), Text: secret})
	var b batch
	for range partition.MaxRecords - 3 { // the registration, the question and the last rotation
		if b.Len() == 1_000 {
			apply(t, m, &b)
			b.Reset()
		}
		b.Add(epoch, &RotateToken{Envelope: team})
	}
	apply(t, m, &b)
	applyOne(t, m, &RotateToken{Envelope: team}) // it must leave the last record to the expiry
	if err := applyOne(t, m, &RotateToken{Envelope: team}).Err; err == nil {
		t.Fatal("the journal is not full")
	}
	for _, cmd := range []Command{
		&Expire{Envelope: team, Now: epoch + state.Micros(time.Hour)},
		&Erase{Envelope: team, Nicknames: true},
	} {
		if err := applyOne(t, m, cmd).Err; err != nil {
			t.Fatalf("%T: %v", cmd, err)
		}
	}
	if restored(t, m).Expiries(budgetHunt, 0).Expired != 1 {
		t.Error("the team has not expired")
	}
	if bytes.Contains(snapshot(t, m.Freeze()), []byte(secret)) {
		t.Error("the question remains")
	}
}
