package controller

import (
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// splitCommand parses "split PARENT at=SLOT on=NODE,... [id=N]", "seeded PARTITION" and
// "restore-row PARTITION at=SLOT on=REPLICA,...". The first node is the leader.
func splitCommand(l line) Command {
	n, _ := strconv.Atoi(l.word(0))
	p, at := fsm.PartitionID(n), fsm.Slot(l.num("at", 0))
	switch l.verb {
	case "seeded":
		return &table.FinishSplit{Partition: p}
	case "split":
		c := &table.PublishSplit{
			Seed: table.Seed{Parent: p, Split: uint64(l.num("id", 1))}, At: at, Leader: fsm.NodeID(l.list("on")[0]),
		}
		for _, node := range l.list("on") {
			c.Voters = append(c.Voters, fsm.NodeID(node))
		}
		return c
	}
	c := &table.RestorePartition{Partition: p, First: at}
	for _, name := range l.list("on") {
		r, _ := fsm.ParseReplica(name)
		c.Voters = append(c.Voters, r)
	}
	c.Leader = c.Voters[0].Node
	return c
}

// TestRestoredRowsRepeatSplits checks that restoring the rows of any sequence of splits yields the
// same ranges, and that Covering agrees with PartitionOf.
func TestRestoredRowsRepeatSplits(t *testing.T) {
	start := func() *Machine {
		s := &script{t: t, m: New(), now: 1}
		s.run(parseLine("bootstrap n1 partitions=1"))
		return s.m
	}
	rapid.Check(t, func(rt *rapid.T) {
		split, restored := start(), start()
		apply(t, restored, &table.Resume{Now: 1, Node: "n1", Skip: 1 << 20})
		for _, at := range rapid.SliceOfN(rapid.Uint16(), 0, 12).Draw(rt, "slots") {
			parent, child := split.State().PartitionOf(fsm.Slot(at)), len(split.State().Partitions())
			res := apply(t, split, &table.PublishSplit{
				Seed: table.Seed{Parent: parent, Split: 1}, At: fsm.Slot(at), Voters: []fsm.NodeID{"n1"}, Leader: "n1",
			})
			if res.Changed {
				apply(t, split, &table.FinishSplit{Partition: fsm.PartitionID(child)})
			}
		}
		for _, row := range split.State().Partitions()[1:] {
			apply(t, restored, &table.RestorePartition{
				Partition: row.ID, First: row.Range.First, Voters: []fsm.Replica{row.Target[0].Replica}, Leader: "n1",
			})
		}
		st := reopen(t, restored).State()
		if !slices.EqualFunc(split.State().Partitions(), st.Partitions(), func(a, b table.Partition) bool {
			return a.Range == b.Range
		}) {
			rt.Fatalf("the table is %v, but was restored as %v", split.State().Partitions(), st.Partitions())
		}
		next := 0
		for _, row := range st.Covering(fsm.Range{Last: fsm.Slots - 1}) {
			if int(row.Range.First) != next || st.PartitionOf(row.Range.Last) != row.ID {
				rt.Fatalf("partition %d has slots %v after slot %d", row.ID, row.Range, next-1)
			}
			next = int(row.Range.Last) + 1
		}
		if next != fsm.Slots {
			rt.Fatalf("the rows cover %d slots", next)
		}
	})
}
