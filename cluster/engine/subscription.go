package engine

import (
	"context"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// Topic names the changes of one team, or of all teams of a hunt if Team is empty.
type Topic struct {
	Hunt fsm.HuntRef
	Team fsm.TeamID
	// Home names the changes of the hunt itself instead; see partition.Change.OfHome.
	Home bool
}

// Subscription is a set of topics, each registered with the leaders of its partitions. Only their changes
// reach this node. It follows failovers, splits and the spreading of hunts, and holds no resources while it
// is empty. It is safe for concurrent use.
type Subscription interface {
	// Add adds a topic, without blocking. Each of its partitions then reports a gap.
	Add(Topic)
	// Remove removes a topic, without blocking. Some of its changes may still be reported.
	Remove(Topic)
	// Await blocks until the first gaps of a topic have been handled, or ctx ends.
	Await(context.Context, Topic)
}

// Changes is a report of one partition. It names committed changes; their data is in the teams' journals,
// unless the game has published a delta with them.
type Changes struct {
	Partition fsm.PartitionID
	// List continues the previous report, in commit order.
	List []partition.Change
	// Gaps is set instead of List. Changes of these topics may have been omitted: they are new, or there
	// was a leader change, a split or an error, or the subscriber is too slow.
	Gaps []Topic
	// Err is set along with Gaps if the partition has been unreachable for seconds.
	Err error
	// Reader returns a function that queries a hunt, in a state that includes the changes and, after a gap, every
	// acknowledged write. That takes no permit and needs no read barrier. Reader is nil if Err is set.
	Reader func(context.Context, fsm.HuntRef) ReadFunc
}
