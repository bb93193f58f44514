package raftgroup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// Group is this node's replica of one Raft group.
type Group struct {
	conf  Config
	raft  *raft.Raft
	trans *Transport
	fsm   *applier
	log   *asyncLog

	// opened is the same as raft, for callbacks from the main loop, which starts before NewRaft returns.
	opened atomic.Pointer[raft.Raft]

	// Leadership.
	leading          atomic.Bool   // the state that watch has last seen
	leaderStartIndex atomic.Uint64 // last index when this replica became leader
	wedgedSince      atomic.Int64  // Unix nanoseconds since when a stuck transfer has blocked writes, or 0
	campaignTerm     atomic.Uint64 // newest term in which Campaign started an election
	confirmations    confirmations // see ReadIndex

	// Snapshots.
	lastSnapshot     atomic.Pointer[raft.SnapshotMeta] // see LastSnapshot
	snaps            watchedSnapshots
	snapshotOutdated atomic.Bool // Raft's snapshot index is outdated; see Snapshot

	// Divergence.
	termsMu      sync.Mutex
	terms        Terms         // see CommittedTerms
	rejectedTerm atomic.Uint64 // of the last leader whose rejection checkLog has logged

	// The log at Open; see Replayed.
	lastAtOpen     uint64
	lastTermAtOpen uint64
	replayed       atomic.Bool

	// Lifetime.
	openedAt  time.Time
	cancel    context.CancelFunc
	running   sync.WaitGroup
	closed    chan struct{} // closed once Raft has stopped
	closeOnce sync.Once     // closes closed
}

// observations is the buffer size for Raft's reports of state changes. Raft drops a report if the buffer is full, which
// is harmless because watch reads the current state.
const observations = 64

// Open restores the newest snapshot and starts the replica. Entries after the snapshot are applied
// once a leader reports them committed. A new replica without a configuration is idle until a
// leader adds it.
func Open(c Config) (*Group, error) {
	if c.Timing == (Timing{}) {
		c.Timing = DefaultTiming
	}
	if c.Trailing == 0 {
		c.Trailing = DefaultTrailing
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if err := c.Timing.Validate(); err != nil {
		return nil, err
	}

	// Repair the states of the storage that Raft cannot start from.
	if err := errors.Join(undoPartialBootstrap(c), raiseTermToSnapshot(c)); err != nil {
		return nil, fmt.Errorf("start replica %s of %s: %w", c.Replica, c.Name, err)
	}

	g := newGroup(c)
	logs := watchedLog{g.log, &g.fsm.configs}
	r, err := raft.NewRaft(c.raft(), g.fsm, logs, &voteStore{StableStore: c.Stable}, g.snaps, g.trans)
	if err != nil {
		g.trans.Close()
		if g.fsm.restoreErr != nil { // not wrapped: a transient read error must not be classified as corruption
			err = fmt.Errorf("%w: %v", err, g.fsm.restoreErr)
		}
		return nil, fmt.Errorf("start replica %s of %s: %w", c.Replica, c.Name, err)
	}
	g.raft = r
	g.opened.Store(r)
	g.loadTerms()
	g.lastAtOpen = g.Last()
	g.lastTermAtOpen = g.termAt(g.lastAtOpen)

	ctx, cancel := context.WithCancel(context.Background())
	g.cancel = cancel
	seen := make(chan raft.Observation, observations)
	r.RegisterObserver(raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.RaftState)
		return ok
	}))
	g.running.Add(2)
	go g.watch(ctx, seen)
	go g.snapshotLoop(ctx)

	// Waiting for Raft's first timeout would leave the group without a leader for seconds.
	if c.Campaign {
		g.trans.transferAt.Store(new(g.trans.now())) // counts as a transfer, since no leader has failed
		g.running.Go(g.trans.campaign)
	} else {
		g.campaignIfOnlyVoter()
		g.running.Go(func() { g.shortenFirstTimeout(ctx) })
	}
	return g, nil
}

