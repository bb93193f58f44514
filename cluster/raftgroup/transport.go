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

	"cairn/cluster/cores"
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
	KindSnapshot // a stream, not a call
	KindEnd
)

// Timeouts of calls between replicas. A call that misses its timeout is as if
// it was never answered, which Raft is made for.
const (
	appendTimeout   = 8 * time.Second
	voteTimeout     = 4 * time.Second  // the longest that an election lasts: a slow disk takes seconds for a vote
	standTimeout    = 2 * time.Second  // to tell a replica to stand; a leader takes no entries meanwhile
	snapshotIdle    = 30 * time.Second // of silence on a snapshot's stream
	restoreTimeout  = 2 * time.Minute  // for a follower to restore one; it holds up the node's others
	unreachableWait = 30 * time.Second // an append waits that long for its peer to come back
	redialMin       = 20 * time.Millisecond
	redialMax       = 200 * time.Millisecond
)

// Link is what the transport needs of the channel between nodes. Call returns
// an error that wraps Unsent when provably nothing reached the peer.
type Link interface {
	Call(ctx context.Context, to fsm.NodeID, kind uint8, group uint32, body []byte) ([]byte, error)
	Stream(ctx context.Context, to fsm.NodeID, kind uint8, group uint32) (net.Conn, error)
}

// Transport is the raft.Transport of one group over the shared Link. Server ids
// and addresses are replica names ("node.incarnation").
type Transport struct {
	group  uint32
	local  fsm.Replica
	link   Link
	unsent error // what Link's errors wrap when nothing was sent
	now    func() time.Time
	wall   func() time.Time                    // what the clock says
	beat   time.Duration                       // between the beats that heartbeats wait for; 0: they never wait
	phase  time.Duration                       // of the node's beats
	later  func(as fsm.Replica, by fsm.NodeID) // told of a message to a later replica of this node; or nil
	sends  chan struct{}                       // a slot for each snapshot that the node may send at once; nil: no limit
	peers  *Progress
	settle func(index uint64) error    // see aheadLog
	agreed func() (index, term uint64) // see Group.agreed
	termOf func(index uint64) uint64   // of an entry in the log; 0: it is not there
	proven atomic.Pointer[committed]   // an entry of this leader's own, of the newest term in which one was committed
	rpcs   chan raft.RPC
	ctx    context.Context
	stop   context.CancelFunc
}

// committed is an entry of the log.
type committed struct{ term, index uint64 }

var (
	_ raft.Transport   = (*Transport)(nil)
	_ raft.WithPreVote = (*Transport)(nil)
	_ raft.WithClose   = (*Transport)(nil)
)

// NewTransport returns the transport of one replica. unsent is the error that
// the link wraps when nothing was sent; beat is how often heartbeats leave.
func NewTransport(group uint32, local fsm.Replica, l Link, unsent error, beat time.Duration) *Transport {
	ctx, stop := context.WithCancel(context.Background())
	return &Transport{
		group: group, local: local, link: l, unsent: unsent, now: time.Now, wall: time.Now, beat: beat,
		peers: newProgress(), settle: func(uint64) error { return nil }, agreed: func() (index, term uint64) { return 0, 0 },
		termOf: func(uint64) uint64 { return 0 }, rpcs: make(chan raft.RPC), ctx: ctx, stop: stop,
	}
}

// Close ends every call under way. Raft calls it again at shutdown.
func (t *Transport) Close() error {
	t.stop()
	return nil
}

func (t *Transport) Consumer() <-chan raft.RPC     { return t.rpcs }
func (t *Transport) LocalAddr() raft.ServerAddress { return raft.ServerAddress(t.local.String()) }

func (t *Transport) EncodePeer(_ raft.ServerID, a raft.ServerAddress) []byte { return []byte(a) }
func (t *Transport) DecodePeer(b []byte) raft.ServerAddress                  { return raft.ServerAddress(b) }

// SetHeartbeatHandler ignores the fast path: see the package comment.
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntriesPipeline refuses pipelining: see the package comment.
func (t *Transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *Transport) envelope(to raft.ServerAddress) envelope {
	return envelope{to: string(to), from: t.local.String(), sent: fsm.TimeOf(t.wall())}
}

// call sends one message and returns a reader of the answer behind its envelope.
func (t *Transport) call(to raft.ServerAddress, kind Kind, timeout time.Duration, body []byte) (*wire.Reader, envelope, error) {
	peer, err := fsm.ParseReplica(string(to))
	if err != nil {
		return nil, envelope{}, err
	}
	ctx, cancel := context.WithTimeout(t.ctx, timeout)
	defer cancel()
	resp, err := t.link.Call(ctx, peer.Node, uint8(kind), t.group, body)
	if err != nil {
		return nil, envelope{}, err
	}
	r := wire.NewReader(resp)
	return r, readEnvelope(r), nil
}

