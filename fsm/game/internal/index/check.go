package index

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// Compare checks h against other, a copy that was restored from a snapshot, and returns an error for the first
// difference. It compares whole structs, so new fields are covered automatically. Both hunts were built by the same
// incremental updates, and could share an error. Compare therefore also recomputes the scores, leaderboards and
// statistics of other from its teams, which modifies other.
func (h *Hunt) Compare(other *Hunt) error {
	if !reflect.DeepEqual(h.Durable, other.Durable) || !reflect.DeepEqual(h.Gates, other.Gates) ||
		!slices.Equal(h.Numbers, other.Numbers) {
		return fmt.Errorf("hunt state is %v, restored %v", h.Durable, other.Durable)
	}
	if !h.Tally.equal(&other.Tally) {
		return fmt.Errorf("statistics are %+v, restored %+v", h.Tally, other.Tally)
	}
	sameCode := func(a, b *state.Team) bool { return a.ID == b.ID && a.JoinCode == b.JoinCode }
	if !slices.EqualFunc(h.JoinCodes.Items(), other.JoinCodes.Items(), sameCode) {
		return fmt.Errorf("the index has %d join codes, and differs from the restored one", h.JoinCodes.Len())
	}
	if !slices.EqualFunc(h.Visitors[:], other.Visitors[:], visitorGroup.equal) {
		return errors.New("the order of the visitors differs from the restored one")
	}

	// So far both sides were updated incrementally. From here on, other is derived again from its teams.
	other.Rescore()
	other.rebuildPending()
	if !slices.EqualFunc(h.pending, other.pending, (*pendingClaims).equal) {
		return errors.New("the pending prizes differ from the rebuilt ones")
	}
	if err := h.verifyInbox(other); err != nil {
		return err
	}

	divisions := []string{""}
	for _, t := range h.Teams.Values() {
		copied, _ := other.Teams.Get(t.ID)
		if !reflect.DeepEqual(t, copied) {
			return fmt.Errorf("team is %+v, restored %+v", t, copied)
		}
		divisions = append(divisions, t.Division)
	}
	if !h.Tally.equal(&other.Tally) {
		return fmt.Errorf("statistics are %+v, recounted %+v", h.Tally, other.Tally)
	}

	slices.Sort(divisions)
	divisions = slices.Compact(divisions)
	if err := h.Boards.verify(&other.Boards, divisions); err != nil {
		return err
	}
	return h.Unlisted.verify(&other.Unlisted, divisions)
}

func (b *boards) verify(rebuilt *boards, divisions []string) error {
	if b.Divisions.Len() != rebuilt.Divisions.Len() {
		return fmt.Errorf("%d division leaderboards, rebuilt %d", b.Divisions.Len(), rebuilt.Divisions.Len())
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

// verifyInbox compares the inbox with an inbox that it builds afresh from the teams. It also compares the judges'
// claims with the claims of a restored hunt.
func (h *Hunt) verifyInbox(restored *Hunt) error {
	rebuilt := newInbox()
	for _, t := range h.Teams.Values() {
		copied := *t
		copied.Items = slices.Clone(t.Items)
		for i := range copied.Items {
			copied.Items[i].Indexed = view.ItemKey{}
		}
		rebuilt.Update(&copied)
	}

	got := h.Inbox.Keys.Items()
	want := rebuilt.Keys.Items()
	if !slices.Equal(got, want) || h.Inbox.Open != rebuilt.Open {
		return fmt.Errorf("the inbox is %v with %v open, rebuilt %v with %v", got, h.Inbox.Open, want, rebuilt.Open)
	}
	if !slices.Equal(h.Claims, restored.Claims) {
		return fmt.Errorf("the claims are %v, restored %v", h.Claims, restored.Claims)
	}
	return nil
}