// newGroup connects the parts that Raft is given: the machine, the log and the transport.
func newGroup(c Config) *Group {
	g := &Group{
		conf:     c,
		snaps:    newWatchedSnapshots(c.Snapshots),
		openedAt: time.Now(),
		closed:   make(chan struct{}),
	}
	g.confirmations.changed = make(chan struct{})
	g.log = newAsyncLog(c.Logs, g.canWriteAsync, g.writeFailed)
	g.fsm = &applier{
		machine:   c.Machine,
		fatal:     c.Fatal,
		snaps:     c.Snapshots,
		logs:      g.log,
		restored:  g.lastSnapshot.Store,
		onApplied: c.OnApplied,
		discarded: c.Discarded,
	}

	g.trans = NewTransport(c.ID, c.Replica, c.Link, c.Unsent, c.Timing.Heartbeat/beatsPerTimeout)
	g.trans.snapshotPermits = c.SnapshotPermits
	g.trans.onSuperseded = c.OnSuperseded
	g.trans.wall = c.Now
	g.trans.phase = c.Phase
	g.trans.patience = cmp.Or(c.Patience, g.trans.patience)
	g.trans.isNonvoter = g.isNonvoter
	g.trans.leaseOverrun = g.leaseOverrun
	g.trans.waitDurable = g.log.waitDurable
	g.trans.committedPrefix = g.committedPrefix
	g.trans.termOf = g.log.termOf
	g.trans.applied = g.Applied
	g.trans.describeLog = g.describeLog
	g.trans.checkLog = g.checkLog
	g.trans.checkVoter = c.CheckVoter
	if c.DeferAppends {
		g.trans.deferral.group = g
		g.trans.awaitAppend = g.trans.deferral.await
	}
	if c.DeliverOnDemand {
		g.trans.awaitAppend = g.awaitBatch
		g.trans.appended = g.sendCommitNotice
	}
	return g
}

// committedPrefix returns the current term and the last index that this replica both holds, in its log or a snapshot,
// and knows to be committed. Every leader from that term on has the same entries up to that index. The transport uses
// that to accept an append whose previous entry was compacted, and to skip an outdated snapshot. Both results are 0
// until Raft is open.
func (g *Group) committedPrefix() (index, term uint64) {
	if r := g.opened.Load(); r != nil {
		return r.AppliedIndex(), r.CurrentTerm()
	}
	return 0, 0
}

// Bootstrap makes this replica the only voter of a new group, and starts its election. Only the group's initial replica
// calls it. It does nothing if the replica has any state.
func (g *Group) Bootstrap() error {
	self := raft.Server{ID: raft.ServerID(g.conf.Replica.String()), Address: g.trans.LocalAddr()}
	err := g.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}).Error()
	if errors.Is(err, raft.ErrCantBootstrap) {
		// The replica has state, as after a restore, so Open has already started the election. A second election would
		// depose the winner of the first, and leave the outcome of its first entries unknown.
		return nil
	}
	if err != nil {
		return err
	}

	g.campaignIfOnlyVoter()
	return nil
}

// Close stops the replica. Everything that it acknowledged is durable.
func (g *Group) Close() error {
	g.cancel()
	g.trans.Close() // must precede Shutdown, which waits for calls in flight
	err := g.raft.Shutdown().Error()
	g.log.waitDurable(allEntries) // leave no write in flight for the next Open; writeFailed has reported any error
	g.closeOnce.Do(func() { close(g.closed) })
	g.running.Wait()
	return err
}

// canWriteAsync reports whether this replica leads a group with more than one voter. Raft's main loop calls it when
// storing entries. If the result is true, Raft may replicate the entries before they are on this node's disk; see
// asyncLog.
func (g *Group) canWriteAsync() bool {
	r := g.opened.Load()
	if r == nil || r.State() != raft.Leader {
		return false
	}

	newest, _ := g.fsm.configs.newest()
	voters := 0
	for _, s := range newest.conf.Servers {
		if s.Suffrage == raft.Voter {
			voters++
		}
	}
	return voters > 1
}

