package raftgroup

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"cairn/cluster/internal/clock"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// Kind is the kind of a Raft message on the wire. The node's other messages
// use kinds from KindEnd on.
type Kind uint8

const (
	KindAppend Kind = iota
	KindVote
	KindPreVote
	KindTimeoutNow
	KindSnapshot      // a stream, not a call
	KindCheckedAppend // KindAppend after a logCheck
	KindEnd
)

// Timeouts of calls between replicas. Raft treats a call that times out as a lost message.
const (
	appendTimeout   = 8 * time.Second
	voteTimeout     = 4 * time.Second  // the longest election; persisting a vote can take seconds on a slow disk
	transferTimeout = 2 * time.Second  // for TimeoutNow; the leader accepts no entries meanwhile
	snapshotIdle    = 30 * time.Second // without progress on a snapshot stream
	restoreTimeout  = 2 * time.Minute  // for a follower to restore a snapshot; holds a snapshot permit
	unreachableWait = 30 * time.Second // how long an append is retried while its peer is unreachable
	voteRetryMin    = 2 * time.Millisecond
	voteRetryFor    = time.Second
	redialMin       = 20 * time.Millisecond
	redialMax       = 200 * time.Millisecond
)

// Link sends messages to other nodes. Call returns an error that wraps Config.Unsent if the peer
// provably received nothing.
type Link interface {
	Call(ctx context.Context, to fsm.NodeID, kind uint8, group uint32, body []byte) ([]byte, error)
	Stream(ctx context.Context, to fsm.NodeID, kind uint8, group uint32) (net.Conn, error)
}

// Transport is the raft.Transport of one group over the shared Link. Server ids
// and addresses are replica names ("node.incarnation").
type Transport struct {
	group  uint32
	local  fsm.Replica
	name   string // local as a string
	link   Link
	unsent error // wrapped by Link's errors when nothing was sent

	now   func() time.Time
	wall  func() time.Time // timestamps envelopes
	beat  time.Duration    // heartbeats are aligned to this interval, unless it is 0
	phase time.Duration    // of the node's beats

	// The Group sets these.
	onSuperseded    func(as fsm.Replica, by fsm.NodeID) // see Config.OnSuperseded; may be nil
	snapshotPermits chan struct{}                       // see Config.SnapshotPermits; may be nil
	waitDurable     func(index uint64) error            // see asyncLog
	committedPrefix func() (index, term uint64)         // see Group.committedPrefix
	applied         func() uint64                       // see Group.Applied
	termOf          func(index uint64) uint64           // see asyncLog.termOf

	// See divergence.go. Both are nil without a Group.
	describeLog func(term uint64, rejectedAt time.Time) (logCheck, error)
	checkLog    func(leader fsm.NodeID, term uint64, check logCheck) error

	// See heartbeat.go.
	patience     *clock.Patience
	isNonvoter   func(raft.ServerID) bool
	leaseOverrun func() (_ time.Duration, known bool)
	vouchedIn    atomic.Uint64 // the last term in which vouch has returned true
	heardTerm    atomic.Uint64 // see hear

	checkVoter func(context.Context, fsm.NodeID) error // see Config.CheckVoter

	// awaitAppend may delay and extend an append before it is sent, and appended is called after the append's response.
	// Neither is called for a heartbeat.
	awaitAppend func(to raft.ServerID, q *raft.AppendEntriesRequest) error
	appended    func(term uint64, follower string)

	progress   *Progress
	deferral   deferral
	ownCommit  atomic.Pointer[committed] // from the newest term in which this leader committed an entry
	transferAt atomic.Pointer[time.Time] // when a leader last transferred its leadership to this replica

	rpcs chan raft.RPC // to Raft's main loop
	ctx  context.Context
	stop context.CancelFunc
}

// committed is the position of a committed entry.
type committed struct{ term, index uint64 }

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// NewTransport returns the transport of one replica. unsent is the error that the link wraps when
// nothing was sent, and beat is the heartbeat interval.
func NewTransport(group uint32, local fsm.Replica, l Link, unsent error, beat time.Duration) *Transport {
	ctx, stop := context.WithCancel(context.Background())
	return &Transport{
		group:           group,
		local:           local,
		name:            local.String(),
		link:            l,
		unsent:          unsent,
		now:             time.Now,
		wall:            time.Now,
		beat:            beat,
		patience:        new(clock.Patience),
		waitDurable:     func(uint64) error { return nil },
		committedPrefix: func() (index, term uint64) { return 0, 0 },
		applied:         func() uint64 { return 0 },
		termOf:          func(uint64) uint64 { return 0 },
		awaitAppend:     func(raft.ServerID, *raft.AppendEntriesRequest) error { return nil },
		appended:        func(uint64, string) {},
		progress:        newProgress(),
		rpcs:            make(chan raft.RPC),
		ctx:             ctx,
		stop:            stop,
	}
}

