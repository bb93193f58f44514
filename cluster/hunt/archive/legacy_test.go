package archive

import (
	"slices"
	"testing"

	"cairn/fsm"
)

func TestStartsAfterSolves(t *testing.T) {
	const (
		solve = `","at":"2027-01-02T10:00:00Z","events":[{"type":"solved"}]}`
		early = `","at":"2027-01-02T11:00:00Z","events":[{"type":"changed","starts_at":"2027-01-02T09:00:00Z"}]}`
		late  = `","at":"2027-01-02T11:00:00Z","events":[{"type":"changed","starts_at":"2027-01-02T10:30:00Z"}]}`
	)
	var check startCheck
	for _, text := range []string{
		"moved" + solve, "moved" + late,
		"unplayed" + late,
		"corrected" + solve, "corrected" + late, "corrected" + early,
		"plain" + solve,
	} {
		l, err := new(lineParser).parse([]byte(`{"team":"` + text))
		if err != nil {
			t.Fatal(err)
		}
		check.observe(l)
	}

	if !slices.Equal(check.found, []fsm.TeamID{"moved"}) {
		t.Errorf("found the teams %q", check.found)
	}
}
