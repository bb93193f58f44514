//go:build full

package simulation

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/admin"
	"cairn/cluster/backup"
	"cairn/cluster/condition"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/rpc"
)

// lateReader is a destination that reads a backup only after briefSchedule has let it expire.
type lateReader struct{ backup.Destination }

func (d lateReader) Get(ctx context.Context, name string, to io.Writer) error {
	select {
	case <-ctx.Done():
	case <-time.After(20 * time.Second):
	}
	return d.Destination.Get(ctx, name, to)
}

// TestExpiredBackupCausesNoWarning has a new node look for a backup that is no longer the last, as one does that is
// still replaying the controller's log.
func TestExpiredBackupCausesNoWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 3, briefSchedule)
		defer s.close()
		usual := s.tune
		s.tune = func(sn *simNode, c *cluster.Config) {
			usual(sn, c)
			c.Backups.To = lateReader{c.Backups.To}
		}
		s.growTo(4)

		for range 30 {
			s.guessOn(s.sim)
			time.Sleep(time.Second)
			if s.live(3).Conditions()["backup_unshared"] {
				t.Fatal("the shared directory causes a warning")
			}
		}
	})
}

// TestCutOffNodeReportsOnlyThat checks the conditions that become metrics.
func TestCutOffNodeReportsOnlyThat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newAccidentSim(t, 3, briefSchedule)
		defer s.close()
		old := s.leads(rpc.ControllerGroup)

		s.net.isolate(s.nodes[old].name, true)
		time.Sleep(time.Minute)

		if got := s.live(old).Conditions(); len(got) != 1 || !got["controller_unreachable"] {
			t.Errorf("the node that is cut off reports %v", got)
		}
		leader := s.live(s.leads(rpc.ControllerGroup))
		if got := leader.Conditions(); !got["node_down"] || got["controller_unreachable"] {
			t.Errorf("the leader reports %v", got)
		}
	})
}

// awaitCondition waits until the status and the metrics agree that a condition holds, or that it does not.
func (s *sim) awaitCondition(c condition.Condition, want bool) {
	s.t.Helper()
	s.until(fmt.Sprintf("%s is %v", c.Code, want), func() bool {
		inMetrics := slices.ContainsFunc(s.nodes, func(sn *simNode) bool {
			return sn.node != nil && sn.node.Conditions()[c.Code]
		})
		return inMetrics == want && s.warns(s.controllerLeader(), c.Code) == want
	})
}

// TestClockOffEnds sets a clock wrong by too little to bar its node from leading.
func TestClockOffEnds(t *testing.T) {
	for name, afterLeader := range map[string]int{"leader": 0, "follower": 1} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var clocks wallClocks
				s := newSimTuned(t, 3, 1, clocks.tune)
				defer s.close()
				s.awaitCondition(condition.ClockOff, false)
				offset := clocks.of(s.nodes[(s.controllerLeader()+afterLeader)%3])

				offset.Store(int64(200 * time.Millisecond))
				s.awaitCondition(condition.ClockOff, true)
				offset.Store(0)
				s.awaitCondition(condition.ClockOff, false)
			})
		})
	}
}

// TestNodeCertificateWarningEnds ages a certificate at once, so that the node has not renewed it yet.
func TestNodeCertificateWarningEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var clocks wallClocks
		s := newSimTuned(t, 1, 1, clocks.tune)
		defer s.close()
		s.awaitCondition(condition.NodeCertificateExpiring, false)

		// A node that is still starting reports no conditions, or renews its certificate before the test has looked.
		s.until("the node reports its conditions", func() bool { return s.live(0).Conditions() != nil })
		synctest.Wait()
		clocks.of(s.nodes[0]).Store(int64(17 * day))

		if !s.live(0).Conditions()[condition.NodeCertificateExpiring.Code] {
			t.Error("there is no warning 13 days before the expiry")
		}
		s.awaitCondition(condition.NodeCertificateExpiring, false)
	})
}

func TestMediaSettingsWarningEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		media := cluster.ExternalStore{
			Use: cluster.StoreMedia, URL: "s3://media", Check: func(context.Context) error { return nil },
		}
		configured := 2
		s := newSimTuned(t, 3, 1, func(sn *simNode, c *cluster.Config) {
			if configured > 0 {
				c.Stores = []cluster.ExternalStore{media}
				configured--
			}
		})
		defer s.close()
		s.awaitCondition(condition.MediaSettingsDiffer, true)

		configured = 3
		s.stopNodes()
		startAll(s)
		s.settle()
		s.awaitCondition(condition.MediaSettingsDiffer, false)
	})
}

// TestNoSpareCPUEnds raises the load of three nodes beyond what two of them could bear.
func TestNoSpareCPUEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var percent atomic.Int64
		percent.Store(70)
		s := newSimTuned(t, 3, 1, func(_ *simNode, c *cluster.Config) {
			c.CPU = func() (float64, int) { return float64(percent.Load()) / 100, 2 }
			c.CPUQuota = 1
		})
		defer s.close()

		time.Sleep(heartbeat.SustainedWindow - time.Minute)
		if s.warns(s.controllerLeader(), condition.NoSpareCPU.Code) {
			t.Error("a peak causes a warning")
		}
		time.Sleep(time.Minute)
		s.awaitCondition(condition.NoSpareCPU, true)

		percent.Store(30)
		time.Sleep(time.Minute)
		s.awaitCondition(condition.NoSpareCPU, false)
	})
}

// TestWordsForDeadNode kills one of five nodes.
func TestWordsForDeadNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logs nodeLogs
		s := newSimTuned(t, 5, 8, func(_ *simNode, c *cluster.Config) {
			c.CPU = func() (float64, int) { return 0.1, 2 }
			c.Logger = slog.New(slog.NewTextHandler(&logs, nil))
		})
		defer s.close()
		s.whole(3)
		id, name := s.live(4).ID(), s.nodes[4].name
		dead := func() admin.NodeView {
			nodes := s.view().Nodes
			return nodes[slices.IndexFunc(nodes, func(n admin.NodeView) bool { return n.ID == id })]
		}
		s.until("the node has replicas", func() bool { return dead().Replicas > 0 })
		s.whole(3)

		s.crash(4)
		s.awaitCondition(condition.NodeDown, true)

		s.until("the log names the node", func() bool { return logs.contains("nodes_name=" + name) })
		warnings := fmt.Sprint(s.view().Warnings)
		if !strings.Contains(warnings, "Start "+name+".") || strings.Contains(warnings, "third") {
			t.Errorf("the warnings are %s", warnings)
		}
		if n := dead(); n.CPU != 0 || n.Replicas == 0 {
			t.Errorf("before the repair: %+v", n)
		}
		time.Sleep(cluster.DefaultReassignAfter)
		s.until("the node has no replicas", func() bool { return dead().Replicas == 0 })
	})
}