// writeFailed is called when an asynchronous log write fails. The leader may already have replicated the entries that
// it cannot persist, so the failure is fatal.
func (g *Group) writeFailed(err error) {
	if g.trans.ctx.Err() == nil { // during shutdown, the log may be closed before a background write
		g.conf.Fatal(fmt.Errorf("%s: cannot persist entries that may already be replicated: %w", g.conf.Name, err))
	}
}

// await is like f.Error, but also returns when the group is closed. Raft never completes a future
// whose entry was committed but not applied at shutdown. Error also waits on the future's
// ShutdownCh, which Raft leaves nil for log entries, so await sets it.
func (g *Group) await(f raft.Future) error {
	// The types of futures are unexported, so only reflection can reach the field.
	v := reflect.Indirect(reflect.ValueOf(f))
	index, ok := shutdownFields.Load(v.Type())
	if !ok {
		field, _ := v.Type().FieldByName("ShutdownCh")
		index, _ = shutdownFields.LoadOrStore(v.Type(), field.Index)
	}
	if index := index.([]int); index != nil && v.FieldByIndex(index).IsNil() {
		v.FieldByIndex(index).Set(reflect.ValueOf(g.closed))
	}

	return f.Error()
}

// shutdownFields caches the index of ShutdownCh by type of future, because the search allocates.
var shutdownFields sync.Map

// Replica returns this member's name. Name and ID identify the group.
func (g *Group) Replica() fsm.Replica { return g.conf.Replica }
func (g *Group) Name() string         { return g.conf.Name }
func (g *Group) ID() uint32           { return g.conf.ID }

// Applied returns the last index applied to the machine. Last returns the last index in the log.
func (g *Group) Applied() uint64 { return g.fsm.index() }
func (g *Group) Last() uint64    { return g.raft.LastIndex() }

// effectiveApplied is Applied, advanced over committed no-op entries. Raft appends a no-op entry at the start of each
// term and does not pass it to the machine, so an idle follower would otherwise appear to lag until the next command.
func (g *Group) effectiveApplied() uint64 {
	at := g.Applied()
	for l := new(raft.Log); at < g.Commit() && g.log.GetLog(at+1, l) == nil && l.Type == raft.LogNoop; {
		at++
	}
	return at
}

// LastTerm returns the term of the last entry. It is slow, because it formats all of Raft's
// statistics.
func (g *Group) LastTerm() uint64 {
	term, _ := strconv.ParseUint(g.raft.Stats()["last_log_term"], 10, 64)
	if last := g.LastSnapshot(); last != nil { // the log may be empty
		term = max(term, last.Term)
	}
	return term
}

// Commit returns the highest index that this replica knows to be committed.
func (g *Group) Commit() uint64 { return g.raft.CommitIndex() }

// ErrWaitAborted is returned by WaitUnless when its callback ends the wait.
var ErrWaitAborted = errors.New("wait aborted")

// abortPollInterval is how often WaitUnless calls its callback.
const abortPollInterval = 50 * time.Millisecond

// Wait blocks until the machine has applied index or ctx is done.
func (g *Group) Wait(ctx context.Context, index uint64) error {
	return g.WaitUnless(ctx, index, func(time.Time) bool { return false })
}

// WaitUnless is like Wait, but calls abort with the start time of the wait after each abortPollInterval in which no
// entry was applied. If abort returns true, WaitUnless returns ErrWaitAborted.
func (g *Group) WaitUnless(ctx context.Context, index uint64, abort func(start time.Time) bool) error {
	start := time.Now()
	for {
		applied, moved := g.fsm.position()
		if applied >= index {
			return nil
		}

		poll := time.NewTimer(abortPollInterval)
		select {
		case <-moved:
		case <-poll.C:
			if abort(start) {
				return ErrWaitAborted
			}
		case <-ctx.Done():
			poll.Stop()
			return ctx.Err()
		}
		poll.Stop()
	}
}