// Close cancels all calls in flight. Raft calls it again at shutdown.
func (t *Transport) Close() error {
	t.stop()
	return nil
}

func (t *Transport) Consumer() <-chan raft.RPC     { return t.rpcs }
func (t *Transport) LocalAddr() raft.ServerAddress { return raft.ServerAddress(t.name) }

func (t *Transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (t *Transport) DecodePeer(b []byte) raft.ServerAddress                  { return raft.ServerAddress(b) }

// SetHeartbeatHandler ignores the fast path: see the package comment.
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntriesPipeline disables pipelining: see the package comment.
func (t *Transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *Transport) envelope(to raft.ServerAddress) envelope {
	return envelope{to: string(to), from: t.name, sent: fsm.TimeOf(t.wall())}
}

// call sends one message and returns the response's body and envelope.
func (t *Transport) call(
	to raft.ServerAddress, kind Kind, timeout time.Duration, body []byte,
) (*wire.Reader, envelope, error) {
	peer, err := fsm.ParseReplica(string(to))
	if err != nil {
		return nil, envelope{}, err
	}

	ctx, cancel := context.WithTimeout(t.ctx, timeout)
	defer cancel()
	if kind == KindVote && t.checkVoter != nil {
		if err := t.checkVoter(ctx, peer.Node); err != nil {
			return nil, envelope{}, err
		}
	}
	resp, err := t.link.Call(ctx, peer.Node, uint8(kind), t.group, body)
	if err != nil {
		return nil, envelope{}, err
	}
	r := wire.NewReader(resp)
	return r, readEnvelope(r), nil
}

// AppendEntries sends one append to a follower, and stores the response in p.
//
// A heartbeat, which has no previous entry, fails immediately if the peer is unreachable. Any other append is retried
// for up to unreachableWait (see the package comment). It is also retried after NotFound, which a starting node returns
// until it has opened its replicas.
func (t *Transport) AppendEntries(
	id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse,
) error {
	if isHeartbeat(q) && t.vouch(id, to, q) {
		*p = raft.AppendEntriesResponse{Term: q.Term, Success: true}
		return nil
	}
	return t.sendAppend(id, to, q, p)
}

// sendAppend is AppendEntries without vouch.
func (t *Transport) sendAppend(
	id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse,
) error {
	heartbeat := isHeartbeat(q)
	if heartbeat {
		t.awaitBeat(q.Term, id, string(to))
	} else if err := t.awaitAppend(id, q); err != nil {
		return err
	}

	// A follower bounds the age of its state by the timestamp of an append. A new leader's commit index may still lack
	// entries of earlier terms, so its appends have no timestamp until it has committed an entry of its own term.
	trim(q)
	w := wire.Writer{B: make([]byte, 0, headerBytes+entryBytes*len(q.Entries)+sizeOf(q.Entries))}
	env := t.envelope(to)
	current := !heartbeat && t.commitIsCurrent(q.Term, q.LeaderCommitIndex)
	if current {
		env.sent = t.backdate(q.Term, env.sent)
	} else if !heartbeat {
		env.sent = 0
	}
	env.append(&w)
	appendAppend(&w, q)

	// After an error Raft would back off for up to ten seconds, so wait for an absent peer here instead.
	start := t.now()
	sent := start
	if !heartbeat {
		t.progress.recordRequest(q.Term, string(to), start)
	}
	r, e, err := t.callAppend(to, q.Term, appendTimeout, w.B)
	for err != nil && !heartbeat && t.peerAbsent(err) && t.now().Sub(start) < unreachableWait {
		select {
		case <-time.After(redialMin + rand.N(redialMax-redialMin)):
		case <-t.ctx.Done():
			return t.ctx.Err()
		}
		if fsm.KindOf(err) == fsm.NotFound {
			// These retries reach the network, for every group, so send the entries only after a
			// probe has succeeded.
			if _, err = t.probe(to, q.Term, appendTimeout); err != nil {
				continue
			}
		}
		sent = t.now()
		r, e, err = t.callAppend(to, q.Term, appendTimeout, w.B)
	}
	if err != nil {
		return err
	}

	readAppendResponse(r, e, p)
	if err := r.Done(); err != nil {
		return err
	}
	t.hear(p.Term)
	if heartbeat && p.Term > q.Term {
		return errStaleTerm
	}

	// Raft counts the leader's own copy as stored, although it may still be on its way to the disk. This
	// response can commit the entries, so Raft must not see it before they are durable here too.
	if p.Success && len(q.Entries) > 0 {
		last := q.Entries[len(q.Entries)-1].Index
		t.deferral.acknowledged(q, id)
		t.raiseWatermark(string(to), q.Term, last)
		if err := t.waitDurable(last); err != nil {
			return err
		}
	}

	// A follower in a later term no longer accepts this leader, so its response is not a contact.
	if p.Term <= q.Term {
		t.progress.recordResponse(q.Term, string(to), sent, t.now(), func(peer *Peer) {
			if !heartbeat {
				peer.recordMatch(q, p.Success, current, start)
			}
		})
	}
	if !heartbeat {
		t.appended(q.Term, string(to))
	}
	return nil
}

// peerAbsent reports whether a call failed because the node is unreachable or has not opened the replica.
func (t *Transport) peerAbsent(err error) bool {
	return errors.Is(err, t.unsent) || fsm.KindOf(err) == fsm.NotFound
}

// recordMatch updates the follower's state after its response to an append that was first sent at start. success is the
// follower's verdict on the append, and current is the result of commitIsCurrent for the append.
func (p *Peer) recordMatch(q *raft.AppendEntriesRequest, success, current bool, start time.Time) {
	p.PendingSince = time.Time{}
	p.AppendsSinceTransfer++
	if success {
		p.Match = q.PrevLogEntry + uint64(len(q.Entries))
		p.commitSent = max(p.commitSent, min(q.LeaderCommitIndex, p.Match))
		if current && p.Match >= q.LeaderCommitIndex {
			p.CaughtUpAt = start
		}
	}
}

// commitIsCurrent reports whether index, a commit index of the leader of term, covers everything that was committed in
// earlier terms. That requires a committed entry of the leader's own term (Raft paper, section 5.4.2). A follower that
// relied on an earlier commit index, as after a restart of all nodes, would report an old state as fresh.
//
// Concurrent appends may call it with indexes out of order.
func (t *Transport) commitIsCurrent(term, index uint64) bool {
	if p := t.ownCommit.Load(); p != nil && p.term == term && p.index <= index {
		return true
	}
	if t.termOf(index) != term {
		return false
	}
	t.ownCommit.Store(&committed{term, index})
	return true
}

// errStaleTerm replaces the response to a heartbeat that a follower in a later term rejected. Raft counts any heartbeat
// response toward its lease, and checks the term only in the responses to other appends. While a snapshot is in flight
// it sends no other appends, so a deposed leader would keep its lease.
var errStaleTerm = errors.New("the follower is in a later term")

// errTermEnded fails an append that was deferred beyond the end of its term.
var errTermEnded = errors.New("the leader's term has ended")

// probe sends a heartbeat to check whether the peer has opened the replica, and returns the last
// index of its log. A heartbeat of term 0 has no effect on a member.
func (t *Transport) probe(to raft.ServerAddress, term uint64, timeout time.Duration) (last uint64, _ error) {
	p, err := t.sendEmpty(to, &raft.AppendEntriesRequest{Term: term}, timeout)
	return p.LastLog, err
}

// sendEmpty sends an append without entries that Raft has not asked for. Its commit index may be lower than the
// leader's, so it has no timestamp by which the follower could bound the age of its state.
func (t *Transport) sendEmpty(
	to raft.ServerAddress, q *raft.AppendEntriesRequest, timeout time.Duration,
) (p raft.AppendEntriesResponse, _ error) {
	var w wire.Writer
	envelope{to: string(to), from: t.name}.append(&w)
	appendAppend(&w, q)
	r, e, err := t.callAppend(to, q.Term, timeout, w.B)
	if err != nil {
		return p, err
	}
	readAppendResponse(r, e, &p)
	return p, r.Done()
}

// trim drops trailing entries from an oversized append, because Raft limits only their number.
// Raft reads q afterwards to see what was sent, and sends the rest immediately.
func trim(q *raft.AppendEntriesRequest) {
	size := 0
	for i, l := range q.Entries {
		size += len(l.Data) + len(l.Extensions)
		if i > 0 && size > appendBytes {
			q.Entries = q.Entries[:i]
			return
		}
	}
}

// RequestVote asks a peer for its vote. It retries briefly after NotFound, because the voters of a new group open their
// replicas at slightly different times, and the next election would be seconds later.
func (t *Transport) RequestVote(
	_ raft.ServerID, to raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse,
) error {
	var w wire.Writer
	t.envelope(to).append(&w)
	appendVote(&w, q)

	start := t.now()
	r, e, err := t.call(to, KindVote, voteTimeout, w.B)
	for fsm.KindOf(err) == fsm.NotFound && t.now().Sub(start) < voteRetryFor {
		backoff := voteRetryMin + t.now().Sub(start)/8
		select {
		case <-time.After(backoff):
		case <-t.ctx.Done():
			return t.ctx.Err()
		}
		r, e, err = t.call(to, KindVote, voteTimeout, w.B)
	}
	if err != nil {
		return err
	}

	*p = raft.RequestVoteResponse{RPCHeader: e.header(), Term: r.Uvarint(), Granted: r.Bool()}
	return r.Done()
}

// RequestPreVote asks whether a peer would grant its vote, without raising either's term.
func (t *Transport) RequestPreVote(
	_ raft.ServerID, to raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse,
) error {
	var w wire.Writer
	t.envelope(to).append(&w)
	appendPreVote(&w, q)
	r, e, err := t.call(to, KindPreVote, voteTimeout, w.B)
	if err != nil {
		return err
	}
	*p = raft.RequestPreVoteResponse{RPCHeader: e.header(), Term: r.Uvarint(), Granted: r.Bool()}
	return r.Done()
}

// TimeoutNow has the target of a leadership transfer start an election.
func (t *Transport) TimeoutNow(
	_ raft.ServerID, to raft.ServerAddress, _ *raft.TimeoutNowRequest, p *raft.TimeoutNowResponse,
) error {
	var w wire.Writer
	t.envelope(to).append(&w)
	r, e, err := t.call(to, KindTimeoutNow, transferTimeout, w.B)
	if err != nil {
		return err
	}
	*p = raft.TimeoutNowResponse{RPCHeader: e.header()}
	return r.Done()
}

// Serve handles one message from a peer and returns the encoded response. from is the authenticated sender. Raft never
// sees a message that validate rejects, or an append from a leader whose log has diverged from this replica's.
func (t *Transport) Serve(ctx context.Context, from fsm.NodeID, kind Kind, body []byte) ([]byte, error) {
	r := wire.NewReader(body)
	var check logCheck
	if kind == KindCheckedAppend {
		r.Tagged(&check)
	}
	e := readEnvelope(r)
	var command any
	switch kind {
	case KindAppend, KindCheckedAppend:
		command = readAppend(r, e)
	case KindVote:
		command = readVote(r, e)
	case KindPreVote:
		command = readPreVote(r, e)
	case KindTimeoutNow:
		command = &raft.TimeoutNowRequest{RPCHeader: e.header()}
	default:
		return nil, fmt.Errorf("raft message of unknown kind %d", kind)
	}
	if err := t.validate(from, e, r.Done()); err != nil {
		return nil, err
	}

	if kind == KindCheckedAppend && t.checkLog != nil {
		if err := t.checkLog(from, command.(*raft.AppendEntriesRequest).Term, check); err != nil {
			return nil, err
		}
	}
	if kind == KindTimeoutNow {
		t.transferAt.Store(new(t.now()))
	}
	var resp any
	var err error
	switch q := command.(type) {
	case *raft.AppendEntriesRequest:
		t.hear(q.Term)
		resp, err = t.handleAppend(ctx, q, e)
	case *raft.RequestVoteRequest:
		t.hear(q.Term)
		resp, err = t.consume(ctx, raft.RPC{Command: q})
	default:
		resp, err = t.consume(ctx, raft.RPC{Command: q})
	}
	if err != nil {
		return nil, err
	}
	return t.encodeResponse(raft.ServerAddress(e.from), resp), nil
}

func (t *Transport) encodeResponse(to raft.ServerAddress, resp any) []byte {
	w := wire.Writer{B: make([]byte, 0, headerBytes)}
	t.envelope(to).append(&w)
	switch p := resp.(type) {
	case *raft.AppendEntriesResponse:
		appendAppendResponse(&w, p)
	case *raft.RequestVoteResponse:
		appendGrant(&w, p.Term, p.Granted)
	case *raft.RequestPreVoteResponse:
		appendGrant(&w, p.Term, p.Granted)
	case *raft.TimeoutNowResponse: // only the envelope
	}
	return w.B
}

// handleAppend passes AppendEntries to Raft and returns once the entries are durable.
func (t *Transport) handleAppend(ctx context.Context, q *raft.AppendEntriesRequest, e envelope) (any, error) {
	prev := q.PrevLogEntry
	committed := q.LeaderCommitIndex
	last := q.PrevLogEntry + uint64(len(q.Entries))

	// Cap the commit index at the last new entry (Raft paper, figure 2). The library would also
	// commit later local entries, which may be from another leader.
	q.LeaderCommitIndex = min(committed, last)
	resp, err := t.consume(ctx, raft.RPC{Command: q})
	if err != nil {
		return nil, err
	}

	// Raft looks for the previous entry only in its log, and rejects the append if that entry was
	// compacted. Committed entries are known to match the leader's, so retry without them.
	prefix, term := t.committedPrefix()
	if !resp.(*raft.AppendEntriesResponse).Success && q.Term >= term && prev <= prefix {
		q.Entries = q.Entries[min(prefix-prev, last-prev):]
		q.PrevLogEntry = 0
		q.PrevLogTerm = 0 // skips the consistency check
		if resp, err = t.consume(ctx, raft.RPC{Command: q}); err != nil {
			return nil, err
		}
	}
	if !resp.(*raft.AppendEntriesResponse).Success {
		return resp, nil
	}

	// Raft skips the entries that it already has. It may have stored them asynchronously, as the previous
	// leader, and they must be durable before they are acknowledged.
	if last > prev {
		if err := t.waitDurable(last); err != nil {
			return nil, err
		}
	}

	// A heartbeat has no commit index, so only other appends bound the age of this replica's state.
	if prev > 0 && e.sent != 0 { // sent is 0 unless commitIsCurrent
		t.progress.recordAppend(committed, e.sent, t.now(), t.applied())
		t.raiseWatermark(e.from, q.Term, committed) // a leader commits only what is on its own disk
	}
	return resp, nil
}

// validate returns an error for a message that is malformed, claims to come from another node, or is addressed to
// another incarnation of the replica. decode is the error from decoding the message, and from is the authenticated
// sender.
//
// Incarnations tell apart the successive replicas of a group on one node. A later incarnation must not accept messages
// for an earlier incarnation, because it lacks the entries that the earlier incarnation acknowledged.
func (t *Transport) validate(from fsm.NodeID, e envelope, decode error) error {
	if decode != nil {
		return decode
	}

	sender, err := fsm.ParseReplica(e.from)
	if err != nil || sender.Node != from {
		return fsm.Errorf(fsm.Forbidden, "node %s claims to be replica %q", from, e.from)
	}

	if e.to != t.name {
		r, err := fsm.ParseReplica(e.to)
		if t.onSuperseded != nil && err == nil && r.Node == t.local.Node && r.Incarnation > t.local.Incarnation {
			t.onSuperseded(r, from)
		}
		return fsm.Errorf(fsm.NotFound, "replica %s not found; this node has %s", e.to, t.local)
	}
	return nil
}

// consume passes a message to Raft's main loop and waits for the response.
func (t *Transport) consume(ctx context.Context, rpc raft.RPC) (any, error) {
	done := make(chan raft.RPCResponse, 1)
	rpc.RespChan = done
	select {
	case t.rpcs <- rpc:
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-t.ctx.Done():
		return nil, t.ctx.Err()
	}

	select {
	case a := <-done:
		return a.Response, a.Error
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-t.ctx.Done():
		return nil, t.ctx.Err()
	}
}

// campaign makes the local Raft start an election now. The caller must ensure that the replica is
// a voter without a leader, because Raft does not check.
func (t *Transport) campaign() {
	own := envelope{to: t.name, from: t.name}
	ctx, cancel := context.WithTimeout(t.ctx, transferTimeout)
	defer cancel()
	t.consume(ctx, raft.RPC{Command: &raft.TimeoutNowRequest{RPCHeader: own.header()}})
}
