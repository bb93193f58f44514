package controller

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
)

// apply applies a command and returns its result; errors that stop a replica
// fail the test.
func apply(t testing.TB, m *Machine, c Command) Result {
	t.Helper()
	res, err := m.Apply(Encode(c))
	if err != nil {
		t.Fatalf("%T: %v", c, err)
	}
	return res
}

func bootstrapped(t testing.TB) *Machine {
	t.Helper()
	m := New()
	if res := apply(t, m, randomBootstrap(1)); res.Err != nil {
		t.Fatal(res.Err)
	}
	return m
}

func wantKind(t testing.TB, res Result, kind fsm.Kind) {
	t.Helper()
	if res.Err == nil || res.Err.Kind != kind {
		t.Fatalf("%s, want %s", describe(res), kind)
	}
}

// TestLimitsNeverStop checks that commands beyond each limit are rejected without stopping the
// machine. A decoding failure would permanently stop every replica at that entry.
func TestLimitsNeverStop(t *testing.T) {
	long := strings.Repeat("x", table.MaxSecret+1)
	member := func(change func(*table.Member)) *AddMember {
		c := &AddMember{Now: 2, Token: "join", Member: table.Member{ID: "n1", Name: "n1", Address: "a:1"}}
		change(&c.Member)
		return c
	}
	found := func(change func(*Bootstrap)) *Bootstrap {
		c := randomBootstrap(1)
		change(c)
		return c
	}
	for name, tc := range map[string]struct {
		c    Command
		kind fsm.Kind
		bare bool // before Bootstrap
	}{
		"no partitions": {found(func(c *Bootstrap) { c.Partitions = 0 }), fsm.Invalid, true},
		"too many partitions": {
			found(func(c *Bootstrap) { c.Partitions = table.MaxPartitions + 1 }), fsm.Invalid, true,
		},
		"negative partitions": {found(func(c *Bootstrap) { c.Partitions = -1 }), fsm.Invalid, true},
		"long secrets":        {found(func(c *Bootstrap) { c.Secrets = []byte(long) }), fsm.TooLarge, true},
		"long CA":             {found(func(c *Bootstrap) { c.CA = []byte(long) }), fsm.TooLarge, true},
		"no timeouts":         {found(func(c *Bootstrap) { c.Settings = table.Settings{} }), fsm.Invalid, true},
		"no time":             {found(func(c *Bootstrap) { c.Now = 0 }), fsm.Invalid, true},
		"no cluster id":       {found(func(c *Bootstrap) { c.Cluster = "" }), fsm.Invalid, true},
		"a bad first token":   {found(func(c *Bootstrap) { c.Tokens[0].Role = "king" }), fsm.Invalid, true},
		"long name":           {member(func(m *table.Member) { m.Name = long }), fsm.Invalid, false},
		"long address":        {member(func(m *table.Member) { m.Address = long }), fsm.Invalid, false},
		"long HTTP":           {member(func(m *table.Member) { m.HTTP = long }), fsm.Invalid, false},
		"long zone":           {member(func(m *table.Member) { m.Zone = long }), fsm.Invalid, false},
		"broken UTF-8":        {member(func(m *table.Member) { m.Version = "\xff" }), fsm.Invalid, false},
		"long node id":        {member(func(m *table.Member) { m.ID = fsm.NodeID(long) }), fsm.Invalid, false},
		"long hunt id":        {&catalog.DeleteHunt{Now: 2, Hunt: fsm.HuntID(long)}, fsm.NotFound, false},
		"long reason": {
			&catalog.SetHuntState{Now: 2, Hunt: "h", State: "open", Reason: long}, fsm.Invalid, false,
		},
		"long document": {
			&catalog.CreateHunt{
				Now: 2, Hunt: "h", State: "open", File: catalog.FileSize{Stored: catalog.MaxDocument + 1},
			}, fsm.TooLarge, false,
		},
		"huge entry": {
			&catalog.SetWebhookProgress{ID: "w", Progress: make([]byte, MaxEntry)}, fsm.TooLarge, false,
		},
		"admin state 200":         {&table.SetAdminState{Now: 2, Node: "n0", AdminState: 200}, fsm.Invalid, false},
		"no node is down":         {&table.NodeDown{Now: 2}, fsm.Invalid, false},
		"an unknown node is down": {&table.NodeDown{Now: 2, Nodes: []fsm.NodeID{"n0", "unknown"}}, fsm.NotFound, false},
		"no changes":              {&table.SetTargets{}, fsm.Invalid, false},
		"too many replicas": {
			&table.SetTargets{
				Changes: []table.TargetChange{{Epoch: 1, Target: make([]table.DesiredReplica, table.MaxReplicas+1)}},
			},
			fsm.Invalid, false,
		},
		"nothing to recover":        {&table.Recover{}, fsm.Invalid, false},
		"resume without a skip":     {&table.Resume{Now: 2, Node: "n0"}, fsm.Invalid, false},
		"resume with a huge skip":   {&table.Resume{Now: 2, Node: "n0", Skip: table.MaxSkip + 1}, fsm.Invalid, false},
		"resume on an unknown node": {&table.Resume{Now: 2, Node: "unknown", Skip: 1}, fsm.NotFound, false},
		"resume at no time":         {&table.Resume{Node: "n0", Skip: 1}, fsm.Invalid, false},
		"recover 65535": {
			&table.Recover{Partitions: []table.Recovery{{Partition: 65535, Epoch: 1}}}, fsm.NotFound, false,
		},
		"partition 65535": {&table.MarkBootstrapped{Partitions: []fsm.PartitionID{65535}}, fsm.NotFound, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := New()
			if !tc.bare {
				m = bootstrapped(t)
			}
			before := m.State()
			wantKind(t, apply(t, m, tc.c), tc.kind)
			if m.State() != before {
				t.Error("a rejected command published a new State")
			}
		})
	}
}

