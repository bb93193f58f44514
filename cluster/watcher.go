package cluster

import (
	"maps"
	"slices"
	"sync"
	"time"

	"cairn/cluster/clock"
	"cairn/cluster/health"
	"cairn/cluster/heartbeat"
	"cairn/cluster/replica"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// watchesPerBeat is how often the controller's leader looks at who is silent, for each
// heartbeat that it may hear from everybody.
const watchesPerBeat = 2

// relieveEvery is how often others stand for election in the groups of a node that stays
// silent: whoever it still reaches may elect it again, and it learns nothing of the table
// and the catalog.
const relieveEvery = 5 * time.Second

// watcher is the controller leader's eye on the nodes: it feeds reports to the
// failure detector and carries its verdicts out. Down and up become log entries;
// a node that is suspect loses its leaderships to elections at once.
type watcher struct {
	node *Node

	mu       sync.Mutex
	detector *health.Detector             // nil: this node does not lead the controller
	began    time.Time                    // when it was made
	samples  map[fsm.NodeID]health.Sample // the last of each node
	fresh    []fsm.NodeID                 // whose samples have not been judged
	offsets  map[fsm.NodeID]time.Duration // of clocks, ahead of this node's
	slow     map[fsm.NodeID]bool
	busy     map[fsm.NodeID]bool
	suspects map[fsm.NodeID]bool
	relieved map[fsm.NodeID]time.Time // when others last stood for election in a silent node's groups
	answered map[fsm.NodeID]time.Time // when each node last answered an append of the controller's log, see answers
	reported map[fsm.NodeID]time.Time // when each node's last report came
}

func (w *watcher) run() {
	alone := false // nobody leads the controller, for all that is known here
	for {
		select {
		case <-w.node.ctx.Done():
			return
		case <-w.node.clock.Tick(heartbeat.Interval(w.node.meta.State()) / watchesPerBeat):
		}
		st := w.node.meta.State()
		if was := alone; st.Bootstrapped() && !w.node.leadership.Draining() {
			alone = w.node.meta.Raft().SinceLeaderContact() >= heartbeat.LeaderlessTimeout
			w.tellAlone(was, alone)
		}
		if !w.node.meta.Raft().Leads() || !st.Bootstrapped() || w.node.leadership.Draining() {
			w.rest()
			continue
		}
		now := time.Now()
		verdict, news, deaf := w.look(st, now)
		if deaf {
			w.node.leadership.Bar("other nodes answer this one and cannot reach it: is the address right, and open to them?")
		}
		for _, id := range news {
			w.nominate(id)
		}
		w.record(verdict)
	}
}

// tellAlone logs that the controller has lost its leader, and that it has one again.
func (w *watcher) tellAlone(was, alone bool) {
	switch {
	case alone && !was:
		w.node.log.Warn("no leader of the controller is known: do most of its voters run, and can this node reach them?")
	case was && !alone:
		w.node.log.Info("the controller has a leader again")
	}
}

// rest forgets everything: the next leadership begins with a grace.
func (w *watcher) rest() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.detector = nil
	w.samples, w.offsets, w.slow, w.busy, w.suspects, w.fresh, w.relieved, w.answered, w.reported = nil, nil, nil, nil, nil, nil, nil, nil, nil
}

// look judges everybody, and returns which nodes have become suspect, or have been silent for
// another relieveEvery; nobody if it is this node that is deaf.
func (w *watcher) look(st *controller.State, now time.Time) (v health.Verdict, news []fsm.NodeID, deaf bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.detector == nil {
		timeout := time.Duration(st.Settings().NodeTimeout) * time.Microsecond
		w.detector, w.began = health.New(health.Default(heartbeat.Interval(st), timeout), now), now
		w.samples, w.offsets = map[fsm.NodeID]health.Sample{}, map[fsm.NodeID]time.Duration{}
		w.relieved, w.answered, w.reported = map[fsm.NodeID]time.Time{}, map[fsm.NodeID]time.Time{}, map[fsm.NodeID]time.Time{}
	}
	var members []health.Member
	for _, m := range st.Members() {
		if m.State != controller.Left {
			members = append(members, health.Member{ID: m.ID, Down: m.State == controller.Down})
		}
	}
	w.listen(st, now)
	if v = w.detector.Check(members, now); w.deaf(st, v, now) {
		w.fresh, w.suspects = nil, map[fsm.NodeID]bool{w.node.id.Node: true} // so that nothing is moved, see unsure
		return health.Verdict{}, nil, true
	}
	suspects := map[fsm.NodeID]bool{}
	for _, id := range v.Suspects {
		suspects[id] = true
	}
	for _, m := range members {
		if suspects[m.ID] && !w.suspects[m.ID] || (suspects[m.ID] || m.Down) && now.Sub(w.relieved[m.ID]) >= relieveEvery {
			news = append(news, m.ID)
			w.relieved[m.ID] = now
		}
	}
	w.suspects = suspects
	w.forget(members)
	if len(w.fresh) > 0 {
		slow, busy := w.detector.Classify(w.samples, w.fresh, now)
		w.fresh = nil
		w.slow = w.tell(w.slow, slow, "a node has become slow, or its clock is off: its leaderships go elsewhere")
		w.busy = w.tell(w.busy, busy, "a node is busier than others: some of its leaderships go elsewhere")
	}
	return v, news, false
}

