//go:build full

package simulated

import (
	"context"
	"slices"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/jepsen"
)

// noticeTeams is enough teams for most partitions to have a team.
const noticeTeams = 24

// runNotices calls script with a spread quiz.
func runNotices(t *testing.T, nodes, partitions int, script func(t *testing.T, r *phoneRig, quiz fsm.HuntRef)) {
	runDirected(t, nodes, partitions, func(t *testing.T, base *rig) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		r := &phoneRig{rig: base, ctx: ctx}

		time.Sleep(time.Minute) // let placement converge
		r.check(r.client.OpenQuiz(ctx, r.admin(0), jepsen.Workload{Clients: noticeTeams, PerTeam: 1, Rounds: 1}))
		script(t, r, fsm.HuntRef{ID: jepsen.HuntID, Incarnation: r.client.Target.Hunt})
	})
}

// notify sends a notice of the quiz with its text as the key, and requires it to get an id.
func (r *phoneRig) notify(node int, text, id string) {
	r.t.Helper()
	quiz, in := rest.HuntPath{Hunt: jepsen.HuntID}, rest.NewNotice{Text: text}
	sent, err := client.Call(r.ctx, r.admin(node), rest.SendNotice, quiz, in, client.WithKey(text))
	r.check(err)
	if sent.ID != id {
		r.t.Fatalf("the notice %q has the id %s, want %s", text, sent.ID, id)
	}
}

// TestNoticesFollowTheirHome splits the home slot off while a phone is connected.
func TestNoticesFollowTheirHome(t *testing.T) {
	runNotices(t, 3, 1, func(t *testing.T, r *phoneRig, quiz fsm.HuntRef) {
		p := &jepsen.Phone{Name: "the phone", Client: r.client, Team: jepsen.TeamID(0)}
		defer r.connect(p, 2)()
		r.notify(0, "Lunch", "1")
		r.requireCurrent(p, "before the split")

		r.lead = r.LeaderOf(0)
		r.splitOffHome(quiz.ID)
		r.notify(1, "Dinner", "2")

		r.requireCurrent(p, "after the split")
	})
}

// TestNoticesWithoutTheirHome takes the quorum of a hunt's home partition away. A phone of another partition then moves
// to a node that has never read the notices. The phone must be able to play there, and must keep its notices.
func TestNoticesWithoutTheirHome(t *testing.T) {
	runNotices(t, 6, 6, func(t *testing.T, r *phoneRig, quiz fsm.HuntRef) {
		st := r.NodeAt(0).Meta.State()
		all := []int{0, 1, 2, 3, 4, 5}
		holders := func(nodes []int, slot fsm.Slot) []int {
			lacksReplica := func(node int) bool { return r.Replica(node, st.PartitionOf(slot)) == nil }
			return slices.DeleteFunc(slices.Clone(nodes), lacksReplica)
		}
		down := holders(all, st.Layout(quiz).Home)[:2]
		up := slices.DeleteFunc(all, func(node int) bool { return slices.Contains(down, node) })

		p := &jepsen.Phone{Name: "the phone", Client: r.client}
		for i := range noticeTeams {
			if len(holders(up, st.SlotOf(quiz, jepsen.TeamID(i)))) >= 2 {
				p.Team = jepsen.TeamID(i)
			}
		}
		if p.Team == "" {
			t.Fatal("precondition failed: no team's partition would keep its quorum")
		}

		r.control = up[0]
		disconnect := r.connect(p, up[0])
		defer disconnect()
		r.notify(up[0], "Lunch", "1")
		r.requireCurrent(p, "before the crash")
		disconnect()

		r.Kill(down, true)
		time.Sleep(15 * time.Second) // for elections
		defer r.connect(p, up[1])()
		time.Sleep(15 * time.Second) // the subscription to the home has now reported an error
		_, err := r.client.Submit(r.ctx, up[1], p.Team, "free", "wrong", "k")
		r.check(err)
		time.Sleep(time.Second)
		if s := p.State(); len(s.Notices) != 1 || s.Timeline[len(s.Timeline)-1].Clue != "free" {
			t.Fatalf("without the home, the phone has the notices %v and the timeline %v", s.Notices, s.Timeline)
		}

		r.Revive(down...)
		time.Sleep(30 * time.Second)
		r.notify(up[2], "Lunch", "1") // a retry
		r.notify(up[2], "Dinner", "2")
		r.requireCurrent(p, "after the home has returned")
	})
}
