//go:build full && linux

package process

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/cluster/delay"
	"cairn/fsm/feature"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// upgradeNemesis injects faults during a whole upgrade from the baseline.
func upgradeNemesis(list []nemesis) nemesis {
	n := anyOf("upgrade", list, "kill-one", "kill-leader", "kill-controller", "pause-leader", "halves",
		"isolate-leader", "powercut-one", "split")
	n.needs |= older
	n.counter = "finalized"
	n.alongside = upgrade
	n.minTime = 4 * time.Minute
	return n
}

// upgrade restarts every node with this tree's program, then with the baseline, and then with this tree's program
// again. It then finalizes the upgrade, which leaves about a third of the run for play at the new feature level.
func upgrade(r *rig, rng *rand.Rand, end time.Duration) error {
	rounds := []struct{ name, program string }{
		{"upgraded", builds.current}, {"rolled back", builds.old}, {"upgraded again", builds.current},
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
		if err == nil && done.FeatureLevel != uint32(feature.Latest) {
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

// readFirstLevel sets r.firstLevel, which depends on the release that the run starts from.
func (r *rig) readFirstLevel() {
	r.eventually(startWithin, "the cluster reports its feature level", func() error {
		cluster, err := client.Call(r.ctx, r.admin(1, 0), rest.GetCluster, rest.Read{}, nil)
		if err == nil {
			r.firstLevel = cluster.FeatureLevel
		}
		return err
	})
}

// staysAtLevel2 reports whether the run has nodes of version 1.0.0 until its end.
func (r *rig) staysAtLevel2(p *plan) bool { return p.staysMixed() && r.firstLevel == 2 }