// TestRecreateLimits is TestLimitsNeverStop for Recreate and ReuseReplicas.
func TestRecreateLimits(t *testing.T) {
	for name, tc := range map[string]struct {
		c    Command
		kind fsm.Kind
	}{
		"nothing to recreate": {&table.Recreate{}, fsm.Invalid},
		"recreate partition 65535": {
			&table.Recreate{Partitions: []table.Recreation{{Partition: 65535, Epoch: 1}}}, fsm.NotFound,
		},
		"recreate 65535": {&table.MarkRecreated{Partition: 65535}, fsm.NotFound},
		"reuse nothing":  {&table.ReuseReplicas{}, fsm.Invalid},
		"reuse 65535":    {&table.ReuseReplicas{Keep: []table.ReusedReplica{{Partition: 65535}}}, fsm.NotFound},
	} {
		m := bootstrapped(t)
		before := m.State()
		wantKind(t, apply(t, m, tc.c), tc.kind)
		if m.State() != before {
			t.Errorf("%s: a rejected command published a new State", name)
		}
	}
}

// TestMemberEviction fills the member list. The member that left first is evicted; if there is
// none, the join is rejected and consumes no token use.
func TestMemberEviction(t *testing.T) {
	m := bootstrapped(t)
	add := func(i int) Result {
		id := fmt.Sprintf("m%04d", i)
		return apply(t, m, &AddMember{
			Now: fsm.Time(i), Token: "join", Member: table.Member{ID: fsm.NodeID(id), Name: id, Address: "a:1"},
		})
	}
	for i := 1; i < table.MaxMembers; i++ {
		if res := add(i); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	wantKind(t, add(table.MaxMembers), fsm.TooLarge)
	apply(t, m, &table.RemoveMember{Now: 5001, Node: "m0009"})
	apply(t, m, &table.RemoveMember{Now: 5000, Node: "m0011"})
	if res := add(table.MaxMembers); res.Err != nil {
		t.Fatal(res.Err)
	}
	if _, ok := m.State().Member("m0011"); ok {
		t.Error("the member that left first is still listed")
	}
	if _, ok := m.State().Member("m0009"); !ok {
		t.Error("the member that left last was forgotten")
	}
	if err := m.State().check(); err != nil {
		t.Error(err)
	}
}

// TestNewerLevelStops checks that a build below the cluster's feature level stops, both when
// applying the log and when restoring a snapshot.
func TestNewerLevelStops(t *testing.T) {
	m := New()
	c := randomBootstrap(1)
	c.Member.Level = feature.Latest + 1
	if _, err := m.Apply(Encode(c)); err == nil || !strings.Contains(err.Error(), "upgrade") {
		t.Fatalf("bootstrapped at a level this build does not support: %v", err)
	}
	_, err := Restore(bytes.NewReader(snapshotOf(t, m.State())))
	if err == nil || !strings.Contains(err.Error(), "upgrade") {
		t.Fatalf("restored at a level this build does not support: %v", err)
	}
}

// TestRaiseLevel checks that the level can be raised once all current members support it.
func TestRaiseLevel(t *testing.T) {
	m := bootstrapped(t)
	member := func(id string, level feature.Level) Result {
		c := &AddMember{
			Now: 2, Token: "join",
			Member: table.Member{ID: fsm.NodeID(id), Name: "name-" + id, Address: "a:1", Level: level},
		}
		return apply(t, m, c)
	}
	raise := &table.SetFeatureLevel{Level: feature.Latest + 1}
	member("n1", feature.Latest)
	member("n0", feature.Latest+1)
	wantKind(t, apply(t, m, raise), fsm.Conflict)
	apply(t, m, &table.RemoveMember{Now: 3, Node: "n1"})
	if res, err := m.Apply(Encode(raise)); res.Err != nil || err == nil || m.State().Level() != feature.Latest+1 {
		t.Fatalf("raised to level %d: %s, %v", m.State().Level(), describe(res), err)
	}
	wantKind(t, member("n2", feature.Latest), fsm.Conflict)

	for _, late := range []Command{raise, &table.SetFeatureLevel{Level: feature.Latest}} {
		if res := apply(t, m, late); res.Err != nil || res.Changed {
			t.Errorf("a retry of %+v: %s", late, describe(res))
		}
	}
}
