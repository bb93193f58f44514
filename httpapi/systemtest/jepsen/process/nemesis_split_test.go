//go:build full && linux

package process

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var splitNemeses = []nemesis{
	{name: "split", counter: "splits", inject: split},
	{name: "grow", counter: "splits", spares: 4, defaults: true, inject: grow},
}

const (
	// maxPartitions is the size of the table at which the nemesis stops splitting.
	maxPartitions = 48
	// splitWithin bounds the wait for a split to be published.
	splitWithin = 10 * time.Second
)

// split requests a split of the widest partition, and interrupts it.
func split(r *rig, rng *rand.Rand) (string, func(), error) {
	before := r.table(rng)
	if len(before) == 0 || len(before) >= maxPartitions {
		return kill(fewOrLeader)(r, rng)
	}

	width := func(p rest.RoutePartition) int { return int(p.Slots[1] - p.Slots[0]) }
	p := slices.MaxFunc(before, func(a, b rest.RoutePartition) int { return width(a) - width(b) })
	cl := r.admin(20, r.some(rng, len(r.nodes))...)
	cl.Timeout = splitWithin
	stop := r.during(func(ctx context.Context) {
		if _, err := client.Call(ctx, cl, rest.SplitPartition, rest.PartitionPath{Partition: p.ID},
			rest.NewSplit{At: p.Slots[0] + (p.Slots[1]-p.Slots[0])/2 + 1}); err != nil {
			r.logf("split partition %d: %v", p.ID, err)
		}
	})

	what, heal, err := r.interruptSplit(rng, len(before))
	return fmt.Sprintf("split partition %d%s", p.ID, what), func() { heal(); stop() }, err
}

// grow joins a node, and interrupts the split that follows. Without a spare node it requests a split.
func grow(r *rig, rng *rand.Rand) (string, func(), error) {
	target, before := slices.IndexFunc(r.nodes, func(m *member) bool { return m.out }), r.table(rng)
	if target < 0 || len(before) == 0 || !r.add(target) {
		return split(r, rng)
	}
	what, heal, err := r.interruptSplit(rng, len(before))
	return "join " + r.Name(target) + what, heal, err
}

// interruptSplit waits until the table has more than the given number of partitions. In three of four cases it then
// kills or pauses nodes, which at that moment are seeding the new partition or have just done so.
func (r *rig) interruptSplit(rng *rand.Rand, partitions int) (what string, heal func(), err error) {
	for end := time.Now().Add(splitWithin); len(r.table(rng)) <= partitions; {
		if time.Now().After(end) || !delay.Sleep(r.ctx, pollEvery/4) {
			return ", which had no effect in time", func() {}, nil
		}
	}

	r.count.add("splits", 1)
	if rng.IntN(4) == 0 {
		return "", func() {}, nil
	}

	inject := kill(oneOf(newestLeader, newestLeader, controlling, minority))
	if rng.IntN(4) == 0 {
		inject = pause(newestLeader)
	}
	what, heal, err = inject(r, rng)
	return ", and " + what, heal, err
}

// newestLeader picks the leader of the partition with the highest id.
func newestLeader(r *rig, rng *rand.Rand) []int {
	table := r.table(rng)
	for _, p := range table {
		i := slices.IndexFunc(r.clusterInfo.URLs, func(url string) bool {
			return url == p.Leader || url == "http://"+p.Leader
		})
		if int(p.ID) == len(table)-1 && slices.Contains(r.wanted(), i) {
			return []int{i}
		}
	}
	return anyNode(r, rng)
}

// table returns the partitions according to any node, or nil.
func (r *rig) table(rng *rand.Rand) (rows []rest.RoutePartition) {
	r.queryAny(rng, func(ctx context.Context, cl *client.Client) error {
		table, err := client.Call(ctx, cl, rest.GetRouting, nil, nil)
		if err == nil {
			rows = table.Partitions
		}
		return err
	})
	return rows
}
