package cluster

import (
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/rpc"
)

// Events are a node's callbacks for logs and metrics. Each may be nil. They are called
// concurrently and must not block.
type Events struct {
	// Committed reports a partition entry with n commands that this node committed as leader, and
	// how long its oldest request was queued.
	Committed func(n int, waited time.Duration)
	// Applied reports an entry that a replica has applied, with its controller.Result or []partition.Result.
	Applied func(entry []byte, result any)
	// Admitted reports how long a request waited for its permit. Bulk requests are omitted.
	Admitted func(waited time.Duration)
	// AwaitedTurn reports how long a goroutine waited for a turn of its tenant, if none was free.
	AwaitedTurn func(waited time.Duration)
	// Rejected reports a request that was shed, with one of RejectReasons.
	Rejected func(reason string)
	// Forwarded reports a request sent to the presumed leader of its partition, with one of
	// ForwardResults.
	Forwarded func(result string)
	// LeaderChanged reports that this node gained or lost the leadership of a group.
	LeaderChanged func(group string, leads bool)
	// Elected reports that this node gained the leadership of a group other than by a transfer.
	Elected func(group string)
	// SnapshotTook reports how long it took to write a snapshot of a group.
	SnapshotTook func(group string, took time.Duration)
	// Unresponsive reports a call to a member that failed to connect or timed out.
	Unresponsive func()
	// Reassigned reports a change to a partition's desired replicas or leader, with one of
	// ReassignReasons.
	Reassigned func(reason string)
	// Split reports a split that this node started, with one of SplitReasons.
	Split func(reason string)
	// Diverged reports a consistency check that found replicas with different states.
	Diverged func()
}

// All values that Events passes as a result or reason.
var (
	ForwardResults  = rpc.ForwardResults
	RejectReasons   = []string{admission.ReasonQueueFull, admission.ReasonDeadline, admission.ReasonRate}
	ReassignReasons = []string{
		placement.ReasonRepair, placement.ReasonLeave, placement.ReasonJoin, placement.ReasonZone,
		placement.ReasonBalance, placement.ReasonLeader, placement.ReasonLoad,
	}
	SplitReasons = []string{
		placement.SplitNodes, placement.SplitMinimum, placement.SplitSize, placement.SplitLoad, placement.SplitManual,
	}
)

func (e Events) withDefaults() Events {
	if e.Committed == nil {
		e.Committed = func(int, time.Duration) {}
	}
	if e.Admitted == nil {
		e.Admitted = func(time.Duration) {}
	}
	if e.AwaitedTurn == nil {
		e.AwaitedTurn = func(time.Duration) {}
	}
	if e.Rejected == nil {
		e.Rejected = func(string) {}
	}
	if e.Forwarded == nil {
		e.Forwarded = func(string) {}
	}
	if e.LeaderChanged == nil {
		e.LeaderChanged = func(string, bool) {}
	}
	if e.Elected == nil {
		e.Elected = func(string) {}
	}
	if e.SnapshotTook == nil {
		e.SnapshotTook = func(string, time.Duration) {}
	}
	if e.Unresponsive == nil {
		e.Unresponsive = func() {}
	}
	if e.Reassigned == nil {
		e.Reassigned = func(string) {}
	}
	if e.Split == nil {
		e.Split = func(string) {}
	}
	if e.Diverged == nil {
		e.Diverged = func() {}
	}
	return e
}
