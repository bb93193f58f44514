//go:build full

package simulation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/auth"
	"cairn/cluster/internal/rotation"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// keySim is a sim with a hunt whose teams have played, and helpers for rotations.
type keySim struct {
	*sim
	hunt HuntRef
}

const keyTeams = 4

func runKeySim(t *testing.T, nodes int, tune func(*simNode, *cluster.Config), test func(*testing.T, keySim)) {
	synctest.Test(t, func(t *testing.T) {
		s := keySim{sim: newSimTuned(t, nodes, 2, tune)}
		defer s.close()
		s.hunt = s.create(keyTeams)
		s.played(s.hunt, keyTeams)
		time.Sleep(15 * time.Second) // the new members become voters
		test(t, s)
	})
}

func (s keySim) begin(via int, teamTokens bool) (rotation.Begun, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	return s.live(via).Keys().Begin(ctx, noAct, teamTokens)
}

// rotate runs a whole rotation.
func (s keySim) rotate(teamTokens bool) {
	s.t.Helper()
	b, err := s.begin(0, teamTokens)
	if err != nil {
		s.t.Fatal(err)
	}
	s.awaitGeneration(b.Generation)
}

func (s keySim) held(i int) table.Keys { return s.nodes[i].node.Identity.Keys.Load().Public }

// awaitGeneration waits until the controller and all running nodes have completed a rotation.
func (s keySim) awaitGeneration(number uint64) {
	s.t.Helper()
	s.until(fmt.Sprint("all running nodes have only generation ", number), func() bool {
		s.again()
		for i, sn := range s.nodes {
			if sn.node == nil {
				continue
			}
			k := s.held(i)
			if k.Rotating() || k.Latest.Number != number || k.Compare(sn.node.Meta.State().Keys()) != 0 {
				return false
			}
		}
		return true
	})
}

func (s keySim) status() (st rotation.Status) {
	s.t.Helper()
	s.do("read the status", func(ctx context.Context) (err error) {
		st, err = s.live(0).Keys().Status(ctx)
		return err
	})
	return st
}

// newJoinToken replaces the token with which nodes join.
func (s keySim) newJoinToken() {
	s.t.Helper()
	s.do("create a join token", func(ctx context.Context) (err error) {
		_, s.tokens.JoinToken, err = s.live(0).Auth().CreateToken(ctx, noAct, auth.NewToken{Role: "join"})
		return err
	})
}

// healthy checks that all nodes are connected in both directions, and that no write was lost.
func (s keySim) healthy() {
	s.t.Helper()
	s.until("all running nodes reach each other", func() bool {
		for _, from := range s.nodes {
			for _, to := range s.nodes {
				if from != to && from.node != nil && to.node != nil &&
					from.node.Router.Ping(s.t.Context(), to.id) != nil {
					return false
				}
			}
		}
		return true
	})
	s.remembered(s.hunt, keyTeams)
}

func (s keySim) restartAll() {
	s.stopAll()
	for i := range s.nodes {
		s.start(i)
	}
}

func (s keySim) stopAll() {
	for i, sn := range s.nodes {
		if sn.node != nil {
			s.crash(i)
		}
	}
}

// TestRotationIsSeamless rotates under load on a slow network. No request may fail, no leader may
// change, and a new connection between any two nodes must succeed at every moment.
func TestRotationIsSeamless(t *testing.T) {
	var elections atomic.Int64
	tune := func(_ *simNode, c *cluster.Config) { c.Events.LeaderChanged = func(string, bool) { elections.Add(1) } }
	runKeySim(t, 3, tune, func(t *testing.T, s keySim) {
		time.Sleep(time.Minute) // leadership is balanced
		for i, sn := range s.nodes {
			s.net.slow(sn.name, time.Duration(i)*10*time.Millisecond)
		}
		before := elections.Load()
		ctx, stop := context.WithCancel(t.Context())
		var load sync.WaitGroup
		defer load.Wait()
		defer stop()
		for i, sn := range s.nodes {
			load.Go(func() {
				for n := 0; ctx.Err() == nil; n++ {
					_, err := s.submit(i, s.hunt, team(i), "free", fmt.Sprint("no ", n), fmt.Sprint("load", n))
					if err != nil {
						t.Errorf("a submission through %s: %v", sn.name, err)
					}
					time.Sleep(20 * time.Millisecond)
				}
			})
			load.Go(func() {
				for n := 0; ctx.Err() == nil; n++ {
					to := s.nodes[(i+1+n%2)%3]
					if _, err := sn.node.Link.CallAt(t.Context(), to.id, to.name, uint8(rpc.IDPing), nil); err != nil {
						t.Errorf("a new connection from %s to %s: %v", sn.name, to.name, err)
					}
				}
			})
		}
		for range 3 {
			s.rotate(false)
		}
		if n := elections.Load() - before; n != 0 {
			t.Errorf("leadership changed %d times", n)
		}
	})
}

