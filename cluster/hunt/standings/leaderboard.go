package standings

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// topRows is the number of first rows that Leaderboard.Equal compares.
const topRows = 100

// boardKey identifies one of the leaderboards of a snapshot, from which pages of every
// size, selection and position are cut.
type boardKey struct {
	unlisted bool // see BoardQuery
	frozen   bool
}

// Leaderboard is an immutable snapshot of a hunt's ranking.
type Leaderboard struct {
	AsOf       fsm.Time
	Frozen     bool
	Divisions  []string
	Version    uint64 // see BoardPage
	Visibility compiled.Visibility

	rows         *rankedRows
	unlisted     bool          // see BoardQuery
	hasValuation bool          // its scores depend on a view.Valuation
	selections   sync.Map      // a *selectedRows by Selection; see selected
	histories    sync.Map      // a *History by Selection, on the aggregator
	approximate  sync.Map      // a *History by Selection; see approximateHistory
	derived      *atomic.Int64 // of its snapshot; nil if it is not cached
	rendered
}

// selectedRows is the ranking of a Selection.
type selectedRows struct {
	ranking
	all func() []RankedRow // built on first use, for those who read without pages
}

func (b *Leaderboard) selected(s Selection) *selectedRows {
	if known, ok := b.selections.Load(s); ok {
		return known.(*selectedRows)
	}

	r := &selectedRows{ranking: b.rows.ranking(list{s, b.unlisted})}
	r.all = sync.OnceValue(func() []RankedRow {
		b.Count(r.length * rankedRowBytes)
		return r.rows(0, r.length)
	})

	// The caller chooses the division, and must not be able to fill the cache with names that no team has.
	if r.length > 0 {
		b.selections.Store(s, r)
		b.Count(selectionBytes)
	}
	return r
}

// Count charges the cache of leaderboards for bytes that live as long as b, such as an encoded page. A team can be in
// a division and in ten categories, so what readers derive from a leaderboard can be many times larger than its rows.
func (b *Leaderboard) Count(bytes int) {
	if b.derived != nil {
		b.derived.Add(int64(bytes))
	}
}

// rendered lets the HTTP layer keep the encoded form of a cached value inside it, so that both expire together.
type rendered struct {
	once      sync.Once
	rendering any
}

// Rendering calls build on its first call, and returns that result on every call.
func (r *rendered) Rendering(build func() any) any {
	r.once.Do(func() { r.rendering = build() })
	return r.rendering
}

// RankedRow is a row with its rank in a Selection.
type RankedRow struct {
	*view.Row
	Rank int // 0 if the row has a status instead; see view.Placing
}

// Teams returns the number of competing teams.
func (b *Leaderboard) Teams() int { return b.rows.byTeam.Len() }

// Top returns the first rows of all divisions.
func (b *Leaderboard) Top(n int) *LeaderboardPage { return b.page(BoardQuery{Limit: n}) }

// Equal reports whether the first rows of two leaderboards look the same, and are of the same version of the hunt.
func (b *Leaderboard) Equal(o *Leaderboard) bool {
	x, y := b.Top(topRows), o.Top(topRows)
	sameRow := func(r, s RankedRow) bool { return *r.Row == *s.Row }
	sameRows := x.More == y.More && slices.EqualFunc(x.Rows, y.Rows, sameRow)
	sameHead := b.AsOf == o.AsOf && b.Visibility == o.Visibility && b.Version == o.Version
	return sameRows && sameHead && slices.Equal(b.Divisions, o.Divisions)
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
	Start int  // the position of Rows in their selection, within Board
	Whole bool // Rows are all that Board has of the selection
	More  bool // more rows follow
	Cache CacheResult
}

