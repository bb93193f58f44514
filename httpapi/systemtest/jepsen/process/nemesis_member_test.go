//go:build full && linux

package process

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

var memberNemeses = []nemesis{
	{name: "drain", counter: "drained", inject: drain},
	{name: "churn", counter: "joined", spares: 1, inject: churn},
	{name: "replace", counter: "replaced", inject: replaceDisk},
	{name: "mixed", needs: older, counter: "programs changed", inject: changeProgram},
}

const (
	// joinWithin and leaveWithin allow for concurrent faults.
	joinWithin  = 30 * time.Second
	leaveWithin = 90 * time.Second
)

// drain drains a node, and undrains it when the fault ends.
func drain(r *rig, rng *rand.Rand) (string, func(), error) {
	victim := leading(r, rng)[0]
	name := r.Name(victim)
	if _, err := client.Call(r.ctx, r.admin(20, r.wanted()...), rest.DrainNode, rest.NodePath{Node: name},
		nil); err == nil {
		r.count.add("drained", 1)
	}

	undrain := func() error {
		_, err := client.Call(r.ctx, r.admin(50, r.others()...), rest.UndrainNode, rest.NodePath{Node: name}, nil)
		return err
	}
	return "drain " + name, func() {
		// A node that stayed drained would refuse phones for the rest of the run. The retries are in the background,
		// because a second fault may be in their way, which is healed only after this one.
		if err := undrain(); err != nil {
			r.logf("undrain %s: %v; retrying", name, err)
			r.all.Go(func() { _ = r.poll(healWithin, undrain) })
		}
	}, nil
}

// churn joins a new node, and decommissions a random node when the fault ends. It spares the first node, through which
// the other nodes join. The decommissioned node is the next node to join, with an empty disk.
func churn(r *rig, rng *rand.Rand) (string, func(), error) {
	target := slices.IndexFunc(r.nodes, func(m *member) bool { return m.out })
	if target < 0 { // the previous decommission failed
		return drain(r, rng)
	}
	if !r.add(target) {
		return "a node that could not join", func() {}, nil
	}
	return "join " + r.Name(target), func() {
		list := slices.DeleteFunc(r.some(rng, len(r.nodes)), func(i int) bool { return i == 0 })
		if len(list) > 0 { // a second fault may have stopped them all
			r.leave(rng, list[0])
		}
	}, nil
}

// add makes a spare node a member, and reports whether it has joined.
func (r *rig) add(target int) bool {
	ctx, cancel := context.WithTimeout(r.ctx, joinWithin)
	defer cancel()
	r.countStart(target)
	if err := r.join(ctx, target); err != nil {
		r.logf("%v", err)
		if target < r.Nodes() {
			r.Kill(target)
		}
		return false
	}

	r.count.add("joined", 1)
	m := r.nodes[target]
	m.out = false
	m.expect(true)
	return true
}

// join starts a node with an empty data directory.
func (r *rig) join(ctx context.Context, target int) error {
	r.renewJoinToken()
	if target == r.Nodes() {
		_, err := r.Add(ctx)
		return err
	}
	if err := r.wipe(target); err != nil {
		return err
	}
	return r.Restart(ctx, target)
}

// wipe empties the data directory of a stopped node.
func (r *rig) wipe(target int) error {
	old, err := filepath.Glob(filepath.Join(r.Data(target), "*"))
	if err != nil {
		return err
	}
	for _, path := range old {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	return nil
}

// leave decommissions a node, whose process must exit with status 0.
func (r *rig) leave(rng *rand.Rand, target int) {
	m, name, begin := r.nodes[target], r.Name(target), time.Now()
	m.expect(false)
	err := r.poll(leaveWithin, func() error {
		_, err := client.Call(r.ctx, r.admin(1, r.randomNode(rng)), rest.DecommissionNode,
			rest.NodePath{Node: name}, nil)
		if fsm.KindOf(err) == fsm.NotFound {
			return nil // an attempt with an unknown outcome took effect; the exit is checked below
		}
		return err
	})
	if err != nil {
		m.expect(true)
		r.count.add("failed decommissions", 1)
		r.logf("the request to decommission %s failed: %v", name, err)
		return
	}

	ctx, cancel := context.WithTimeout(r.ctx, leaveWithin)
	defer cancel()
	err = r.Ended(ctx, target)
	if err != nil {
		r.count.add("failed decommissions", 1)
		r.logf("%s did not leave: %v", name, err)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		m.expect(true) // still running
		return
	}
	m.out = true
	r.logf("%s left after %v", name, time.Since(begin).Round(100*time.Millisecond))
}

// changeProgram restarts a node with the other program of an upgrade. All nodes start with the
// older program. At least one node keeps it, so that the upgrade is never finalized and every node can still go back.
func changeProgram(r *rig, rng *rand.Rand) (string, func(), error) {
	list := r.some(rng, len(r.nodes))
	newer := 0

	for _, i := range list {
		if r.newer[i] {
			newer++
		}
	}
	for _, i := range list {
		if !r.newer[i] && newer == len(list)-1 {
			continue
		}

		r.newer[i] = !r.newer[i]
		program, what := builds.old, "the older"
		if r.newer[i] {
			program, what = builds.newer, "the newer"
		}
		r.Use(i, program)
		r.restart(i)
		r.count.add("programs changed", 1)
		return fmt.Sprintf("%s runs %s program", r.Name(i), what), func() {}, nil
	}
	return "", nil, errors.New("no node may change its program")
}

// replaceDisk kills a node and starts it with an empty data directory, under its name and at its address. It does so
// only in a healthy cluster, because a group cannot survive the loss of two disks. It spares the first node, through
// which the other nodes join.
func replaceDisk(r *rig, rng *rand.Rand) (string, func(), error) {
	up := r.wanted()
	members := len(slices.DeleteFunc(slices.Clone(r.nodes), func(m *member) bool { return m.out }))
	if len(up) < members || r.healthy() != nil {
		return drain(r, rng)
	}

	r.renewJoinToken()
	up = up[max(1, r.longLived):]
	victim := up[rng.IntN(len(up))]
	r.down(victim)
	r.corrupted = &corruptNode{node: victim} // no other node may lose data meanwhile
	err := r.wipe(victim)
	r.up(victim)
	if err != nil {
		return "", nil, err
	}

	// The next fault may want to corrupt a file of this node, so wait until the node has a file.
	_ = r.poll(joinWithin, func() error {
		_, err := os.Stat(filepath.Join(r.Data(victim), "files", "identity"))
		return err
	})
	return "empty disk on " + r.Name(victim), func() {
		err := r.poll(joinWithin, func() error {
			_, err := r.admin(1, victim).Ready(r.ctx)
			return err
		})
		if err != nil { // another fault may be in the way; the cluster must be healthy in the end
			r.logf("%s has not replaced its former self yet: %v", r.Name(victim), err)
			return
		}
		r.count.add("replaced", 1)
	}, nil
}
