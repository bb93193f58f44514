package raftgroup

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
)

// heldCounter is a counter whose snapshot writes block until gate is closed.
type heldCounter struct {
	*counter
	gate chan struct{}
}

type heldWriter struct {
	io.WriterTo
	gate chan struct{}
}

func (h heldCounter) Freeze() io.WriterTo { return heldWriter{h.counter.Freeze(), h.gate} }

func (h heldWriter) WriteTo(w io.Writer) (int64, error) {
	<-h.gate
	return h.WriterTo.WriteTo(w)
}

// TestOvertakenSnapshot installs a snapshot on a follower while it writes an older one. As the
// next leader, it must still be able to initialize a new replica.
func TestOvertakenSnapshot(t *testing.T) {
	for _, late := range []bool{false, true} {
		t.Run(fmt.Sprint("late ", late), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { overtaken(t, late) })
		})
	}
}

// overtaken completes the follower's own snapshot before the installation, or after it if late is
// set.
func overtaken(t *testing.T, late bool) {
	w := newWorld()
	w.linger = 10 * time.Millisecond
	all := []*member{newMember(0), newMember(1), newMember(2)}
	defer func() { closeAll(t, all) }()
	w.start(t, all[0])
	w.start(t, all[1])
	lead, n, gate := all[0].group, all[2], make(chan struct{})
	w.startHeld(t, n, gate)
	if err := lead.Bootstrap(); err != nil {
		t.Fatal(err)
	}
	until(t, lead.Leads)
	for _, m := range all[1:] {
		if err := lead.AddVoter(m.group.Replica(), 0); err != nil {
			t.Fatal(err)
		}
	}
	same := func() bool { return n.group.Applied() == lead.Applied() }
	propose(lead, 10)
	until(t, same)

	own := make(chan error, 1)
	go func() { own <- n.group.Snapshot() }()
	synctest.Wait()
	if !late {
		close(gate)
	}
	w.isolate(n.node, true)
	propose(lead, DefaultTrailing+100)
	if err := lead.Snapshot(); err != nil {
		t.Fatal(err)
	}
	w.isolate(n.node, false)
	until(t, same)
	if late {
		close(gate)
	}
	if err := <-own; err != nil {
		t.Fatal(err)
	}
	propose(lead, 5)
	until(t, same)
	time.Sleep(5 * time.Second)
	if err := lead.TransferTo(n.group.Replica()); err != nil {
		t.Fatal(err)
	}
	until(t, n.group.Leads)
	d := newMember(3)
	w.start(t, d)
	all = append(all, d)
	if err := n.group.AddNonvoter(d.group.Replica(), 0); err != nil {
		t.Fatal(err)
	}
	until(t, func() bool { return d.group.Applied() == n.group.Applied() })
}

func propose(g *Group, times int) {
	for range times {
		g.Propose(number(1))
	}
}

// startHeld starts a member with a heldCounter.
func (w *world) startHeld(t *testing.T, m *member, gate chan struct{}) {
	t.Helper()
	var err error
	m.group, err = Open(Config{
		ID: 1, Name: "g", Replica: fsm.Replica{Node: m.node, Incarnation: 1}, Machine: heldCounter{m.sums, gate},
		Logs: m.disk, Stable: m.logs, Snapshots: m.snaps, Link: &end{w, m.node}, Unsent: errUnsent,
		Logger: discard, Fatal: func(err error) { t.Errorf("fatal: %v", err) },
	})
	if err != nil {
		t.Fatal(err)
	}
	w.nodes[m.node] = m.group.trans
}
