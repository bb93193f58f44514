package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const (
	// maxRepair bounds the time from the kill of a node until the end of the repair.
	maxRepair = 3 * time.Minute
	// Leaders move one after another, so a repair is over only once none has moved for stableFor.
	stableFor = 15 * time.Second
	// repairPoll is long, because the node that responds has a CPU quota.
	repairPoll = time.Second
)

// repair follows a cluster that has lost a node. It is safe for concurrent use.
type repair struct {
	client *client.Client
	victim int        // the index of the node to kill
	dead   fsm.NodeID // its id

	mu      sync.Mutex
	leaders []fsm.NodeID // by partition, at the last poll

	// These count from the kill, and are 0 until their event.
	reassigned time.Duration // the first partition has got another node for the dead node's replica
	replicated time.Duration // all partitions have had all of their replicas again
	settled    time.Duration // since then, they have also been led by their preferred nodes, which have not changed
	over       bool
}

// newRepair chooses the first node that leads a partition. The very first node usually also leads the controller.
func (b *testbed) newRepair(ctx context.Context) (*repair, error) {
	members, errMembers := client.Call(ctx, b.client, rest.ListNodes, rest.Read{}, nil)
	list, errList := client.Call(ctx, b.client, rest.ListPartitions, rest.Read{}, nil)
	if err := errors.Join(errMembers, errList); err != nil {
		return nil, err
	}
	ids := map[string]fsm.NodeID{}
	for _, member := range members.Nodes {
		ids[member.Name] = member.ID
	}

	for i := range b.Nodes() {
		id := ids[b.Name(i)]
		if slices.ContainsFunc(list.Partitions, func(p rest.Partition) bool { return p.Leader == id }) {
			survivors, err := client.New(slices.Delete(slices.Clone(b.URLs()), i, i+1), b.AdminToken())
			return &repair{client: survivors, victim: i, dead: id}, err
		}
	}
	return nil, errors.New("no node leads a partition")
}

// watch must be called when the node is killed. It returns when the repair is over, or ctx ends.
func (r *repair) watch(ctx context.Context) {
	for killed := time.Now(); !r.isOver() && delay.Sleep(ctx, repairPoll); {
		// An overloaded node may reject the request, and the next poll then shows the progress.
		if list, err := client.Call(ctx, r.client, rest.ListPartitions, rest.Read{}, nil); err == nil {
			r.observe(list.Partitions, time.Since(killed))
		}
	}
}

func (r *repair) observe(partitions []rest.Partition, now time.Duration) {
	var leaders []fsm.NodeID
	reassigned, replicated, preferred := false, true, true
	for _, p := range partitions {
		hasDead := slices.ContainsFunc(p.Replicas, func(info rest.ReplicaInfo) bool { return info.Node == r.dead })
		reassigned = reassigned || (hasDead && !slices.Contains(p.Target, r.dead))
		replicated = replicated && !hasDead && p.State == "ok" && local.CaughtUpVoters(p) == replicas
		preferred = preferred && p.Leader == p.Preferred
		leaders = append(leaders, p.Leader)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reassigned == 0 && (reassigned || replicated) {
		r.reassigned = now
	}
	if r.replicated == 0 && replicated {
		r.replicated = now
	}

	switch {
	case !replicated || !preferred:
		r.settled = 0
	case r.settled == 0 || !slices.Equal(leaders, r.leaders):
		r.settled = now
	default:
		r.over = now-r.settled >= stableFor
	}
	r.leaders = leaders
}

func (r *repair) isOver() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.over
}

// report prints the times of the repair, and returns an error unless it was over in time.
func (r *repair) report() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	progress("The repair began %.0f s after the kill. All replicas were back after %.0f s, "+
		"and the leaders had settled after %.0f s.",
		r.reassigned.Seconds(), r.replicated.Seconds(), r.settled.Seconds())
	if !r.over || r.settled+stableFor > maxRepair {
		return fmt.Errorf("the repair was not over %v after the kill; a time of 0 s means never", maxRepair)
	}
	return nil
}
