package hunt

import (
	"testing"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// TestGeneratedTeamID checks that a retry reaches the same team and that no other request does.
func TestGeneratedTeamID(t *testing.T) {
	s, _ := newTestService()
	command := func(incarnation fsm.Incarnation, by, key, name string) *game.CreateTeam {
		cmd, err := s.createCommand(t.Context(), fsm.HuntRef{ID: "h", Incarnation: incarnation}, by, key, key,
			NewTeam{Name: name})
		if err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	first := command(1, byPlayer, "1", "Red")
	if retry := command(1, byPlayer, "1", "Red"); *retry != *first {
		t.Errorf("the retry is %+v, want %+v", retry, first)
	}
	for _, other := range []*game.CreateTeam{
		command(1, byPlayer, "1", "Blue"), command(1, byPlayer, "2", "Red"), command(1, byOrganizer, "1", "Red"),
		command(2, byPlayer, "1", "Red"),
	} {
		if other.Team == first.Team {
			t.Errorf("%+v has the id of %+v", other, first)
		}
	}
	if !fsm.ValidID(string(first.Team)) || len(first.Key) > partition.MaxKey {
		t.Errorf("invalid id or key: %+v", first)
	}
}

// TestOperationsCheckRoles checks that a session opened with a weak Access cannot
// be used for operations that need a stronger one.
func TestOperationsCheckRoles(t *testing.T) {
	s, _ := newTestService()
	ctx := t.Context()
	h, _, err := s.Store.CreateHunt(ctx, []byte(testHunt))
	if err != nil {
		t.Fatal(err)
	}
	who := &Principal{Role: RoleTeam, Hunt: h.Ref(), Team: "red", Generation: 1}
	session, err := s.Authorize(ctx, Request{Who: who, Access: AccessRead, Hunt: "h", Team: "blue"})
	if err != nil {
		t.Fatal(err)
	}
	errOf := func(_ any, err error) error { return err }
	for name, err := range map[string]error{
		"Team":         errOf(session.Teams().Team(ctx, engine.Default)),
		"Teams":        errOf(session.Teams().List(ctx, "", 1, engine.Default)),
		"Submit":       errOf(session.Play().Submit(ctx, "k", Guess{Clue: "a", Answer: "yes"})),
		"Submissions":  errOf(session.Play().Submissions(ctx, 0, 1, engine.Default)),
		"PatchTeam":    errOf(session.Teams().PatchTeam(ctx, game.PatchTeam{})),
		"RotateToken":  errOf(session.Teams().RotateToken(ctx, "k")),
		"TakeHint":     errOf(session.Play().TakeHint(ctx, "k", "a", "h", "")),
		"Adjust":       errOf(session.Teams().Adjust(ctx, "k", game.Adjust{})),
		"Undo":         errOf(session.Teams().Undo(ctx, "k", 1, "")),
		"Timeline":     errOf(session.Teams().Timeline(ctx, 0, 1, engine.Default)),
		"Import":       errOf(session.Play().Import(ctx)),
		"Stats":        errOf(session.Standings().Stats(ctx, engine.Default)),
		"PutHunt":      errOf(session.Hunts().PutHunt(ctx, 1, []byte(testHunt))),
		"SetHuntState": errOf(session.Hunts().SetHuntState(ctx, "closed", "")),
		"DeleteHunt":   session.Hunts().DeleteHunt(ctx),
	} {
		if fsm.KindOf(err) != fsm.Forbidden {
			t.Errorf("%s returned %v, want Forbidden", name, err)
		}
	}
}
