package cluster

import (
	"context"
	"log/slog"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/membership"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/transport"
	"cairn/cluster/upgrade"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
)

// SyncInterval is the longest time between two checks of the controller's state.
const SyncInterval = time.Second

// controllerSync brings the node in line with the controller's state.
type controllerSync struct {
	conf       Config
	clock      *clock.Clock
	meta       *meta.Group
	replicas   *replica.Set
	manager    *replica.Manager
	leadership *replica.Leadership
	membership *membership.Service
	upgrades   *upgrade.Service
	log        *slog.Logger
}

// run completes the startup, and then applies the controller's state to the member list
// and the replicas, after every change and every SyncInterval.
func (s *controllerSync) run(ctx context.Context) {
	if !s.syncWithController(ctx) {
		return
	}

	settingsChecked := false
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.meta.Changed():
		case <-s.replicas.SplitApplied(): // the new partition's teams are waiting for its replica
		case <-s.clock.Tick(SyncInterval):
		}

		s.meta.RestartIfStuck()
		st := s.meta.State()
		if !st.Bootstrapped() || s.leadership.Draining() {
			continue
		}
		if !settingsChecked {
			s.warnIgnoredSettings(st)
			settingsChecked = true
		}

		s.clock.SetAlone(hasOneMember(st))

		// The data directory is stamped with the cluster's feature level, so that an older release cannot open
		// it. Finalizing an upgrade stamps the members at that time; this covers the nodes that join later.
		_ = s.conf.Dir.RaiseStamp(uint32(st.Level()), s.conf.Version) // on a full disk, the next round retries

		s.membership.UpdateMembers(st)
		s.manager.Sync(ctx, st)
	}
}

// syncWithController announces the node, waits for a current controller state and then lets the replicas serve.
// It returns false if the node is stopping.
//
// A restarted node reapplies the controller's log, and so passes through old states. If it acted on one, it could
// delete a replica that it still needs, or serve one that an unsafe recovery has since abandoned.
func (s *controllerSync) syncWithController(ctx context.Context) bool {
	ok, err := s.membership.Announce(ctx)
	if err != nil {
		s.conf.Fatal(err)
	}
	if !ok {
		return false
	}

	untilStopped := delay.Policy{If: func(error) bool { return true }}
	if delay.Retry(ctx, untilStopped, func() error { return s.meta.ReadIndex(ctx) }) != nil {
		return false
	}

	if err := s.upgrades.CheckPeers(ctx); err != nil {
		s.conf.Fatal(membership.Permanent(err))
		return false
	}

	// The state is now current. Discard what belongs to histories that unsafe recoveries have superseded.
	s.membership.ResetMembers(s.meta.State())
	s.meta.DropSavedCopy()
	s.manager.DropFenced(s.meta.State())

	s.clock.SetAlone(hasOneMember(s.meta.State()))
	s.clock.StartSettling()

	// This comes last, because it lets the replicas serve requests.
	s.meta.MarkSynced()
	return true
}

func hasOneMember(st *controller.State) bool {
	members := 0
	for _, m := range st.Members() {
		if m.State != table.Left {
			members++
		}
	}
	return members == 1
}

// warnIgnoredSettings logs the flags that differ from the cluster's settings.
func (s *controllerSync) warnIgnoredSettings(st *controller.State) {
	if token := s.conf.InitialAdminToken; token != "" {
		if _, ok := st.TokenByHash(transport.HashToken(token)); !ok {
			s.log.Warn("the initial admin token is not valid: the cluster was bootstrapped with another one, or it " +
				`was revoked; if you have no other, run "cairn token create --role admin --data DIR" on this machine`)
		}
	}

	actual := time.Duration(st.Settings().NodeTimeout) * time.Microsecond
	if requested := s.conf.NodeTimeout; requested != 0 && requested != actual {
		s.log.Warn("flag ignored: the setting was fixed when the cluster was bootstrapped", "flag", "--node-timeout",
			"requested", requested, "actual", actual)
	}

	// A server cannot ask, because nobody may be there when it starts.
	if requested := s.conf.Replicas; requested != 0 && requested < st.Replicas() {
		s.log.Warn("with this --replicas, the cluster will survive fewer failures once no node has a higher value",
			"failures_now", st.Replicas()/2, "failures_then", requested/2)
	}
}
