package organize

import (
	"context"
	"sync"
	"time"

	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Limits of the cursors on a node. A page whose cursor is gone only takes longer.
const (
	maxFeedCursors     = 256
	maxFeedCursorBytes = 16 << 20
	feedCursorIdle     = 10 * time.Second // a cursor may hold teams that have since been erased
)

// FeedQuery is the number of the query that FeedCursors evaluates.
var FeedQuery = uint16(view.ListFeed{}.Number())

// FeedCursors evaluates the queries for the feed on a node's replicas, and keeps a game.FeedCursor for each list that
// is being read page by page. It is safe for concurrent use.
type FeedCursors struct {
	cursors cache.LRU[feedKey, sizedCursor]
}

type feedKey struct {
	partition fsm.PartitionID
	hunt      fsm.HuntRef
	selection string // the encoded query, without its position and limit
}

type sizedCursor struct {
	*feedCursor
	hunt  fsm.HuntID
	bytes int
}

type feedCursor struct {
	mu     sync.Mutex
	cursor game.FeedCursor
}

// NewFeedCursors returns the cursors of a node.
func NewFeedCursors() *FeedCursors {
	cursors := cache.NewLRU[feedKey](maxFeedCursors, maxFeedCursorBytes, func(c sizedCursor) int { return c.bytes })
	return &FeedCursors{cursors.SharedBy(func(c sizedCursor) string { return string(c.hunt) })}
}

// Evaluate is game.Query.Evaluate for a view.ListFeed.
func (f *FeedCursors) Evaluate(m *partition.Machine, q *game.Query) ([]byte, error) {
	r, err := q.Reader(m)
	if err != nil {
		return nil, err
	}
	return game.Answer(q, func(list view.ListFeed) (view.FeedPage, error) {
		if list.Filter.Before == nil || list.Filter.Team != "" {
			return r.ListFeed(list)
		}

		selection := list
		selection.Filter.Before, selection.Limit = nil, 0
		key := feedKey{m.Info().Partition, q.Scope.Hunt, string(wire.Marshal(selection))}

		// A query holds up its partition, so it does not wait for another query.
		kept, found := f.cursors.Get(key)
		if !found || !kept.mu.TryLock() {
			kept.feedCursor = new(feedCursor)
			kept.mu.Lock()
		}
		defer kept.mu.Unlock()

		page, err := r.ContinueFeed(&kept.cursor, list)
		replace := func(sizedCursor) bool { return false }
		f.cursors.Put(key, sizedCursor{kept.feedCursor, q.Scope.Hunt.ID, kept.cursor.Size()}, replace)
		return page, err
	})
}

// Maintain drops the cursors that are no longer used.
func (f *FeedCursors) Maintain(context.Context) { f.cursors.RemoveUnused(feedCursorIdle) }
