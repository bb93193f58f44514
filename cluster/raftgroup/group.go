package raftgroup

import (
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
	log   *aheadLog

	opened    atomic.Pointer[raft.Raft] // raft, for its own main loop, which runs before Open has it
	leading   atomic.Bool
	since     atomic.Uint64 // newest entry when this replica began to lead
	wedged    atomic.Int64  // unix nanoseconds since when writes are refused by a stuck transfer; 0: they are not
	stood     atomic.Uint64 // newest term in which Nominate was obeyed
	snapshots atomic.Pointer[raft.SnapshotMeta]
	snaps     openings
	overtaken atomic.Bool // see Snapshot
	began     time.Time
	cancel    context.CancelFunc
	running   sync.WaitGroup
	closed    chan struct{} // once raft has stopped
	ended     sync.Once     // closes closed
}

// observations is how many changes of leadership may queue. Beyond it raft drops them,
// and watch reads the present state anyway.
const observations = 64

// Open starts the replica: it restores the newest snapshot, then follows, campaigns or
// idles as its configuration says. Entries behind the snapshot are applied once a leader
// says that they are committed. A new replica without a configuration idles until a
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
	if err := errors.Join(undoHalfBootstrap(c), keepTerm(c)); err != nil {
		return nil, fmt.Errorf("start replica %s of %s: %w", c.Replica, c.Name, err)
	}
	g := &Group{
		conf: c, fsm: &applier{machine: c.Machine, fatal: c.Fatal, snaps: c.Snapshots},
		snaps: newOpenings(c.Snapshots), began: time.Now(), closed: make(chan struct{}),
	}
	g.fsm.restored = g.snapshots.Store
	g.trans = NewTransport(c.ID, c.Replica, c.Link, c.Unsent, c.Timing.Heartbeat/beatsPerTimeout)
	g.trans.sends, g.trans.later, g.trans.wall, g.trans.phase = c.SnapshotSlots, c.OnSuperseded, c.Now, c.Phase
	g.log = newAheadLog(c.Logs, g.mayRunAhead, g.writeFailed)
	g.fsm.logs, g.trans.settle, g.trans.agreed, g.trans.termOf = g.log, g.log.settle, g.agreed, g.termOf
	r, err := raft.NewRaft(c.raft(), g.fsm, watchedLog{g.log, &g.fsm.configs}, &votes{StableStore: c.Stable}, g.snaps, g.trans)
	if err != nil {
		g.trans.Close()
		if g.fsm.refused != nil { // as text: a read that failed once must not look like damage
			err = fmt.Errorf("%w: %v", err, g.fsm.refused)
		}
		return nil, fmt.Errorf("start replica %s of %s: %w", c.Replica, c.Name, err)
	}
	g.raft = r
	g.opened.Store(r)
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
	g.standAlone()
	return g, nil
}

// agreed is the index of the last entry that this replica has, in its log or a snapshot, and
// knows to be committed: all up to it are also those of every leader from the present term on.
func (g *Group) agreed() (index, term uint64) {
	if r := g.opened.Load(); r != nil {
		return r.AppliedIndex(), r.CurrentTerm()
	}
	return 0, 0
}

// termOf is the term of an entry in the log, 0 if it is not there.
func (g *Group) termOf(index uint64) uint64 {
	var l raft.Log
	if index == 0 || g.log.GetLog(index, &l) != nil {
		return 0
	}
	return l.Term
}

// Bootstrap makes this replica the only voter of a new group. Only the founder
// of a group calls it, once; on a replica that has any state it does nothing.
func (g *Group) Bootstrap() error {
	self := raft.Server{ID: raft.ServerID(g.conf.Replica.String()), Address: g.trans.LocalAddr()}
	err := g.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}).Error()
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return err
	}
	g.standAlone()
	return nil
}

// standAlone makes a replica that is its group's only voter campaign at once: it
// has nobody to wait for, and a group of one would otherwise start with a pause
// of up to two heartbeat timeouts.
func (g *Group) standAlone() {
	conf, err := g.Configuration()
	if err != nil {
		return
	}
	for _, s := range conf.Servers {
		if s.Voter != (s.Replica == g.conf.Replica) {
			return
		}
	}
	if len(conf.Servers) > 0 {
		g.running.Go(g.trans.campaign)
	}
}

// Close stops the replica. What it acknowledged is on disk.
func (g *Group) Close() error {
	g.cancel()
	g.trans.Close() // before Shutdown, which waits for calls under way
	err := g.raft.Shutdown().Error()
	g.log.settle(everything) // whoever opens the log next finds it at rest; a write that failed was told
	g.ended.Do(func() { close(g.closed) })
	g.running.Wait()
	return err
}

