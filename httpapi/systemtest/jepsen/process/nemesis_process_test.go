//go:build full && linux

package process

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"
	"time"

	"cairn/cluster/delay"
)

var processNemeses = []nemesis{
	{name: "kill-one", counter: "killed", inject: kill(anyNode)},
	{name: "kill-leader", counter: "killed", inject: kill(leading)},
	{name: "kill-controller", counter: "killed", inject: kill(controlling)},
	{name: "kill-minority", counter: "killed", inject: kill(oneOf(minority, leaderAndMore))},
	{name: "kill-two", counter: "killed", five: true, inject: killTwo},
	{name: "kill-majority", counter: "killed", noQuorum: true, inject: kill(majority)},
	{name: "kill-all", counter: "killed", noQuorum: true, inject: kill(allNodes)},
	{name: "pause-one", counter: "paused", inject: pause(anyNode)},
	{name: "pause-leader", counter: "paused", inject: pause(leading)},
	{name: "pause-controller", counter: "paused", inject: pause(controlling)},
	{name: "pause-minority", counter: "paused", inject: pause(oneOf(minority, leaderAndMore))},
	{name: "pause-majority", counter: "paused", noQuorum: true, inject: pause(majority)},
	{name: "starve", counter: "starved", inject: starve(oneOf(anyNode, leading, controlling, minority))},
	{name: "rolling-restart", counter: "restarted", inject: rollingRestart},
}

// kill sends SIGKILL to nodes. They restart when the fault ends. In a third of the cases, some restart at once.
func kill(target pick) func(*rig, *rand.Rand) (string, func(), error) {
	return func(r *rig, rng *rand.Rand) (string, func(), error) {
		list := r.spareLongLived(target(r, rng), rng)
		r.down(list...)
		if rng.IntN(3) > 0 || len(list) == 0 { // the minority of two running nodes is empty
			return "kill " + r.name(list), func() { r.up(list...) }, nil
		}
		early := list[:1+rng.IntN(len(list))]
		r.up(early...)
		return fmt.Sprintf("kill %s, start %s at once", r.name(list), r.name(early)), func() { r.up(list...) }, nil
	}
}

// spareLongLived replaces the long-lived nodes in a list with other running nodes, as far as there are any.
func (r *rig) spareLongLived(list []int, rng *rand.Rand) []int {
	size := len(list)
	list = slices.DeleteFunc(list, func(i int) bool { return i < r.longLived })
	if len(list) == size {
		return list
	}

	for _, i := range r.some(rng, len(r.nodes)) {
		if len(list) < size && i >= r.longLived && !slices.Contains(list, i) {
			list = append(list, i)
		}
	}
	return list
}

// killTwo kills two nodes at once. They restart only after the controller and every partition have
// committed an entry without them.
func killTwo(r *rig, rng *rand.Rand) (string, func(), error) {
	list := r.some(rng, 2)
	r.down(list...)
	return "kill " + r.name(list), func() {
		defer r.up(list...)
		if err := r.poll(healWithin, r.commitsEverywhere); err != nil {
			r.t.Errorf("without %s: %v", r.name(list), err)
		}
	}, nil
}

// pause sends SIGSTOP to nodes. Their connections stay open.
func pause(target pick) func(*rig, *rand.Rand) (string, func(), error) {
	return func(r *rig, rng *rand.Rand) (string, func(), error) {
		list := target(r, rng)
		for _, i := range list {
			r.signal(i, syscall.SIGSTOP)
		}
		r.count.add("paused", len(list))
		return "pause " + r.name(list), func() {
			for _, i := range list {
				r.signal(i, syscall.SIGCONT)
			}
		}, nil
	}
}

// starvePeriod is the duty cycle period of a starved node.
const starvePeriod = 100 * time.Millisecond

// starve lets nodes run for only 10 to 50% of the time.
func starve(target pick) func(*rig, *rand.Rand) (string, func(), error) {
	return func(r *rig, rng *rand.Rand) (string, func(), error) {
		list, share := target(r, rng), 0.1+0.4*rng.Float64()
		runs := time.Duration(share * float64(starvePeriod))
		r.count.add("starved", len(list))
		heal := r.during(func(ctx context.Context) {
			for ctx.Err() == nil {
				for _, i := range list {
					r.signal(i, syscall.SIGSTOP)
				}
				delay.Sleep(ctx, starvePeriod-runs)
				for _, i := range list {
					r.signal(i, syscall.SIGCONT)
				}
				delay.Sleep(ctx, runs)
			}
		})
		return fmt.Sprintf("let %s run for %.0f %% of the time", r.name(list), share*100), heal, nil
	}
}

// during runs f until the returned function is called.
func (r *rig) during(f func(ctx context.Context)) (end func()) {
	ctx, cancel := context.WithCancel(r.ctx)
	var one sync.WaitGroup
	one.Go(func() { f(ctx) })
	return func() {
		cancel()
		one.Wait()
	}
}

// rollingRestart restarts the nodes in turn with SIGTERM. In half of the cases it waits until a node is ready before it
// restarts the next node.
func rollingRestart(r *rig, rng *rand.Rand) (string, func(), error) {
	list, awaitReady := r.spareLongLived(r.some(rng, len(r.nodes)), rng), rng.IntN(2) == 0
	heal := r.during(func(ctx context.Context) {
		for _, i := range list {
			if ctx.Err() != nil {
				return
			}
			r.restart(i)
			for until := time.Now().Add(10 * time.Second); awaitReady && time.Now().Before(until) &&
				delay.Sleep(ctx, pollEvery); {
				if _, err := r.admin(1, i).Ready(ctx); err == nil {
					break
				}
			}
		}
	})
	if awaitReady {
		return "rolling restart of " + r.name(list), heal, nil
	}
	return "rolling restart, without waiting for readiness, of " + r.name(list), heal, nil
}
