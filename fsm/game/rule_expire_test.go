package game

import (
	"testing"
	"time"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/partition"
)

func retainForAnHour(t *testing.T, m *machine, ends fsm.Time) {
	rules := tenClues()
	rules.Retain = time.Hour
	rules.EndsAt = ends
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
