//go:build full

package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/internal/raftgroup"
	"cairn/fsm/controller"
)

// nemesis is one kind of fault. do injects and heals it, using its own rng, and returns a
// description, or "" if the fault was not applicable.
type nemesis struct {
	name string
	do   func(w *faultWorld, rng *rand.Rand) string
}

// nemeses groups the faults by kind. A run uses one, two or all kinds.
var nemeses = map[string][]nemesis{
	"crash": {
		{"crash", func(w *faultWorld, rng *rand.Rand) string { return w.crash(rng, false) }},
	},
	"power": {
		{"power cut", func(w *faultWorld, rng *rand.Rand) string { return w.crash(rng, true) }},
	},
	"partition": {
		{"partition", func(w *faultWorld, rng *rand.Rand) string { return w.split(rng, shapes) }},
		{"flapping", (*faultWorld).flap},
	},
	"silence": {
		{"silence", (*faultWorld).blackhole},
		{"silence", func(w *faultWorld, rng *rand.Rand) string { return w.split(rng, shapes) }},
	},
	"delay":   {{"delay", (*faultWorld).delayLinks}},
	"disk":    {{"slow disk", (*faultWorld).slowDisks}},
	"clock":   {{"clock", (*faultWorld).skewClocks}},
	"panic":   {{"panic", (*faultWorld).plantPanics}},
	"backup":  {{"backup", (*faultWorld).backup}},
	"keys":    {{"rotate keys", (*faultWorld).rotateKeys}},
	"restore": {{"restore", (*faultWorld).backUpForRestore}},
	"members": {
		{"join", (*faultWorld).join}, {"leave", (*faultWorld).leave}, {"drain", (*faultWorld).drain},
	},
	"split":   {{"split", (*faultWorld).splitPartition}},
	"grow":    {{"grow", (*faultWorld).grow}},
	"replace": {{"empty disk", (*faultWorld).replaceDisk}},
	"leaders": {
		{"transfer", (*faultWorld).transfer},
		{"election", (*faultWorld).election},
		{"snapshot", (*faultWorld).snapshot},
		{"two leaders", (*faultWorld).twoLeaders},
		{"lagging catalog", (*faultWorld).lagCatalog},
	},
}

// span returns a random duration between from and to, biased toward from.
func span(rng *rand.Rand, from, to time.Duration) time.Duration {
	f := rng.Float64()
	return from + time.Duration(f*f*float64(to-from))
}

// linger sleeps for the random duration of a fault.
func (w *faultWorld) linger(rng *rand.Rand, from, to time.Duration) {
	time.Sleep(span(rng, from, to) * w.stretch)
}

// awaitInFlight adds network and disk latency and waits until a submission is in flight. Virtual
// time advances only when all goroutines are blocked, so a fault at a random time would find the
// cluster idle.
func (w *faultWorld) awaitInFlight(ctx context.Context, rng *rand.Rand) {
	most := span(rng, time.Millisecond, 50*time.Millisecond)
	until := time.Now().Add(span(rng, 10*time.Second, time.Minute))
	w.net.rough(rng, most, until)
	for _, sn := range w.nodes {
		sn.disk.Lag(time.Duration(rng.Int64N(int64(most))), until)
	}
	w.mu.Lock()
	begins := w.begins
	w.mu.Unlock()
	select {
	case <-begins:
	case <-time.After(time.Until(until) / 2):
	case <-ctx.Done():
	}
	w.giveaway.Rush()
	time.Sleep(time.Duration(rng.Int64N(int64(4 * most))))
}

// some returns one, a minority, a majority or all of the running nodes, in random order. A single
// node is most likely, or a pair if there are five replicas.
func (w *faultWorld) some(rng *rand.Rand) []int {
	up := w.running()
	rng.Shuffle(len(up), func(i, j int) { up[i], up[j] = up[j], up[i] })
	if len(up) == 0 {
		return nil
	}
	switch n := rng.IntN(6); n {
	case 0, 1, 2:
		if n > 0 && w.replicas == 5 && len(up) >= 5 {
			return up[:2]
		}
		return up[:1]
	case 3:
		return up[:(len(up)+1)/2-min(1, len(up)%2)]
	case 4:
		return up[:len(up)/2+1]
	default:
		return up
	}
}

