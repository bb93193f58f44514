//go:build full

package simulation

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// TestInboxSurvivesLeaderChanges merges the items of several partitions, and checks that their
// order and a judge's claims outlast the crash of each node.
func TestInboxSurvivesLeaderChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 4)
		defer s.close()
		const teams = 8
		ctx, h := t.Context(), s.create(teams)
		inbox := func(node int, role, name string, team fsm.TeamID) *gameSession {
			who := &access.Principal{Role: role, Hunt: h, Token: name, Name: name}
			session, err := s.live(node).authorize(ctx, access.Request{
				Who: who, Level: permission.Judge, Hunt: h.ID, Team: team,
			})
			if err != nil {
				t.Fatal(err)
			}
			return session
		}
		var want []string
		for i := teams - 1; i >= 0; i-- {
			time.Sleep(time.Second)
			boss := inbox(0, access.RoleOrganizer, "boss", team(i))
			item, _, err := boss.game.Inbox.Ask(ctx, boss.Session, "k", "", "Where?", "")
			if err != nil {
				t.Fatal(err)
			}
			want = append(want, item.ID())
			ada := inbox(1, access.RoleJudge, "ada", "")
			if _, err := ada.game.Inbox.Claim(ctx, ada.Session, item.ID(), game.Claim{}); err != nil {
				t.Fatal(err)
			}
		}
		for victim := range 3 {
			s.crash(victim)
			via, answer := (victim+1)%3, game.Decide{Action: game.ActionAnswer, Text: "North."}
			var got []string
			for q := (view.ListInbox{Limit: 3}); len(got) < len(want); {
				bob := inbox(via, access.RoleJudge, "bob", "")
				items, open, err := bob.game.Inbox.List(ctx, bob.Session, q, Default)
				if err != nil || open != len(want) || len(items) == 0 {
					t.Fatalf("%d items, %d open, %v", len(items), open, err)
				}
				for _, item := range items {
					got, q.After = append(got, item.ID()), &item.Key
					bob := inbox(via, access.RoleJudge, "bob", "")
					_, err := bob.game.Inbox.Decide(ctx, bob.Session, "k", item.ID(), answer)
					if fsm.KindOf(err) != fsm.Conflict {
						t.Fatalf("deciding another judge's item: %v", err)
					}
				}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("the inbox is %v, want %v", got, want)
			}
			ada := inbox(via, access.RoleJudge, "ada", "")
			_, err := ada.game.Inbox.Decide(ctx, ada.Session, fmt.Sprint(victim), want[0], answer)
			if err != nil {
				t.Fatal(err)
			}
			want = want[1:]
			s.start(victim)
			s.settle()
		}
	})
}