// TestRotationSurvivesCrashes crashes nodes at the moment when one of them has stored a phase.
func TestRotationSurvivesCrashes(t *testing.T) {
	// relative to the leader
	victims := map[string][]int{"leader": {0}, "follower": {1}, "majority": {0, 1}, "all": {1, 2, 0}}
	for phase := table.Distributing; phase <= table.Complete; phase++ {
		for name, offsets := range victims {
			t.Run(fmt.Sprint(phase, "/", name), func(t *testing.T) {
				runKeySim(t, 3, nil, func(t *testing.T, s keySim) {
					lead := s.controllerLeader()
					for _, sn := range s.nodes {
						s.net.slow(sn.name, 20*time.Millisecond)
					}
					first := (lead + offsets[0]) % 3
					if _, err := s.begin(lead, true); err != nil {
						t.Fatal(err)
					}
					for s.held(first).Latest.Number != 2 || s.held(first).Phase < phase {
						time.Sleep(time.Millisecond)
					}
					if got := s.held(first).Phase; got != phase {
						t.Fatalf("precondition failed: the node is in the phase %s", got)
					}
					for _, o := range offsets {
						s.net.isolate(s.nodes[(lead+o)%3].name, true)
					}
					for _, o := range offsets {
						s.crash((lead + o) % 3)
					}
					if len(offsets) == 1 {
						s.awaitGeneration(2)
					}
					for _, o := range offsets {
						s.net.isolate(s.nodes[(lead+o)%3].name, false)
						s.start((lead + o) % 3)
					}
					s.awaitGeneration(2)
					s.healthy()
				})
			})
		}
	}
}

// TestMemberMissesRotations checks that a member obtains the keys without a quorum, from a node
// that has just restarted, although the quorum depends on that member.
func TestMemberMissesRotations(t *testing.T) {
	runKeySim(t, 3, nil, func(t *testing.T, s keySim) {
		s.crash(2)
		for range 3 {
			s.rotate(false)
		}
		behind := slices.DeleteFunc(s.status().Nodes, func(n rotation.Node) bool { return n.Current })
		if len(behind) != 1 || behind[0].Member.ID != s.nodes[2].id || behind[0].Err == nil {
			t.Errorf("the status reports as behind: %+v", behind)
		}
		s.stopAll()
		s.start(2)
		s.start(1)
		s.awaitGeneration(4)
		s.healthy()
	})
}

// TestMemberMissesRotationAndReplacements checks that a member finds a cluster whose keys and other
// members have all been replaced.
func TestMemberMissesRotationAndReplacements(t *testing.T) {
	runKeySim(t, 3, nil, func(t *testing.T, s keySim) {
		s.crash(2)
		s.rotate(false)
		s.newJoinToken()
		for range 3 {
			s.another(0)
		}
		time.Sleep(time.Minute)
		for _, i := range []int{1, 0} {
			s.remove(i, 3)
			time.Sleep(time.Minute)
		}
		s.rotate(false)
		s.nodes[2].via = s.nodes[3].name
		s.start(2)
		s.awaitGeneration(3)
		s.healthy()
	})
}

// TestSkippedMemberIsDisconnected cuts a member off from the controller's leader only. It must not
// keep the retired keys along with its open connections to the others.
func TestSkippedMemberIsDisconnected(t *testing.T) {
	runKeySim(t, 3, nil, func(t *testing.T, s keySim) {
		lead := s.controllerLeader()
		late, other := (lead+1)%3, (lead+2)%3
		s.healthy()
		s.net.refuse(s.nodes[lead].name, s.nodes[late].name, true)
		s.net.refuse(s.nodes[late].name, s.nodes[lead].name, true)
		if _, err := s.begin(other, false); err != nil {
			t.Fatal(err)
		}
		s.until("the member has only the new keys", func() bool {
			return s.held(late).Latest.Number == 2 && !s.held(late).Rotating()
		})
	})
}

