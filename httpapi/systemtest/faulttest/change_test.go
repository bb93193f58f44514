//go:build full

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
		hint, err := client.Call(ctx, r.at(node, r.token(team)), rest.TakeHint,
			rest.TeamPath{Hunt: clustertest.HuntID, Team: team},
			rest.NewHint{Clue: req.Clue, Hint: req.Detail}, client.WithKey(req.Key))
		if err != nil {
			return clustertest.Effect{}, err
		}
		return clustertest.Effect{Cost: hint.Cost, Score: hint.Score}, nil
	case clustertest.Skip:
		skip, err := client.Call(ctx, r.at(node, r.token(team)), rest.SkipClue,
			rest.TeamPath{Hunt: clustertest.HuntID, Team: team},
			rest.NewSkip{Clue: req.Clue}, client.WithKey(req.Key))
		if err != nil {
			return clustertest.Effect{}, err
		}
		return clustertest.Effect{Cost: skip.Cost, Score: skip.Score}, nil
	case clustertest.Buy:
		p, err := client.Call(ctx, r.at(node, r.token(team)), rest.BuyClue,
			rest.TeamPath{Hunt: clustertest.HuntID, Team: team},
			rest.NewPurchase{Clue: req.Clue}, client.WithKey(req.Key))
		if err != nil {
			return clustertest.Effect{}, err
		}
		return clustertest.Effect{Cost: int64(p.KeyCost), Keys: p.Keys}, nil
	case clustertest.Undo:
		_, err := client.Call(ctx, r.at(node, r.Admin), rest.UndoAdjustment,
			rest.UndoAdjustmentParams{Hunt: clustertest.HuntID, Team: team, Adjustment: strconv.Itoa(req.ID)},
			nil, client.WithKey(req.Key))
		return clustertest.Effect{}, err
	}
	in := rest.NewAdjustment{Kind: req.Detail, Clue: req.Clue, Reason: req.Key}
	if req.Value != 0 {
		in.Value = rest.IntValue(req.Value)
	}
	if req.At != 0 {
		in.At = &req.At
	}
	a, err := client.Call(ctx, r.at(node, r.Admin), rest.AdjustTeam,
		rest.TeamPath{Hunt: clustertest.HuntID, Team: team}, in, client.WithKey(req.Key))
	if err != nil {
		return clustertest.Effect{}, err
	}
	id, _ := strconv.Atoi(a.ID) // the checkers report an id of 0
	return clustertest.Effect{ID: id, Score: a.Score}, nil
}

// Timeline implements clustertest.Cluster.
func (r *remote) Timeline(ctx context.Context, node int, team fsm.TeamID) (out []clustertest.Entry, err error) {
	for p := (rest.TeamPage{Hunt: clustertest.HuntID, Team: team, PageSize: pageSize}); ; {
		page, err := client.Call(ctx, r.at(node, r.Admin), rest.GetTimeline, p, nil)
		if err != nil {
			return nil, err
		}
		for _, e := range page.Events {
			id, _ := strconv.Atoi(e.Adjustment) // 0 for other types of event
			detail := cmp.Or(e.Verdict, e.Hint, e.Kind)
			if detail != "" || e.Type == clustertest.Skip || e.Type == clustertest.Buy {
				entry := clustertest.Entry{
					Type: string(e.Type), Detail: detail, Clue: e.Clue, Reason: e.Reason, ID: id, At: e.At,
					Points: e.Points,
					Score:  e.Score,
				}
				if e.PlayedAt != nil {
					entry.PlayedAt = *e.PlayedAt
				}
				out = append(out, entry)
			}
		}
		if p.PageToken = page.NextPageToken; p.PageToken == "" {
			return out, nil
		}
	}
}
