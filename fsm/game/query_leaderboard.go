package game

import (
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

func (r Reader) ScanBoard(q view.ScanBoard) (view.BoardScan, error) {
	h := r.hunt
	if h == nil {
		return view.BoardScan{}, nil
	}
	return h.ScanBoard(q, r.valuer()), nil
}

// RowCursor follows the leaderboard rows of a partition's teams, and RowStep is a part of one round of it.
type (
	RowCursor = index.RowCursor
	RowStep   = index.RowStep
)

// NextRows advances c by up to limit teams whose leaderboard rows may have changed, and returns their rows. The caller
// repeats it until a step is Last, which ends the round. The cursor stays on this node, so this is not a query that
// other nodes can send. A cursor must always be used with the same cutoff, which is the start of the freeze in the
// scope's valuation.
func (r Reader) NextRows(c *RowCursor, limit int) RowStep {
	if r.hunt == nil {
		*c = RowCursor{}
		return RowStep{Scan: true, Last: true}
	}
	return r.hunt.NextRows(c, r.scope.Valuation, r.now(), limit)
}

func (r Reader) GetBoard(q view.GetBoard) ([]view.Page, error) {
	pages := []view.Page{r.page(false, q.Division, q.After, q.Limit)}
	if q.Unlisted {
		pages = append(pages, r.page(true, q.Division, q.After, q.Limit))
	}
	if r.hunt != nil && q.Count != 0 {
		pages[0].Sizes = r.hunt.countDivisions(q.Count)
	}
	return pages, nil
}

func (h *hunt) countDivisions(count view.DivisionCount) (sizes []view.DivisionSize) {
	teams := ordered.NewMap[string, int]()
	add := func(division string, n int) {
		before, _ := teams.Get(division)
		teams.Set(division, before+n)
	}

	if count == view.CountRows {
		h.Boards.EachDivision(add)
		h.Unlisted.EachDivision(add)
	} else {
		for t := range h.AllTeams() {
			if t.Division != "" {
				add(t.Division, 1)
			}
		}
	}

	teams.Scan(func(name string, n int) bool {
		sizes = append(sizes, view.DivisionSize{Name: name, Teams: n})
		return true
	})
	return sizes
}

func (r Reader) page(unlisted bool, division string, after *view.Place, limit int) view.Page {
	h := r.hunt
	if h == nil {
		return view.Page{}
	}
	if v := r.valuer(); v != nil {
		return v.Page(unlisted, division, after, limit)
	}
	if unlisted {
		return h.Page(&h.Unlisted, division, after, limit)
	}
	return h.Page(&h.Boards, division, after, limit)
}

func (r Reader) CountBetter(q view.CountBetter) (int, error) {
	h := r.hunt
	if h == nil {
		return 0, nil
	}
	if v := r.valuer(); v != nil {
		return v.Better(q.Place), nil
	}
	n := index.Better(h.Boards.All, q.Place.Key)
	if t, ok := h.Teams.Get(q.Place.Team); ok {
		if s := h.Standing(t); s.Listed && s.Place.Key.Less(q.Place.Key) {
			n--
		}
	}
	return n, nil
}

func (r Reader) GetStats(view.GetStats) (view.Stats, error) {
	if h := r.hunt; h != nil {
		return h.Stats(), nil
	}
	return view.Stats{}, nil
}

func (r Reader) ListSolves(q view.ListSolves) (out []view.ClueSolves, _ error) {
	h := r.hunt
	if h == nil {
		return nil, nil
	}
	if q.Cutoff == 0 {
		return h.Solves(), nil
	}
	return h.RecountSolves(q.Cutoff, func(t *state.Team) *state.Team { return h.WithoutBackdating(t, q.Cutoff) }), nil
}
