//go:build full && linux

package process

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// upgradeNemesis injects faults during a whole upgrade.
func upgradeNemesis(list []nemesis) nemesis {
	n := anyOf("upgrade", list, "kill-one", "kill-leader", "kill-controller", "pause-leader", "halves",
		"isolate-leader", "powercut-one", "split")
	n.needs |= older
	n.counter = "finalized"
	n.alongside = upgrade
	n.minTime = 4 * time.Minute
	return n
}

// upgrade restarts every node with the newer program, then with the older one, and then with the newer program
// again. It then finalizes the upgrade, which leaves about a third of the run for play at the new feature level.
func upgrade(r *rig, rng *rand.Rand, end time.Duration) error {
	rounds := []struct{ name, program string }{
		{"upgraded", builds.newer}, {"rolled back", builds.old}, {"upgraded again", builds.newer},
	}

	next := r.log.Now()
	interval := (end - next) * 2 / 3 / time.Duration(len(rounds)*len(r.nodes))
	for _, round := range rounds {
		for _, i := range rng.Perm(len(r.nodes)) {
			next += interval
			delay.Sleep(r.ctx, next-r.log.Now())
			r.Use(i, round.program)
			r.restart(i)

			if err := r.poll(healWithin, func() error {
				_, err := r.admin(1, i).Ready(r.ctx)
				return err
			}); err != nil {
				return fmt.Errorf("%s was %s, and is not ready: %w", r.Name(i), round.name, err)
			}
			r.count.add(round.name, 1)
			r.logf("%s is %s", r.Name(i), round.name)
		}
	}

	if err := r.poll(healWithin, func() error {
		done, err := client.Call(r.ctx, r.admin(1, rng.IntN(len(r.nodes))), rest.FinalizeUpgrade, nil, nil)
		if err == nil && done.FeatureLevel != uint32(builds.newerLevel) {
			return fmt.Errorf("the cluster is at feature level %d", done.FeatureLevel)
		}
		return err
	}); err != nil {
		return fmt.Errorf("finalize: %w", err)
	}
	r.count.add("finalized", 1)
	r.logf("finalized")

	if r.log.Now() > end-coolDown {
		return errors.New("no play followed the upgrade; raise TIME")
	}
	return nil
}
