package teams

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"cairn/cluster/engine"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// spreadTeams are the ids of each partition, in order.
type spreadTeams struct {
	partitions   [][]fsm.TeamID
	rounds, rows int // that were read
}

func spread(teams, partitions int, partitionOf func() int) (s *spreadTeams, all []fsm.TeamID) {
	s = &spreadTeams{partitions: make([][]fsm.TeamID, partitions)}
	for i := range teams {
		id, p := fsm.TeamID(fmt.Sprintf("t%06d", i)), partitionOf()
		all, s.partitions[p] = append(all, id), append(s.partitions[p], id)
	}
	return s, all
}

func (s *spreadTeams) read(q view.ListTeams) (lists [][]view.Team, _ engine.Staleness, _ error) {
	s.rounds++
	for _, ids := range s.partitions {
		var list []view.Team
		for _, id := range ids {
			if id > q.After && len(list) < q.Limit {
				list = append(list, view.Team{ID: id})
			}
		}
		s.rows += len(list)
		lists = append(lists, list)
	}
	return lists, 0, nil
}

// walk returns the ids of all pages.
func (s *spreadTeams) walk(limit int) (ids []fsm.TeamID) {
	for q := (view.ListTeams{Limit: limit}); ; q.After = ids[len(ids)-1] {
		page, _, _ := readPage(q, len(s.partitions), s.read)
		for i := range page {
			ids = append(ids, page[i].ID)
		}
		if len(page) != limit {
			return ids
		}
	}
}

func TestPagesHaveEachTeamOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		used := rapid.IntRange(0, rapid.IntRange(0, 7).Draw(t, "last partition with teams"))
		s, want := spread(rapid.IntRange(0, 400).Draw(t, "teams"), 8, func() int { return used.Draw(t, "partition") })

		if got := s.walk(rapid.IntRange(1, 200).Draw(t, "limit")); !slices.Equal(got, want) {
			t.Fatalf("got %v\nwant %v", got, want)
		}
	})
}

func TestPageReadsLittleMoreThanItsTeams(t *testing.T) {
	const teams, limit = 10_000, 1000
	rng := rand.New(rand.NewPCG(1, 2))
	s, _ := spread(teams, 16, func() int { return rng.IntN(16) })

	s.walk(limit)
	if s.rows > 2*teams || s.rounds > 3*teams/limit/2 {
		t.Errorf("%d teams took %d rows in %d rounds", teams, s.rows, s.rounds)
	}
}
