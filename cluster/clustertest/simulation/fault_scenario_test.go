//go:build full

package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/internal/raftgroup"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// The files fault_*_test.go have handwritten schedules of faults that random seeds rarely reach. Most of them kill a
// mutant; see TestMutants. This file has what they share.

// scenarioHunt is the hunt of a scenario. Its only clue has the given answer.
func scenarioHunt(answer string) []byte {
	return fmt.Appendf(nil, `{"id": "quiz", "public": true, "attempts": {"cooldown": "none"},
		"clues": [{"id": "free", "points": 3, "answers": [%q]}]}`, answer)
}

// scenario is a Cluster with the scenarioHunt, whose answer is "yes".
type scenario struct {
	*Cluster
	hunt HuntRef
}

// newScenario bootstraps a cluster, and creates a spread hunt with the teams t0, t1, and so on.
func newScenario(t *testing.T, nodes, partitions, teams int) *scenario {
	t.Helper()
	return newScenarioOf(t, Config{Nodes: nodes, Partitions: partitions, SpreadHunts: true}, teams)
}

func newScenarioOf(t *testing.T, conf Config, teams int) *scenario {
	t.Helper()
	conf.ReassignAfter = cluster.DefaultReassignAfter
	c := NewCluster(t, conf, rand.New(rand.NewPCG(1, 1)))
	return &scenario{c, c.createFrom(string(scenarioHunt("yes")), teams)}
}

// runScenario runs script in a bubble, on a cluster with one partition and one team.
func runScenario(t *testing.T, nodes int, script func(t *testing.T, s *scenario)) {
	synctest.Test(t, func(t *testing.T) {
		s := newScenario(t, nodes, 1, 1)
		defer s.Close()
		time.Sleep(20 * time.Second) // let placement converge
		script(t, s)
	})
}

// group returns the replica of the first partition on node i, or nil.
func (s *scenario) group(i int) *raftgroup.Group { return s.Replica(i, 0) }

// move transfers the leadership of the first partition to a node.
func (s *scenario) move(to int) {
	s.t.Helper()
	s.MoveLeader(0, to)
}

// guess submits an answer of the team t0 through a node.
func (s *scenario) guess(ctx context.Context, i int, answer, key string) (result *view.Submission, err error) {
	err = s.Call(ctx, i, func(ctx context.Context, n *Node) error {
		result, err = n.Submit(ctx, Submission{Hunt: s.hunt, Team: team(0), Clue: "free", Answer: answer, Key: key})
		return err
	})
	return result, err
}

// mustSubmit is guess with a timeout of 30 s. An error ends the test.
func (s *scenario) mustSubmit(i int, answer, key string) *view.Submission {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()
	result, err := s.guess(ctx, i, answer, key)
	if err != nil {
		s.t.Fatalf("%s through node %d: %v", key, i, err)
	}
	return result
}

// submitResult is the outcome of submitAsync.
type submitResult struct {
	result *view.Submission
	err    error
}

// submitAsync is guess in the background, with a timeout of 20 s.
func (s *scenario) submitAsync(i int, answer, key string) chan submitResult {
	out := make(chan submitResult, 1)
	go func() {
		ctx, cancel := context.WithTimeout(s.t.Context(), 20*time.Second)
		defer cancel()
		result, err := s.guess(ctx, i, answer, key)
		out <- submitResult{result, err}
	}()
	return out
}

// readTeam reads a team through a node, with default consistency.
func (s *scenario) readTeam(ctx context.Context, i int, id fsm.TeamID) (*view.Team, error) {
	t, _, err := s.NodeAt(i).Team(ctx, s.hunt, id, Default)
	return t, err
}

// recordedKeys reads the submissions of the team t0 through a node, and returns how often each idempotency key is
// among them. It fails the test if a key is recorded twice, or if a submission is older than its predecessor.
func (s *scenario) recordedKeys(i int) (keys map[string]int) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()
	newestFirst, _, err := s.NodeAt(i).Submissions(ctx, s.hunt, team(0), 0, maxPage, Default)
	if err != nil {
		s.t.Fatal(err)
	}

	keys = map[string]int{}
	var last fsm.Time
	for _, r := range slices.Backward(newestFirst) {
		keys[r.Key]++
		if keys[r.Key] > 1 {
			s.t.Errorf("%s is recorded %d times", r.Key, keys[r.Key])
		}
		if r.At < last {
			s.t.Errorf("time moved back from %v to %v at %s", last, r.At, r.Key)
		}
		last = r.At
	}
	return keys
}

// createToken creates an organizer's token for the hunt.
func (s *scenario) createToken(ctx context.Context) (id, secret string) {
	s.t.Helper()
	token, secret, err := s.NodeAt(0).Auth().CreateToken(ctx, noAct, auth.NewToken{Role: "organizer", Hunt: s.hunt.ID})
	if err != nil {
		s.t.Fatal(err)
	}
	return token.ID, secret
}

// leader waits until all replicas follow one leader, and returns it and the followers.
func (s *scenario) leader() (lead int, others []int) {
	s.t.Helper()
	s.until("all replicas follow one leader", func() bool {
		lead, others = -1, nil
		for i := range s.nodes {
			if g := s.group(i); g != nil && g.Leads() {
				lead = i
			}
		}
		for i := range s.nodes {
			g := s.group(i)
			if g == nil || i == lead {
				continue
			}
			if lead < 0 || g.Leader() != s.group(lead).Replica() {
				return false
			}
			others = append(others, i)
		}
		return lead >= 0 && len(others) > 0
	})
	return lead, others
}

// lagLeader gives the partition a leader whose catalog falls behind: for ten seconds, that node receives nothing from
// the controller's leader. It returns both nodes.
func (s *scenario) lagLeader() (controller, late int) {
	controller = s.controllerLeader()
	late = (controller + 1) % 3
	s.move(late)
	from, to := s.nodes[controller].name, s.nodes[late].name
	s.net.hold(from, to, true)
	time.AfterFunc(10*time.Second, func() { s.net.hold(from, to, false) })
	return controller, late
}
