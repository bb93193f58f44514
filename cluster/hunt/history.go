package hunt

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Limits of a History.
const (
	MaxHistoryTeams  = 20
	MaxHistoryPoints = 200 // per team; a longer series is sampled evenly
)

// History is an immutable snapshot of the leading teams' scores over time.
type History struct {
	AsOf   fsm.Time
	Frozen bool
	Teams  []TeamHistory // in the order of the leaderboard
	rendered
}

// TeamHistory lists the changes of a team's score, oldest first.
type TeamHistory struct {
	Team   fsm.TeamID
	Name   string
	Points []ScorePoint
}

// ScorePoint is a team's score from a point in time on.
type ScorePoint = view.ScorePoint

type historyKey struct {
	incarnation fsm.Incarnation
	division    string
	visibility
}

// History returns the score history of the first MaxHistoryTeams teams of a
// division, or of all teams. It is cached like the leaderboard, and needs AccessRead.
func (s Standings) History(ctx context.Context, division string) (*History, error) {
	page, err := s.Leaderboard(ctx, BoardQuery{Division: division, Limit: MaxHistoryTeams})
	if err != nil {
		return nil, err
	}
	if len(page.Rows) == 0 { // a made-up division must not become a key of the cache
		return &History{AsOf: page.Board.AsOf, Frozen: page.Board.Frozen}, nil
	}
	store := s.store.under(page.Board.valuation)
	ref := s.ref // the fetch may outlive the session
	key := historyKey{ref.Incarnation, division, page.Board.visibility}
	holder := s.store.huntHolder(ref.ID)
	f, _, err := s.service.histories.get(ctx, holder, key, func(ctx context.Context) (*History, error) {
		out := &History{AsOf: page.Board.AsOf, Frozen: page.Board.Frozen, Teams: make([]TeamHistory, len(page.Rows))}
		var reads errgroup.Group
		for i, row := range page.Rows {
			reads.Go(func() error {
				points, err := store.scores(ctx, ref, row.Team)
				out.Teams[i] = TeamHistory{Team: row.Team, Name: row.Name, Points: points}
				return err
			})
		}
		return out, reads.Wait()
	})
	if err != nil {
		return nil, err
	}
	return f.value, nil
}

// scores returns the changes of a team's score.
func (s *Store) scores(ctx context.Context, h fsm.HuntRef, team fsm.TeamID) ([]ScorePoint, error) {
	points, _, err := query.Team(ctx, s.engine, s.scope(h), team, engine.Default,
		view.ListScores{Team: team, Limit: MaxHistoryPoints})
	if err != nil && fsm.KindOf(err) != fsm.NotFound { // the team may have been deleted since the leaderboard was read
		return nil, fmt.Errorf("read the scores of team %s: %w", team, err)
	}
	return points, nil
}
