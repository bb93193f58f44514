package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admit"
	"cairn/fsm"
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

// TestDeathInACrowd: a leader ends, or falls silent, with gathered submissions in its queues. Each counts once, the
// small hunt's are all answered at the first try, and afterwards the crowd makes way again and holds nothing of the gates.
func TestDeathInACrowd(t *testing.T) {
	for name, harm := range map[string]func(*sim, int){
		"crash":   (*sim).crash,
		"silence": func(s *sim, i int) { s.net.silence(s.nodes[i].name, true) },
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { deathInACrowd(t, harm) }) })
	}
}

func deathInACrowd(t *testing.T, harm func(*sim, int)) {
	const teams, seconds, harmedAfter = 300, 12, 4
	s := newSim(t, 3)
	defer s.close()
	crowd, small := s.create(teams), s.smallHunt()
	victim := s.spread()
	others := []*Node{s.nodes[(victim+1)%3].node, s.nodes[(victim+2)%3].node}
	gathered := func() int { return others[0].Gauges().Admission.Gathered + others[1].Gauges().Admission.Gathered }
	queued := func() bool {
		return slices.ContainsFunc(s.nodes[victim].node.Gauges().Replicas, func(r ReplicaGauges) bool { return r.Depth > 0 })
	}
	var all sync.WaitGroup
	harmed, again := false, false
	for second := range seconds {
		for i := range teams {
			key, via := fmt.Sprint(second, "-", i), others[i%2]
			all.Go(func() { insist(t, via, crowd, team(i), key) })
			if i%51 == 0 {
				all.Go(func() {
					if _, tries := insist(t, via, small, team(0), key); tries > 1 {
						t.Errorf("the small hunt needed %d tries in second %d", tries, second)
					}
				})
			}
			time.Sleep(time.Second / teams)
			if second == harmedAfter && !harmed && gathered() > 0 && queued() {
				harm(s, victim)
				harmed = true
			}
			again = again || second == seconds-1 && gathered() > 0
		}
	}
	all.Wait()
	if !harmed || !again || gathered() > 0 {
		t.Errorf("harmed while it gathered: %v; gathered again: %v; %d still are", harmed, again, gathered())
	}
	for i := range teams {
		// What waited in the queues was never committed. So ask again, as if its answer had been lost too.
		insist(t, others[1], crowd, team(i), fmt.Sprint(harmedAfter, "-", i))
		if number, _ := insist(t, others[0], crowd, team(i), "last"); number != seconds+1 {
			t.Errorf("%s made %d submissions, and its last has the number %d", team(i), seconds+1, number)
		}
	}
}

// insist submits a new wrong answer as a client does: again with the same key, until it is answered. It returns the
// submission's number.
func insist(t *testing.T, n *Node, h HuntRef, team fsm.TeamID, key string) (number uint32, tries int) {
	for tries = 1; ; tries++ {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		sub, err := n.Submit(ctx, Submission{Hunt: h, Team: team, Clue: "free", Answer: key, Key: key})
		cancel()
		if err == nil {
			return sub.Number, tries
		}
		if kind := fsm.KindOf(err); tries == 10 || kind != fsm.Overloaded && kind != fsm.OutcomeUnknown {
			t.Errorf("%s, try %d: %v", team, tries, err)
			return 0, tries
		}
		time.Sleep(time.Second)
	}
}
