//go:build full && linux

package process

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"syscall"
	"time"
)

// The exits that a node may take when its disk fails. It exits with status 70 at a failure while it runs, and with
// status 1 if it cannot start.
var runtimeExits, startupExits = []string{"exit status 70"}, []string{"exit status 70", "exit status 1"}

var diskNemeses = []nemesis{
	{name: "slow-disk", needs: disks, counter: "slow disks", allowedExits: runtimeExits, inject: slowDisk},
	{name: "eio", needs: disks, counter: "failing disks", allowedExits: startupExits, inject: failSyncs},
	{name: "enospc", needs: disks, counter: "failing disks", allowedExits: startupExits, inject: failWrites},
	{name: "eio-powercut", needs: disks, counter: "power cuts", allowedExits: startupExits, inject: failThenCut},
	{name: "powercut-one", needs: disks, counter: "power cuts", inject: powerCut(oneOf(anyNode, leading))},
	{name: "powercut-minority", needs: disks, counter: "power cuts", inject: powerCut(minority)},
	{name: "powercut-all", needs: disks, counter: "power cuts", noQuorum: true, inject: powerCut(allNodes)},
	{name: "bitflip", counter: "files damaged", allowedExits: startupExits, inject: corrupt(false)},
	{name: "truncate", counter: "files damaged", allowedExits: startupExits, inject: corrupt(true)},
}

// slowDisk delays fsync, up to far beyond the threshold for a slow node.
func slowDisk(r *rig, rng *rand.Rand) (string, func(), error) {
	list := oneOf(anyNode, leading, controlling, minority)(r, rng)
	delay := time.Duration(20+rng.IntN(800)) * time.Millisecond
	for _, i := range list {
		r.disks[i].fs.DelaySyncs(delay)
	}
	r.count.add("slow disks", len(list))
	return fmt.Sprintf("syncs of %s take %v longer", r.name(list), delay), func() {
		for _, i := range list {
			r.disks[i].fs.DelaySyncs(0)
		}
	}, nil
}

// failSyncs makes fsync fail and drop the dirty pages. The node must exit, and its supervisor
// restarts it.
func failSyncs(r *rig, rng *rand.Rand) (string, func(), error) {
	list := fewOrLeader(r, rng)
	for _, i := range list {
		r.disks[i].fs.FailSyncs(syscall.EIO)
	}
	r.count.add("failing disks", len(list))
	return "syncs fail on " + r.name(list), func() {
		for _, i := range list {
			r.disks[i].fs.FailSyncs(0)
		}
	}, nil
}

// exitWithin is how long a node may keep running after a sync has failed.
const exitWithin = 3 * time.Second

// failThenCut tests the hardest case of a failed fsync. After the failure, the page cache shows data that will never be
// written. The node restarts on that data, and loses it at a later power cut. The nemesis always picks the same disk,
// because a quorum cannot tolerate two disks that lose what they have acknowledged.
func failThenCut(r *rig, rng *rand.Rand) (string, func(), error) {
	if r.lossyDisk == nil {
		r.lossyDisk = fewOrLeader(r, rng)
	}

	i := r.lossyDisk[0]
	if err := r.failSyncsUntilExit(i); err != nil {
		r.t.Errorf("syncs fail on %s: %v", r.name(r.lossyDisk), err)
	}

	return "a sync failed on " + r.name(r.lossyDisk) + ", then a power cut", func() {
		if err := r.powerCut(false, i); err != nil {
			r.t.Error(err)
		}
		r.up(i)
	}, nil
}

// failSyncsUntilExit makes a node's syncs fail, and returns an error unless the node exits because of that.
func (r *rig) failSyncsUntilExit(node int) error {
	disk := r.disks[node].fs
	deaths, failures := len(r.deaths()), disk.FailedSyncs()
	disk.FailSyncs(syscall.EIO)
	defer disk.FailSyncs(0)

	// After the previous fault, the node may still be starting, and only read for a while.
	if err := r.poll(startWithin, func() error {
		if disk.FailedSyncs() == failures {
			return errors.New("the node does not sync")
		}
		return nil
	}); err != nil {
		return err
	}

	return r.poll(exitWithin, func() error {
		if len(r.deaths()) == deaths {
			return fmt.Errorf("the node is still running after %v", exitWithin)
		}
		return nil
	})
}

// failWrites simulates a full disk.
func failWrites(r *rig, rng *rand.Rand) (string, func(), error) {
	list := fewOrLeader(r, rng)
	for _, i := range list {
		r.disks[i].fs.FailWrites(syscall.ENOSPC)
	}
	r.count.add("failing disks", len(list))
	return "the disk is full on " + r.name(list), func() {
		for _, i := range list {
			r.disks[i].fs.FailWrites(0)
		}
	}, nil
}

// powerCut kills nodes, discards their unsynced writes, and restarts them when the fault ends.
func powerCut(target pick) func(*rig, *rand.Rand) (string, func(), error) {
	return func(r *rig, rng *rand.Rand) (string, func(), error) {
		list, tear := target(r, rng), rng.IntN(2) == 0
		what := "power cut of " + r.name(list)
		if tear {
			what += ", torn"
		}
		return what, func() { r.up(list...) }, r.powerCut(tear, list...)
	}
}

// startOrExitWithin is how long a node with a corrupt file has to become ready or exit.
const startOrExitWithin = 20 * time.Second

// corrupt stops a node and damages one of its files. Until the cluster is healthy again, it keeps picking the same
// node, because a group cannot survive damage on two nodes. If the node cannot start, the file is restored, as an
// operator would restore it from a backup.
func corrupt(truncate bool) func(*rig, *rand.Rand) (string, func(), error) {
	return func(r *rig, rng *rand.Rand) (string, func(), error) {
		victim := r.victim(rng)
		r.down(victim)
		d, err := corruptFile(rng, r.Data(victim), truncate)
		if err != nil {
			r.up(victim)
			return "", nil, err
		}
		r.count.add("files damaged", 1)
		return fmt.Sprintf("damage on %s: %s", r.name([]int{victim}), d.what), func() { r.startCorrupt(victim, d) }, nil
	}
}

// victim returns the only node whose data may be corrupted now.
func (r *rig) victim(rng *rand.Rand) int {
	if r.corrupted == nil || r.healthy() == nil {
		r.corrupted = &corruptNode{node: r.randomNode(rng)}
	}
	return r.corrupted.node
}

// corruptNode is a node whose data may be corrupt.
type corruptNode struct{ node int }

// startCorrupt starts a node with a corrupt file, and restores the file if the node does not
// become ready.
func (r *rig) startCorrupt(victim int, d *damage) {
	before := len(r.deaths())
	r.up(victim)
	err := r.poll(startOrExitWithin, func() error {
		if len(r.deaths()) > before+1 {
			return nil
		}
		_, err := r.admin(1, victim).Ready(r.ctx)
		return err
	})
	if err == nil && len(r.deaths()) <= before+1 {
		return
	}

	r.logf("%s does not start with %s (%v): restoring the file", r.Name(victim), d.what, err)
	r.count.add("damage undone", 1)
	r.down(victim)
	if err := d.undo(); err != nil {
		r.t.Error(err)
	}
	r.up(victim)
}
