//go:build full && linux

package faulttest

import (
	"context"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var galaPath = rest.HuntPath{Hunt: clustertest.GalaID}

// openGala does nothing in a run that starts at too low a feature level.
func (r *rig) openGala(w clustertest.Workload) {
	if r.firstLevel < 3 {
		return
	}

	ctx, cancel := context.WithTimeout(r.ctx, startWithin)
	defer cancel()
	r.gala = clustertest.NewGala(w, &remote{clusterInfo: r.clusterInfo, http: r.http, timeout: nodeTimeout}, r.log)
	if err := r.gala.Open(ctx); err != nil {
		r.t.Fatal(err)
	}
}

func galaTeam(team fsm.TeamID) rest.TeamPath { return rest.TeamPath{Hunt: galaPath.Hunt, Team: team} }

func (r *remote) JoinGala(ctx context.Context, node int, team fsm.TeamID) error {
	return r.join(ctx, node, galaPath, team)
}

func (r *remote) GuessInGala(
	ctx context.Context, node int, team fsm.TeamID, clue fsm.ClueID, answer, key string,
) error {
	_, err := client.Call(ctx, r.at(node, r.token(team)), rest.SubmitGuess, galaTeam(team),
		rest.NewSubmission{Clue: clue, Answer: answer}, client.WithKey(key))
	return err
}

func (r *remote) JudgeInGala(ctx context.Context, node int, text string, accept bool) error {
	c := r.organizer(node)
	inbox, err := client.Call(ctx, c, rest.ListInbox, rest.InboxParams{Hunt: galaPath.Hunt}, nil)
	if err != nil {
		return err
	}

	for _, it := range inbox.Inbox {
		path := rest.ItemPath{Hunt: galaPath.Hunt, Item: it.ID}
		switch {
		case it.Text != text:
		case accept:
			_, err = client.Call(ctx, c, rest.AcceptPhoto, path, rest.NewAcceptance{}, client.WithKey(text))
		default:
			_, err = client.Call(ctx, c, rest.RejectInboxItem, path, rest.NewRejection{}, client.WithKey(text))
		}
	}
	return err
}

func (r *remote) DisqualifyInGala(ctx context.Context, node int, team fsm.TeamID) error {
	_, err := client.Call(ctx, r.organizer(node), rest.UpdateTeam, galaTeam(team),
		rest.TeamPatch{Status: new("disqualified")})
	return err
}

func (r *remote) AwardGala(ctx context.Context, node int) error {
	_, err := client.Call(ctx, r.organizer(node), rest.AwardPrizes, galaPath, rest.NewAwarding{})
	return err
}

func (r *remote) GiveInGala(ctx context.Context, node int, prize string, team fsm.TeamID) error {
	_, err := client.Call(ctx, r.organizer(node), rest.GivePrize, rest.PrizePath{Hunt: galaPath.Hunt, Prize: prize},
		rest.NewAward{Team: team})
	return err
}

func (r *remote) RevokeInGala(ctx context.Context, node int, prize string, team fsm.TeamID) error {
	_, err := client.Call(ctx, r.organizer(node), rest.RevokePrize,
		rest.WinnerPath{Hunt: galaPath.Hunt, Prize: prize, Team: team}, nil)
	return err
}

func (r *remote) GalaPrizes(ctx context.Context, node int, team fsm.TeamID) ([]clustertest.Award, error) {
	t, err := client.Call(ctx, r.at(node, r.token(team)), rest.GetTeam,
		rest.TeamParams{Hunt: galaPath.Hunt, Team: team}, nil)
	if err != nil {
		return nil, err
	}
	return awardsOf(team, t.Prizes), nil
}
