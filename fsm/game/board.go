package game

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/tidwall/btree"

	"cairn/fsm"
)

// Place is a position on a leaderboard. Rows are ordered by key, then by team id.
type Place struct {
	Key  RankKey
	Team fsm.TeamID
}

// Less reports whether p is listed before o.
func (p Place) Less(o Place) bool {
	for i := range p.Key {
		if p.Key[i] != o.Key[i] {
			return p.Key[i] < o.Key[i]
		}
	}
	return p.Team < o.Team
}

// Compare is Less as a three-way comparison.
func (p Place) Compare(o Place) int {
	if p.Key != o.Key {
		return slices.Compare(p.Key[:], o.Key[:])
	}
	return cmp.Compare(p.Team, o.Team)
}

func (p *Place) code(c *codec) {
	p.Key.code(c)
	text(c, &p.Team)
}

// Row is one team on a leaderboard.
type Row struct {
	Place
	Name       string
	Division   string
	Score      int64
	Solves     uint32
	FinishedAt fsm.Time
	LastSolve  fsm.Time
	Elapsed    time.Duration // valid if FinishedAt is set
}

func newRow(h *ruleset, t *team, place Place) Row {
	finished, _ := h.finishedAt(t)
	return Row{
		Place: place, Name: t.name, Division: t.division, Score: h.score(t), Solves: t.solves,
		FinishedAt: finished, LastSolve: t.lastSolve, Elapsed: duration(h.elapsed(t)),
	}
}

func (r *Row) code(c *codec) {
	r.Place.code(c)
	text(c, &r.Name)
	text(c, &r.Division)
	signed(c, &r.Score)
	unsigned(c, &r.Solves)
	signed(c, &r.FinishedAt)
	signed(c, &r.LastSolve)
	signed(c, &r.Elapsed)
}

// Page is one partition's share of a leaderboard page.
//
// To merge the pages that all partitions returned for one cursor, sort their rows
// by Place and keep the first limit. Row i is then at position sum(Before)+i, and
// its rank is one more than the position of the first row with the same key. Rows
// with the cursor's key have rank sum(Better)+1.
type Page struct {
	Rows    []Row
	Before  int      // rows at or before the cursor
	Better  int      // rows whose key is strictly better than the cursor's
	Total   int      // all rows
	AsOf    fsm.Time // of the partition's latest ranked solve, charge or correction; zero if there is none
	Version uint64   // of the rules that define the keys; zero if the hunt is not installed
	// Divisions are those of the partition's competing teams, listed or not: the
	// first MaxDivisions in sorted order.
	Divisions []string
}

// MaxDivisions limits the names in Page.Divisions.
const MaxDivisions = 100

// FirstDivisions sorts names, and returns the first MaxDivisions distinct ones.
func FirstDivisions(names []string) []string {
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), MaxDivisions)]
}

func (p *Page) code(c *codec) {
	values(c, &p.Rows, anyLength)
	signed(c, &p.Before)
	signed(c, &p.Better)
	signed(c, &p.Total)
	signed(c, &p.AsOf)
	unsigned(c, &p.Version)
	list(c, &p.Divisions, MaxDivisions, text)
}

type board = btree.BTreeG[Place]

// newBoard returns a tree with small nodes, because each solve shifts the rows of two of them.
func newBoard() *board {
	return btree.NewBTreeGOptions(Place.Less, btree.Options{NoLocks: true, Degree: 8})
}

// boards holds the overall leaderboard, and one per division that has rows.
type boards struct {
	unlisted  bool // the rows are the competing teams that are not listed
	all       *board
	divisions btree.Map[string, *board]
}

// standing is a team's position on the leaderboards; it is zero unless the team competes.
type standing struct {
	competes bool
	listed   bool
	place    Place
	division string
}

// standing lists competing teams that have a ranked solve or a nonzero score.
func (h *ruleset) standing(t *team) standing {
	if !t.competes() {
		return standing{}
	}
	listed := t.solves > 0 || t.score != 0
	return standing{true, listed, Place{h.rankKey(t), t.id}, t.division}
}

// move updates the leaderboards after a change of a team.
func (h *hunt) move(before, after standing) {
	if before != after {
		h.boards.move(before, after)
		h.unlisted.move(before, after)
	}
}

