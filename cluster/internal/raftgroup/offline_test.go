package raftgroup

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// TestForceSingleVoter checks that one of three replicas continues alone under a new name with its
// whole log, that it stays separate from the old group, and that the operation is idempotent.
func TestForceSingleVoter(t *testing.T) {
	for name, snapshot := range map[string]bool{"log": false, "snapshot and log": true} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testForceSingleVoter(t, snapshot) }) })
	}
}

func testForceSingleVoter(t *testing.T, snapshot bool) {
	w := newWorld()
	all := w.three(t)
	for i := range uint64(50) {
		if _, _, err := all[0].group.Propose(number(i)); err != nil {
			t.Fatal(err)
		}
		if snapshot && i == 30 {
			if err := all[0].group.Snapshot(); err != nil {
				t.Fatal(err)
			}
		}
	}
	// The leader appends an unacknowledged entry, which the recovery keeps.
	w.isolate(all[0].node, true)
	if _, _, err := all[0].group.Propose(number(1000)); fsm.KindOf(err) != fsm.OutcomeUnknown {
		t.Fatal(err)
	}
	survivor, term := all[0], all[0].group.Term()
	if err := survivor.group.Close(); err != nil {
		t.Fatal(err)
	}
	as := fsm.Replica{Node: survivor.node, Incarnation: 9}
	conf := Config{
		Name: "g", Replica: fsm.Replica{Node: survivor.node, Incarnation: 1},
		Logs: survivor.logs, Snapshots: survivor.snaps, Fatal: func(err error) { t.Error(err) },
	}
	for range 3 { // repeated, as after a crash
		conf.Machine = &counter{}
		if err := ForceSingleVoter(conf, as); err != nil {
			t.Fatal(err)
		}
	}
	survivor.sums = &counter{}
	w.startAs(t, survivor, as)
	w.isolate(survivor.node, false) // the others still form the old group
	defer closeAll(t, all)
	until(t, survivor.group.Leads)
	if _, sum, err := survivor.group.Propose(number(1)); err != nil || sum != uint64(49*50/2+1000+1) {
		t.Errorf("the sum is %d (%v), want all that was in the log", sum, err)
	}
	if survivor.group.Term() <= term {
		t.Errorf("the new group is in term %d, the old one was in %d", survivor.group.Term(), term)
	}
	got, err := survivor.group.Configuration()
	if err != nil || len(got.Servers) != 1 || got.Servers[0] != (Server{as, true}) {
		t.Errorf("the configuration is %+v, %v", got, err)
	}
	until(t, func() bool { return leaderOf(all, survivor) != nil })
	for range 100 { // the two groups must not affect each other
		if _, _, err := survivor.group.Propose(number(0)); err != nil {
			t.Fatal(err)
		}
	}
	until(t, func() bool { sum, _ := all[1].sums.total(); return sum == 49*50/2 })
}

// TestForceSingleVoterEmpty checks that an empty replica is rejected.
func TestForceSingleVoterEmpty(t *testing.T) {
	m := newMember(0)
	err := ForceSingleVoter(Config{Name: "g", Machine: m.sums, Logs: m.logs, Snapshots: m.snaps},
		fsm.Replica{Node: "n0", Incarnation: 2})
	if err == nil {
		t.Error("an empty replica was accepted")
	}
}

// TestReapplySkipsDivergentEntries checks that entries of an earlier term after an installed
// snapshot are ignored.
func TestReapplySkipsDivergentEntries(t *testing.T) {
	m := newMember(0)
	conf := Config{
		Name: "g", Replica: fsm.Replica{Node: m.node, Incarnation: 1}, Machine: m.sums, Logs: m.logs,
		Snapshots: m.snaps,
	}
	m.sums.sum = 7
	if err := SaveSnapshot(conf, DiskState{Index: 3, Term: 2}); err != nil {
		t.Fatal(err)
	}
	for i := uint64(1); i <= 5; i++ {
		if err := m.logs.StoreLog(&raft.Log{Index: i, Term: 1, Type: raft.LogCommand, Data: number(1000)}); err != nil {
			t.Fatal(err)
		}
	}
	have, err := Reapply(conf)
	if sum, _ := m.sums.total(); err != nil || have.Index != 3 || have.Term != 2 || sum != 7 {
		t.Errorf("got %+v with the sum %d, %v", have, sum, err)
	}
}