// Ranking identifies the meaning of the hunt's rank keys; a cursor is valid only
// under the ranking that issued it. With fresh set, it includes every acknowledged
// edit. It needs permission.Read.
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
// may read strongly. It needs permission.Read.
func (s *Service) Leaderboard(ctx context.Context, session *access.Session, q BoardQuery) (*LeaderboardPage, error) {
	if err := session.RequireReader(); err != nil {
		return nil, err
	}

	// An edit through another node may just have added the category, or have hidden or shown the ranks.
	unknownCategory := checkCategory(session.Hunt().Document, q.Category) != nil
	mayBeNew := unknownCategory && q.Consistency == engine.Default
	needsLatest := q.Consistency == engine.Strong && session.Who() != nil
	if mayBeNew || needsLatest {
		if err := session.Refresh(ctx); err != nil {
			return nil, err
		}
		if err := session.AuthorizeReader(ctx); err != nil {
			return nil, err
		}
	}

	if !session.SeesRanks() {
		empty := &Leaderboard{Version: session.Version(), rows: rankRows(nil, q)}
		return empty.page(q), nil
	}

	if q.Consistency == engine.Strong {
		if session.Who() == nil {
			return nil, fsm.Errorf(fsm.Unauthenticated,
				"consistency=strong needs a token; without it the leaderboard is at most 1 s old")
		}
		if err := session.CheckToken(ctx, engine.Default); err != nil {
			return nil, err
		}
	}

	if err := checkCategory(session.Hunt().Document, q.Category); err != nil {
		return nil, err
	}

	page, err := s.readPage(ctx, session, q)
	if err == nil && len(page.Rows) == 0 && q.After == nil {
		err = s.checkDivision(ctx, session, q.Division, q.Consistency)
	}
	if err != nil {
		return nil, err
	}
	return page, nil
}

func (s *Service) readPage(ctx context.Context, session *access.Session, q BoardQuery) (*LeaderboardPage, error) {
	if q.Consistency == engine.Strong && session.SeesResults() {
		return s.uncachedPage(ctx, session, q)
	}

	b, result, err := s.cachedBoard(ctx, session, boardFor(session, q), q.Consistency, q.maxAge)
	if err != nil {
		return nil, err
	}
	page := b.page(q)
	page.Cache = result
	return page, nil
}

// uncachedPage reads a page from the partitions.
func (s *Service) uncachedPage(ctx context.Context, session *access.Session, q BoardQuery) (*LeaderboardPage, error) {
	// Partitions cannot count the better teams of a category, so its page is cut from all rows.
	read := q
	if q.Category != "" {
		read.After = nil
		read.Limit = 0
	}

	b, page, err := s.readBoard(ctx, session.Hunt(), session.Visibility(), read)
	if err != nil {
		return nil, err
	}
	if read.Limit == 0 {
		return b.page(q), nil
	}

	// b has only this page, so the ranks are those that the partitions have counted.
	out := &LeaderboardPage{Board: b, Whole: true, More: page.More}
	for i := range page.Rows {
		out.Rows = append(out.Rows, RankedRow{&page.Rows[i], page.Ranks[i]})
	}
	return out, nil
}

// boardFor returns the key of the leaderboard from which a caller's page is cut.
func boardFor(session *access.Session, q BoardQuery) boardKey {
	// Anyone may be able to register a team, which must not be enough to read the list of a draft's teams.
	if session.Who().IsTeam() && compiled.IsDraft(&session.Hunt().Hunt) {
		q.Unlisted = false
	}
	return boardKey{unlisted: q.Unlisted}
}

// page takes time linear in the page, and logarithmic in the teams.
func (b *Leaderboard) page(q BoardQuery) *LeaderboardPage {
	r := b.selected(q.selection())
	start, end := 0, r.length
	if q.After != nil {
		start = r.countUntil(func(row *view.Row) bool { return q.After.Less(row.Place) })
	}
	if q.Limit > 0 {
		end = min(end, start+q.Limit)
	}

	page := &LeaderboardPage{Board: b, Start: start, Whole: end-start == r.length, More: end < r.length}
	if page.Whole {
		page.Rows = r.all()
	} else {
		page.Rows = r.rows(start, end)
	}
	return page
}

