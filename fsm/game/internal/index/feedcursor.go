package index

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// FeedCursor keeps the heads of a Feed from one page to the next. Without it, each page of an export would search the
// journal of every team. It changes no result: the teams in the hunt's changeLog are searched again.
//
// A cursor belongs to its reader, and not to the replicated state. It must always be used with the same selection of
// submissions, apart from Before. The zero value is ready for use.
type FeedCursor struct {
	log      *changeLog
	position uint64 // in log

	before view.FeedPosition
	heads  []FeedHead // a heap of the submissions that precede before
}

// Size returns the cursor's memory in bytes.
func (c *FeedCursor) Size() int {
	const headBytes = 24
	return headBytes * cap(c.heads)
}

// Feed returns the feed of all teams; see NewFeed. c may be nil.
func (h *Hunt) Feed(c *FeedCursor, filter *view.FeedFilter, selects func(*state.Team, uint32) bool) *Feed {
	keeps := c != nil && filter.Before != nil
	f := &Feed{filter: filter, selects: selects}
	if !keeps || !h.resume(f, c) {
		f = NewFeed(h.Teams.Len(), filter, selects)
		h.Teams.Scan(func(_ fsm.TeamID, t *state.Team) bool { f.Add(t); return true })
	}

	// The cursor stays at the start of the page. The pages of several partitions are merged, so the next page can begin
	// anywhere in this page.
	if keeps {
		f.order()
		*c = FeedCursor{log: h.changes, position: h.changes.end(), before: *filter.Before, heads: slices.Clone(f.heads)}
	}
	return f
}

// resume moves the heads of c to an empty feed, and advances them to the feed's Before. It returns false if they are
// of no use, or if a search of all teams would be faster.
func (h *Hunt) resume(f *Feed, cursor *FeedCursor) bool {
	c, before := *cursor, *f.filter.Before
	*cursor = FeedCursor{}
	if c.log != h.changes || c.position < c.log.dropped || before.Compare(c.before) > 0 {
		return false
	}
	f.heads, f.ordered = c.heads, true

	if ids := c.log.teams[c.position-c.log.dropped:]; len(ids) > 0 {
		changed := map[fsm.TeamID]bool{}
		for _, id := range ids {
			changed[id] = true
		}
		f.heads = slices.DeleteFunc(f.heads, func(head FeedHead) bool { return changed[head.T.ID] })
		f.ordered = false
		for _, id := range ids {
			if t, exists := h.Teams.Get(id); exists && changed[id] {
				changed[id] = false
				f.Add(t)
			}
		}
	}

	f.order()
	for pops := 0; len(f.heads) > 0 && f.heads[0].Position().Compare(before) >= 0; pops++ {
		if pops > 2*(h.Teams.Len()+view.MaxPage) {
			return false
		}
		f.pop()
	}
	return true
}
