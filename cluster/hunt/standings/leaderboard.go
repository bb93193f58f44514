package standings

import (
	"context"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// topRows is the length of the cached head of a leaderboard. A page that lies
// within it does not need a scan of all teams.
const topRows = 100

// boardKey identifies a cached leaderboard. A hunt has at most sixteen, from which
// pages of every size, division and position are cut.
type boardKey struct {
	incarnation fsm.Incarnation
	ranking     string
	whole       bool // all rows, rather than topRows
	stale       bool
	unlisted    bool // see BoardQuery
	catalog.Visibility
}

// Leaderboard is an immutable snapshot of a hunt's ranking.
type Leaderboard struct {
	AsOf       fsm.Time
	Frozen     bool
	Divisions  []string
	Version    uint64 // see BoardPage
	Visibility catalog.Visibility
	Number     uint64 // of a cached leaderboard, in the order in which this node began to compute them

	valuation *view.Valuation
	index     func() map[fsm.TeamID]int // of each team in Rows; built on first use
	rows      map[string][]RankedRow    // by division; "" has all
	more      bool                      // the partitions have further rows
	age       engine.Staleness
	rendered
}

// rendered lets an adapter keep its encoded form of a cached value, so that both expire together.
type rendered struct {
	once      sync.Once
	rendering any
}

// Rendering returns the result of the first build that it was given.
func (r *rendered) Rendering(build func() any) any {
	r.once.Do(func() { r.rendering = build() })
	return r.rendering
}

// RankedRow is a row with its rank in a division, or overall.
type RankedRow struct {
	*view.Row
	Rank  int
	Index int // in Leaderboard.Rows
}

// Rows returns the rows of all divisions.
func (b *Leaderboard) Rows() []RankedRow { return b.rows[""] }

// Equal reports whether two leaderboards look the same, and are of the same version of the hunt.
func (b *Leaderboard) Equal(o *Leaderboard) bool {
	return b.AsOf == o.AsOf && b.Visibility == o.Visibility && b.Version == o.Version && b.more == o.more &&
		slices.Equal(b.Divisions, o.Divisions) && slices.EqualFunc(b.Rows(), o.Rows(), func(x, y RankedRow) bool {
		return *x.Row == *y.Row
	})
}

// CacheResult says how a page relates to the leaderboard cache.
type CacheResult uint8

const (
	CacheBypassed CacheResult = iota
	CacheHit                  // cached, or being fetched for another request
	CacheMiss
)

// LeaderboardPage is a range of a Leaderboard's rows.
type LeaderboardPage struct {
	Board *Leaderboard
	Rows  []RankedRow
	Start int  // the position of Rows in their division, within Board
	Whole bool // Rows are all that Board has of the division
	More  bool // more rows follow
	Cache CacheResult
}

// Ranking identifies the meaning of the hunt's rank keys; a cursor is valid only
// under the ranking that issued it. With fresh set, it includes every acknowledged
// edit. It needs access.Read.
func (s *Service) Ranking(ctx context.Context, session *access.Session, fresh bool) (string, error) {
	if err := session.RequireReader(); err != nil {
		return "", err
	}
	if fresh {
		if err := session.Refresh(ctx); err != nil {
			return "", err
		}
		if err := session.AuthorizeReader(ctx); err != nil {
			return "", err
		}
	}
	return rankingOf(session.Hunt().Document), nil
}

func rankingOf(doc *document.Document) string {
	return strings.Join(doc.Ranking, ",") + " " + string(doc.FinishClue)
}

// Leaderboard returns a page of the leaderboard; the session sets q.Version. Only
// an organizer's strong read bypasses the cache, and only an authenticated caller
// may read strongly. It needs access.Read.
func (s *Service) Leaderboard(ctx context.Context, session *access.Session, q BoardQuery) (*LeaderboardPage, error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}
	if q.Consistency == engine.Strong {
		if session.Who() == nil {
			return nil, fsm.Errorf(fsm.Unauthenticated,
				"consistency=strong needs a token; without it the leaderboard is at most 1 s old")
		}
		if err := session.CheckToken(ctx, engine.Default); err != nil {
			return nil, err
		}
		if err := session.Refresh(ctx); err != nil {
			return nil, err
		}
		if session.Organizes() {
			b, err := s.computeBoard(ctx, session.Hunt(), session.Visibility(), q)
			if err != nil {
				return nil, err
			}
			return &LeaderboardPage{Board: b, Rows: b.Rows(), Whole: true, More: b.more}, nil
		}
	}
	if session.Who().IsTeam() && catalog.IsDraft(&session.Hunt().Hunt) {
		q.Unlisted = false // a stranger may have registered, and must not read the list of teams
	}
	top := q.Division == "" && q.After == nil && 0 < q.Limit && q.Limit <= topRows
	b, result, err := s.cachedBoard(ctx, session, boardKey{whole: !top, unlisted: q.Unlisted}, q.Consistency)
	if err != nil {
		return nil, err
	}
	rows := b.rows[q.Division]
	start := 0
	end := len(rows)
	if q.After != nil {
		start = sort.Search(len(rows), func(i int) bool { return q.After.Less(rows[i].Place) })
	}
	if q.Limit > 0 {
		end = min(end, start+q.Limit)
	}
	return &LeaderboardPage{
		Board: b, Rows: rows[start:end], Start: start, Whole: end-start == len(rows), More: b.more || end < len(rows),
		Cache: result,
	}, nil
}

