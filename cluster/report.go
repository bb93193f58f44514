package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/clock"
	"cairn/cluster/heartbeat"
	"cairn/cluster/placement"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// registerEvery is how often the register of snapshots is brought up to date.
const registerEvery = time.Second

// reports sends this node's report and, on the controller's leader, keeps what
// everybody told. They are never replicated: a new leader hears from all within
// a second.
type reports struct {
	node *Node
	cpu  clock.CPUMeter
	load loadMeter

	mu       sync.Mutex
	heard    heartbeat.Table
	at       map[fsm.NodeID]time.Time
	stall    stallMeter
	clock    clockFilter
	offset   time.Duration      // see clockOffset
	reply    heartbeat.Response // the last one
	back     time.Time          // when that came
	toldLost time.Time          // when the last reply came that named any lost partitions
	lostNow  []fsm.PartitionID  // those, as the controller's leader

	answered, lost atomic.Uint64                     // heartbeats
	last           atomic.Pointer[heartbeat.Message] // the latest one made here; nil before the first

	making     sync.Mutex // a report, and guards what follows
	commits    int64      // when the last report was made
	committing time.Duration
}

func newReports(n *Node) *reports {
	return &reports{node: n, heard: heartbeat.Table{}, at: map[fsm.NodeID]time.Time{}}
}

func (rp *reports) send() {
	registered := time.Now()
	for {
		select {
		case <-rp.node.ctx.Done():
			return
		case <-rp.node.clock.Tick(heartbeat.Interval(rp.node.meta.State())):
		}
		rp.once()
		if now := time.Now(); now.Sub(registered) >= registerEvery {
			registered = now
			rp.registerSnapshots()
		}
	}
}

// once makes a report and sends it.
func (rp *reports) once() {
	rp.making.Lock()
	defer rp.making.Unlock()
	own := rp.own()
	own.Stall = rp.stall.take()
	rp.last.Store(&own)
	rp.tell(&own)
}

// tell sends one report; one that is lost is followed by the next. The answer
// carries the leader's clock: half the round trip later, it is compared with
// this node's.
func (rp *reports) tell(own *heartbeat.Message) {
	n := rp.node
	var raw []byte
	if !n.meta.Raft().Leads() { // else it tells itself
		raw = own.Encode()
	}
	ctx, cancel := context.WithTimeout(rp.node.ctx, heartbeat.Interval(rp.node.meta.State()))
	defer cancel()
	n.clock.Now() // see there
	asked, wall := time.Now(), n.clock.Wall()
	err := rp.node.router.Route(ctx, rpc.ControllerGroup, rpc.Call{
		Method: rpc.IDHeartbeat, Body: raw,
		Local: func(context.Context) error {
			got, err := rp.hear(own)
			if err == nil {
				rp.take(got, wall, asked, time.Now())
			}
			return err
		},
		Decode: func(body []byte) error {
			var got heartbeat.Response
			if err := json.Unmarshal(body, &got); err != nil {
				return err
			}
			rp.take(got, wall, asked, time.Now())
			return nil
		},
	})
	if err != nil {
		rp.lost.Add(1)
		return
	}
	rp.answered.Add(1)
}

// take keeps a reply to what was asked when the clock said so, and with it how far this node's clock is ahead: what the
// sample with the shortest round trip of the last minute says (as NTP's clock
// filter, RFC 5905 section 10).
func (rp *reports) take(got heartbeat.Response, clock, asked, back time.Time) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if got.Unreachable && !rp.reply.Unreachable {
		rp.node.log.Error("other nodes cannot reach this one, so it counts as silent: is the address right, and open to them?", "advertise", rp.node.conf.Advertise)
	}
	if got.Slow {
		rp.node.leadership.Bar("the controller finds this node slow, or its clock off")
	}
	switch {
	case got.Compared:
		rp.node.clock.Correct(got.Ahead)
	case got.TooFew:
		rp.node.clock.Settle()
	}
	switch {
	case len(got.Lost) > 0:
		rp.toldLost = back
	case back.Sub(rp.toldLost) < heartbeat.PartitionTimeout(rp.node.meta.State()): // a new leader of the controller has yet to find out
		got.Lost = rp.reply.Lost
	}
	rp.reply, rp.back = got, back
	trip := back.Sub(asked)
	rp.clock.add(got.Node, clockSample{at: back, trip: trip, offset: clock.Add(trip / 2).Sub(got.Clock.Std())})
	rp.offset = rp.clock.offset()
}

// lastReply is what the controller's leader answered last.
func (rp *reports) lastReply() heartbeat.Response {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.reply
}

// unanswered is for how long no report was answered, 0 if none ever was.
func (rp *reports) unanswered() time.Duration {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	if rp.back.IsZero() {
		return 0
	}
	return time.Since(rp.back)
}

// clockOffset is how far this node's clock is ahead of the controller leader's,
// within half the shortest round trip of the last minute.
func (rp *reports) clockOffset() time.Duration {
	offset, _ := rp.clockAgainst()
	return offset
}

// clockAgainst is clockOffset, and whose clock that is: this node's own before it has heard of
// another.
func (rp *reports) clockAgainst() (time.Duration, fsm.NodeID) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.offset, cmp.Or(rp.clock.from, rp.node.id.Node)
}