// mayRunAhead reports whether this replica leads a group that one voter cannot decide
// for. Raft's main loop asks, when it stores entries.
func (g *Group) mayRunAhead() bool {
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

// writeFailed ends a replica that has told others of entries which it cannot store itself.
func (g *Group) writeFailed(err error) {
	if g.trans.ctx.Err() == nil { // else the log was closed before a write that nobody waits for
		g.conf.Fatal(fmt.Errorf("%s: entries that were sent cannot be written here: %w", g.conf.Name, err))
	}
}

// await is what Error of one of raft's futures returns, ended by Close. Raft
// leaves futures unanswered whose entries were committed but not yet applied when
// it shut down. It waits for an answer or for the end of the channel that a
// future has in ShutdownCh, but gives entries none.
func (g *Group) await(f raft.Future) error {
	v := reflect.Indirect(reflect.ValueOf(f))
	if end := v.FieldByName("ShutdownCh"); end.IsValid() && end.IsNil() {
		end.Set(reflect.ValueOf(g.closed))
	}
	return f.Error()
}

// watch tells OnLeader of this replica's leadership. Raft changes its state before it sends
// word of that, and drops word only while more is waiting: whoever looks again after each
// ends with the present state.
func (g *Group) watch(ctx context.Context, seen <-chan raft.Observation) {
	defer g.running.Done()
	for {
		if leads := g.Leads(); g.leading.Load() != leads {
			if leads {
				g.since.Store(g.raft.LastIndex())
			}
			g.leading.Store(leads)
			g.led(leads)
		}
		select {
		case <-ctx.Done():
			return
		case <-seen:
		}
	}
}

func (g *Group) led(leads bool) {
	g.wedged.Store(0)
	if !leads {
		if age, ok := g.ledFor(); ok { // then it had everything committed
			g.trans.peers.heard(g.Commit(), fsm.TimeOf(g.conf.Now().Add(-age)), g.trans.now().Add(-age))
		}
	}
	if g.conf.OnLeader != nil {
		g.conf.OnLeader(leads, g.ledTerm())
	}
}

// ledTerm is the term that this replica leads in; 0 if it does not, or that changes at this
// moment. (Raft steps down before it enters another term.)
func (g *Group) ledTerm() uint64 {
	if term := g.Term(); g.Leads() && g.Term() == term {
		return term
	}
	return 0
}

// Replica is this member's name; Name and ID are the group's.
func (g *Group) Replica() fsm.Replica { return g.conf.Replica }
func (g *Group) Name() string         { return g.conf.Name }
func (g *Group) ID() uint32           { return g.conf.ID }

// Leads reports whether this replica believes to lead. Only a committed entry
// proves that it does.
func (g *Group) Leads() bool { return g.raft.State() == raft.Leader }

// Leader is the replica this one believes to lead; zero if it knows none.
func (g *Group) Leader() fsm.Replica {
	_, id := g.raft.LeaderWithID()
	r, _ := fsm.ParseReplica(string(id))
	return r
}

// Term is the current term.
func (g *Group) Term() uint64 { return g.raft.CurrentTerm() }

// LastContact is when this follower last heard from a leader, zero if it never has; now
// on the leader.
func (g *Group) LastContact() time.Time {
	if g.Leads() {
		return time.Now()
	}
	return g.raft.LastContact()
}

// Silence is for how long this replica has not heard from a leader, since it was opened.
func (g *Group) SinceLeaderContact() time.Duration {
	at := g.LastContact()
	if at.Before(g.began) {
		at = g.began
	}
	return time.Since(at)
}

// Applied is the index up to which the machine's state is current, Last that of
// the newest entry in the log.
func (g *Group) Applied() uint64 { return g.fsm.index() }
func (g *Group) Last() uint64    { return g.raft.LastIndex() }

// through is Applied, or the end of the committed entries behind it that do not concern the
// machine: the ones that begin a term, which raft keeps to itself. Without them a quiet
// follower would lag from one election to the next entry.
func (g *Group) through() uint64 {
	at := g.Applied()
	for l := new(raft.Log); at < g.Commit() && g.log.GetLog(at+1, l) == nil && l.Type == raft.LogNoop; {
		at++
	}
	return at
}

// LastTerm is the term of the newest entry. It formats all of raft's statistics.
func (g *Group) LastTerm() uint64 {
	term, _ := strconv.ParseUint(g.raft.Stats()["last_log_term"], 10, 64)
	return term
}

// Commit is the newest index this replica knows to be committed.
func (g *Group) Commit() uint64 { return g.raft.CommitIndex() }

// ErrGivenUp is the answer of WaitUnless when it was told to wait no more.
var ErrWaitAborted = errors.New("given up")

// giveUpEvery is how often WaitUnless asks whether to give up.
const giveUpEvery = 50 * time.Millisecond

// Wait returns when the machine has applied index, or ctx ends.
func (g *Group) Wait(ctx context.Context, index uint64) error {
	return g.WaitUnless(ctx, index, func(time.Time) bool { return false })
}

// WaitUnless is Wait, and ends with ErrGivenUp once giveUp, told when the waiting
// began, says so.
func (g *Group) WaitUnless(ctx context.Context, index uint64, giveUp func(began time.Time) bool) error {
	began := time.Now()
	for {
		applied, moved := g.fsm.position()
		if applied >= index {
			return nil
		}
		look := time.NewTimer(giveUpEvery)
		select {
		case <-moved:
		case <-look.C:
			if giveUp(began) {
				return ErrWaitAborted
			}
		case <-ctx.Done():
			look.Stop()
			return ctx.Err()
		}
		look.Stop()
	}
}

// Staleness bounds the age of this replica's state: everything committed that
// long ago is in it. A leader's is as old as the last word of a quorum. A follower's
// is as old as the last append whose commits are applied, plus the lease (a leader cut
// off may send for that long after its successor was elected) plus skew, the
// most that two clocks of the cluster may differ. ok is false when there is no
// bound, yet or because they differ by more.
func (g *Group) Staleness(skew time.Duration) (age time.Duration, ok bool) {
	if g.Leads() {
		age, ok = g.ledFor()
		return age, ok && g.leading.Load()
	}
	age, ok = g.trans.peers.age(g.through(), g.conf.Now(), g.trans.now(), skew)
	return max(0, age) + g.conf.Timing.Lease + skew, ok
}

// ledFor returns how long ago this leader certainly led: when it sent the append that a
// quorum has answered last. Raft's own lease says less: a process that was stopped for an
// hour believes to lead until it looks. ok is false while it has yet to apply what its
// predecessors committed.
func (g *Group) ledFor() (age time.Duration, ok bool) {
	conf, err := g.Configuration()
	if err != nil || g.through() < g.since.Load() {
		return 0, false
	}
	now, asked := g.trans.now(), []time.Time{}
	for _, s := range conf.Servers {
		switch {
		case !s.Voter:
		case s.Replica == g.Replica():
			asked = append(asked, now)
		default:
			asked = append(asked, g.trans.peers.asked(s.Replica.String()))
		}
	}
	if len(asked) == 0 {
		return 0, false
	}
	slices.SortFunc(asked, time.Time.Compare)
	last := asked[(len(asked)-1)/2] // a majority has answered this or a later one
	return now.Sub(last), !last.IsZero()
}

// Behind is how many committed entries this replica has yet to apply, as far as it knows;
// ok is false until a leader has told it since it was opened.
func (g *Group) ApplyLag() (entries uint64, ok bool) {
	if g.Leads() {
		return 0, true
	}
	return g.trans.peers.behind(g.through())
}

// Peer is what this leader knows of a follower, of its present term.
func (g *Group) Peer(r fsm.Replica) Peer { return g.trans.peers.Peer(g.Term(), r.String()) }

// Serve handles a message from a peer's replica; ServeSnapshot a stream.
func (g *Group) Serve(ctx context.Context, from fsm.NodeID, kind Kind, body []byte) ([]byte, error) {
	return g.trans.Serve(ctx, from, kind, body)
}

// ServeSnapshot receives a snapshot that a leader sends, and closes conn.
func (g *Group) ServeSnapshot(from fsm.NodeID, conn net.Conn) error {
	return g.trans.ServeSnapshot(from, conn)
}

// enqueueTimeout bounds the wait for raft's main loop to take an entry.
const enqueueTimeout = 2 * time.Second

// Propose appends one entry and returns its index and what Apply returned for it
// here. An entry without data is a barrier. Errors:
//
//   - NotLeader: not appended; the message names the leader if one is known;
//   - OutcomeUnknown: it may yet be committed, by this leader's successor.
//
// The entry must not be changed afterwards, whatever the answer: it may still be on its way.
func (g *Group) Propose(entry []byte) (index uint64, result any, err error) {
	f := g.raft.Apply(entry, enqueueTimeout)
	err = g.await(f)
	switch {
	case err == nil:
		g.wedged.Store(0)
		return f.Index(), f.Response(), nil
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		g.wedged.CompareAndSwap(0, time.Now().UnixNano())
		return 0, nil, g.notLeader()
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout):
		return 0, nil, g.notLeader()
	}
	return 0, nil, fsm.Errorf(fsm.OutcomeUnknown, "%s: %v", g.conf.Name, err)
}

// notLeader says whom this replica believes to lead: the router reads the
// node's id from the message.
func (g *Group) notLeader() *fsm.Error {
	leader := g.Leader().Node
	if leader == g.conf.Replica.Node {
		leader = "" // it leads, but hands over
	}
	return &fsm.Error{Kind: fsm.NotLeader, Msg: string(leader)}
}

// Stuck is Wedged, made sure of: a transfer that only failed lets the next entry through, and
// there may have been none since.
func (g *Group) ConfirmWedged() bool {
	if !g.Wedged() {
		return false
	}
	g.Propose(nil)
	return g.Wedged()
}

// Wedged reports whether a leadership transfer that never ended has kept this
// leader from writing for two election timeouts (the library's issue 696). The
// cure is to close the group and open it again.
func (g *Group) Wedged() bool {
	since := g.wedged.Load()
	return since != 0 && g.Leads() && time.Since(time.Unix(0, since)) > 2*g.conf.Timing.Election
}
