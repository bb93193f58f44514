package standings

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// BoardQuery selects a page of a leaderboard.
type BoardQuery struct {
	Division    string      // empty for all teams
	Category    string      // likewise. ReadBoard ignores it, because partitions have no index of categories
	After       *view.Place // nil to start at the top
	Limit       int         // 0 for all rows, in which case After must be nil
	Unlisted    bool        // include the competing teams without a solve or a score
	Version     uint64      // the oldest hunt version whose ranking is acceptable
	Consistency engine.Consistency

	maxAge time.Duration // of cached standings, if it is longer than cache.MaxAge
}

// BoardPage is a page of a leaderboard with exact ranks.
type BoardPage struct {
	Rows    []view.Row
	Ranks   []int // parallel to Rows
	AsOf    fsm.Time
	More    bool   // more rows follow
	Version uint64 // the newest that a partition has installed

	Divisions []string // of all competing teams; see view.FirstDivisions
}

// ReadRank returns the rank of a leaderboard position: one plus the number of teams
// that are strictly better, or 0 if the position has none.
func ReadRank(
	ctx context.Context, e engine.Engine, scope view.Scope, place view.Place, c engine.Consistency,
) (int, engine.Staleness, error) {
	scope.Now = e.Metadata().Now()
	counts, age, err := call.ReadAll(ctx, e, scope, c, view.CountBetter{Place: place})
	better := 0
	for _, n := range counts {
		better += n
	}
	return place.Key.Rank(better), age, err
}

// ReadBoard merges the partitions' pages into one page with exact ranks; see
// view.Page. Rank keys of different hunt versions are not comparable, so it
// retries while an edit is being installed. A stale read does not wait.
func ReadBoard(
	ctx context.Context, e engine.Engine, scope view.Scope, q BoardQuery,
) (*BoardPage, engine.Staleness, error) {
	scope.Now = e.Metadata().Now()
	read := readPages
	limit := q.Limit
	if limit == 0 {
		read = scanPages
		limit = math.MaxInt
	}

	for attempt := 0; ; attempt++ {
		pages, age, err := read(ctx, e, scope, q)
		if err != nil {
			return nil, 0, err
		}
		if q.Consistency == engine.Stale || oneVersion(pages, q.Version) {
			return merge(pages, q.After, limit), age, nil
		}
		if !delay.Backoff(ctx, attempt) {
			return nil, 0, errMixedVersions
		}
	}
}

var errMixedVersions = fsm.Errorf(fsm.Unavailable, "an edit of the hunt has not reached all partitions yet; try again")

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
func readPages(
	ctx context.Context, e engine.Engine, scope view.Scope, q BoardQuery,
) ([]view.Page, engine.Staleness, error) {
	pages, age, err := call.ReadAll(ctx, e, scope, q.Consistency,
		view.GetBoard{Division: q.Division, After: q.After, Limit: q.Limit + 1, Unlisted: q.Unlisted})
	return slices.Concat(pages...), age, err
}

// scanPages reads every listed team. It scans by team id, because a team that
// scores between two reads could move past a cursor by rank and be missed.
func scanPages(
	ctx context.Context, e engine.Engine, scope view.Scope, q BoardQuery,
) ([]view.Page, engine.Staleness, error) {
	scanPartition := func(read engine.ReadFunc) (pages []view.Page, _ error) {
		for after := fsm.TeamID(""); ; {
			scan, _, err := call.Read(read, scope,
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
	}

	pages, age, err := engine.Gather(ctx, e, scope.Hunt, q.Consistency, scanPartition)
	return slices.Concat(pages...), age, err
}

// merge combines the partitions' pages for one cursor.
func merge(pages []view.Page, after *view.Place, limit int) *BoardPage {
	out := &BoardPage{}
	before := 0 // rows at or before the cursor
	better := 0 // rows whose key is strictly better than the cursor's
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
			// Tied teams share a rank.
			out.Ranks = append(out.Ranks, out.Ranks[i-1])
		case i == 0 && after != nil && row.Key == after.Key:
			// The tie began on an earlier page, so this row's position does not give its rank.
			out.Ranks = append(out.Ranks, row.Key.Rank(better))
		default:
			out.Ranks = append(out.Ranks, row.Key.Rank(before+i))
		}
	}
	return out
}
