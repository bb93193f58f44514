package organize

import (
	"context"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/fsm/game/view"
)

// maxFeedRounds bounds the queries to each partition for one page of the feed.
const maxFeedRounds = 32

// FeedFilter selects submissions.
type FeedFilter struct {
	view.FeedFilter
	Answer string // a part of the answer, in any case; empty selects all
}

// Feed returns at most limit submissions, newest first, and the staleness of the oldest read. A
// page whose Next is set may have fewer, or none, if the filter selects few.
func (s source) Feed(
	ctx context.Context, f FeedFilter, limit int, c engine.Consistency,
) (page view.FeedPage, oldest engine.Staleness, err error) {
	wanted := s.feedShare(&f, limit)
	for range maxFeedRounds {
		pages, age, err := s.readFeed(ctx, &f, wanted, c)
		if err != nil {
			return view.FeedPage{}, 0, err
		}

		merged := mergeFeed(pages, limit-len(page.Rows))
		page.Rows = append(page.Rows, merged.Rows...)
		page.Next = merged.Next
		oldest = max(oldest, age)
		f.Before = page.Next
		wanted = limit - len(page.Rows)
		if page.Next == nil || len(page.Rows) == limit || textSize(page.Rows) > maxFeedText {
			break
		}
	}
	return page, oldest, nil
}

// feedShare returns how many rows to ask of each partition at first. Teams are spread by their hashes, so little more
// than a partition's share of the page is mostly enough. Asking each partition for a whole page would multiply the work
// by the number of partitions.
func (s source) feedShare(f *FeedFilter, limit int) int {
	state := s.Engine.Metadata().State()
	if f.Team != "" || state.Layout(s.Hunt).Small {
		return limit
	}
	share := limit / max(len(state.Partitions()), 1)
	return min(limit, share+share/4+24)
}

// maxFeedText is the bytes of players' text at which a page of the feed is not extended.
const maxFeedText = 256 << 10

func textSize(rows []view.FeedRow) (n int) {
	for i := range rows {
		s := &rows[i].Submission
		n += len(s.Answer) + len(s.Player) + len(s.Reply)
	}
	return n
}

// readFeed returns a page of each partition that may have selected submissions.
func (s source) readFeed(
	ctx context.Context, f *FeedFilter, limit int, c engine.Consistency,
) ([]view.FeedPage, engine.Staleness, error) {
	q := view.ListFeed{Filter: f.FeedFilter, Answer: f.Answer, Limit: limit}
	if f.Team == "" {
		return call.ReadAll(ctx, s.Engine, s.scope(), c, q)
	}
	read := call.PartitionOf(ctx, s.Engine, engine.Key{Hunt: s.Hunt, Team: f.Team}, c)
	page, age, err := call.Read(read, s.scope(), q)
	return []view.FeedPage{page}, age, err
}

// mergeFeed returns at most limit rows of the partitions' pages. It stops at the newest of their Next
// positions, because that partition may have unexamined rows that precede the others' older ones.
func mergeFeed(pages []view.FeedPage, limit int) (merged view.FeedPage) {
	var rows []*view.FeedRow
	for _, p := range pages {
		for i := range p.Rows {
			rows = append(rows, &p.Rows[i])
		}
		if p.Next != nil && (merged.Next == nil || p.Next.Compare(*merged.Next) > 0) {
			merged.Next = p.Next
		}
	}

	slices.SortFunc(rows, func(a, b *view.FeedRow) int { return b.Position.Compare(a.Position) })
	for i, row := range rows {
		if merged.Next != nil && row.Position.Compare(*merged.Next) < 0 {
			break
		}
		if i == limit {
			merged.Next = &rows[i-1].Position
			break
		}
		merged.Rows = append(merged.Rows, *row)
	}
	return merged
}