// cachedBoard returns a leaderboard from the hunt's aggregator. A strong read waits for its
// next round: anyone may be able to register a team, so a team's token must not be
// enough to trigger a read of all partitions.
func (s *Service) cachedBoard(
	ctx context.Context, session *access.Session, key boardKey, c engine.Consistency, maxAge time.Duration,
) (*Leaderboard, CacheResult, error) {
	visible := session.Visibility()
	current, hit, err := s.snapshots.getWithin(ctx, session.Hunt(), visible.Cutoff, c, maxAge)
	if err != nil {
		return nil, 0, err
	}

	// The rows are of a newer version of the hunt than this node has. That version may have frozen the leaderboard,
	// and these rows would then show the play that the freeze hides.
	if current.Value.summary.Version > session.Hunt().Version && c != engine.Stale {
		if err := session.Refresh(ctx); err != nil {
			return nil, 0, err
		}
		if visible != session.Visibility() {
			return s.cachedBoard(ctx, session, key, c, maxAge)
		}
	}

	age := (time.Since(current.Began) + time.Millisecond - 1).Truncate(time.Millisecond) // rounded up
	session.Observe(current.Value.staleness + engine.Staleness(age))

	key.frozen = visible.Frozen
	b := current.Value.board(key, visible.Cutoff)
	if hit {
		return b, CacheHit, nil
	}
	return b, CacheMiss, nil
}

// board returns a leaderboard of the snapshot. It is the same for each call with the same key.
func (f *fetched) board(key boardKey, cutoff fsm.Time) *Leaderboard {
	if known, ok := f.boards.Load(key); ok {
		return known.(*Leaderboard)
	}

	b, _ := f.boards.LoadOrStore(key, &Leaderboard{
		AsOf:       f.summary.AsOf,
		Frozen:     key.frozen,
		Divisions:  f.rows.divisions,
		Version:    f.summary.Version,
		Visibility: compiled.Visibility{Cutoff: cutoff, Frozen: key.frozen},

		rows:         f.rows,
		unlisted:     key.unlisted,
		hasValuation: f.values.Valuation != nil,
		derived:      &f.derived,
	})
	return b.(*Leaderboard)
}

// BoardComputations returns how often this node has merged the standings of partitions.
func (s *Service) BoardComputations() uint64 { return s.snapshots.computations.Load() }

// readBoard reads a page from the partitions, under values that it reads first. It sets q.Version. The leaderboard has
// only the rows of that page.
func (s *Service) readBoard(
	ctx context.Context, h *compiled.Hunt, visible compiled.Visibility, q BoardQuery,
) (*Leaderboard, *BoardPage, error) {
	valuation, err := s.values.valuation(ctx, h, visible.Cutoff, q.Consistency)
	if err != nil {
		return nil, nil, err
	}

	q.Version = h.Version
	page, _, err := ReadBoard(ctx, s.engine, view.Scope{Hunt: h.Ref(), Valuation: valuation}, q)
	if err != nil {
		return nil, nil, err
	}

	b := &Leaderboard{
		AsOf:       page.AsOf,
		Frozen:     visible.Frozen,
		Divisions:  page.Divisions,
		Version:    page.Version,
		Visibility: visible,

		rows:     rankRows(page.Rows, q),
		unlisted: q.Unlisted,
	}
	return b, page, nil
}

// rankWait is how long a team's read waits for its ranks, which need all partitions of the hunt.
const rankWait = 2 * time.Second

// Ranks are a team's ranks. Both are 0 if the team is not listed or not ranked (see view.Placing), and Division
// also if it has no division.
type Ranks struct {
	Overall     int
	Division    int
	Unavailable bool // the team is listed, but its ranks could not be read in time
}

// Rank returns the ranks of a team that was read under values. The overall rank is exact for
// organizers. Otherwise a rank is the team's among the other teams of the cached leaderboard.
// Only a strong read fails while another partition is unavailable.
func (s *Service) Rank(
	ctx context.Context, session *access.Session, t *view.Team, values *Values, c engine.Consistency,
) (Ranks, error) {
	if err := session.RequireTeam(permission.TeamResults); err != nil {
		return Ranks{}, err
	}
	if !t.Listed || !session.SeesRanks() {
		return Ranks{}, nil
	}

	// Ranks need every partition. If another one has no quorum, the team must still be able to read its own state.
	if c != engine.Strong {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, rankWait)
		defer cancel()
	}
	overall, division, err := s.readRanks(ctx, session, t, values, c)
	if c != engine.Strong && call.Unconfirmed(err) {
		return Ranks{Unavailable: true}, nil
	}
	return Ranks{Overall: overall, Division: division}, err
}

