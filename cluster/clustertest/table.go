package clustertest

import (
	"fmt"
	"slices"
)

// checkTable verifies that a table version has the same content on all nodes, that the newest
// version survives to the end, and that neither the version, an epoch nor the number of partitions
// decreases on a node between restarts.
func checkTable(e *history) (findings []string) {
	same := map[uint64]*Op{}
	var newest uint64
	ends := map[int]*Op{}
	for _, op := range e.tableReads() {
		if b := same[op.Table.Version]; b != nil && !slices.Equal(b.Table.Epochs, op.Table.Epochs) {
			findings = append(findings, fmt.Sprintf("version %d of the table is %v on node %d and %v on node %d",
				op.Table.Version, b.Table.Epochs, b.Node, op.Table.Epochs, op.Node))
		}
		same[op.Table.Version] = op
		ends[op.Node] = op
	}
	var final uint64
	lastAt := e.end
	for _, op := range ends {
		final = max(final, op.Table.Version)
		lastAt = min(lastAt, op.Call)
	}
	if lastAt > e.end*9/10 {
		for _, b := range e.tableReads() {
			if b.Return < lastAt {
				newest = max(newest, b.Table.Version)
			}
		}
		if final < newest {
			findings = append(findings, fmt.Sprintf("the final version of the table is %d, but %d was observed earlier",
				final, newest))
		}
	}
	type observer struct{ node, life, client int }
	last := map[observer]*Op{}
	// One client's reads do not overlap, so call order is also return order.
	for _, op := range e.tableReads() {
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

func (e *history) tableReads() (out []*Op) {
	for i := range e.ops {
		if op := &e.ops[i]; op.Kind == ReadTable && op.Outcome == OK && op.Table != nil {
			out = append(out, op)
		}
	}
	return out
}

// checkHashes verifies that the replicas of each partition have the same final state.
func checkHashes(e *history) (findings []string) {
	for i := range e.ops {
		op := &e.ops[i]
		if op.Kind != Hashes {
			continue
		}
		if op.Outcome != OK {
			findings = append(findings, "the final hashes could not be read: "+op.Text)
		}
		sums := map[int]string{}
		reported := map[int]int{}
		for _, h := range op.Hashes {
			reported[h.Partition]++
			first, known := sums[h.Partition]
			switch {
			case h.Sum == "":
				findings = append(findings, fmt.Sprintf("%s did not report its hash of partition %d",
					h.Node, h.Partition))
			case !known:
				sums[h.Partition] = h.Sum
			case first != h.Sum:
				findings = append(findings, fmt.Sprintf(
					"partition %d: the state of %s differs from that of the first replica", h.Partition, h.Node,
				))
			}
		}
		for p, n := range reported {
			if n < 2 {
				findings = append(findings, fmt.Sprintf("only one replica of partition %d reported a hash", p))
			}
		}
		if op.Outcome == OK && len(reported) == 0 {
			findings = append(findings, "no replica reported a hash")
		}
	}
	return findings
}

// checkResponses reports responses that must never occur.
func checkResponses(e *history) (findings []string) {
	for i := range e.ops {
		op := &e.ops[i]
		if op.Outcome == Unexpected || op.Code == "internal" {
			findings = append(findings, fmt.Sprintf("node %d responded to a call (%s) at %v with %s: %s",
				op.Node, op.Kind, op.Return, op.Code, op.Text))
		}
		if op.Outcome == Rejected && op.Kind == Submit && op.Code == "precondition_failed" {
			findings = append(findings, fmt.Sprintf("node %d responded to a submission with %s", op.Node, op.Code))
		}
	}
	return findings
}