// Staleness returns an upper bound on the age of this replica's state: the state includes everything that was committed
// at least that long ago. skew is the maximum difference between the clocks of two nodes.
//
// On a leader, the age is the time since a quorum confirmed its leadership. On a follower, it is the age of the last
// append whose commit index is applied, plus the lease (a deposed leader may keep sending for that long), plus skew. ok
// is false if there is no bound yet, or if the clocks differ by more than skew.
func (g *Group) Staleness(skew time.Duration) (age time.Duration, ok bool) {
	if g.Leads() {
		age, ok = g.sinceQuorumContact()
		return age, ok && g.leading.Load()
	}

	age, ok = g.trans.progress.age(g.effectiveApplied(), g.conf.Now(), g.trans.now(), skew)
	return max(0, age) + g.conf.Timing.Lease + skew, ok
}

// sinceQuorumContact returns the time since this leader sent the last append that a quorum responded to. Raft's own
// lease is weaker: a process that was paused for an hour stays leader until its next check. ok is false until a quorum
// has responded, and the entries committed by previous leaders are applied.
func (g *Group) sinceQuorumContact() (age time.Duration, ok bool) {
	conf, err := g.Configuration()
	if err != nil || g.effectiveApplied() < g.leaderStartIndex.Load() {
		return 0, false
	}

	// A response proves that its sender accepted this leader at some time after the request was sent.
	now := g.trans.now()
	sent := []time.Time{}
	for _, s := range conf.Servers {
		switch {
		case !s.Voter:
		case s.Replica == g.Replica():
			sent = append(sent, now)
		default:
			sent = append(sent, g.trans.progress.lastRequest(s.Replica.String()))
		}
	}
	if len(sent) == 0 {
		return 0, false
	}

	// A majority has responded to a request that was sent at or after the lower median.
	slices.SortFunc(sent, time.Time.Compare)
	last := sent[(len(sent)-1)/2]
	return now.Sub(last), !last.IsZero()
}

// Peer returns this leader's view of a follower in the current term.
func (g *Group) Peer(r fsm.Replica) Peer { return g.trans.progress.Peer(g.Term(), r.String()) }

// Serve handles a Raft message from a peer and returns the response.
func (g *Group) Serve(ctx context.Context, from fsm.NodeID, kind Kind, body []byte) ([]byte, error) {
	return g.trans.Serve(ctx, from, kind, body)
}

// ServeSnapshot receives a snapshot from a leader and closes conn.
func (g *Group) ServeSnapshot(from fsm.NodeID, conn net.Conn) error {
	return g.trans.ServeSnapshot(from, conn)
}

// enqueueTimeout bounds the wait for Raft's main loop to accept an entry.
const enqueueTimeout = 2 * time.Second

// Propose appends one entry and returns its index and the local result of Apply. An empty entry is
// a barrier. Errors:
//
//   - NotLeader: the entry was not appended. The error names the leader, if known.
//   - OutcomeUnknown: a later leader may still commit the entry.
//
// The caller must not modify entry afterwards, even after an error, because it may still be in
// flight.
func (g *Group) Propose(entry []byte) (index uint64, result any, err error) {
	f := g.raft.ApplyLog(g.newEntry(entry), enqueueTimeout)
	err = g.await(f)
	switch {
	case err == nil:
		g.wedgedSince.Store(0)
		return f.Index(), f.Response(), nil
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		// This is normal while a transfer lasts. Note when it began, in case it never ends; see Wedged.
		g.wedgedSince.CompareAndSwap(0, time.Now().UnixNano())
		return 0, nil, g.NotLeader()
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout):
		return 0, nil, g.NotLeader()
	}

	// Leadership was lost or the group was closed, possibly after the entry had reached a follower.
	return 0, nil, fsm.Errorf(fsm.OutcomeUnknown, "%s: %v", g.conf.Name, err)
}
