//go:build full

package traffic

import (
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestReadCostsOneBarrier counts the barriers of a default read of one team, with its token check, through the
// leader of its partition and through the followers.
func TestReadCostsOneBarrier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ctx := newSim(t, 3), t.Context()
		admin := s.client(0, s.tokens.AdminToken)
		_, err := client.Call(ctx, admin, rest.CreateHunt, nil, []byte("id: h\nclues: [{id: a, answers: [x]}]"))
		s.check(err)
		team, err := client.Call(ctx, admin, rest.CreateTeam, rest.HuntPath{Hunt: "h"},
			rest.NewTeam{ID: "t", Name: "T"})
		s.check(err)
		time.Sleep(10 * time.Second)
		for node := range s.nodes {
			c := s.client(node, team.Token)
			getTeam := func() error {
				return errOf(client.Call(ctx, c, rest.GetTeam, rest.TeamParams{Hunt: "h", Team: "t"}, nil))
			}
			listClues := func() error {
				return errOf(client.Call(ctx, c, rest.ListClues, rest.CluesParams{Hunt: "h", Team: "t"}, nil))
			}
			getTimeline := func() error {
				return errOf(client.Call(ctx, c, rest.GetTimeline, rest.TeamPage{Hunt: "h", Team: "t"}, nil))
			}
			reads := map[string]func() error{"team": getTeam, "clues": listClues, "timeline": getTimeline}
			for name, read := range reads {
				s.check(listClues()) // caches the standings, which all teams share
				entries, barriers := s.entries(), s.barriers()
				s.check(read())
				entries, barriers = s.entries()-entries, s.barriers()-barriers
				if entries != 0 || barriers != 1 {
					t.Errorf("%s through node %d: %d entries, %d barriers; want 0, 1", name, node, entries, barriers)
				}
			}
		}
	})
}

func errOf[T any](_ T, err error) error { return err }

// barriers returns the number of reads for which the leaders of all partitions have confirmed their terms.
func (s *sim) barriers() (sum uint64) {
	for _, n := range s.nodes {
		for _, r := range cluster.InternalsOf(n).Replicas.All() {
			sum += r.Raft().ReadIndexes()
		}
	}
	return sum
}

// entries returns the sum of the log indexes of all partitions, once they have stopped changing.
func (s *sim) entries() (sum uint64) {
	time.Sleep(100 * time.Millisecond)
	for _, n := range s.nodes {
		for _, r := range n.Gauges().Replicas {
			if r.Leads {
				sum += r.Applied
			}
		}
	}
	return sum
}
