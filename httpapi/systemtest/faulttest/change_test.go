package faulttest

import (
	"cmp"
	"context"
	"strconv"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Change implements clustertest.Cluster.
func (r *remote) Change(
	ctx context.Context, node int, team fsm.TeamID, req clustertest.Request,
) (clustertest.Effect, error) {
	switch req.Type {
	case clustertest.TakeHint:
		hint, err := r.at(node, r.Tokens[team]).TakeHint(ctx, clustertest.HuntID, team,
			rest.NewHint{Clue: req.Clue, Hint: req.Detail}, req.Key)
		if err != nil {
			return clustertest.Effect{}, err
		}
		return clustertest.Effect{Cost: hint.Cost, Score: hint.Score}, nil
	case clustertest.Skip:
		skip, err := r.at(node, r.Tokens[team]).Skip(ctx, clustertest.HuntID, team,
			rest.NewSkip{Clue: req.Clue}, req.Key)
		if err != nil {
			return clustertest.Effect{}, err
		}
		return clustertest.Effect{Cost: skip.Cost, Score: skip.Score}, nil
	case clustertest.Undo:
		_, err := r.at(node, r.Admin).UndoAdjustment(ctx, clustertest.HuntID, team, strconv.Itoa(req.ID), "", req.Key)
		return clustertest.Effect{}, err
	}
	in := rest.NewAdjustment{Kind: req.Detail, Clue: req.Clue, Reason: req.Key}
	if req.Value != 0 {
		in.Value = rest.IntValue(req.Value)
	}
	a, err := r.at(node, r.Admin).Adjust(ctx, clustertest.HuntID, team, in, req.Key)
	if err != nil {
		return clustertest.Effect{}, err
	}
	id, _ := strconv.Atoi(a.ID) // the checkers report an id of 0
	return clustertest.Effect{ID: id, Score: a.Score}, nil
}

// Timeline implements clustertest.Cluster.
func (r *remote) Timeline(ctx context.Context, node int, team fsm.TeamID) (out []clustertest.Entry, err error) {
	for p := (client.Page{Size: pageSize}); ; {
		page, err := r.at(node, r.Admin).Timeline(ctx, clustertest.HuntID, team, p)
		if err != nil {
			return nil, err
		}
		for _, e := range page.Events {
			id, _ := strconv.Atoi(e.Adjustment) // 0 for other types of event
			if detail := cmp.Or(e.Verdict, e.Hint, e.Kind); detail != "" || e.Type == clustertest.Skip {
				out = append(out, clustertest.Entry{
					Type: e.Type, Detail: detail, Clue: e.Clue, Reason: e.Reason, ID: id, At: e.At, Points: e.Points,
					Score: e.Score,
				})
			}
		}
		if p.Token = page.NextPageToken; p.Token == "" {
			return out, nil
		}
	}
}
