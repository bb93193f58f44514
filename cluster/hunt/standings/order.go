package standings

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sort"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/ordered"
)

// A row is on several lists: that of all teams, of its division, and of each of its categories. All lists of a hunt
// are consecutive ranges of one B-tree with positional access. A changed row therefore takes logarithmic time, as does
// finding a page or a rank, and a snapshot of all lists is a clone of the tree, which takes constant time.

// list names the rows that are ranked among themselves.
type list struct {
	Selection
	unlisted bool // it includes the teams without a solve or a score
}

// entry is a row on one list. The list's division is that of the row, or none.
type entry struct {
	row        *view.Row
	category   string
	inDivision bool
	unlisted   bool
}

// entryBytes estimates the memory of an entry in a tree.
const entryBytes = 48

func (e entry) list() (l list) {
	l.Category = e.category
	l.unlisted = e.unlisted
	if e.inDivision {
		l.Division = e.row.Division
	}
	return l
}

func (l list) compare(o list) int {
	switch {
	case l.unlisted == o.unlisted:
		return cmp.Or(strings.Compare(l.Division, o.Division), strings.Compare(l.Category, o.Category))
	case o.unlisted:
		return -1
	}
	return 1
}

func (e entry) less(o entry) bool {
	if order := e.list().compare(o.list()); order != 0 {
		return order < 0
	}
	return e.row.Less(o.row.Place)
}

// entriesOf yields the entries of a row on all of its lists.
func entriesOf(row *view.Row) iter.Seq[entry] {
	return func(yield func(entry) bool) {
		for _, category := range append(row.Categories.IDs(), "") {
			for _, e := range [...]entry{
				{row, category, false, false},
				{row, category, false, true},
				{row, category, true, false},
				{row, category, true, true},
			} {
				absent := (e.inDivision && row.Division == "") || (row.Unlisted && !e.unlisted)
				if !absent && !yield(e) {
					return
				}
			}
		}
	}
}

// rowOrder keeps rows in the order of their lists. The zero value is empty.
type rowOrder struct {
	entries   ordered.Set[entry]
	divisions map[string]int // the number of rows in each
	names     []string       // view.FirstDivisions of them; nil if that must be computed again
}

// move is a rowObserver.
func (o *rowOrder) move(before, after *view.Row) {
	if o.entries == nil {
		o.entries = ordered.NewSet(entry.less)
		o.divisions = map[string]int{}
	}

	if before != nil {
		for e := range entriesOf(before) {
			o.entries.Delete(e)
		}
	}
	if after != nil {
		for e := range entriesOf(after) {
			o.entries.Set(e)
		}
	}

	// Adding comes first, so that a row that stays in its division leaves the names as they are.
	o.countDivision(after, 1)
	o.countDivision(before, -1)
}

func (o *rowOrder) countDivision(row *view.Row, sign int) {
	if row == nil || row.Division == "" {
		return
	}

	was := o.divisions[row.Division]
	o.divisions[row.Division] = was + sign
	if was+sign == 0 {
		delete(o.divisions, row.Division)
	}
	if was == 0 || was+sign == 0 {
		o.names = nil
	}
}

func (o *rowOrder) size() int {
	if o.entries == nil {
		return 0
	}
	return entryBytes*o.entries.Len() + selectionBytes*len(o.divisions)
}

// freeze returns an immutable copy. byTeam must have the same rows.
func (o *rowOrder) freeze(byTeam ordered.Map[fsm.TeamID, *view.Row]) *rankedRows {
	o.move(nil, nil) // a hunt without teams has had no change yet
	if o.names == nil {
		o.names = view.FirstDivisions(slices.Collect(maps.Keys(o.divisions)))
	}
	return &rankedRows{entries: ordered.Clone(o.entries), byTeam: ordered.CloneMap(byTeam), divisions: o.names}
}

// rankedRows are the rows of a hunt at one moment. They are immutable.
type rankedRows struct {
	entries   ordered.Set[entry]
	byTeam    ordered.Map[fsm.TeamID, *view.Row]
	divisions []string
}

// rankRows orders rows of distinct teams for one read. It builds only the lists that a query can select, and those of
// the divisions.
func rankRows(rows []view.Row, q BoardQuery) *rankedRows {
	r := &rankedRows{entries: ordered.NewSet(entry.less), byTeam: ordered.NewMap[fsm.TeamID, *view.Row]()}
	for i := range rows {
		r.byTeam.Set(rows[i].Team, &rows[i])
		for e := range entriesOf(&rows[i]) {
			if e.unlisted == q.Unlisted && (e.category == "" || e.category == q.Category) {
				r.entries.Set(e)
			}
		}
	}
	return r
}

// ranking is one list of rankedRows.
type ranking struct {
	entries ordered.Set[entry]
	first   int // the position of its first row in entries
	length  int
}

func (r *rankedRows) ranking(l list) ranking {
	until := func(past func(order int) bool) int {
		return sort.Search(r.entries.Len(), func(i int) bool {
			e, _ := r.entries.GetAt(i)
			return past(e.list().compare(l))
		})
	}
	first := until(func(order int) bool { return order >= 0 })
	return ranking{r.entries, first, until(func(order int) bool { return order > 0 }) - first}
}

// countUntil returns the position of the first row that satisfies the monotonic predicate past.
func (r ranking) countUntil(past func(*view.Row) bool) int {
	return sort.Search(r.length, func(i int) bool {
		e, _ := r.entries.GetAt(r.first + i)
		return past(e.row)
	})
}

// better counts the rows whose key is strictly better.
func (r ranking) better(key view.RankKey) int {
	return r.countUntil(func(row *view.Row) bool { return !row.Key.Less(key) })
}

// rows returns the rows from position start up to end, with their ranks. Rows with equal keys share a rank.
func (r ranking) rows(start, end int) []RankedRow {
	if start >= end {
		return nil
	}

	rows := make([]RankedRow, 0, end-start)
	first, _ := r.entries.GetAt(r.first + start)
	r.entries.Ascend(first, func(e entry) bool {
		switch n := len(rows); {
		case n == 0 && start > 0: // it may be tied with the rows of an earlier page
			rows = append(rows, RankedRow{e.row, e.row.Key.Rank(r.better(e.row.Key))})
		case n > 0 && e.row.Key == rows[n-1].Key:
			rows = append(rows, RankedRow{e.row, rows[n-1].Rank})
		default:
			rows = append(rows, RankedRow{e.row, e.row.Key.Rank(start + n)})
		}
		return len(rows) < end-start
	})
	return rows
}
