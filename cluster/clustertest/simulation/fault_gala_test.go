//go:build full

package simulation

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/clustertest"
	"cairn/cluster/delay"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/prizes"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// runGala plays the gala for half a minute, during which fault is called every few seconds, and checks its history.
func runGala(t *testing.T, nodes int, fault func(*faultWorld)) {
	synctest.Test(t, func(t *testing.T) {
		w := newFaultWorld(t, nodes, 2, 0, cluster.DefaultReassignAfter, rand.New(rand.NewPCG(1, 1)))
		defer w.close()
		w.log = clustertest.NewLog(time.Now(), nil)
		w.openGala(clustertest.Workload{Seed: 1, Pause: time.Second / 2, Timeout: 8 * time.Second})

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
		defer cancel()
		played := make(chan error)
		go func() { played <- w.gala.Play(ctx, 30*time.Second) }()
		for range 8 {
			delay.Sleep(ctx, 3*time.Second+time.Duration(rand.Int64N(int64(time.Second))))
			fault(w)
		}
		err := <-played

		w.gala.Audit(t.Context(), w.running())
		ops, _ := w.log.Ops() // it has no file
		for _, finding := range clustertest.CheckPrizes(ops) {
			t.Error(finding)
		}
		if unanswered := clustertest.Unanswered(ops); err != nil || len(unanswered) > 0 {
			t.Errorf("the script ended with %v, and the audit got no answer to %v", err, unanswered)
		}
	})
}

func TestGalaWithoutFaults(t *testing.T) { runGala(t, 1, func(*faultWorld) {}) }

// TestGalaAcrossPowerCuts has slow disks, so that the power of all nodes is cut in the middle of steps.
func TestGalaAcrossPowerCuts(t *testing.T) {
	runGala(t, 3, func(w *faultWorld) {
		for _, sn := range w.nodes {
			sn.disk.Slow(200 * time.Millisecond)
		}
		time.Sleep(time.Second)
		w.die(w.rng, w.running(), true)
		w.heal()
	})
}

func (w *faultWorld) openGala(workload clustertest.Workload) {
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	w.gala = clustertest.NewGala(workload, w, w.log)
	if err := w.gala.Open(ctx); err != nil {
		w.t.Fatal(err)
	}
}

func (w *faultWorld) JoinGala(ctx context.Context, i int, team fsm.TeamID) error {
	r := teams.Registration{NewTeam: teams.NewTeam{ID: team, Name: string(team)}, Key: string(team)}
	return w.organize(ctx, i, clustertest.GalaID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Teams.Register(ctx, s.Session, r))
	})
}

func (w *faultWorld) GuessInGala(
	ctx context.Context, i int, team fsm.TeamID, clue fsm.ClueID, answer, key string,
) error {
	return w.organize(ctx, i, clustertest.GalaID, team, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Play.Submit(ctx, s.Session, key, input.Guess{Clue: clue, Answer: answer}))
	})
}

func (w *faultWorld) JudgeInGala(ctx context.Context, i int, text string, accept bool) error {
	defer w.inFlight()()
	decision := game.Decide{Action: game.ActionReject}
	if accept {
		decision.Action = game.ActionAccept
	}
	return w.organize(ctx, i, clustertest.GalaID, "", func(ctx context.Context, s *gameSession) error {
		items, _, err := s.game.Inbox.List(ctx, s.Session, view.ListInbox{Limit: 10}, Default)
		for _, it := range items {
			if err == nil && it.Text == text {
				id := view.ItemRef{Seq: it.Key.Seq, Epoch: it.Epoch}.ID(it.Key.Team)
				_, err = s.game.Inbox.Decide(ctx, s.Session, text, id, decision)
			}
		}
		return err
	})
}

func (w *faultWorld) DisqualifyInGala(ctx context.Context, i int, team fsm.TeamID) error {
	return w.withHunt(ctx, i, clustertest.GalaID, func(ctx context.Context, n *Node, h HuntRef) error {
		return onlyErr(n.PatchTeam(ctx, &game.PatchTeam{
			Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team},
			Status:   new(view.Disqualified),
		}))
	})
}

func (w *faultWorld) AwardGala(ctx context.Context, i int) error {
	defer w.inFlight()()
	return w.organize(ctx, i, clustertest.GalaID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Award(ctx, s.Session, prizes.Waivers{}))
	})
}

func (w *faultWorld) GiveInGala(ctx context.Context, i int, prize string, team fsm.TeamID) error {
	defer w.inFlight()()
	return w.organize(ctx, i, clustertest.GalaID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Give(ctx, s.Session, prize, team, prizes.Waivers{}))
	})
}

func (w *faultWorld) RevokeInGala(ctx context.Context, i int, prize string, team fsm.TeamID) error {
	return w.organize(ctx, i, clustertest.GalaID, team, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Revoke(ctx, s.Session, prize, 0))
	})
}

func (w *faultWorld) GalaPrizes(ctx context.Context, i int, team fsm.TeamID) (out []clustertest.Award, err error) {
	err = w.organize(ctx, i, clustertest.GalaID, team, func(ctx context.Context, s *gameSession) error {
		t, _, err := s.game.Teams.Get(ctx, s.Session, Default)
		if err == nil {
			out = awardsOf(team, t.Prizes)
		}
		return err
	})
	return out, err
}
