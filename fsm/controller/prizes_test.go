package controller

import (
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

func TestRecoverySuspendsPrizes(t *testing.T) {
	h := newHomes(t, 1)
	h.must(&table.MarkBootstrapped{Partitions: []fsm.PartitionID{0}})
	plain := h.create("")
	h.must(&catalog.CreateHunt{Now: 1, Hunt: "fair", Hash: plain.Hash, State: "open", HasPrizes: true})
	row := h.m.State().Partitions()[0]
	for _, cmd := range []Command{
		&table.Recover{Partitions: []table.Recovery{{Epoch: row.Epoch, Survivor: row.Target[0].Replica}}},
		&table.Resume{Now: 2, Node: "n1", Skip: 10},
	} {
		before, _ := h.m.State().Hunt("fair")
		h.must(cmd)
		after, _ := h.m.State().Hunt("fair")
		other, _ := h.m.State().Hunt(plain.ID)
		if after.Recovered <= before.Version || after.Recovered != after.Version || other.Recovered != 0 {
			t.Errorf("after %T the hunts are %+v and %+v", cmd, after, other)
		}
	}
}
