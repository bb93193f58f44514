package standings

import (
	"context"
	"fmt"
	"slices"
	"time"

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

// historyWait is how long a request that has the leaderboard waits for the scores of its teams.
const historyWait = 2 * time.Second

// History is an immutable snapshot of the leading teams' scores over time.
type History struct {
	AsOf   fsm.Time      `cbor:"1,keyasint,omitempty"`
	Frozen bool          `cbor:"2,keyasint,omitempty"`
	Teams  []TeamHistory `cbor:"3,keyasint,omitempty"` // in the order of the leaderboard

	Approximate bool `cbor:"-"` // see approximateHistory
	rendered    `cbor:"-"`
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
// selection. It is cached for a RefreshInterval, and needs permission.Read. It is available whenever the leaderboard
// is, but may then be Approximate.
func (s *Service) History(ctx context.Context, session *access.Session, of Selection) (*History, error) {
	q := BoardQuery{Division: of.Division, Category: of.Category, Limit: MaxHistoryTeams}
	q.maxAge = s.RefreshInterval(session.Ref())
	page, err := s.Leaderboard(ctx, session, q)
	if err != nil {
		return nil, err
	}

	// The caller chooses the division, and must not be able to fill the cache with names that no team has.
	if len(page.Rows) == 0 {
		return &History{AsOf: page.Board.AsOf, Frozen: page.Board.Frozen}, nil
	}

	// On saturated nodes, the leaderboard may have taken most of the request's time. The read of the scores goes on
	// after this wait, for later requests.
	wait := historyWait
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline)/2)
	}
	short, cancel := context.WithTimeout(ctx, wait)
	defer cancel()

	visible := page.Board.Visibility
	args := historyArgs{of.Division, visible.Cutoff, visible.Frozen, of.Category}
	history, err := s.histories.Get(short, session.Hunt(), args)
	if !call.Unconfirmed(err) {
		return history, err
	}

	if known, ok := page.Board.approximate.Load(of); ok {
		return known.(*History), nil
	}
	last, err := s.histories.Last(session.Hunt(), args)
	if err != nil {
		return nil, err
	}
	history = approximateHistory(page, last.Teams)
	page.Board.approximate.Store(of, history)
	page.Board.Count(history.size())
	return history, nil
}

// approximateHistory returns the history of a page's teams without a read. A team has its points in an earlier history,
// if any, and then one step to the score of its row. Teams, names, order and final scores are thus those of the page.
func approximateHistory(page *LeaderboardPage, earlier []TeamHistory) *History {
	asOf := page.Board.AsOf
	out := &History{AsOf: asOf, Frozen: page.Board.Frozen, Approximate: true}
	for _, row := range page.Rows {
		var points []view.ScorePoint
		if i := slices.IndexFunc(earlier, func(t TeamHistory) bool { return t.Team == row.Team }); i >= 0 {
			points = slices.DeleteFunc(earlier[i].Points, func(p view.ScorePoint) bool { return p.At > asOf })
			points = points[:min(len(points), MaxHistoryPoints-1)]
		}

		var score int64
		if len(points) > 0 {
			score = points[len(points)-1].Score
		}
		if score != row.Score {
			points = append(points, view.ScorePoint{At: asOf, Score: row.Score})
		}
		out.Teams = append(out.Teams, TeamHistory{Team: row.Team, Name: row.Name, Points: points})
	}
	return out
}

// size estimates the memory of the history, in bytes.
func (h *History) size() (bytes int) {
	for _, team := range h.Teams {
		bytes += selectionBytes + len(team.Points)*scorePointBytes
	}
	return bytes
}

// readHistory computes a history on the aggregator. It keeps the result with the leaderboard, so it reads the
// teams' scores again only after that has changed.
func (s *Service) readHistory(ctx context.Context, h *compiled.Hunt, args historyArgs) (*History, error) {
	current, _, err := s.snapshots.getWithin(ctx, h, args.Cutoff, engine.Default, s.RefreshInterval(h.Ref()))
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
	board.Count(out.size())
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
