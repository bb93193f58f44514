//go:build full

package simulation

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// createTeams returns the commands that create n teams, named after their ids.
func createTeams(h HuntRef, prefix string, n int) (cmds []*partition.Command) {
	for i := range n {
		id := fmt.Sprint(prefix, i)
		cmd := game.Encode(&game.CreateTeam{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: fsm.TeamID(id), Key: "k"},
			Name:     id,
		})
		cmd.Class = uint8(admission.Bulk)
		cmds = append(cmds, cmd)
	}
	return cmds
}

// checkCreated checks that each result is that of its own command.
func checkCreated(t *testing.T, cmds []*partition.Command, results []partition.Result) {
	t.Helper()
	for i, res := range results {
		if res.Err != nil {
			t.Errorf("%s: %v", cmds[i].Team, res.Err)
			return
		}
		if got, err := game.DecodeResult[view.Team](res.Body); err != nil || got.Name != string(cmds[i].Team) {
			t.Errorf("%s has the result %+v, %v", cmds[i].Team, got, err)
			return
		}
	}
}

// busyHooks rejects every command with an error until a time.
type busyHooks struct {
	engine.Hooks
	until *atomic.Pointer[time.Time]
	err   *fsm.Error
}

func (h busyHooks) Prepare(
	ctx context.Context, r engine.Replica, cmd *partition.Command, p engine.Preparation,
) (*partition.Command, error) {
	if until := h.until.Load(); until != nil && time.Now().Before(*until) {
		return nil, h.err
	}
	return h.Hooks.Prepare(ctx, r, cmd, p)
}

// A leader rejects commands while it compiles a large hunt, which it does again when the hunt spreads. Bulk commands
// wait for that, but not for memory.
func TestBulkCommandsOutlastBriefOverload(t *testing.T) {
	for rejection, waits := range map[*fsm.Error]bool{admission.Reject("compiling"): true, compiled.ErrMemory: false} {
		synctest.Test(t, func(t *testing.T) {
			var until atomic.Pointer[time.Time]
			s := newSimTuned(t, 3, 2, func(_ *simNode, c *cluster.Config) {
				c.Attach = func(e engine.Engine) engine.Hooks {
					attached := attachDefault(e).(gameHooks)
					attached.Hooks = busyHooks{attached.Hooks, &until, rejection}
					return attached
				}
			})
			defer s.close()
			h := s.create(1)

			for i, sn := range s.nodes {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				cmds := createTeams(h, fmt.Sprintf("n%d-", i), 2*fsm.HomeTeams)

				until.Store(new(time.Now().Add(2 * time.Second)))
				_, err := sn.node.Engine.Propose(ctx, cmds[0])
				until.Store(new(time.Now().Add(2 * time.Second)))
				results := sn.node.Engine.ProposeAll(ctx, cmds[1:])

				if (err == nil) != waits || (results[0].Err == nil) != waits {
					t.Errorf("after %v, the errors are %v and %v", rejection, err, errOf(results[0]))
				}
				if waits {
					checkCreated(t, cmds[1:], results)
				}
			}
		})
	}
}

// TestProposeAll checks slices that exceed a forwarded batch and a log entry, with invalid
// commands, and that the commands share entries.
func TestProposeAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 2)
		defer s.close()
		h := s.create(8)
		time.Sleep(20 * time.Second)
		g := s.nodes[s.leads(rpc.GroupOf(0))].node.Replicas.Get(0).Raft()
		for i, sn := range s.nodes {
			cmds, before := createTeams(h, fmt.Sprintf("n%d-", i), 2*rpc.MaxBatch+200), g.Last()
			const invalid = 8
			for j := range invalid {
				cmds[j].Body = make([]byte, partition.MaxEntry>>min(j, 1))
			}
			results := sn.node.Engine.ProposeAll(t.Context(), cmds)
			for j, res := range results[:invalid] {
				if res.Err == nil || (res.Err.Kind != fsm.Internal && res.Err.Kind != fsm.TooLarge) {
					t.Errorf("invalid command %d: %v", j, errOf(res))
				}
			}
			checkCreated(t, cmds[invalid:], results[invalid:])
			if n := g.Last() - before; n > 10 {
				t.Errorf("the commands of one partition took %d entries", n)
			}
		}
	})
}

