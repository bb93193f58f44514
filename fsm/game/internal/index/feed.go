package index

import (
	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// feedStride is how many of a team's submissions are examined in one go, in search of a selected submission. Most of a
// search is thus spent reading journals in order, and not in the heap.
const feedStride = 8

// FeedHead is a submission of a team, with no selected submission between it and the team's previous head.
type FeedHead struct {
	at       fsm.Time
	T        *state.Team
	Seq      uint32 // view.WholeTeam if the journal has not been read yet, and at is only an upper bound
	Selected bool
}

// Position returns the position of the submission in the feed.
func (h *FeedHead) Position() view.FeedPosition {
	return view.FeedPosition{At: h.at, Team: h.T.ID, Seq: h.Seq}
}

func (h *FeedHead) isNewer(other *FeedHead) bool {
	return h.at > other.at || (h.at == other.at && h.T.ID > other.T.ID)
}

// Feed merges the submissions of many teams, newest first.
type Feed struct {
	filter  *view.FeedFilter
	selects func(t *state.Team, seq uint32) bool

	heads   []FeedHead // one for each team
	ordered bool       // heads is a binary heap
}

// NewFeed returns an empty feed with room for some teams. It applies the filter's Since and Before, and asks selects
// about each submission between them. A nil selects stands for all.
func NewFeed(teams int, filter *view.FeedFilter, selects func(t *state.Team, seq uint32) bool) *Feed {
	return &Feed{filter: filter, selects: selects, heads: make([]FeedHead, 0, teams)}
}

// Add adds the submissions of t. It must precede Next.
func (f *Feed) Add(t *state.Team) {
	state.CountSteps(1)
	if verdict := f.filter.Verdict; t.LastEvent < f.filter.Since || (verdict != nil && t.Verdicts[*verdict] == 0) {
		return
	}

	// If the whole journal precedes Before, as on the first page, it is read only once the team reaches the top of the
	// heap. Any other team would get there at once.
	head := FeedHead{at: t.LastEvent, T: t, Seq: view.WholeTeam}
	if before := f.filter.Before; before != nil && t.LastEvent >= before.At {
		if !f.moveTo(&head, t.LastSubmission(t.RecordsBefore(before))) {
			return
		}
	}
	f.heads = append(f.heads, head)
}

// Next returns the newest head that is left, or false. The heads include every selected submission. Each other head
// stands for up to feedStride submissions that are not selected.
func (f *Feed) Next() (FeedHead, bool) {
	f.order()
	for len(f.heads) > 0 {
		if head := f.pop(); head.Seq != view.WholeTeam {
			return head, true
		}
	}
	return FeedHead{}, false
}

// order makes the heads a heap.
func (f *Feed) order() {
	for i := len(f.heads)/2 - 1; i >= 0 && !f.ordered; i-- {
		f.sink(i)
	}
	f.ordered = true
}

// pop returns the newest head, and replaces it with the next head of its team, if there is one.
func (f *Feed) pop() FeedHead {
	head := f.heads[0]
	if !f.advance(&f.heads[0]) {
		f.heads[0] = f.heads[len(f.heads)-1]
		f.heads = f.heads[:len(f.heads)-1]
	}
	f.sink(0)
	return head
}

// advance moves a head to the team's next selected submission, or as far as feedStride allows. It returns false if the
// team has no selected submission left.
func (f *Feed) advance(head *FeedHead) bool {
	for range feedStride {
		below := min(head.Seq-1, uint32(head.T.Journal.Len()))
		if !f.moveTo(head, head.T.LastSubmission(below)) {
			return false
		}
		if head.Selected {
			break
		}
	}
	return true
}

// moveTo moves a head to the submission at a journal position. It returns false if seq is 0, or precedes Since.
func (f *Feed) moveTo(head *FeedHead, seq uint32) bool {
	if seq == 0 {
		return false
	}
	head.at, head.Seq = head.T.RecordTime(seq), seq
	head.Selected = f.selects == nil || f.selects(head.T, seq)
	return head.at >= f.filter.Since
}

// sink moves head i down until no child is newer. Package container/heap would make an indirect call for each
// comparison.
func (f *Feed) sink(i int) {
	heads := f.heads
	for {
		newest := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(heads); child++ {
			if heads[child].isNewer(&heads[newest]) {
				newest = child
			}
		}
		if newest == i {
			return
		}
		heads[i], heads[newest] = heads[newest], heads[i]
		i = newest
	}
}
