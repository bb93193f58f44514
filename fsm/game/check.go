package game

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Verify implements partition.Hunt. It compares whole structs, so new fields are
// covered automatically, and it recomputes the scores, leaderboards and statistics from
// the teams, so that an error in their incremental updates cannot cancel out.
func (h *hunt) Verify(restored partition.Hunt) error {
	other := restored.(*hunt)
	if !reflect.DeepEqual(h.durable, other.durable) || !reflect.DeepEqual(h.gates, other.gates) ||
		!slices.Equal(h.numbers, other.numbers) {
		return fmt.Errorf("hunt state is %v, restored %v", h.durable, other.durable)
	}
	if !reflect.DeepEqual(h.tally, other.tally) {
		return fmt.Errorf("statistics are %+v, restored %+v", h.tally, other.tally)
	}
	sameCode := func(a, b *team) bool { return a.id == b.id && a.joinCode == b.joinCode }
	if !slices.EqualFunc(h.joinCodes.Items(), other.joinCodes.Items(), sameCode) {
		return fmt.Errorf("the index has %d join codes, and differs from the restored one", h.joinCodes.Len())
	}
	if !slices.Equal(h.deleted.Keys(), other.deleted.Keys()) ||
		!reflect.DeepEqual(h.deleted.Values(), other.deleted.Values()) {
		return fmt.Errorf("the deleted teams are %v, restored %v", h.deleted.Keys(), other.deleted.Keys())
	}
	used := h.teamsMemory + h.rulesMemory
	want := sumTeamsMemory(other) + other.rulesMemory
	if used != want {
		return fmt.Errorf("the memory is %d bytes, recounted %d", used, want)
	}
	other.rescore()
	if err := h.verifyInbox(other); err != nil {
		return err
	}
	divisions := []string{""}
	for _, t := range h.teams.Values() {
		copied, _ := other.teams.Get(t.id)
		if !reflect.DeepEqual(t, copied) {
			return fmt.Errorf("team is %+v, restored %+v", t, copied)
		}
		divisions = append(divisions, t.division)
	}
	if !reflect.DeepEqual(h.tally, other.tally) {
		return fmt.Errorf("statistics are %+v, recounted %+v", h.tally, other.tally)
	}
	slices.Sort(divisions)
	divisions = slices.Compact(divisions)
	return cmp.Or(h.boards.verify(&other.boards, divisions), h.unlisted.verify(&other.unlisted, divisions))
}

func (b *boards) verify(rebuilt *boards, divisions []string) error {
	if b.divisions.Len() != rebuilt.divisions.Len() {
		return fmt.Errorf("%d division leaderboards, rebuilt %d", b.divisions.Len(), rebuilt.divisions.Len())
	}
	for _, name := range divisions {
		got := b.rows(name)
		want := rebuilt.rows(name)
		if !slices.Equal(got, want) {
			return fmt.Errorf("leaderboard %q is %v, rebuilt %v", name, got, want)
		}
	}
	return nil
}

func (b *boards) rows(division string) []view.Place {
	if of := b.of(division); of != nil {
		return of.Items()
	}
	return nil
}