// TestSliceFollowsSplit checks that the moved part of a slice is applied by the new partition.
func TestSliceFollowsSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		time.Sleep(20 * time.Second)
		s.split(0)
		for i, sn := range s.nodes {
			cmds := createTeams(h, fmt.Sprintf("n%d-", i), 50)
			checkCreated(t, cmds, sn.node.Client.ProposeAll(t.Context(), 0, cmds))
			for _, cmd := range cmds {
				if _, _, err := sn.node.Team(t.Context(), h, cmd.Team, Default); err != nil {
					t.Error(err)
				}
			}
		}
	})
}

// TestSliceAfterLostResponse checks that of one slice, the commands with a key are retried and those
// without one are not.
func TestSliceAfterLostResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		time.Sleep(20 * time.Second)
		lead := s.leads(rpc.GroupOf(0))
		from := s.nodes[(lead+1)%3]
		cmds := append(createTeams(h, "a", 1), game.Encode(&game.PatchTeam{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team(0)},
			Status:   new(view.Hidden),
		}))
		s.net.hold(s.nodes[lead].name, from.name, true)
		var repair sync.WaitGroup
		defer repair.Wait()
		repair.Go(func() { time.Sleep(rpc.AttemptTimeout + time.Second); s.net.repair() })
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		results := from.node.Client.ProposeAll(ctx, 0, cmds)
		if results[0].Err != nil || !results[0].Replayed || fsm.KindOf(errOf(results[1])) != fsm.OutcomeUnknown {
			t.Errorf("with a key: %v, replayed: %v; without: %v",
				errOf(results[0]), results[0].Replayed, errOf(results[1]))
		}
	})
}

// TestProposeAllocations bounds the allocations of all three nodes for a command that does nothing.
// They include those of the simulated network and disks, and six per command in the state machines,
// so a slice fails the test if the engine allocates for each command.
func TestProposeAllocations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		s.create(0)
		time.Sleep(20 * time.Second)
		e := s.nodes[(s.leads(rpc.GroupOf(0))+1)%3].node.Engine
		for _, tt := range []struct {
			commands int
			limit    float64 // per command
		}{{1, 250}, {500, 7}} {
			cmds := make([]*partition.Command, tt.commands)
			for i := range cmds {
				cmds[i] = partition.DeleteHunt("gone", 1)
			}
			allocs := testing.AllocsPerRun(100, func() {
				if res := e.ProposeAll(t.Context(), cmds); res[0].Err != nil {
					t.Error(res[0].Err)
				}
			})
			if got := allocs / float64(tt.commands); got > tt.limit {
				t.Errorf("slices of %d: %.2f allocations per command, want at most %v", tt.commands, got, tt.limit)
			}
		}
	})
}

// TestLargeCommandsWait checks that concurrent imports of large commands wait for admission, and
// do not overflow the leader's queue.
func TestLargeCommandsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimOf(t, 3, 1)
		defer s.close()
		h := s.create(1)
		time.Sleep(20 * time.Second)
		leader := s.nodes[s.leads(rpc.GroupOf(0))].node.Engine
		start := time.Now().Add(10 * time.Second) // virtual
		var imports sync.WaitGroup
		for i := range 2 {
			cmds := createTeams(h, fmt.Sprint("t", i, "-"), rpc.MaxBatch)
			checkCreated(t, cmds, leader.ProposeAll(t.Context(), cmds))
			for j, create := range cmds {
				cmds[j] = game.Encode(&game.Submit{
					Envelope: create.Envelope, Clue: "free", Answer: strings.Repeat("𝑥", rules.MaxAnswer/4),
				})
				cmds[j].Class = uint8(admission.Bulk)
			}
			imports.Go(func() {
				time.Sleep(time.Until(start))
				for _, res := range leader.ProposeAll(t.Context(), cmds) {
					if res.Err != nil {
						t.Error(res.Err)
						return
					}
				}
			})
		}
		imports.Wait()
	})
}
