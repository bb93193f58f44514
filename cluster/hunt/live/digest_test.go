package live

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// eachChange calls changed after each change of a value that v can reach. It fills lists and pointers on its way.
func eachChange(v reflect.Value, path string, changed func(path string)) {
	switch {
	case v.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			eachChange(value, path+"."+field.Name, changed)
		}
		return
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		changed(path)
		eachChange(v.Elem(), path, changed)
		return
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		changed(path)
		eachChange(v.Index(0), path, changed)
		return
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
	changed(path)
}

// TestEveryShownFieldIsDigested fails for a field whose changes a stream would not send.
func TestEveryShownFieldIsDigested(t *testing.T) {
	var shown show.State
	digest := func() digests {
		s := &state{hunt: new(compiled.Hunt), clues: make([]shownClue, len(shown.Clues)), dynamic: true}
		for i := range shown.Clues {
			s.clues[i] = s.newClue(nil, &shown.Clues[i], new(hasher))
		}
		return digestsOf(s, new(hunts.View), &shown, new(hasher))
	}
	last := digest()

	eachChange(reflect.ValueOf(&shown).Elem(), "State", func(path string) {
		next := digest()
		if isSent := path != "State.NextChange"; slices.Equal(next, last) == isSent {
			t.Errorf("%s: the digest has changed: %t", path, !isSent)
		}
		last = next
	})
}

// A patch shows a team with only a few of its clues. That is wrong for any part of the state that depends on all
// clues, as the rounds do. Decide for a new part whether makePatch must send it, and then add it here.
func TestPatchesCoverEveryPart(t *testing.T) {
	known := []string{
		"Team", "Clues", "Sections", "Rounds", "Offers", // patchTeam and patchClues send these
		"Story", "Intro", "Ending", // these change only with the stage of play; see state.accepts
		"NextChange",
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[show.State]()) {
		if !slices.Contains(known, field.Name) {
			t.Errorf("no patch sends show.State.%s", field.Name)
		}
	}
}

// TestCloneKeepsEveryChange fails for a new field of Changes that the copy for one stream would lose.
func TestCloneKeepsEveryChange(t *testing.T) {
	notInPatches := []string{"More", "Hunt", "Story", "Values"}
	setByStream := []string{"Version", "NoticeIDs", "Notices"}
	for field := range reflect.TypeFor[Changes]().Fields() {
		if !field.IsExported() || slices.Contains(slices.Concat(notInPatches, setByStream), field.Name) {
			continue
		}

		c := new(Changes)
		eachChange(reflect.ValueOf(c).Elem().FieldByIndex(field.Index), "", func(string) {})
		if reflect.ValueOf(c.clone()).Elem().FieldByIndex(field.Index).IsZero() {
			t.Errorf("clone loses %s", field.Name)
		}
	}
}

// A stream that has applied patches must group its clues as a new stream does. Otherwise a phone that reconnects would
// present digests that no other stream has. Clues are unlocked at the same time, or in the past by offline play.
func TestEditsKeepTheGroups(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	s := new(state)
	for now := range fsm.Time(300) {
		edit := clueEdit{index: rng.IntN(len(s.clues) + 1)}
		edit.isNew = edit.index == len(s.clues) || rng.IntN(2) == 0
		edit.clue.progress = &view.UnlockedClue{UnlockedAt: now/3 - fsm.Time(rng.IntN(8)/7)}
		s.put(edit)

		want := slices.Clone(s.clues)
		if assignGroups(want); !slices.Equal(s.clues, want) {
			t.Fatalf("after %d edits, the groups differ from those of a new stream", now+1)
		}
	}
}
