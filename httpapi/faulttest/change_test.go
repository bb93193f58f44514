package faulttest

import (
	"cmp"
	"context"
	"strconv"

	"cairn/cluster/simtest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Change implements simtest.Cluster.
func (r *remote) Change(ctx context.Context, node int, team fsm.TeamID, req simtest.Request) (simtest.Effect, error) {
	switch req.Type {
	case simtest.TakeHint:
		hint, err := r.at(node, r.Tokens[team]).TakeHint(ctx, simtest.HuntID, team, rest.NewHint{Clue: req.Clue, Hint: req.Detail}, req.Key)
		if err != nil {
			return simtest.Effect{}, err
		}
		return simtest.Effect{Cost: hint.Cost, Score: hint.Score}, nil
	case simtest.Skip:
		skip, err := r.at(node, r.Tokens[team]).Skip(ctx, simtest.HuntID, team, rest.NewSkip{Clue: req.Clue}, req.Key)
		if err != nil {
			return simtest.Effect{}, err
		}
		return simtest.Effect{Cost: skip.Cost, Score: skip.Score}, nil
	case simtest.Undo:
		_, err := r.at(node, r.Admin).UndoAdjustment(ctx, simtest.HuntID, team, strconv.Itoa(req.ID), "", req.Key)
		return simtest.Effect{}, err
	}
	in := rest.NewAdjustment{Kind: req.Detail, Clue: req.Clue, Reason: req.Key}
	if req.Value != 0 {
		in.Value = rest.IntValue(req.Value)
	}
	a, err := r.at(node, r.Admin).Adjust(ctx, simtest.HuntID, team, in, req.Key)
	if err != nil {
		return simtest.Effect{}, err
	}
	id, _ := strconv.Atoi(a.ID) // the checkers report an id of 0
	return simtest.Effect{ID: id, Score: a.Score}, nil
}

// Timeline implements simtest.Cluster.
func (r *remote) Timeline(ctx context.Context, node int, team fsm.TeamID) (out []simtest.Entry, err error) {
	for p := (client.Page{Size: pageSize}); ; {
		page, err := r.at(node, r.Admin).Timeline(ctx, simtest.HuntID, team, p)
		if err != nil {
			return nil, err
		}
		for _, e := range page.Events {
			id, _ := strconv.Atoi(e.Adjustment) // 0 for other types of event
			if detail := cmp.Or(e.Verdict, e.Hint, e.Kind); detail != "" || e.Type == simtest.Skip {
				out = append(out, simtest.Entry{
					Type: e.Type, Detail: detail, Clue: e.Clue, Reason: e.Reason, ID: id, At: e.At, Points: e.Points, Score: e.Score,
				})
			}
		}
		if p.Token = page.NextPageToken; p.Token == "" {
			return out, nil
		}
	}
}
