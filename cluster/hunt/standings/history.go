package standings

import (
	"context"
	"fmt"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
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
	AsOf     fsm.Time      `cbor:"1,keyasint,omitempty"`
	Frozen   bool          `cbor:"2,keyasint,omitempty"`
	Teams    []TeamHistory `cbor:"3,keyasint,omitempty"` // in the order of the leaderboard
	rendered `cbor:"-"`
}

// TeamHistory lists the changes of a team's score, oldest first.
type TeamHistory struct {
	Team   fsm.TeamID        `cbor:"1,keyasint,omitempty"`
	Name   string            `cbor:"2,keyasint,omitempty"`
	Points []view.ScorePoint `cbor:"3,keyasint,omitempty"`
}

type historyArgs struct {
	Division string   `cbor:"1,keyasint,omitempty"`
	Cutoff   fsm.Time `cbor:"2,keyasint,omitempty"`
	Frozen   bool     `cbor:"3,keyasint,omitempty"`
	Category string   `cbor:"120,keyasint,omitempty"`
}

// History returns the score history of the first MaxHistoryTeams teams of a
// selection. It is cached like the leaderboard, and needs permission.Read.
func (s *Service) History(ctx context.Context, session *access.Session, of Selection) (*History, error) {
	q := BoardQuery{Division: of.Division, Category: of.Category, Limit: MaxHistoryTeams}
	page, err := s.Leaderboard(ctx, session, q)
	if err != nil {
		return nil, err
	}

	// The caller chooses the division, and must not be able to fill the cache with names that no team has.
	if len(page.Rows) == 0 {
		return &History{AsOf: page.Board.AsOf, Frozen: page.Board.Frozen}, nil
	}

	visible := page.Board.Visibility
	return s.histories.Get(ctx, session.Hunt(), historyArgs{of.Division, visible.Cutoff, visible.Frozen, of.Category})
}

// readHistory computes a history on the aggregator. It keeps the result with the leaderboard, so it reads the
// teams' scores again only after that has changed.
func (s *Service) readHistory(ctx context.Context, h *compiled.Hunt, args historyArgs) (*History, error) {
	current, _, err := s.snapshots.get(ctx, h, args.Cutoff, engine.Default)
	if err != nil {
		return nil, err
	}
	of := Selection{args.Division, args.Category}
	board := current.Value.board(boardKey{frozen: args.Frozen}, args.Cutoff)
	if known, ok := board.histories.Load(of); ok {
		return known.(*History), nil
	}

	rows := board.page(BoardQuery{Division: of.Division, Category: of.Category, Limit: MaxHistoryTeams}).Rows
	out := &History{AsOf: board.AsOf, Frozen: board.Frozen, Teams: make([]TeamHistory, len(rows))}
	scope := current.Value.values.Scope(h.Ref())
	var reads engine.Group
	for i, row := range rows {
		reads.Go(ctx, func() error {
			points, err := readScores(ctx, s.engine, scope, row.Team)
			out.Teams[i] = TeamHistory{Team: row.Team, Name: row.Name, Points: points}
			return err
		})
	}
	if err := reads.Wait(ctx); err != nil {
		return nil, err
	}

	board.histories.Store(of, out)
	for _, team := range out.Teams {
		board.Count(selectionBytes + len(team.Points)*scorePointBytes)
	}
	return out, nil
}

// readScores returns the changes of a team's score.
func readScores(ctx context.Context, e engine.Engine, scope view.Scope, team fsm.TeamID) ([]view.ScorePoint, error) {
	points, _, err := call.ReadTeam(ctx, e, scope, team, engine.Default,
		view.ListScores{Team: team, Limit: MaxHistoryPoints})
	if err != nil && fsm.KindOf(err) != fsm.NotFound { // the team may have been deleted since the leaderboard was read
		return nil, fmt.Errorf("read the scores of team %s: %w", team, err)
	}
	return points, nil
}
