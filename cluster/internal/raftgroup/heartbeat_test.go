package raftgroup

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// TestHeartbeatsDoNotLoseEntries reproduces hashicorp/raft issue 695, in which the heartbeat fast
// path loses acknowledged entries. A candidate wins, is blocked before it starts replicating, and
// receives heartbeats from a newer leader meanwhile.
//
// With Transport the logs must agree. The negative control enables the fast path, as the library's
// transport does, and must diverge. About half of its runs do, fewer on a busy machine, so it
// repeats until one does.
func TestHeartbeatsDoNotLoseEntries(t *testing.T) {
	for _, fast := range []bool{false, true} {
		t.Run(fmt.Sprintf("fast=%v", fast), func(t *testing.T) {
			runs, ran, diverged := 10, 0, 0
			if fast {
				runs = 200
			}
			for i := 0; i < runs && (!fast || diverged == 0); i++ {
				synctest.Test(t, func(t *testing.T) {
					d := newDirected(t, fast)
					defer d.close()
					if d.run() {
						ran++
						if bad := d.disagreement(); bad != "" {
							diverged++
							t.Log(bad)
						}
					}
				})
			}
			switch {
			case ran == 0:
				t.Fatalf("precondition failed: the schedule was not reached in any of %d runs", runs)
			case fast && diverged == 0:
				t.Errorf("none of %d runs with the fast path diverged: the bug is fixed, or this test misses it", ran)
			case !fast && diverged > 0:
				t.Errorf("%d of %d runs lost or disagree on acknowledged entries", diverged, ran)
			}
		})
	}
}

// directed is a group of three voters whose main loops can be blocked by not reading NotifyCh.
type directed struct {
	t      *testing.T
	w      *world
	nodes  []*directedNode
	paused chan struct{} // once closed, only keep's notifications are read
	freed  chan struct{} // once closed, all notifications are read again
	keep   *directedNode
	acked  []string
}

type directedNode struct {
	id    fsm.NodeID
	raft  *raft.Raft
	trans *Transport
	logs  *raft.InmemStore
	note  chan bool
}

// withFast enables the fast path for the negative control.
type withFast struct {
	*Transport
	w *world
}

func (f withFast) SetHeartbeatHandler(h func(raft.RPC)) {
	f.w.mu.Lock()
	defer f.w.mu.Unlock()
	f.w.fast[f.local.Node] = h
}

func newDirected(t *testing.T, fast bool) *directed {
	d := &directed{t: t, w: newWorld(), paused: make(chan struct{}), freed: make(chan struct{})}
	var conf raft.Configuration
	for i := range 3 {
		n := &directedNode{id: fsm.NodeID(fmt.Sprintf("n%d", i)), logs: raft.NewInmemStore(), note: make(chan bool)}
		n.trans = NewTransport(1, fsm.Replica{Node: n.id, Incarnation: 1}, &end{d.w, n.id}, errUnsent, 0)
		d.w.nodes[n.id] = n.trans
		d.nodes = append(d.nodes, n)
		conf.Servers = append(conf.Servers, raft.Server{
			ID: raft.ServerID(n.trans.LocalAddr()), Address: n.trans.LocalAddr(),
		})
	}
	for _, n := range d.nodes {
		c := raft.DefaultConfig()
		c.LocalID, c.Logger, c.NotifyCh = raft.ServerID(n.trans.LocalAddr()), hclog.NewNullLogger(), n.note
		snaps := raft.NewInmemSnapshotStore()
		if err := raft.BootstrapCluster(c, n.logs, n.logs, snaps, n.trans, conf); err != nil {
			t.Fatal(err)
		}
		var trans raft.Transport = n.trans
		if fast {
			trans = withFast{n.trans, d.w}
		}
		var err error
		if n.raft, err = raft.NewRaft(c, &raft.MockFSM{}, n.logs, n.logs, snaps, trans); err != nil {
			t.Fatal(err)
		}
		go d.read(n)
	}
	return d
}

// read consumes a node's notifications, except while the schedule blocks it.
func (d *directed) read(n *directedNode) {
	for {
		select {
		case <-n.note:
		case <-d.paused:
			if n != d.keep {
				<-d.freed
			}
			for range n.note {
			}
			return
		}
	}
}

func (d *directed) wait(limit time.Duration, cond func() bool) bool {
	for end := time.Now().Add(limit); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if cond() {
			return true
		}
	}
	return false
}

func (d *directed) apply(n *directedNode, s string) error {
	return n.raft.Apply([]byte(s), time.Second).Error()
}