// tell logs who is new in a judgement, and returns it as a set. The caller holds mu.
func (w *watcher) tell(was map[fsm.NodeID]bool, are []fsm.NodeID, what string) map[fsm.NodeID]bool {
	set := map[fsm.NodeID]bool{}
	for _, id := range are {
		if set[id] = true; !was[id] {
			w.node.log.Warn(what, "member", id, "sample", w.samples[id])
		}
	}
	return set
}

// listen notes which nodes answer this one, as the leader of the group that all of them
// are in. Who is not in it yet, or has not had the time to answer, is given that. The
// caller holds mu.
func (w *watcher) listen(st *controller.State, now time.Time) {
	g := w.node.meta.Raft()
	conf, err := g.Configuration()
	if err != nil {
		return
	}
	in := map[fsm.Replica]bool{}
	for _, s := range conf.Servers {
		in[s.Replica] = true
	}
	for _, m := range st.Members() {
		r := fsm.Replica{Node: m.ID, Incarnation: m.Incarnation}
		peer := g.Peer(r)
		at := peer.LastResponse
		if !in[r] || peer.SendingSnapshot || m.ID == w.node.id.Node || w.answered[m.ID].IsZero() {
			at = now
		}
		if at.After(w.answered[m.ID]) {
			w.answered[m.ID] = at
		}
	}
}

// answeredLately is how fresh the answer of a node is that is there: there are two beats
// in it.
const answeredLately = time.Second

// deaf reports whether most of the others fell silent and still answer this node: then it
// is this one that cannot be reached, and others must judge, if they can. (Of who died the
// last answer is as old as the last report.) The caller holds mu.
func (w *watcher) deaf(st *controller.State, v health.Verdict, now time.Time) bool {
	g := w.node.meta.Raft()
	conf, err := g.Configuration()
	if err != nil || len(v.Suspects) == 0 {
		return false
	}
	others, silent, heirs := 0, 0, 0
	for _, m := range st.Members() {
		if m.State != controller.Alive || m.ID == w.node.id.Node {
			continue
		}
		others++
		r := fsm.Replica{Node: m.ID, Incarnation: m.Incarnation}
		answered := g.Peer(r).LastResponse
		if slices.Contains(v.Suspects, m.ID) && now.Sub(answered) < answeredLately && answered.Sub(w.reported[m.ID]) > 2*heartbeat.Interval(st) {
			silent++
			if s, _ := conf.Has(r); s.Voter {
				heirs++
			}
		}
	}
	return 2*silent > others && heirs > 0
}

// answers reports whether a node can be reached, and not only reach this one: a wrong
// address or a firewall leaves it useless, whatever it says. The caller holds mu.
func (w *watcher) answers(id fsm.NodeID, now time.Time) bool {
	at, known := w.answered[id]
	return !known || now.Sub(at) < heartbeat.MaxAge
}

// forget drops what nodes said of themselves that are down or have left: the others
// are measured against those who are there. The caller holds mu.
func (w *watcher) forget(members []health.Member) {
	there := map[fsm.NodeID]bool{}
	for _, m := range members {
		there[m.ID] = !m.Down
	}
	maps.DeleteFunc(w.samples, func(id fsm.NodeID, _ health.Sample) bool { return !there[id] })
	maps.DeleteFunc(w.offsets, func(id fsm.NodeID, _ time.Duration) bool { return !there[id] })
	w.fresh = slices.DeleteFunc(w.fresh, func(id fsm.NodeID) bool { return !there[id] })
}

