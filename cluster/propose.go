package cluster

import (
	"context"
	"slices"
	"sync"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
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
			for attempt := 0; len(remaining) > 0; attempt++ {
				for done := 0; done < len(remaining); {
					done += e.proposeTo(ctx, id, remaining[done:], cmds, results)
				}
				remaining = slices.DeleteFunc(remaining, func(i int) bool { return !waitsOut(cmds[i], results[i].Err) })
				if len(remaining) > 0 && !delay.Backoff(ctx, attempt) {
					return
				}
			}
		})
	}
	wg.Wait()
	return results
}

// waitsOut reports whether a command that has failed with err is proposed again, until its context ends. Bulk commands
// wait instead of being rejected. They wait without a permit, which is what a leader's rejection is meant to free.
func waitsOut(cmd *partition.Command, err *fsm.Error) bool {
	return admission.Class(cmd.Class) == admission.Bulk && admission.IsBrief(err)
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
