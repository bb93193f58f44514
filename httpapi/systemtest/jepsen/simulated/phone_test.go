//go:build full

package simulated

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/clustertest/simulation"
	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
)

// valuesWithin is the documented delay of the solves of other teams, with time for an election.
const valuesWithin = 15 * time.Second

// phoneRig is a cluster of three nodes with one partition, whose hunts are small.
type phoneRig struct {
	*rig
	ctx context.Context
	// control leads the controller, and lead the partition. late leads nothing, so it depends on both other nodes.
	control, lead, late int
}

func runPhones(t *testing.T, script func(t *testing.T, r *phoneRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &phoneRig{rig: newRig(t, simulation.Config{Nodes: 3, Partitions: 1}, rand.New(rand.NewPCG(1, 1)))}
		defer r.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		r.ctx = ctx

		time.Sleep(20 * time.Second) // let placement converge
		r.control = r.LeaderOfController()
		r.lead = (r.control + 1) % 3
		r.late = (r.control + 2) % 3
		r.MoveLeaders(r.lead)
		script(t, r)
	})
}

// livePhone returns a phone of the team that live updates are about.
func (r *phoneRig) livePhone(name string, live *jepsen.LiveUpdates) *jepsen.Phone {
	return &jepsen.Phone{Name: name, Client: r.client, Team: jepsen.LiveTeam, Live: live}
}

// connect keeps a phone connected to one node, until the returned function is called.
func (r *phoneRig) connect(p *jepsen.Phone, node int) (disconnect func()) {
	ctx, cancel := context.WithCancel(r.ctx)
	var following sync.WaitGroup
	following.Go(func() {
		for ok := true; ok; ok = delay.Sleep(ctx, time.Second) {
			_ = p.Connect(ctx, node) // requireCurrent reports a phone that cannot connect
		}
	})
	return func() {
		cancel()
		following.Wait()
	}
}

// requireCurrent ends the test unless a phone's copy equals a fresh read within valuesWithin.
func (r *phoneRig) requireCurrent(p *jepsen.Phone, when string) {
	r.t.Helper()
	if err := p.Check(r.ctx, r.control, valuesWithin); err != nil {
		r.t.Fatalf("%s: %v", when, err)
	}
}

// TestPhonesFollowEachStep compares two phones with fresh reads after each step of the live updates, so that no later
// change can repair a copy. One phone stays on its node, and the other phone reconnects for each step. The partition's
// leader changes between most steps, and the partition splits once.
func TestPhonesFollowEachStep(t *testing.T) {
	runPhones(t, func(t *testing.T, r *phoneRig) {
		live := jepsen.NewLiveUpdates(r.client, 0)
		steady, roaming := r.livePhone("the steady phone", live), r.livePhone("the roaming phone", live)
		defer r.connect(steady, r.late)()

		steps := 0
		r.check(live.Play(r.ctx, callTimeout, func(step string) {
			steps++
			r.requireCurrent(steady, "after the step "+step)
			defer r.connect(roaming, steps%3)()
			r.requireCurrent(roaming, "after the step "+step)

			// A change of leader makes a stream read its team again. That would hide a missing timer for the
			// timed unlock, so no leader may change between the scheduling of the unlock and its time.
			switch step {
			case "notice Soon.":
				time.Sleep(time.Minute) // placement moves the leaders back now, and not during the next steps
			case "schedule an unlock":
			case "rejudge":
				r.splitOffHome(jepsen.LiveID)
			default:
				r.MoveLeaders(steps % 3)
			}
		}))
	})
}

// splitOffHome moves a small hunt to a new partition.
func (r *phoneRig) splitOffHome(id fsm.HuntID) {
	st := r.NodeAt(r.control).Meta.State()
	h, _ := st.Hunt(id)
	home := st.Layout(fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}).Home
	row := r.Table()[0]
	r.Await("the split is accepted", func() bool { return r.RequestSplit(r.lead, row, home) == nil })
	r.Await("the split is over", func() bool { return len(r.Table()) == 2 && r.UnfinishedSplit() == "" })
}

