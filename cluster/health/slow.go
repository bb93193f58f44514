package health

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
)

// Sample is what a heartbeat tells of a node's fitness. How long commands queue is not
// part of it: that grows with a partition's load and with its followers' disks, wherever
// it is led.
type Sample struct {
	// Sync is the mean time that a commit of the node's log took since the last
	// heartbeat, or what the one under way has taken if that is more; 0: there was none.
	Sync time.Duration
	// Stall is the longest time since then for which the process did not get to
	// run when it should have: it was stopped, or starved of CPU.
	Stall time.Duration
	// CPU is how many cores the process used over the last minute; 0: unknown.
	CPU float64
	// ClockOff: its clock is wrong.
	ClockOff bool
}

// Thresholds. A node is judged against the others: on a machine that is slow or busy as a
// whole, nobody is.
const (
	// badSync and badStall are what is bad whatever the others do not suffer too.
	badSync  = 50 * time.Millisecond
	badStall = 300 * time.Millisecond
	// badTimes: and that many times the median of the others.
	badTimes = 5
	// stallUnit of a stall counts as a bad sample, up to stallMost of them: who is stopped
	// for long tells of it seldom.
	stallUnit = 500 * time.Millisecond
	stallMost = 3
	// busyCPU cores are much, if the median of all is less by busyTimes.
	busyCPU   = 0.25
	busyTimes = 1.5
)

// terms are how patient one is with a bad habit.
type terms struct {
	window time.Duration // that many bad samples within the window make it one,
	count  int
	over   time.Duration // if the first and the last are so far apart
	calm   time.Duration // and so long without any end it; doubled with every lapse
	most   time.Duration // up to this
}

var (
	slowTerms = terms{window: 9 * time.Second, count: 4, over: 1500 * time.Millisecond, calm: 15 * time.Second, most: 5 * time.Minute}
	// busyTerms are slow: leaderships are exchanged for it, and what a node gives away
	// makes it less busy.
	busyTerms = terms{window: 30 * time.Second, count: 20, over: 9 * time.Second, calm: 5 * time.Minute, most: 2 * time.Hour}
)

// Judge returns the nodes that are unfit to lead, and those that are busier than others
// and should lead less, in order of id. It takes the last sample of every node, and which
// of them are new: the others are only what the new ones are compared with.
func (d *Detector) Classify(samples map[fsm.NodeID]Sample, fresh []fsm.NodeID, now time.Time) (slow, busy []fsm.NodeID) {
	var syncs, stalls []time.Duration
	var cpus []float64
	for _, s := range samples {
		if s.Sync > 0 {
			syncs = append(syncs, s.Sync)
		}
		stalls = append(stalls, s.Stall)
		if s.CPU > 0 {
			cpus = append(cpus, s.CPU)
		}
	}
	syncLimit := max(badSync, badTimes*median(syncs))
	stallLimit := max(badStall, badTimes*median(stalls))
	cpuLimit := max(busyCPU, busyTimes*median(cpus))
	for _, id := range fresh {
		s, n := samples[id], d.node(id, now)
		bad := 0
		if s.Sync >= syncLimit || s.ClockOff {
			bad = 1
		}
		if s.Stall >= stallLimit {
			bad = int(min(max(1, s.Stall/stallUnit), stallMost))
		}
		n.slow.judge(slowTerms, bad, now)
		bad = 0
		if s.CPU >= cpuLimit {
			bad = 1
		}
		n.busy.judge(busyTerms, bad, now)
	}
	for id, n := range d.nodes {
		if n.slow.on {
			slow = append(slow, id)
		}
		if n.busy.on {
			busy = append(busy, id)
		}
	}
	slices.Sort(slow)
	slices.Sort(busy)
	return slow, busy
}

// habit is what a node does again and again, in one respect.
type habit struct {
	on     bool
	bad    []time.Time
	calm   time.Time // since when it is no worse than others
	lapses int       // how often it fell back of late
}

// judge takes a sample that counts as so many bad ones.
func (h *habit) judge(t terms, bad int, now time.Time) {
	h.bad = slices.DeleteFunc(h.bad, func(at time.Time) bool { return now.Sub(at) > t.window })
	for range bad {
		h.bad = append(h.bad, now)
		h.calm = now
	}
	switch {
	case !h.on && len(h.bad) >= t.count && now.Sub(h.bad[0]) >= t.over:
		h.on = true
		h.lapses++
	case h.on && now.Sub(h.calm) >= min(t.calm<<min(h.lapses-1, 10), t.most):
		h.on = false
	case !h.on && now.Sub(h.calm) >= 4*t.most:
		h.lapses = 0
	}
}

// median is the lower one of an even number, 0 of none.
func median[V cmp.Ordered](values []V) V {
	if len(values) == 0 {
		var none V
		return none
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}
