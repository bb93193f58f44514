package cluster

import (
	"context"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/transport"
	"cairn/fsm/controller"
)

const (
	// SyncInterval is the longest time between two checks of the controller's state.
	SyncInterval = time.Second
	// MaintainInterval is the period of engine.Hooks.Maintain.
	MaintainInterval = 2 * time.Second
)

// followController completes the startup, and then applies the controller's state to the member list
// and the replicas, after every change and every SyncInterval.
func (n *Node) followController(ctx context.Context) {
	if !n.catchUp(ctx) {
		return
	}
	checked := false
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.meta.Changed():
		case <-n.replicas.Split():
		case <-n.clock.Tick(SyncInterval):
		}
		n.meta.RestartIfStuck()
		st := n.meta.State()
		if !st.Bootstrapped() || n.leadership.Draining() {
			continue
		}
		if !checked {
			n.warnIgnoredSettings(st)
			checked = true
		}
		n.clock.SetAlone(hasOneMember(st))
		// Finalizing stamps the directories of the members at that time. This covers a new node.
		_ = n.conf.Dir.RaiseStamp(uint32(st.Level()), n.conf.Version) // on a full disk, the next round retries
		n.membership.UpdateMembers(st)
		n.manager.Sync(ctx, st)
	}
}

// catchUp announces the node, waits for a current controller state and then lets the replicas serve.
// A restarted node replays its log, and must not act on the old states that it passes through.
// It returns false if the node is stopping.
func (n *Node) catchUp(ctx context.Context) bool {
	ok, err := n.membership.Announce(ctx)
	if err != nil {
		n.conf.Fatal(err)
	}
	if !ok {
		return false
	}
	for attempt := 0; n.meta.ReadIndex(ctx) != nil; attempt++ {
		if !delay.Backoff(ctx, attempt) {
			return false
		}
	}
	n.membership.ResetMembers(n.meta.State())
	n.meta.DropSavedCopy()
	n.manager.DropFenced(n.meta.State())
	n.clock.SetAlone(hasOneMember(n.meta.State()))
	n.clock.StartSettling()
	n.meta.MarkSynced()
	return true
}

func hasOneMember(st *controller.State) bool {
	members := 0
	for _, m := range st.Members() {
		if m.State != controller.Left {
			members++
		}
	}
	return members == 1
}

// warnIgnoredSettings logs the flags that differ from the cluster's settings.
func (n *Node) warnIgnoredSettings(st *controller.State) {
	warn := func(flag string, requested, actual any) {
		n.log.Warn("flag ignored: the setting was fixed when the cluster was bootstrapped", "flag", flag,
			"requested", requested, "actual", actual)
	}
	if token := n.conf.InitialAdminToken; token != "" {
		if _, ok := st.TokenByHash(transport.HashToken(token)); !ok {
			n.log.Warn(
				"the initial admin token is not valid: the cluster was bootstrapped with another one, or it was revoked",
			)
		}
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

// maintain calls Hooks.Maintain and checks the log times periodically, until ctx ends.
func (n *Node) maintain(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.clock.Tick(MaintainInterval):
			n.hooks.Maintain(ctx)
			if n.clock.Settled() {
				n.logTimes.update(n.replicas.All(), n.clock.Time(), n.log)
			}
		}
	}
}
