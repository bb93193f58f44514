//go:build full

package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster"
	"cairn/cluster/internal/placement"
	"cairn/cluster/internal/rpc"
	"cairn/fsm/controller/table"
)

// parties are the nodes involved in moving a replica.
var parties = []string{"the partition's leader", "the source node", "the destination node", "the controller's leader"}

// steps are the log messages that mark the steps of a move.
var steps = map[string]bool{
	"changed the partition table": true, "starting a replica": true, "reconciled": true, "deleting a replica": true,
	"node left the cluster": true,
}

// TestCrashAtEveryStep moves the only replica of a leaving node, and crashes one party right after
// one step. The long form covers every pair; the short form one party per step. After the party
// restarts, the move must complete as without the crash.
func TestCrashAtEveryStep(t *testing.T) {
	for at := 1; ; at++ {
		some := parties
		if os.Getenv("CAIRN_LONG") != "1" {
			some = parties[at%len(parties):][:1]
		}
		for _, party := range some {
			done := ""
			t.Run(fmt.Sprintf("%d/%s", at, party), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { done = crashAt(t, at, party) })
			})
			if done == "" {
				if at < 8 {
					t.Errorf("precondition failed: only %d steps were logged", at-1)
				}
				t.Logf("%d steps", at-1)
				return
			}
			t.Logf("after step %d, %s: %s", at, done, party)
		}
	}
}

// crashAt returns the step after which the party crashed, or "" if there were fewer steps.
func crashAt(t *testing.T, at int, party string) string {
	trip := &tripwire{at: at, gone: make(chan int, 1)}
	s := newSimTuned(t, 4, 1, func(_ *simNode, c *cluster.Config) {
		// killing a node closes its listener, which is fatal
		c.Logger, c.Fatal = slog.New(stepHandler{trip}), func(error) {}
	})
	defer s.close()
	h := s.create(4)
	s.whole(3)
	s.played(h, 4)
	row := s.live(0).Meta.State().Partitions()[0]
	source, destination := s.number(row.Preferred), s.missing(row)
	trip.arm(s, func() int {
		switch party {
		case parties[0]:
			return s.leads(rpc.GroupOf(0))
		case parties[1]:
			return source
		case parties[2]:
			return destination
		}
		return s.leads(rpc.ControllerGroup)
	})
	s.do("leave", func(ctx context.Context) error { return s.live(0).Admin().Leave(ctx, noAct, s.nodes[source].id) })
	s.until("the node has left", func() bool {
		select {
		case i := <-trip.gone:
			s.crash(i)
			time.Sleep(3 * time.Second)
			s.start(i)
		default:
		}
		return s.nodes[source].left.Load()
	})
	s.crash(source) // a real process exits after leaving
	s.whole(3, source)
	s.remembered(h, 4)
	now := s.live(0).Meta.State().Partitions()[0]
	kept, made := 0, 0
	for _, r := range now.Target {
		if isTarget(row, r.Replica) {
			kept++
			continue
		}
		made++
		if s.number(r.Replica.Node) != destination {
			t.Errorf("a replica went to %s", r.Replica.Node)
		}
	}
	if kept != 2 || made != 1 {
		t.Errorf("the target changed from %v to %v", row.Target, now.Target)
	}
	return trip.step()
}