// heard takes a report.
func (w *watcher) heard(r *heartbeat.Message, now time.Time) heartbeat.Response {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.detector == nil {
		return heartbeat.Response{Node: w.node.id.Node, Clock: fsm.TimeOf(w.node.clock.Wall())}
	}
	if now.Sub(w.reported[r.Node]) > heartbeat.MaxAge-answeredLately { // it was away, or this process was, and has had no time to answer
		w.answered[r.Node] = now
	}
	w.reported[r.Node] = now
	if !w.answers(r.Node, now) { // as if it were silent
		return heartbeat.Response{Node: w.node.id.Node, Clock: fsm.TimeOf(w.node.clock.Wall()), Unreachable: true}
	}
	w.detector.RecordHeartbeat(r.Node, now)
	delete(w.offsets, r.Node)
	if r.Against == w.node.id.Node {
		w.offsets[r.Node] = r.Offset
	}
	ahead, compared := w.clockAhead(r.Node)
	w.samples[r.Node] = health.Sample{Sync: r.Sync, Stall: r.Stall, CPU: r.Load, ClockOff: ahead != 0}
	w.fresh = append(w.fresh, r.Node)
	return heartbeat.Response{
		Node: w.node.id.Node, Clock: fsm.TimeOf(w.node.clock.Wall()), Slow: w.slow[r.Node],
		Compared: compared, Ahead: ahead, TooFew: !compared && w.tooFew(),
	}
}

// tooFew reports whether no clocks can be compared, because fewer than three nodes are up as far
// as the log says: one that starts more slowly than others may still tell.
func (w *watcher) tooFew() bool {
	up := 0
	for _, m := range w.node.meta.State().Members() {
		if m.State == controller.Alive {
			up++
		}
	}
	return up < 3
}

// clockAhead returns how far a node's clock is ahead of the median of all, or 0 if that is
// no more than may be. Of two nobody knows whose is wrong: then they are not compared. The
// caller holds mu.
func (w *watcher) clockAhead(id fsm.NodeID) (ahead time.Duration, compared bool) {
	all := slices.Sorted(maps.Values(w.offsets))
	own, known := w.offsets[id]
	if len(all) < 3 || !known {
		return 0, false
	}
	if ahead = own - all[(len(all)-1)/2]; ahead.Abs() <= clock.MaxSkew {
		ahead = 0
	}
	return ahead, true
}

// unfit returns the nodes that should lead nothing for now: slow ones, and those
// whose clock is off.
func (w *watcher) unfit() map[fsm.NodeID]bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.slow)
}

// busyNodes returns the nodes that should lead less than others.
func (w *watcher) busyNodes() map[fsm.NodeID]bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.busy)
}

// unsure reports whether it is being found out who is there: until a silent node
// is heard again, or down, nothing is moved.
func (w *watcher) unsure() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.detector == nil || len(w.suspects) > 0
}

// informed reports whether everybody who is up has told this leader how it is since it
// began to lead, or had the time to.
func (w *watcher) informed(st *controller.State, now time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.detector == nil {
		return false
	}
	return now.Sub(w.began) >= 2*heartbeat.Interval(st) || !slices.ContainsFunc(st.Members(), func(m controller.Member) bool {
		return m.State == controller.Alive && w.reported[m.ID].IsZero()
	})
}

// state is what this leader thinks of a node now; false if it has no opinion.
func (w *watcher) state(id fsm.NodeID) (health.State, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.detector == nil {
		return 0, false
	}
	return w.detector.State(id, time.Now()), true
}

// gone reports whether a node that is down is silent and has been for long enough, see
// health.Detector.Gone.
func (w *watcher) gone(id fsm.NodeID, away time.Duration, now time.Time, patience time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.detector != nil && w.detector.Dead(id, away, now, patience)
}

// record commits who is down and who is up again.
func (w *watcher) record(v health.Verdict) {
	if len(v.Down) > 0 {
		w.commit("down", v.Down, &controller.NodeDown{Now: w.node.clock.Time(), Nodes: v.Down})
	}
	if len(v.Up) > 0 {
		w.commit("up", v.Up, &controller.NodeUp{Now: w.node.clock.Time(), Nodes: v.Up})
	}
}

func (w *watcher) commit(what string, nodes []fsm.NodeID, cmd controller.Command) {
	if _, _, err := w.node.meta.ProposeLocal(cmd); err != nil {
		w.node.log.Warn("recording who is "+what+" failed; trying again", "nodes", nodes, "err", err)
		return
	}
	w.node.log.Warn("the heartbeat checks found nodes "+what, "nodes", nodes)
}

// nominate has other nodes stand for election in the groups that a silent node
// led: of each group the live voter whose log is longest.
func (w *watcher) nominate(silent fsm.NodeID) {
	best := replica.Candidates{}
	for id, h := range w.node.reports.list() {
		if s, _ := w.state(id); id == silent || s != health.Alive {
			continue
		}
		for _, r := range h.Message.Replicas {
			best.Consider(rpc.GroupOf(r.Partition), r, silent)
		}
	}
	w.node.leadership.Nominate(w.node.ctx, silent, best)
}