// cachedBoard returns the hunt's cached leaderboard. A strong read waits for the
// next fetch: anyone may be able to register a team, so a team's token must not be
// enough to trigger a read of all partitions.
func (s *Service) cachedBoard(
	ctx context.Context, session *access.Session, key boardKey, c engine.Consistency,
) (*Leaderboard, CacheResult, error) {
	key.incarnation = session.Ref().Incarnation
	key.ranking = rankingOf(session.Hunt().Document)
	key.stale = c == engine.Stale
	key.Visibility = session.Visibility()
	if c == engine.Strong {
		if err := s.boards.AwaitExpiry(ctx, key); err != nil {
			return nil, 0, err
		}
	}
	f, hit, err := s.fetchBoard(ctx, session.Hunt(), key)
	if err != nil {
		return nil, 0, err
	}
	if f.Value.Version > session.Hunt().Version && c != engine.Stale { // this node's catalog may lack a freeze
		if err := session.Refresh(ctx); err != nil {
			return nil, 0, err
		}
		if key.Visibility != session.Visibility() {
			return s.cachedBoard(ctx, session, key, c)
		}
	}
	session.Observe(f.Value.age + engine.Staleness(time.Since(f.Began).Truncate(time.Millisecond)))
	if hit {
		return f.Value, CacheHit, nil
	}
	return f.Value, CacheMiss, nil
}

// fetchBoard returns the leaderboard that is cached under key, and computes it if there is none.
func (s *Service) fetchBoard(
	ctx context.Context, h *catalog.Hunt, key boardKey,
) (f *cache.Fetched[*Leaderboard], hit bool, err error) {
	return s.boards.Get(ctx, s.catalog.Holder(h.ID), key, func(ctx context.Context) (*Leaderboard, error) {
		q := BoardQuery{Unlisted: key.unlisted}
		if key.stale {
			q.Consistency = engine.Stale
		}
		if !key.whole {
			q.Limit = topRows
		}
		number := s.computations.Add(1)
		b, err := s.computeBoard(ctx, h, key.Visibility, q)
		if err == nil {
			b.Number = number
		}
		return b, err
	})
}

// BoardComputations returns how many leaderboards have been computed for the cache.
func (s *Service) BoardComputations() uint64 { return s.computations.Load() }