// AppendEntries sends one append. A heartbeat (no previous entry) fails at once
// when the peer cannot be reached; any other append waits for it, see the
// package comment. A node that starts answers before it has read its replicas.
func (t *Transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse) error {
	heartbeat := q.PrevLogEntry == 0 && len(q.Entries) == 0
	if heartbeat {
		t.awaitBeat(q.Term, string(to))
	}
	trim(q)
	var w wire.Writer
	mine := t.envelope(to)
	knows := !heartbeat && t.knows(q.Term, q.LeaderCommitIndex)
	if !heartbeat && !knows {
		mine.sent = 0
	}
	mine.append(&w)
	appendAppend(&w, q)
	start := t.now()
	asked := start
	if !heartbeat {
		t.peers.owes(q.Term, string(to), start)
	}
	r, e, err := t.call(to, KindAppend, appendTimeout, w.B)
	for err != nil && !heartbeat && (errors.Is(err, t.unsent) || fsm.KindOf(err) == fsm.NotFound) && t.now().Sub(start) < unreachableWait {
		select {
		case <-time.After(redialMin + rand.N(redialMax-redialMin)):
		case <-t.ctx.Done():
			return t.ctx.Err()
		}
		if fsm.KindOf(err) == fsm.NotFound {
			// Each try goes over the line, at every group's pace: entries only once they are taken.
			if err = t.knock(to, q); err != nil {
				continue
			}
		}
		asked = t.now()
		r, e, err = t.call(to, KindAppend, appendTimeout, w.B)
	}
	if err != nil {
		return err
	}
	readAppendResponse(r, e, p)
	if err := r.Done(); err != nil {
		return err
	}
	if heartbeat && p.Term > q.Term {
		return errReplaced
	}
	if p.Success && len(q.Entries) > 0 {
		if err := t.settle(q.Entries[len(q.Entries)-1].Index); err != nil {
			return err
		}
	}
	if p.Term <= q.Term {
		t.peers.answered(q.Term, string(to), asked, t.now(), func(peer *Peer) {
			if heartbeat {
				return
			}
			peer.PendingSince, peer.AppendsSinceTransfer = time.Time{}, peer.AppendsSinceTransfer+1
			if match := q.PrevLogEntry + uint64(len(q.Entries)); p.Success {
				peer.Match = match
				if knows && match >= q.LeaderCommitIndex {
					peer.CaughtUpAt = start
				}
			}
		})
	}
	return nil
}

// knows reports whether a leader's commit index has everything that was committed before it led:
// not until an entry of its own term is (Raft, section 5.4.2). A follower that counted by an
// earlier one would believe to be up to date with the state of long ago, as when all have
// started again.
//
// An append may carry an index that was read before that of another one.
func (t *Transport) knows(term, index uint64) bool {
	if p := t.proven.Load(); p != nil && p.term == term && p.index <= index {
		return true
	}
	if t.termOf(index) != term {
		return false
	}
	t.proven.Store(&committed{term, index})
	return true
}

// errReplaced is what became of a heartbeat that a follower of a later leader refused. Raft takes
// any answer to one for a sign that it still leads, and looks at the term of other answers only:
// while a snapshot is on its way there are none.
var errReplaced = errors.New("the follower is in a later term")

// knock sends a heartbeat where an append found no replica, to see whether there is one now.
func (t *Transport) knock(to raft.ServerAddress, q *raft.AppendEntriesRequest) error {
	var w wire.Writer
	t.envelope(to).append(&w)
	appendAppend(&w, &raft.AppendEntriesRequest{Term: q.Term})
	_, _, err := t.call(to, KindAppend, appendTimeout, w.B)
	return err
}

// trim cuts entries off the end of an append that would be too large. Raft bounds
// only their number; what was sent it reads from q afterwards, and goes on behind
// it at once.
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

// beatsPerTimeout is how many beats there are in a heartbeat timeout, and three
// quarters as many in a lease of the default length.
const beatsPerTimeout = 4

// awaitBeat holds a heartbeat back until the node's next beat. Raft sends one for
// each group and follower, at a random moment of every tenth to fifth of the
// heartbeat timeout. All those of a node that leave at once share a write, and so
// do their answers. A follower that has been silent for longer than a beat gets
// its heartbeat at once: a new leader must be heard of.
func (t *Transport) awaitBeat(term uint64, to string) {
	now := t.now()
	if t.beat <= 0 || now.Sub(t.peers.Peer(term, to).LastResponse) >= t.beat {
		return
	}
	beat := time.NewTimer(cores.Next(t.beat, t.phase))
	defer beat.Stop()
	select {
	case <-beat.C:
	case <-t.ctx.Done():
	}
}

func (t *Transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse) error {
	var w wire.Writer
	t.envelope(to).append(&w)
	appendVote(&w, q)
	r, e, err := t.call(to, KindVote, voteTimeout, w.B)
	if err != nil {
		return err
	}
	*p = raft.RequestVoteResponse{RPCHeader: e.header(), Term: r.Uvarint(), Granted: r.Bool()}
	return r.Done()
}