// run executes the schedule and reports whether it reached the critical state.
func (d *directed) run() bool {
	time.Sleep(5 * time.Second)
	for _, n := range d.nodes {
		if n.raft.State() == raft.Leader {
			d.keep = n
		}
	}
	if d.keep == nil || d.apply(d.keep, "base") != nil {
		return false
	}
	time.Sleep(time.Second)
	close(d.paused)
	time.Sleep(time.Millisecond)
	// Isolate the first leader with unreplicated entries.
	d.w.isolate(d.keep.id, true)
	for i := range 3 {
		d.raftTail(i)
	}
	// Another node wins and is blocked. The first then returns and wins a later term.
	if !d.wait(10*time.Second, func() bool {
		for _, n := range d.nodes {
			if n != d.keep && n.raft.State() == raft.Leader {
				return true
			}
		}
		return false
	}) {
		return false
	}
	d.w.isolate(d.keep.id, false)
	if !d.wait(30*time.Second, func() bool {
		return d.keep.raft.State() == raft.Leader && d.apply(d.keep, "probe") == nil
	}) {
		return false
	}
	for i := range 20 {
		if s := fmt.Sprintf("acked-%d", i); d.apply(d.keep, s) == nil {
			d.acked = append(d.acked, s)
		}
	}
	time.Sleep(500 * time.Millisecond) // its heartbeats reach the blocked node
	close(d.freed)
	time.Sleep(3 * time.Second)
	for i := range 5 {
		for _, n := range d.nodes {
			n.raft.Apply([]byte(fmt.Sprintf("after-%d", i)), time.Second)
		}
		time.Sleep(200 * time.Millisecond)
	}
	time.Sleep(time.Minute)
	return len(d.acked) > 0
}

func (d *directed) raftTail(i int) {
	d.keep.raft.Apply([]byte(fmt.Sprintf("tail-%d", i)), time.Second)
}

// disagreement describes a difference between the logs or a lost entry, or returns "".
func (d *directed) disagreement() string {
	var last uint64
	for _, n := range d.nodes {
		l, _ := n.logs.LastIndex()
		last = max(last, l)
	}
	have := map[string]int{}
	bad := ""
	for i := uint64(1); i <= last; i++ {
		var at [3]string
		for j, n := range d.nodes {
			var l raft.Log
			if n.logs.GetLog(i, &l) == nil {
				at[j] = fmt.Sprintf("term %d: %s", l.Term, l.Data)
				have[string(l.Data)]++
			}
		}
		if at[0] != at[1] || at[1] != at[2] {
			bad = fmt.Sprintf("entry %d is %q", i, at)
		}
	}
	for _, s := range d.acked {
		if have[s] < 2 {
			bad = fmt.Sprintf("%s was acknowledged and is in %d of 3 logs", s, have[s])
		}
	}
	return bad
}

func (d *directed) close() {
	select {
	case <-d.freed:
	default:
		close(d.freed)
	}
	select {
	case <-d.paused:
	default:
		close(d.paused)
	}
	for _, n := range d.nodes {
		n.trans.Close()
		if err := n.raft.Shutdown().Error(); err != nil {
			d.t.Error(err)
		}
	}
	time.Sleep(time.Minute)
	for _, n := range d.nodes {
		close(n.note)
	}
	time.Sleep(time.Minute)
}

// TestDeposedLeaderStepsDown checks that a leader whose only reachable follower is in a later term
// steps down, even while a snapshot for that follower is pending.
func TestDeposedLeaderStepsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		all := []*member{newMember(0), newMember(1), newMember(2)}
		w.sends = make(chan struct{}, 1)
		w.sends <- struct{}{} // blocks the first node's snapshots
		w.start(t, all[0])
		w.sends = nil
		w.start(t, all[1])
		w.start(t, all[2])
		defer closeAll(t, all)
		old, between, next := all[0], all[1], all[2]
		if err := old.group.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		until(t, func() bool { return old.group.Leads() })
		for _, m := range all[1:] {
			if err := old.group.AddVoter(m.group.Replica(), 0); err != nil {
				t.Fatal(err)
			}
		}
		w.isolate(between.node, true)
		for range 2 * DefaultTrailing {
			if _, _, err := old.group.Propose(number(1)); err != nil {
				t.Fatal(err)
			}
		}
		if err := old.group.raft.Snapshot().Error(); err != nil {
			t.Fatal(err)
		}
		w.isolate(between.node, false)
		until(t, func() bool { return between.group.Leader() == old.group.Replica() })
		time.Sleep(unreachableWait + appendTimeout) // the append that was being retried ends
		if !old.group.Leads() {
			t.Fatal("the first node is not the leader")
		}
		w.mu.Lock()
		w.cut[[2]fsm.NodeID{old.node, next.node}], w.cut[[2]fsm.NodeID{next.node, old.node}] = true, true
		w.mu.Unlock()
		next.group.Campaign(old.group.Term(), old.group.Replica())
		until(t, func() bool { return next.group.Leads() })
		time.Sleep(10 * time.Second)
		if old.group.Leads() {
			t.Errorf("it leads in term %d, though another does in term %d", old.group.Term(), next.group.Term())
		}
	})
}
