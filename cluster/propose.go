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

// ProposeAll takes the path that is described on nodeEngine, with a slice of commands for each partition.
func (e *nodeEngine) ProposeAll(ctx context.Context, cmds []*partition.Command) []partition.Result {
	ctx, work := admission.PauseWithin(ctx)
	defer work.Resume()

	results := make([]partition.Result, len(cmds))
	st, err := e.metadata.Table(ctx)
	if err != nil {
		for i := range results {
			results[i].Err = fsm.AsError(err)
		}
		return results
	}

	// Group the commands by partition. They are referred to by index, which is also that of their result.
	byPartition := map[fsm.PartitionID][]int{}
	for i, cmd := range cmds {
		id := st.PartitionOf(cmd.Slot(st.Layout(cmd.Ref())))
		if err := replica.SetLevel(ctx, e.metadata.Group, e.hooks, cmd); err != nil {
			results[i].Err = fsm.AsError(err)
			continue
		}
		if err := e.space.check(id, e.hooks, cmd); err != nil {
			results[i].Err = err
			continue
		}
		byPartition[id] = append(byPartition[id], i)
	}

	// The partitions proceed concurrently, each with one request at a time.
	var wg sync.WaitGroup
	for id, remaining := range byPartition {
		wg.Go(func() {
			for len(remaining) > 0 {
				done := e.proposeTo(ctx, id, remaining, cmds, results)
				remaining = remaining[done:]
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
	ctx context.Context, id fsm.PartitionID, indexes []int, cmds []*partition.Command, results []partition.Result,
) int {
	batch := make([]*partition.Command, 0, min(len(indexes), rpc.MaxBatch))
	weight := 0
	for len(batch) < len(indexes) && weight < rpc.MaxBatch {
		cmd := cmds[indexes[len(batch)]]
		batch = append(batch, cmd)
		weight += (cmd.Size() + bytesPerCommand - 1) / bytesPerCommand
	}

	// All commands of a call have the same hunt and class.
	req := admission.Request{
		Class:     admission.Class(batch[0].Class),
		Hunt:      batch[0].Hunt,
		Partition: id,
		Commands:  weight,
	}
	admitted := false
	err := e.scheduler.Do(ctx, req, func() (err error) {
		admitted = true
		for i, res := range e.client.ProposeAll(ctx, id, batch) {
			results[indexes[i]] = res
			// The scheduler measures only requests that succeed. Without this error, a vain wait for a
			// leader would count as latency and lower the concurrency limit.
			if res.Err != nil {
				err = res.Err
			}
		}
		return err
	})

	if !admitted {
		for _, at := range indexes[:len(batch)] {
			results[at].Err = fsm.AsError(err)
		}
	}
	return len(batch)
}
