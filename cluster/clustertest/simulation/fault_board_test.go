//go:build full

package simulation

import (
	"context"
	"time"

	"cairn/cluster/clustertest"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm/game/view"
)

// Board reads the partitions directly, as an organizer's strong read does.
func (w *faultWorld) Board(ctx context.Context, i int) (rows []clustertest.Row, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		page, _, err := n.Board(ctx, w.hunt, BoardQuery{Limit: maxPage - 1, Consistency: Strong})
		if err != nil {
			return err
		}
		for j := range page.Rows {
			rows = append(rows, historyRow(&page.Rows[j], page.Ranks[j]))
		}
		return nil
	})
	return rows, err
}

func (w *faultWorld) DefaultBoard(ctx context.Context, i int) ([]clustertest.Row, error) {
	rows, _, err := w.publicBoard(ctx, i, Default)
	return rows, err
}

func (w *faultWorld) StaleBoard(ctx context.Context, i int) ([]clustertest.Row, time.Duration, error) {
	rows, age, err := w.publicBoard(ctx, i, Stale)
	return rows, age, err
}

// publicBoard reads the board without a token, through the node's cache and the hunt's aggregator.
func (w *faultWorld) publicBoard(
	ctx context.Context, i int, c Consistency,
) (rows []clustertest.Row, age time.Duration, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		s, err := n.authorize(ctx, access.Request{Level: permission.Read, Hunt: w.hunt.ID, Consistency: c})
		if err != nil {
			return err
		}
		page, err := s.game.Standings.Leaderboard(ctx, s.Session, BoardQuery{Consistency: c})
		if err != nil {
			return err
		}
		age = time.Duration(s.Staleness())
		for _, r := range page.Rows {
			rows = append(rows, historyRow(r.Row, r.Rank))
		}
		return nil
	})
	return rows, age, err
}

func historyRow(r *view.Row, rank int) clustertest.Row {
	return clustertest.Row{Rank: rank, Team: r.Team, Score: r.Score, Solves: int(r.Solves), LastSolve: r.LastSolve}
}