// crash kills nodes and restarts them after a while.
func (w *faultWorld) crash(rng *rand.Rand, power bool) string {
	victims := w.some(rng)
	if len(victims) == 0 {
		return ""
	}
	w.die(rng, victims, power)
	for i, v := range victims {
		if i == 0 || rng.IntN(2) == 0 {
			w.linger(rng, 0, 15*time.Second)
		}
		w.revive(v)
	}
	return fmt.Sprint("nodes ", victims)
}

// loseTwo cuts the power of two nodes for good, so that the audit must find everything on the others.
func (w *faultWorld) loseTwo(rng *rand.Rand) {
	w.awaitTolerance(2)
	up := w.running()
	rng.Shuffle(len(up), func(i, j int) { up[i], up[j] = up[j], up[i] })
	w.die(rng, up[:2], true)
	time.Sleep(10 * time.Second) // for the elections
}

// revive starts a stopped node if it is still a member.
func (w *faultWorld) revive(i int) {
	if sn := w.nodes[i]; w.alive(i) == nil && sn.used.Load() && !sn.left.Load() {
		w.start(i)
	}
}

// names returns all machines that were ever used, in random order.
func (w *faultWorld) names(rng *rand.Rand) (names []string) {
	for _, sn := range w.nodes {
		if sn.used.Load() {
			names = append(names, sn.name)
		}
	}
	rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names
}

// split partitions the network for a while, by holding messages or refusing connections.
func (w *faultWorld) split(rng *rand.Rand, shapes []shape) string {
	names := w.names(rng)
	s := shapes[rng.IntN(len(shapes))]
	if len(names) < s.least {
		return ""
	}
	links := s.links(names, rng)
	refused := rng.IntN(2) == 0
	set := func(on bool) {
		for _, l := range links {
			if refused && slices.Contains(links, [2]string{l[1], l[0]}) {
				w.net.refuse(l[0], l[1], on)
			} else {
				w.net.hold(l[0], l[1], on)
			}
		}
	}
	set(true)
	w.linger(rng, 500*time.Millisecond, 20*time.Second)
	set(false)
	return fmt.Sprintf("%s of %v, refused %t", s.name, names, refused)
}

// flap repeatedly isolates and reconnects a node.
func (w *faultWorld) flap(rng *rand.Rand) string {
	name := w.names(rng)[0]
	times := 2 + rng.IntN(8)
	for range times {
		w.net.isolate(name, true)
		w.linger(rng, 100*time.Millisecond, 4*time.Second)
		w.net.isolate(name, false)
		w.linger(rng, 100*time.Millisecond, 3*time.Second)
	}
	return fmt.Sprintf("%s, %d times", name, times)
}

// blackhole holds all traffic to and from a node.
func (w *faultWorld) blackhole(rng *rand.Rand) string {
	name := w.names(rng)[0]
	w.net.silence(name, true)
	w.linger(rng, 500*time.Millisecond, 20*time.Second)
	w.net.silence(name, false)
	return name
}

// delayLinks adds a different latency to each of some links.
func (w *faultWorld) delayLinks(rng *rand.Rand) string {
	names := w.names(rng)
	links := between(names[:1], names[1:])
	if rng.IntN(2) == 0 {
		links = append(links, between(names[1:], names[1:])...)
	}
	most := span(rng, 5*time.Millisecond, 1500*time.Millisecond)
	for _, l := range links {
		w.net.delay(l[0], l[1], time.Duration(rng.Int64N(int64(most))))
	}
	w.linger(rng, time.Second, 20*time.Second)
	for _, l := range links {
		w.net.delay(l[0], l[1], 0)
	}
	return fmt.Sprintf("%d links by up to %v", len(links), most)
}

