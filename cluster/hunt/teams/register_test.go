package teams

import (
	"testing"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// TestGeneratedTeamID checks that a retry reaches the same team and that no other request does.
func TestGeneratedTeamID(t *testing.T) {
	e := hunttest.NewBareEngine()
	s := &Service{engine: e, access: access.New(e, nil)}
	command := func(incarnation fsm.Incarnation, by, key, name string) *game.CreateTeam {
		return s.createCommand(fsm.HuntRef{ID: "h", Incarnation: incarnation}, by, key, key, NewTeam{Name: name})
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