// TestReassignmentOutlivesTheController kills the controller's leader while a dead node's replicas
// are being replaced: right after the table change, or at another point between the failure and
// the end of the repair. The next leader must complete the repair without replacing any replica
// twice.
func TestReassignmentOutlivesTheController(t *testing.T) {
	kills := 4
	if os.Getenv("CAIRN_LONG") == "1" {
		kills = 20
	}
	for k := range kills {
		t.Run(fmt.Sprint(k), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				trip := &tripwire{at: 1 + k/2%2, only: "changed the partition table", gone: make(chan int, 1)}
				s := newSimTuned(t, 6, 12, func(_ *simNode, c *cluster.Config) {
					c.Logger, c.Fatal = slog.New(stepHandler{trip}), func(error) {}
				})
				defer s.close()
				h := s.create(8)
				s.whole(3)
				time.Sleep(time.Minute) // let placement converge
				s.played(h, 8)
				dead := (s.controllerLeader() + 1) % 6
				before := s.live(0).Meta.State().Partitions()
				s.crash(dead)
				if k%2 == 0 {
					trip.arm(s, func() int { return s.leads(rpc.ControllerGroup) })
				} else {
					time.Sleep(
						time.Duration(k) * (cluster.DefaultReassignAfter + 10*time.Second) / time.Duration(kills),
					)
					trip.gone <- s.controllerLeader()
				}
				lead := <-trip.gone
				s.crash(lead)
				time.Sleep(10 * time.Second)
				s.start(lead) // restarted before its own replicas are reassigned
				s.until("the dead node has no replicas", func() bool {
					return !hasTarget(s.live(0).Meta.State(), s.nodes[dead].id)
				})
				s.whole(3, dead)
				s.remembered(h, 8)
				lost := 0
				for _, row := range before {
					if slices.ContainsFunc(row.Target, func(r table.TargetReplica) bool {
						return r.Replica.Node == s.nodes[dead].id
					}) {
						lost++
					}
				}
				if made := trip.reasons(placement.ReasonRepair); made != lost || lost == 0 {
					t.Errorf("%d replicas were lost, and %d rows repaired", lost, made)
				}
			})
		})
	}
}

// missing returns a node without a replica of the row.
func (s *sim) missing(row table.Partition) int {
	for i, sn := range s.nodes {
		here := false
		for _, r := range row.Target {
			here = here || r.Replica.Node == sn.id
		}
		if !here {
			return i
		}
	}
	s.t.Fatal("every node has a replica")
	return -1
}

// leads returns the node that leads a group, or 0 if there is none.
func (s *sim) leads(g uint32) int {
	for i, sn := range s.nodes {
		if sn.node == nil {
			continue
		}
		if local := sn.node.Replicas.Group(g); local != nil && local.Leads() {
			return i
		}
	}
	return 0
}

// tripwire disconnects a node after a given number of steps.
type tripwire struct {
	at   int
	only string   // the only step that counts; empty for all
	gone chan int // receives the node, once

	mu     sync.Mutex
	s      *sim
	victim func() int
	seen   int
	after  string
	rows   map[string]int // changed rows, by reason
}

// reasons returns the number of rows changed for a reason.
func (w *tripwire) reasons(reason string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.rows[reason]
}

func (w *tripwire) arm(s *sim, victim func() int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.s, w.victim = s, victim
}

func (w *tripwire) step() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.after
}

func (w *tripwire) changed(rows map[string]int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for reason, n := range rows {
		if w.rows == nil {
			w.rows = map[string]int{}
		}
		w.rows[reason] += n
	}
}

func (w *tripwire) took(step string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.s == nil || !steps[step] || (w.only != "" && step != w.only) {
		return
	}
	w.seen++
	if w.seen == w.at {
		i := w.victim()
		w.after = step
		w.s.net.kill(w.s.nodes[i].name, false) // nothing more leaves the node
		w.gone <- i
	}
}

// stepHandler is a log handler that reports steps to a tripwire.
type stepHandler struct{ wire *tripwire }

func (h stepHandler) Enabled(context.Context, slog.Level) bool { return true }
func (h stepHandler) WithAttrs([]slog.Attr) slog.Handler       { return h }
func (h stepHandler) WithGroup(string) slog.Handler            { return h }
func (h stepHandler) Handle(_ context.Context, r slog.Record) error {
	r.Attrs(func(a slog.Attr) bool {
		if rows, ok := a.Value.Any().(map[string]int); ok {
			h.wire.changed(rows)
		}
		return true
	})
	h.wire.took(r.Message)
	return nil
}
