package heartbeat

import (
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/store"
)

func TestRateMeterDivide(t *testing.T) {
	parent, child := &RateMeter{rate: Rate{Recent: 400, Steady: 40}}, &RateMeter{}
	parent.Divide(child, 0.25)
	if parent.rate != (Rate{300, 30}) || child.rate != (Rate{100, 10}) {
		t.Errorf("parent %v, child %v", parent.rate, child.rate)
	}
}

// TestSplitView checks what keeps a partition from being split. There are two, on one node.
func TestSplitView(t *testing.T) {
	m := controller.New()
	for _, c := range []controller.Command{
		&controller.Bootstrap{
			Cluster: "c", Now: 1, Partitions: 2, Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1},
			Member: table.Member{ID: "A", Name: "a", Address: "a:7400"},
		},
		&table.MarkBootstrapped{Partitions: []fsm.PartitionID{0, 1}},
	} {
		if res, err := m.Apply(controller.Encode(c)); err != nil || res.Err != nil {
			t.Fatal(err, res.Err)
		}
	}
	for name, tt := range map[string]struct {
		change func(*Received, *Replica)
		ready  string
	}{
		"healthy":       {func(*Received, *Replica) {}, "true true"},
		"silent":        {func(h *Received, _ *Replica) { h.Age = MaxAge }, "false false"},
		"full":          {func(h *Received, _ *Replica) { h.Message.Space = store.SpaceFull }, "false false"},
		"another range": {func(_ *Received, r *Replica) { r.Range.Last-- }, "false false"},
		"outgoing":      {func(_ *Received, r *Replica) { r.Outgoing = true }, "false true"},
		"no leader":     {func(_ *Received, r *Replica) { r.Leads = false }, "false false"},
		"a lost row": {
			func(h *Received, _ *Replica) { h.Message.Replicas = append(h.Message.Replicas, Replica{Partition: 2}) },
			"false false",
		},
		"behind": {func(_ *Received, r *Replica) { r.Members[0].CaughtUp = false }, "false true"},
		"moving": {func(_ *Received, r *Replica) { r.Members[0].Voter = false }, "false true"},
	} {
		h := Received{Message: Message{Node: "A"}}
		for _, row := range m.State().Partitions() {
			h.Message.Replicas = append(h.Message.Replicas, Replica{
				Partition: row.ID, Leads: true, Range: row.Range,
				Members: []Member{{Replica: row.Target[0].Replica, Voter: true, CaughtUp: true}},
			})
		}
		tt.change(&h, &h.Message.Replicas[0])
		v := Table{"A": h}.SplitView(m.State())
		if got := fmt.Sprint(v.Partitions[0].Ready, v.Partitions[1].Ready); got != tt.ready {
			t.Errorf("%s: ready is %s, want %s", name, got, tt.ready)
		}
	}
}

func TestUtilizations(t *testing.T) {
	got := Table{
		"small":  {Message: Message{RecentCPU: 1, Load: 0.1, Cores: 2}},
		"large":  {Message: Message{RecentCPU: 4, Cores: 64}},
		"silent": {},
	}.utilizations()
	if fmt.Sprint(got) != "map[large:0.5 silent:0 small:0.5]" {
		t.Error(got)
	}
}
