package auth

import (
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

func TestChooseInvitation(t *testing.T) {
	tokens := []catalog.Token{
		{ID: "1", Account: "ada", AcceptBy: 1, Hunt: "old", Role: RoleOrganizer},
		{ID: "2", Account: "ada", AcceptBy: 1, Hunt: "old", Role: RoleJudge},
		{ID: "3", Account: "ada", AcceptBy: 1, Hunt: "new", Role: RoleJudge},
		{ID: "4", Account: "ada", AcceptBy: 1, Hunt: "expired", Role: RoleJudge, Expires: 5},
		{ID: "5", Account: "bo", AcceptBy: 1, Hunt: "other", Role: RoleJudge},
		{ID: "6", Account: "ada", Role: RoleAdmin}, // from a claim that she no longer has
	}
	for hunt, want := range map[fsm.HuntID]string{"": "3", "old": "1", "expired": "3", "other": "3"} {
		got, hunts := chooseInvitation(tokens, SignIn{Account: "ada", Hunt: hunt}, 5)
		if got.ID != want || !slices.Equal(hunts, []fsm.HuntID{"new", "old"}) {
			t.Errorf("%q: token %s of %v, want %s", hunt, got.ID, hunts, want)
		}
	}
}
