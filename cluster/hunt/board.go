package hunt

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// BoardQuery selects a page of a leaderboard.
type BoardQuery struct {
	Division    string      // empty for all teams
	After       *view.Place // nil to start at the top
	Limit       int         // 0 for all rows, in which case After must be nil
	Unlisted    bool        // include the competing teams without a solve or a score
	Version     uint64      // the oldest hunt version whose ranking is acceptable
	Consistency engine.Consistency
}

// BoardPage is a page of a leaderboard with exact ranks.
type BoardPage struct {
	Rows    []view.Row
	Ranks   []int // parallel to Rows
	AsOf    fsm.Time
	More    bool   // more rows follow
	Version uint64 // the newest that a partition has installed

	Divisions []string // of all competing teams; see game.FirstDivisions
}

// Rank returns the rank of a leaderboard position: one plus the number of teams
// that are strictly better.
func (s *Store) Rank(
	ctx context.Context, h fsm.HuntRef, place view.Place, c engine.Consistency,
) (int, engine.Staleness, error) {
	counts, age, err := query.All(ctx, s.engine, s.scope(h), c, view.CountBetter{Place: place})
	rank := 1
	for _, n := range counts {
		rank += n
	}
	return rank, age, err
}

// List returns up to limit teams with ids greater than after, in order of id.
func (s *Store) Teams(
	ctx context.Context, h fsm.HuntRef, after fsm.TeamID, limit int, c engine.Consistency,
) ([]view.Team, engine.Staleness, error) {
	return s.searchTeams(ctx, h, "", after, limit, c)
}

func (s *Store) searchTeams(
	ctx context.Context, h fsm.HuntRef, search string, after fsm.TeamID, limit int, c engine.Consistency,
) ([]view.Team, engine.Staleness, error) {
	return paginate(limit, func(last *view.Team, limit int) ([]view.Team, engine.Staleness, error) {
		if last != nil {
			after = last.ID
		}
		lists, age, err := query.All(ctx, s.engine, s.scope(h), c,
			view.ListTeams{Search: search, After: after, Limit: limit})
		teams := slices.Concat(lists...)
		slices.SortFunc(teams, func(a, b view.Team) int { return cmp.Compare(a.ID, b.ID) })
		teams = teams[:min(limit, len(teams))]
		for i := range teams {
			s.decryptJoinCode(&teams[i])
		}
		return teams, age, err
	})
}

// Board merges the partitions' pages into one page with exact ranks; see
// game.Page. Rank keys of different hunt versions are not comparable, so it
// retries while an edit is being installed. A stale read does not wait.
func (s *Store) Board(ctx context.Context, h fsm.HuntRef, q BoardQuery) (*BoardPage, engine.Staleness, error) {
	read := s.readPages
	limit := q.Limit
	if limit == 0 {
		read = s.scanPages
		limit = math.MaxInt
	}
	for attempt := 0; ; attempt++ {
		pages, age, err := read(ctx, h, q)
		if err != nil {
			return nil, 0, err
		}
		if q.Consistency == engine.Stale || oneVersion(pages, q.Version) {
			return merge(pages, q.After, limit), age, nil
		}
		if !delay.Backoff(ctx, attempt) {
			return nil, 0, fsm.Errorf(fsm.Unavailable,
				"an edit of the hunt has not reached all partitions yet; try again")
		}
	}
}

// oneVersion reports whether all nonempty pages have the same hunt version, and
// that version is at least oldest.
func oneVersion(pages []view.Page, oldest uint64) bool {
	var version uint64
	for _, p := range pages {
		if p.Total == 0 {
			continue
		}
		version = cmp.Or(version, p.Version)
		if p.Version != version || version < oldest {
			return false
		}
	}
	return true
}

// readPages reads each partition's page, with one extra row to detect a next page.
func (s *Store) readPages(ctx context.Context, h fsm.HuntRef, q BoardQuery) ([]view.Page, engine.Staleness, error) {
	pages, age, err := query.All(ctx, s.engine, s.scope(h), q.Consistency,
		view.GetBoard{Division: q.Division, After: q.After, Limit: q.Limit + 1, Unlisted: q.Unlisted})
	return slices.Concat(pages...), age, err
}

