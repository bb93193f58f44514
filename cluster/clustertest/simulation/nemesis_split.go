package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
)

// SplitStep is a step of a split. It is recognized as the nth occurrence of a log message, on any node.
type SplitStep struct {
	message string
	nth     int32
}

// SplitSteps are the steps of a split, in their order.
var SplitSteps = []SplitStep{
	{"split: the parent gave up", 1},
	{"split: published", 1},
	{"split: seeded", 1},
	{"split: seeded", 2},
	{"split: a majority has", 1},
	{"split: the parent discarded", 1},
}

func (s SplitStep) String() string {
	return fmt.Sprint(strings.TrimPrefix(s.message, "split: "), " ", s.nth)
}

// maxFaultPartitions is the size of the table at which splitPartition stops splitting.
const maxFaultPartitions = 12

// splitPartition splits a random partition at a random slot. Sometimes two nodes request different splits of the
// partition at once.
func (c *Cluster) splitPartition(rng *rand.Rand) string {
	rows, through := c.Table(), c.SomeNodes(rng)
	if len(rows) == 0 || len(through) == 0 || len(rows) >= maxFaultPartitions {
		return ""
	}

	// Take the widest of three partitions, because a wide range is likelier to have teams.
	row := rows[rng.IntN(len(rows))]
	for range 2 {
		if other := rows[rng.IntN(len(rows))]; width(other) > width(row) {
			row = other
		}
	}

	through = through[:min(2, len(through))]
	errs := make([]error, len(through))
	var requests sync.WaitGroup
	crashed := c.interruptSplit(rng, 3*time.Second, func() {
		for n, i := range through {
			at := row.Range.First + fsm.Slot(width(row)/4+rng.IntN(width(row)/2+1))
			requests.Go(func() { errs[n] = c.RequestSplit(i, row, at) })
		}
	})
	requests.Wait()
	return fmt.Sprintf("partition %d through nodes %v: %v%s", row.ID, through, errs, crashed)
}

// width returns the number of a partition's slots.
func width(row table.Partition) int { return int(row.Range.Last-row.Range.First) + 1 }

// RequestSplit asks node i to split a partition, so that the new partition begins with the slot at.
func (c *Cluster) RequestSplit(i int, row table.Partition, at fsm.Slot) error {
	ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
	defer cancel()
	return c.Call(ctx, i, func(ctx context.Context, n *Node) error { return n.Client.Split(ctx, row, at) })
}

// grow adds a node. With the default settings, the coordinator then splits a partition for the new node.
func (c *Cluster) grow(rng *rand.Rand) (joined string) {
	crashed := c.interruptSplit(rng, 8*time.Second, func() { joined = c.join(rng) })
	return joined + crashed
}

// interruptSplit calls begin, which should cause a split within the given time. In half of the cases, it crashes some
// nodes at a random step of that split, restarts them, and returns a description.
func (c *Cluster) interruptSplit(rng *rand.Rand, within time.Duration, begin func()) string {
	if rng.IntN(2) == 0 {
		begin()
		return ""
	}

	step, victims, powerCut := SplitSteps[rng.IntN(len(SplitSteps))], c.SomeNodes(rng), rng.IntN(2) == 0
	if len(victims) == 1 && rng.IntN(2) == 0 {
		victims = nil // the victim is the node that takes the step
	}
	victims = c.CrashAtStep(step, powerCut, within, begin, func(stepping int) []int {
		if victims == nil {
			return []int{stepping}
		}
		return victims
	})
	if victims == nil {
		return ""
	}

	for _, i := range victims {
		c.linger(rng, 0, 5*time.Second)
		c.Revive(i)
	}
	return fmt.Sprintf(", nodes %v crashed after %q, power cut %t", victims, step, powerCut)
}

// CrashAtStep calls begin, and kills the chosen nodes at the instant at which some node takes a step of a split. choose
// gets that node. CrashAtStep returns the killed nodes, or nil if the step does not occur within the given time.
func (c *Cluster) CrashAtStep(
	step SplitStep, powerCut bool, within time.Duration, begin func(), choose func(stepping int) []int,
) (victims []int) {
	// The step and the timeout can occur at the same instant. Whichever sets decided first takes effect.
	var seen atomic.Int32
	var decided atomic.Bool
	severed := make(chan []int, 1)
	stopWatching := c.WatchLogs(func(node int, message string) {
		reached := strings.HasPrefix(message, step.message) && seen.Add(1) == step.nth
		if reached && decided.CompareAndSwap(false, true) {
			chosen := choose(node)
			c.Sever(chosen, powerCut)
			severed <- chosen
		}
	})

	var begun sync.WaitGroup
	begun.Go(begin)
	defer begun.Wait()
	select {
	case victims = <-severed:
	case <-time.After(within):
		if !decided.CompareAndSwap(false, true) {
			victims = <-severed
		}
	}

	stopWatching()
	c.kill(rand.New(rand.NewPCG(rand.Uint64(), 0)), victims, powerCut)
	return victims
}

// UnfinishedSplit describes a row of the table or a running replica that is in the middle of a split, or returns "".
func (c *Cluster) UnfinishedSplit() (found string) {
	for _, row := range c.Table() {
		if row.Splitting() {
			return fmt.Sprintf("partition %d is being seeded", row.ID)
		}

		for _, i := range c.Running() {
			n := c.NodeAt(i)
			if n == nil || n.Replicas.Get(row.ID) == nil || !row.HasTarget(n.ID()) {
				continue
			}
			n.Replicas.Get(row.ID).View(func(m *partition.Machine) {
				if _, outgoing := m.Outgoing(); outgoing || m.Info().Range != row.Range {
					found = fmt.Sprintf("partition %d has the slots %v, but %v on node %d; outgoing state: %t",
						row.ID, row.Range, m.Info().Range, i, outgoing)
				}
			})
		}
	}
	return found
}