// TestJoinDuringRotation admits a node after the envelopes were created. A member that has just
// failed holds the rotation in its first phase.
func TestJoinDuringRotation(t *testing.T) {
	tune := func(sn *simNode, c *cluster.Config) {
		if sn.name == "n0" || sn.bare {
			c.Secret, c.Join = strings.Repeat("s", cluster.MinSecret), strings.Fields(sn.via)
		}
	}
	runKeySim(t, 3, tune, func(t *testing.T, s keySim) {
		lead := s.controllerLeader()
		failed := s.nodes[1+lead%2].name
		s.net.silence(failed, true)
		if b, err := s.begin(lead, false); err != nil || len(b.JoinTokens) != 1 {
			t.Fatalf("began %+v, %v", b, err)
		}
		join := auth.NewToken{Role: "join"}
		if _, _, err := s.live(lead).Auth().CreateToken(t.Context(), noAct, join); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("a join token during the rotation: %v", err)
		}
		s.nodes = append(s.nodes, &simNode{name: "n3", data: t.TempDir() + "/data", via: "n0"})
		if err := s.tryStart(3); fsm.KindOf(err) != fsm.Unauthenticated {
			t.Fatalf("a join with the revoked token: %v", err)
		}
		s.nodes[3].bare = true // it uses the secret instead
		s.start(3)
		if k := s.held(3); k.Phase != table.Distributing || len(k.Latest.Envelopes) != 3 {
			t.Fatalf("precondition failed: the node joined in the phase %s, with %d envelopes",
				k.Phase, len(k.Latest.Envelopes))
		}
		s.crash(3) // it misses the remaining steps
		s.net.silence(failed, false)
		s.awaitGeneration(2)
		s.start(3)
		s.awaitGeneration(2)
		s.rotate(false)
		s.healthy()
	})
}

func TestConcurrentRotations(t *testing.T) {
	runKeySim(t, 3, nil, func(t *testing.T, s keySim) {
		for _, sn := range s.nodes {
			s.net.slow(sn.name, 20*time.Millisecond)
		}
		errs := make([]error, len(s.nodes))
		var wg sync.WaitGroup
		for i := range errs {
			wg.Go(func() { _, errs[i] = s.begin(i, false) })
		}
		wg.Wait()
		if rejected := slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(rejected) != 2 ||
			fsm.KindOf(rejected[0]) != fsm.Conflict || fsm.KindOf(rejected[1]) != fsm.Conflict {
			t.Errorf("want two conflicts, got %v", errors.Join(rejected...))
		}
		s.awaitGeneration(2)
		s.healthy()
	})
}

// TestRecoveryKeepsRotation recovers the controller from a member that missed a rotation. The keys
// must not revert, and the join token that the rotation revoked must not return.
func TestRecoveryKeepsRotation(t *testing.T) {
	runKeySim(t, 3, nil, func(t *testing.T, s keySim) {
		s.crash(2)
		s.rotate(false)
		s.stopAll()
		if _, err := s.inherit(2); err != nil {
			t.Fatal(err)
		}
		s.start(2)
		time.Sleep(30 * time.Second)
		s.start(0)
		s.start(1)

		// Their old controller has generation 2 as well, so the keys do not show whether they have abandoned it.
		s.until("both nodes ask for a restart", func() bool {
			return s.nodes[0].restartAsked.Load() && s.nodes[1].restartAsked.Load()
		})
		s.awaitGeneration(2)
		s.healthy()
		if _, err := s.live(0).Auth().Lookup(t.Context(), s.tokens.JoinToken); fsm.KindOf(err) != fsm.Unauthenticated {
			t.Errorf("the revoked join token: %v", err)
		}
		s.rotate(false)
	})
}

func TestRotationAndTeamTokens(t *testing.T) {
	runKeySim(t, 1, nil, func(t *testing.T, s keySim) {
		ctx := t.Context()
		issue := func() string { return s.live(0).game().Access.TeamToken(s.hunt, team(0), 1) }
		check := func(token string) error { return onlyErr(s.live(0).game().Access.AuthenticateTeam(ctx, token)) }
		first, app := issue(), s.live(0).Identity.Keys.Load().Latest.Secrets.AppSecrets
		s.rotate(false)
		if err := check(first); err != nil || issue() != first {
			t.Errorf("a plain rotation changed team tokens: %v", err)
		}
		for range 260 { // more than a one-byte key id could count
			s.rotate(true)
		}
		s.restartAll()
		if err := check(first); fsm.KindOf(err) != fsm.Unauthenticated {
			t.Errorf("the first token: %v", err)
		}
		if err := check(issue()); err != nil {
			t.Errorf("a new token: %v", err)
		}
		now := s.live(0).Identity.Keys.Load().Latest.Secrets
		if now.HashKey != app.HashKey || now.DocumentKey != app.DocumentKey {
			t.Error("the hash key or the document key changed")
		}
	})
}
