package cluster

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admit"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// TestCrowdMakesWay: beside a small hunt a crowd's submissions and reads share few entries, through the leader
// and through another node, and the small hunt waits for none of that. Nobody waits on purpose where a member
// would not understand it. Here work takes no time, so all time is waiting.
func TestCrowdMakesWay(t *testing.T) {
	const teams, each = 1000, time.Millisecond // more forwards in a tick than callsPerLane
	for name, tt := range map[string]struct {
		level    uint32
		gathered bool
	}{"upgraded": {controller.FeatureLevel, true}, "an older release": {controller.LevelGather - 1, false}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var entries atomic.Int64
				s := newSimTuned(t, 2, 1, func(_ *simNode, c *Config) {
					c.Level, c.Events.Committed = tt.level, func(int, time.Duration) { entries.Add(1) }
				})
				defer s.close()
				crowd, small := s.create(teams), s.smallHunt()
				time.Sleep(20 * time.Second)
				var ofCrowd, ofSmall slowestOf
				var all sync.WaitGroup
				for second := range 4 {
					entries.Store(0)
					for i := range teams {
						key := fmt.Sprint(second, "-", i)
						all.Go(func() { ofCrowd.note(t, func() error { return s.plays(i, crowd, i, key) }) })
						if i%201 == 0 {
							all.Go(func() { ofSmall.note(t, func() error { return s.plays(i, small, 0, key) }) })
						}
						time.Sleep(each)
					}
				}
				all.Wait()
				if ofSmall.took > time.Millisecond {
					t.Errorf("the small hunt waited for %v", ofSmall.took)
				}
				if gathered := ofCrowd.took > time.Millisecond; gathered != tt.gathered || ofCrowd.took > admit.GatherFor {
					t.Errorf("the crowd waited for %v", ofCrowd.took)
				}
				// One for each tick and for each of the small hunt's, and few for what is left at the end.
				if n, most := entries.Load(), int64(time.Second/admit.GatherFor)+10; (n <= most) != tt.gathered {
					t.Errorf("%d entries in the last second; gathered they are %d at most", n, most)
				}
			})
		})
	}
}

// smallHunt makes another hunt, of one team.
func (s *sim) smallHunt() HuntRef {
	s.t.Helper()
	n := s.live(0)
	info, _, err := n.CreateHunt(s.t.Context(), []byte(strings.Replace(simHunt, `"id":"h"`, `"id":"small"`, 1)))
	if err != nil {
		s.t.Fatal(err)
	}
	if _, _, err := n.CreateTeam(s.t.Context(), &partition.CreateTeam{Hunt: info.ID, Incarnation: info.Incarnation, Team: team(0), Name: "T", Key: "create"}); err != nil {
		s.t.Fatal(err)
	}
	return HuntRef{info.ID, info.Incarnation}
}

// plays is the i-th request, of a team: through each of two nodes in turn, a submission or a read.
func (s *sim) plays(i int, h HuntRef, t int, key string) (err error) {
	if i/2%2 == 0 {
		_, err = s.submit(i, h, team(t), "free", key, key)
		return err
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	_, _, err = s.live(i).Team(ctx, h, team(t), Default)
	return err
}

// slowestOf is what the slowest of some requests took.
type slowestOf struct {
	mu   sync.Mutex
	took time.Duration
}

func (l *slowestOf) note(t *testing.T, do func() error) {
	began := time.Now()
	if err := do(); err != nil {
		t.Error(err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.took = max(l.took, time.Since(began))
}

// TestStrangersAreNoHunt: a crowd makes no way for who asks about teams that there are not.
func TestStrangersAreNoHunt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 1, 1)
		defer s.close()
		const teams = 100
		crowd, small := s.create(teams), s.smallHunt()
		time.Sleep(20 * time.Second)
		var ofCrowd slowestOf
		for i := range 4 * teams {
			ofCrowd.note(t, func() error { return s.plays(2, crowd, i%teams, "") })
			if i%10 == 0 && s.plays(2, small, 1, "") == nil {
				t.Fatal("there is such a team")
			}
			time.Sleep(time.Second / teams)
		}
		if ofCrowd.took > time.Millisecond {
			t.Errorf("the crowd waited for %v", ofCrowd.took)
		}
	})
}
