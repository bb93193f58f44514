package game

import (
	"context"
	"fmt"
	"math"
	"slices"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/engine"
	"cairn/fsm"
	fsmgame "cairn/fsm/game"
)

// Limits of a History.
const (
	MaxHistoryTeams  = 20
	MaxHistoryPoints = 200 // per team; a longer series is sampled evenly
)

// Limits of the cache of teams' series.
const (
	maxSeries      = 4096
	maxSeriesBytes = 16 << 20
)

// History is an immutable snapshot of the leading teams' scores over time.
type History struct {
	AsOf  fsm.Time
	Teams []TeamHistory // in the order of the leaderboard
	rendered
}

// TeamHistory lists the changes of a team's score, oldest first.
type TeamHistory struct {
	Team   fsm.TeamID
	Name   string
	Points []ScorePoint
}

// ScorePoint is a team's score from a point in time on.
type ScorePoint struct {
	At    fsm.Time
	Score int64
}

type historyKey struct {
	incarnation fsm.Incarnation
	division    string
}

// History returns the score history of the first MaxHistoryTeams teams of a
// division, or of all teams. It is cached like the leaderboard, and needs AccessRead.
func (s Standings) History(ctx context.Context, division string) (*History, error) {
	page, err := s.Leaderboard(ctx, BoardQuery{Division: division, Limit: MaxHistoryTeams})
	if err != nil {
		return nil, err
	}
	if len(page.Rows) == 0 { // a made-up division must not become a key of the cache
		return &History{AsOf: page.Board.AsOf}, nil
	}
	service, h := s.service, s.hunt // the fetch may outlive the session
	f, _, err := service.histories.get(ctx, historyKey{h.Incarnation, division}, func(ctx context.Context) (*History, error) {
		out := &History{AsOf: page.Board.AsOf, Teams: make([]TeamHistory, len(page.Rows))}
		var reads errgroup.Group
		for i, row := range page.Rows {
			reads.Go(func() error {
				points, err := service.scores(ctx, h, row.Team)
				out.Teams[i] = TeamHistory{Team: row.Team, Name: row.Name, Points: sample(points, MaxHistoryPoints)}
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

// seriesKey includes the version because an edit can change past late penalties.
type seriesKey struct {
	incarnation fsm.Incarnation
	version     uint64
	team        fsm.TeamID
}

// series holds the changes of a team's score in its first entries. It is immutable.
type series struct {
	entries uint32
	points  []ScorePoint
}

func newSeriesCache() *sizedLRU[seriesKey, series] {
	return newSizedLRU[seriesKey](maxSeries, maxSeriesBytes, func(s series) int { return 16 * len(s.points) })
}

// scores returns the changes of a team's score. It reads only the entries that are
// not cached, because a timeline can hold thousands of wrong guesses.
func (s *Service) scores(ctx context.Context, h *Hunt, team fsm.TeamID) ([]ScorePoint, error) {
	key := seriesKey{h.Incarnation, h.Version, team}
	known, _ := s.series.get(key)
	entries, _, err := s.Store.Timeline(ctx, h.Ref(), team, max(known.entries, 1)-1, math.MaxInt, engine.Default)
	// The last cached entry is read again, because a new time limit changes past late penalties.
	if err == nil && known.entries > 0 && (len(entries) == 0 || entries[0].Score != known.last().Score) {
		known = series{}
		entries, _, err = s.Store.Timeline(ctx, h.Ref(), team, 0, math.MaxInt, engine.Default)
	}
	if err != nil {
		return nil, fmt.Errorf("read the timeline of team %s: %w", team, err)
	}
	known = known.extend(entries)
	s.series.put(key, known, func(series) bool { return false })
	return known.points, nil
}

func (s series) last() (p ScorePoint) {
	if n := len(s.points); n > 0 {
		p = s.points[n-1]
	}
	return p
}

func (s series) extend(entries []fsmgame.Entry) series {
	s.points = slices.Clip(s.points)
	last := s.last()
	for i := range entries {
		e := &entries[i]
		if s.entries = e.Seq; e.Score != last.Score {
			last = ScorePoint{At: max(e.At, last.At), Score: e.Score} // an import may predate a change of the profile
			s.points = append(s.points, last)
		}
	}
	return s
}

// sample returns at most n evenly spaced points, including the first and the last.
func sample(points []ScorePoint, n int) []ScorePoint {
	if len(points) <= n {
		return points
	}
	out := make([]ScorePoint, n)
	for i := range out {
		out[i] = points[i*(len(points)-1)/(n-1)]
	}
	return out
}
