package jepsen

import (
	"fmt"
	"slices"
	"time"
)

// checkTable verifies that a table version has the same content on all nodes, that the newest
// version survives to the end, and that neither the version, an epoch nor the number of partitions
// decreases on a node between restarts.
func checkTable(h *history) (findings []string) {
	reads := h.tableReads()
	return slices.Concat(checkTablesAgree(reads), checkTableSurvives(reads, h.end), checkTablesAdvance(reads))
}

// checkTablesAgree verifies that a version has the same epochs on all nodes.
func checkTablesAgree(reads []*Op) (findings []string) {
	byVersion := map[uint64]*Op{}
	for _, op := range reads {
		if b := byVersion[op.Table.Version]; b != nil && !slices.Equal(b.Table.Epochs, op.Table.Epochs) {
			findings = append(findings, fmt.Sprintf("version %d of the table is %v on node %d and %v on node %d",
				op.Table.Version, b.Table.Epochs, b.Node, op.Table.Epochs, op.Node))
		}
		byVersion[op.Table.Version] = op
	}
	return findings
}

// checkTableSurvives verifies that the table at the end of the run is at least as new as any table read before.
// A node that has just restarted may still be behind, so the newest of the nodes' last reads counts. The check is
// skipped if some node has no successful read in the last tenth of the history, which ends at end.
func checkTableSurvives(reads []*Op, end time.Duration) (findings []string) {
	lastReads := map[int]*Op{} // by node
	for _, op := range reads {
		lastReads[op.Node] = op
	}

	var final uint64
	lastAt := end // when the earliest of those reads began
	for _, op := range lastReads {
		final = max(final, op.Table.Version)
		lastAt = min(lastAt, op.Call)
	}
	if lastAt <= end*9/10 {
		return nil
	}

	var newest uint64
	for _, op := range reads {
		if op.Return < lastAt {
			newest = max(newest, op.Table.Version)
		}
	}
	if final < newest {
		findings = append(findings, fmt.Sprintf("the final version of the table is %d, but %d was observed earlier",
			final, newest))
	}
	return findings
}

// checkTablesAdvance verifies that nothing in a node's table decreases between two reads of one client. A
// restarted node rebuilds its table from the log, so reads are compared only within one life of the node.
func checkTablesAdvance(reads []*Op) (findings []string) {
	type observer struct{ node, life, client int }
	last := map[observer]*Op{}
	// One client's reads do not overlap, so call order is also return order.
	for _, op := range reads {
		at := observer{op.Node, op.Table.Life, op.Client}
		before := last[at]
		last[at] = op
		if before == nil {
			continue
		}

		if op.Table.Version < before.Table.Version {
			findings = append(findings, fmt.Sprintf("node %d went from version %d of the table back to %d at %v",
				op.Node, before.Table.Version, op.Table.Version, op.Return))
		}

		now := len(op.Table.Epochs)
		was := len(before.Table.Epochs)
		if now < was {
			findings = append(findings, fmt.Sprintf("node %d went from %d partitions back to %d at %v",
				op.Node, was, now, op.Return))
		}

		for p := range min(len(op.Table.Epochs), len(before.Table.Epochs)) {
			if op.Table.Epochs[p] < before.Table.Epochs[p] {
				findings = append(findings, fmt.Sprintf("on node %d partition %d went from epoch %d back to %d at %v",
					op.Node, p, before.Table.Epochs[p], op.Table.Epochs[p], op.Return))
			}
		}
	}
	return findings
}

func (h *history) tableReads() (out []*Op) {
	for i := range h.ops {
		if op := &h.ops[i]; op.Kind == ReadTable && op.Outcome == OK && op.Table != nil {
			out = append(out, op)
		}
	}
	return out
}
