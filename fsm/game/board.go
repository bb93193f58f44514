package game

import (
	"slices"
	"sort"

	"github.com/tidwall/btree"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

func newRow(h *ruleset, t *team, place view.Place) view.Row {
	finished, _ := h.finishedAt(t)
	return view.Row{
		Place: place, Name: t.name, Division: t.division, Score: h.score(t), Solves: t.solves,
		FinishedAt: finished, LastSolve: t.lastSolve, Elapsed: duration(h.elapsed(t)),
	}
}

type board = btree.BTreeG[view.Place]

// newBoard returns a tree with small nodes, because each solve shifts the rows of two of them.
func newBoard() *board {
	return btree.NewBTreeGOptions(view.Place.Less, btree.Options{NoLocks: true, Degree: 8})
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
	place    view.Place
	division string
}

// standing lists competing teams that have a ranked solve or a nonzero score.
func (h *ruleset) standing(t *team) standing {
	if !t.competes() {
		return standing{}
	}
	listed := t.solves > 0 || t.score != 0
	return standing{true, listed, view.Place{Key: h.rankKey(t), Team: t.id}, t.division}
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
		return len(names) < view.MaxDivisions
	})
	return names
}

// countUntil returns the position of the first row that satisfies the monotonic
// predicate past.
func countUntil(b *board, past func(view.Place) bool) int {
	return sort.Search(b.Len(), func(i int) bool {
		row, _ := b.GetAt(i)
		return past(row)
	})
}

// better counts the rows whose key is strictly better.
func better(b *board, key view.RankKey) int {
	return countUntil(b, func(row view.Place) bool { return !row.Key.Less(key) })
}

func (h *hunt) page(from *boards, division string, after *view.Place, limit int) view.Page {
	p := view.Page{AsOf: h.tally.newest, Version: h.version}
	p.Divisions = view.FirstDivisions(append(h.boards.names(), h.unlisted.names()...))
	b := from.of(division)
	if b == nil {
		return p
	}
	p.Total = b.Len()
	if after != nil {
		p.Better = better(b, after.Key)
		p.Before = countUntil(b, func(row view.Place) bool { return after.Less(row) })
	}
	first, ok := b.GetAt(p.Before)
	if !ok || limit <= 0 {
		return p
	}
	p.Rows = make([]view.Row, 0, min(limit, p.Total-p.Before))
	b.Ascend(first, func(row view.Place) bool {
		t, _ := h.teams.Get(row.Team)
		p.Rows = append(p.Rows, newRow(&h.ruleset, t, row))
		return len(p.Rows) < limit
	})
	return p
}

// pageBuilder builds a page from a scan of teams.
type pageBuilder struct{ view.Page }

// observe adds a team to the page's AsOf and Divisions.
func (b *pageBuilder) observe(t *team, s standing) {
	if !s.competes {
		return
	}
	b.AsOf = max(b.AsOf, t.changedAt)
	if i, known := slices.BinarySearch(b.Divisions, s.division); !known && s.division != "" && i < view.MaxDivisions {
		b.Divisions = slices.Insert(b.Divisions[:min(len(b.Divisions), view.MaxDivisions-1)], i, s.division)
	}
}

func (b *pageBuilder) finish(h *hunt) view.Page {
	b.Version = h.version
	return b.Page
}

func (r Reader) ScanBoard(q view.ScanBoard) (view.BoardScan, error) {
	h := r.hunt
	if h == nil {
		return view.BoardScan{}, nil
	}
	var page pageBuilder
	var next fsm.TeamID
	v := r.valuer()
	if v == nil {
		page.AsOf = h.tally.newest
	}
	h.teams.Ascend(q.After, func(id fsm.TeamID, t *team) bool {
		if id == q.After {
			return true
		}
		var s standing
		if v == nil {
			s = h.standing(t)
		} else {
			t, s = v.visible(t)
		}
		page.observe(t, s)
		if s.listed || s.competes && q.Unlisted {
			page.Rows = append(page.Rows, newRow(&h.ruleset, t, s.place))
			page.Total = page.Total + 1
		}
		q.Limit--
		if q.Limit <= 0 {
			next = id
		}
		return next == ""
	})
	return view.BoardScan{Page: page.finish(h), Next: next}, nil
}
