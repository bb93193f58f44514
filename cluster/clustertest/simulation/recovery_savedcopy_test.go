//go:build full

package simulation

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/meta"
	"cairn/fsm"
)

// TestSurvivorIsLost loses the survivor's disk after the other nodes have discarded their
// controller replicas and before they have its history. The controller must be recoverable from a
// saved copy, with incarnations that the lost history cannot have used even if a clock ran
// backward. Saved copies are deleted afterward.
func TestSurvivorIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		defer s.close()
		h := s.create(12)
		s.played(h, 12)
		time.Sleep(5 * time.Second) // until the followers have the entries
		survivor := 4
		s.recoverFrom(survivor)
		highest := s.discardAndCrash(survivor)
		if c, err := s.inherit(1); fsm.KindOf(err) != fsm.Conflict || !c.Saved ||
			!strings.Contains(err.Error(), "n4, which is reachable") {
			t.Errorf("recovered from %+v while the survivor is reachable: %v", c, err)
		}
		s.crash(survivor)
		if err := os.RemoveAll(s.nodes[survivor].data); err != nil {
			t.Fatal(err)
		}
		var c admin.ControllerCopy
		err := s.offline(1, func(sn *simNode) (err error) {
			c, err = admin.RecoverController(t.Context(), sn.dir, s.net.dialer(sn.name), time.Unix(1, 0))
			return err
		})
		if err != nil || !c.Saved || c.Hunts != 1 || c.Members != 5 {
			t.Fatalf("recovered %+v, %v", c, err)
		}
		for i := range survivor {
			s.start(i)
		}
		s.until("all nodes follow the second survivor", func() bool {
			s.again()
			for i := range survivor {
				if n := s.nodes[i].node; n.Identity.Incarnation <= highest || !n.Meta.Synced() {
					return false
				}
			}
			return true
		})
		s.remembered(h, 12)
		s.until("the first survivor is marked down", func() bool { return s.member(survivor).Status == "down" })
		id := s.member(survivor).ID
		s.do("remove", func(ctx context.Context) error { return s.live(0).Admin().Remove(ctx, noAct, id) })
		s.whole(3, survivor)
		s.remembered(h, 12)
		for i := range survivor {
			if _, err := os.Stat(asidePath(s.nodes[i])); !os.IsNotExist(err) {
				t.Errorf("n%d has the new history and still keeps its saved copy: %v", i, err)
			}
		}
	})
}

// recoverFrom recovers the controller from a node's copy, and waits until that node has contacted
// all others.
func (s *sim) recoverFrom(survivor int) {
	s.t.Helper()
	for i := range s.nodes {
		s.crash(i)
	}
	if _, err := s.inherit(survivor); err != nil {
		s.t.Fatal(err)
	}
	for i := range s.nodes {
		s.start(i)
	}
	s.until("the survivor has contacted all nodes", func() bool {
		for i := range s.nodes {
			if i != survivor && !s.nodes[i].restartAsked.Load() {
				return false
			}
		}
		return true
	})
}

// discardAndCrash makes all other nodes discard their replicas for the survivor's, and crashes
// them before they receive it. It returns the highest incarnation of the survivor's history.
func (s *sim) discardAndCrash(survivor int) (highest uint64) {
	s.t.Helper()
	highest = s.nodes[survivor].node.Identity.Incarnation
	for i := range survivor {
		s.nodes[i].restartAsked.Store(false)
		s.crash(i)
		s.start(i)
		highest = max(highest, s.nodes[i].node.Identity.Incarnation)
		s.crash(i) // before the survivor's snapshot arrives
		if s.hasController(i) {
			s.t.Fatalf("vacuous test: n%d already has the survivor's history", i)
		}
	}
	return highest
}

func asidePath(sn *simNode) string { return filepath.Join(sn.data, "snapshots", meta.SavedName) }

// hasController reports whether a stopped node's own controller replica has state.
func (s *sim) hasController(i int) bool {
	s.t.Helper()
	has := false
	err := s.offline(i, func(sn *simNode) error {
		c, err := admin.OpenOffline(sn.dir)
		if err == nil {
			st, saved := c.State()
			has = !saved && st.Bootstrapped()
		}
		return err
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return has
}

// TestSavedCopyThroughCrashes stops a node at each step of discarding its replica. A recovery from
// that node must find a complete copy, and survive an interruption itself.
func TestSavedCopyThroughCrashes(t *testing.T) {
	for name, stop := range map[string]func(id *identity.Identity){
		"before it has a new name": func(id *identity.Identity) { id.Renew = id.Incarnation + 1<<21 },
		"while the replica is deleted": func(id *identity.Identity) {
			id.Renewing = true
			id.Incarnation = id.Incarnation + 1<<21
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 2)
				defer s.close()
				h := s.create(4)
				s.played(h, 4)
				time.Sleep(5 * time.Second)
				s.crash(1)
				s.crash(0)
				err := s.offline(0, func(sn *simNode) error {
					own, err := identity.Load(sn.dir)
					if err != nil {
						return err
					}
					if err := meta.SaveCopy(sn.dir, own.Replica()); err != nil {
						return err
					}
					stop(own)
					if own.Renewing {
						err = sn.dir.DropSnapshots("controller")
					}
					return errors.Join(err, own.Save(sn.dir))
				})
				if err != nil {
					t.Fatal(err)
				}
				// Interrupt the recovery after it has saved the new incarnation.
				err = s.offline(0, func(sn *simNode) error {
					cut, err := identity.Load(sn.dir)
					if err != nil {
						return err
					}
					cut.Resuming, cut.Incarnation, cut.Renew = cut.Incarnation, cut.Incarnation+1<<22, 0
					if cut.Renewing {
						err = sn.dir.DropController()
						cut.Renewing = false
					}
					return errors.Join(err, cut.Save(sn.dir))
				})
				if err != nil {
					t.Fatal(err)
				}
				if c, err := s.inherit(0); err != nil || !c.Incomplete || c.Hunts != 1 {
					t.Fatalf("recovered %+v, %v", c, err)
				}
				s.start(0)
				s.start(1)
				s.until("both follow the new history", func() bool {
					s.again()
					return s.nodes[0].node.Meta.Synced() && s.nodes[1].node.Identity.Incarnation > admin.MinSkip &&
						s.nodes[1].node.Meta.Synced()
				})
				s.remembered(h, 4)
			})
		})
	}
}