func (s *Service) readRanks(
	ctx context.Context, session *access.Session, t *view.Team, values *Values, c engine.Consistency,
) (overall, division int, err error) {
	if !session.SeesResults() || t.Division != "" {
		b, _, err := s.cachedBoard(ctx, session, boardKey{}, c, cache.MaxAge)
		if err != nil {
			return 0, 0, err
		}
		overall, division = b.ranks(t)
	}

	if session.SeesResults() {
		var age engine.Staleness
		overall, age, err = ReadRank(ctx, s.engine, values.Scope(session.Ref()), view.Place{Key: t.Rank, Team: t.ID}, c)
		session.Observe(age)
	}
	return overall, division, err
}

func (b *Leaderboard) ranks(t *view.Team) (overall, division int) {
	if t.Division != "" {
		division = b.rank(t.Division, t)
	}
	return b.rank("", t), division
}

// rank returns the rank of t among the other teams of a division. t was read separately from b, so b's row of the
// team may have another score.
func (b *Leaderboard) rank(division string, t *view.Team) int {
	key := t.Rank
	ownRowsAhead := 0
	if own := b.rowOf(t.ID); own != nil {
		switch {
		case b.hasValuation:
			// t may have been read under other clue values, so its key is not comparable with those of b.
			key = own.Key
		case own.Key.Less(key) && (division == "" || division == own.Division):
			// The team has lost points since b was read. Its old row must not count as a better team.
			ownRowsAhead = 1
		}
	}

	return key.Rank(b.selected(Selection{Division: division}).better(key) - ownRowsAhead)
}

// rowOf returns the row of a team, or nil if b does not show it.
func (b *Leaderboard) rowOf(team fsm.TeamID) *view.Row {
	if row, found := b.rows.byTeam.Get(team); found && (b.unlisted || !row.Unlisted) {
		return row
	}
	return nil
}

// Head is the latest leaderboard of a hunt, for streams.
type Head struct {
	*Leaderboard
	Expires time.Time // before this, Service.Head returns the same
	source  *fetched
}

// Page returns a page of the standings that h was cut from. The caller must be allowed their Visibility.
func (h *Head) Page(session *access.Session, q BoardQuery) *LeaderboardPage {
	key := boardFor(session, q)
	key.frozen = h.Frozen
	return h.source.board(key, h.Visibility.Cutoff).page(q)
}

// Ranks returns a team's ranks in those standings, or none if they do not list it.
func (h *Head) Ranks(team fsm.TeamID) (ranks Ranks) {
	if row := h.rowOf(team); row != nil {
		ranks.Overall, ranks.Division = h.ranks(&view.Team{ID: team, Division: row.Division, Rank: row.Key})
	}
	return ranks
}

// Head returns a leaderboard that is at most a RefreshInterval old, or that of a slower round which was in progress.
// Its Leaderboard is the same for as long as no row changes. It authorizes nothing.
func (s *Service) Head(ctx context.Context, h *compiled.Hunt, visible compiled.Visibility) (Head, error) {
	interval := s.RefreshInterval(h.Ref())
	f, _, err := s.snapshots.getWithin(ctx, h, visible.Cutoff, engine.Default, interval)
	if err != nil {
		return Head{}, err
	}
	b := f.Value.board(boardKey{frozen: visible.Frozen}, visible.Cutoff)
	return Head{Leaderboard: b, Expires: f.Began.Add(interval), source: f.Value}, nil
}

// AwaitChange blocks until play may have changed a row since head was read, or ctx ends. It does not notice
// edits of the hunt, and may return early.
func (s *Service) AwaitChange(ctx context.Context, h *compiled.Hunt, head Head) {
	s.snapshots.awaitChange(ctx, h, head.source.mark)
}
