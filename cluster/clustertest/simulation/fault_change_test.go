//go:build full

package simulation

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Change implements clustertest.Cluster.
func (w *faultWorld) Change(
	ctx context.Context, i int, team fsm.TeamID, r clustertest.Request,
) (out clustertest.Effect, err error) {
	e := partition.Envelope{Hunt: w.hunt.ID, Incarnation: w.hunt.Incarnation, Team: team, Key: r.Key}
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		switch r.Type {
		case clustertest.TakeHint:
			hint, _, err := call.Propose[view.HintResult](ctx, n.engine(), admission.Player, &game.TakeHint{
				Envelope: e, Clue: r.Clue, Hint: r.Detail,
			})
			if err == nil {
				out = clustertest.Effect{Cost: hint.Cost, Score: hint.Score}
			}
			return err
		case clustertest.Skip:
			skip, _, err := call.Propose[view.SkipResult](ctx, n.engine(), admission.Player,
				&game.SkipClue{Envelope: e, Clue: r.Clue})
			if err == nil {
				out = clustertest.Effect{Cost: skip.Cost, Score: skip.Score}
			}
			return err
		case clustertest.Buy:
			p, _, err := call.Propose[view.Purchase](ctx, n.engine(), admission.Player,
				&game.BuyClue{Envelope: e, Clue: r.Clue})
			if err == nil {
				out = clustertest.Effect{Cost: int64(p.KeyCost), Keys: p.Keys}
			}
			return err
		case clustertest.Undo:
			_, _, err := call.Propose[view.Adjustment](ctx, n.engine(), admission.Operator,
				&game.Undo{Envelope: e, ID: uint32(r.ID)})
			return err
		}
		kind, _ := view.ParseAdjustmentKind(r.Detail)
		a, _, err := call.Propose[view.Adjustment](ctx, n.engine(), admission.Operator, &game.Adjust{
			Envelope: e, Kind: kind, Clue: r.Clue, Value: r.Value, Reason: r.Key, At: r.At,
		})
		if err == nil {
			out = clustertest.Effect{ID: int(a.ID), Score: a.Score}
		}
		return err
	})
	return out, err
}

// Timeline implements clustertest.Cluster.
func (w *faultWorld) Timeline(ctx context.Context, i int, team fsm.TeamID) (out []clustertest.Entry, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		entries, _, err := n.Timeline(ctx, w.hunt, team, 0, partition.MaxRecords, Default)
		for _, e := range entries {
			entry := clustertest.Entry{
				Type: string(e.Type), Detail: e.Detail, Clue: e.Clue, ID: int(e.Adjustment), At: e.At, Points: e.Points,
				Score: e.Score, PlayedAt: e.PlayedAt,
			}
			if e.Type == clustertest.Adjust {
				entry.Reason = e.Text
			}
			if e.Detail != "" || e.Type == clustertest.Skip || e.Type == clustertest.Buy { // not of the profile
				out = append(out, entry)
			}
		}
		return err
	})
	return out, err
}

// result converts a submission for the history.
func result(s *view.Submission) clustertest.Result {
	return clustertest.Result{
		Number: int(s.Number), Key: s.Key, Clue: s.Clue, Verdict: s.Verdict.String(), At: s.At, Version: s.Version,
		Points: s.Points, Score: s.Score, Solves: int(s.Solves), Attempts: int(s.Attempts), Replayed: s.Replayed,
	}
}
