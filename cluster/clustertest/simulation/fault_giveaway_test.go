//go:build full

package simulation

import (
	"context"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

func (w *faultWorld) openGiveaway(workload clustertest.Workload) {
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	w.giveaway = clustertest.NewGiveaway(workload, w, w.log)
	if err := w.giveaway.Open(ctx); err != nil {
		w.t.Fatal(err)
	}
}

// asEntrant is like organize, but uses the node's copy of the catalog, as the requests of players do.
func (w *faultWorld) asEntrant(
	ctx context.Context, i int, team fsm.TeamID, call func(context.Context, *gameSession) ([]view.TeamPrize, error),
) (out []clustertest.Award, err error) {
	request := asOrganizer(clustertest.GiveawayID, team)
	request.Fresh = false
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		s, err := n.authorize(ctx, request)
		if err != nil {
			return err
		}
		prizes, err := call(ctx, s)
		out = awardsOf(team, prizes)
		return err
	})
	return out, err
}

func awardsOf(team fsm.TeamID, prizes []view.TeamPrize) (out []clustertest.Award) {
	for _, p := range prizes {
		out = append(out, clustertest.Award{
			Prize: p.ID, Team: team, State: p.State.String(), Code: p.Code, Revoked: p.Revoked,
		})
	}
	return out
}

func (w *faultWorld) SolveForPrize(
	ctx context.Context, i int, team fsm.TeamID, prize, key string,
) ([]clustertest.Award, error) {
	defer w.inFlight()()
	return w.asEntrant(ctx, i, team, func(ctx context.Context, s *gameSession) ([]view.TeamPrize, error) {
		guess := input.Guess{Clue: fsm.ClueID(prize), Answer: clustertest.GiveawayAnswer}
		result, err := s.game.Play.Submit(ctx, s.Session, key, guess)
		if err != nil {
			return nil, err
		}
		return result.Prizes, nil
	})
}

func (w *faultWorld) TeamPrizes(ctx context.Context, i int, team fsm.TeamID) ([]clustertest.Award, error) {
	return w.asEntrant(ctx, i, team, func(ctx context.Context, s *gameSession) ([]view.TeamPrize, error) {
		t, _, err := s.game.Teams.Get(ctx, s.Session, Default)
		if err != nil {
			return nil, err
		}
		return t.Prizes, nil
	})
}

func (w *faultWorld) EditGiveaway(ctx context.Context, i int, document []byte) error {
	return w.organize(ctx, i, clustertest.GiveawayID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Hunts.Put(ctx, s.Session, s.Version(), document))
	})
}

func (w *faultWorld) JoinGiveaway(ctx context.Context, i int, team fsm.TeamID) error {
	r := teams.Registration{NewTeam: teams.NewTeam{ID: team, Name: string(team)}, Key: string(team)}
	return w.organize(ctx, i, clustertest.GiveawayID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Teams.Register(ctx, s.Session, r))
	})
}

func (w *faultWorld) Winners(ctx context.Context, i int, prize string) (out []clustertest.Award, err error) {
	err = w.organize(ctx, i, clustertest.GiveawayID, "", func(ctx context.Context, s *gameSession) error {
		winners, err := s.game.Prizes.Winners(ctx, s.Session, prize, 0, view.MaxPage)
		for _, winner := range winners {
			out = append(out, clustertest.ListedAward(prize, winner.Team, winner.Code, winner.Revoked))
		}
		return err
	})
	return out, err
}

func (w *faultWorld) RevokePrize(ctx context.Context, i int, team fsm.TeamID, prize string) error {
	defer w.inFlight()()
	return w.organize(ctx, i, clustertest.GiveawayID, team, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Revoke(ctx, s.Session, prize, 0))
	})
}

func (w *faultWorld) ResetWinner(ctx context.Context, i int, team fsm.TeamID, key string) error {
	return w.organize(ctx, i, clustertest.GiveawayID, team, func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Teams.Reset(ctx, s.Session, key))
	})
}

func (w *faultWorld) ResumePrize(ctx context.Context, i int, prize string) error {
	return w.organize(ctx, i, clustertest.GiveawayID, "", func(ctx context.Context, s *gameSession) error {
		return onlyErr(s.game.Prizes.Resume(ctx, s.Session, prize, 0))
	})
}
