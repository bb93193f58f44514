package hunt

import (
	"context"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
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
	visibility
}

// Leaderboard is an immutable snapshot of a hunt's ranking.
type Leaderboard struct {
	AsOf       fsm.Time
	Frozen     bool
	Divisions  []string
	version    uint64 // see BoardPage
	valuation  *view.Valuation
	visibility visibility
	index      func() map[fsm.TeamID]int // of each team in Rows; built on first use
	rows       map[string][]RankedRow    // by division; "" has all
	more       bool                      // the partitions have further rows
	age        engine.Staleness
	number     uint64 // of a cached leaderboard, in the order in which this node began to compute them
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

// equal reports whether two leaderboards look the same, and are of the same version of the hunt.
func (b *Leaderboard) equal(o *Leaderboard) bool {
	return b.AsOf == o.AsOf && b.visibility == o.visibility && b.version == o.version && b.more == o.more &&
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
// edit. It needs AccessRead.
func (s Standings) Ranking(ctx context.Context, fresh bool) (string, error) {
	if fresh {
		if err := s.refresh(ctx); err != nil {
			return "", err
		}
		if err := s.authorizeReader(ctx); err != nil {
			return "", err
		}
	}
	return rankingOf(s.hunt.Document), nil
}

func rankingOf(doc *document.Document) string {
	return strings.Join(doc.Ranking, ",") + " " + string(doc.FinishClue)
}

// Leaderboard returns a page of the leaderboard; the session sets q.Version. Only
// an organizer's strong read bypasses the cache, and only an authenticated caller
// may read strongly. It needs AccessRead.
func (s Standings) Leaderboard(ctx context.Context, q BoardQuery) (*LeaderboardPage, error) {
	if q.Consistency == engine.Strong {
		if s.req.Who == nil {
			return nil, fsm.Errorf(fsm.Unauthenticated,
				"consistency=strong needs a token; without it the leaderboard is at most 1 s old")
		}
		if err := s.checkToken(ctx, engine.Default); err != nil {
			return nil, err
		}
		if err := s.refresh(ctx); err != nil {
			return nil, err
		}
		if s.organizes() {
			b, err := s.service.leaderboard(ctx, s.hunt, s.visibility(), q)
			if err != nil {
				return nil, err
			}
			return &LeaderboardPage{Board: b, Rows: b.Rows(), Whole: true, More: b.more}, nil
		}
	}
	if s.req.Who != nil && s.req.Who.isTeam() && isDraft(&s.hunt.Hunt) {
		q.Unlisted = false // a stranger may have registered, and must not read the list of teams
	}
	top := q.Division == "" && q.After == nil && 0 < q.Limit && q.Limit <= topRows
	b, result, err := s.cachedBoard(ctx, boardKey{whole: !top, unlisted: q.Unlisted}, q.Consistency)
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
func (s Standings) cachedBoard(
	ctx context.Context, key boardKey, c engine.Consistency,
) (*Leaderboard, CacheResult, error) {
	key.incarnation = s.ref.Incarnation
	key.ranking = rankingOf(s.hunt.Document)
	key.stale = c == engine.Stale
	key.visibility = s.visibility()
	if c == engine.Strong {
		if err := s.service.boards.awaitExpiry(ctx, key); err != nil {
			return nil, 0, err
		}
	}
	f, hit, err := s.service.fetchBoard(ctx, s.hunt, key)
	if err != nil {
		return nil, 0, err
	}
	if f.value.version > s.hunt.Version && c != engine.Stale { // this node's catalog may lack a freeze
		if err := s.refresh(ctx); err != nil {
			return nil, 0, err
		}
		if key.visibility != s.visibility() {
			return s.cachedBoard(ctx, key, c)
		}
	}
	s.observe(f.value.age + engine.Staleness(time.Since(f.began).Truncate(time.Millisecond)))
	if hit {
		return f.value, CacheHit, nil
	}
	return f.value, CacheMiss, nil
}

// fetchBoard returns the leaderboard that is cached under key, and computes it if there is none.
func (s *Service) fetchBoard(
	ctx context.Context, h *Hunt, key boardKey,
) (f *fetched[*Leaderboard], hit bool, err error) {
	return s.boards.get(ctx, s.Store.huntHolder(h.ID), key, func(ctx context.Context) (*Leaderboard, error) {
		q := BoardQuery{Unlisted: key.unlisted}
		if key.stale {
			q.Consistency = engine.Stale
		}
		if !key.whole {
			q.Limit = topRows
		}
		number := s.computations.Add(1)
		b, err := s.leaderboard(ctx, h, key.visibility, q)
		if err == nil {
			b.number = number
		}
		return b, err
	})
}

// BoardComputations returns how many leaderboards have been computed for the cache.
func (s *Service) BoardComputations() uint64 { return s.computations.Load() }

// leaderboard reads a page from the partitions, under values that it reads first, and ranks its
// rows within each division. It sets q.Version.
func (s *Service) leaderboard(ctx context.Context, h *Hunt, visible visibility, q BoardQuery) (*Leaderboard, error) {
	valuation, err := s.values.valuation(ctx, h, visible.cutoff, q.Consistency)
	if err != nil {
		return nil, err
	}
	q.Version = h.Version
	page, age, err := s.Store.under(valuation).Board(ctx, h.Ref(), q)
	if err != nil {
		return nil, err
	}
	b := &Leaderboard{
		AsOf: page.AsOf, Frozen: visible.frozen, Divisions: page.Divisions, version: page.Version, valuation: valuation,
		visibility: visible, age: age, more: page.More,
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

// Rank returns the ranks of a team that Session.Team returned: among all teams, and
// within its division. A rank is 0 if the team is not listed or has no division.
// The overall rank is exact for organizers. Otherwise a rank is the team's among the
// other teams of the cached leaderboard.
func (s Standings) Rank(ctx context.Context, t *view.Team, c engine.Consistency) (overall, division int, err error) {
	if !t.Listed {
		return 0, 0, nil
	}
	if !s.organizes() || t.Division != "" {
		b, _, err := s.cachedBoard(ctx, boardKey{whole: true}, c)
		if err != nil {
			return 0, 0, err
		}
		overall = b.rank("", t)
		if t.Division != "" {
			division = b.rank(t.Division, t)
		}
	}
	if s.organizes() {
		var age engine.Staleness
		overall, age, err = s.store.under(s.values.valuation).Rank(ctx, s.ref,
			view.Place{Key: t.Rank, Team: t.ID}, c)
		s.observe(age)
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
