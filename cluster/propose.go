package cluster

import (
	"context"
	"slices"
	"sync"

	"cairn/cluster/admission"
	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/partition"
)

func (e *nodeEngine) ProposeAll(ctx context.Context, cmds []*partition.Command) []partition.Result {
	results := make([]partition.Result, len(cmds))
	st, err := e.metadata.Table(ctx)
	if err != nil {
		for i := range results {
			results[i].Err = fsm.AsError(err)
		}
		return results
	}
	indexes := map[fsm.PartitionID][]int{}
	for i, cmd := range cmds {
		p := st.PartitionOf(fsm.SlotOf(cmd.Hunt, cmd.Team))
		indexes[p] = append(indexes[p], i)
	}
	var wg sync.WaitGroup
	for p, all := range indexes {
		wg.Go(func() {
			for some := range slices.Chunk(all, rpc.MaxBatch) {
				e.proposeTo(ctx, p, some, cmds, results)
			}
		})
	}
	wg.Wait()
	return results
}

// proposeTo admits the commands at the given indexes as one request, commits them, and stores their
// results at the same indexes.
func (e *nodeEngine) proposeTo(ctx context.Context, p fsm.PartitionID, indexes []int, cmds []*partition.Command, results []partition.Result) {
	own := make([]*partition.Command, len(indexes))
	for i, at := range indexes {
		own[i] = cmds[at]
	}
	admitted := false
	err := e.scheduler.Do(ctx, admission.Request{Class: admission.Class(own[0].Class), Hunt: own[0].Hunt, Partition: p, Commands: len(own)}, func() (err error) {
		admitted = true
		for i, res := range e.client.ProposeAll(ctx, p, own) {
			if results[indexes[i]] = res; res.Err != nil {
				err = res.Err // keeps a wait for a leader from being sampled as latency
			}
		}
		return err
	})
	if !admitted {
		for _, at := range indexes {
			results[at].Err = fsm.AsError(err)
		}
	}
}