func (b *boards) holds(s standing) bool { return s.competes && s.listed != b.unlisted }

func (b *boards) move(before, after standing) {
	if b.holds(before) {
		b.all.Delete(before.place)
		if d, ok := b.divisions.Get(before.division); ok {
			d.Delete(before.place)
			if d.Len() == 0 {
				b.divisions.Delete(before.division)
			}
		}
	}
	if !b.holds(after) {
		return
	}
	b.all.Set(after.place)
	if after.division != "" {
		d, ok := b.divisions.Get(after.division)
		if !ok {
			d = newBoard()
			b.divisions.Set(after.division, d)
		}
		d.Set(after.place)
	}
}

// of returns the overall leaderboard for "", and nil for an empty division.
func (b *boards) of(division string) *board {
	if division == "" {
		return b.all
	}
	d, _ := b.divisions.Get(division)
	return d
}

// names returns the first MaxDivisions divisions.
func (b *boards) names() (names []string) {
	b.divisions.Scan(func(name string, _ *board) bool {
		names = append(names, name)
		return len(names) < MaxDivisions
	})
	return names
}

// countUntil returns the position of the first row that satisfies the monotonic
// predicate past.
func countUntil(b *board, past func(Place) bool) int {
	return sort.Search(b.Len(), func(i int) bool {
		row, _ := b.GetAt(i)
		return past(row)
	})
}

// better counts the rows whose key is strictly better.
func better(b *board, key RankKey) int {
	return countUntil(b, func(row Place) bool { return !row.Key.Less(key) })
}

func (h *hunt) page(from *boards, division string, after *Place, limit int) Page {
	p := Page{AsOf: h.tally.newest, Version: h.version}
	p.Divisions = FirstDivisions(append(h.boards.names(), h.unlisted.names()...))
	b := from.of(division)
	if b == nil {
		return p
	}
	p.Total = b.Len()
	if after != nil {
		p.Better = better(b, after.Key)
		p.Before = countUntil(b, func(row Place) bool { return after.Less(row) })
	}
	first, ok := b.GetAt(p.Before)
	if !ok || limit <= 0 {
		return p
	}
	p.Rows = make([]Row, 0, min(limit, p.Total-p.Before))
	b.Ascend(first, func(row Place) bool {
		t, _ := h.teams.Get(row.Team)
		p.Rows = append(p.Rows, newRow(&h.ruleset, t, row))
		return len(p.Rows) < limit
	})
	return p
}

// pageBuilder builds a page from a scan of teams.
type pageBuilder struct{ Page }

// observe adds a team to the page's AsOf and Divisions.
func (b *pageBuilder) observe(t *team, s standing) {
	if !s.competes {
		return
	}
	b.AsOf = max(b.AsOf, t.changedAt)
	if i, known := slices.BinarySearch(b.Divisions, s.division); !known && s.division != "" && i < MaxDivisions {
		b.Divisions = slices.Insert(b.Divisions[:min(len(b.Divisions), MaxDivisions-1)], i, s.division)
	}
}

func (b *pageBuilder) finish(h *hunt) Page {
	b.Version = h.version
	return b.Page
}

// Scan returns the rows of the limit teams whose ids follow after, in the order of their ids, and
// the id to continue from, which is empty at the end. With unlisted set, every competing team has
// a row. Total counts these rows, and AsOf and Divisions may cover only these teams.
func (q Reader) Scan(
	hunt fsm.HuntID, inc fsm.Incarnation, unlisted bool, after fsm.TeamID, limit int,
) (_ Page, next fsm.TeamID) {
	h := q.hunt(hunt, inc)
	if h == nil {
		return Page{}, ""
	}
	var page pageBuilder
	v := q.valuer(h)
	if v == nil {
		page.AsOf = h.tally.newest
	}
	h.teams.Ascend(after, func(id fsm.TeamID, t *team) bool {
		if id == after {
			return true
		}
		var s standing
		if v == nil {
			s = h.standing(t)
		} else {
			t, s = v.visible(t)
		}
		page.observe(t, s)
		if s.listed || s.competes && unlisted {
			page.Rows = append(page.Rows, newRow(&h.ruleset, t, s.place))
			page.Total = page.Total + 1
		}
		limit--
		if limit <= 0 {
			next = id
		}
		return next == ""
	})
	return page.finish(h), next
}