func (t *Transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse) error {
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

func (t *Transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, _ *raft.TimeoutNowRequest, p *raft.TimeoutNowResponse) error {
	var w wire.Writer
	t.envelope(to).append(&w)
	r, e, err := t.call(to, KindTimeoutNow, standTimeout, w.B)
	if err != nil {
		return err
	}
	*p = raft.TimeoutNowResponse{RPCHeader: e.header()}
	return r.Done()
}

// Serve handles one message from a peer and returns the answer.
func (t *Transport) Serve(ctx context.Context, from fsm.NodeID, kind Kind, body []byte) ([]byte, error) {
	r := wire.NewReader(body)
	e := readEnvelope(r)
	var command any
	switch kind {
	case KindAppend:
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
	if err := t.admit(from, e, r.Done()); err != nil {
		return nil, err
	}
	var resp any
	var err error
	if q, ok := command.(*raft.AppendEntriesRequest); ok {
		resp, err = t.take(ctx, q, e)
	} else {
		resp, err = t.consume(ctx, raft.RPC{Command: command})
	}
	if err != nil {
		return nil, err
	}
	var w wire.Writer
	t.envelope(raft.ServerAddress(e.from)).append(&w)
	switch p := resp.(type) {
	case *raft.AppendEntriesResponse:
		appendAppendResponse(&w, p)
	case *raft.RequestVoteResponse:
		appendGrant(&w, p.Term, p.Granted)
	case *raft.RequestPreVoteResponse:
		appendGrant(&w, p.Term, p.Granted)
	case *raft.TimeoutNowResponse:
	}
	return w.B, nil
}

// take has raft take an append, and returns when what came with it lasts.
func (t *Transport) take(ctx context.Context, q *raft.AppendEntriesRequest, e envelope) (any, error) {
	prev, committed, last := q.PrevLogEntry, q.LeaderCommitIndex, q.PrevLogEntry+uint64(len(q.Entries))
	// Raft would commit whatever is here up to the leader's commit index, and what lies behind
	// this append may be another leader's (Raft, figure 2: the index of the last new entry).
	q.LeaderCommitIndex = min(committed, last)
	resp, err := t.consume(ctx, raft.RPC{Command: q})
	if err != nil {
		return nil, err
	}
	agreed, term := t.agreed()
	if !resp.(*raft.AppendEntriesResponse).Success && q.Term >= term && prev <= agreed {
		// Raft looks for what it has in the log only, which may begin behind it.
		q.Entries = q.Entries[min(agreed-prev, last-prev):]
		q.PrevLogEntry, q.PrevLogTerm = 0, 0 // then it asks for no entry before
		if resp, err = t.consume(ctx, raft.RPC{Command: q}); err != nil {
			return nil, err
		}
	}
	if !resp.(*raft.AppendEntriesResponse).Success {
		return resp, nil
	}
	if last > prev {
		if err := t.settle(last); err != nil {
			return nil, err
		}
	}
	if prev > 0 && e.sent != 0 { // 0: see knows
		t.peers.heard(committed, e.sent, t.now())
	}
	return resp, nil
}

// admit refuses what was not meant for this replica: a message to an earlier
// incarnation must not reach a later one, which has not seen what that one
// acknowledged; and nobody speaks for another node.
func (t *Transport) admit(from fsm.NodeID, e envelope, decode error) error {
	if decode != nil {
		return decode
	}
	sender, err := fsm.ParseReplica(e.from)
	if err != nil || sender.Node != from {
		return fsm.Errorf(fsm.Forbidden, "node %s speaks as replica %q", from, e.from)
	}
	if e.to != t.local.String() {
		if r, err := fsm.ParseReplica(e.to); t.later != nil && err == nil && r.Node == t.local.Node && r.Incarnation > t.local.Incarnation {
			t.later(r, from)
		}
		return fsm.Errorf(fsm.NotFound, "replica %s is not here; %s is", e.to, t.local)
	}
	return nil
}

// consume hands a message to Raft's main loop and waits for its answer.
func (t *Transport) consume(ctx context.Context, rpc raft.RPC) (any, error) {
	answer := make(chan raft.RPCResponse, 1)
	rpc.RespChan = answer
	select {
	case t.rpcs <- rpc:
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-t.ctx.Done():
		return nil, t.ctx.Err()
	}
	select {
	case a := <-answer:
		return a.Response, a.Error
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-t.ctx.Done():
		return nil, t.ctx.Err()
	}
}

// campaign tells this replica's own Raft to stand for election now. The caller
// must know that it is a voter and has no leader: Raft does not ask.
func (t *Transport) campaign() {
	own := envelope{to: t.local.String(), from: t.local.String()}
	ctx, cancel := context.WithTimeout(t.ctx, standTimeout)
	defer cancel()
	t.consume(ctx, raft.RPC{Command: &raft.TimeoutNowRequest{RPCHeader: own.header()}})
}
