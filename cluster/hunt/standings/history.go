package standings

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/catalog"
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
	Points []view.ScorePoint
}

type historyKey struct {
	incarnation fsm.Incarnation
	division    string
	catalog.Visibility
}

// History returns the score history of the first MaxHistoryTeams teams of a
// division, or of all teams. It is cached like the leaderboard, and needs access.Read.
func (s *Service) History(ctx context.Context, session *access.Session, division string) (*History, error) {
	page, err := s.Leaderboard(ctx, session, BoardQuery{Division: division, Limit: MaxHistoryTeams})
	if err != nil {
		return nil, err
	}
	if len(page.Rows) == 0 { // a made-up division must not become a key of the cache
		return &History{AsOf: page.Board.AsOf, Frozen: page.Board.Frozen}, nil
	}
	ref := session.Ref() // the fetch may outlive the session
	scope := view.Scope{Hunt: ref, Valuation: page.Board.valuation}
	key := historyKey{ref.Incarnation, division, page.Board.Visibility}
	holder := s.catalog.Holder(ref.ID)
	f, _, err := s.histories.Get(ctx, holder, key, func(ctx context.Context) (*History, error) {
		out := &History{AsOf: page.Board.AsOf, Frozen: page.Board.Frozen, Teams: make([]TeamHistory, len(page.Rows))}
		var reads errgroup.Group
		for i, row := range page.Rows {
			reads.Go(func() error {
				points, err := readScores(ctx, s.engine, scope, row.Team)
				out.Teams[i] = TeamHistory{Team: row.Team, Name: row.Name, Points: points}
				return err
			})
		}
		return out, reads.Wait()
	})
	if err != nil {
		return nil, err
	}
	return f.Value, nil
}

// readScores returns the changes of a team's score.
func readScores(ctx context.Context, e engine.Engine, scope view.Scope, team fsm.TeamID) ([]view.ScorePoint, error) {
	points, _, err := query.Team(ctx, e, scope, team, engine.Default,
		view.ListScores{Team: team, Limit: MaxHistoryPoints})
	if err != nil && fsm.KindOf(err) != fsm.NotFound { // the team may have been deleted since the leaderboard was read
		return nil, fmt.Errorf("read the scores of team %s: %w", team, err)
	}
	return points, nil
}
