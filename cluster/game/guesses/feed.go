package guesses

import (
	"context"
	"slices"
	"sync"

	"cairn/cluster/engine"
	fsmgame "cairn/fsm/game"
)

// maxFeedRounds bounds the queries to each partition for one page of the feed.
const maxFeedRounds = 32

// Filter selects submissions.
type Filter struct {
	fsmgame.FeedQuery
	Answer string // a part of the answer, in any case; empty selects all
}

// Feed returns at most limit submissions, newest first, and the staleness of the oldest read. A
// page whose Next is set may have fewer, or none, if the filter selects few.
func (s Source) Feed(ctx context.Context, f Filter, limit int, c engine.Consistency) (page fsmgame.FeedPage, oldest engine.Staleness, err error) {
	for range maxFeedRounds {
		pages, age, err := s.readFeed(ctx, &f, limit-len(page.Rows), c)
		if err != nil {
			return fsmgame.FeedPage{}, 0, err
		}
		merged := merge(pages, limit-len(page.Rows))
		page.Rows, page.Next, oldest = append(page.Rows, merged.Rows...), merged.Next, max(oldest, age)
		if f.Before = page.Next; page.Next == nil || len(page.Rows) == limit || textSize(page.Rows) > maxFeedText {
			break
		}
	}
	return page, oldest, nil
}

// maxFeedText is the bytes of players' text at which a page of the feed is not extended.
const maxFeedText = 256 << 10

func textSize(rows []fsmgame.FeedRow) (n int) {
	for i := range rows {
		s := &rows[i].Submission
		n += len(s.Answer) + len(s.Player) + len(s.Reply)
	}
	return n
}

// readFeed returns a page of each partition that may have selected submissions.
func (s Source) readFeed(ctx context.Context, f *Filter, limit int, c engine.Consistency) (pages []*fsmgame.FeedPage, oldest engine.Staleness, err error) {
	query := s.feedQuery(f, limit)
	var mu sync.Mutex
	collect := func(resp []byte, age engine.Staleness, err error) error {
		if err != nil {
			return err
		}
		page, err := fsmgame.Unmarshal[fsmgame.FeedPage](resp)
		mu.Lock()
		defer mu.Unlock()
		pages, oldest = append(pages, page), max(oldest, age)
		return err
	}
	if f.Team != "" {
		err = collect(s.Engine.Read(ctx, engine.Key{Hunt: s.Hunt.ID, Team: f.Team}, c, query))
	} else {
		err = s.Engine.Scatter(ctx, s.Hunt.ID, c, func(read engine.ReadFunc) error { return collect(read(query)) })
	}
	return pages, oldest, err
}

// merge returns at most limit rows of the partitions' pages. It stops at the newest of their Next
// positions, because that partition may have unexamined rows that precede the others' older ones.
func merge(pages []*fsmgame.FeedPage, limit int) (merged fsmgame.FeedPage) {
	var rows []*fsmgame.FeedRow
	for _, p := range pages {
		for i := range p.Rows {
			rows = append(rows, &p.Rows[i])
		}
		if p.Next != nil && (merged.Next == nil || p.Next.Compare(*merged.Next) > 0) {
			merged.Next = p.Next
		}
	}
	slices.SortFunc(rows, func(a, b *fsmgame.FeedRow) int { return b.Position.Compare(a.Position) })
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
