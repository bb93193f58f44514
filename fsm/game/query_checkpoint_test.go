package game

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// TestEveryTextIsRedactedOrShown makes the author of a new text field decide whether its team may see it.
func TestEveryTextIsRedactedOrShown(t *testing.T) {
	shown := strings.Fields(`registered.name registered.division patched.name patched.division started.player
		submitted.reply submitted.answer submitted.player submitted.media hintTaken.hint hintTaken.player
		skipped.player purchased.player adjusted.reason undone.reason asked.text asked.player decided.text
		lateRecorded.answer lateRecorded.player lateRecorded.media
		prizeRecorded.prize prizeRecorded.list registered.categories patched.categories patched.reason`)
	h := populated(t, 1, 1).hunt("h", 1)
	var check func(event, field string, v reflect.Value)
	check = func(event, field string, v reflect.Value) {
		v = reflect.Indirect(v)
		if v.Kind() == reflect.Struct {
			for i := range v.NumField() {
				check(event, v.Type().Field(i).Name, v.Field(i))
			}
		} else if v.Kind() == reflect.String && (v.Len() > 0) != slices.Contains(shown, event+"."+field) {
			t.Errorf("in a checkpoint, %s.%s is %q", event, field, v.String())
		}
	}
	for _, kind := range allKinds(events[:]) {
		e := kind.new()
		v := reflect.ValueOf(e).Elem()
		fill(v, []string{"clue"})
		redactEvent(h, e, removedParts{})
		check(v.Type().Name(), "", v)
	}
}

func TestCheckpointValuesDeletedCluesWithoutNamingOthers(t *testing.T) {
	m := populated(t, 1, 0)
	team := benchTeam(0)
	applyOne(t, m, &Adjust{Envelope: to(team, "a"), Kind: view.AdjustSolve, Clue: "clue-1", Reason: "r"})
	edited := tenClues()
	edited.Clues = edited.Clues[:1]
	keepDeleted(edited, tenClues())
	edited.Deleted = append(edited.Deleted, rules.Clue{ID: "secret", Hints: []rules.Hint{{ID: "secret-hint"}}})
	applyOne(t, m, partition.InstallHunt("h", 1, 2, fsm.Layout{}, edited.Encode()))

	r := NewReader(m.Machine, fsm.HuntRef{ID: "h", Incarnation: 1})
	r.scope.Valuation = &view.Valuation{Clues: []view.ClueValue{
		{ID: "clue-1", Value: 4, Bonuses: []view.Bonus{{Team: team, Points: 3}}},
		{ID: "secret", Value: 1},
	}}
	checkpoint, err := r.GetCheckpoint(GetCheckpoint{Team: team})
	if err != nil {
		t.Fatal(err)
	}
	fork, err := NewFork(checkpoint.State, make([]ClueNames, 1))
	if err != nil {
		t.Fatal(err)
	}

	if phone, server := fork.Team().Score, checkpoint.Team.Score; phone != 7 || server != 7 {
		t.Errorf("the score is %d on the phone and %d on the server, want 7", phone, server)
	}
	if strings.Contains(string(checkpoint.State), "secret") {
		t.Error("the checkpoint names a deleted clue that the team has not played")
	}
}