// slowDisks slows the disks of some nodes.
func (w *faultWorld) slowDisks(rng *rand.Rand) string {
	victims := w.some(rng)
	by := span(rng, 5*time.Millisecond, 3*time.Second)
	set := func(by time.Duration) {
		for _, i := range victims {
			w.nodes[i].disk.Slow(by)
		}
	}
	set(by)
	w.linger(rng, time.Second, 20*time.Second)
	set(0)
	return fmt.Sprintf("nodes %v by %v", victims, by)
}

// skewClocks offsets the wall clocks of some nodes by up to an hour in either direction.
func (w *faultWorld) skewClocks(rng *rand.Rand) string {
	victims := w.some(rng)
	most := span(rng, 10*time.Millisecond, time.Hour)
	w.mu.Lock()
	for _, i := range victims {
		w.nodes[i].skew.Store(rng.Int64N(2*int64(most)) - int64(most))
	}
	w.countClocks()
	w.mu.Unlock()
	w.linger(rng, 0, 20*time.Second)
	for _, i := range victims {
		if rng.IntN(3) > 0 { // the others stay skewed until heal
			w.nodes[i].skew.Store(0)
		}
	}
	return fmt.Sprintf("nodes %v by up to %v", victims, most)
}

// join starts another node.
func (w *faultWorld) join(rng *rand.Rand) string {
	i := slices.IndexFunc(w.nodes, func(sn *simNode) bool { return !sn.used.Load() })
	if i < 0 || w.alive(0) == nil {
		return ""
	}
	w.renewJoinToken()
	if !w.start(i) {
		return fmt.Sprintf("node %d did not find the cluster", i)
	}
	return fmt.Sprint("node ", i)
}

// leave decommissions a node other than the first, through which new nodes join. Three members stay.
func (w *faultWorld) leave(rng *rand.Rand) string {
	up := w.running()
	if len(up) < 4 {
		return ""
	}
	i := up[1+rng.IntN(len(up)-1)]
	l := w.alive(i)
	if l == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(l.ctx, 10*time.Second)
	defer cancel()
	if l.node.Meta.ReadIndex(ctx) != nil {
		return ""
	}
	staying := slices.DeleteFunc(l.node.Meta.State().Members(), func(m controller.Member) bool {
		return m.ID == l.node.ID() || m.State == controller.Left || m.AdminState == controller.Leaving
	})
	if len(staying) < 3 || l.node.Admin().Leave(ctx, noAct, l.node.ID()) != nil {
		return ""
	}
	return fmt.Sprint("node ", i)
}

// stopDeparted stops the processes of nodes that have left.
func (w *faultWorld) stopDeparted() {
	for _, i := range w.running() {
		if w.nodes[i].left.Load() {
			w.retire(i)
		}
	}
}

// drain drains a node for a while.
func (w *faultWorld) drain(rng *rand.Rand) string {
	up := w.running()
	if len(up) == 0 {
		return ""
	}
	i := up[rng.IntN(len(up))]
	l := w.alive(i)
	if l == nil {
		return ""
	}
	set := func(on bool) {
		ctx, cancel := context.WithTimeout(l.ctx, 10*time.Second)
		defer cancel()
		_ = l.node.Admin().Drain(ctx, noAct, l.node.ID(), on) // heal undrains any node that this misses
	}
	set(true)
	w.linger(rng, 0, 15*time.Second)
	set(false)
	return fmt.Sprint("node ", i)
}

// groups returns the running replicas of a random group, which may be the controller's.
func (w *faultWorld) groups(rng *rand.Rand) (out []*raftgroup.Group) {
	which := uint32(rng.IntN(len(w.table()) + 1))
	for _, i := range w.running() {
		if l := w.alive(i); l != nil {
			if g := l.node.Replicas.Group(which); g != nil {
				out = append(out, g)
			}
		}
	}
	rng.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	return out
}

