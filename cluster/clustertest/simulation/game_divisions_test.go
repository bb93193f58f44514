//go:build full

package simulation

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/teams"
)

// TestDivisionsAcrossNodes registers teams with several spellings of each division, through all nodes at once.
// It sleeps in virtual time.
func TestDivisionsAcrossNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const divisions = 10
		spellings := []string{"juniors", "Juniors", "JUNIORS"}
		s := newSimOf(t, len(spellings), 4)
		defer s.close()
		h := s.create(0)

		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		var requests sync.WaitGroup
		for division := range divisions {
			for node, spelling := range spellings {
				name := fmt.Sprint(spelling, division)
				requests.Go(func() {
					session, err := s.live(node).authorize(ctx, asOrganizer(h.ID, ""))
					if err == nil {
						r := teams.Registration{NewTeam: teams.NewTeam{Name: name, Division: name}, Key: name}
						_, err = session.game.Teams.Register(ctx, session.Session, r)
					}
					if err != nil {
						t.Errorf("%s: %v", name, err)
					}
				})
			}
		}
		requests.Wait()

		all, _, err := s.live(0).Teams(ctx, h, "", maxPage, Default)
		sizes := map[string]int{}
		for _, team := range all {
			sizes[team.Division]++
		}
		if err != nil || len(all) != divisions*len(spellings) || len(sizes) != divisions {
			t.Errorf("the teams are in %v: %v", sizes, err)
		}
	})
}
