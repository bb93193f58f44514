package cluster

import (
	"context"
	"sync"

	"cairn/cluster/admission"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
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
		p := st.PartitionOf(st.SlotOf(cmd.Ref(), cmd.Team))
		if err := replica.SetLevel(ctx, e.metadata.Group, e.hooks, cmd); err != nil {
			results[i].Err = fsm.AsError(err)
			continue
		}
		if err := e.checkSpace(p, cmd); err != nil {
			results[i].Err = err
			continue
		}
		indexes[p] = append(indexes[p], i)
	}
	var wg sync.WaitGroup
	for p, all := range indexes {
		wg.Go(func() {
			for len(all) > 0 {
				all = all[e.proposeTo(ctx, p, all, cmds, results):]
			}
		})
	}
	wg.Wait()
	return results
}

// bytesPerCommand is the size up to which a command counts as one for admission. A larger one counts
// as several, so that the imports that are admitted fit into a partition's queue and do not delay
// players for long.
const bytesPerCommand = 512

// proposeTo admits as many of the commands at the given indexes as fit into one request, commits them,
// stores their results at the same indexes, and returns their number.
func (e *nodeEngine) proposeTo(
	ctx context.Context, p fsm.PartitionID, indexes []int, cmds []*partition.Command, results []partition.Result,
) int {
	own := make([]*partition.Command, 0, min(len(indexes), rpc.MaxBatch))
	weight := 0
	for len(own) < len(indexes) && weight < rpc.MaxBatch {
		cmd := cmds[indexes[len(own)]]
		own = append(own, cmd)
		weight = weight + (cmd.Size()+bytesPerCommand-1)/bytesPerCommand
	}
	admitted := false
	err := e.scheduler.Do(ctx, admission.Request{
		Class: admission.Class(own[0].Class), Hunt: own[0].Hunt, Partition: p, Commands: weight,
	}, func() (err error) {
		admitted = true
		for i, res := range e.client.ProposeAll(ctx, p, own) {
			results[indexes[i]] = res
			if res.Err != nil {
				err = res.Err // keeps a wait for a leader from being sampled as latency
			}
		}
		return err
	})
	if !admitted {
		for _, at := range indexes[:len(own)] {
			results[at].Err = fsm.AsError(err)
		}
	}
	return len(own)
}