// transfer transfers a leadership to another running voter.
func (w *faultWorld) transfer(rng *rand.Rand) string {
	all := w.groups(rng)
	for _, g := range all {
		if !g.Leads() {
			continue
		}
		conf, err := g.Configuration()
		if err != nil {
			return ""
		}
		for _, to := range all {
			if s, in := conf.Has(to.Replica()); in && s.Voter && to != g {
				err := g.TransferTo(to.Replica())
				return fmt.Sprintf("%s to %s: %v", g.Name(), to.Replica(), err)
			}
		}
	}
	return ""
}

// election makes a follower campaign against a healthy leader.
func (w *faultWorld) election(rng *rand.Rand) string {
	for _, g := range w.groups(rng) {
		if !g.Leads() && g.Campaign(g.Term(), g.Leader()) {
			return fmt.Sprintf("%s, %s", g.Name(), g.Replica())
		}
	}
	return ""
}

// holder returns the index of the node that runs a replica.
func (w *faultWorld) holder(g *raftgroup.Group) int {
	return slices.IndexFunc(w.nodes, func(sn *simNode) bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return sn.node != nil && sn.node.ID() == g.Replica().Node
	})
}

// twoLeaders holds a leader's inbound messages while a follower replaces it. It then delivers the
// outdated responses before any message from the successor.
func (w *faultWorld) twoLeaders(rng *rand.Rand) string {
	all := w.groups(rng)
	lead := slices.IndexFunc(all, (*raftgroup.Group).Leads)
	if lead < 0 || len(all) < 3 {
		return ""
	}
	old := all[lead]
	others := slices.Delete(slices.Clone(all), lead, lead+1)
	leader := w.holder(old)
	if leader < 0 {
		return ""
	}
	hold := func(i int, on bool) {
		if from := w.holder(others[i]); from >= 0 {
			w.net.hold(w.nodes[from].name, w.nodes[leader].name, on)
		}
	}
	for i := range others {
		hold(i, true)
	}
	time.Sleep(span(rng, 0, 300*time.Millisecond))
	campaigned := others[0].Campaign(others[0].Term(), old.Replica())
	time.Sleep(span(rng, 20*time.Millisecond, time.Second))
	for i := len(others) - 1; i >= 0; i-- { // the successor last
		hold(i, false)
		time.Sleep(span(rng, 0, 300*time.Millisecond))
	}
	return fmt.Sprintf("%s, %s against %s: %t", old.Name(), others[0].Replica(), old.Replica(), campaigned)
}

// lagCatalog holds the messages from the controller's leader to a node, and makes that node
// campaign for its partitions.
func (w *faultWorld) lagCatalog(rng *rand.Rand) string {
	lead, late := -1, -1
	for _, i := range w.some(rng) {
		if l := w.alive(i); l != nil && !l.node.Meta.Raft().Leads() {
			late = i
		}
	}
	for _, i := range w.running() {
		if l := w.alive(i); l != nil && l.node.Meta.Raft().Leads() {
			lead = i
		}
	}
	l := w.alive(max(late, 0))
	if lead < 0 || late < 0 || l == nil {
		return ""
	}
	from, to := w.nodes[lead].name, w.nodes[late].name
	w.net.hold(from, to, true)
	time.Sleep(span(rng, 0, 5*time.Second))
	moved := 0
	for _, r := range l.node.Replicas.All() {
		if r.Raft().Campaign(r.Raft().Term(), r.Raft().Leader()) {
			moved++
		}
	}
	time.Sleep(span(rng, 0, 2*time.Second))
	w.net.hold(from, to, false)
	return fmt.Sprintf("%s receives nothing from %s and campaigns for %d partitions", to, from, moved)
}

// snapshot makes a replica take a snapshot, which its next restart restores.
func (w *faultWorld) snapshot(rng *rand.Rand) string {
	for _, g := range w.groups(rng) {
		if g.Snapshot() == nil {
			return fmt.Sprintf("%s, %s", g.Name(), g.Replica())
		}
	}
	return ""
}
