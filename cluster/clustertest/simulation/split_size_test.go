//go:build full

package simulation

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/placement"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// TestSizeSplitHalvesChosenIDs fills a partition with teams whose slots are all among the first 64.
func TestSizeSplitHalvesChosenIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const teams = 100
		s := newSimOf(t, 1, 0)
		defer s.close()
		h := s.create(1)
		n := s.live(0)
		meta := strings.Repeat("x", rules.MaxMeta)
		for i, created := 0, 0; created < teams; i++ {
			e := partition.Envelope{
				Hunt: h.ID, Incarnation: h.Incarnation, Team: fsm.TeamID(fmt.Sprint("x", i)), Key: "k",
			}
			if fsm.SlotOf(h.ID, e.Team) >= 64 {
				continue
			}
			created++
			cmds := []*partition.Command{game.Encode(&game.CreateTeam{Envelope: e})}
			for j := range placement.MaxBytes/teams/rules.MaxMeta + 1 {
				e.Key = fmt.Sprint(j)
				cmds = append(cmds, game.Encode(&game.PatchTeam{Envelope: e, Meta: &meta}))
			}
			for _, res := range n.Engine.ProposeAll(t.Context(), cmds) {
				if res.Err != nil {
					t.Fatal(res.Err)
				}
			}
		}
		time.Sleep(time.Minute)
		replicas := n.Replicas.All()
		if len(replicas) != 2 {
			t.Fatalf("%d partitions, want 2", len(replicas))
		}
		for _, r := range replicas {
			if got := r.Status().Teams; got < teams*4/10 {
				t.Errorf("partition %d has %d of %d teams", r.ID(), got, teams)
			}
		}
	})
}
