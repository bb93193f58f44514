package replica

import (
	"context"
	"slices"
	"sync"

	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/feature"
	"cairn/fsm/partition"
)

// proposal is a command on its way to the log.
type proposal struct {
	cmd *partition.Command
	res partition.Result
	err error // why the command was not applied or has no result, or else res.Err

	history rpc.History     // on the node that routes the command
	ctx     context.Context // on the leader, if the command has a trace of its own
}

func (p *proposal) setResult(res partition.Result) {
	p.res = res
	p.err = nil
	if res.Err != nil {
		p.err = res.Err
	}
}

func (p *proposal) failedWith(kind fsm.Kind) bool { return p.err != nil && fsm.KindOf(p.err) == kind }

// result returns the outcome with every error in Result.Err.
func (p *proposal) result() partition.Result {
	if p.err != nil {
		p.res.Err = fsm.AsError(p.err)
	}
	return p.res
}

func failAll(ps []*proposal, err error) {
	for _, p := range ps {
		p.res = partition.Result{}
		p.err = err
	}
}

// SetLevel raises cmd.Level to the cluster's feature level, or returns Conflict if the command needs a higher
// one. The node that creates a command must call it, because the leader may be too old to decode the command.
func SetLevel(ctx context.Context, m *meta.Group, hooks engine.Hooks, cmd *partition.Command) error {
	if m.State().Level() < feature.Latest {
		contents, err := hooks.Contents(cmd)
		if err != nil {
			return err
		}
		if err := m.CheckLevel(ctx, contents); err != nil {
			return err
		}
	}
	cmd.Level = max(cmd.Level, m.State().Level())
	return nil
}

// Propose is ProposeAll for one command. It returns Result.Err as the error.
func (c *Client) Propose(ctx context.Context, id fsm.PartitionID, cmd *partition.Command) (partition.Result, error) {
	p := newProposal(cmd)
	c.route(ctx, rpc.GroupOf(id), []*proposal{&p}, 0)
	return p.res, p.err
}

// ProposeAll commits at most rpc.MaxBatch commands through a partition's leader, in any order.
// A command for a team follows it to another partition. Result.Err is the state machine's rejection,
// or an error of [rpc.Router.Route].
func (c *Client) ProposeAll(ctx context.Context, id fsm.PartitionID, cmds []*partition.Command) []partition.Result {
	all := make([]proposal, len(cmds))
	pending := make([]*proposal, len(cmds))
	for i, cmd := range cmds {
		all[i] = newProposal(cmd)
		pending[i] = &all[i]
	}
	c.route(ctx, rpc.GroupOf(id), pending, 0)
	results := make([]partition.Result, len(cmds))
	for i := range all {
		results[i] = all[i].result()
	}
	return results
}

func newProposal(cmd *partition.Command) proposal {
	return proposal{cmd: cmd, history: rpc.History{Once: cmd.ForTeam() && cmd.Key == ""}}
}

// route retries the proposals until each has its outcome. It overwrites pending. moves is the number
// of earlier rejections as Moved.
func (c *Client) route(ctx context.Context, group uint32, pending []*proposal, moves int) {
	attempted := false
	moved := false
	call := rpc.Call{
		Local: func(ctx context.Context) error {
			r, err := c.set.ServingGroup(group)
			if err != nil {
				return err
			}
			attempted = true
			r.execute(ctx, pending, 0)
			return attemptError(pending)
		},
		Remote: func(ctx context.Context, to fsm.NodeID) error {
			attempted = true
			c.forward(ctx, to, group, pending)
			return attemptError(pending)
		},
	}
	inTime := c.router.Retry(ctx, group, call, func(err error) bool {
		if !attempted {
			failAll(pending, err)
		}
		attempted = false
		pending = slices.DeleteFunc(pending, func(p *proposal) bool {
			var retry bool
			retry, p.err = p.history.Record(p.err)
			moved = moved || p.failedWith(fsm.Moved)
			return !retry && !p.failedWith(fsm.Moved)
		})
		return len(pending) > 0 && !moved
	})
	if !inTime {
		timeOut(pending)
	} else if moved {
		c.reroute(ctx, group, pending, moves)
	}
}

// attemptError returns the error from which the router learns about the leader: NotLeader if there
// is one, and otherwise the first.
func attemptError(ps []*proposal) (first error) {
	for _, p := range ps {
		if p.failedWith(fsm.NotLeader) {
			return p.err
		}
		if first == nil {
			first = p.err
		}
	}
	return first
}

func timeOut(ps []*proposal) {
	for _, p := range ps {
		p.res = partition.Result{}
		p.err = p.history.Timeout()
	}
}

// reroute continues route after the group from has rejected some of the proposals as Moved.
func (c *Client) reroute(ctx context.Context, from uint32, pending []*proposal, moves int) {
	groups := map[uint32][]*proposal{}
	waited := false
	for _, p := range pending {
		group := from
		slot := func(st *controller.State) fsm.Slot { return st.SlotOf(p.cmd.Ref(), p.cmd.Team) }
		if p.failedWith(fsm.Moved) && waited {
			group = rpc.GroupOf(c.Locate(slot(c.set.conf.Meta.State())).ID)
		} else if p.failedWith(fsm.Moved) {
			group = c.relocate(ctx, from, slot)
			waited = true
		}
		groups[group] = append(groups[group], p)
	}
	var wg sync.WaitGroup
	for group, ps := range groups {
		wg.Go(func() {
			if ctx.Err() != nil || group == from && !delay.Backoff(ctx, moves) {
				timeOut(ps)
				return
			}
			c.route(ctx, group, ps, moves+1)
		})
	}
	wg.Wait()
}

// forward makes one attempt on another node. The commands are encoded like a log entry, or like
// several if one is too small.
func (c *Client) forward(ctx context.Context, to fsm.NodeID, group uint32, ps []*proposal) {
	for len(ps) > 0 {
		var b partition.Batch
		b.Grow(len(ps) * ps[0].cmd.Size() / 2)
		for b.Len() < len(ps) && b.Add(0, ps[b.Len()].cmd) {
		}
		n := max(b.Len(), 1)
		if b.Len() == 0 {
			failAll(ps[:n], fsm.Errorf(fsm.TooLarge, "the command does not fit into one log entry of %d bytes",
				partition.MaxEntry))
		} else if results, err := c.forwarder.Send(ctx, to, group, b.Bytes(), n); err != nil {
			failAll(ps[:n], err)
		} else {
			for i, res := range results {
				ps[i].setResult(res) // includes the leader's failure to propose
			}
		}
		ps = ps[n:]
	}
}
