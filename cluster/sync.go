package cluster

import (
	"time"

	"cairn/cluster/rpc"
	"cairn/fsm/controller"
)

// keepEvery is how often the keeper looks without being told.
const keepEvery = time.Second

// keep brings this node to what the controller's state wishes of it: addresses,
// replicas that are to run here, replicas that are to go. It looks after every
// change of the state and every keepEvery.
func (n *Node) keep() {
	ok, err := n.membership.Announce(n.ctx)
	if err != nil {
		n.conf.Fatal(err)
	}
	if !ok || !n.current() {
		return
	}
	n.membership.ResetMembers(n.meta.State())
	n.meta.DropSavedCopy()
	n.manager.DropFenced(n.meta.State())
	n.clock.StartSettling()
	n.meta.MarkSynced()
	compared := false
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.meta.Changed():
		case <-n.clock.Tick(keepEvery):
		}
		n.meta.RestartIfStuck()
		st := n.meta.State()
		if !st.Bootstrapped() || n.leadership.Draining() {
			continue
		}
		if !compared {
			n.compareSettings(st)
			compared = true
		}
		n.membership.UpdateMembers(st)
		n.manager.Sync(n.ctx, st)
	}
}

// current waits until this node's copy of the state has everything that was
// committed when it started. A node that comes back replays its log from the
// beginning: it must not act on what was wished long ago. False: the node stops.
func (n *Node) current() bool {
	for attempt := 0; ; attempt++ {
		if n.meta.ReadIndex(n.ctx) == nil {
			return true
		}
		if !rpc.Backoff(n.ctx, attempt) {
			return false
		}
	}
}

// compareSettings warns of flags that ask for something else than the cluster
// was founded with: they change nothing.
func (n *Node) compareSettings(st *controller.State) {
	warn := func(flag string, asked, is any) {
		n.log.Warn("a setting of the cluster was fixed at its founding; the flag is ignored", "flag", flag, "asked", asked, "is", is)
	}
	if p := n.conf.Partitions; p != 0 && p != len(st.Partitions()) {
		warn("--partitions", p, len(st.Partitions()))
	}
	for flag, pair := range map[string][2]time.Duration{
		"--node-timeout":   {n.conf.NodeTimeout, time.Duration(st.Settings().NodeTimeout) * time.Microsecond},
		"--reassign-after": {n.conf.ReassignAfter, time.Duration(st.Settings().ReassignAfter) * time.Microsecond},
	} {
		if pair[0] != 0 && pair[0] != pair[1] {
			warn(flag, pair[0], pair[1])
		}
	}
}
