//go:build full && linux

package faulttest

import (
	"context"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var giveawayPath = rest.HuntPath{Hunt: clustertest.GiveawayID}

func (r *rig) openGiveaway(w clustertest.Workload) {
	ctx, cancel := context.WithTimeout(r.ctx, startWithin)
	defer cancel()
	c := &remote{clusterInfo: r.clusterInfo, http: r.http, timeout: nodeTimeout}
	r.giveaway = clustertest.NewGiveaway(w, c, r.log)
	if err := r.giveaway.Open(ctx); err != nil {
		r.t.Fatal(err)
	}
}

// deleteGiveaway removes the hunts that have enough teams to mislead checkPlacement.
func (r *rig) deleteGiveaway() error {
	for _, path := range []rest.HuntPath{giveawayPath, galaPath} {
		_, err := client.Call(r.ctx, r.admin(1, r.wanted()...), rest.DeleteHunt, path, nil)
		if err != nil && fsm.KindOf(err) != fsm.NotFound {
			return err
		}
	}
	return nil
}

func (r *remote) EditGiveaway(ctx context.Context, node int, document []byte) error {
	return r.replaceHunt(ctx, node, giveawayPath, document)
}

func (r *remote) JoinGiveaway(ctx context.Context, node int, team fsm.TeamID) error {
	return r.join(ctx, node, giveawayPath, team)
}

func (r *remote) SolveForPrize(
	ctx context.Context, node int, team fsm.TeamID, prize, key string,
) ([]clustertest.Award, error) {
	s, err := client.Call(ctx, r.at(node, r.token(team)), rest.SubmitGuess,
		rest.TeamPath{Hunt: giveawayPath.Hunt, Team: team},
		rest.NewSubmission{Clue: fsm.ClueID(prize), Answer: clustertest.GiveawayAnswer}, client.WithKey(key))
	if err != nil {
		return nil, err
	}
	return awardsOf(team, s.Prizes), nil
}

func (r *remote) TeamPrizes(ctx context.Context, node int, team fsm.TeamID) ([]clustertest.Award, error) {
	t, err := client.Call(ctx, r.at(node, r.token(team)), rest.GetTeam,
		rest.TeamParams{Hunt: giveawayPath.Hunt, Team: team}, nil)
	if err != nil {
		return nil, err
	}
	return awardsOf(team, t.Prizes), nil
}

func awardsOf(team fsm.TeamID, prizes []rest.TeamPrize) (out []clustertest.Award) {
	for _, p := range prizes {
		out = append(out, clustertest.Award{Prize: p.ID, Team: team, State: p.State, Code: p.Code, Revoked: p.Revoked})
	}
	return out
}

func (r *remote) Winners(ctx context.Context, node int, prize string) (out []clustertest.Award, err error) {
	page, err := client.Call(ctx, r.organizer(node), rest.ListPrizeWinners,
		rest.WinnersParams{Hunt: giveawayPath.Hunt, Prize: prize}, nil)
	if err != nil {
		return nil, err
	}
	for _, w := range page.Winners {
		out = append(out, clustertest.ListedAward(prize, w.Team, w.Code, w.Revoked))
	}
	return out, nil
}

func (r *remote) RevokePrize(ctx context.Context, node int, team fsm.TeamID, prize string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.RevokePrize,
		rest.WinnerPath{Hunt: giveawayPath.Hunt, Prize: prize, Team: team}, nil)
	return err
}

func (r *remote) ResetWinner(ctx context.Context, node int, team fsm.TeamID, key string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.ResetTeam, rest.TeamPath{Hunt: giveawayPath.Hunt, Team: team},
		nil, client.WithKey(key))
	return err
}

func (r *remote) ResumePrize(ctx context.Context, node int, prize string) error {
	_, err := client.Call(ctx, r.organizer(node), rest.ResumePrize,
		rest.PrizePath{Hunt: giveawayPath.Hunt, Prize: prize}, rest.Resumption{})
	return err
}