// scanPages reads every listed team. It scans by team id, because a team that
// scores between two reads could move past a cursor by rank and be missed.
func (s *Store) scanPages(ctx context.Context, h fsm.HuntRef, q BoardQuery) ([]view.Page, engine.Staleness, error) {
	pages, age, err := engine.Gather(ctx, s.engine, h.ID,
		q.Consistency, func(read engine.ReadFunc) (pages []view.Page, _ error) {
			for after := fsm.TeamID(""); ; {
				scan, _, err := query.Read(read, s.scope(h),
					view.ScanBoard{Unlisted: q.Unlisted, After: after, Limit: view.MaxPage})
				if q.Division != "" {
					scan.Rows = slices.DeleteFunc(scan.Rows, func(r view.Row) bool {
						return r.Division != q.Division
					})
				}
				pages = append(pages, scan.Page)
				after = scan.Next
				if err != nil || after == "" {
					return pages, err
				}
			}
		})
	return slices.Concat(pages...), age, err
}

// merge combines the partitions' pages for one cursor.
func merge(pages []view.Page, after *view.Place, limit int) *BoardPage {
	out := &BoardPage{}
	before := 0
	better := 0
	for _, p := range pages {
		out.Rows = append(out.Rows, p.Rows...)
		out.AsOf = max(out.AsOf, p.AsOf)
		out.Version = max(out.Version, p.Version)
		before += p.Before
		better += p.Better
		out.Divisions = append(out.Divisions, p.Divisions...)
	}
	out.Divisions = view.FirstDivisions(out.Divisions)
	slices.SortFunc(out.Rows, func(a, b view.Row) int { return a.Compare(b.Place) })
	out.More = len(out.Rows) > limit
	if out.More {
		out.Rows = out.Rows[:limit]
	}
	for i, row := range out.Rows {
		switch {
		case i > 0 && row.Key == out.Rows[i-1].Key:
			out.Ranks = append(out.Ranks, out.Ranks[i-1])
		case i == 0 && after != nil && row.Key == after.Key:
			out.Ranks = append(out.Ranks, better+1)
		default:
			out.Ranks = append(out.Ranks, before+i+1)
		}
	}
	return out
}

// Stats sums a hunt's counters over all partitions. Clues are in document order,
// followed by removed clues in order of id.
func (s *Store) Stats(
	ctx context.Context, ref fsm.HuntRef, c engine.Consistency,
) (*view.Stats, engine.Staleness, error) {
	parts, age, err := query.All(ctx, s.engine, view.Scope{Hunt: ref}, c, view.GetStats{})
	if err != nil {
		return nil, 0, err
	}
	h, err := s.load(ctx, ref)
	if err != nil {
		return nil, 0, err
	}
	var total view.Stats
	clues := map[fsm.ClueID]view.ClueStats{}
	for _, part := range parts {
		total.Registered += part.Registered
		total.Teams += part.Teams
		for verdict, n := range part.Submissions {
			total.Submissions[verdict] += n
		}
		for _, clue := range part.Clues {
			clues[clue.ID] = addClue(clues[clue.ID], clue)
		}
	}
	for i := range h.Document.Clues {
		id := h.Document.Clues[i].ID
		clue := clues[id]
		clue.ID = id // the clue may have no submissions
		total.Clues = append(total.Clues, clue)
		delete(clues, id)
	}
	for _, id := range slices.Sorted(maps.Keys(clues)) {
		total.Clues = append(total.Clues, clues[id])
	}
	return &total, age, nil
}

// addClue sums two partitions' counters for a clue and keeps the earlier first
// solve. Ties go to the lower team id.
func addClue(a, b view.ClueStats) view.ClueStats {
	b.Solved += a.Solved
	b.Ranked += a.Ranked
	b.Attempts += a.Attempts
	earlier := a.FirstSolve < b.FirstSolve || a.FirstSolve == b.FirstSolve && a.FirstTeam < b.FirstTeam
	if a.FirstSolve != 0 && (b.FirstSolve == 0 || earlier) {
		b.FirstSolve = a.FirstSolve
		b.FirstTeam = a.FirstTeam
	}
	return b
}
