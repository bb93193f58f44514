package cluster

import (
	"context"
	"sync"

	"cairn/fsm"
	"cairn/fsm/partition"
)

func (e *nodeEngine) ProposeAll(ctx context.Context, cmds []*partition.Command) []partition.Result {
	results := make([]partition.Result, len(cmds))
	teams := map[fsm.TeamID][]int{}
	for i, cmd := range cmds {
		teams[cmd.Team] = append(teams[cmd.Team], i)
	}
	var wg sync.WaitGroup
	for _, indexes := range teams {
		wg.Go(func() {
			blocked := false
			for _, i := range indexes {
				if blocked {
					results[i].Err = fsm.Errorf(fsm.Unavailable, "an earlier command of the team has no result; this one was not applied")
					continue
				}
				var err error
				if results[i], err = e.Propose(ctx, cmds[i]); err != nil {
					results[i].Err = fsm.AsError(err)
					kind := fsm.KindOf(err)
					blocked = kind == fsm.OutcomeUnknown || kind == fsm.Unavailable || kind == fsm.Overloaded
				}
			}
		})
	}
	wg.Wait()
	return results
}
