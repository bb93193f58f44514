package game

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// TestEveryTextIsErasedOrKept makes the author of a new text field decide whether it is personal data.
func TestEveryTextIsErasedOrKept(t *testing.T) {
	kept := strings.Fields(`registered.name registered.division patched.name patched.division patched.meta
		submitted.reply hintTaken.hint adjusted.reason undone.reason decided.Token decided.Name
		lateRecorded.clue lateRecorded.hint prizeRecorded.prize prizeRecorded.list
		registered.categories patched.categories registered.meta`)
	h := populated(t, 1, 1).hunt("h", 1)
	all := Erase{Photos: true, Positions: true, Nicknames: true, Questions: true, Typed: h.Durable.Dict}
	var check func(event, field string, v reflect.Value)
	check = func(event, field string, v reflect.Value) {
		v = reflect.Indirect(v)
		if v.Kind() == reflect.Struct {
			for i := range v.NumField() {
				check(event, v.Type().Field(i).Name, v.Field(i))
			}
		} else if v.Kind() == reflect.String && (v.Len() > 0) != slices.Contains(kept, event+"."+field) {
			t.Errorf("after an erasure, %s.%s is %q", event, field, v.String())
		}
	}
	for _, kind := range allKinds(events[:]) {
		e := kind.new()
		v := reflect.ValueOf(e).Elem()
		fill(v, []string{"joinCode"})
		if personal, ok := e.(personalEvent); ok {
			personal.erase(&all, h, &state.Team{Items: []state.Item{{Seq: 1}}})
		}
		check(v.Type().Name(), "", v)
	}
}

func TestPositionRounded(t *testing.T) {
	for in, want := range map[int64]int64{
		499: 0, 500: 1000, 1499: 1000, 1999: 2000, 90 * view.Degree: 90 * view.Degree,
	} {
		if got := (view.Position{Lat: in, Lon: -in}).Rounded(); got.Lat != want || got.Lon != -want {
			t.Errorf("%d is rounded to %+v, want %d", in, got, want)
		}
	}
}