func (rp *reports) own() heartbeat.Message {
	n := rp.node
	out := heartbeat.Message{Node: n.id.Node, Clock: n.clock.Time(), CPU: rp.cpu.Read(), Full: n.conf.Dir.LowOnSpace()}
	out.Offset, out.Against = rp.clockAgainst()
	out.Load = rp.load.add(out.CPU, time.Now())
	commits, committing := n.conf.Dir.Commits()
	if d := commits - rp.commits; d > 0 {
		out.Sync = (committing - rp.committing) / time.Duration(d)
	}
	out.Sync = max(out.Sync, n.conf.Dir.Committing())
	rp.commits, rp.committing = commits, committing
	n.replicas.Heartbeat(&out)
	return out
}

// receive takes another node's report as the controller's leader.
func (rp *reports) receive(from fsm.NodeID, raw []byte) ([]byte, error) {
	r, err := heartbeat.Decode(raw)
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "the report cannot be read: %v", err)
	}
	if r.Node != from {
		return nil, fsm.Errorf(fsm.Forbidden, "node %s reports for %s", from, r.Node)
	}
	answer, err := rp.hear(&r)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

// hear keeps a report, which nobody changes any more, as the controller's leader.
func (rp *reports) hear(r *heartbeat.Message) (heartbeat.Response, error) {
	if !rp.node.meta.Raft().Leads() {
		return heartbeat.Response{}, rp.node.meta.NotLeader()
	}
	rp.mu.Lock()
	defer rp.mu.Unlock()
	rp.heard[r.Node], rp.at[r.Node] = heartbeat.Received{Message: *r}, time.Now()
	answer := rp.node.watcher.heard(r, time.Now())
	answer.Lost = rp.lostNow
	return answer, nil
}

// noteLost keeps which partitions have lost their majority, for everybody who reports.
func (rp *reports) noteLost(v placement.View) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	rp.lostNow = nil
	for i, lost := range v.Lost {
		if lost {
			rp.lostNow = append(rp.lostNow, v.Table[i].ID)
		}
	}
}

// forget drops what nodes told that have left the cluster.
func (rp *reports) forget(st *controller.State) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	maps.DeleteFunc(rp.heard, func(id fsm.NodeID, _ heartbeat.Received) bool {
		m, ok := st.Member(id)
		return ok && m.State == controller.Left
	})
}

// list returns what everybody told, with ages.
func (rp *reports) list() heartbeat.Table {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	out := make(heartbeat.Table, len(rp.heard))
	for id, h := range rp.heard {
		h.Age = time.Since(rp.at[id])
		out[id] = h
	}
	return out
}

// judged is list with what the failure detector makes of it. A new leader of the controller
// first hears from everybody, for a moment: who was not heard yet would look like one that
// is in trouble.
func (rp *reports) judged() heartbeat.Table {
	const look = 50 * time.Millisecond
	c, w := rp.node.meta, rp.node.watcher
	for waited := time.Duration(0); waited < 3*heartbeat.DefaultInterval && c.Raft().Leads() && !w.informed(c.State(), time.Now()); waited += look {
		time.Sleep(look)
	}
	out := rp.list()
	unfit := rp.node.watcher.unfit()
	for id, h := range out {
		h.State, _ = rp.node.watcher.state(id)
		h.Unfit = unfit[id]
		out[id] = h
	}
	return out
}

// serveView answers with judged, as the controller's leader.
func (rp *reports) serveView() ([]byte, error) {
	if !rp.node.meta.Raft().Leads() {
		return nil, rp.node.meta.NotLeader()
	}
	return packView(rp.judged())
}

// view asks the controller's leader for what it heard.
func (rp *reports) view(ctx context.Context) (heartbeat.Table, error) {
	var out heartbeat.Table
	err := rp.node.router.Route(ctx, rpc.ControllerGroup, rpc.Call{
		Method: rpc.IDClusterView,
		Local: func(context.Context) error {
			if !rp.node.meta.Raft().Leads() {
				return rp.node.meta.NotLeader()
			}
			out = rp.judged()
			return nil
		},
		Decode: func(raw []byte) error { return unpackView(raw, &out) },
	})
	return out, err
}

// registerSnapshots records, as the controller's leader, snapshots newer than
// the register's, all in one entry.
func (rp *reports) registerSnapshots() {
	c := rp.node.meta
	if !c.Raft().Leads() {
		return
	}
	known := map[fsm.PartitionID]uint64{}
	for _, s := range c.State().Snapshots() {
		known[s.Partition] = s.Index
	}
	newest := map[fsm.PartitionID]controller.Snapshot{}
	for _, h := range rp.list() {
		for _, r := range h.Message.Replicas {
			row, _ := c.State().Partition(r.Partition)
			if s := r.Snapshot; s != nil && !row.Fenced(r.Replica) && s.Index > known[r.Partition] && s.Index > newest[r.Partition].Index {
				taken := *s // others read the report at this moment
				taken.Taken = h.Message.Clock
				newest[r.Partition] = taken
			}
		}
	}
	if len(newest) > 0 {
		c.ProposeLocal(&controller.RegisterSnapshots{Snapshots: sortedValues(newest)}) // tried again after registerEvery
	}
}