// TestPhoneRereadsOutdatedValues delays the only read that a rival's solve causes. That read then falls back to the
// values from before the solve, and the stream must read the values again by itself.
func TestPhoneRereadsOutdatedValues(t *testing.T) {
	runPhones(t, func(t *testing.T, r *phoneRig) {
		live := jepsen.NewLiveUpdates(r.client, 0)
		p := r.livePhone("the phone", live)
		defer r.connect(p, r.late)()

		previous := ""
		r.check(live.Play(r.ctx, callTimeout, func(step string) {
			const dynamic = "make values dynamic"
			switch {
			case step == dynamic:
				// The team's own guess makes the stream read the values. Its next read is due 10 s later.
				time.Sleep(time.Minute) // placement moves the leaders back, which causes reads
				r.check(live.Guess(r.ctx, r.control, jepsen.LiveTeam, "free", "wrong", "k"))
				time.Sleep(2 * time.Second)

			case previous == dynamic:
				// The rival has just solved a clue. Cut the phone's node off when that read is due.
				time.Sleep(7800 * time.Millisecond)
				r.Hold(r.control, r.late)
				r.Hold(r.lead, r.late)
				time.Sleep(1900 * time.Millisecond)
				r.RepairNetwork()
				r.requireCurrent(p, "after the step "+step)
			}
			previous = step
		}))
	})
}

// TestPhoneReconnectsToLaggingNode moves a phone to a node whose replica or catalog lacks the last change. The phone
// must not be taken back to the state from before that change.
func TestPhoneReconnectsToLaggingNode(t *testing.T) {
	for lagging, change := range map[string]func(*phoneRig) func() bool{
		"replica": (*phoneRig).guessBehindReplica,
		"catalog": (*phoneRig).editBehindCatalog,
	} {
		t.Run(lagging, func(t *testing.T) {
			runPhones(t, func(t *testing.T, r *phoneRig) {
				r.check(r.client.OpenQuiz(r.ctx, r.admin(0), jepsen.Workload{Clients: 1, PerTeam: 1, Rounds: 1}))
				p := &jepsen.Phone{Name: "the phone", Client: r.client, Team: jepsen.TeamID(0)}
				disconnect := r.connect(p, r.lead)
				defer disconnect()
				r.guessWrong("k1")
				time.Sleep(time.Second)

				behind := change(r)
				r.requireCurrent(p, "before the move")
				disconnect()
				if !behind() {
					t.Fatal("precondition failed: the node is not behind")
				}

				defer r.connect(p, r.late)()
				time.Sleep(5 * time.Second)
				r.requireCurrent(p, "after the move")
			})
		})
	}
}

func (r *phoneRig) guessWrong(key string) {
	_, err := r.client.Submit(r.ctx, r.lead, jepsen.TeamID(0), "free", "wrong "+key, key)
	r.check(err)
}

// guessBehindReplica makes a guess that the late node's replica applies only two seconds later. The returned function
// reports whether the replica still lacks the guess.
//
// The node's disk is slow, but the node still reaches the leader. If its messages were held instead, the check of the
// phone's token would wait for them, and the replica would have caught up before the stream reads anything.
func (r *phoneRig) guessBehindReplica() (behind func() bool) {
	r.SlowDisk(r.late, 2*time.Second)
	time.AfterFunc(2*time.Second, func() { r.SlowDisk(r.late, 0) })
	r.guessWrong("k2")
	applied := r.Replica(r.lead, 0).Applied()
	return func() bool { return r.Replica(r.late, 0).Applied() < applied }
}

// editBehindCatalog is like guessBehindReplica, for an edit and the late node's catalog.
func (r *phoneRig) editBehindCatalog() (behind func() bool) {
	r.Hold(r.control, r.late)
	time.AfterFunc(2*time.Second, r.RepairNetwork)
	quiz := rest.HuntPath{Hunt: jepsen.HuntID}
	_, err := client.Call(r.ctx, r.admin(r.control), rest.ReplaceHunt, quiz, jepsen.Document(1), client.IfMatch("*"),
		client.Confirm())
	r.check(err)

	version := func(node int) uint64 {
		h, _ := r.NodeAt(node).Meta.State().Hunt(jepsen.HuntID)
		return h.Version
	}
	return func() bool { return version(r.late) < version(r.control) }
}