// computeBoard reads a page from the partitions, under values that it reads first, and ranks its
// rows within each division. It sets q.Version.
func (s *Service) computeBoard(
	ctx context.Context, h *catalog.Hunt, visible catalog.Visibility, q BoardQuery,
) (*Leaderboard, error) {
	valuation, err := s.values.valuation(ctx, h, visible.Cutoff, q.Consistency)
	if err != nil {
		return nil, err
	}
	q.Version = h.Version
	page, age, err := ReadBoard(ctx, s.engine, view.Scope{Hunt: h.Ref(), Valuation: valuation}, q)
	if err != nil {
		return nil, err
	}
	b := &Leaderboard{
		AsOf: page.AsOf, Frozen: visible.Frozen, Divisions: page.Divisions, Version: page.Version, valuation: valuation,
		Visibility: visible, age: age, more: page.More,
		rows: map[string][]RankedRow{"": make([]RankedRow, 0, len(page.Rows))},
	}
	b.index = sync.OnceValue(func() map[fsm.TeamID]int {
		index := make(map[fsm.TeamID]int, len(page.Rows))
		for i := range page.Rows {
			index[page.Rows[i].Team] = i
		}
		return index
	})
	for i := range page.Rows {
		row := RankedRow{Row: &page.Rows[i], Rank: page.Ranks[i], Index: i}
		b.rows[""] = append(b.rows[""], row)
		if row.Division == "" {
			continue
		}
		rows := b.rows[row.Division]
		row.Rank = len(rows) + 1
		if len(rows) > 0 && rows[len(rows)-1].Key == row.Key {
			row.Rank = rows[len(rows)-1].Rank
		}
		b.rows[row.Division] = append(rows, row)
	}
	return b, nil
}

// Rank returns the ranks of a team that was read under values: among all teams, and
// within its division. A rank is 0 if the team is not listed or has no division.
// The overall rank is exact for organizers. Otherwise a rank is the team's among the
// other teams of the cached leaderboard.
func (s *Service) Rank(
	ctx context.Context, session *access.Session, t *view.Team, values *Values, c engine.Consistency,
) (overall, division int, err error) {
	if err := session.RequireTeam(access.Team); err != nil {
		return 0, 0, err
	}
	if !t.Listed {
		return 0, 0, nil
	}
	if !session.Organizes() || t.Division != "" {
		b, _, err := s.cachedBoard(ctx, session, boardKey{whole: true}, c)
		if err != nil {
			return 0, 0, err
		}
		overall = b.rank("", t)
		if t.Division != "" {
			division = b.rank(t.Division, t)
		}
	}
	if session.Organizes() {
		var age engine.Staleness
		overall, age, err = ReadRank(ctx, s.engine, values.Scope(session.Ref()), view.Place{Key: t.Rank, Team: t.ID}, c)
		session.Observe(age)
	}
	return overall, division, err
}

// rank returns the rank of t among the other teams of a division.
func (b *Leaderboard) rank(division string, t *view.Team) int {
	key := t.Rank
	ahead := 0
	if i, listed := b.index()[t.ID]; listed {
		switch own := b.Rows()[i]; {
		case b.valuation != nil: // t was read under other values, so its key is not comparable
			key = own.Key
		case own.Key.Less(key) && (division == "" || division == own.Division): // the team has lost points since
			ahead = 1
		}
	}
	rows := b.rows[division]
	return 1 + sort.Search(len(rows), func(i int) bool { return !rows[i].Key.Less(key) }) - ahead
}

// BoardAfter returns the head of a leaderboard whose number is greater than outdated.
func (s *Service) BoardAfter(
	ctx context.Context, h *catalog.Hunt, visible catalog.Visibility, outdated uint64,
) (*Leaderboard, error) {
	key := boardKey{incarnation: h.Incarnation, ranking: rankingOf(h.Document), Visibility: visible}
	for {
		f, _, err := s.fetchBoard(ctx, h, key)
		if err != nil {
			return nil, err
		}
		if f.Value.Number > outdated {
			return f.Value, nil
		}
		if err := s.boards.AwaitExpiryOf(ctx, f); err != nil {
			return nil, err
		}
	}
}
