package index

import (
	"slices"
	"sort"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

type board = ordered.Set[view.Place]

// newBoard returns an empty leaderboard. Its B-tree has small nodes, because each solve moves a row, and so shifts the
// other rows in two nodes.
func newBoard() board {
	return ordered.NewSetOfDegree(8, view.Place.Less)
}

// boards holds the overall leaderboard, and a leaderboard for each division that has rows.
type boards struct {
	unlisted  bool // it holds the teams that are not listed, because they have neither a solve nor a score
	All       board
	Divisions ordered.Map[string, board]
}

func newBoards(unlisted bool) boards {
	return boards{unlisted: unlisted, All: newBoard(), Divisions: ordered.NewMap[string, board]()}
}

func (b *boards) holds(s state.Standing) bool { return s.HasRow && s.Listed != b.unlisted }

func (b *boards) move(before, after state.Standing) {
	if b.holds(before) {
		b.All.Delete(before.Place)
		if d, ok := b.Divisions.Get(before.Division); ok {
			d.Delete(before.Place)
			if d.Len() == 0 {
				b.Divisions.Delete(before.Division)
			}
		}
	}

	if !b.holds(after) {
		return
	}
	b.All.Set(after.Place)
	if after.Division != "" {
		d, ok := b.Divisions.Get(after.Division)
		if !ok {
			d = newBoard()
			b.Divisions.Set(after.Division, d)
		}
		d.Set(after.Place)
	}
}

// of returns the leaderboard of a division, or nil if the division has no rows. For "" it returns the overall
// leaderboard.
func (b *boards) of(division string) board {
	if division == "" {
		return b.All
	}
	d, _ := b.Divisions.Get(division)
	return d
}

// EachDivision calls f for each division that has rows, with their number.
func (b *boards) EachDivision(f func(name string, rows int)) {
	b.Divisions.Scan(func(name string, division board) bool {
		f(name, division.Len())
		return true
	})
}

// names returns the names of the first MaxDivisions divisions that have rows, in sorted order.
func (b *boards) names() (names []string) {
	b.Divisions.Scan(func(name string, _ board) bool {
		names = append(names, name)
		return len(names) < view.MaxDivisions
	})
	return names
}

// countUntil returns the number of rows before the first row for which past is true, by binary search. past must also
// be true for all later rows.
func countUntil(b board, past func(view.Place) bool) int {
	return sort.Search(b.Len(), func(i int) bool {
		row, _ := b.GetAt(i)
		return past(row)
	})
}

// Better counts the rows of b that rank strictly before key.
func Better(b board, key view.RankKey) int {
	return countUntil(b, func(row view.Place) bool { return !row.Key.Less(key) })
}

// pageBuilder builds a page from a scan of teams.
type pageBuilder struct{ view.Page }

// observe lets a team count toward the page's AsOf and Divisions, whether or not its row is on the page.
func (b *pageBuilder) observe(t *state.Team, s state.Standing) {
	if !s.HasRow {
		return
	}
	b.AsOf = max(b.AsOf, t.ChangedAt)
	if i, known := slices.BinarySearch(b.Divisions, s.Division); !known && s.Division != "" && i < view.MaxDivisions {
		b.Divisions = slices.Insert(b.Divisions[:min(len(b.Divisions), view.MaxDivisions-1)], i, s.Division)
	}
}

// Move moves a team's row on the leaderboards from its old standing to its new standing. A zero Standing means no row,
// so Move also adds and removes rows.
func (h *Hunt) Move(before, after state.Standing) {
	if before != after {
		h.Boards.move(before, after)
		h.Unlisted.move(before, after)
	}
}

// Page returns up to limit rows that follow after, or the first rows if after is nil. from is Boards or Unlisted, and
// division is empty for the overall leaderboard.
func (h *Hunt) Page(from *boards, division string, after *view.Place, limit int) view.Page {
	p := view.Page{AsOf: h.Tally.Newest, Version: h.Version}
	p.Divisions = view.FirstDivisions(append(h.Boards.names(), h.Unlisted.names()...))
	b := from.of(division)
	if b == nil {
		return p
	}

	p.Total = b.Len()
	if after != nil {
		p.Better = Better(b, after.Key)
		p.Before = countUntil(b, func(row view.Place) bool { return after.Less(row) })
	}

	first, ok := b.GetAt(p.Before)
	if !ok || limit <= 0 {
		return p
	}
	p.Rows = make([]view.Row, 0, min(limit, p.Total-p.Before))
	b.Ascend(first, func(row view.Place) bool {
		t, _ := h.Teams.Get(row.Team)
		p.Rows = append(p.Rows, state.NewRow(&h.Ruleset, t, row))
		return len(p.Rows) < limit
	})
	return p
}

// ScanBoard evaluates q: it returns the rows of the next teams in the order of their ids. v applies dynamic values,
// bonuses and the freeze to the rows, and may be nil.
func (h *Hunt) ScanBoard(q view.ScanBoard, v *Valuer) view.BoardScan {
	var page pageBuilder
	page.Version = h.Version
	var next fsm.TeamID
	if v == nil || v.cutoff == fsm.Never {
		page.AsOf = h.Tally.Newest
	}

	h.Teams.Ascend(q.After, func(id fsm.TeamID, t *state.Team) bool {
		if id == q.After {
			return true
		}

		var s state.Standing
		if v == nil {
			s = h.Standing(t)
		} else {
			t, s = v.visible(t)
		}
		page.observe(t, s)
		wantedUnlisted := s.HasRow && q.Unlisted
		if s.Listed || wantedUnlisted {
			row := state.NewRow(&h.Ruleset, t, s.Place)
			row.Unlisted = !s.Listed
			page.Rows = append(page.Rows, row)
			page.Total++
		}

		q.Limit--
		if q.Limit <= 0 {
			next = id
		}
		return next == ""
	})
	return view.BoardScan{Page: page.Page, Next: next}
}

// RowOf returns the leaderboard row of t, for which t.HasRow must hold. v applies dynamic values and bonuses, and may
// be nil. It must not be the Valuer of a freeze, which can hide the whole row.
func (h *Hunt) RowOf(t *state.Team, v *Valuer) view.Row {
	s := h.Standing(t)
	if v != nil {
		t, s = v.visible(t)
	}
	row := state.NewRow(&h.Ruleset, t, s.Place)
	row.Unlisted = !s.Listed
	return row
}
