//go:build full

package game

import (
	"bytes"
	"testing"
	"time"

	"cairn/fsm/game/internal/state"
	"cairn/fsm/partition"
)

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
